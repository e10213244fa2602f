#!/usr/bin/python
"""Lay down everything a service needs on a node, and run its units, in one module run."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: clusterctl_unit
short_description: Files, directories, text blocks and systemd units of one service in one step
description:
  - In this order it stops units, removes what must be absent, makes directories, writes files and blocks, and enables and starts units.
  - A unit is restarted when what it was started with differs from what is on disk now. That is decided from recorded state
    (C(/var/lib/clusterctl-node/units/<unit>.json)), not from notifications, so a run that dies between writing and
    restarting is finished by the next one.
options:
  directories:
    description: Directories that must exist. Owner and group default to root, mode to 0755. They never cause a restart.
    type: list
    elements: dict
    default: []
    suboptions: {path: {type: path, required: true}, mode: {type: str, default: "0755"}, owner: {type: str, default: root}, group: {type: str, default: root}}
  files:
    description:
      - Whole files. They are replaced by a rename, or written in place where O(files[].in_place) is set.
      - O(files[].restart) says that started units depend on the file.
      - A new text of the file does not restart the units in O(files[].spares), unless they were started with another text than the present one.
      - A file is left as it is when the regular expression O(files[].accepts) describes all of its text.
    type: list
    elements: dict
    default: []
    suboptions:
      path: {type: path, required: true}
      content: {type: str, required: true}
      mode: {type: str, default: "0644"}
      owner: {type: str, default: root}
      group: {type: str, default: root}
      in_place: {type: bool, default: false}
      restart: {type: bool, default: true}
      spares: {type: list, elements: str}
      accepts: {type: str}
  blocks:
    description:
      - One marked block of text in somebody else's file, rewritten in place (a bind-mounted file works). Empty content removes it.
      - A block that has all lines of C(enough) is taken as it is.
    type: list
    elements: dict
    default: []
    suboptions: {path: {type: path, required: true}, name: {type: str, required: true}, content: {type: str, default: ""}, enough: {type: list, elements: str}}
  absent:
    description:
      - Files or trees that must not exist. A mount point is emptied and kept. Mounts below it are unmounted first, never entered.
    type: list
    elements: path
    default: []
  units:
    description:
      - Units and their states. With state C(started) the unit is started, and restarted when its inputs changed.
      - Without O(units[].enabled) and O(units[].state) only a running unit is restarted when its inputs changed.
      - With C(program) a newer program on disk asks for a restart, too. Not for scripts, whose program is the interpreter.
    type: list
    elements: dict
    default: []
    suboptions:
      name: {type: str, required: true}
      state: {type: str, choices: [started, stopped]}
      enabled: {type: bool}
      restart: {type: bool, default: true}
      program: {type: bool, default: false}
  inputs:
    description: Further values a restart depends on, for example a version.
    type: dict
    default: {}
  settle:
    description: Seconds a unit that does not report its own readiness must stay active after it was started.
    type: float
    default: 1.0
  reload:
    description: If false, systemd is reloaded only when it lacks the current file of one of the units. The caller has to reload it later.
    type: bool
    default: true
author: [clusterctl]
"""

EXAMPLES = r"""
- name: Configure and run the service
  clusterctl_unit:
    directories:
      - {path: /etc/demo, mode: "0700"}
    files:
      - {path: /etc/demo/demo.conf, content: "{{ demo_config | to_nice_json }}", mode: "0600"}
      - {path: /etc/systemd/system/demo.service.d/clusterctl.conf, content: "{{ lookup('template', 'dropin.j2') }}"}
    units:
      - {name: demo.service, state: started, enabled: true}

- name: Take it away again
  clusterctl_unit:
    units:
      - {name: demo.service, state: stopped, enabled: false}
    absent: [/etc/demo, /etc/systemd/system/demo.service.d/clusterctl.conf, /var/lib/demo]
"""

RETURN = r"""
changes: {description: what was done, type: list, elements: str, returned: always}
restarted: {description: units restarted, type: list, elements: str, returned: always}
started: {description: units started, type: list, elements: str, returned: always}
units: {description: state of each unit at the end, type: dict, returned: always}
"""
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.clusterctl_parts import PART_ARGUMENTS, Parts
from ansible.module_utils.clusterctl_problem import Problem, in_words


def main():
    module = AnsibleModule(argument_spec=PART_ARGUMENTS, supports_check_mode=True)
    parts = Parts(module, module.params)
    units = parts.units
    try:
        parts.converge()
        state = {}
        for unit in module.params["units"]:
            now = units.show(unit["name"])
            state[unit["name"]] = {"active": now.get("ActiveState"), "enabled": now.get("UnitFileState"), "sub": now.get("SubState")}
    except (Problem, OSError) as error:
        module.fail_json(msg=in_words(error), changes=parts.changes)
    module.exit_json(changed=bool(parts.changes), changes=parts.changes, restarted=units.restarted, started=units.started, units=state)


if __name__ == "__main__":
    main()
