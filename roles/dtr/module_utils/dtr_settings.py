"""What the vendor's tool is told of ports, addresses, certificates and storage."""

import os

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem

# The key stays in memory: between two module runs on a file system that is lost with the power, later only in the
# registry itself.
KEY = "/run/clusterctl-dtr/server.key"
OBJECT_STORES = ("s3", "azure", "gcs", "swift", "oss")
STORAGES = ("local", "filesystem", "volplugin", "nfs") + OBJECT_STORES


def port_words(settings: Dict[str, Any]) -> List[str]:
    """Ports of one replica."""
    return ["--replica-http-port", str(settings["http_port"]), "--replica-https-port", str(settings["https_port"])]


def settings_words(settings: Dict[str, Any]) -> List[str]:
    """Settings of the whole registry that may change later."""
    return ["--dtr-external-url", "https://" + settings["registry"]]


def storage_words(settings: Dict[str, Any]) -> List[str]:
    """Where images are kept. An object store is set when the registry runs."""
    if settings["storage"] == "nfs":
        return ["--nfs-storage-url", settings["nfs_url"]]
    return ["--dtr-storage-volume", settings["volume"]] if settings["volume"] else []


def secrets_of(node: Any) -> Dict[str, str]:
    """Certificate and key as the tool's variables; nothing when the registry keeps what it has."""
    certificate = node.module.params["certificate"]
    if not certificate:
        return {}
    key = node.module.params["key"] or read_text(KEY)
    if "PRIVATE KEY" not in key:
        raise Problem(
            "the key of the registry's certificate is missing: repeat the run, which makes a new one, or look at"
            " dtr_key_file"
        )
    values = {"CA": node.s["authority"], "CERT": certificate, "KEY": key}
    # The manuals of MSR have renamed the variables, and nobody has confirmed that its tool did.
    return {prefix + name: text for name, text in values.items() for prefix in ("DTR_", "MSR_")}


def forget_key(node: Any) -> None:
    """The registry has the key, or nobody needs it."""
    if not os.path.exists(KEY):
        return
    if node.dry:
        node.changes.append("removed %s" % KEY)
    else:
        os.unlink(KEY)


def prepare_volume(node: Any) -> None:
    """Every replica uses the volume by its name. A path is the operator's, for example a mounted share."""
    name = node.s["volume"]
    if not name or name.startswith("/") or node.s["storage"] == "nfs":
        return
    try:
        node.engine.get("/volumes/" + segment(name))
        return
    except EngineError as error:
        if error.status != 404:
            raise Problem("the volume %s cannot be looked at: %s" % (name, error)) from None
    try:
        node.engine.post(
            "/volumes/create",
            {
                "Name": name,
                "Driver": node.s["volume_driver"],
                "DriverOpts": {key: str(value) for key, value in node.s["volume_options"].items()},
            },
        )
    except EngineError as error:
        raise Problem(
            "the driver %s does not make the volume %s for images: %s" % (node.s["volume_driver"], name, error)
        ) from None
    node.changes.append("made the volume %s" % name)


def put_object_store(node: Any, replica: Any) -> None:
    """The tool has no words for object stores.

    They are set through the registry's own interface, before anything is in it.
    """
    if node.s["storage"] not in OBJECT_STORES:
        return
    storage = {
        "delete": {"enabled": True},
        "maintenance": {"readonly": {"enabled": False}},
        node.s["storage"]: node.storage_settings(),
    }
    status, answer = node.web(replica).ask(
        "/api/v0/admin/settings/registry/simple", "PUT", {"storage": storage}, log_in=True
    )
    if status >= 300:
        errors = (answer.get("errors") if isinstance(answer, dict) else None) or [{}]
        raise Problem(
            "the registry does not take dtr_storage_settings for %s: %s"
            % (node.s["storage"], errors[0].get("message") or "HTTP status %d" % status)
        )
    node.changes.append("set the storage %s" % node.s["storage"])
