"""The operating system's updates: which are pending, how they are installed, and whether the node needs a reboot."""

import contextlib
import glob
import os
import re
import tempfile
import time

from typing import Any, Dict, Iterator, List, NamedTuple, Optional, Sequence, Set, Tuple

from ansible.module_utils import clusterctl_apt_lists
from ansible.module_utils.base_old_libraries import services_with_old_libraries
from ansible.module_utils.base_unfinished import unfinished_packages
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_offered import SKIP_BROKEN_SOURCES, all_dnf_versions, all_versions, new_lists, rpm_order
from ansible.module_utils.clusterctl_package_managers import Apt, Dnf, dpkg_errors
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_simulation import APT_OPTIONS, apt_errors, simulate_dnf

REBOOT_REQUIRED = "/run/reboot-required"
# A running system goes on with the old version of these packages.
NEEDS_REBOOT = re.compile(r"linux-image-.*|kernel(-core|-uek)?|libc6|glibc|dbus(-broker|-daemon)?|(intel|amd64)-microcode|microcode_ctl")
OLD_LISTS_DAYS = 7
UPGRADE = ("upgrade", "--with-new-pkgs")
IGNORE_HOLDS = ("--ignore-hold", "--allow-change-held-packages")
KEEP_SETTINGS = ("-o", "Dpkg::Options::=--force-confdef", "-o", "Dpkg::Options::=--force-confold")


class Update(NamedTuple):
    name: str
    version: str
    security: bool


def upstream_version(version: str) -> str:
    """Returns 20.10.24 for 1:20.10.24+dfsg1-1+deb12u1."""
    return re.sub(r"^\d+:|[^\d.:].*$", "", version)


def boot_time() -> float:
    """Returns when process 1 started, which in a container is later than the kernel's boot."""
    kernel = int(re.findall(r"^btime (\d+)", read_text("/proc/stat"), re.M)[0])
    return kernel + int(read_text("/proc/1/stat").rpartition(") ")[2].split()[19]) / os.sysconf("SC_CLK_TCK")


def reboot_reason() -> str:
    """A newer kernel that was there at the boot was passed over on purpose, and another reboot would change nothing."""
    running = os.uname().release
    for path in sorted(glob.glob("/boot/vmlinuz-[0-9]*")):
        release = path.partition("-")[2]
        if "rescue" not in release and rpm_order(release) > rpm_order(running) and os.stat(path).st_ctime > boot_time():
            return "the kernel %s is installed, and %s runs" % (release, running)
    if not os.path.exists(REBOOT_REQUIRED):
        services = services_with_old_libraries()
        return "an update has replaced libraries that are still in use by " + first_of(services) if services else ""
    return "an update of %s needs a reboot" % (", ".join(sorted(set(read_text(REBOOT_REQUIRED + ".pkgs").split()))[:5]) or "a package")


def ask_for_reboot(names: Sequence[str]) -> None:
    """Writes the files with which Debian's and Ubuntu's own tools ask for one."""
    if not names:
        return
    for path, text in ((REBOOT_REQUIRED + ".pkgs", "".join(name + "\n" for name in names)), (REBOOT_REQUIRED, "")):
        with open(path, "a", encoding="utf-8") as handle:
            handle.write(text)


