"""The commands of docs/volume-backup.md save and restore a real PostgreSQL."""

import pytest

import lived
import postgres
import product
from page_blocks import blocks_of

pytestmark = pytest.mark.full

lab = product.running_lab("volumebackup", nodes=1)


def test_a_restore_brings_back_a_table_that_was_dropped_after_the_backup(lab):
    prepare, back_up, restore = blocks_of("volume-backup.md", "test_volume_backup.py")
    export, = (line for line in prepare.splitlines(keepends=True) if line.startswith("export "))
    lab.sh("node1", lived.ENGINE + "docker swarm init --advertise-addr " + lab.address("node1"))
    lab.feed("node1", "docker import - " + postgres.IMAGE, postgres.image_archive())
    lab.sh("node1", f"docker service create --name shop_db {postgres.OPTIONS} --mount source=shop_data,target=/data {postgres.IMAGE} /serve")
    client = postgres.Client(lab, ["node1"])
    client.make_table()
    client.query("insert into orders select generate_series(1, 1000)")
    lab.sh("node1", prepare + back_up)
    client.query("drop table orders")
    lab.sh("node1", export + restore)
    assert client.query("select count(*) from orders") == [1000]
    assert "shop_data" in lab.sh("node1", "docker volume ls -q").split()
