"""Turns the signals of a cancel into an exception, so that a login is ended before the process is.

Without a handler, TERM skips every `finally`. The shim of a run repeats TERM until it sends KILL, so only the first one
counts.
"""

import contextlib
import dataclasses
import signal
import threading

from typing import Any, Iterator

SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)


class Stopped(BaseException):
    """A signal has asked the process to end."""


@dataclasses.dataclass
class State:
    received: int = 0
    raised: bool = False
    shields: int = 0


STATE = State()  # Signal handlers belong to the process, and so does this.


def stop_if_asked() -> None:
    if STATE.received and not STATE.raised and not STATE.shields:
        STATE.raised = True
        raise Stopped


def on_signal(number: int, _: Any) -> None:
    STATE.received = STATE.received or number
    stop_if_asked()


@contextlib.contextmanager
def shielded() -> Iterator[None]:
    """Makes a signal wait for the end of the block. A login that is interrupted, for example, could never be ended."""
    STATE.shields += 1
    try:
        yield
    finally:
        STATE.shields -= 1
        stop_if_asked()


@contextlib.contextmanager
def orderly() -> Iterator[None]:
    """Lets the block clean up after a signal, and then hands the signal to whoever had it before."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    STATE.received, STATE.raised = 0, False
    before = {
        number: signal.signal(number, on_signal) for number in SIGNALS if signal.getsignal(number) != signal.SIG_IGN
    }
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
        if STATE.received:
            signal.raise_signal(STATE.received)
