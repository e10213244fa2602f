"""Finds and deletes the garbage of a registry.

The registry's own `--delete-untagged` would delete the platforms of a multi-platform image, and the images that
services name by digest. So it only lists the candidates here, and the others are deleted through the API of a private
replica on the loopback address.
"""

import contextlib
import json
import os
import re
import socket
import subprocess
import time

from typing import Any, Callable, Dict, Iterator, List, NamedTuple, Set, Tuple

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.distribution_uploads import CONFIG, await_listener, port_of_replica

Item = Dict[str, Any]
Manifest = Tuple[str, str]  # It holds the repository and the digest.

AS_SERVICE = ["setpriv", "--reuid=clusterctl-registry", "--regid=clusterctl-registry", "--clear-groups"]
CURL = ["curl", "--config", os.path.dirname(CONFIG) + "/curlrc"]
ACCEPT = "Accept: " + ", ".join(
    "application/vnd." + name + "+json"
    for name in (
        "docker.distribution.manifest.v2",
        "docker.distribution.manifest.list.v2",
        "oci.image.manifest.v1",
        "oci.image.index.v1",
    )
)


class Marks(NamedTuple):
    untagged: List[Manifest]
    marked: Set[str]  # the digests of the tagged manifests and of all that these name
    unmarked: Set[str]  # all other blobs


class Garbage(NamedTuple):
    manifests: List[Manifest]
    blobs: Dict[str, int]  # with their sizes, or 0 if those are not known


def read_marks(output: str) -> Marks:
    """Reads what a dry run of garbage-collect prints.

    The name of a repository stands alone on the line before its manifests.
    """
    marks, repository = Marks([], set(), set()), ""
    for line in output.splitlines():
        words = line.split()
        if len(words) == 1:
            repository = words[0]
        elif line.startswith("manifest eligible for deletion: "):
            marks.untagged.append((repository, words[-1]))
        elif line.startswith("blob eligible for deletion: "):
            marks.unmarked.add(words[-1])
        elif words[1:2] == ["marking"]:
            marks.marked.add(words[-1])
    return marks


def marks_by_tags(output: str, tagged: Callable[[str], Set[str]]) -> Marks:
    """Reads a dry run without --delete-untagged, which marks every manifest.

    A repository stays whole unless its tags lead to those manifests.
    """
    repositories: Dict[str, Dict[str, Set[str]]] = {}
    blobs: Set[str] = set()
    for repository, kind, digest in re.findall(r"^(\S+): marking (manifest|blob) (\S+)", output, re.M):
        if kind == "manifest":
            blobs = repositories.setdefault(repository, {}).setdefault(digest, set())
        blobs.add(digest)
    untagged: List[Manifest] = []
    marked: Set[str] = set()
    for repository, manifests in repositories.items():
        digests = tagged(repository)
        staying = digests if digests and digests.issubset(manifests) else set(manifests)
        untagged += [(repository, digest) for digest in manifests if digest not in staying]
        marked.update(*(manifests[digest] for digest in staying))
    listed = read_marks(output)
    return Marks(untagged, marked, (listed.marked | listed.unmarked) - marked)


def parts_of(manifest: Item) -> Dict[str, int]:
    parts = (manifest.get("manifests") or []) + (manifest.get("layers") or []) + [manifest.get("config") or {}]
    found = {part["digest"]: int(part.get("size", 0)) for part in parts if "digest" in part}
    return dict(found, **{layer["blobSum"]: 0 for layer in manifest.get("fsLayers") or []})


def garbage_in(marks: Marks, needed: Set[str], read: Callable[[Manifest], Item]) -> Garbage:
    """Keeps what a tag or a service reaches, also through lists, and the signatures and the like that refer to it."""
    manifests = {one: read(one) for one in marks.untagged}
    kept, left = marks.marked | needed, list(manifests)
    while True:
        reached = [one for one in left if one[1] in kept or (manifests[one].get("subject") or {}).get("digest") in kept]
        if not reached:
            break
        for one in reached:
            kept |= {one[1], *parts_of(manifests[one])}
        left = [one for one in left if one not in reached]
    sizes = {digest: size for one in left for digest, size in parts_of(manifests[one]).items()}
    return Garbage(left, {digest: sizes.get(digest, 0) for digest in marks.unmarked - kept})


