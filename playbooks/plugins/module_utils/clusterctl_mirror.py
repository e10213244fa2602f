"""Brings the images of a vendor's product from the operator's own registry.

Only the tool runs under the name that it is given. It wants its parts under the vendor's names, or in old versions
beside itself, so they get both.
"""

import re
import shlex

from typing import Any, Dict, List, Optional, Sequence, Tuple

from ansible.module_utils.clusterctl_engine import EngineError

IMAGE = re.compile(r"[\w.:/-]+/([\w.-]+:[\w.-]+)")


def has_image(engine: Any, name: str) -> bool:
    try:
        engine.get("/images/%s/json" % name)
    except EngineError:
        return False
    return True


class Mirror:
    """`tool` is the image of the tool as the operator has named it, and `original` the vendor's name for it."""

    def __init__(self, engine: Any, vendor: Any, tool: str, original: str, changes: List[str]) -> None:
        self.engine, self.vendor, self.tool, self.changes = engine, vendor, tool, changes
        self.repository, self.origin = tool.rpartition("/")[0], original.rpartition("/")[0]

    def is_used(self, pull: str) -> bool:
        return pull != "never" and self.repository not in ("", self.origin)

    def fetch(self, listing: Sequence[str], pull: str, login: Optional[Tuple[str, str]], wait: int) -> str:
        """Pulls and renames the images that the tool lists for the words in `listing`.

        Returns why some are missing, or "".
        """
        answer: Dict[str, Any] = {"resumed": True}  # An earlier run may have left another command under way.
        while answer["resumed"]:
            answer = self.vendor.run(self.tool, listing, wait=wait, pull=pull, login=login)
        parts = self.names_of_parts(answer["output"])
        if answer["code"] != 0 or not parts:
            return "%s does not list its images: %s" % (self.tool, answer["fatal"] or "it has named none")
        wanted = [
            names[0] for names in parts if pull == "always" or not any(has_image(self.engine, name) for name in names)
        ]
        fatal = ""
        if wanted:
            script = "failed=0; %s exit $failed" % " ".join(
                "docker pull %s >/dev/null || failed=1;" % shlex.quote(name) for name in wanted
            )
            fatal = self.vendor.shell(script, self.tool, wait, login)["fatal"]
        missing = [names[0] for names in parts if not self.give_all_names(names, pull == "always")]
        if len(wanted) > len(missing):
            self.changes.append("pulled %d images from %s" % (len(wanted) - len(missing), self.repository))
        return (
            "%s cannot be pulled: %s" % (", ".join(missing[:3]) + (" and others" if missing[3:] else ""), fatal)
            if missing
            else ""
        )

    def names_of_parts(self, output: str) -> List[List[str]]:
        """Returns all names of each listed image. The first one is that in the mirror."""
        listed = filter(None, (IMAGE.fullmatch(line.strip()) for line in output.splitlines()))
        return [
            list(
                dict.fromkeys(
                    ["%s/%s" % (self.repository, one.group(1)), "%s/%s" % (self.origin, one.group(1)), one.group(0)]
                )
            )
            for one in listed
        ]

    def give_all_names(self, names: List[str], anew: bool) -> bool:
        """Returns False if the engine has the image under none of its names."""
        there = [name for name in names if has_image(self.engine, name)]
        for name in names if there else []:
            if name not in there or (anew and name != there[0]):
                repository, _, tag = name.rpartition(":")
                self.engine.post("/images/%s/tag" % there[0], query={"repo": repository, "tag": tag})
        return bool(there)
