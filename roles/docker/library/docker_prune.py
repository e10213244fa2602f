#!/usr/bin/python
"""Deletes what the engine keeps and nobody needs. It never deletes a volume, or a container that is not a task of the swarm."""

DOCUMENTATION = r"""
module: docker_prune
short_description: Delete unused images and the containers of tasks that have ended
description:
  - An image stays if a container or a service needs it, if it could not be pulled again, or if it was there before the commission.
  - The build cache stays, because neither clusterctl nor the swarm makes one.
options:
  needed: {description: "The images of all services and their rollbacks. Without this list, no image is deleted.", type: list, elements: str}
  preview: {description: Only say what would be deleted., type: bool, default: false}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
notices: {description: what was deleted or left, type: list, elements: dict, returned: always}
"""

import calendar
import re
import time

from typing import Any, Dict, List, Optional, Set

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_engine import Engine, EngineError, segment
from ansible.module_utils.clusterctl_problem import in_words
from ansible.module_utils.clusterctl_pruning import Notice, counted, deleted, digest_in, megabytes, name_in, named, notice

Item = Dict[str, Any]

TASK_LABEL = "com.docker.swarm.task.id"
# The tools of UCP and DTR need images that no container runs.
VENDORS_IMAGE = re.compile(r"(.*/)?(docker|mirantis)/(ucp|dtr|mke|msr)\b")
SETTLED_SECONDS = 10  # The swarm's agent may still have to read the exit code of a younger container.


def tags_of(image: Item) -> List[str]:
    return [tag for tag in image.get("RepoTags") or [] if tag != "<none>:<none>"]


def digests_of(image: Item) -> List[str]:
    return [one for one in image.get("RepoDigests") or [] if not one.startswith("<none>")]


def can_be_pulled(image: Item, all_have_digests: bool) -> bool:
    """The classic store gives only pulled and pushed images a digest. That of containerd gives one to each tag, even if it was never pushed."""
    sources = {one.partition("@")[0] for one in digests_of(image)}
    names = [tag.rpartition(":")[0] for tag in tags_of(image)]
    return bool(sources) and not (names and all_have_digests) and sources.issuperset(names)


def unused_images(images: List[Item], in_use: Set[str], needed: List[str], all_have_digests: bool) -> List[Item]:
    """`in_use` holds ids. A reference with a digest needs that image, and the one with its tag in case the digest is of another platform."""
    wanted = {name_in(one) for one in needed} | {digest_in(one) for one in needed} | set(needed)

    def is_needed(image: Item) -> bool:
        own = {image["Id"], *tags_of(image), *map(digest_in, digests_of(image))}
        return bool(own & (wanted | in_use)) or any(VENDORS_IMAGE.match(name) for name in tags_of(image) + digests_of(image))

    return [image for image in images if not is_needed(image) and can_be_pulled(image, all_have_digests)]


def has_settled(engine: Any, container: Item) -> bool:
    try:
        ended = engine.get("/containers/%s/json" % container["Id"])["State"]["FinishedAt"]
    except EngineError:
        return False  # The swarm has just removed it.
    return bool(time.time() - calendar.timegm(time.strptime(ended[:19], "%Y-%m-%dT%H:%M:%S")) >= SETTLED_SECONDS)


def try_to_delete(engine: Any, path: str) -> bool:
    """The engine refuses with 409 what has come into use meanwhile."""
    try:
        engine.delete(path)
    except EngineError as error:
        if error.status not in (404, 409):
            raise
        return bool(error.status == 404)
    return True


def delete_image(engine: Any, image: Item) -> bool:
    """Without force, the engine deletes an image with several names only name by name."""
    return all(try_to_delete(engine, "/images/" + segment(name)) for name in tags_of(image) + digests_of(image) + [image["Id"]])


def name_of(image: Item) -> str:
    return str((tags_of(image) + [re.sub(r"(@sha256:.{12}).*", r"\1", one) for one in digests_of(image)])[0])


def prune(engine: Any, needed: Optional[List[str]], preview: bool) -> List[Notice]:
    containers = engine.get("/containers/json", {"all": "true"})
    ended = [one for one in containers if TASK_LABEL in (one.get("Labels") or {}) and one["State"] in ("exited", "dead") and has_settled(engine, one)]
    gone = {one["Id"] for one in ended if preview or try_to_delete(engine, "/containers/" + one["Id"])}
    in_use = {one["ImageID"] for one in containers if one["Id"] not in gone} | set(Before().engine.get("images") or [])
    all_have_digests = "io.containerd.snapshotter" in str(engine.info().get("DriverStatus"))
    images = [] if needed is None else unused_images(engine.get("/images/json"), in_use, needed, all_have_digests)
    images = [image for image in images if preview or delete_image(engine, image)]
    parts = ["%s of up to %s" % (named([name_of(one) for one in images], "unused image"), megabytes(sum(one["Size"] for one in images)))] if images else []
    parts += ["the containers of " + counted(len(gone), "ended task")] if gone else []
    unknown = notice("docker", "not_pruned", "no image is deleted, because no manager tells which ones the services need", "repair the swarm first")
    return list(deleted("docker", preview, parts)) + ([unknown] if needed is None else [])


def main() -> None:
    module = AnsibleModule(argument_spec={"needed": {"type": "list", "elements": "str"}, "preview": {"type": "bool", "default": False},
                                          "socket": {"type": "path", "default": "/var/run/docker.sock"}})
    try:
        notices = prune(Engine(module.params["socket"], timeout=600), module.params["needed"], module.params["preview"])
    except EngineError as error:
        module.fail_json(msg=in_words(error))
    module.exit_json(changed=any(one["code"] == "freed" for one in notices), notices=notices)


if __name__ == "__main__":
    main()
