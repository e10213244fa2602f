"""This stand-in answers the XML API of Cisco UCS Manager."""

import secrets
import uuid

from typing import Any, Dict, Iterator, List, Tuple
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from .server import Server
from .tls import Reply, Request, TlsStandIn

ORDERS = {
    "admin-down": "off",
    "down": "off",
    "soft-shut-down-only": "shutdown",
    "soft-shut-down": "shutdown",
    "admin-up": "on",
    "up": "on",
}
Object = Tuple[str, Dict[str, str]]


class Failure(Exception):
    """Its arguments are errorCode and errorDescr."""


def own_uuid(text: str) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_OID, text))


def domain(blades: int) -> List[Server]:
    """Returns blades with profiles, eight to an enclosure."""
    return [
        Server(
            "FCH%08d" % (n + 1),
            own_uuid("profile %d" % n),
            chassis="FOX%08d" % (n // 8 + 1),
            slot=n % 8 + 1,
            profile="node%d" % (n + 1),
            macs=["00:25:B5:%02X:%02X:%02X" % (card, n >> 8, n & 255) for card in (10, 11)],
        )
        for n in range(blades)
    ]


def element(tag: str, attributes: Dict[str, str], inner: str = "") -> str:
    head = tag + "".join(
        ' %s="%s"' % (name, escape(value, {'"': "&quot;", "\n": "&#10;"})) for name, value in attributes.items()
    )
    return "<%s> %s </%s>" % (head, inner, tag) if inner else "<%s/>" % head


def written(objects: List[Object]) -> str:
    """UCS Manager sorts the attributes of an object, and fence_cisco_ucs depends on it."""
    return " ".join(element(tag, dict(sorted(attributes.items()))) for tag, attributes in objects) or " "


class UcsManager(TlsStandIn):
    scheme = "ucsm"

    def __init__(self, *arguments: Any, **options: Any) -> None:
        self.login_cap = 32
        self.keeps_wish = False
        self.chassis_faults: Dict[str, List[Tuple[str, str, str]]] = {}
        self.enclosures: List[str] = []
        super().__init__(*arguments, **options)

    def move_profile(self, source: Server, target: Server) -> None:
        """The profile takes its UUID and MAC addresses along, and the old blade shows the UUID of its board again."""
        target.profile, target.uuid, target.macs = source.profile, source.uuid, source.macs
        source.profile, source.uuid, source.macs = "", own_uuid(source.serial), []

    def chassis_dn(self, serial: str) -> str:
        if serial not in self.enclosures:
            self.enclosures.append(serial)
        return "sys/chassis-%d" % (self.enclosures.index(serial) + 1)

    def placed(self) -> Iterator[Tuple[str, Server]]:
        for number, server in enumerate(self.servers, 1):
            yield (
                "%s/blade-%d" % (self.chassis_dn(server.chassis), server.slot or number)
                if server.chassis
                else "sys/rack-unit-%d" % number
            ), server

    def objects(self) -> Iterator[Object]:
        faults = []
        for dn, server in self.placed():
            profile = "org-root/ls-" + server.profile if server.profile else ""
            yield "computeBlade" if server.chassis else "computeRackUnit", {
                "dn": dn,
                "serial": server.serial,
                "model": server.model,
                "vendor": "Cisco Systems Inc",
                "descr": "",
                "adminPower": "policy",
                "uuid": server.uuid or str(uuid.UUID(int=0)),
                "originalUuid": own_uuid(server.serial),
                "presence": server.presence,
                "slotId": dn.rpartition("-")[2] if server.chassis else "0",
                "operPower": "unknown" if server.unknown_power else server.power,
                "association": "associated" if profile else "none",
                "assignedToDn": profile,
            }
            yield "equipmentLocatorLed", {
                "dn": dn + "/locator-led",
                "adminState": "inactive",
                "operState": "on" if server.lamp else "off",
            }
            for number, mac in enumerate(server.macs, 1):
                yield "adaptorHostEthIf", {"dn": "%s/adaptor-1/host-eth-%d" % (dn, number), "mac": mac}
            if profile:
                yield "lsServer", {
                    "dn": profile,
                    "name": server.profile,
                    "assocState": "associated",
                    "descr": "",
                    "pnDn": dn,
                    "uuid": server.uuid,
                }
                yield "lsPower", {
                    "dn": profile + "/power",
                    "state": server.wish or ("up" if server.power == "on" else "down"),
                }
            faults += [(dn + "/board", fault) for fault in server.faults]
        for serial in self.enclosures:
            yield "equipmentChassis", {"dn": self.chassis_dn(serial), "serial": serial, "model": "UCSB-5108-AC2"}
            faults += [(self.chassis_dn(serial) + "/psu-1", fault) for fault in self.chassis_faults.get(serial, [])]
        for dn, (code, severity, text) in faults:
            yield "faultInst", {"dn": "%s/fault-%s" % (dn, code), "code": code, "severity": severity, "descr": text}

    def answer(self, request: Request) -> Reply:
        if (request.method, request.path) != ("POST", "/nuova"):
            return Reply(404, b"<html><body>Not Found</body></html>")
        try:
            call = ElementTree.fromstring(request.body)
            method = getattr(self, "do_" + call.tag)
        except (ElementTree.ParseError, AttributeError):
            return Reply(
                200, b'<error cookie="" response="yes" errorCode="ERR-xml-parse-error" errorDescr="XML PARSING ERROR"/>'
            )
        head = {"cookie": call.get("cookie", ""), "response": "yes"}
        try:
            if not call.tag.startswith("aaa") and head["cookie"] not in self.logins:
                raise Failure("552", "Authorization required")
            attributes, inner = method(call)
        except Failure as failure:
            attributes, inner = {
                "errorCode": failure.args[0],
                "invocationResult": "unidentified-fail",
                "errorDescr": failure.args[1],
            }, ""
        return Reply(
            200,
            b" " + element(call.tag, {**head, **attributes}, inner or " ").encode(),
            {"Content-Type": "application/soap+xml"},
        )

    def do_aaaLogin(self, call: ElementTree.Element) -> Tuple[Dict[str, str], str]:
        if (call.get("inName"), call.get("inPassword")) != (self.user, self.password):
            self.refused_logins += 1
            raise Failure("551", "Authentication failed")
        if len(self.logins) >= self.login_cap:
            raise Failure("572", "User reached maximum session limit")
        self.logins.append("1700000000/" + secrets.token_hex(18))
        return {
            "outCookie": self.logins[-1],
            "outRefreshPeriod": "600",
            "outPriv": "read-only" if self.read_only else "admin,read-only",
        }, ""

    def do_aaaLogout(self, call: ElementTree.Element) -> Tuple[Dict[str, str], str]:
        if call.get("inCookie", "") not in self.logins:
            raise Failure("555", "Session not found")
        self.logins.remove(call.get("inCookie", ""))
        return {"outStatus": "success"}, ""

    def do_configResolveClass(self, call: ElementTree.Element) -> Tuple[Dict[str, str], str]:
        name = call.get("classId", "")
        return {"classId": name}, element(
            "outConfigs", {}, written([found for found in self.objects() if found[0] == name])
        )

    def at(self, dn: str) -> str:
        return written([found for found in self.objects() if found[1]["dn"] == dn])

    def do_configResolveDn(self, call: ElementTree.Element) -> Tuple[Dict[str, str], str]:
        return {"dn": call.get("dn", "")}, element("outConfig", {}, self.at(call.get("dn", "")))

    def do_configConfMo(self, call: ElementTree.Element) -> Tuple[Dict[str, str], str]:
        dn = call.get("dn", "")
        return {"dn": dn}, element("outConfig", {}, self.change(dn, call.findall("inConfig/*")[0]))

    def do_configConfMos(self, call: ElementTree.Element) -> Tuple[Dict[str, str], str]:
        pairs = [
            element("pair", pair.attrib, self.change(pair.attrib["key"], pair[0]))
            for pair in call.findall("inConfigs/pair")
        ]
        return {}, element("outConfigs", {}, " ".join(pairs))

    def change(self, dn: str, wanted: ElementTree.Element) -> str:
        if self.read_only:
            raise Failure("170", "Insufficient privileges to configure '%s'" % wanted.tag)
        for place, server in self.placed():
            if (wanted.tag, dn) == ("equipmentLocatorLed", place + "/locator-led"):
                self.obey(server, "locate" if wanted.get("adminState") == "on" else "unlocate")
                return self.at(dn)
            state = wanted.get("state", "")
            if (wanted.tag, dn) == ("lsPower", "org-root/ls-%s/power" % server.profile) and state in ORDERS:
                stays = self.keeps_wish and state not in ("up", "down")
                server.wish = (server.wish or "up") if stays else "up" if ORDERS[state] == "on" else "down"
                self.obey(server, "stay-off" if (state, server.power) == ("down", "off") else ORDERS[state])
                return self.at(dn)
        raise Failure("102", "cannot modify %s" % dn)
