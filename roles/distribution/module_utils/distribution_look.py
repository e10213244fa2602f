"""The quick look at a replica of the registry.

It pulls the layer that verify has pushed, because the front page answers without the storage.
"""

import base64
import json
import re

from typing import Dict

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.look_node import Fact, Node, fact

ETC = "/etc/clusterctl-registry"
UNITS = ("clusterctl-registry.service",)
FILES = (ETC + "/*", "/etc/systemd/system/clusterctl-registry.service")
LAYER = "/v2/clusterctl/verify-%s/blobs/sha256:5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef"
SECONDS = 5
PATIENCE = 15


def login() -> Dict[str, str]:
    found = re.search(r'^user = (".*")$', read_text(ETC + "/curlrc"), re.M)
    return {"Authorization": "Basic " + base64.b64encode(json.loads(found.group(1)).encode()).decode()} if found else {}


def look(node: Node) -> Fact:
    node.require_units(UNITS)
    url = "https://127.0.0.1:" + "".join(re.findall(r'addr: ":(\d+)"', read_text(ETC + "/config.yml")))
    place = read_text(ETC + "/place").strip() or "its storage"
    status, _body = node.http_get(
        url + LAYER % re.sub("[^a-z0-9]+", "-", node.request.get("name", "")), login(), SECONDS
    )
    if status == 404:  # Somebody may have deleted that image, and then any other proves the storage.
        status, body = node.http_get(url + "/v2/_catalog?n=1", login(), SECONDS)
        if status == 200 and not json.loads(body.decode()).get("repositories"):
            return fact("the replica finds no image in " + place, "storage_empty", PATIENCE)
    if status == 200:
        return fact()
    if status == 401:
        return fact("the replica refuses the cluster's login", patience=PATIENCE)
    if not status and not node.http_status(url + "/"):
        return fact("the replica does not answer", "stopped", PATIENCE)
    return fact("the replica cannot read from " + place, "storage", PATIENCE)
