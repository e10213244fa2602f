"""apt and dnf behind one interface."""

import contextlib
import os
import re
import shlex

from typing import Any, Dict, Iterator, List, Optional, Sequence, Set, Tuple

from ansible.module_utils import clusterctl_apt_lists
from ansible.module_utils.clusterctl_locks import LOCKED, run_when_free
from ansible.module_utils.clusterctl_notes import sync_paths
from ansible.module_utils.clusterctl_offered import SKIP_BROKEN_SOURCES, dnf_versions, first_match
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_simulation import (
    APT_OPTIONS,
    BROKEN_SOURCE,
    Simulation,
    apt_can_install,
    apt_errors,
    held_by_apt,
    held_by_dnf,
    simulate_apt,
    simulate_dnf,
)

POLICY = "/usr/sbin/policy-rc.d"
POLICY_HEAD = "#!/bin/sh\n# clusterctl: packages being installed do not start their services\n"
# Another program may install packages while we wait for its lock. Its services start and restart as usual.
POLICY_TEXT = POLICY_HEAD + '[ -z "$CLUSTERCTL_INSTALLING" ] || exit 101\n'
# It spares only the named services. An action in parentheses is for a disabled service, which any other exit code would
# start.
SPARING_POLICY_TEXT = (
    POLICY_HEAD
    + """case "$*" in *'('*) exit 101 ;; esac
for word; do case " $CLUSTERCTL_SPARED " in *" ${word%.service} "*) exit 101 ;; esac; done
"""
)
# Removing docker.io leaves this script in the engine's data, and a later purge runs it to delete them.
DOCKER_PURGE_SCRIPT = "/var/lib/docker/nuke-graph-directory.sh"
RPM_KEYS = "gpg-pubkey"  # rpm lists imported keys under this name, but dnf cannot remove them.

Wanted = List[Tuple[str, str]]  # Each package has a name, and a version or "".
Findings = List[Dict[str, str]]


def conflicts(wanted: Wanted, removed: Set[str], held: List[str], release: str) -> Findings:
    """Returns findings about the packages that an installation would remove, and about those on hold.

    `release` ends a hold.
    """
    installing = "installing " + ", ".join(name for name, _version in wanted)
    found = []
    if removed:
        found.append(
            {
                "code": "package_conflict",
                "message": "%s would remove the installed package %s" % (installing, ", ".join(sorted(removed))),
                "hint": (
                    "clusterctl never removes a package to install another: choose packages that fit, or uninstall it"
                    " if nothing needs it"
                ),
            }
        )
    if held:
        found.append(
            {
                "code": "package_held",
                "message": "%s would change the held package %s" % (installing, ", ".join(held)),
                "hint": "release it on the node: %s %s" % (release, " ".join(held)),
            }
        )
    return found


def exact_version(name: str, version: str, offered: List[str]) -> str:
    found = first_match(offered, version)
    if not found:
        raise Problem("there is no version %s of %s; offered: %s" % (version, name, ", ".join(offered[:10]) or "none"))
    return found


def dpkg_errors(output: str) -> str:
    """Returns dpkg's first complaint about a package, after what the package's script has printed before it."""
    lines = [
        line.strip() for line in re.sub(r"\x1b\[[\d;]*m", "", output).replace("\r", "\n").splitlines() if line.strip()
    ]
    error = next((index for index, line in enumerate(lines) if line.startswith("dpkg: error processing")), None)
    if error is None:
        return " ".join(lines[-2:])[:800]
    steps = [
        index
        for index, line in enumerate(lines[:error])
        if re.match(r"(Setting up|Unpacking|Preparing to unpack|Processing triggers) ", line)
    ]
    return "; ".join(
        lines[max(steps[-1] + 1, error - 3) if steps else error : error] + [" ".join(lines[error : error + 2])]
    )[:800]


