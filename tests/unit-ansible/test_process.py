"""Every module runs with the usual umask and in English, whatever the login set."""

import os
import pathlib
import subprocess
import sys

import ansible.module_utils
import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
MODULES = sorted([*TOP.glob("playbooks/plugins/modules/*.py"), *TOP.glob("roles/*/library/*.py")])
IMPORT_THEN_START_A_SHELL = """
import os, runpy, sys, ansible.module_utils
ansible.module_utils.__path__ += sys.argv[2:]
runpy.run_path(sys.argv[1])
os.system('echo "$(umask) $LC_ALL ${LANGUAGE-unset}"')
"""


@pytest.mark.parametrize("module", MODULES, ids=lambda path: path.stem)
def test_programs_started_by_a_module_inherit_neither_umask_nor_language(module):
    login = dict(os.environ, LANGUAGE="de_DE:de", LC_ALL="de_DE.UTF-8")
    command = [sys.executable, "-B", "-c", IMPORT_THEN_START_A_SHELL, module, *ansible.module_utils.__path__]
    done = subprocess.run(command, env=login, umask=0o077, stdout=subprocess.PIPE, text=True, check=True)
    assert done.stdout == "0022 C.UTF-8 unset\n"
