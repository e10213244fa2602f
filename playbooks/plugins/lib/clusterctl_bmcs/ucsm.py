"""Speaks the XML API of Cisco UCS Manager.

A machine is switched through its service profile, never through its own BMC.
"""

import contextlib
import re
import ssl

from typing import Any, Dict, Iterator, List, NamedTuple, Optional, Tuple
from xml.parsers import expat

from .https import Https
from .model import OFF, ON, UNKNOWN, Bmc, Driver, Machine, Problem, one_line, xml_attribute
from .stopping import shielded

MOST_BYTES = 32 << 20
MOST_ELEMENTS = 100_000
FORMS = {"computeBlade": "blade", "computeRackUnit": "rack"}
POWER_STATES = {"off": "admin-down", "shutdown": "soft-shut-down-only", "on": "admin-up", "stay-off": "down"}
LAMP_STATES = {"locate": "on", "unlocate": "off"}
WRONG_PASSWORD, BAD_COOKIE, TOO_MANY_LOGINS = "551", "552", "572"


class Element(NamedTuple):
    tag: str
    attributes: Dict[str, str]


class Expired(Problem):
    """UCS Manager no longer knows the login."""


def xml(tag: str, inner: str = "", **attributes: str) -> str:
    head = " ".join([tag] + ['%s="%s"' % (name, xml_attribute(value)) for name, value in attributes.items()])
    return "<%s>%s</%s>" % (head, inner, tag) if inner else "<%s />" % head


def parse_strictly(text: str) -> List[Element]:
    elements: List[Element] = []

    def start(tag: str, attributes: Dict[str, str]) -> None:
        elements.append(Element(tag, attributes))
        if len(elements) > MOST_ELEMENTS:
            raise ValueError("with more than %d elements" % MOST_ELEMENTS)

    def doctype(*_: Any) -> None:
        raise ValueError("with a document type, which could declare entities")

    parser = expat.ParserCreate()
    parser.StartElementHandler, parser.StartDoctypeDeclHandler = start, doctype
    parser.Parse(text, True)
    return elements


def parse(body: bytes) -> List[Element]:
    """Returns all elements, the root first.

    UCS Manager does not always escape what people have typed into descriptions.
    """

    def mend(value: "re.Match[str]") -> str:
        return re.sub(r"&(?!(?:amp|lt|gt|quot|apos);)", "&amp;", value[0]).replace("<", "&lt;")

    text = re.sub(r"[\x00-\x08\x0b\x0c\x0e-\x1f]", " ", body.decode(errors="replace")).strip()
    try:
        return parse_strictly(text)
    except expat.ExpatError:
        return parse_strictly(re.sub(r'="[^"]*"', mend, text))


def ancestors(dn: str) -> Iterator[str]:
    """Yields the DN and those above it, the nearest first.

    Whole steps are compared, so blade-1 is not above blade-10.
    """
    steps = dn.split("/", 16)
    for count in range(len(steps), 0, -1):
        yield "/".join(steps[:count])


def machine_of(element: Element) -> Machine:
    said = element.attributes
    power, presence, form = said.get("operPower", ""), said.get("presence", ""), FORMS[element.tag]
    believed = power in (ON, OFF) and presence.startswith("equipped")
    return Machine(
        one_line(said.get("dn")),
        one_line(said.get("serial")),
        one_line(said.get("uuid")).lower(),
        one_line(said.get("model")),
        form,
        slot=one_line(said.get("slotId")) if form == "blade" else "",
        profile=one_line(said.get("assignedToDn", "").rpartition("/ls-")[2]),
        power=power if believed else UNKNOWN,
        power_said="operPower is %s, presence is %s" % (one_line(power), one_line(presence)),
        source=said,
    )


