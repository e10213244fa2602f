"""Declares the record of a wait, and what a drain or a rebalance remembers between its calls.

Both are JSON, and all times are Unix times.
"""

from typing import TYPE_CHECKING, Any, Dict, List

if TYPE_CHECKING:  # Python 3.6 lacks TypedDict.
    from typing import TypedDict

    class Wait(TypedDict, total=False):
        """It lies in a label of a service whose slots start one by one. Releases before 2.0 had it for each wait."""

        waits: Dict[str, List[str]]  # the id and the host name of each slot's node
        replicas: List[int]  # the owner's number of replicas, and the one that is in force

    class Watched(TypedDict, total=False):
        """What a drain knows about one service."""

        name: str
        hosts: List[str]  # the drained hosts on which it ran
        ran: int  # its healthy tasks before the drain
        ill: List[str]  # the slots that were empty or kept failing before the drain
        gap: int  # the replicas that had not even a slot then
        down: float  # when it lost its last task
        closed: List[str]  # the ways that were tried in vain
        changed: bool  # A temporary change is under way.
        changes: int  # how often it was changed
        seen: List[Any]  # the ids of its healthy tasks, and since when they have been the same
        waits: bool  # Its tasks wait for the node that has their data, or their image.
        taken: float  # when it last lacked a task that this drain had stopped
        ahead: bool  # Its tasks leave before the drain, which stops a service that waits.
        follows: bool  # It may need a service that waits, so its tasks may fail until the node is back.

    class Round(TypedDict):
        """A service whose tasks a rebalance is moving."""

        places: List[str]  # the nodes of its tasks before
        changed: bool  # A temporary change is under way.

    class State(TypedDict, total=False):
        began: float
        progress: float  # when a task has last moved
        warnings: List[Dict[str, Any]]
        stopped: Dict[
            str, float
        ]  # the tasks whose stop was asked for, and since when each has been seen running on, or 0
        tuning: bool  # The load balancers are being tuned between two calls.
        tuned: bool
        # Only a drain has these.
        services: Dict[str, Watched]  # by id
        slots: Dict[str, List[str]]  # the slots that each host held before
        count: int  # the healthy tasks that are left on the hosts
        steered: Dict[
            str, List[str]
        ]  # While nodes are paused for new tasks, the ids of the earlier tasks, by the id of their service.
        # Only the wait after a batch has these.
        led: Dict[str, int]  # how often each service was led to its data, by id
        revived: List[
            List[Any]
        ]  # the id of each service that was given another try, and whether others were still starting
        # Only a rebalance has these.
        planned: Dict[str, int]  # the moves that each service has left, by id
        round: Dict[str, Round]  # by id
        moved: Dict[str, int]  # the number of moved tasks, by the name of their service
        given_up: List[str]  # the names of the services that do not spread
        findings: List[Dict[str, Any]]

else:
    Wait = Watched = Round = State = dict
