"""Speaks IPMI through ipmitool, which gets the password from its environment and its commands from a pipe.

A BMC ends an idle IPMI login after a minute. So each read and each order has a short login of its own, and reads the
identity in it.
"""

import contextlib
import os
import re
import select
import shutil
import subprocess
import time
import uuid

from typing import Callable, Dict, Iterator, List, Tuple

from .identity import same_serial, same_uuid, usable
from .model import OFF, ON, UNKNOWN, Driver, Lost, Machine, Problem, one_line
from .stopping import shielded

ANSWER_SECONDS = 40
MOST_BYTES = 1 << 20
LONGEST_PASSWORD = 20
END = b"clusterctl-end-of-answer"
# An order is sent only once. ipmitool would repeat it if the answer is late.
READING, ORDERING = ["-L", "USER", "-N", "1", "-R", "2"], ["-L", "OPERATOR", "-N", "4", "-R", "1"]
ORDERS = {
    "off": "chassis power off",
    "shutdown": "chassis power soft",
    "on": "chassis power on",
    "locate": "chassis identify force",
    "unlocate": "chassis identify 0",
}
GET_SYSTEM_GUID = "raw 0x06 0x37"
FAULTS = {
    "Power Overload": "critical",
    "Main Power Fault": "critical",
    "Power Control Fault": "major",
    "Drive Fault": "major",
    "Cooling/Fan Fault": "major",
}


def fields(text: str) -> Dict[str, str]:
    return {name.strip(): value.strip() for name, _, value in (line.partition(":") for line in text.splitlines())}


def line_with(pattern: str, text: str) -> str:
    return next((line.strip("> ") for line in text.splitlines() if re.search(pattern, line, re.IGNORECASE)), "")


def uuid_in(said: str) -> str:
    """Most BMCs send the bytes as SMBIOS has them, although IPMI wants all of them reversed.

    The bits of variant and version tell which it is.
    """
    row = re.search(r"(?m)^( [0-9a-f]{2}){16}$", said)
    if not row:
        return ""
    raw = bytes.fromhex(row.group())
    usual, reverse = uuid.UUID(bytes_le=raw), uuid.UUID(bytes=raw[::-1])
    versions = range(1, 6)
    return str(
        reverse
        if reverse.version in versions
        and usual.version not in versions
        and uuid.UUID(bytes=raw).version not in versions
        else usual
    )


def identity_of(fru: Dict[str, str], ask: Callable[[str], str]) -> Tuple[str, str]:
    """Returns serial and UUID. The board's serial is not the one in DMI. The UUID only stands in for a missing serial,
    since BMCs garble it.
    """
    serial = one_line(fru.get("Product Serial"))
    return serial, "" if usable(serial) else uuid_in(ask(GET_SYSTEM_GUID))


