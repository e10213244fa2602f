"""Saves and restores the records in volplugin's store.

A snapshot of etcd would not hold them, because they are keys of its v2 API.
"""

import http.client
import json
import urllib.parse

from typing import Any, Dict, Iterator, Tuple

from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_transfer import discard, outgoing
from ansible.module_utils.volplugin_release import installed

FILE = "store.json"
ROOT = "/volplugin"
# Locks and orders for snapshots belong to running programs, which take them again.
PASSING = (ROOT + "/users/", ROOT + "/snapshots/")
MISSING, EXISTS = 100, 105  # error codes of etcd


def ask(node: Any, method: str, key: str, fields: Dict[str, str], accepted: int) -> Dict[str, Any]:
    """Returns the key's record, or {} after the error that is accepted."""
    connection = http.client.HTTPConnection("127.0.0.1", node.s["etcd_port"], timeout=node.s["wait"])
    path, form = "/v2/keys" + urllib.parse.quote(key), urllib.parse.urlencode(fields)
    try:
        if method == "GET":
            connection.request(method, path + "?" + form)
        else:
            connection.request(method, path, form, {"Content-Type": "application/x-www-form-urlencoded"})
        answer = json.loads(connection.getresponse().read().decode())
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Problem("the store of volplugin does not answer on this manager: %s" % error) from None
    finally:
        connection.close()
    if "node" not in answer and answer.get("errorCode") != accepted:
        raise Problem("the store of volplugin refuses %s: %s" % (key, answer.get("message")))
    return dict(answer.get("node") or {})


def lasting(record: Dict[str, Any]) -> Iterator[Tuple[str, str]]:
    if "value" in record and "ttl" not in record and not record["key"].startswith(PASSING):
        yield record["key"], record["value"]
    for inner in record.get("nodes") or []:
        yield from lasting(inner)


def save(node: Any) -> Dict[str, Any]:
    """One read with a majority gives all records as they were at one moment."""
    keys = dict(lasting(ask(node, "GET", ROOT, {"recursive": "true", "quorum": "true"}, MISSING)))
    with outgoing(FILE) as path, open(path, "w", encoding="utf-8") as handle:
        json.dump({"v": 1, "keys": keys}, handle)
    volumes = sum(key.startswith(ROOT + "/volumes/") and not key.endswith("/runtime") for key in keys)
    return {
        "path": path,
        "report": {"version": str(installed().get("version", "")), "files": [FILE], "volumes": volumes},
    }


def restore(node: Any) -> Dict[str, Any]:
    """A key that exists stays, so the policies and settings in the variables win over the saved ones."""
    path = node.module.params["archive"]
    try:
        with open(path, encoding="utf-8") as handle:
            keys = dict(json.load(handle)["keys"])
    except (ValueError, KeyError, TypeError) as error:
        raise Problem("the backup of volplugin's store is damaged: %s" % error) from None
    finally:
        discard(path)
    made = [
        key
        for key, value in sorted(keys.items())
        if ask(node, "PUT", key, {"value": value, "prevExist": "false"}, EXISTS)
    ]
    if made:
        node.changes.append("restored %d records of the store" % len(made))
    return {}
