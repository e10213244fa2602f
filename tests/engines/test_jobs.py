"""Our drains and moves on real engines, in the cases in which the swarm in memory once differed from them."""

from jobs import Jobs
from owner import Owner, definition


def test_a_service_keeps_its_data_through_a_drain_and_a_move(new_swarm):
    swarm = new_swarm(3)
    owner, jobs = Owner(swarm), Jobs(swarm)
    owner.start_on(definition("db", "rows"), "node2")
    owner.start_on(definition("web"), "node2")
    jobs.take_out("node2")
    assert not swarm.places("db") and owner.await_service("web") != ["node2"]
    jobs.put_back("node2")
    assert owner.await_service("db") == ["node2"]
    jobs.move("db", "node2", "node3")
    assert owner.await_service("db") == ["node3"]
    assert not swarm.reports.faults() and [start.generation for start in swarm.reports.starts("db")] == [0, 2, 4]