class AptUpdates:
    """It upgrades as `apt upgrade` does: it may add packages, and never removes one."""

    def __init__(self, module: Any, held: Set[str]) -> None:
        self.module, self.held, self.apt = module, held, Apt(module)
        self.lists: List[str] = []  # These options choose other package lists than the node's own.
        self.all_updates: Optional[List[Update]] = None

    @contextlib.contextmanager
    def pinned(self, freed: Sequence[str] = ()) -> Iterator[List[str]]:
        """Yields options that pin the held packages for one command, so that an interrupted run leaves no hold behind."""
        held = self.held - set(freed)
        pins = ["Package: %s\nPin: version %s\nPin-Priority: 1001\n\n" % pair for pair in sorted(self.installed().items()) if pair[0] in held]
        with tempfile.NamedTemporaryFile("w", prefix="clusterctl-pins-") as preferences:
            preferences.write("".join(pins) + read_text("/etc/apt/preferences"))
            preferences.flush()
            yield ["--no-install-recommends", "-o", "Dir::Etc::Preferences=" + preferences.name] + self.lists

    def installed(self) -> Dict[str, str]:
        return dict(self.apt.installed(unfinished=True))

    def unfinished(self) -> List[str]:
        return list(unfinished_packages(self.module))

    def pending(self, freed: Sequence[str] = (), options: Sequence[str] = ()) -> List[Update]:
        with self.pinned(freed) as pins:
            return self.simulate(*UPGRADE, *pins, *options)

    def everything(self) -> List[Update]:
        """Returns the updates of installed packages that apt would make if it could remove packages and nothing was pinned or on hold."""
        if self.all_updates is None:
            installed, found = self.installed(), self.simulate("dist-upgrade", "--no-install-recommends", *IGNORE_HOLDS, *self.lists)
            self.all_updates = [update for update in found if update.name in installed]
        return self.all_updates

    def simulate(self, *command: str) -> List[Update]:
        code, out, error = self.module.run_command(["apt-get", "-q", "--simulate", *command, *APT_OPTIONS])
        if code != 0 and self.unfinished():  # apt may refuse all work until those are finished.
            return []
        if code != 0:
            raise Problem("apt-get %s: %s" % (command[0], apt_errors(out + error)))
        rows = re.findall(r"^Inst ([^\s:]+)\S* (?:\[\S*\] )?\((\S+) ([^)]*)\)", out, re.M)
        return sorted({Update(name, version, "security" in origin.lower()) for name, version, origin in rows})

    @staticmethod
    def removals(_freed: Sequence[str] = ()) -> List[str]:
        return []

    def on_hold(self) -> List[str]:
        """Returns the packages that would get an update if `apt-mark hold` did not keep them back."""
        marked = {name.partition(":")[0] for name in self.module.run_command(["apt-mark", "showhold"])[1].split()} - self.held
        return sorted(marked & {update.name for update in self.pending(options=IGNORE_HOLDS)}) if marked else []

    @contextlib.contextmanager
    def newest_lists(self) -> Iterator[bool]:
        """Uses the repositories' present lists without storing them. It yields whether they could be read."""
        if clusterctl_apt_lists.are_recent(self.module.params["max_age"]):
            yield True
            return
        with new_lists(self.module) as (options, error):
            self.lists = [] if error else options
            yield not error

    def refresh(self) -> None:
        """Fails if a source cannot be read, because it may be the one with the security updates."""
        self.apt.apt("update", "-o", "APT::Update::Error-Mode=any")
        clusterctl_apt_lists.note_update()

    @staticmethod
    def age_of_lists() -> float:
        fetched = clusterctl_apt_lists.last_change(clusterctl_apt_lists.LISTS, clusterctl_apt_lists.STAMP)
        return float(time.time() - fetched if glob.glob(clusterctl_apt_lists.LISTS + "/*Packages*") else "inf")

    def offered(self, names: List[str]) -> Dict[str, List[str]]:
        return dict(all_versions(self.module, names, self.lists))

    def fetch(self, freed: Sequence[str] = ()) -> None:
        """After an interrupted installation apt refuses even a download. The installation then fetches what it needs."""
        if not self.unfinished():
            with self.pinned(freed) as pins:
                self.apt.apt(*UPGRADE, *pins, "--download-only")

    def finish(self) -> List[str]:
        """Finishes what an interrupted or failed installation has left, and returns those packages."""
        self.apt.wait_until_free()
        names = self.unfinished()
        if not names:
            return []
        # The node is not drained, so no service of the cluster may restart. The reboot starts its new program.
        ours = self.held.intersection(names)
        ask_for_reboot([name for name in names if name in ours or NEEDS_REBOOT.fullmatch(name)])
        with self.apt.services_held_back() if ours else contextlib.suppress():
            self.configure()
        return names

    def configure(self) -> None:
        command = ["sh", "-c", "dpkg --force-confdef --force-confold --configure --pending 2>&1"]
        code, out, _error = self.module.run_command(command, environ_update=self.apt.environment)
        # A newer version may mend a script that fails, and apt fetches what a half-installed package lacks.
        if code != 0 and set(self.unfinished()) - {update.name for update in self.pending()} and "dependency problems" not in out:
            raise Problem("dpkg cannot finish the installation of %s: %s" % (first_of(self.unfinished()), dpkg_errors(out)))
        if self.unfinished() and not self.pending():
            with self.pinned() as pins:
                self.apt.apt("install", "--fix-broken", "--no-remove", *pins, *KEEP_SETTINGS)

    def install(self, freed: Sequence[str] = ()) -> None:
        """The services of the `freed` packages are not restarted."""
        with self.apt.services_held_back() if freed else contextlib.suppress(), self.pinned(freed) as pins:
            self.apt.apt(*UPGRADE, *pins, *KEEP_SETTINGS)
        if self.unfinished():
            raise Problem("the installation of %s is not finished; dpkg --audit on the node says more" % first_of(self.unfinished()))


