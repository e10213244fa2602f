"""All stand-ins share the machine that they switch, and the record of what they were told."""

import concurrent.futures
import dataclasses
import pathlib
import subprocess
import time

from typing import Any, Callable, Dict, List, Optional, Tuple

LAB = pathlib.Path(__file__).resolve().parents[3] / "scripts" / "lab"


def lab_switch(node: str, env: Optional[Dict[str, str]] = None) -> Callable[[bool], None]:
    """Returns a hook that cuts or starts a node of the lab."""

    def switch(on: bool) -> None:
        subprocess.run([str(LAB), "start" if on else "kill", node], env=env, check=True, stdout=subprocess.DEVNULL)

    return switch


@dataclasses.dataclass
class Server:
    serial: str
    uuid: str = ""
    model: str = "UCSB-B200-M4"
    chassis: str = ""  # A blade has the serial of its enclosure here.
    slot: int = 0
    profile: str = ""
    power: str = "on"
    macs: List[str] = dataclasses.field(default_factory=list)
    faults: List[Tuple[str, str, str]] = dataclasses.field(default_factory=list)  # Each is code, severity and text.
    hook: Optional[Callable[[bool], Any]] = None
    lamp: bool = False
    lag: float = 0
    unknown_power: bool = False
    ignores: Tuple[str, ...] = ()  # These orders are accepted and have no effect.
    presence: str = "equipped"
    wish: str = ""  # This is the profile's lsPower. While it is empty, it follows `power`.


class StandIn:
    scheme = ""

    def __init__(self, servers: List[Server], user: str, password: str) -> None:
        self.servers, self.user, self.password = list(servers), user, password
        self.port = 0
        self.orders: List[Tuple[str, str]] = []
        self.switching = concurrent.futures.ThreadPoolExecutor(1)
        self.switches: List["concurrent.futures.Future[None]"] = []

    @property
    def url(self) -> str:
        return "%s://127.0.0.1:%d" % (self.scheme, self.port)

    def settings(self, name: str = "bmc1") -> Dict[str, Any]:
        """Returns the argument `bmc` of clusterctl_bmc."""
        return {"name": name, "url": self.url, "user": self.user, "password": self.password}

    def obey(self, server: Server, order: str) -> None:
        """Returns at once. The power changes when the lag has passed and the hook has returned."""

        def switch() -> None:
            time.sleep(server.lag)
            power = "on" if order == "on" else "off"
            if server.hook and server.power != power:
                server.hook(power == "on")
            server.power = power

        self.orders.append((server.serial, order))
        if order in ("locate", "unlocate"):
            server.lamp = order == "locate"
        elif order in server.ignores:
            pass
        elif server.hook or server.lag:
            self.switches.append(self.switching.submit(switch))
        else:
            switch()

    def close(self) -> None:
        """Waits for the hooks, and raises what one of them has raised."""
        self.switching.shutdown()
        for switch in self.switches:
            switch.result()

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()
