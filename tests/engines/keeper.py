"""Plays the daemon's part in keeping the guards: it runs them around each job, and whenever a quick look says that they
are due. The managers' timer runs beside it, also while it is off.
"""

import contextlib
import copy
import functools
import threading
import traceback
from collections.abc import Callable, Iterator
from typing import Any

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.swarm.data.pause_timer import TICK, Timer
from ansible.module_utils.swarm.data.record import decoded

import guard_runs
from real_swarm import Item, RealSwarm
from reports import now

LOOK_PAUSE, FIRST_RETRY, LAST_RETRY = 2, 4, 32  # seconds


def claims_in(config: Item) -> str:
    return "; ".join(
        f"{name}: " + ", ".join(" ".join([one.host, one.state, *one.users]) for one in source.claims.values())
        for name, source in sorted(decoded(config).sources.items())
    )


class Keeper(contextlib.AbstractContextManager):
    """`mode` is that of guards.yml. Whoever holds `lock` keeps runs from starting."""

    def __init__(self, swarm: RealSwarm, mode: str = "on") -> None:
        self.swarm, self.mode = swarm, mode
        self.lock, self.ended = threading.RLock(), threading.Event()
        self.timer = Timer(copy.copy(swarm.manager))
        loops = ((self.look, LOOK_PAUSE), (self.tick, TICK))
        self.threads = [threading.Thread(target=self.repeat, args=loop, daemon=True) for loop in loops]
        self.storage: dict[str, Item] = {}  # the last report of each node
        self.last = (
            "",
            0.0,
            0,
        )  # the digest of the last run, its end, and the pause before the same digest counts again
        self.crash = ""
        self.is_off = False  # The controller is switched off, so it takes no looks.
        self.dies = False  # The next run that writes a service ends right after that, as if the controller had died.
        self.log: list[tuple[float, str]] = []

    def start(self) -> None:
        for thread in self.threads:
            thread.start()

    def __exit__(self, *error: object) -> None:
        self.ended.set()
        for thread in filter(threading.Thread.is_alive, self.threads):
            thread.join()
        if not any(error):
            self.check()

    def check(self) -> None:
        assert not self.crash, self.crash

    def repeat(self, step: Callable[[], None], pause: float) -> None:
        while not self.ended.wait(pause):
            try:
                step()
            except Exception:  # pylint: disable=broad-except
                self.crash = traceback.format_exc()
                return

    def tick(self) -> None:
        with contextlib.suppress(EngineError, Problem):
            self.timer.tick()

    def look(self) -> None:
        """A run fails without harm if the manager is away, and is then repeated."""
        with self.lock:
            if self.is_off:
                return
            try:
                self.storage.update(guard_runs.surveys(self.swarm.reachable()))
                found = guard_runs.look(self.swarm.manager, self.storage, self.mode)["guards"]
                digest, ended, pause = self.last
                if not found["due"]:
                    self.last = ("", 0.0, 0)
                elif found["due"] != digest or now() >= ended + pause:
                    self.run(with_survey=found["survey"])
                    self.last = (
                        found["due"],
                        now(),
                        min(2 * pause, LAST_RETRY) if found["due"] == digest else FIRST_RETRY,
                    )
            except (EngineError, Problem) as error:
                self.log.append((now(), f"    no look or run of the guards: {error}"))

    def run(self, with_survey: bool = True) -> None:
        self.log.append((now(), "    the guards run" + ("" if with_survey else ", without a survey")))
        manager = copy.copy(self.swarm.manager)
        manager.post = functools.partial(self.post, manager.post)
        guard_runs.run_guards(manager, self.swarm.reachable(), self.mode, with_survey=with_survey)

    def post(self, post: Callable[..., Any], path: str, *arguments: Any, **options: Any) -> Any:
        answer = post(path, *arguments, **options)
        if path.startswith("/services/"):
            self.log.append((now(), f"    they write {arguments[0]['Name']}"))
        elif path.startswith("/configs/"):
            self.log.append((now(), "    they note " + claims_in({"Spec": arguments[0]})))
        if self.dies and path.startswith("/services/"):
            self.dies = False
            raise Problem("the controller has died between two writes")
        return answer

    @contextlib.contextmanager
    def job(self) -> Iterator[None]:
        with self.lock:
            self.dies = False
            self.run()
            yield
            self.run()
