"""Tells the log and the event stream about the tasks of a bundle as they begin and end, and what a long task is waiting
for.
"""

import json
import time

from typing import Any, Dict, List, NamedTuple, Optional

from ansible.utils.display import Display

from clusterctl_bundle import internals

COLORS = {"ok": "green", "changed": "yellow", "failed": "red", "unreachable": "bright red"}


class Step(NamedTuple):
    service: str
    door: str
    task: str
    action: str
    no_log: bool
    delegate: str

    def message(self, result: Dict[str, Any]) -> str:
        return "censored" if self.no_log else str(result.get("msg") or "; ".join(map(str, result.get("changes") or [])))

    def event_fields(self) -> Dict[str, Any]:
        return {"task": self.task, "service": self.service, "door": self.door, "action": self.action}


def error_text(error: Optional[BaseException]) -> str:
    """Returns the error's message, followed by those of its causes that it does not hold already."""
    texts: List[str] = []
    while error is not None:
        if str(error) not in ": ".join(texts):
            texts.append(str(error))
        error = error.__cause__
    return ": ".join(texts)


class Report:
    def __init__(self, host: str) -> None:
        self.changed = False
        self._host = host
        self._began: Dict[Step, float] = {}
        self._events = getattr(
            internals.get("callback_loader.get")("clusterctl_events", class_only=True), "active", None
        )

    def cancelled(self) -> bool:
        return bool(self._events and self._events.cancel_is_asked())

    def began(self, step: Step) -> None:
        self._began[step] = time.monotonic()
        Display().display("TASK [%s : %s] on %s" % (step.service, step.task, self._host))
        if self._events:
            self._events.bundled_task(dict(step.event_fields(), host=self._host))

    def waiting(self, lines: List[str], more: int) -> None:
        """Reports all that the host's current task still waits for. `more` counts what `lines` leaves out."""
        lines = ["".join(letter if letter.isprintable() else " " for letter in line) for line in lines]
        Display().display(
            "\n".join(
                "waiting: [%s] %s" % (self._host, line) for line in lines + (["and %d more" % more] if more else [])
            )
        )
        if self._events:
            self._events.waiting(self._host, lines, more)

    def ended(self, step: Step, status: str, result: Dict[str, Any], ignored: bool = False) -> None:
        """Reports the end of a module's task, and any task that fails."""
        began = self._began.pop(step, None)
        if began is None and status == "ok":
            return
        changed = bool(result.get("changed"))
        self.changed = self.changed or changed
        word = "changed" if changed and status == "ok" else status
        details = [] if word == "ok" else [step.message(result), not step.no_log and result.get("module_stderr")]
        quoted = "".join(" => " + json.dumps(text) for text in details if text)
        Display().display(
            "%s: [%s] %s : %s%s" % (word, self._host, step.service, step.task, quoted), color=COLORS[word]
        )
        warnings = [] if step.no_log else result.get("warnings") or []
        for warning in warnings if isinstance(warnings, list) else [warnings]:
            Display().warning(str(warning))
        if self._events:
            # Results of one process arrive together, so only the node knows how long each module took.
            waited, on_node = int((time.monotonic() - began) * 1000) if began else 0, result.get("clusterctl_ms")
            line = dict(
                step.event_fields(),
                host=self._host,
                status=status,
                changed=changed,
                ignored=ignored,
                ms=min(waited, abs(on_node)) if isinstance(on_node, int) else waited,
                module=began is not None and status != "unreachable",
            )
            self._events.bundled_result(
                dict(line, delegate=step.delegate) if step.delegate else line, result, step.no_log
            )
