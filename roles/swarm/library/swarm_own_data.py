#!/usr/bin/python
"""Reads a manager's own copy of the swarm's data, and changes nothing."""

DOCUMENTATION = r"""
module: swarm_own_data
short_description: Compare a manager's files with what the leader lists
options:
  wait: {description: Seconds that the manager gets to catch up with the leader., type: int, default: 0}
  socket: {description: The engine's socket., type: path, default: /var/run/docker.sock}
author: [clusterctl]
"""

RETURN = r"""
fault: {description: "empty, or C({message, cause?}), or C({unread}) with the reason why nothing is known", type: dict,
  returned: always}
snapshot_bytes: {description: "the size of the newest snapshot, or 0", type: int, returned: always}
"""

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.swarm.base.engine_folder import SwarmFolder
from ansible.module_utils.swarm.raft.own_data import OwnData


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "wait": {"type": "int", "default": 0},
            "socket": {"type": "path", "default": "/var/run/docker.sock"},
        },
        supports_check_mode=True,
    )
    engine = Engine(module.params["socket"])
    try:
        folder = SwarmFolder(engine.info()["DockerRootDir"])
    except EngineError as error:
        module.exit_json(changed=False, fault={"unread": str(error)}, snapshot_bytes=0)
    module.exit_json(
        changed=False,
        fault=OwnData(engine, folder).fault(module.params["wait"]),
        snapshot_bytes=folder.snapshot_bytes(),
    )


if __name__ == "__main__":
    main()
