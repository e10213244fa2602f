"""A cluster lives through a chain of steps that the seed draws, loses managers, and is brought back.

Its applications must find what they had.
"""

import os
import random
import time

import pytest

import product
import repetitions
from cluster_life import Life

pytestmark = pytest.mark.full

FIRST = int(os.environ.get("CLUSTERCTL_TEST_SEED") or 0)
BEFORE_THE_BACKUP = ["adopt", "label_by_hand", "move_books", "pause", "rejoin", "rotate", "upgrade"]
AFTER_THE_BACKUP = ["deploy", "label_by_hand", "pause", "rejoin", "remove_worker", "rotate"]
# Five seeds in a row go through all of these.
STORIES = [
    ("commission", "restore_on_a_former_worker"),
    ("found_by_hand", "restore_on_an_old_manager"),
    ("commission", "recover_after_a_power_cut"),
    ("commission", "restore_on_an_old_manager"),
    ("found_by_hand", "recover"),
]


@pytest.fixture(name="life")
def cluster_of_the_seed(seed, tmp_path):
    lab = product.Lab("restorechain", tmp_path / "lab", "trixie")
    lab.run("down", check=False)
    lab.up(5)
    controller = product.Product(lab, tmp_path)
    controller.start()
    yield Life(lab, controller, random.Random(seed))
    controller.stop()
    lab.run("down")


def chain_of(seed):
    draw = random.Random(seed)
    beginning, loss = STORIES[seed % len(STORIES)]
    after = draw.sample(AFTER_THE_BACKUP, 2)
    after.insert(draw.randrange(3), "move_books")
    return [beginning, *draw.sample(BEFORE_THE_BACKUP, 3), "save", *after, loss]


@pytest.mark.parametrize("seed", range(FIRST, FIRST + repetitions.rounds(1, len(STORIES))))
def test_a_cluster_that_has_lived_is_the_same_after_a_loss_and_its_recovery(life, seed):
    print("seed", seed, *chain_of(seed))
    for step in chain_of(seed):
        began = time.monotonic()
        getattr(life, step)()
        life.await_services()
        print(f"{step}: {time.monotonic() - began:.0f} s", flush=True)
    life.assert_members()
    life.assert_applications()
