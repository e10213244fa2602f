"""Chooses which repetitions of a scenario run.

CLUSTERCTL_TEST_SEED decides, and CLUSTERCTL_TEST_SOAK=1 takes all of them.
"""

import os
import random


def soaking():
    value = os.environ.get("CLUSTERCTL_TEST_SOAK", "")
    if value not in ("", "0", "1"):
        raise ValueError(f"CLUSTERCTL_TEST_SOAK must be 0 or 1, not {value!r}")
    return value == "1"


def choose(count, cases):
    """Returns `count` of the cases, in their given order.

    Consecutive seeds go through all cases before they repeat one.
    """
    cases = list(cases)
    if not 0 < count <= len(cases):
        raise ValueError(f"cannot choose {count} of {len(cases)} cases")
    if soaking():
        return cases
    # Neighbours in a table are often alike, so the seed picks from a fixed shuffle.
    shuffled = random.Random(0).sample(range(len(cases)), len(cases))
    first = int(os.environ.get("CLUSTERCTL_TEST_SEED") or 0) * count
    return [cases[index] for index in sorted(shuffled[(first + step) % len(cases)] for step in range(count))]


def rounds(usual, soak):
    """Returns how often a test repeats a step that it draws at random itself."""
    return soak if soaking() else usual
