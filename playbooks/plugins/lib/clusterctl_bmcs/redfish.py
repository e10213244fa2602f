"""Speaks Redfish, to a Cisco IMC or any other BMC.

Each request carries the password (Basic authentication). An IMC allows only four logins, and some of its releases do not say how to end one.
"""

import json
import re
import urllib.parse

from typing import Any, Dict, List, Optional

from .https import Answer, Https
from .model import OFF, ON, UNKNOWN, Bmc, Driver, Lost, Machine, NotYet, Problem, one_line

MOST_BYTES = 4 << 20
MOST_MEMBERS = 256
MOST_PAGES = 32
RESETS = {"off": "ForceOff", "shutdown": "GracefulShutdown", "on": "On"}
POWERS = {"On": ON, "Off": OFF}
FORMS = {"Blade": "blade", "Sled": "blade", "RackMount": "rack", "Rack": "rack"}
SEVERITIES = {"Critical": "critical", "Warning": "major"}


class Withheld(Problem):
    """A resource is not there, or this account may not read it."""


def at(value: Any, *steps: Any) -> Any:
    """Returns a part of an answer, or None if the answer has another shape."""
    for step in steps:
        try:
            value = value[step] if isinstance(value, (dict, list)) else None
        except (LookupError, TypeError):
            return None
    return value


def items(value: Any) -> List[Any]:
    return value if isinstance(value, list) else []


def decoded(answer: Answer) -> Any:
    try:
        return json.loads(answer.body.decode("utf-8-sig", errors="replace"))
    except (ValueError, RecursionError):
        return None


def machine_of(path: str, system: Dict[str, Any]) -> Machine:
    power = "Absent" if at(system, "Status", "State") == "Absent" else one_line(system.get("PowerState"))
    return Machine(path, one_line(system.get("SerialNumber")), one_line(system.get("UUID")).lower(), one_line(system.get("Model")),
                   power=POWERS.get(power, UNKNOWN), power_said="PowerState is " + (power or "missing"), source=system)


