"""Asks the engine whether it gets on with a registry: only the engine knows what it trusts and through which proxy it
goes.
"""

import re
import time

from typing import Any, Dict, Tuple

from ansible.module_utils.clusterctl_engine import EngineError

UNTRUSTED = re.compile(r"x509:|certificate|server gave HTTP response to HTTPS client")
# Answers of a registry that works: it has no such image, or wants a login first.
THERE = re.compile(
    r"manifest unknown|name unknown|unauthorized|denied|authentication required|no basic auth credentials"
)
REFUSED = re.compile(r"unauthorized|incorrect username or password|denied", re.I)
REFUSES_LOGIN = " refuses the login of "
PAUSE = 2


def ask(engine: Any, address: str, username: str, password: str) -> Tuple[str, bool]:
    """("", False), or what is wrong and whether waiting may help."""
    try:
        if username:
            engine.post("/auth", {"username": username, "password": password, "serveraddress": address})
        else:
            engine.get("/distribution/%s/clusterctl/json" % address)
    except EngineError as error:
        text = str(error)
        if not error.status:
            return text, True
        if UNTRUSTED.search(text):
            return "the engine does not trust the registry %s: %s" % (address, text), False
        if username and (error.status == 401 or REFUSED.search(text)):
            return "the registry " + address + REFUSES_LOGIN + username, False
        if not username and (error.status in (401, 403, 404) or THERE.search(text)):
            return "", False
        return "the registry %s does not answer: %s" % (address, text), True
    return "", False


def what_is_wrong(engine: Any, settings: Dict[str, str], password: str, may_be_missing: bool, wait: int) -> str:
    """One line, or "". What can come right by itself is asked for again until the time is over."""
    until = time.time() + wait
    while True:
        wrong, may_change = ask(engine, settings["address"], settings["username"], password)
        if may_change and may_be_missing:
            return ""
        if not may_change or time.time() >= until:
            return wrong
        time.sleep(PAUSE)


def verdict(wrong: str, may_be_behind: bool) -> Dict[str, Any]:
    """Returns the part of the verify fact that says what is wrong.

    An update brings a new password to one node after the other.
    """
    if may_be_behind and REFUSES_LOGIN in wrong:
        hint = "if the password is new, update the replicas too; clusterctl node verify then clears this"
        return {
            "healthy": True,
            "message": "",
            "warnings": [{"code": "registry_access", "message": wrong, "hint": hint}],
        }
    if wrong:
        return {
            "healthy": False,
            "message": wrong,
            "cause": "stopped" if wrong.startswith("the engine does not answer") else "registry_access",
        }
    return {"healthy": True, "message": ""}
