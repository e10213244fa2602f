"""Speaks Redfish, to a Cisco IMC or any other BMC.

Each request carries the password (Basic authentication). An IMC allows only four logins, and some of its releases do
not say how to end one.
"""

import json
import re
import urllib.parse

from typing import Any, Dict, List, Optional, Tuple

from .https import Answer, Https
from .identity import same_serial, usable
from .model import OFF, ON, UNKNOWN, Bmc, Driver, Lost, Machine, NotYet, Problem, one_line

MOST_BYTES = 4 << 20
MOST_MEMBERS = 256
MOST_PAGES = 32
MOST_CHASSIS = 4
# The first type that the BMC lists is sent. Cray's "Off" is left out, because Redfish does not say whether it is
# graceful.
RESETS = {"off": ("ForceOff",), "shutdown": ("GracefulShutdown", "PushPowerButton"), "on": ("On", "ForceOn")}
# With these message ids, iLO and iDRAC turn an order down while they are busy with the last one.
NOT_READY = (".InvalidOperationForSystemState", ".SYS518")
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


def is_dell(resource: Dict[str, Any]) -> bool:
    return bool(re.match(r"dell\b", one_line(resource.get("Manufacturer")), re.IGNORECASE))


def serial_of(resource: Dict[str, Any]) -> str:
    """Returns the serial that DMI shows.

    Dell has that in SKU and the board's number in SerialNumber. Other makers have a part number in SKU.
    """
    tag = one_line(resource.get("SKU"))
    return tag if is_dell(resource) and usable(tag) else one_line(resource.get("SerialNumber"))


def reset_of(system: Dict[str, Any]) -> Any:
    return at(system, "Actions", "#ComputerSystem.Reset")


def lamp_change(resource: Dict[str, Any], on: bool) -> Dict[str, Any]:
    """Returns nothing if the resource has no lamp. Dell's lamp is lit all the time, and blinks to be found."""
    if "LocationIndicatorActive" in resource:
        return {"LocationIndicatorActive": on}
    found, usual = ("Blinking", "Lit") if is_dell(resource) else ("Lit", "Off")
    return {"IndicatorLED": found if on else usual} if "IndicatorLED" in resource else {}


def machine_of(path: str, system: Dict[str, Any]) -> Machine:
    power = "Absent" if at(system, "Status", "State") == "Absent" else one_line(system.get("PowerState"))
    return Machine(
        path,
        serial_of(system),
        one_line(system.get("UUID")).lower(),
        one_line(system.get("Model")),
        power=POWERS.get(power, UNKNOWN),
        power_said="PowerState is " + (power or "missing"),
        source=system,
    )


