"""The program that both nodes run during a copy. clusterctl_volumes/program.py packs it with what it imports."""

import sys

from typing import Callable, Dict

from ansible.module_utils.clusterctl_problem import Problem, in_words
from ansible.module_utils.swarm.copying.control_folder import CopyFolder
from ansible.module_utils.swarm.copying.receiver import receive
from ansible.module_utils.swarm.copying.sender import guard, serve

PARTS: Dict[str, Callable[..., None]] = {"receive": receive, "guard": guard, "serve": serve}

if __name__ == "__main__":
    try:
        PARTS[sys.argv[1]](CopyFolder(sys.argv[2]), *sys.argv[3:])
    except (Problem, OSError) as error:
        sys.exit(in_words(error))
