"""`npm run check` fails for a fault of each of its three tools."""

import pytest

from small_tree import TOP, SmallTree


@pytest.mark.parametrize("text, finding", [
    ('export const most = Math.max("1");\n', "TS2345"),
    ("export const same = Math.random() == 1;\n", "eqeqeq"),
    ("export const  one = 1;\n", "Code style issues"),
], ids=["tsc", "eslint", "prettier"])
def test_a_planted_fault_fails_the_check_of_the_sources(tmp_path, text, finding):
    tree = SmallTree(tmp_path, [":(glob)web/*"], {"web/js/folder/planted.js": text})
    (tmp_path / "web/node_modules").symlink_to(TOP / "web/node_modules")
    output = tree.fails("npm", "--prefix", "web", "--no-update-notifier", "run", "--silent", "check")
    assert "planted.js" in output and finding in output, output
