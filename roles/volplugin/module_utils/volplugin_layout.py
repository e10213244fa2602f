"""Where everything of volplugin is on a node, and the files and units that make it up."""

from typing import Any, Dict, List, Sequence

from ansible.module_utils.clusterctl_network import as_address
from ansible.module_utils.volplugin_networks import firewall_rules

HOME = "/usr/local/lib/clusterctl-volplugin"
CONFIG = "/etc/clusterctl-volplugin"
DATA = "/var/lib/clusterctl-volplugin"
SYSTEMD = "/etc/systemd/system/"

FIREWALL = "clusterctl-volplugin-firewall.service"
FIREWALL_WATCH = "clusterctl-volplugin-firewall-watch.service"
ETCD = "clusterctl-volplugin-etcd.service"
APISERVER = "clusterctl-volplugin-apiserver.service"
SUPERVISOR = "clusterctl-volplugin-supervisor.service"
DRIVER = "clusterctl-volplugin.service"

HEADER = "# Written by clusterctl, role volplugin: changes are undone."

# Rules are lost with a reboot. Neither the store nor containers start before they are back.
FIREWALL_UNIT = HEADER + """
[Unit]
Description=Closes the ports of volplugin's store to strangers
After=nftables.service netfilter-persistent.service firewalld.service ufw.service
Before=docker.service %s %s

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=%s/firewall up
ExecStop=%s/firewall down

[Install]
WantedBy=multi-user.target
RequiredBy=%s
""" % (ETCD, APISERVER, HOME, HOME, ETCD)

FIREWALL_WATCH_UNIT = HEADER + """
[Unit]
Description=Closes the ports of volplugin's store again after firewalld has emptied iptables
After=%s dbus.service
StartLimitIntervalSec=0

[Service]
ExecStart=%s/firewall-watch
Restart=always
RestartSec=2

[Install]
WantedBy=multi-user.target
""" % (FIREWALL, HOME)

DAEMON_UNIT = HEADER + """
[Unit]
Description=%s
%s
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
ExecStart=%s/%s
%sRestart=always
RestartSec=2

[Install]
WantedBy=multi-user.target
"""


def file(path: str, content: str, mode: str = "0644", restart: bool = True) -> Dict[str, Any]:
    return {"path": path, "content": content, "mode": mode, "owner": "root", "group": "root", "in_place": False, "restart": restart}


def unit(name: str, restart: bool = True) -> Dict[str, Any]:
    return {"name": name, "state": "started", "enabled": True, "restart": restart}


def parts(files: Sequence[Dict[str, Any]] = (), units: Sequence[Dict[str, Any]] = (), absent: Sequence[str] = (), release: str = "") -> Dict[str, Any]:
    """The arguments of Parts. Another `release` restarts the units, too."""
    return {"files": list(files), "units": list(units), "absent": list(absent), "directories": [], "blocks": [], "inputs": {"release": release}, "settle": 1.0}


def link(address: str, port: int) -> str:
    """Address of a member of the store, for volplugin's programs."""
    return "http://%s:%d" % ("[%s]" % address if as_address(address) and ":" in address else address, port)


def socket_of(plugin_name: str) -> str:
    """The place where the engine looks for a volume driver."""
    return "/run/docker/plugins/%s.sock" % plugin_name


def folders(store_group: int) -> Dict[str, Any]:
    """The directories of programs, configuration and data."""
    rows = ((HOME, "0755", 0), (CONFIG, "0750", store_group), (DATA, "0711", 0))
    return dict(parts(), directories=[{"path": path, "mode": mode, "owner": "root", "group": str(group)} for path, mode, group in rows])


def firewall(settings: Dict[str, Any]) -> Dict[str, Any]:
    """The rules are loaded by the program when they change: a restart of the unit would stop the store, which needs it."""
    rules = firewall_rules(settings["networks"], [settings["etcd_port"], settings["peer_port"], settings["api_port"]])
    files = [file("%s/rules.v%d" % (CONFIG, version), text) for version, text in sorted(rules.items())]
    files += [file(HOME + "/firewall", settings["firewall"], "0755"), file(SYSTEMD + FIREWALL, FIREWALL_UNIT)]
    if not settings.get("firewall_watch"):
        return parts(files, [unit(FIREWALL, restart=False)])
    files += [file(HOME + "/firewall-watch", settings["firewall_watch"], "0755"), file(SYSTEMD + FIREWALL_WATCH, FIREWALL_WATCH_UNIT)]
    return parts(files, [unit(FIREWALL, restart=False), unit(FIREWALL_WATCH)])


def daemons(settings: Dict[str, Any], servers: List[str], release: str) -> Dict[str, Dict[str, Any]]:
    """{unit: its parts} of volplugin's own programs. `servers`: members of the store that the driver asks."""
    here = "--etcd " + link("127.0.0.1", settings["etcd_port"])
    label = "--host-label " + settings["name"]
    driver = "volplugin %s %s --plugin-name %s" % (" ".join("--etcd " + server for server in servers), label, settings["plugin_name"])
    after_store = "After=network-online.target " + ETCD
    texts = {
        APISERVER: DAEMON_UNIT % ("Interface of volplugin", after_store, HOME, "apiserver %s --listen :%d" % (here, settings["api_port"]), ""),
        SUPERVISOR: DAEMON_UNIT % ("Snapshots of volplugin", after_store, HOME, "volsupervisor %s %s" % (here, label), ""),
        # The engine asks the driver as soon as it starts containers that have volumes of it, and waits for one that left its socket behind.
        DRIVER: DAEMON_UNIT % ("Volume driver of volplugin", "After=network-online.target\nBefore=docker.service", HOME, driver,
                               "ExecStopPost=/bin/rm -f %s\n" % socket_of(settings["plugin_name"])),
    }
    return dict((name, parts([file(SYSTEMD + name, text)], [unit(name)], release=release)) for name, text in texts.items())


def without(name: str) -> Dict[str, Any]:
    """A daemon that the node does not have any more."""
    return parts(units=[{"name": name, "state": "stopped", "enabled": False, "restart": False}], absent=[SYSTEMD + name])