class Ipmi(Driver):
    def login(self) -> None:
        if not shutil.which("ipmitool"):
            raise Problem(
                "bmc_unreachable",
                "%s speaks IPMI, but the controller's machine has no ipmitool" % self.bmc.name,
                "install that package",
            )
        if len(self.bmc.password.encode()) > LONGEST_PASSWORD or "\0" in self.bmc.password:
            raise Problem(
                "bmc_login",
                "the password for %s does not fit IPMI, which allows %d bytes" % (self.bmc.name, LONGEST_PASSWORD),
                "give another",
            )

    def failed_login(self, output: str) -> Problem:
        """Only with -v does ipmitool tell a wrong password from a dead address."""
        for pattern, problem in (
            (r"insufficient resources", self.bmc.busy),
            (r"unauthorized role|invalid role|Privilege Level .*failed", self.bmc.refused),
            (r"RAKP . (HMAC is invalid|message indicates)|username is too long", self.bmc.login_refused),
        ):
            if line_with(pattern, output):
                return problem(line_with(pattern, output))
        if line_with(r"cipher|invalid \w+ algorithm", output):
            return Problem(
                "bmc_refused",
                self.bmc.refused("it does not accept cipher suite %d" % self.bmc.cipher_suite).what,
                "most BMCs want 3 or 17",
            )
        return self.bmc.unreachable(self.bmc.words(output.strip().rpartition("\n")[2]) or "ipmitool gave no reason")

    def answer(self, process: "subprocess.Popen[bytes]", command: str) -> str:
        assert process.stdin and process.stdout
        self.requests += 1
        with contextlib.suppress(BrokenPipeError):
            process.stdin.write(b"%s\necho %s\n" % (command.encode(), END))
        output, deadline = b"", time.monotonic() + ANSWER_SECONDS
        while END not in output:
            if (
                len(output) > MOST_BYTES
                or not select.select([process.stdout], [], [], max(0, deadline - time.monotonic()))[0]
            ):
                process.kill()
                raise Lost.after(self.bmc.unreachable("ipmitool did not finish"))
            piece = os.read(process.stdout.fileno(), 65536)
            if not piece:
                raise self.failed_login(output.decode(errors="replace"))
            output += piece
        return output.partition(END)[0].decode(errors="replace")

    @contextlib.contextmanager
    def session(self, options: List[str]) -> Iterator[Callable[[str], str]]:
        """ipmitool logs out at the end of its input, but not after a signal.

        So it is kept out of the process group that a cancel ends.
        """
        bmc = self.bmc
        command = [
            "stdbuf",
            "-oL",
            "ipmitool",
            "-v",
            "-I",
            "lanplus",
            "-H",
            bmc.host,
            "-p",
            str(bmc.port),
            "-U",
            bmc.user,
            "-E",
            "-C",
            str(bmc.cipher_suite),
            *options,
            "exec",
            "/dev/stdin",
        ]
        environment = {"PATH": os.environ.get("PATH", os.defpath), "LC_ALL": "C", "IPMI_PASSWORD": bmc.password}
        process = subprocess.Popen(
            command,
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=environment,
            start_new_session=True,
        )
        try:
            yield lambda line: self.answer(process, line)
        finally:
            with shielded():
                try:
                    process.communicate(timeout=8)
                except subprocess.TimeoutExpired:
                    process.kill()
                    process.communicate()

    def machines(self) -> List[Machine]:
        with self.session(READING) as ask:
            fru, said = fields(ask("fru print 0")), ask("chassis status")
            serial, guid = identity_of(fru, ask)
        status = fields(said)
        power = status.get("System Power", "")
        faults = [
            {"code": re.sub(r"\W", "", name), "severity": severity, "text": "the chassis reports a " + name.lower()}
            for name, severity in FAULTS.items()
            if status.get(name) == "true"
        ]
        return [
            Machine(
                "chassis",
                serial,
                guid,
                one_line(fru.get("Product Name") or fru.get("Board Product")),
                faults=faults,
                form="rack" if "Rack Mount" in fru.get("Chassis Type", "") else "",
                power=power if power in (ON, OFF) else UNKNOWN,
                power_said=self.bmc.words(said.strip().partition("\n")[0]),
            )
        ]

    def read(self, machine: Machine) -> Machine:
        return self.machines()[0]

    def order(self, machine: Machine, action: str) -> None:
        with self.session(ORDERING) as ask:
            try:
                serial, guid = identity_of(fields(ask("fru print 0")), ask)
            except Lost as error:
                raise Problem(error.code, error.what, error.advice) from None  # The order itself has not left.
            if not same_serial(serial, machine.serial) and not same_uuid(guid, machine.uuid):
                kind, now, was = (
                    ("serial", serial, machine.serial) if usable(machine.serial) else ("UUID", guid, machine.uuid)
                )
                raise Problem(
                    "wrong_machine",
                    "%s now reports the %s %s instead of %s" % (self.bmc.name, kind, now or "none", was),
                    "scan again",
                )
            try:
                said = ask(ORDERS[action])
            except Problem as error:
                raise Lost.after(error) from None
        if line_with(r"^Chassis (Power Control|identify interval):", said):
            return
        refusal = line_with(r"failed: ", said)
        if refusal and not re.search(r"Timeout|Unspecified", refusal):
            raise self.bmc.refused(refusal)
        raise Lost.after(self.bmc.unreachable(self.bmc.words(said) or "no answer to the order"))
