"""What the stand-in's check finds when it compares. Its nodes have no files, so it compares each service's variables."""

import json
import zlib


def digest_of_variables(playbook, host, service):
    variables = {**playbook.given.vars, **playbook.given.hosts.get(host, {})}
    longer = tuple(other for other in variables["clusterctl_services"] if other.startswith(service + "_"))
    own = {
        name: value
        for name, value in variables.items()
        if name.startswith(service + "_") and not name.startswith(longer)
    }
    return zlib.crc32(json.dumps(own, sort_keys=True).encode())


def note_variables(playbook, host, service):
    def note(nodes):
        if host in nodes:
            nodes[host].setdefault("variables", {})[service] = digest_of_variables(playbook, host, service)

    playbook.cluster.change(note)


def differences(playbook, host):
    """The orders are up-to-date, differs:HOST:SERVICE:TEXT and reloads:HOST:SERVICE."""
    if any(map(playbook.orders.has, ("up-to-date", "differs", "reloads"))):
        return [
            {"service": words[1], "message": ":".join(words[2:])}
            for words in playbook.orders.all("differs")
            if words[0] == host
        ] + [
            {"service": words[1], "message": "to do: reload it", "reload": True}
            for words in playbook.orders.all("reloads")
            if words[0] == host
        ]
    noted = playbook.cluster.state["nodes"].get(host, {}).get("variables", {})
    return [
        {"service": service, "message": "wrote its configuration"}
        for service in playbook.services(host)
        if service == "base" or (service in noted and noted[service] != digest_of_variables(playbook, host, service))
    ]
