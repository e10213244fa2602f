"""The stand-in's describe.yml and adopt.yml. Machines are found by their address in cluster.json (README.md)."""

import os

from ansible_double import SERVICE_VERSIONS


class AdoptionMixin:
    def swarm_members(self):
        listed = [
            {
                "id": node["services"]["swarm"],
                "host_name": node.get("host_name", name),
                "addr": node.get("listed_addr", node["addr"]),
                "role": node["role"],
                "availability": node.get("availability", "active"),
                "state": "down" if name in self.orders.down else "ready",
                "leader": [name] == self.cluster.managers("swarm")[:1],
                "labels": node.get("labels", {}),
                "engine_version": SERVICE_VERSIONS["swarm"],
            }
            for name, node in self.cluster.having("swarm").items()
        ]
        return listed + self.cluster.state.get("stale", [])

    def description(self, name, node):
        is_manager, services = node["role"] == "manager", node["services"]
        swarm = {"state": "inactive", "manager": False}
        if "swarm" in services:
            swarm = {
                "state": "active",
                "cluster_id": "swarm1",
                "node_id": services["swarm"],
                "manager": is_manager,
                "managers": [self.cluster.state["nodes"][one]["addr"] for one in self.cluster.managers("swarm")],
                "members": self.swarm_members() if is_manager else [],
            }
        report = {
            "v": 1,
            "host_name": node.get("host_name", name),
            "swarm": swarm,
            "found": list(services),
            "vars": {},
            "term": self.gates.term_to_beat(name),
            "versions": {service: SERVICE_VERSIONS.get(service, "1") for service in services},
            "cluster_vars": {"etcd_provider": "clusterctl" if "etcd" in services else "none"} if is_manager else {},
        }
        return dict(report, **node.get("described", {}))

    def describe(self):
        self.events.play("Describe", self.targets)
        self.events.task("Begin", action="clusterctl_node")
        self.wait("base")
        machines = {node["addr"]: (name, node) for name, node in self.cluster.state["nodes"].items()}
        for host in self.targets:
            addr = self.var(host, "ansible_host")
            name, node = machines.get(addr, (None, None))
            if node is None or name in self.orders.down:
                why = self.orders.unreachable.get(name) or f"connect to host {addr} port 22: No route to host"
                self.events.result(host, "unreachable", msg="Failed to connect to the host via ssh: " + why)
                continue
            if "host_key" in node:  # This is what ssh does with a key that is not pinned.
                with open(
                    os.path.join(os.path.dirname(self.given.inventory_file), "known_hosts"), "a", encoding="ascii"
                ) as known:
                    known.write(f"{self.var(host, 'clusterctl_node_id')} {node['host_key']}\n")
            self.events.result(host)
            hardware = {
                "v": 1,
                "serial": "S-" + name,
                "cpus": 4,
                "memory_mb": 16384,
                "host_name": node.get("host_name", name),
            }
            self.events.fact(host, "clusterctl_hardware", dict(hardware, **self.orders.hardware.get(name, {})))
            self.events.fact(host, "clusterctl_report", self.description(name, node))

    def confirm_member(self, host):
        there = self.cluster.state["nodes"].get(host, {"services": {}})["services"].get("swarm")
        if (
            there != self.var(host, "clusterctl_recorded").get("swarm")
            or self.var(host, "clusterctl_adopt_cluster_id") != "swarm1"
        ):
            raise ValueError("it is no longer the member that was described")
        return True

    def adopt(self):
        self.events.play("Adopt", self.targets)
        self.service_task(self.begin(self.targets), "base", "adopt", self.confirm_member)
