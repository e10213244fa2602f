"""The stand-in's playbooks of a restore end the old memberships and start the services on the first new manager."""

import os

from ansible_double import QUORUM_SERVICES


def restore(playbook):
    playbook.events.play("Restore", playbook.targets)
    cluster = playbook.cluster

    def start(host, service):
        if not os.path.isdir(os.path.join(playbook.var(host, "clusterctl_backup_dir", "/nowhere"), service)):
            raise ValueError("the backup holds no data of " + service)
        return cluster.join(host, playbook.var(host, "ansible_host", host), "manager", service)

    for host in playbook.begin(playbook.targets):
        for service in [name for name in playbook.services(host) if name in QUORUM_SERVICES]:
            playbook.service_task([host], service, "restore", lambda host, service=service: start(host, service))
        for member in playbook.var(host, "clusterctl_lost", []) if playbook.alive([host]) else []:
            cluster.change(lambda nodes, name=member["name"]: nodes.pop(name, None))


def redirect(playbook):
    playbook.events.play("Redirect", playbook.targets)

    def keep_volumes(host):
        if [host] in playbook.orders.all("not-kept"):
            raise ValueError("the anonymous volumes of queue cannot be kept through a restart: no space left")
        return False

    playbook.service_task(playbook.begin(playbook.targets, True), "swarm", "redirect", keep_volumes)


def reconnect(playbook):
    playbook.events.play("Reconnect", playbook.targets)
    playbook.service_task(playbook.begin(playbook.targets), "swarm", "reconnect", lambda _: False)


def reinstall(playbook):
    """A recovery has the survivor's data, and a restore needs the backup's."""
    playbook.events.play("Reinstall", playbook.targets)

    def load(host, service):
        folder = os.path.join(playbook.var(host, "clusterctl_backup_dir", "/nowhere"), service)
        if not os.path.isdir(folder) and not playbook.var(host, "clusterctl_recovers", False):
            raise ValueError("the backup holds no data of " + service)
        return True

    for host in playbook.begin(playbook.targets):
        for service in playbook.services(host):
            playbook.service_task([host], service, "reinstall", lambda host, service=service: load(host, service))


def repair(playbook):
    playbook.events.play("Repair", playbook.targets)
    for host in playbook.begin(playbook.targets):
        for service in playbook.services(host):
            playbook.service_task([host], service, "repair", lambda _: False)
