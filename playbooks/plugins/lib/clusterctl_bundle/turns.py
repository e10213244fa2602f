"""Lets threads take turns in Ansible's code, which is not made for threads.

One gives up its turn only while it waits for a node.
"""

import contextlib
import threading

from typing import Iterator

LOCK, OWN = threading.Lock(), threading.local()


@contextlib.contextmanager
def turn() -> Iterator[None]:
    with LOCK:
        OWN.has_turn = True
        try:
            yield
        finally:
            OWN.has_turn = False


@contextlib.contextmanager
def waiting() -> Iterator[None]:
    has_turn = getattr(OWN, "has_turn", False)
    if has_turn:
        LOCK.release()
    try:
        yield
    finally:
        if has_turn:
            LOCK.acquire()  # pylint: disable=consider-using-with
