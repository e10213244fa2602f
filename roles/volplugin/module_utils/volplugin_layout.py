"""The files and units that make up volplugin on a node."""

from typing import Any, Dict, List, Sequence

from ansible.module_utils.clusterctl_network import as_address
from ansible.module_utils.volplugin_driver import socket_of
from ansible.module_utils.volplugin_names import (
    APISERVER,
    CONFIG,
    DATA,
    DRIVER,
    ETCD,
    FIREWALL,
    FIREWALL_WATCH,
    HELPERS,
    HOME,
    SUPERVISOR,
    SYSTEMD,
)
from ansible.module_utils.volplugin_networks import firewall_rules
from ansible.module_utils.volplugin_supervisor import LABEL

HEADER = "# Written by clusterctl, role volplugin: changes are undone."

# Rules are lost with a reboot. Neither the store nor containers start before they are back.
FIREWALL_UNIT = (
    HEADER
    + """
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
"""
    % (ETCD, APISERVER, HOME, HOME, ETCD)
)

FIREWALL_WATCH_UNIT = (
    HEADER
    + """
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
"""
    % (FIREWALL, HOME)
)

DAEMON_UNIT = (
    HEADER
    + """
[Unit]
Description=%s
%s
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
ExecStart=%s
%sRestart=always
RestartSec=2

[Install]
WantedBy=multi-user.target
"""
)

# The watchdog strikes before the lease ends.
SUPERVISOR_SERVICE = "KillMode=mixed\nTimeoutStopSec=5\nWatchdogSec=15\nWatchdogSignal=SIGKILL\n"

# The engine starts when the socket is there, or after 15 s. It would wait for a driver that has left its socket behind.
DRIVER_SERVICE = """ExecStartPost=-/usr/bin/timeout 15 /bin/sh -c "until [ -S %(socket)s ]; do sleep 0.1; done"
ExecStopPost=/bin/rm -f %(socket)s
RuntimeDirectory=clusterctl-volplugin
RuntimeDirectoryMode=0700
"""


def file(path: str, content: str, mode: str = "0644", restart: bool = True) -> Dict[str, Any]:
    return {
        "path": path,
        "content": content,
        "mode": mode,
        "owner": "root",
        "group": "root",
        "in_place": False,
        "restart": restart,
    }


def unit(name: str, restart: bool = True) -> Dict[str, Any]:
    return {"name": name, "state": "started", "enabled": True, "restart": restart}


def parts(
    files: Sequence[Dict[str, Any]] = (),
    units: Sequence[Dict[str, Any]] = (),
    absent: Sequence[str] = (),
    release: str = "",
) -> Dict[str, Any]:
    """The arguments of Parts. Another `release` restarts the units, too."""
    return {
        "files": list(files),
        "units": list(units),
        "absent": list(absent),
        "directories": [],
        "blocks": [],
        "inputs": {"release": release},
        "settle": 1.0,
    }


def link(address: str, port: int) -> str:
    """Address of a member of the store, for volplugin's programs."""
    return "http://%s:%d" % ("[%s]" % address if as_address(address) and ":" in address else address, port)


def folders(store_group: int) -> Dict[str, Any]:
    """The directories of programs, configuration and data."""
    rows = ((HOME, "0755", 0), (CONFIG, "0750", store_group), (DATA, "0711", 0))
    return dict(
        parts(),
        directories=[{"path": path, "mode": mode, "owner": "root", "group": str(group)} for path, mode, group in rows],
    )


def firewall(settings: Dict[str, Any]) -> Dict[str, Any]:
    """The rules are loaded by the program when they change: a restart of the unit would stop the store, which
    needs it.
    """
    rules = firewall_rules(settings["networks"], [settings["etcd_port"], settings["peer_port"], settings["api_port"]])
    files = [file("%s/rules.v%d" % (CONFIG, version), text) for version, text in sorted(rules.items())]
    files += [file(HOME + "/firewall", settings["firewall"], "0755"), file(SYSTEMD + FIREWALL, FIREWALL_UNIT)]
    if not settings.get("firewall_watch"):
        return parts(files, [unit(FIREWALL, restart=False)])
    files += [
        file(HOME + "/firewall-watch", settings["firewall_watch"], "0755"),
        file(SYSTEMD + FIREWALL_WATCH, FIREWALL_WATCH_UNIT),
    ]
    return parts(files, [unit(FIREWALL, restart=False), unit(FIREWALL_WATCH)])


def driver_command(settings: Dict[str, Any], servers: List[str]) -> str:
    return "%s/volplugin %s --host-label %s --plugin-name %s" % (
        HOME,
        " ".join("--etcd " + server for server in servers),
        settings["name"],
        settings["plugin_name"],
    )


def daemons(settings: Dict[str, Any], servers: List[str], release: str) -> Dict[str, Dict[str, Any]]:
    """{unit: its parts} of volplugin's own programs. `servers`: members of the store that the driver asks."""
    here, python = "--etcd " + link("127.0.0.1", settings["etcd_port"]), '"%s" -I' % settings["python"].replace(
        "%", "%%"
    )
    apiserver = "%s/apiserver %s --listen :%d" % (HOME, here, settings["api_port"])
    supervisor = "%s %s %s %d %s/volsupervisor %s --host-label %s" % (
        python,
        HELPERS[SUPERVISOR],
        settings["name"],
        settings["etcd_port"],
        HOME,
        here,
        LABEL + settings["name"],
    )
    driver = "%s %s %s %s" % (python, HELPERS[DRIVER], settings["plugin_name"], driver_command(settings, servers))
    after_store = "After=network-online.target " + ETCD
    texts = {
        APISERVER: DAEMON_UNIT % ("Interface of volplugin", after_store, apiserver, ""),
        SUPERVISOR: DAEMON_UNIT % ("Snapshots of volplugin", after_store, supervisor, SUPERVISOR_SERVICE),
        DRIVER: DAEMON_UNIT
        % (
            "Volume driver of volplugin",
            after_store + "\nBefore=docker.service",
            driver,
            DRIVER_SERVICE % {"socket": socket_of(settings["plugin_name"])},
        ),
    }
    helpers = {
        SUPERVISOR: [file(HELPERS[SUPERVISOR], settings["supervise"])],
        DRIVER: [file(HELPERS[DRIVER], settings["start_driver"], restart=False)],
    }
    return dict(
        (name, parts([file(SYSTEMD + name, text)] + helpers.get(name, []), [unit(name)], release=release))
        for name, text in texts.items()
    )


def stopped(name: str) -> Dict[str, Any]:
    return {"name": name, "state": "stopped", "enabled": False, "restart": False}


def without(name: str) -> Dict[str, Any]:
    """A daemon that the node does not have any more."""
    return parts(units=[stopped(name)], absent=[SYSTEMD + name] + ([HELPERS[name]] if name in HELPERS else []))
