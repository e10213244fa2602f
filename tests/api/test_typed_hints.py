"""The commands that hints name exist, have these options, and accept the node."""

import json
import re

from harness import TOP
from working import do, said

SOURCES = {
    "clusterctl": ("*.cpp", "*.h"),
    "playbooks": ("*.py", "*.yml"),
    "roles": ("*.py", "*.yml"),
    "web/js": ("*.js",),
}
# A command ends at a quote, at punctuation, before a condition, or where the next one begins.
COMMAND = re.compile(r"""(?<![\w/.=-])(`?)clusterctl ((?:(?!clusterctl | unless |, |\. |\\n)[^`";|)\n])+)""")


def hinted_commands():
    for folder, patterns in SOURCES.items():
        for path in (path for pattern in patterns for path in (TOP / folder).rglob(pattern)):
            text = re.sub(r'"\s*\n\s*f?"', "", re.sub(r"(?m)^\s*(//|#).*$", "", path.read_text()))
            yield from (
                (path.relative_to(TOP), bool(found[1]) and path.suffix != ".js", found[2].split())
                for found in COMMAND.finditer(text)
            )


def mistake_in(tree, quoted, words):
    """Outside backquotes, a word that is no command is taken for prose."""
    entry, known, word = tree, {"--help"}, ""
    for word in [*words, ""]:
        known |= {name for option in entry["options"] for name in option["names"].split(",")}
        below = next((one for one in entry["commands"] if word in (one["name"], *one["aliases"])), None)
        if not below:
            break
        entry = below
    if entry["commands"] and re.fullmatch("[a-z][a-z-]*", word):
        return f"no command {word}" if quoted and (entry is not tree or word != "serve") else None
    if entry["commands"] and not word.startswith("--"):
        return None  # The command is filled in at run time.
    unknown = {found[0] for found in (re.match("--[a-z][a-z-]*", one) for one in words) if found} - known
    return f"no option {min(unknown)}" if unknown else None


def test_each_command_in_a_hint_exists_with_its_options(stopped):
    tree, commands = json.loads(stopped.cli("__commands").stdout), list(hinted_commands())
    assert len(commands) > 500
    assert [mistake_in(tree, True, line.split()) for line in ("node mend w1", "node drain w1 --wipe")] == [
        "no command mend",
        "no option --wipe",
    ]
    assert not [
        f"{path}: {' '.join(words)}: {mistake}"
        for path, quoted, words in commands
        if (mistake := mistake_in(tree, quoted, words))
    ]


def test_a_manager_whose_removal_failed_in_its_maintenance_is_led_to_the_end_of_the_removal(cluster):
    do(cluster, "maintenance-enter", "m3")
    cluster.double.orders(cleanup="fail-host:m3:swarm")
    do(cluster, "decommission", "m3", state="failed")
    cluster.double.orders()
    assert cluster.lifecycle("m3") == "Cancelled" and cluster.node("m3")["status"]["maintenance"]
    for command in ("node reboot m1", "node maintenance exit m3", "node activate m3", "node update m3"):
        text = said(cluster.cli(*command.split(), "--plan"))
        assert "`clusterctl node decommission m3`" in text and "maintenance exit" not in text, text
    assert "maintenance exit" not in said(cluster.cli("health"))
    assert cluster.cli("node", "decommission", "m3", "--yes").returncode == 0


def test_the_status_names_no_address_after_all_nodes_are_released(cluster):
    assert "VIP:" in cluster.cli("status").stdout
    assert cluster.cli("node", "release", "--all", "--yes").returncode == 0
    assert "VIP:" not in cluster.cli("status").stdout
