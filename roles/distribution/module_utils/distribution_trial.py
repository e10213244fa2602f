"""Verifies a replica.

It is asked with curl and the options in curlrc, as keepalived asks it. `module.params` are those of distribution_node.
"""

import hashlib
import json
import re
import subprocess

from typing import Any, Dict

from ansible.module_utils.clusterctl_certificate import first_end
from ansible.module_utils.clusterctl_problem import Problem, still_wrong
from ansible.module_utils.distribution_replica import ETC


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


# The one layer of this image is an empty archive. The image never changes, so the registry does not grow.
LAYER = bytes(1024)
CONFIG = json.dumps(
    {"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": [digest(LAYER)]}}
).encode()
MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json"
MANIFEST = json.dumps(
    {
        "schemaVersion": 2,
        "mediaType": MANIFEST_TYPE,
        "config": {
            "mediaType": "application/vnd.docker.container.image.v1+json",
            "size": len(CONFIG),
            "digest": digest(CONFIG),
        },
        "layers": [
            {"mediaType": "application/vnd.docker.image.rootfs.diff.tar", "size": len(LAYER), "digest": digest(LAYER)}
        ],
    }
).encode()


def curl(*words: str, data: bytes = b"") -> bytes:
    try:
        done = subprocess.run(
            ["curl", "--config", ETC + "/curlrc", *words],
            input=data,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            check=False,
        )
    except OSError as error:
        raise Problem("curl: %s" % error.strerror) from error
    if done.returncode:
        raise Problem(done.stderr.decode(errors="replace").strip() or "curl has ended with %d" % done.returncode)
    return done.stdout


def put(url: str, kind: str, data: bytes) -> None:
    curl("--request", "PUT", "--data-binary", "@-", "--header", "Content-Type: " + kind, url, data=data)


def push_and_pull(server: str, repository: str) -> None:
    url = "%s/v2/%s" % (server, repository)
    begun = curl("--request", "POST", "--include", url + "/blobs/uploads/", url + "/blobs/uploads/")
    uploads = re.findall(r"(?im)^location: (\S+)", begun.decode(errors="replace"))
    if len(uploads) != 2:
        raise Problem("the replica begins no upload")
    for upload, blob in zip(uploads, (LAYER, CONFIG)):
        put("%s%s&digest=%s" % (server, upload, digest(blob)), "application/octet-stream", blob)
    put(url + "/manifests/latest", MANIFEST_TYPE, MANIFEST)
    if (
        curl("--header", "Accept: " + MANIFEST_TYPE, url + "/manifests/latest", url + "/blobs/" + digest(LAYER))
        != MANIFEST + LAYER
    ):
        raise Problem("it differs from what was pushed")


def trouble(module: Any) -> str:
    server = "https://127.0.0.1:%d" % module.params["port"]

    def log_in() -> None:
        curl(server + "/v2/")

    wrong = still_wrong(log_in, module.params["wait"])
    if wrong:
        return "the replica does not answer: %s" % wrong
    try:
        if module.params["repository"] and not module.check_mode:
            push_and_pull(server, module.params["repository"])
    except Problem as problem:
        return "an image cannot be pushed and pulled: %s" % problem
    return ""


def output_of(module: Any, program: str, *words: str) -> str:
    """Returns "" if the program is missing or fails."""
    path = module.get_bin_path(program)
    code, out, _error = module.run_command([path, *words]) if path else (1, "", "")
    return out.strip() if code == 0 else ""


def verify(module: Any, _service: Any) -> Dict[str, Any]:
    found: Dict[str, Any] = {
        "version": output_of(module, "dpkg-query", "--show", "--showformat=${Version}", "docker-registry"),
        "certificate_ends": first_end(module, [ETC + "/server.crt"]),
        "trouble": trouble(module) if module.params["running"] else "",
    }
    folder = module.params["folder"]  # It may be a share that hangs.
    space = (
        output_of(module, "timeout", "--signal=KILL", "5", "df", "--block-size=1M", "--output=avail", folder).split()
        if folder
        else []
    )
    return dict(found, free_mb=int(space[-1])) if space and space[-1].isdecimal() else found
