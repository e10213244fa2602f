#!/usr/bin/python
"""Deletes what the engine keeps and nobody needs.

It never deletes a volume, or a container that is not a task of the swarm.
"""

DOCUMENTATION = r"""
module: docker_prune
short_description: Delete unused images and the containers of tasks that have ended
description:
  - An image stays if a container or a service needs it, if it could not be pulled again, or if it was there before the
    commission.
  - The build cache stays, because neither clusterctl nor the swarm makes one.
options:
  needed: {description: "The images of all services and their rollbacks. Without this list, no image is deleted.", type:
    list, elements: str}
  preview: {description: Only say what would be deleted., type: bool, default: false}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
notices: {description: what was deleted or left, type: list, elements: dict, returned: always}
"""

import calendar
import collections
import re
import time

from typing import Any, Dict, List, Optional, Set

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_before import Before
from ansible.module_utils.clusterctl_engine import Engine, EngineError, segment
from ansible.module_utils.clusterctl_problem import in_words
from ansible.module_utils.clusterctl_pruning import (
    Notice,
    counted,
    deleted,
    digest_in,
    megabytes,
    name_in,
    named,
    notice,
)

Item = Dict[str, Any]

TASK_LABEL = "com.docker.swarm.task.id"
# The tools of UCP and DTR need images that no container runs.
VENDORS_IMAGE = re.compile(r"(.*/)?(docker|mirantis)/(ucp|dtr|mke|msr)\b")
SETTLED_SECONDS = 10  # The swarm's agent may still have to read the exit code of a younger container.
NEEDED, OF_VENDOR, OLDER = (
    "needed by a container or a service",
    "of UCP or DTR",
    "from before the commission or adoption",
)
ONLY_HERE = "that may be in no registry"


def tags_of(image: Item) -> List[str]:
    """containerd's store lists an image that was pulled by digest among the tags, as NAME:TAG@DIGEST."""
    return [tag for tag in image.get("RepoTags") or [] if tag != "<none>:<none>" and "@" not in tag]


def digests_of(image: Item) -> List[str]:
    return [
        one
        for one in (image.get("RepoTags") or []) + (image.get("RepoDigests") or [])
        if "@" in one and not one.startswith("<none>")
    ]


def can_be_pulled(image: Item, all_have_digests: bool) -> bool:
    """The classic store gives only pulled and pushed images a digest.

    That of containerd gives one to each tag, even if it was never pushed.
    """
    sources = {one.partition("@")[0] for one in digests_of(image)}
    names = [tag.rpartition(":")[0] for tag in tags_of(image)]
    return bool(sources) and not (names and all_have_digests) and sources.issuperset(names)


def reasons_to_keep(
    images: List[Item], in_use: Set[str], older: Set[str], needed: List[str], all_have_digests: bool
) -> Dict[str, str]:
    """Returns the reason for each id that stays.

    A reference with a digest also needs the image with its tag, which may be of another platform.
    """
    wanted = {name_in(one) for one in needed} | {digest_in(one) for one in needed} | set(needed) | in_use

    def reason(image: Item) -> str:
        if wanted & {image["Id"], *tags_of(image), *map(digest_in, digests_of(image))}:
            return NEEDED
        if any(VENDORS_IMAGE.match(name) for name in tags_of(image) + digests_of(image)):
            return OF_VENDOR
        if image["Id"] in older:
            return OLDER
        return "" if can_be_pulled(image, all_have_digests) else ONLY_HERE

    return {image["Id"]: reason(image) for image in images if reason(image)}


def with_kept(notices: List[Notice], reasons: List[str]) -> List[Notice]:
    """Adds how many images stay, and why. If nothing was deleted although some are unused, that becomes a warning."""
    if not reasons:
        return notices
    counts = ", ".join("%d %s" % (number, reason) for reason, number in sorted(collections.Counter(reasons).items()))
    text = "keeps %s: %s" % (counted(len(reasons), "image"), counts)
    if not notices and {OLDER, ONLY_HERE} & set(reasons):
        return [
            notice(
                "docker",
                "not_pruned",
                "docker " + text,
                "delete those that you do not need with `docker image rm` on the node",
            )
        ]
    return [dict(one, message="%s, and %s" % (one["message"], text)) for one in notices]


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
    return all(
        try_to_delete(engine, "/images/" + segment(name)) for name in tags_of(image) + digests_of(image) + [image["Id"]]
    )


def name_of(image: Item) -> str:
    return str((tags_of(image) + [re.sub(r"(@sha256:.{12}).*", r"\1", one) for one in digests_of(image)])[0])


def prune(engine: Any, needed: Optional[List[str]], preview: bool) -> List[Notice]:
    containers = engine.get("/containers/json", {"all": "true"})
    ended = [
        one
        for one in containers
        if TASK_LABEL in (one.get("Labels") or {}) and one["State"] in ("exited", "dead") and has_settled(engine, one)
    ]
    gone = {one["Id"] for one in ended if preview or try_to_delete(engine, "/containers/" + one["Id"])}
    in_use = {one["ImageID"] for one in containers if one["Id"] not in gone}
    all_have_digests = "io.containerd.snapshotter" in str(engine.info().get("DriverStatus"))
    listed = [] if needed is None else engine.get("/images/json")
    kept = reasons_to_keep(listed, in_use, set(Before().engine.get("images") or []), needed or [], all_have_digests)
    images = [image for image in listed if image["Id"] not in kept and (preview or delete_image(engine, image))]
    reasons = [kept.get(image["Id"], NEEDED) for image in listed if image not in images]
    parts = (
        [
            "%s of up to %s"
            % (named([name_of(one) for one in images], "unused image"), megabytes(sum(one["Size"] for one in images)))
        ]
        if images
        else []
    )
    parts += ["the containers of " + counted(len(gone), "ended task")] if gone else []
    unknown = notice(
        "docker",
        "not_pruned",
        "no image is deleted, because no manager tells which ones the services need",
        "repair the swarm first",
    )
    return with_kept(deleted("docker", preview, parts), reasons) + ([unknown] if needed is None else [])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "needed": {"type": "list", "elements": "str"},
            "preview": {"type": "bool", "default": False},
            "socket": {"type": "path", "default": "/var/run/docker.sock"},
        }
    )
    try:
        notices = prune(Engine(module.params["socket"], timeout=600), module.params["needed"], module.params["preview"])
    except EngineError as error:
        module.fail_json(msg=in_words(error))
    module.exit_json(changed=any(one["code"] == "freed" for one in notices), notices=notices)


if __name__ == "__main__":
    main()
