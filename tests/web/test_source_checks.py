"""`npm run check` fails for a fault of each of its three tools, and if the page and openapi.json disagree."""

import pytest

from small_tree import TOP, SmallTree

DESCRIPTION = "clusterctl/api/openapi.json"
TYPES = "web/types/rest.d.ts"
CHECK = ("npm", "--prefix", "web", "--no-update-notifier", "run", "--silent", "check")


def tree_with(top, copied, planted):
    tree = SmallTree(top, [":(glob)web/*", DESCRIPTION, *copied], {"web/js/folder/planted.js": planted})
    for folder in ("web", "tests/web/client"):
        (top / folder).mkdir(parents=True, exist_ok=True)
        (top / folder / "node_modules").symlink_to(TOP / folder / "node_modules")
    return tree


def test_a_wrong_type_and_a_field_renamed_in_the_description_fail_the_check(tmp_path):
    tree = tree_with(tmp_path, ["web/types"], 'export const most = Math.max("1");\n')
    tree.append("web/js/reader.js", "/** @param {Mute} mute */\nexport const who = mute => mute.by;\n")
    tree.replace(DESCRIPTION, '"by"', '"author"')
    output = tree.fails(*CHECK)
    assert (
        "planted.js(1,30): error TS2345" in output and "reader.js(2,33): error TS2339: Property 'by'" in output
    ), output


@pytest.mark.parametrize(
    "text, finding",
    [("export const same = Math.random() == 1;\n", "eqeqeq"), ("export const  one = 1;\n", "Code style issues")],
    ids=["eslint", "prettier"],
)
def test_a_planted_fault_fails_the_check_of_the_sources(tmp_path, text, finding):
    tree = tree_with(tmp_path, [], text)
    tree.append(TYPES, "")  # It is newer than the description, so no time goes to generating it.
    output = tree.fails(*CHECK)
    assert "planted.js" in output and finding in output, output
