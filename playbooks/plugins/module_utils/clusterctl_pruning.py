"""Words the results of the doors `prune`, and reads the references of images."""

from typing import Any, Dict, List, Sequence

MOST_NAMES = 8
Notice = Dict[str, Any]


def megabytes(size: float) -> str:
    return "%.1f MB" % (size / 1e6)


def counted(number: int, noun: str) -> str:
    return "%d %s%s" % (number, noun, "" if number == 1 else "s")


def named(names: Sequence[str], noun: str) -> str:
    more = " and %d more" % (len(names) - MOST_NAMES) if len(names) > MOST_NAMES else ""
    return "%s (%s%s)" % (counted(len(names), noun), ", ".join(sorted(names)[:MOST_NAMES]), more)


def notice(service: str, code: str, message: str, hint: str = "") -> Notice:
    return {"service": service, "code": code, "message": message, "hint": hint, "once": True}


def deleted(service: str, previewing: bool, parts: List[str]) -> List[Notice]:
    if not parts:
        return [notice(service, "would_free", "%s has nothing to delete" % service)] if previewing else []
    verb = "would delete" if previewing else "has deleted"
    return [notice(service, "would_free" if previewing else "freed", "%s %s %s" % (service, verb, ", ".join(parts)))]


def digest_in(reference: str) -> str:
    return reference.partition("@")[2]


def name_in(reference: str) -> str:
    """Returns the name and the tag as the engine lists them."""
    name = reference.partition("@")[0]
    for prefix in ("docker.io/", "index.docker.io/"):
        name = name[len(prefix) :] if name.startswith(prefix) else name
    name = name[len("library/") :] if name.startswith("library/") and name.count("/") == 1 else name
    return name if ":" in name.rpartition("/")[2] else name + ":latest"
