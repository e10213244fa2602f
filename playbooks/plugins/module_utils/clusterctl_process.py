"""Gives a module, and every program that it starts, the same umask and language on every host.

Importing this file does it. Every module imports it, most of them through clusterctl_problem.
"""

import os

# With a strict umask from sudoers or login.defs, services could not enter the folders that modules and packages create
# for them.
INHERITED_UMASK = os.umask(0o022)

# Modules and hints match the English messages of programs. gettext prefers LANGUAGE even to LC_ALL.
os.environ.pop("LANGUAGE", None)
os.environ["LC_ALL"] = "C.UTF-8"
