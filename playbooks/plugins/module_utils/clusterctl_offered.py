"""The version of a package that a node has, or would get from its repositories. The node is not changed by asking."""

import contextlib
import os
import re
import shutil
import tempfile

from typing import Any, Dict, Iterator, List, Tuple

SKIP_BROKEN_SOURCES = "--setopt=*.skip_if_unavailable=True"


def without_epoch(version: str) -> str:
    return version.split(":", 1)[-1]


def version_matches(version: str, wanted: str) -> bool:
    """1.2 is met by 1.2, 1:1.2-3 and 1.2.5, not by 1.20. Epochs do not count, because Docker's rpms of engine and
    client have different ones.
    """
    version, wanted = without_epoch(version), without_epoch(wanted)
    return version == wanted or (version.startswith(wanted) and not version[len(wanted)].isalnum())


def apt_versions(module: Any, name: str, options: List[str]) -> List[str]:
    """The versions that apt knows, the one it would install first."""
    _code, policy, _error = module.run_command(
        ["apt-cache"] + options + ["policy", name], environ_update={"LC_ALL": "C"}
    )
    candidate = re.search(r"^  Candidate: (\S+)$", policy, re.M)
    if not candidate or candidate.group(1) == "(none)":
        return []
    _code, table, _error = module.run_command(["apt-cache"] + options + ["madison", name])
    return [candidate.group(1)] + [line.split("|")[1].strip() for line in table.splitlines() if line.count("|") >= 2]


def first_match(versions: List[str], wanted: str) -> str:
    """The first version that meets `wanted`, or "". An empty `wanted` is met by all."""
    return next((version for version in versions if not wanted or version_matches(version, wanted)), "")


@contextlib.contextmanager
def updated_copy(module: Any, files: List[str], *settings: str) -> Iterator[Tuple[List[str], str]]:
    """Updates a private copy of these lists. Yields the options with which apt uses it, and apt's errors."""
    with tempfile.TemporaryDirectory(prefix="clusterctl-lists-") as folder:
        os.chmod(folder, 0o755)  # apt downloads as a user of its own
        for path in files:
            with contextlib.suppress(FileNotFoundError):
                shutil.copy2(path, folder)
        options = [
            "-o",
            "Dir::State::Lists=" + folder,
            "-o",
            "Dir::Cache::pkgcache=%s/cache.bin" % folder,
            "-o",
            "Dir::Cache::srcpkgcache=",
        ]
        limits = [
            word
            for one in ("Acquire::http::Timeout=10", "Acquire::https::Timeout=10", *settings)
            for word in ("-o", one)
        ]
        yield options, module.run_command(["apt-get", "-qq"] + limits + options + ["update"])[2]


@contextlib.contextmanager
def new_lists(module: Any) -> Iterator[Tuple[List[str], str]]:
    """Options with which apt knows what the repositories have now, and what kept it from reading some of them.

    The node's own lists stay as they are.
    """
    with updated_copy(module, []) as (options, error):
        yield options, " ".join(error.split())[:300]


def from_apt(module: Any, name: str, wanted: str, update: bool) -> str:
    """The version that apt would install."""
    found = first_match(apt_versions(module, name, []), wanted)
    if found or not update:
        return found
    # A new machine often has no package lists, and old lists lack new versions.
    with new_lists(module) as (options, _error):
        return first_match(apt_versions(module, name, options), wanted)


def rpm_order(text: str) -> List[Tuple[int, Any]]:
    """Returns a key that sorts versions as rpm does: 1.0~rc1, 1.0, 1.0a, 1.0.1, 1.9, 1.10."""
    parts = re.findall(r"~|\d+|[a-zA-Z]+", text)
    key: List[Tuple[int, Any]] = [
        (-1, "") if part == "~" else (2, int(part)) if part.isdigit() else (1, part) for part in parts
    ]
    return key + [(0, "")]


