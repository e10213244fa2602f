"""These types are shared by the rules and the protocols."""

import abc
import base64
import dataclasses
import re
import urllib.parse

from typing import Any, Dict, List, Mapping
from xml.sax.saxutils import escape

ON, OFF, UNKNOWN = "on", "off", "unknown"
PORTS = {"ucsm": 443, "redfish": 443, "ipmi": 623}
LONGEST_TEXT = 200
LONGEST_NAME = 100


class BadArguments(Exception):
    """The task is wrong, whatever the BMC would do."""


class Problem(Exception):
    """A BMC cannot or will not do something. The code is one of docs/errors.md."""

    def __init__(self, code: str, what: str, advice: str = "", **more: str) -> None:
        self.code, self.what, self.advice, self.more = code, what, advice, more
        self.message = what + "; " + advice if advice else what
        super().__init__(self.message)

    def as_result(self) -> Dict[str, str]:
        return dict(self.more, code=self.code, message=self.message, advice=self.advice)


class Lost(Problem):
    """A request has left, and nothing tells whether the BMC has obeyed it."""

    def __init__(self, what: str, advice: str = "") -> None:
        super().__init__("bmc_unreachable", what, advice)

    @classmethod
    def after(cls, problem: Problem) -> "Lost":
        return cls(problem.what, problem.advice)


class NotYet(Problem):
    """The BMC has turned an order down, but may accept it soon."""


def one_line(value: Any, longest: int = LONGEST_NAME) -> str:
    """Returns a BMC's text without line breaks, colours or other control characters.

    Anything but text and numbers becomes "".
    """
    if isinstance(value, bool) or not isinstance(value, (str, int)):
        return ""
    text = re.sub(r"\x1b\[[0-9;]*[A-Za-z]", "", str(value)[: 20 * longest])
    text = " ".join("".join(letter if letter.isprintable() else " " for letter in text).split())
    return text if len(text) <= longest else text[: longest - 3] + "..."


def xml_attribute(text: str) -> str:
    """A parser would turn a plain tab or line break into a space."""
    return escape(text, {'"': "&quot;", "\t": "&#9;", "\n": "&#10;", "\r": "&#13;"})


@dataclasses.dataclass(frozen=True)
class Bmc:
    name: str
    protocol: str
    host: str
    port: int
    user: str
    password: str = dataclasses.field(repr=False)
    fingerprint: str
    ca: str
    old_tls: bool
    cipher_suite: int

    @staticmethod
    def of(given: Any) -> "Bmc":
        if not isinstance(given, Mapping):
            raise BadArguments("bmc must be a mapping with name, url, user and password")
        text = {
            key: "" if given.get(key) is None else "%s" % given[key]
            for key in ("name", "url", "user", "password", "fingerprint", "ca", "cipher_suite")
        }
        try:
            url = urllib.parse.urlsplit(text["url"])
            port = url.port or PORTS[url.scheme]
            if (
                url.scheme not in PORTS
                or "@" in url.netloc
                or url.path.strip("/")
                or not re.fullmatch(r"[\w:][\w.:%-]*", url.hostname or "", re.ASCII)
            ):
                raise ValueError
        except (ValueError, KeyError):
            raise BadArguments(
                "the url of a BMC must be ucsm://HOST, redfish://HOST or ipmi://HOST, with an optional :PORT"
            ) from None
        if not re.fullmatch(r"[0-9]{0,2}", text["cipher_suite"]):
            raise BadArguments("the cipher_suite of a BMC must be a number, such as 3 or 17")
        # Suite 0 would let anybody in without a password, so 0 stands for the default.
        return Bmc(
            one_line(text["name"] or url.hostname),
            url.scheme,
            url.hostname or "",
            port,
            text["user"],
            text["password"],
            text["fingerprint"].replace(":", "").strip().lower(),
            text["ca"],
            str(given.get("old_tls")).lower() == "true",
            int(text["cipher_suite"] or 0) or 3,
        )

    @property
    def address(self) -> str:
        return ("[%s]:%d" if ":" in self.host else "%s:%d") % (self.host, self.port)

    @property
    def basic(self) -> str:
        return base64.b64encode(("%s:%s" % (self.user, self.password)).encode()).decode()

    def words(self, said: Any) -> str:
        """Returns free text of the BMC as one line.

        Some error messages repeat the request, so the password is taken out.
        """
        if isinstance(said, str) and self.password:
            for form in (self.basic, xml_attribute(self.password), self.password):
                said = said.replace(form, "********")
        return one_line(said, LONGEST_TEXT)

    def unreachable(self, why: str) -> Problem:
        return Problem(
            "bmc_unreachable",
            "%s does not answer at %s (%s)" % (self.name, self.address, why),
            "check its address and the network",
        )

    def login_refused(self, said: Any) -> Problem:
        return Problem(
            "bmc_login",
            "%s has refused the login of %s (%s)" % (self.name, one_line(self.user), self.words(said)),
            "check the user and the password",
        )

    def busy(self, said: Any) -> Problem:
        return Problem(
            "bmc_busy", "%s is busy (%s)" % (self.name, self.words(said)), "end other logins there, or try again later"
        )

    def refused(self, said: Any) -> Problem:
        return Problem("bmc_refused", "%s has refused: %s" % (self.name, self.words(said) or "it gave no reason"))

    def garbled(self, what: str) -> Lost:
        return Lost(
            "%s has answered %s" % (self.name, what), "check that %s://%s is right" % (self.protocol, self.address)
        )


@dataclasses.dataclass
class Machine:
    """A machine is described as its BMC sees it."""

    place: str
    serial: str = ""
    uuid: str = ""
    model: str = ""
    form: str = ""
    chassis: str = ""
    slot: str = ""
    profile: str = ""
    power: str = UNKNOWN
    macs: List[str] = dataclasses.field(default_factory=list)
    faults: List[Dict[str, str]] = dataclasses.field(default_factory=list)
    # A scan does not report the fields below.
    power_said: str = ""  # These are the BMC's own words for `power`.
    may_restart: bool = False  # It is off, but its service profile would switch it on again.
    has_shutdown: bool = True  # Without this order it has at most a power button, which also switches on.
    source: Dict[str, Any] = dataclasses.field(default_factory=dict)  # Only its driver reads this.


class Driver(abc.ABC):
    """A driver speaks one protocol to one BMC. Each method but `logout` raises a Problem if it fails."""

    requests = 0

    def __init__(self, bmc: Bmc) -> None:
        self.bmc = bmc

    def login(self) -> None:
        """Protocols without a lasting login do nothing here."""

    def logout(self) -> None:
        """Ends the login, if there is one."""

    @abc.abstractmethod
    def machines(self) -> List[Machine]:
        """Returns all machines, with at least their identity and power."""

    def scan(self) -> List[Machine]:
        """Returns all machines with everything that the BMC knows."""
        return self.machines()

    @abc.abstractmethod
    def read(self, machine: Machine) -> Machine:
        """Returns what is in that machine's place now."""

    @abc.abstractmethod
    def order(self, machine: Machine, action: str) -> None:
        """Sends one order once: off, shutdown, on, locate, unlocate, or stay-off for a machine that may restart."""
