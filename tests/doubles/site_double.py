"""The stand-in's playbooks for a site's steps and for a release."""

import os
import sys


def load_site_steps():
    """Every file loads, unless the stand-in's folder has the file real-syntax-check."""
    if os.path.exists(os.path.join(os.environ.get("CLUSTERCTL_DOUBLE_DIR", ""), "real-syntax-check")):
        os.execvp("ansible-playbook", ["ansible-playbook", *sys.argv[1:]])
    return 0


def site_steps(playbook):
    """Orders take the name of the step in place of a service."""
    playbook.events.play("Site steps", playbook.targets)
    playbook.service_task(playbook.targets, playbook.given.vars["clusterctl_site_step"], "", lambda host: True)


def check_release(playbook):
    playbook.events.play("Check the release", playbook.targets)
    playbook.service_task(playbook.begin(playbook.targets), "base", "check", lambda host: False)


def release_node(playbook):
    playbook.events.play("Release the node", playbook.targets)
    hosts = playbook.begin(playbook.targets)
    playbook.service_task(hosts, "base", "release", lambda host: True)
    for host in playbook.alive(hosts):
        playbook.events.fact(host, "clusterctl_report", {"v": 1})