def all_dnf_versions(module: Any, names: List[str], *options: str) -> Tuple[Dict[str, List[str]], str]:
    """Returns the versions of each package, newest first, and dnf's errors about its repositories. dnf refreshes its
    lists by itself.
    """
    command = [
        "dnf",
        "-q",
        SKIP_BROKEN_SOURCES,
        *options,
        "repoquery",
        "--qf",
        "%{name} %{epoch}:%{version}-%{release}\n",
        *names,
    ]
    _code, out, error = module.run_command(command)
    rows = set(re.findall(r"^(\S+) (\d+):(\S+)-(\S+)$", out, re.M))
    found: Dict[str, List[str]] = {}
    for name, epoch, version, release in sorted(
        rows, key=lambda row: [rpm_order(part) for part in row[1:]], reverse=True
    ):
        found.setdefault(name, []).append("%s%s-%s" % ("" if epoch == "0" else epoch + ":", version, release))
    return found, " ".join(error.split())[:300]


def dnf_versions(module: Any, name: str, *options: str) -> List[str]:
    return all_dnf_versions(module, [name], *options)[0].get(name, [])


def from_dnf(module: Any, name: str, wanted: str, _update: bool) -> str:
    """The version that dnf would install."""
    return first_match(dnf_versions(module, name), wanted)


def installed_version(module: Any, family: str, name: str) -> str:
    """The version on the node, or ""."""
    if family == "Debian":
        code, out, _error = module.run_command(["dpkg-query", "-W", "-f", "${db:Status-Abbrev}${Version}", name])
        return out[3:].strip() if code == 0 and out[1:2] == "i" else ""
    code, out, _error = module.run_command(["rpm", "-q", "--qf", "%{VERSION}", name])
    return out.strip() if code == 0 else ""


def version_to_be(module: Any, family: str, name: str, wanted: str = "", update: bool = True) -> str:
    """What `name` will be after the packages of the node were installed; "" when nobody knows.

    An installed package stays unless another version is wanted. `update`: read the lists of the repositories when those
    of the node do not help.
    """
    installed = installed_version(module, family, name)
    if installed and (not wanted or version_matches(installed, wanted)):
        return installed
    return (from_apt if family == "Debian" else from_dnf)(module, name, wanted, update) or wanted


def lacking(wanted: List[Tuple[str, str]], known: Dict[str, List[str]], reason: str = "") -> List[Dict[str, Any]]:
    """The packages of which `known` has no version that fits, each with the versions that there are."""
    return [
        {"name": name, "version": version, "offered": known.get(name, []), "reason": reason}
        for name, version in wanted
        if not first_match(known.get(name, []), version)
    ]


def all_versions(module: Any, names: List[str], options: List[str]) -> Dict[str, List[str]]:
    """The versions that apt knows of each of these packages."""
    found: Dict[str, List[str]] = {}
    _code, table, _error = module.run_command(["apt-cache"] + options + ["madison"] + names)
    for fields in (line.split("|") for line in table.splitlines() if line.count("|") >= 2):
        versions = found.setdefault(fields[0].strip(), [])
        if fields[1].strip() not in versions:
            versions.append(fields[1].strip())
    return found


def stands_for_others(module: Any, name: str, options: List[str]) -> bool:
    """Whether apt finds packages for a name that none has: one that several provide, or a task."""
    code, _out, _error = module.run_command(["apt-get", "-qq", "--simulate"] + options + ["install", name])
    return bool(code == 0)


def dnf_finds(module: Any, name: str) -> bool:
    """Returns whether dnf finds packages for a name that none has, such as a provided name or a group."""
    code, out, error = module.run_command(["dnf", "--assumeno", SKIP_BROKEN_SOURCES, "install", name])
    return bool(code == 0 or "Transaction Summary" in out or "Problem" in error)


def not_offered(module: Any, family: str, wanted: List[Tuple[str, str]]) -> List[Dict[str, Any]]:
    """The (name, version) in `wanted` that no repository of the node has. The node is not changed by asking."""
    names = [name for name, _version in wanted]
    if not names:
        return []
    if family != "Debian":
        missing = lacking(wanted, *all_dnf_versions(module, names))
        return [package for package in missing if package["version"] or not dnf_finds(module, package["name"])]
    if not lacking(wanted, all_versions(module, names, [])):
        return []
    # The node's own lists may be old, and a new machine has none.
    with new_lists(module) as (options, error):
        missing = lacking(wanted, all_versions(module, names, options), error)
        return [
            package
            for package in missing
            if package["version"] or not stands_for_others(module, package["name"], options)
        ]