class DnfUpdates:
    def __init__(self, module: Any, held: Set[str]) -> None:
        self.module, self.held, self.dnf = module, held, Dnf(module)
        self.removed_by: Dict[Tuple[str, ...], List[str]] = {}  # for each command that was simulated
        self.all_updates: Optional[List[Update]] = None

    def command(self, freed: Sequence[str] = ()) -> List[str]:
        return ["upgrade", *["--exclude=" + name for name in sorted(self.held - set(freed))]]

    def installed(self) -> Dict[str, str]:
        return dict(self.dnf.installed())

    @staticmethod
    def unfinished() -> List[str]:
        """rpm knows no such state."""
        return []

    finish = unfinished

    def pending(self, freed: Sequence[str] = ()) -> List[Update]:
        return self.simulate(*self.command(freed))

    def everything(self) -> List[Update]:
        """Returns only the updates of held packages, because dnf keeps nothing else back."""
        if self.all_updates is None:
            held = sorted(self.held & set(self.installed()))
            found = [update for update in self.simulate("upgrade", *held) if update.name in held] if held else []
            newest = self.offered([update.name for update in found]) if found else {}
            self.all_updates = [update._replace(version=(newest.get(update.name) or [""])[0]) for update in found]
        return self.all_updates

    def simulate(self, *command: str) -> List[Update]:
        everything = simulate_dnf(self.module, SKIP_BROKEN_SOURCES, *command)
        if everything.error:
            raise Problem("dnf upgrade: " + everything.error)
        self.removed_by[command] = sorted(everything.removes) + ["the oldest " + name for name in everything.removes_oldest]
        security = simulate_dnf(self.module, SKIP_BROKEN_SOURCES, *command, "--security").installs if everything.installs else set()
        return [Update(name, "", name in security) for name in sorted(everything.installs)]

    def removals(self, freed: Sequence[str] = ()) -> List[str]:
        """Names the packages that an update makes obsolete, and the kernel that has to make room for a new one."""
        command = tuple(self.command(freed))
        if command not in self.removed_by:
            self.simulate(*command)
        return self.removed_by[command]

    @staticmethod
    def on_hold() -> List[str]:
        """dnf hides the versions that are locked or excluded."""
        return []

    @contextlib.contextmanager
    def newest_lists(self) -> Iterator[bool]:
        """dnf reads its lists anew by itself when they have expired."""
        yield True

    def refresh(self) -> None:
        self.dnf.dnf("makecache", "--refresh")

    @staticmethod
    def age_of_lists() -> float:
        return 0

    def offered(self, names: List[str]) -> Dict[str, List[str]]:
        return dict(all_dnf_versions(self.module, names)[0])

    def fetch(self, freed: Sequence[str] = ()) -> None:
        self.dnf.dnf(*self.command(freed), "--downloadonly")

    def install(self, freed: Sequence[str] = ()) -> None:
        self.dnf.dnf(*self.command(freed))


def summary(updates: List[Update]) -> Dict[str, Any]:
    """Returns the fact clusterctl_updates, with the security updates first."""
    ordered = sorted(updates, key=lambda update: not update.security)
    return {"v": 1, "count": len(updates), "security": sum(update.security for update in updates), "packages": [update.name for update in ordered[:500]],
            "needs_reboot": bool(reboot_reason()) or any(NEEDS_REBOOT.fullmatch(update.name) for update in updates)}


def first_of(names: Sequence[str]) -> str:
    return ", ".join(names[:5]) + (" and %d more" % (len(names) - 5) if len(names) > 5 else "")


def left_out_warnings(fixes: List[str], upgrades: List[str], kept_back: List[str]) -> List[Dict[str, str]]:
    """Names the security updates that a plain patch does not install, by what would install them."""
    found = []
    if fixes or upgrades:
        hints = ["clusterctl node patch --with-services installs " + first_of(fixes)] if fixes else []
        hints += ["clusterctl service upgrade installs the new version of " + first_of(upgrades)] if upgrades else []
        found.append({"code": "service_updates", "message": "there are security updates for " + first_of(fixes + upgrades), "hint": "; ".join(hints),
                      "remedy": "patch" if fixes else "service-upgrade"})
    if kept_back:
        found.append({"code": "security_kept_back", "message": "apt keeps back the security updates of " + first_of(kept_back),
                      "hint": "they need a removal, the end of a hold or a newer version of a service; "
                              "apt-get --simulate --ignore-hold full-upgrade on the node says which"})
    return found


def warnings(updates: List[Update], on_hold: Sequence[str], age_of_lists: float, unfinished: Sequence[str] = ()) -> List[Dict[str, str]]:
    found = []
    if unfinished:
        found.append({"code": "packages_unfinished", "message": "the installation of %s is not finished" % first_of(unfinished),
                      "hint": "clusterctl node patch finishes it"})
    names = [update.name for update in updates if update.security]
    if names:
        found.append({"code": "security_updates", "message": "there are security updates for " + first_of(names),
                      "hint": "clusterctl node patch installs them"})
    if on_hold:
        found.append({"code": "updates_held", "message": "a hold keeps back the updates of " + first_of(on_hold),
                      "hint": "after apt-mark unhold on the node, clusterctl node patch installs them"})
    reason = reboot_reason()
    if reason:
        found.append({"code": "reboot_due", "message": reason, "hint": "clusterctl node reboot drains the node first"})
    if age_of_lists > OLD_LISTS_DAYS * 86400:
        found.append({"code": "updates_unknown", "message": "the package lists are older than %d days, so pending updates are not known" % OLD_LISTS_DAYS,
                      "hint": "clusterctl service ls --refresh reads them anew"})
    return found
