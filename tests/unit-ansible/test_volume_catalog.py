"""The catalog of the backups of volumes is read from restic's tags, and only good backups of the same data displace
one.
"""

import pathlib
import sys

import pytest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "playbooks/plugins/lib"))
from clusterctl_volumes import catalog
from clusterctl_volumes.expiry import expired

GIB, LATER = 1 << 30, 2 * 10**9
PLACE = {
    "kind": "volume",
    "source": "rows",
    "data": "a",
    "generation": "",
    "bytes": GIB,
    "files": 3,
    "is_file": False,
    "labels": {},
    "options": {},
}


def snapshot(number, read_back=True, parts=1, group="g", node="node1", **place):
    backup = {
        "id": f"job{number}",
        "group": group + node,
        "parts": parts,
        "paused_ms": 5,
        "cause": "manual",
        "hostname": node,
        "services": ["db"],
        "user_mapping": [],
    }
    return {
        "id": f"{number}{group}{place}",
        "time": f"2027-01-0{number}T03:00:00.5+01:00",
        "hostname": node,
        "tags": catalog.tags_of(backup, {**PLACE, **place}) + ["read-back"] * read_back,
    }


def test_odd_names_and_labels_survive_the_tags_and_foreign_snapshots_are_left_out():
    odd = {"kind": "bind", "source": "/srv/a, b=%41\n", "labels": {"x,y": "1=2,3"}}
    own = snapshot(1, **odd)
    backups = catalog.backups_in(
        [own, {"id": "x", "time": own["time"], "hostname": "laptop", "tags": None}], "volumes-0a"
    )
    backup = backups.pop()
    assert not backups
    assert not any("," in tag for tag in own["tags"]) and odd.items() <= backup["volumes"][0].items()
    assert (backup["time"], backup["read_back"], catalog.file_of(odd)) == (1798768800, True, "srv-a-b-41.tar")


def wish(number, *needs):
    return {"id": f"job{number}", "node": "node1", "services": ["db"], "needs": list(needs)}


NEW = {"source": "rows", "data": "a", "bytes": GIB // 2}


@pytest.mark.parametrize(
    "snapshots, wishes, gone",
    [
        pytest.param(
            [snapshot(1), snapshot(2), snapshot(3)], [wish(1, NEW)], ["job1"], id="as the daemon has foreseen"
        ),
        pytest.param([snapshot(1), snapshot(2)], [wish(1, NEW)], [], id="the new backup has failed"),
        pytest.param([snapshot(1), snapshot(2), snapshot(3, bytes=9)], [wish(1, NEW)], [], id="the data has shrunk"),
        pytest.param([snapshot(1), snapshot(2), snapshot(3, data="b")], [wish(1, NEW)], [], id="an empty start"),
        pytest.param([snapshot(1), snapshot(3, data="b")], [wish(1)], [], id="the daemon is wrong about the last one"),
        pytest.param(
            [snapshot(1, False), snapshot(2), snapshot(3, parts=2), snapshot(4, False)],
            [],
            ["job3", "job1"],
            id="unread and incomplete ones go",
        ),
    ],
)
def test_a_run_deletes_only_what_its_new_backup_replaces(snapshots, wishes, gone):
    backups = catalog.backups_in(snapshots, "volumes-0a")
    assert [one["id"] for one in expired(backups, wishes, "job3", LATER)] == gone


def test_the_backup_of_a_job_that_is_still_at_work_stays():
    backups = catalog.backups_in([snapshot(1, False), snapshot(1, False, 2, "other"), snapshot(2)], "volumes-0a")
    assert not expired(backups, [], "job2", backups[-1]["time"] + 60)


def test_a_repeated_run_is_listed_once_and_its_instants_are_not_mixed():
    snapshots = [
        snapshot(1, False, 2, "first"),
        *(snapshot(1, True, 2, "second", source=name) for name in ("rows", "log")),
        snapshot(1, False, 1, "third"),
    ]
    entries = catalog.listed(catalog.backups_in(snapshots, "volumes-0a"), 10)
    assert [(entry["read_back"], [one["source"] for one in entry["volumes"]]) for entry in entries] == [
        (True, ["rows", "log"])
    ]


def test_a_short_list_still_has_the_newest_backup_of_former_data():
    backups = catalog.backups_in([snapshot(1), snapshot(2), snapshot(3, data="b"), snapshot(4, data="b")], "volumes-0a")
    assert [one["id"] for one in catalog.listed(backups, 1)] == ["job4", "job2"]
