"""Says which package sources apt or dnf refuses, why, and what helps.

The node remembers the last answer for its health checks.
"""

import contextlib
import os
import re

from typing import Dict, List

from ansible.module_utils.clusterctl_notes import read_note, write_note

Findings = List[Dict[str, str]]

NOTE = "/var/lib/clusterctl-node/sources.json"
MOST_SOURCES = 10
ACCEPT = "run `apt-get update --allow-releaseinfo-change` on the node"
# Each row has a pattern for apt's words, the reason, and the fix. The first row that matches a source counts.
APT_CAUSES = [
    (r"EXPKEYSIG|KEYEXPIRED|Expired on", "its key has expired", "install the vendor's new key on the node"),
    (
        r"NO_PUBKEY|Missing key",
        "it is signed with a key that the node lacks",
        "install the vendor's new key on the node",
    ),
    (
        r"changed its '(?:Codename|Suite)' value from '(.*)' to '(.*)'",
        r"it has changed its release from \1 to \2",
        "accepting that would upgrade the node to another release: name the old release in the node's sources, or else "
        + ACCEPT,
    ),
    (
        r"changed its '(\w+)' value from '(.*)' to '(.*)'",
        r"it has changed its \1 from '\2' to '\3'",
        "if you expect that, " + ACCEPT,
    ),
    (
        r"is (expired|not valid yet) \(invalid",
        r"its Release file is \1",
        "check the node's clock, and whether the source is still kept up",
    ),
    (
        r"(?:GPG error|verification failed): .*?Release: (.*)",
        r"its signature is not valid (\1)",
        "check the source and its key on the node",
    ),
    (
        r"Failed to fetch \S+\s+(.*?)(?: \[IP: .*)?$",
        r"it cannot be read (\1)",
        "correct or remove that source on the node",
    ),
    (
        r"(?:does not have|no longer has) a Release file",
        "it has no Release file",
        "correct or remove that source on the node",
    ),
    (r"^E: (.*)", r"\1", "see `apt-get update` on the node"),
]
SOURCE = re.compile(r"([a-z][a-z0-9+]*:/[^\s']*)(?: (\S+) (?:In)?Release)?")


def source_in(line: str) -> str:
    """apt names a source by its address and suite, or by the address of one of its files.

    Returns the first form, without a login.
    """
    found = SOURCE.search(line)
    if not found:
        return ""
    address = re.sub(r"//[^/@]*@", "//", found.group(1))
    if found.group(2):
        return "%s %s" % (address.rstrip("/"), found.group(2))
    base, dists, rest = address.partition("/dists/")
    return "%s %s" % (base, rest.partition("/")[0]) if dists else re.sub(r"(/\.)?/[^/]*$", "", address) + " ./"


def refusal(tool: str, source: str, reason: str, hint: str) -> Dict[str, str]:
    return {
        "code": "source_refused",
        "message": "%s refuses the source %s, so its updates are not known: %s" % (tool, source, reason[:200]),
        "hint": hint,
    }


def apt_refusals(errors: str) -> Findings:
    """Reads the errors of `apt-get update`."""
    lines: Dict[str, List[str]] = {}
    names: Dict[str, str] = {}
    for line in re.findall(r"^[EW]: .*", re.sub(r"\n +", " ", errors), re.M):
        name = source_in(line)
        key = re.sub(r"[ ./]+", "/", name)
        if name and (line.startswith("E:") or re.search("GPG error|verification failed|Failed to fetch", line)):
            names.setdefault(key, name)
            lines.setdefault(key, []).append(line)
    found = []
    for key, said in lines.items():
        matches = ((re.search(pattern, line), reason, hint) for pattern, reason, hint in APT_CAUSES for line in said)
        found += [refusal("apt", names[key], match.expand(reason), hint) for match, reason, hint in matches if match][
            :1
        ]
    return found


def dnf_refusal(error: str) -> Dict[str, Dict[str, str]]:
    """Returns the finding by the repository's id, or nothing if the error names none. dnf stops at the first."""
    named = re.search(r"Failed to download metadata.*? for repo(?:sitory)? ['\"]([\w.:-]+)['\"]:? ?(.*)", error)
    if not named:
        return {}
    return {
        named.group(1): refusal(
            "dnf",
            named.group(1),
            named.group(2) or "it cannot be read",
            "correct or disable that repository on the node",
        )
    }


def remember_refusals(found: Findings) -> None:
    if found:
        write_note(NOTE, {"refused": found[:MOST_SOURCES]})
    else:
        with contextlib.suppress(FileNotFoundError):
            os.remove(NOTE)


def known_refusals() -> Findings:
    return [
        dict(one, hint=one["hint"] + "; then clusterctl service ls --refresh")
        for one in read_note(NOTE).get("refused", [])
    ]
