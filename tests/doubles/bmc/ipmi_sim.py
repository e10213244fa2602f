"""Starts Debian's IPMI simulator for one server. Its hook for the chassis calls back into this process."""

import pathlib
import re
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
import uuid

from typing import Any, Dict, List

from .server import Server, StandIn

CONFIGURATION = """name "stand-in"
set_working_mc 0x20
startlan 1
  addr 127.0.0.1 {port}
  priv_limit admin
  allowed_auths_callback md5
  allowed_auths_user md5
  allowed_auths_operator md5
  allowed_auths_admin md5
  guid {guid}
endlan
chassis_control "/bin/bash {hook}"
user 2 true "{user}" "{password}" admin 32 md5
"""
COMMANDS = """mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_add_fru_data 0x20 0 {size} data {fru}
mc_enable 0x20
"""
HOOK = 'exec 3<>/dev/tcp/127.0.0.1/%d && echo "$*" >&3 && cat <&3\n'
ORDERS = {"set power 0": "off", "set power 1": "on", "set shutdown 1": "shutdown", "set identify 0 0": "unlocate"}


def summed(data: bytes) -> bytes:
    return data + bytes([-sum(data) % 256])


def fru_of(server: Server) -> bytes:
    """Returns a common header and a product area: maker, name, part, version, serial, asset tag and file."""
    texts = ["Cisco Systems Inc", server.model, "", "", server.serial, "", ""]
    body = b"\0" + b"".join(bytes([0xC0 | len(text)]) + text.encode() for text in texts) + b"\xc1"
    body += b"\0" * (-(len(body) + 3) % 8)
    return summed(bytes([1, 0, 0, 0, 1, 0, 0])) + summed(bytes([1, (len(body) + 3) // 8]) + body)


class IpmiSim(StandIn):
    scheme = "ipmi"

    def __init__(self, servers: List[Server], user: str = "ops", password: str = "s3cret&<pass>") -> None:
        super().__init__(servers, user, password)
        (self.server,) = self.servers
        self.answer_after = 0.0
        self.folder = tempfile.TemporaryDirectory(prefix="ipmi-sim-")
        self.hooks = socketserver.TCPServer(("127.0.0.1", 0), self.on_hook)  # type: ignore[arg-type]
        threading.Thread(target=self.hooks.serve_forever, args=(0.02,), daemon=True).start()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.bind(("127.0.0.1", 0))
            self.port = probe.getsockname()[1]
        folder, fru = pathlib.Path(self.folder.name), fru_of(self.server)
        (folder / "hook").write_text(HOOK % self.hooks.server_address[1])
        guid = uuid.UUID(self.server.uuid or "0" * 32).bytes_le.hex()
        (folder / "lan.conf").write_text(
            CONFIGURATION.format(port=self.port, hook=folder / "hook", user=user, password=password, guid=guid)
        )
        (folder / "commands").write_text(COMMANDS.format(size=len(fru), fru=" ".join("0x%02x" % byte for byte in fru)))
        command = ["ipmi_sim", "-n", "-c", folder / "lan.conf", "-f", folder / "commands", "-s", folder]
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *command], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL
        )
        deadline = time.monotonic() + 60
        while " 0100007F:%04X " % self.port not in pathlib.Path("/proc/net/udp").read_text():
            assert (
                self.process.poll() is None and time.monotonic() < deadline
            ), "ipmi_sim does not start; scripts/setup installs it"
            time.sleep(0.01)

    def on_hook(self, connection: socket.socket, *_: Any) -> None:
        with connection.makefile() as lines:
            words = lines.readline().strip()
        if words == "get power":
            connection.sendall(b"\n" if self.server.unknown_power else b"power:%d\n" % (self.server.power == "on"))
        elif words.startswith("set "):
            self.obey(self.server, ORDERS.get(words, "locate" if words.startswith("set identify") else words))
            time.sleep(self.answer_after)

    def settings(self, name: str = "bmc1") -> Dict[str, Any]:
        return dict(super().settings(name), cipher_suite=3)

    @property
    def open_logins(self) -> int:
        """Asks the simulator, and leaves out the login that asks."""
        said = subprocess.run(
            [
                "ipmitool",
                "-I",
                "lanplus",
                "-C",
                "3",
                "-H",
                "127.0.0.1",
                "-p",
                str(self.port),
                "-U",
                self.user,
                "-E",
                "-L",
                "USER",
                "session",
                "info",
                "active",
            ],
            env={"IPMI_PASSWORD": self.password},
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        return int(re.findall(r"active sessions\s*: (\d+)", said)[0]) - 1

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        self.hooks.shutdown()
        self.hooks.server_close()
        self.folder.cleanup()
        super().close()