class Apt:
    def __init__(self, module: Any) -> None:
        self.module = module
        self.refreshed = False
        self.update_error = ""
        self.output = ""  # of the last command
        self.environment = {"DEBIAN_FRONTEND": "noninteractive", "NEEDRESTART_SUSPEND": "1"}

    def in_states(self, states: str) -> Dict[str, str]:
        """Returns the version of each package whose state has one of dpkg's letters."""
        code, out, error = self.module.run_command(
            ["dpkg-query", "-W", "-f", "${Package}\t${Version}\t${db:Status-Abbrev}\n"]
        )
        if code != 0:
            raise Problem("dpkg-query: %s" % error.strip())
        rows = (line.split("\t") for line in out.splitlines())
        return {row[0]: row[1] for row in rows if len(row) == 3 and row[2][1:2] in set(states)}

    def installed(self, unfinished: bool = False) -> Dict[str, str]:
        return self.in_states("iHUFWt" if unfinished else "i")

    def providers(self, names: List[str]) -> Dict[str, Set[str]]:
        """Returns the installed packages that provide each name.

        A name that is also a real package needs that package.
        """
        out = (
            self.module.run_command(["dpkg-query", "-W", "-f", "${Package}\t${db:Status-Abbrev}\t${Provides}\n"])[1]
            if names
            else ""
        )
        found: Dict[str, Set[str]] = {}
        for package, provided in re.findall(r"^(\S+)\t.i.*\t(.+)$", out, re.M):
            for name in set(names) & {entry.split()[0] for entry in provided.split(",")}:
                found.setdefault(name, set()).add(package)
        return {name: packages for name, packages in found.items() if not self.offered(name)}

    def only_configured(self) -> Set[str]:
        """Returns the packages that were removed but not purged."""
        return set(self.in_states("c"))

    def with_older_configuration(self, names: List[str], time: float) -> Set[str]:
        """Returns the packages with a configuration file that was there before `time`."""
        out = (
            self.module.run_command(["dpkg-query", "-W", "-f", "\n${Package}\n${Conffiles}", *names])[1]
            if names
            else ""
        )
        found, package = set(), ""
        for line in out.splitlines():
            if not line.startswith(" "):
                package = line or package
                continue
            with contextlib.suppress(OSError):
                if os.lstat(os.environ.get("DPKG_ROOT", "") + line.split()[0]).st_ctime < time:
                    found.add(package)
        return found

    def manual(self) -> Set[str]:
        return set(self.module.run_command(["apt-mark", "showmanual"])[1].split())

    def apt(self, *arguments: str) -> None:
        # Unless it is very quiet, apt waits for ever for somebody to insert a disc.
        quiet = "-qq" if clusterctl_apt_lists.disc_sources() else "-q"
        # apt has an option to wait for the lock of dpkg, and none for those of its lists and downloads.
        command = [
            "apt-get",
            quiet,
            "-y",
            "-o",
            "Acquire::Retries=%d" % self.module.params["retries"],
            *arguments,
            *APT_OPTIONS,
        ]
        code, out, error = run_when_free(
            self.module, command, self.module.params["lock_wait"], environ_update=self.environment
        )
        self.output = out + error
        if code != 0:
            of_dpkg = dpkg_errors(out + error) + "; " if "dpkg: error processing" in out + error else ""
            of_apt = apt_errors(re.sub(r"(?m)^dpkg: error processing.*", "", out + error))
            raise Problem("apt-get %s: %s%s" % (arguments[0], of_dpkg, of_apt))

    def wait_until_free(self) -> None:
        run_when_free(self.module, ["apt-get", "-q", "check"], self.module.params["lock_wait"])

    def inconsistency(self) -> str:
        """Returns apt's error if the installed packages already lack something."""
        return simulate_apt(self.module, "install").error

    def refresh(self) -> None:
        if not self.refreshed and not clusterctl_apt_lists.are_recent(self.module.params["max_age"]):
            self.update()

    def update(self) -> None:
        """One broken source fails the update, although the others may have all that we need."""
        self.refreshed = True
        try:
            self.apt("update")
            clusterctl_apt_lists.note_update()
        except Problem as problem:
            if LOCKED.search(str(problem)) or BROKEN_SOURCE.search(str(problem)):
                raise
            self.update_error = str(problem)

    def warnings(self) -> List[str]:
        return ["some package sources were not used: " + self.update_error] if self.update_error else []

    def offered(self, name: str) -> List[str]:
        """The versions in the repositories, as far as the package lists know."""
        _code, out, _error = self.module.run_command(["apt-cache", "madison", name])
        return [line.split("|")[1].strip() for line in out.splitlines() if line.count("|") >= 2]

    def resolve(self, name: str, version: str) -> str:
        return "%s=%s" % (name, exact_version(name, version, self.offered(name))) if version else name

    def simulate_install(self, wanted: Wanted) -> Simulation:
        try:
            return simulate_apt(self.module, "install", *[self.resolve(*pair) for pair in wanted])
        except Problem as problem:
            return Simulation(set(), set(), str(problem))

    def simulate_removal(self, names: List[str]) -> Simulation:
        return simulate_apt(self.module, "remove", *names)

    def obstacles(self, wanted: Wanted) -> Optional[Findings]:
        """Returns what on the node prevents the installation, or None if it fails for another reason."""
        try:
            specs = [self.resolve(*pair) for pair in wanted]
        except Problem:
            specs = []
        if specs and apt_can_install(self.module, specs):
            return []
        simulation = self.simulate_install(wanted)
        if not simulation.error:
            return conflicts(wanted, simulation.removes, [], "")
        if BROKEN_SOURCE.search(simulation.error):
            return [
                {
                    "code": "package_source_broken",
                    "message": "apt cannot read its sources: " + simulation.error,
                    "hint": "correct that entry, or comment it out",
                }
            ]
        return conflicts(wanted, set(), held_by_apt(self.module, specs) if specs else [], "apt-mark unhold") or None

    def unmet_dependencies(self, _wanted: Wanted) -> Findings:
        """The installation fetches newer lists, so what is unmet in the present ones proves nothing."""
        return []

    def install(self, wanted: Wanted, arrivals: str) -> None:
        """Appends the names of new packages to the file `arrivals` just before dpkg unpacks them."""
        try:
            self.install_from_lists(wanted, arrivals)
        except Problem as problem:
            outdated = clusterctl_apt_lists.may_have_caused(str(problem))
            if outdated and not self.refreshed:
                self.update()
                self.install(wanted, arrivals)
                return
            found = self.obstacles(wanted)
            if found:
                raise Problem("; ".join(finding["message"] for finding in found)) from problem
            if outdated and self.update_error:
                raise Problem("%s; the package lists may be incomplete: %s" % (problem, self.update_error)) from problem
            raise

    def install_from_lists(self, wanted: Wanted, arrivals: str) -> None:
        # apt gives this hook a line "NAME OLD-VERSION < NEW-VERSION FILE" for each package, while it holds the lock.
        hook = "awk '$2 == \"-\" { print $1 }' >>%s && sync %s" % (shlex.quote(arrivals), shlex.quote(arrivals))
        settings = [
            "Dpkg::Options::=--force-confdef",
            "Dpkg::Options::=--force-confold",
            "DPkg::Pre-Install-Pkgs::=" + hook,
            "DPkg::Tools::Options::awk::Version=2",
        ]
        options = [word for setting in settings for word in ("-o", setting)] + [
            "--no-install-recommends",
            "--allow-downgrades",
            "--no-remove",
        ]
        with self.services_held_back():
            self.apt("install", *options, *[self.resolve(*pair) for pair in wanted])

    @contextlib.contextmanager
    def services_held_back(self, only: Sequence[str] = ()) -> Iterator[None]:
        if os.path.exists(POLICY) and not self.policy_is_ours():
            yield
            return
        with open(POLICY, "w", encoding="ascii") as handle:
            handle.write(SPARING_POLICY_TEXT if only else POLICY_TEXT)
        os.chmod(POLICY, 0o755)
        sync_paths(POLICY)  # After a power cut, an empty file would be taken for the operator's.
        # Each package would reload systemd, although none may start its service. One reload follows below.
        added = (
            {"CLUSTERCTL_SPARED": " ".join(only)} if only else {"SYSTEMD_OFFLINE": "1", "CLUSTERCTL_INSTALLING": "1"}
        )
        self.environment.update(added)
        try:
            yield
        finally:
            os.unlink(POLICY)
            for name in added:
                del self.environment[name]
            if os.path.isdir("/run/systemd/system") and not only:
                self.module.run_command(["systemctl", "daemon-reload"])

    @staticmethod
    def policy_is_ours() -> bool:
        with open(POLICY, encoding="utf-8", errors="replace") as handle:
            return handle.read() in (
                POLICY_TEXT,
                SPARING_POLICY_TEXT,
                POLICY_HEAD + "exit 101\n",
            )  # An interrupted run of an older release leaves the last.

    def remove(self, names: List[str], purged: List[str]) -> None:
        # --auto-remove would also take what was unused before us.
        if purged == names:
            self.apt("purge", *names)
            return
        had_script = os.path.lexists(DOCKER_PURGE_SCRIPT)
        self.apt("remove", *names)
        left = sorted(set(purged) & self.only_configured())
        if left:
            self.apt("purge", *left)
        if "docker.io" in names and not had_script and os.path.lexists(DOCKER_PURGE_SCRIPT):
            os.unlink(DOCKER_PURGE_SCRIPT)