def stored_size(digest: str) -> int:
    """Returns 0 if the images are not in a folder."""
    folder = re.search(r'filesystem: \{rootdirectory: (".*")\}', read_text(CONFIG))
    algorithm, _colon, number = digest.partition(":")
    with contextlib.suppress(OSError):
        if folder:
            return os.path.getsize(
                "%s/docker/registry/v2/blobs/%s/%s/%s/data"
                % (json.loads(folder.group(1)), algorithm, number[:2], number)
            )
    return 0


class Collector:
    """No program that it starts outlives `seconds`, even if this module is killed."""

    def __init__(self, module: Any, needed: Set[str], seconds: float) -> None:
        self.module, self.needed, self.until = module, needed, time.monotonic() + seconds

    def limited(self, words: List[str]) -> List[str]:
        left = int(self.until - time.monotonic())
        if left < 1:
            raise Problem("the time for the registry's garbage is over; prune again to delete the rest")
        return ["timeout", "--signal=KILL", str(left)] + words

    def run(self, words: List[str]) -> str:
        code, out, error = self.module.run_command(self.limited(words), cwd="/")
        if code != 0:
            self.limited([])
            raise Problem(
                "the registry's garbage cannot be collected: %s"
                % ("".join(error.strip().splitlines()[-1:]) or "exit code %d" % code)
            )
        return str(out)

    def collect(self, *options: str) -> str:
        return self.run(AS_SERVICE + ["docker-registry", "garbage-collect", *options, CONFIG])

    def ask(self, port: int, manifest: Manifest, *options: str) -> str:
        return self.run(
            CURL + ["--header", ACCEPT, *options, "https://127.0.0.1:%d/v2/%s/manifests/%s" % (port, *manifest)]
        )

    def tagged(self, repository: str) -> Set[str]:
        """Returns the digests that the tags lead to, with "" for a tag that leads nowhere."""
        port = port_of_replica()
        tags = (
            json.loads(self.run(CURL + ["--no-fail", "https://127.0.0.1:%d/v2/%s/tags/list" % (port, repository)])).get(
                "tags"
            )
            or []
        )
        heads = [self.ask(port, (repository, tag), "--no-fail", "--head") for tag in tags]
        return {"".join(re.findall(r"(?im)^docker-content-digest: (\S+)", head)) for head in heads}

    def marks(self) -> Marks:
        """Registry 2.8 gives up its search for untagged manifests at a repository that has never had a tag."""
        try:
            return read_marks(self.collect("--dry-run", "--delete-untagged"))
        except Problem as problem:
            if "failed to retrieve tags unknown repository" not in str(problem):
                raise
        return marks_by_tags(self.collect("--dry-run"), self.tagged)

    def find(self) -> Garbage:
        found = garbage_in(self.marks(), self.needed, lambda one: dict(json.loads(self.ask(port_of_replica(), one))))
        return Garbage(found.manifests, {digest: stored_size(digest) or size for digest, size in found.blobs.items()})

    @contextlib.contextmanager
    def private_replica(self) -> Iterator[int]:
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            port = probe.getsockname()[1]
        words = self.limited(
            AS_SERVICE + ["env", "REGISTRY_HTTP_ADDR=127.0.0.1:%d" % port, "docker-registry", "serve", CONFIG]
        )
        with subprocess.Popen(
            words, cwd="/", stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        ) as process:
            try:
                await_listener(port)
                yield port
            finally:
                process.terminate()

    def delete(self) -> Garbage:
        """All replicas must be read-only. Lists go first, so that none is left with a part missing."""
        garbage = self.find()
        if garbage.manifests:
            with self.private_replica() as port:
                for manifest in sorted(
                    garbage.manifests, key=lambda one: "manifests" not in json.loads(self.ask(port, one))
                ):
                    self.ask(port, manifest, "--request", "DELETE")
        self.collect()
        return garbage
