"""The stand-in's backup.yml writes one file for each service and reports it."""

import os


def backup(playbook):
    playbook.events.play("Back up", playbook.targets)
    size = sum(int(words[0]) for words in playbook.orders.all("size"))
    for host in playbook.begin(playbook.targets):
        saved = {}
        for service in playbook.services(host):
            folder = os.path.join(playbook.var(host, "clusterctl_backup_dir"), service)
            os.makedirs(folder, exist_ok=True)
            # The file comes first, so that a run that fails or waits has plaintext on the disk.
            if not playbook.orders.has("lost-file"):
                with open(os.path.join(folder, "data"), "wb") as file:
                    file.write(f"the secrets of {service} on {host}\n".encode() + bytes(size))
            playbook.service_task([host], service, "backup", lambda _: False)
            saved[service] = {"version": playbook.cluster.fact(host, service, [], {})["version"], "files": ["data"]}
            if service == "swarm" and not playbook.var(host, "clusterctl_backup_cold", False):
                saved[service].update(
                    verified={"services": 2, "secrets": 1, "configs": 0, "networks": 1, "nodes": 4}, data_bytes=size
                )
        if playbook.alive([host]) and not playbook.orders.has("nofacts"):
            playbook.events.fact(host, "clusterctl_report", {"v": 1, "services": saved})