class Redfish(Driver):
    def __init__(self, bmc: Bmc) -> None:
        super().__init__(bmc)
        self.https = Https(bmc, MOST_BYTES)
        self.etags: Dict[str, str] = {}

    def path_of(self, link: Any) -> str:
        """Returns the path of a link that stays on this BMC."""
        if not isinstance(link, str) or not re.fullmatch(r"[!-~]{1,500}", link):
            raise self.bmc.garbled("without a link that Redfish requires")
        try:
            url = urllib.parse.urlsplit(link)
            own = not (url.scheme or url.netloc) or (url.scheme, url.hostname, url.port or 443) == ("https", self.bmc.host, self.bmc.port)
        except ValueError:
            own = False
        if not own or not re.match(r"/(?!/)", url.path):
            raise Problem("bmc_refused", "%s links to %s, which is not on %s and is not followed" % (self.bmc.name, self.bmc.words(link), self.bmc.address))
        return url.path + ("?" + url.query if url.query else "")

    def send(self, method: str, path: str, value: Optional[Dict[str, Any]] = None) -> Answer:
        headers = {"Authorization": "Basic " + self.bmc.basic, "Accept": "application/json", "OData-Version": "4.0"}
        if value is not None:
            headers["Content-Type"] = "application/json"
        if method == "PATCH" and self.etags.get(path):
            headers["If-Match"] = self.etags[path]
        self.requests += 1
        answer = self.https.request(method, path, None if value is None else json.dumps(value).encode(), headers)
        if not 200 <= answer.status < 300:
            raise self.failure(answer, value == {"ResetType": "On"})
        return answer

    def failure(self, answer: Answer, switching_on: bool) -> Problem:
        error, status = at(decoded(answer), "error"), answer.status
        detail = at(error, "@Message.ExtendedInfo", 0)
        text = self.bmc.words(at(detail, "Message") or at(error, "message"))
        said = "HTTP %d: %s" % (status, text) if text else "HTTP %d" % status
        if status in (429, 503) or one_line(at(detail, "MessageId")).endswith("SessionLimitExceeded"):
            return self.bmc.busy(said)
        if status == 401:
            return self.bmc.login_refused(said)
        if 300 <= status < 400:
            return Problem("bmc_refused", "%s redirects (HTTP %d), which is not followed; give the address of the BMC itself" % (self.bmc.name, status))
        if status >= 500 and status != 501:
            return Lost("%s has failed with %s" % (self.bmc.name, said))
        refusal = self.bmc.refused(said)
        # Just after off, some BMCs answer On with a conflict for a while.
        kind = NotYet if status == 409 and switching_on else Withheld if status in (403, 404, 501) else Problem
        return kind(refusal.code, refusal.message)

    def get(self, link: Any) -> Dict[str, Any]:
        path = self.path_of(link)
        answer = self.send("GET", path)
        value = decoded(answer)
        if not isinstance(value, dict):
            raise self.bmc.garbled("with something that is not the JSON of Redfish")
        self.etags[path] = answer.etag if re.fullmatch(r"[ -~]*", answer.etag) else ""
        return value

    def optional(self, reference: Any) -> Dict[str, Any]:
        link = at(reference, "@odata.id")
        try:
            return self.get(link) if link else {}
        except Withheld:
            return {}

    def members(self, page: Dict[str, Any]) -> List[Any]:
        found: List[Any] = []
        for _ in range(MOST_PAGES):
            found += items(page.get("Members"))
            if len(found) > MOST_MEMBERS:
                break
            if not page.get("Members@odata.nextLink"):
                return found
            page = self.get(page["Members@odata.nextLink"])
        raise self.bmc.garbled("with a list of more than %d entries or %d pages" % (MOST_MEMBERS, MOST_PAGES))

    def machines(self) -> List[Machine]:
        systems = self.get(at(self.get("/redfish/v1/"), "Systems", "@odata.id"))
        paths = dict.fromkeys(self.path_of(at(member, "@odata.id")) for member in self.members(systems))
        return [machine_of(path, self.get(path)) for path in paths]

    def scan(self) -> List[Machine]:
        machines = self.machines()
        for machine in machines:
            chassis = self.optional(at(machine.source, "Links", "Chassis", 0))
            outer = self.optional(at(chassis, "Links", "ContainedBy"))
            machine.form = FORMS.get(one_line(chassis.get("ChassisType")), "")
            # A rack server can be contained too, by its rack.
            enclosure = outer if outer.get("ChassisType") == "Enclosure" or machine.form == "blade" else {}
            if enclosure:
                machine.chassis = one_line(enclosure.get("SerialNumber"))
                machine.slot = one_line(at(chassis, "Location", "PartLocation", "LocationOrdinalValue"))
            cards = [self.optional(member) for member in self.members(self.optional(machine.source.get("EthernetInterfaces")))]
            machine.macs = [one_line(card.get("MACAddress") or card.get("PermanentMACAddress")) for card in cards]
            # The rollup of an enclosure includes the faults of its other blades.
            machine.faults = (self.faults("system", machine.source, "Health", "HealthRollup") or self.faults("chassis", chassis, "Health", "HealthRollup"))
            machine.faults += self.faults("enclosure", enclosure, "Health")
        return machines

    def faults(self, part: str, resource: Dict[str, Any], *summaries: str) -> List[Dict[str, str]]:
        """Newer BMCs list their conditions. Older ones give only one word for the whole."""
        listed = [(at(entry, "MessageId"), one_line(at(entry, "Severity")), at(entry, "Message")) for entry in items(at(resource, "Status", "Conditions"))]
        found = [{"code": one_line(code), "severity": SEVERITIES[level], "text": self.bmc.words(text)} for code, level, text in listed if level in SEVERITIES]
        levels = [one_line(at(resource, "Status", name)) for name in summaries]
        worst = [{"code": "Health", "severity": severity, "text": "the health of the %s is %s" % (part, level)}
                 for level, severity in SEVERITIES.items() if level in levels]
        return found or worst[:1]

    def read(self, machine: Machine) -> Machine:
        return machine_of(machine.place, self.get(machine.place))

    def order(self, machine: Machine, action: str) -> None:
        if action in RESETS:
            target = at(machine.source, "Actions", "#ComputerSystem.Reset", "target")
            if not isinstance(target, str) or not re.fullmatch(r"[!-~]{1,500}", target):
                raise self.bmc.refused("%s offers no reset" % machine.place)
            self.send("POST", self.path_of(target), {"ResetType": RESETS[action]})
        elif "LocationIndicatorActive" in machine.source:
            self.send("PATCH", machine.place, {"LocationIndicatorActive": action == "locate"})
        elif "IndicatorLED" in machine.source:
            self.send("PATCH", machine.place, {"IndicatorLED": "Lit" if action == "locate" else "Off"})
        else:
            raise self.bmc.refused("%s has no lamp" % machine.place)
