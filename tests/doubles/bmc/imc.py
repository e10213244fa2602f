"""This stand-in answers Redfish like a Cisco IMC. With several servers it is a service with several systems."""

import base64
import json
import secrets

from typing import Any, Dict, List

from .server import Server
from .tls import Reply, Request, TlsStandIn

ROOT = "/redfish/v1"
SESSIONS = ROOT + "/SessionService/Sessions"
RESET = "/Actions/ComputerSystem.Reset"
BUTTON = "PushPowerButton"
ORDERS = {"On": "on", "ForceOff": "off", "GracefulShutdown": "shutdown"}
LEVELS = {"critical": "Critical", "major": "Warning"}


def link(path: str) -> Dict[str, str]:
    return {"@odata.id": path}


def collection(paths: List[str]) -> Dict[str, Any]:
    return {"Name": "Collection", "Members": [link(path) for path in paths], "Members@odata.count": len(paths)}


def reply(status: int, value: Any, **headers: str) -> Reply:
    return Reply(status, json.dumps(value).encode(), {"Content-Type": "application/json", **headers})


def error(status: int, name: str, text: str) -> Reply:
    detail = {"MessageId": "Base.1.4." + name, "Message": text}
    return reply(
        status,
        {"error": {"code": "Base.1.4.GeneralError", "message": "See ExtendedInfo.", "@Message.ExtendedInfo": [detail]}},
    )


def status_of(server: Server) -> Dict[str, Any]:
    conditions = [
        {"MessageId": code, "Severity": LEVELS.get(severity, "OK"), "Message": text}
        for code, severity, text in server.faults
    ]
    levels = [condition["Severity"] for condition in conditions]
    health = next((level for level in LEVELS.values() if level in levels), "OK")
    return {
        "State": "Enabled" if server.presence == "equipped" else "Absent",
        "Health": health,
        "Conditions": conditions,
    }


class Imc(TlsStandIn):
    scheme = "redfish"

    def __init__(self, *arguments: Any, **options: Any) -> None:
        self.login_cap = 4
        self.conflicts = 0
        self.changes: Dict[str, Dict[str, Any]] = {}
        super().__init__(*arguments, **options)

    def systems(self) -> Dict[str, Server]:
        found: Dict[str, Server] = {}
        for number, server in enumerate(self.servers, 1):
            path = "%s/Systems/%s" % (ROOT, server.serial if server.serial.isalnum() else number)
            found[path + "-%d" % number if path in found else path] = server
        return found

    def resources(self) -> Dict[str, Dict[str, Any]]:
        found = {
            ROOT: {
                "Id": "RootService",
                "Name": "Cisco RESTful Root Service",
                "RedfishVersion": "1.2.0",
                "Systems": link(ROOT + "/Systems"),
                "SessionService": link(ROOT + "/SessionService"),
                "Links": {"Sessions": link(SESSIONS)},
            },
            ROOT + "/SessionService": {"Id": "SessionService", "Name": "Session Service", "Sessions": link(SESSIONS)},
            ROOT + "/Systems": collection(list(self.systems())),
        }
        for number, (path, server) in enumerate(self.systems().items(), 1):
            chassis = "%s/Chassis/%d" % (ROOT, number)
            cards = {
                "%s/EthernetInterfaces/%d" % (path, n): {"Id": str(n), "Name": "eth%d" % n, "MACAddress": mac}
                for n, mac in enumerate(server.macs)
            }
            found.update(cards)
            found[path + "/EthernetInterfaces"] = collection(list(cards))
            found[path] = {
                "Id": path.rpartition("/")[2],
                "Name": server.model,
                "Model": server.model,
                "Manufacturer": "Cisco Systems Inc",
                "SystemType": "Physical",
                "SerialNumber": server.serial,
                "UUID": server.uuid.upper(),
                "Status": status_of(server),
                "IndicatorLED": "Lit" if server.lamp else "Off",
                "PowerState": "PoweringOff" if server.unknown_power else server.power.title(),
                "Links": {"Chassis": [link(chassis)]},
                "Boot": {"BootSourceOverrideEnabled": "Disabled", "BootSourceOverrideTarget": "None"},
                "EthernetInterfaces": link(path + "/EthernetInterfaces"),
                "Actions": {
                    "#ComputerSystem.Reset": {"target": path + RESET, "ResetType@Redfish.AllowableValues": list(ORDERS)}
                },
            }
            found[chassis] = {"ChassisType": "Rack", "SerialNumber": server.serial}
            if server.chassis:
                enclosure = "%s/Chassis/%s" % (ROOT, server.chassis)
                found[enclosure] = {"ChassisType": "Enclosure", "SerialNumber": server.chassis}
                place = {"PartLocation": {"LocationOrdinalValue": server.slot}}
                found[chassis].update(ChassisType="Blade", Links={"ContainedBy": link(enclosure)}, Location=place)
        return {path: {**link(path), **resource, **self.changes.get(path, {})} for path, resource in found.items()}

    def answer(self, request: Request) -> Reply:
        path = request.path.rstrip("/")
        if (request.method, path) == ("POST", SESSIONS):
            return self.log_in(json.loads(request.body))
        basic = "Basic " + base64.b64encode(("%s:%s" % (self.user, self.password)).encode()).decode()
        token = request.headers.get("X-Auth-Token")
        if path != ROOT and token not in self.logins:
            if request.headers.get("Authorization") != basic:
                self.refused_logins += 1
                return error(401, "NoValidSession", "The user or the password is wrong.")
            if len(self.logins) >= self.login_cap:
                return error(503, "SessionLimitExceeded", "All sessions are in use.")
        if request.method == "DELETE" and path == "%s/%s" % (SESSIONS, token):
            self.logins.remove(token)
            return Reply(204)
        if request.method == "GET" and path in self.resources():
            return reply(200, self.resources()[path])
        server = self.systems().get(path.removesuffix(RESET))
        if not server or request.method != ("POST" if path.endswith(RESET) else "PATCH"):
            return error(404, "ResourceMissingAtURI", "There is no such resource.")
        return self.change(server, json.loads(request.body))

    def log_in(self, given: Dict[str, str]) -> Reply:
        if (given.get("UserName"), given.get("Password")) != (self.user, self.password):
            self.refused_logins += 1
            return error(401, "NoValidSession", "The user or the password is wrong.")
        if len(self.logins) >= self.login_cap:
            return error(503, "SessionLimitExceeded", "All sessions are in use.")
        token = secrets.token_hex(16)
        self.logins.append(token)
        return reply(201, {"Id": token}, **{"X-Auth-Token": token, "Location": "%s/%s" % (SESSIONS, token)})

    def change(self, server: Server, wanted: Dict[str, Any]) -> Reply:
        lamp = wanted.get("LocationIndicatorActive", {"Lit": True, "Off": False}.get(wanted.get("IndicatorLED", "")))
        order = ORDERS.get(wanted.get("ResetType", "")) if lamp is None else "locate" if lamp else "unlocate"
        if wanted.get("ResetType") == BUTTON:
            order = "shutdown" if server.power == "on" else "on"
        if self.read_only:
            return error(403, "InsufficientPrivilege", "Insufficient privileges for this operation.")
        if not order:
            return error(400, "ActionParameterNotSupported", "This value is not supported.")
        if order == "on" and self.conflicts:
            self.conflicts -= 1
            return error(409, "ResourceInUse", "The server is still powering off.")
        self.obey(server, order)
        return Reply(204)