class Redfish(Driver):
    def __init__(self, bmc: Bmc) -> None:
        super().__init__(bmc)
        self.https = Https(bmc, MOST_BYTES)
        self.etags: Dict[str, str] = {}
        self.action_infos: Dict[str, Dict[str, Any]] = {}

    def path_of(self, link: Any) -> str:
        """Returns the path of a link that stays on this BMC."""
        if not isinstance(link, str) or not re.fullmatch(r"[!-~]{1,500}", link):
            raise self.bmc.garbled("without a link that Redfish requires")
        try:
            url = urllib.parse.urlsplit(link)
            own = not (url.scheme or url.netloc) or (url.scheme, url.hostname, url.port or 443) == (
                "https",
                self.bmc.host,
                self.bmc.port,
            )
        except ValueError:
            own = False
        if not own or not re.match(r"/(?!/)", url.path):
            raise Problem(
                "bmc_refused",
                "%s links to %s, which is not on %s and is not followed"
                % (self.bmc.name, self.bmc.words(link), self.bmc.address),
            )
        return url.path + ("?" + url.query if url.query else "")

    def request(self, method: str, path: str, value: Optional[Dict[str, Any]] = None, etag: str = "") -> Answer:
        headers = {"Authorization": "Basic " + self.bmc.basic, "Accept": "application/json", "OData-Version": "4.0"}
        if value is not None:
            headers["Content-Type"] = "application/json"
        if etag:
            headers["If-Match"] = etag
        self.requests += 1
        return self.https.request(method, path, None if value is None else json.dumps(value).encode(), headers)

    def send(self, method: str, path: str, value: Optional[Dict[str, Any]] = None) -> Answer:
        """Some BMCs turn their own ETag down with 412, and want it in its strong form or not at all."""
        own = self.etags.get(path, "") if method == "PATCH" else ""
        etags = list(dict.fromkeys((own, own.removeprefix("W/"), "")))
        answer = self.request(method, path, value, etags.pop(0))
        while answer.status == 412 and etags:
            answer = self.request(method, path, value, etags.pop(0))
        if not 200 <= answer.status < 300:
            raise self.failure(answer, method == "POST")
        return answer

    def failure(self, answer: Answer, switching: bool) -> Problem:
        error, status = at(decoded(answer), "error"), answer.status
        detail = at(error, "@Message.ExtendedInfo", 0)
        name = one_line(at(detail, "MessageId") or at(detail, "MessageID"))  # iLO 4 has the second spelling.
        # iLO gives only an id, and a general message that refers to it.
        text = self.bmc.words(at(detail, "Message") or name or at(error, "message"))
        said = "HTTP %d: %s" % (status, text) if text else "HTTP %d" % status
        refusal = self.bmc.refused(said)
        # Just after one change of power, many BMCs turn the next one down for a while.
        if switching and (status == 409 or name.endswith(NOT_READY)):
            return NotYet(refusal.code, refusal.message)
        if status in (429, 503) or name.endswith("SessionLimitExceeded"):
            return self.bmc.busy(said)
        if status == 401:
            return self.bmc.login_refused(said)
        if 300 <= status < 400:
            return Problem(
                "bmc_refused",
                "%s redirects (HTTP %d), which is not followed" % (self.bmc.name, status),
                "give the address of the BMC itself",
            )
        if status >= 500 and status != 501:
            return Lost("%s has failed with %s" % (self.bmc.name, said))
        return Withheld(refusal.code, refusal.what, http_status=str(status)) if status in (403, 404, 501) else refusal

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

    def dispensable(self, link: Any) -> Dict[str, Any]:
        """Returns nothing for a resource that the BMC fails to deliver.

        Only a refused login or a lost connection is a problem.
        """
        if not link:
            return {}
        answer = self.request("GET", self.path_of(link))
        if answer.status == 401:
            raise self.failure(answer, False)
        value = decoded(answer)
        return value if answer.status == 200 and isinstance(value, dict) else {}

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

    def housing(self, machine: Machine) -> Tuple[Dict[str, Any], Dict[str, Any]]:
        """Returns the machine's own chassis and the enclosure that it shares with others. Either may be empty."""

        def is_shared(chassis: Dict[str, Any]) -> bool:
            return chassis.get("ChassisType") == "Enclosure" and not same_serial(serial_of(chassis), machine.serial)

        linked = [self.optional(link) for link in items(at(machine.source, "Links", "Chassis"))[:MOST_CHASSIS]]
        own: Dict[str, Any] = next((chassis for chassis in linked if not is_shared(chassis)), {})
        outer = self.optional(at(own or at(linked, 0), "Links", "ContainedBy"))
        # A rack server can be contained too, by its rack.
        if outer.get("ChassisType") == "Enclosure" or (
            outer and FORMS.get(one_line(own.get("ChassisType"))) == "blade"
        ):
            return own or linked[0], outer
        # The systems of a Cisco S3260 or an HPE Apollo link straight to their enclosure.
        return own, next(filter(is_shared, linked), {})

    def macs(self, machine: Machine) -> List[str]:
        listed = self.members(self.dispensable(at(machine.source, "EthernetInterfaces", "@odata.id")))
        cards = [self.dispensable(at(member, "@odata.id")) for member in listed]
        return [one_line(card.get("MACAddress") or card.get("PermanentMACAddress")) for card in cards]

    def scan(self) -> List[Machine]:
        machines = self.machines()
        for machine in machines:
            chassis, enclosure = self.housing(machine)
            machine.form = FORMS.get(one_line(chassis.get("ChassisType")), "")
            if enclosure:
                machine.chassis = serial_of(enclosure)
                machine.slot = one_line(at(chassis, "Location", "PartLocation", "LocationOrdinalValue"))
            machine.macs = self.macs(machine)
            # The rollup of an enclosure includes the faults of its other blades.
            machine.faults = self.faults("system", machine.source, "Health", "HealthRollup") or self.faults(
                "chassis", chassis, "Health", "HealthRollup"
            )
            machine.faults += self.faults("enclosure", enclosure, "Health")
        return machines

    def faults(self, part: str, resource: Dict[str, Any], *summaries: str) -> List[Dict[str, str]]:
        """Newer BMCs list their conditions. Older ones give only one word for the whole."""
        listed = [
            (at(entry, "MessageId"), one_line(at(entry, "Severity")), at(entry, "Message"))
            for entry in items(at(resource, "Status", "Conditions"))
        ]
        found = [
            {"code": one_line(code), "severity": SEVERITIES[level], "text": self.bmc.words(text)}
            for code, level, text in listed
            if level in SEVERITIES
        ]
        levels = [one_line(at(resource, "Status", name)) for name in summaries]
        worst = [
            {"code": "Health", "severity": severity, "text": "the health of the %s is %s" % (part, level)}
            for level, severity in SEVERITIES.items()
            if level in levels
        ]
        return found or worst[:1]

    def reset_types(self, system: Dict[str, Any]) -> List[str]:
        """Returns the types that the system lists itself or in an ActionInfo, which is read only once.

        Not every BMC lists any.
        """
        listed, link = at(reset_of(system), "ResetType@Redfish.AllowableValues"), one_line(
            at(reset_of(system), "@Redfish.ActionInfo"), 500
        )
        if not listed:
            if link not in self.action_infos:
                self.action_infos[link] = self.dispensable(link)
            parameters = items(self.action_infos[link].get("Parameters"))
            listed = next((at(one, "AllowableValues") for one in parameters if at(one, "Name") == "ResetType"), None)
        return [one_line(name) for name in items(listed)]

    def read(self, machine: Machine) -> Machine:
        self.reset_types(machine.source)  # No other request should come between the read of the system and its order.
        now = machine_of(machine.place, self.get(machine.place))
        listed = self.reset_types(now.source)
        now.has_shutdown = not listed or "GracefulShutdown" in listed
        return now

    def order(self, machine: Machine, action: str) -> None:
        if action in RESETS:
            self.reset(machine, action)
        else:
            self.switch_lamp(machine, action == "locate")

    def reset(self, machine: Machine, action: str) -> None:
        target, listed = at(reset_of(machine.source), "target"), self.reset_types(machine.source)
        if not isinstance(target, str) or not re.fullmatch(r"[!-~]{1,500}", target):
            raise self.bmc.refused("%s offers no reset" % machine.place)
        offered = [name for name in RESETS[action] if name in listed]
        if action == "shutdown" and listed and not offered:
            raise Problem(
                "bmc_refused",
                "%s offers no graceful shutdown of %s" % (self.bmc.name, machine.place),
                "add --cut-power to switch it off at once",
            )
        self.send("POST", self.path_of(target), {"ResetType": (offered or RESETS[action])[0]})

    def switch_lamp(self, machine: Machine, on: bool) -> None:
        path, change = machine.place, lamp_change(machine.source, on)
        # The system of HPE's Gen12 has null for its lamp, and the chassis has the real one.
        if all(machine.source.get(name) is None for name in change):
            reference = at(machine.source, "Links", "Chassis", 0)
            chassis = self.optional(reference)
            if same_serial(serial_of(chassis), machine.serial) and lamp_change(chassis, on):
                path, change = self.path_of(reference["@odata.id"]), lamp_change(chassis, on)
        if not change:
            raise self.bmc.refused("%s has no lamp" % machine.place)
        self.send("PATCH", path, change)
