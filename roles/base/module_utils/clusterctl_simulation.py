"""Asks apt or dnf what a command would do, without changing the node."""

import re

from typing import Any, List, NamedTuple, Sequence, Set


class Simulation(NamedTuple):
    installs: Set[str]  # This includes upgrades and downgrades.
    removes: Set[str]
    error: str
    removes_oldest: Sequence[
        str
    ] = ()  # dnf keeps only so many versions of these packages, such as three of the kernel.


BROKEN_SOURCE = re.compile(
    r"Malformed (entry|line|stanza)|is not known on (line|stanza)|Conflicting values set for option"
)
# An operator's apt.conf may make every command also remove unused packages, or purge.
APT_OPTIONS = ["-o", "APT::Get::AutomaticRemove=false", "-o", "APT::Get::Purge=false"]
DNF_SECTION = re.compile(r"[A-Z].*:")
DNF_ACTIONS = (
    "Installing",
    "Upgrading",
    "Downgrading",
    "Reinstalling",
    "Removing",
)  # Other sections list skipped packages or module streams.


def apt_errors(output: str) -> str:
    """Returns the lines in which apt says why it failed."""
    lines = [line for line in output.splitlines() if re.match(r"(E:|W:|dpkg: error|.*unmet dep| \S+ : )", line)]
    return " | ".join(lines[-6:]) or output.strip()[-500:]


def simulate_apt(module: Any, *arguments: str) -> Simulation:
    code, out, error = module.run_command(
        ["apt-get", "-q", "-y", "--simulate", "--no-install-recommends", "--allow-downgrades", *APT_OPTIONS, *arguments]
    )
    if code != 0:
        return Simulation(set(), set(), apt_errors(out + error) or "exit code %d" % code)
    return Simulation(
        set(re.findall(r"^Inst ([^\s:]+)", out, re.M)), set(re.findall(r"^(?:Remv|Purg) (\S+)", out, re.M)), ""
    )


def apt_can_install(module: Any, specs: List[str]) -> bool:
    """Returns whether an installation needs no removal and meets no hold. This takes half as long as a simulation."""
    options = ["--print-uris", "--no-remove", "--no-install-recommends", "--allow-downgrades", *APT_OPTIONS]
    return bool(module.run_command(["apt-get", "-qq", "-y", *options, "install", *specs])[0] == 0)


def held_by_apt(module: Any, specs: List[str]) -> List[str]:
    """Returns the packages on hold that an installation has to change."""
    held = set(module.run_command(["apt-mark", "showhold"])[1].split())
    if not held:
        return []
    without_holds = simulate_apt(module, "--ignore-hold", "--allow-change-held-packages", "install", *specs)
    return sorted(held & (without_holds.installs | without_holds.removes))


def simulate_dnf(module: Any, *arguments: str) -> Simulation:
    """Reads the table that dnf 4 and 5 print before they ask for confirmation."""
    code, out, error = module.run_command(["dnf", "--assumeno", *arguments])
    installs: Set[str] = set()
    removes: Set[str] = set()
    replaces: Set[str] = set()
    section = ""
    for line in out.partition("Transaction Summary")[0].splitlines():
        replaced = re.match(r"\s+replacing\s+(\S+?)(\.(?:noarch|x86_64|i686|aarch64|ppc64le|s390x))?(\s|$)", line)
        if DNF_SECTION.fullmatch(line.rstrip()):
            section = line.split()[0].rstrip(":")
        elif replaced:
            replaces.add(replaced.group(1))
        elif re.match(r" \S", line) and section in DNF_ACTIONS:
            (removes if section == "Removing" else installs).add(line.split()[0])
    if code == 0 or installs | removes:
        return Simulation(installs, (removes | replaces) - installs, "", sorted(removes & installs))
    # Errors about skipped repositories come before the last one.
    reason = [line for line in out.splitlines() if "filtered out" in line] + [error.rpartition("Error:")[2]]
    return Simulation(set(), set(), " ".join(" ".join(reason).split())[:500] or "exit code %d" % code)


def held_by_dnf(simulation: Simulation) -> List[str]:
    """Returns the packages that a version lock or an `exclude` setting has hidden."""
    named = re.findall(
        r"exclude filtering for argument: (\S+)|package (\S+) .{0,60}?is filtered out by exclude", simulation.error
    )
    return sorted({argument or package for argument, package in named})
