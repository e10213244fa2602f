"""Loads our plugins by path: they are files, not an installed package."""

import importlib.machinery
import importlib.util
import pathlib

import ansible.module_utils
import pytest
from lazy_dicts import with_lazy_filters
from python_file import load

TOP = pathlib.Path(__file__).resolve().parents[2]
PLUGINS = TOP / "playbooks" / "plugins"
ROLE_FOLDERS = {"filter": "filter_plugins", "modules": "library"}


# Modules import their shared code as ansible.module_utils.<name>, where Ansible packs it.
ansible.module_utils.__path__ += [str(path) for path in [PLUGINS / "module_utils", TOP / "playbooks" / "look", *sorted(TOP.glob("roles/*/module_utils"))]]


@pytest.fixture(scope="session")
def top():
    return TOP


@pytest.fixture(scope="session")
def plugin():
    """Loads a plugin by its kind and name, whether it is shared or belongs to a role."""
    def find(kind, name):
        path, = [*PLUGINS.glob("%s/%s.py" % (kind, name)), *TOP.glob("roles/*/%s/%s.py" % (ROLE_FOLDERS[kind], name))]
        module = load(path, "%s_%s" % (kind, name))
        return with_lazy_filters(module) if kind == "filter" else module

    return find


@pytest.fixture(scope="session")
def role_filter():
    return lambda role: with_lazy_filters(load(TOP / "roles" / role / "filter_plugins" / (role + ".py"), "role_filter_" + role))


@pytest.fixture
def vip(top, monkeypatch):
    """The program that keeps the virtual address on a node."""
    loader = importlib.machinery.SourceFileLoader("vip", str(top / "roles" / "ucarp" / "files" / "vip"))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("vip", loader))
    monkeypatch.setattr("sys.dont_write_bytecode", True)  # nothing beside the role's files
    loader.exec_module(module)
    return module