class Dnf:
    def __init__(self, module: Any) -> None:
        self.module = module
        self.versions: Dict[str, List[str]] = {}  # Each question to dnf takes seconds.

    def installed(self, unfinished: bool = False) -> Dict[str, str]:
        del unfinished  # rpm knows no such state.
        return dict(self.versions_installed())

    def versions_installed(self) -> List[Tuple[str, str]]:
        code, out, error = self.module.run_command(
            ["rpm", "-qa", "--qf", "%{NAME}\t%|EPOCH?{%{EPOCH}:}:{}|%{VERSION}-%{RELEASE}\n"]
        )
        if code != 0:
            raise Problem("rpm: %s" % error.strip())
        rows = (line.split("\t") for line in out.splitlines() if "\t" in line)
        return [(name, version) for name, version in rows if name != RPM_KEYS]

    def providers(self, names: List[str]) -> Dict[str, Set[str]]:
        """Returns the installed packages that provide each name, or that it names in the form NAME-VERSION-RELEASE."""
        found = {}
        for name in names:
            for query in (["--whatprovides", name], [name]):
                code, out, _error = self.module.run_command(["rpm", "-q", "--qf", "%{NAME}\n", *query])
                if code == 0:
                    found[name] = set(out.split())
                    break
        return found

    def only_configured(self) -> Set[str]:
        return set()

    def with_older_configuration(self, _names: List[str], _time: float) -> Set[str]:
        """rpm has no purge, and saves changed configuration files by itself."""
        return set()

    def manual(self) -> Set[str]:
        return set(
            self.module.run_command(
                ["dnf", "-q", "--disablerepo=*", "repoquery", "--userinstalled", "--qf", "%{name}\n"]
            )[1].split()
        )

    def dnf(self, *arguments: str) -> None:
        # By itself it waits for ever.
        command = ["dnf", "-q", "-y", "--setopt=exit_on_lock=True", *arguments]
        code, out, error = run_when_free(self.module, command, self.module.params["lock_wait"])
        if code != 0:
            raise Problem("dnf %s: %s" % (arguments[0], (error or out).strip()[-500:]))

    def wait_until_free(self) -> None:
        """dnf's simulations wait by themselves."""

    def inconsistency(self) -> str:
        """dnf removes packages even if others lack something."""
        return ""

    def refresh(self) -> None:
        """dnf reads its lists anew by itself."""

    def warnings(self) -> List[str]:
        return []

    def offered(self, name: str) -> List[str]:
        if name not in self.versions:
            self.versions[name] = dnf_versions(self.module, name)
        return self.versions[name]

    def resolve(self, name: str, version: str) -> str:
        """Names one exact version, because the pattern 29.1* also matches 29.10. If only an excluded one fits, dnf will
        say so.
        """
        if not version:
            return name
        found = first_match(self.offered(name), version)
        return "%s-%s" % (
            name,
            found or exact_version(name, version, dnf_versions(self.module, name, "--setopt=disable_excludes=all")),
        )

    def specs(self, wanted: Wanted) -> List[str]:
        return [self.resolve(*pair) for pair in wanted]

    def simulate_install(self, wanted: Wanted, *options: str) -> Simulation:
        try:
            return simulate_dnf(self.module, SKIP_BROKEN_SOURCES, "install", *options, *self.specs(wanted))
        except Problem as problem:
            return Simulation(set(), set(), str(problem))

    def simulate_removal(self, names: List[str]) -> Simulation:
        return simulate_dnf(self.module, "--disablerepo=*", "remove", "--noautoremove", *names)

    def obstacles(self, wanted: Wanted, simulation: Optional[Simulation] = None) -> Optional[Findings]:
        """Returns what on the node prevents the installation, or None if it fails for another reason."""
        simulation = simulation or self.simulate_install(wanted)
        if not simulation.error:
            return conflicts(wanted, simulation.removes, [], "")
        erasing = self.simulate_install(wanted, "--allowerasing")
        return (
            conflicts(
                wanted,
                erasing.removes,
                held_by_dnf(simulation),
                "end its exclude= setting, or run dnf versionlock delete",
            )
            or None
        )

    def unmet_dependencies(self, wanted: Wanted) -> Findings:
        error = self.simulate_install(wanted).error
        return (
            [
                {
                    "code": "package_dependencies",
                    "message": "dnf cannot install the packages: " + error,
                    "hint": "enable the repository that has what they need, such as AppStream",
                }
            ]
            if error
            else []
        )

    def install(self, wanted: Wanted, arrivals: str) -> None:
        """Appends the names of new packages to the file `arrivals` first. dnf would silently remove packages that the
        new ones obsolete.
        """
        simulation = self.simulate_install(wanted)
        found = self.obstacles(wanted, simulation)
        if found:
            raise Problem("; ".join(finding["message"] for finding in found))
        if simulation.error:
            raise Problem("dnf install: " + simulation.error)
        with open(arrivals, "a", encoding="utf-8") as handle:
            handle.writelines(name + "\n" for name in simulation.installs - set(self.installed()))
        self.dnf("install", SKIP_BROKEN_SOURCES, *self.specs(wanted))

    def remove(self, names: List[str], purged: List[str]) -> None:
        del purged  # rpm has no purge.
        self.dnf("remove", "--noautoremove", *names)
