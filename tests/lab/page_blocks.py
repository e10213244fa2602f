"""The commands of a page of the manual, for tests that type them on real nodes."""

import re

from product import ROOT


def blocks_of(page, test):
    """Returns the page's blocks whose mark names this test as the one that runs them."""
    blocks = re.findall(
        r"^<!-- ([^\n]*) -->\n```sh\n(.*?)^```", (ROOT / "docs" / page).read_text(encoding="utf-8"), re.M | re.S
    )
    return ["set -e\n" + block for mark, block in blocks if test in mark]
