"""The table of remedies covers every health check. docs/checks.md is generated from the checks, and health_test keeps
it true.
"""

import pathlib
import re

from remedy_rows import Elsewhere, Row, name_of
from remedy_table import TABLE, as_text

TESTS = pathlib.Path(__file__).resolve().parents[1]
CHECKS = set(
    re.findall(
        r"(?m)^\| `(\w+)` \| (?:note|warning|unknown|critical) \|", (TESTS.parent / "docs/checks.md").read_text()
    )
)
ROWS = [row for row in TABLE if isinstance(row, Row)]


def test_every_check_has_a_row_or_a_reason():
    assert {
        row.check for row in TABLE
    } == CHECKS, "tests/common/remedy_table.py needs a row for each check, and for nothing else"
    assert len({name_of(row) for row in TABLE}) == len(TABLE)


def test_each_named_test_exists():
    for row in (row for row in TABLE if isinstance(row, Elsewhere)):
        file, name = row.test.split("::")
        assert f"def {name}(" in (TESTS / file).read_text(), row


def test_no_cure_only_shows_something_or_needs_work_by_hand():
    for row in (row for row in ROWS if row.offers.startswith("fix: ")):
        assert not row.by_hand and not {"verify", "check", "ls", "ps", "inspect", "scan"} & set(row.offers.split()), row


def test_the_printed_table_names_the_causes_without_a_test():
    assert re.search(r"(?m)^ClockOff +time synchronisation is off +NO TEST: ", as_text())
