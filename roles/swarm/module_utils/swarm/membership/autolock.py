"""Autolock: with it, a manager whose engine has restarted stays out of the swarm until it is given the unlock key."""

import hmac

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_swarm import Swarm, has_autolock

HINT = "set the variable swarm_unlock_key to the key that `docker swarm unlock-key -q` prints on an unlocked manager"
# The engine answers an unlock only when the swarm has a leader, which may need other managers to be unlocked first.
UNLOCK_SECONDS = 20


def restart_problem(engine: Any, key: str, name: str) -> Dict[str, Any]:
    """Returns why the manager `name` would not come back from a restart, or {}. `engine` is that of any manager of its
    swarm.
    """
    try:
        swarm = engine.info().get("Swarm") or {}
        locked = swarm.get("LocalNodeState") == "locked"
        autolock = has_autolock(swarm)
        if key and (
            not autolock or hmac.compare_digest(key.encode(), engine.get("/swarm/unlockkey")["UnlockKey"].encode())
        ):
            return {}
    except EngineError:
        return {}  # A broken engine has to be repaired first.
    if not locked and not autolock:
        return {}
    state = (
        "%s is locked" % name
        if locked
        else "the swarm has autolock on, so %s would come back locked from a restart of its engine" % name
    )
    return {
        "service": "swarm",
        "code": "autolock",
        "locked": locked,
        "hint": HINT,
        "message": "%s, and swarm_unlock_key is %s" % (state, "not the current key" if key else "not set"),
    }


class Lock(Swarm):
    def before_restart(self) -> Dict[str, Any]:
        return {"problem": restart_problem(self.engine, self.params["unlock_key"].strip(), self.params["name"])}

    def unlock(self) -> Dict[str, Any]:
        try:
            self.engine.info(self.params["wait"])
        except EngineError:
            return {}  # The door verify reports this.
        if self.status_now()["state"] != "locked":
            return {}
        keys = self.params["unlock_key"].split() + self.params.get("former_keys", "").split()
        if not keys:
            raise Problem("the manager is locked (autolock); " + HINT, "autolock")
        if not self.check:
            self.try_keys(keys)
        self.changes.append("unlocked the manager")
        return {}

    def try_keys(self, keys: List[str]) -> None:
        """A manager that was off during a rotation is still locked with a former key."""
        errors = []
        for key in keys:
            try:
                self.engine.post("/swarm/unlock", {"UnlockKey": key}, timeout=UNLOCK_SECONDS)
                return
            except EngineError as error:
                if not error.status and self.status_now()["state"] in ("pending", "active"):
                    return
                errors.append(error)
        raise Problem("swarm_unlock_key does not unlock this manager (%s); %s" % (errors[0], HINT), "autolock")
