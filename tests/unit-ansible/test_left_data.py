"""A recovery names the services that may start without the data that they have left on a lost manager."""

import types

import pytest

from ansible.module_utils.swarm_left_data import left_data_notices

VOLUME = {"Type": "volume", "Source": "data", "Target": "/data"}
SHARE = dict(VOLUME, VolumeOptions={"DriverConfig": {"Options": {"type": "nfs"}}})
NODES = [{"ID": key, "Description": {"Hostname": key}, "Spec": {"Role": role, "Labels": {"disk": key, "tier": "db"}}}
         for key, role in (("m1", "manager"), ("w1", "worker"))]


@pytest.mark.parametrize("mount, constraint, named", [
    (VOLUME, None, True), (VOLUME, "node.role==manager", True), (VOLUME, "node.labels.tier==db", True), (VOLUME, "node.hostname!=w1", True),
    (VOLUME, "node.labels.disk==m1", False), (VOLUME, "node.hostname == m1", False), (VOLUME, "node.id==m1", False),
    (dict(VOLUME, ReadOnly=True), None, False), (SHARE, None, False), ({"Type": "bind", "Source": "/var/run/docker.sock"}, None, False),
])
def test_only_a_service_that_writes_local_data_and_is_not_pinned_is_named(mount, constraint, named):
    task = {"ServiceID": "s", "NodeID": "m1", "Spec": {"ContainerSpec": {"Mounts": [mount]}, "Placement": {"Constraints": constraint and [constraint]}}}
    engine = types.SimpleNamespace(get=lambda path, **_: NODES if path == "/nodes" else [{"ID": "s", "Spec": {"Name": "db"}}])
    said = [one["message"].partition(": ")[2] for one in left_data_notices(engine, [task], {"m1": "node1"})]
    assert said == (["db (volume data on node1)"] if named else [])
