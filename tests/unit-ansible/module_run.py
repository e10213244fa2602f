"""Runs a module of ours as Ansible does, without its packing."""

import json
import subprocess

import ansible.module_utils

LOADER = """
import ansible.module_utils, runpy, sys
ansible.module_utils.__path__ += sys.argv[2:]
path, sys.argv = sys.argv[1], ['']
runpy.run_path(path, run_name='__main__')
"""


def run_module(path, **arguments):
    """What the module returns."""
    done = subprocess.run(
        ["/usr/bin/python3", "-c", LOADER, str(path), *ansible.module_utils.__path__[1:]],
        stdout=subprocess.PIPE,
        text=True,
        input=json.dumps({"ANSIBLE_MODULE_ARGS": arguments}),
    )
    return json.loads(done.stdout)
