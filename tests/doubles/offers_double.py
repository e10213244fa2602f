"""The stand-in's answer to whether a node's repositories have the version of an upgrade."""


def survey_offers(playbook, host):
    upgrade = playbook.given.vars.get("clusterctl_upgrade", {})
    for service, *versions in playbook.orders.all("offered") if host in upgrade.get("nodes", []) else []:
        if service == upgrade["service"]:
            lacks = not any(version.startswith(upgrade["version"]) for version in versions)
            playbook.events.fact(host, "clusterctl_offers", {"lacks": lacks, "versions": versions if lacks else []})
