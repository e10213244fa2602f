"""The quick look at the virtual address.

It is judged by the code of verify and by the settings that the node was set up with.
"""

from ansible.module_utils.look_node import Fact, Node, fact, is_at_rest, stamp_of
from ansible.module_utils.ucarp_network import Finding
from ansible.module_utils.ucarp_providers import CONFIG, applied
from ansible.module_utils.ucarp_verify import UNITS, address_problem, package_version

FILES = (
    "/etc/clusterctl-ucarp/*",
    "/usr/local/lib/clusterctl-ucarp/vip*",
    "/etc/systemd/system/clusterctl-ucarp*.service",
)
DEFAULTS = {"ucarp_listen": 1.5}
PATIENCE = 10  # Nobody answers for about 3 s while the address moves.


def look(node: Node) -> Fact:
    settings = applied()
    if not settings.get("vip"):
        return fact("the virtual address is not set up by clusterctl on this node (%s is missing)" % CONFIG, "stopped")
    provider = settings["provider"]
    version = node.remembered(
        "ucarp", (provider, stamp_of([settings.get(provider, "")])), lambda: package_version(node, provider)
    )
    found = {"endpoint": settings["vip"], "version": version}
    states = {name: node.unit(name) for name in UNITS}
    try:
        wrong = address_problem(
            node, dict(settings, listen=min(node.variables(DEFAULTS)["ucarp_listen"], 9)), states, found
        )
    except Finding as finding:
        wrong = str(finding)
    except OSError as error:
        wrong = "nobody can be asked for the address: %s" % error.strerror
    return fact(wrong, found.pop("cause", ""), 0 if any(map(is_at_rest, states.values())) else PATIENCE, **found)
