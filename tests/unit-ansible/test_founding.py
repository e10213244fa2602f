"""The decisions that let a new cluster start on all nodes at once, and never beside an existing one."""

import concurrent.futures
import hashlib
import re

import pytest

MANAGERS = ["m1", "m2", "m3"]
UNFINISHED = {"has_data": True, "founding": "first"}


@pytest.fixture
def plan(plugin):
    def make(newer=(), **answers):
        hostvars = {
            name: {
                "clusterctl_managers": MANAGERS,
                "clusterctl_installed": {"versions": {"etcd-server": "3.5.1" if name in newer else "3.4.23"}},
                "etcd_prepared": (
                    None
                    if answers.get(name, {}) is None
                    else {
                        "has_data": False,
                        "founding": "",
                        "serves": False,
                        "nonce": "by " + name,
                        "peer_url": "to " + name,
                        **answers.get(name, {}),
                    }
                ),
            }
            for name in MANAGERS
        }
        plans = [plugin("filter", "etcd_founding").etcd_founding_plan(hostvars, name) for name in MANAGERS]
        assert plans == plans[:1] * 3
        return plans[0]

    return make


def test_empty_managers_found_together(plan):
    assert plan() == {"id": "by m1", "token": "by m1", "members": {name: "to " + name for name in MANAGERS}}
    assert plan(m2={"founding": "without data"}) == plan()


def test_an_unfinished_founding_starts_over_under_its_id(plan):
    assert plan(m2=UNFINISHED) == plan(m2=UNFINISHED, m3=UNFINISHED) == dict(plan(), id="first")


@pytest.mark.parametrize(
    "answers",
    [
        {"m3": None},
        {"m3": {"has_data": True}},
        {"m2": UNFINISHED, "m3": {"has_data": True}},
        {"m2": UNFINISHED, "m3": dict(UNFINISHED, founding="other")},
        {"m2": UNFINISHED, "m3": dict(UNFINISHED, serves=True)},
        {"newer": ["m2"]},
    ],
    ids=["silent", "data", "one was healthy", "two foundings", "serving", "mixed releases"],
)
def test_in_any_doubt_managers_take_turns(plan, answers):
    assert plan(**answers) == {}


def test_only_an_engine_that_says_so_is_in_no_swarm(plugin):
    hostvars = {
        "free": {"swarm_here": {"answers": True, "state": "inactive"}},
        "stopped": {"swarm_here": {"answers": False, "state": "inactive"}},
        "locked": {"swarm_here": {"answers": True, "state": "locked"}},
        "failed": {},
    }
    assert plugin("filter", "clusterctl_swarm").swarm_possible_members(hostvars, [*hostvars, "unknown"]) == [
        "stopped",
        "locked",
        "failed",
        "unknown",
    ]


def test_in_a_group_a_new_secret_waits_until_it_is_stored(plugin, tmp_path):
    (tmp_path / ".stored").touch()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        secret = pool.submit(
            plugin("filter", "clusterctl_secrets").clusterctl_stored_secret, str(tmp_path / "ucarp" / "secret"), "first"
        )
        assert concurrent.futures.wait([secret], timeout=0.3).not_done
        (tmp_path / ".stored").write_text(hashlib.sha256(b"first\n").hexdigest() + "\n")
        assert secret.result() == "first"


def test_all_managers_get_one_secret(plugin, tmp_path):
    stored, path = plugin("filter", "clusterctl_secrets").clusterctl_stored_secret, tmp_path / "ucarp" / "secret"
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        (secret,) = set(pool.map(stored, [str(path)] * 8))
    assert (
        re.fullmatch(r"[A-Za-z0-9]{16}", secret)
        and list(path.parent.iterdir()) == [path]
        and path.stat().st_mode & 0o777 == 0o600
    )
    path.write_text("OfAnOlderRelease\n")
    assert stored(str(path)) == "OfAnOlderRelease"