class UcsManager(Driver):
    def __init__(self, bmc: Bmc) -> None:
        super().__init__(bmc)
        self.https, self.cookie, self.renewed = Https(bmc, MOST_BYTES), "", False

    def post(
        self, method: str, inner: str = "", connection: Optional[ssl.SSLSocket] = None, /, **attributes: str
    ) -> List[Element]:
        self.requests += 1
        answer = self.https.request(
            "POST", "/nuova", xml(method, inner, **attributes).encode(), {"Content-Type": "text/xml"}, connection
        )
        if answer.status == 503:
            raise self.bmc.busy("HTTP 503")
        if answer.status != 200:
            raise self.bmc.garbled("with HTTP %d instead of the XML of UCS Manager" % answer.status)
        try:
            elements = parse(answer.body)
        except (ValueError, LookupError, expat.ExpatError) as error:
            raise self.bmc.garbled(
                str(error) if isinstance(error, ValueError) else "with something that is not XML"
            ) from None
        root = elements[0]
        if root.attributes.get("errorCode", "0") != "0":
            raise self.failure(root.attributes["errorCode"], root.attributes.get("errorDescr", ""))
        if root.tag != method:
            raise self.bmc.garbled("with something that is not the XML of UCS Manager")
        return elements

    def failure(self, code: str, text: str) -> Problem:
        said = "error %s: %s" % (code, text.replace(self.cookie, "********") if self.cookie else text)
        if code == BAD_COOKIE:
            return Expired(
                "bmc_login", "%s has ended the login (%s)" % (self.bmc.name, self.bmc.words(said)), "try again"
            )
        return {WRONG_PASSWORD: self.bmc.login_refused, TOO_MANY_LOGINS: self.bmc.busy}.get(code, self.bmc.refused)(
            said
        )

    def login(self) -> None:
        with self.https.connect() as connection, shielded():
            self.cookie = self.post("aaaLogin", "", connection, inName=self.bmc.user, inPassword=self.bmc.password)[
                0
            ].attributes.get("outCookie", "")
        if not self.cookie:
            raise self.bmc.garbled("the login without a cookie")

    def logout(self) -> None:
        for _ in range(2):
            with contextlib.suppress(Problem):
                if self.cookie:
                    self.post("aaaLogout", inCookie=self.cookie)
                    self.cookie = ""

    def query(self, method: str, tags: Tuple[str, ...], **attributes: str) -> List[Element]:
        elements = self.post(method, cookie=self.cookie, inHierarchical="false", **attributes)
        return [element for element in elements if element.tag in tags]

    def of_class(self, name: str) -> List[Element]:
        return self.query("configResolveClass", (name,), classId=name)

    def machines(self) -> List[Machine]:
        return [machine_of(element) for name in FORMS for element in self.of_class(name)]

    def scan(self) -> List[Machine]:
        machines = self.machines()
        enclosures = {
            chassis.get("dn", ""): one_line(chassis.get("serial")) for _, chassis in self.of_class("equipmentChassis")
        }
        below: Dict[str, List[Machine]] = {dn: [] for dn in enclosures}
        for machine in machines:
            enclosure = machine.place.rpartition("/")[0]
            below[machine.place] = [machine]
            if enclosure in enclosures:
                machine.chassis = enclosures[enclosure]
                below[enclosure].append(machine)

        def concerned(said: Dict[str, str]) -> List[Machine]:
            return next((below[dn] for dn in ancestors(said.get("dn", "")) if dn in below), [])

        for _, card in self.of_class("adaptorHostEthIf"):
            for machine in concerned(card):
                machine.macs.append(one_line(card.get("mac")))
        for _, fault in self.of_class("faultInst"):
            if fault.get("severity") in ("critical", "major"):
                entry = {
                    "code": one_line(fault.get("code")),
                    "severity": fault["severity"],
                    "text": self.bmc.words(fault.get("descr")),
                }
                for machine in concerned(fault):
                    machine.faults.append(entry)
        return machines

    def read(self, machine: Machine) -> Machine:
        try:
            return self.read_place(machine.place)
        except Expired:
            # A long wait or a change of the leading fabric interconnect can end a login. The password was right, so it
            # may be sent again.
            if self.renewed:
                raise
            self.cookie, self.renewed = "", True
            self.login()
            return self.read_place(machine.place)

    def read_place(self, place: str) -> Machine:
        found = self.query("configResolveDn", tuple(FORMS), dn=place)
        if not found:
            return Machine(place)
        machine = machine_of(found[0])
        if machine.power == OFF and machine.source.get("assignedToDn"):
            wishes = self.query("configResolveDn", ("lsPower",), dn=machine.source["assignedToDn"] + "/power")
            machine.may_restart = [wish.get("state") for _, wish in wishes] != ["down"]
        return machine

    def order(self, machine: Machine, action: str) -> None:
        if action in LAMP_STATES:
            dn = machine.place + "/locator-led"
            change = xml("equipmentLocatorLed", dn=dn, adminState=LAMP_STATES[action], status="modified")
        elif machine.source.get("assignedToDn") and machine.source.get("association") == "associated":
            dn = machine.source["assignedToDn"] + "/power"
            change = xml("lsPower", dn=dn, state=POWER_STATES[action], status="modified")
        else:
            raise Problem(
                "no_profile",
                "%s cannot switch %s, because no service profile is associated with it (association is %s)"
                % (self.bmc.name, machine.place, one_line(machine.source.get("association"))),
                "associate one",
            )
        self.post("configConfMo", xml("inConfig", change), cookie=self.cookie, dn=dn, inHierarchical="false")
