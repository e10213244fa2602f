"""The release of volplugin on this node: fetched, compared with its checksum and unpacked."""

import hashlib
import os
import shutil
import tarfile
import tempfile

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_notes import read_note, sync_paths, write_note
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.volplugin_download import download
from ansible.module_utils.volplugin_layout import DATA, HOME

PROGRAMS = ("apiserver", "volsupervisor", "volplugin", "volcli")
RECORD = HOME + "/release.json"
UPLOAD = DATA + "/release.tar.bz2"  # where tasks put an archive that is on the control host
PIECE = 1 << 20
FORMER_DEFAULT = "https://github.com/contiv/volplugin/releases/download/{version}/volplugin-{version}.tar.bz2"


def with_source(settings: Dict[str, Any]) -> Dict[str, Any]:
    """A cluster that has volplugin without `volplugin_archive` got it from the default of earlier releases, and keeps
    that.
    """
    if settings["archive"] or not (settings["in_cluster"] or os.path.exists(RECORD)):
        return settings
    return dict(settings, url=FORMER_DEFAULT.format(version=settings["version"]))


def sizes() -> Dict[str, int]:
    """{program: its size} of those that are there."""
    return dict(
        (name, os.path.getsize(os.path.join(HOME, name)))
        for name in PROGRAMS
        if os.path.isfile(os.path.join(HOME, name))
    )


def installed() -> Dict[str, Any]:
    """{"version", "checksum"} of the release on this node; {} when there is none, or not all of it."""
    record = read_note(RECORD)
    return record if record.get("programs") and record["programs"] == sizes() else {}


def is_current(settings: Dict[str, Any]) -> bool:
    record = installed()
    return bool(record) and (record["version"], record["checksum"]) == (settings["version"], settings["checksum"])


def checksum_of(path: str) -> str:
    value = hashlib.sha256()
    with open(path, "rb") as handle:
        for piece in iter(lambda: handle.read(PIECE), b""):
            value.update(piece)
    return value.hexdigest()


def programs_in(archive: tarfile.TarFile) -> List[tarfile.TarInfo]:
    """The programs lie together in one folder.

    An archive of the sources has scripts of the same names, but in several.
    """
    folders: Dict[str, Dict[str, tarfile.TarInfo]] = {}
    for member in archive:
        folder, name = os.path.split(os.path.normpath(member.name))
        if member.isfile() and name in PROGRAMS:
            folders.setdefault(folder, {})[name] = member
    found = max(folders.values(), key=len) if folders else {}
    missing = [name for name in PROGRAMS if name not in found]
    if missing:
        raise Problem(
            "the archive of volplugin has no program %s beside the others: use the built programs of v0.3.0 or later"
            % ", ".join(missing)
        )
    return list(found.values())


def unpack(path: str) -> None:
    """Puts the programs in place, each by a rename: one that runs is not disturbed."""
    with tarfile.open(path) as archive:
        for member in programs_in(archive):
            name = os.path.basename(member.name)
            source: Any = archive.extractfile(member)
            place = os.path.join(HOME, name)
            with open(place + ".new", "wb") as target:
                shutil.copyfileobj(source, target, PIECE)
                os.fchmod(target.fileno(), 0o755)
            sync_paths(place + ".new")
            os.rename(place + ".new", place)


def install(settings: Dict[str, Any]) -> List[str]:
    """What was done. The archive is the one that tasks brought, else it is fetched."""
    descriptor, fetched = tempfile.mkstemp(prefix=".fetched-", dir=DATA)
    try:
        with os.fdopen(descriptor, "wb") as target:
            if settings["url"]:
                download(settings["url"], target, settings["download_wait"])
        path = fetched if settings["url"] else UPLOAD
        found = checksum_of(path)
        if found != settings["checksum"]:
            raise Problem(
                "the archive of volplugin %s has the checksum %s, volplugin_checksums says %s: it is damaged or"
                " another one" % (settings["version"], found, settings["checksum"] or "nothing")
            )
        unpack(path)
        write_note(RECORD, {"version": settings["version"], "checksum": found, "programs": sizes()})
    except (tarfile.TarError, EOFError) as error:
        raise Problem("the archive of volplugin cannot be unpacked: %s" % error) from None
    finally:
        for path in (fetched, UPLOAD):
            if os.path.exists(path):
                os.unlink(path)
    return ["installed volplugin %s" % settings["version"]]
