"""A cluster with UCP and a registry, in memory: what the vendor's tool does to it shows in containers, as in a real
one.
"""

import os
import shutil
import subprocess
import types

from ansible.module_utils import dtr_node
from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_registry import PARTS

SETTINGS = {
    "run_id": "run",
    "order": "job1",
    "recorded": "",
    "others": {},
    "node_address": "10.0.0.9",
    "manager": False,
    "managers": ["m1"],
    "may_install": True,
    "remove_last": False,
    "wipe": False,
    "controllers": ["10.0.0.1"],
    "ucp_port": 443,
    "ucp_version": "3.2.0",
    "ucp_authority": "BEGIN CERTIFICATE",
    "ucp_username": "admin",
    "ucp_password": "pw",
    "version": "2.7.1",
    "image": "",
    "pull": "missing",
    "image_username": "",
    "image_password": "",
    "options": [],
    "registry": "registry:443",
    "host": "registry",
    "authority": "BEGIN CERTIFICATE",
    "own_authority": False,
    "own_certificate": False,
    "http_port": 80,
    "https_port": 443,
    "data_port": 4789,
    "extra_packages": [],
    "storage": "local",
    "nfs_url": "",
    "volume": "",
    "volume_driver": "local",
    "storage_settings": "",
    "certificate_renew_days": 90,
    "certificate_min_days": 30,
    "wait": 1,
    "start_wait": 0,
    "verify_wait": 0,
    "volume_options": {},
    "policies": {},
    "force_minimums": True,
    "has_archives": False,
    "availability": "active",
}


class World:
    """`replicas` are {id: {node, version, healthy, counted}}. `orders` holds the commands of the tool, `faults`
    {command: text} makes them fail.
    """

    def __init__(self, nodes=("n1", "n2", "n3")):
        self.nodes, self.away, self.networks, self.without_engine = list(nodes), set(), set(), set()
        self.replicas, self.orders, self.faults, self.pending, self.stores = {}, [], {}, {}, []
        self.folders = {}  # of the volumes, by name

    def add_volume(self, name, folder):
        os.makedirs(folder, exist_ok=True)
        self.folders[name] = folder
        return {"Name": name, "Driver": "local", "Mountpoint": str(folder)}

    def delete_replica(self, number):
        del self.replicas[number]
        for name in [one for one in self.folders if one.startswith("dtr-") and one.endswith(number)]:
            shutil.rmtree(self.folders.pop(name))

    def add(self, number, node, **more):
        """A replica that works, unless `more` says something else."""
        self.networks.add("dtr-ol")
        self.replicas[number] = dict(
            {
                "node": node,
                "version": "2.7.1",
                "healthy": True,
                "counted": True,
                "parts": set(PARTS),
                "ports": (80, 443),
            },
            **more
        )

    def containers(self, node=None):
        """As an engine shows them, or UCP without a node."""
        found = []
        for number, replica in self.replicas.items():
            if replica["node"] in self.away or node not in (None, replica["node"]):
                continue
            for part in sorted(replica["parts"]):
                ports = [
                    {"PrivatePort": inside, "PublicPort": outside}
                    for inside, outside in zip((80, 443), replica["ports"])
                ]
                found.append(
                    {
                        "Id": part + number,
                        "Names": ["%s/%s-%s" % ("" if node else "/" + replica["node"], part, number)],
                        "Labels": {"com.docker.dtr.version": replica["version"]},
                        "State": replica.get("state", "running"),
                        "Ports": ports if part == "dtr-nginx" else [],
                    }
                )
        return found

    # ---- the vendor's tool --------------------------------------------------------------------

    def tool(self, version, words):
        """(exit code, fatal text)"""
        command, flags = words[0], dict(zip(words[1::2], words[2::2]))
        self.orders.append(command)
        fault = self.faults.pop(command, "")
        getattr(self, command)(version, flags, bool(fault))
        return (1, fault) if fault else (0, "")

    def install(self, version, flags, broken):
        self.add(
            "%012x" % (len(self.orders) + 10),
            flags["--ucp-node"],
            version=version,
            healthy=not broken,
            ports=(int(flags["--replica-http-port"]), int(flags["--replica-https-port"])),
        )

    def join(self, version, flags, broken):
        assert self.replicas[flags["--existing-replica-id"]]["healthy"]
        self.install(version, flags, broken)

    def reconfigure(self, _version, flags, _broken):
        mine = self.replicas[flags["--existing-replica-id"]]
        mine.update(
            parts=set(PARTS),
            healthy=True,
            ports=(int(flags["--replica-http-port"]), int(flags["--replica-https-port"])),
        )

    def upgrade(self, version, _flags, broken):
        for replica in list(self.replicas.values())[: 1 if broken else None]:
            replica["version"] = version

    def remove(self, _version, flags, broken):
        leaving = flags["--replica-ids"].split(",")
        assert flags["--existing-replica-id"] not in leaving
        for number in [] if broken else leaving:
            self.delete_replica(number)

    def destroy(self, _version, flags, broken):
        if not broken:
            self.delete_replica(flags["--replica-id"])

    # ---- stand-ins for what a node talks to ---------------------------------------------------

    def node(self, name, tmp_path, certificate="", members=(), **settings):
        """The Node of a module run on `name`."""
        params = {
            "settings": dict(SETTINGS, **settings),
            "certificate": certificate,
            "key": "PRIVATE KEY",
            "members": list(members),
        }
        module = types.SimpleNamespace(params=params, run_command=lambda words: (subprocess.call(words), "", ""))
        made = dtr_node.Node(module, note=str(tmp_path / (name + ".json")))
        made.engine = FakeEngine(self, name, tmp_path)
        return made

    def connect(self, monkeypatch):
        """Everything that asks a node of this world."""
        monkeypatch.setattr(dtr_node, "Ucp", lambda *_, **__: FakeUcp(self))
        monkeypatch.setattr(dtr_node, "Vendor", lambda _module, step, _run: FakeVendor(self, step))
        monkeypatch.setattr(dtr_node.Node, "web", lambda _node, replica: FakeWeb(self, replica.id))


class FakeEngine:
    """The engine of one node."""

    def __init__(self, world, name, folder=None):
        self.world, self.name, self.folder = world, name, folder

    def info(self):
        if self.name in self.world.without_engine:
            raise EngineError("the engine does not answer")
        return {"Name": self.name}

    def get(self, path, _query=None):
        if path.startswith("/containers/dtr-phase2"):
            raise EngineError("No such container", 404)
        volumes = [self.world.add_volume(*one) for one in self.world.folders.items()]
        return self.world.containers(self.name) if path.startswith("/containers") else {"Volumes": volumes}

    def post(self, path, body=None):
        """Makes a volume, or starts a container."""
        if path == "/volumes/create":
            return self.world.add_volume(body["Name"], self.folder / body["Name"])
        for replica in self.world.replicas.values():
            if path.endswith("/start") and replica["node"] == self.name:
                replica.update(state="running", healthy=True)
        return None

    def call(self, *_words, **_more):
        raise EngineError("No such container", 404)

    def delete(self, path, _query=None):
        if path.startswith("/volumes/"):
            shutil.rmtree(self.world.folders.pop(path.rpartition("/")[2]))
        for number in [number for number in self.world.replicas if number in path]:
            del self.world.replicas[number]


class FakeUcp:
    """A healthy controller."""

    url = "https://10.0.0.1"

    def __init__(self, world):
        self.world = world

    def ping(self):
        return {"healthy": True, "message": "", "version": "3.2.0"}

    def nodes(self):
        states = {name: "down" if name in self.world.away else "ready" for name in self.world.nodes}
        return [
            {
                "ID": name,
                "Description": {"Hostname": name},
                "Spec": {"Availability": "active"},
                "Status": {"State": state, "Addr": name},
            }
            for name, state in states.items()
        ]

    def containers(self, _filters):
        return self.world.containers()

    def call(self, method, path):
        """Knows networks only."""
        if method == "GET":
            return [{"Name": name} for name in self.world.networks]
        self.world.networks.discard(path.rpartition("/")[2])
        return None


class FakeVendor:
    """Runs the tool at once, or follows what is pending."""

    def __init__(self, world, step):
        self.world, self.step = world, step

    def pending(self):
        return self.step in self.world.pending

    def run(self, image, words, env=None, **_more):
        resumed = self.pending()
        if resumed:
            self.world.pending.pop(self.step)()
            return {"code": 0, "output": "", "fatal": "", "resumed": True}
        code, fatal = self.world.tool(image.rpartition(":")[2], words)
        certificate = (env or {}).get("DTR_CERT") or (env or {}).get("MSR_CERT")
        for replica in self.world.replicas.values() if certificate else []:
            replica["certificate"] = certificate
        return {"code": code, "output": "", "fatal": fatal, "resumed": False}


class FakeWeb:
    """The interface of one replica."""

    def __init__(self, world, number):
        self.world, self.number = world, number

    def mine(self):
        return self.world.replicas[self.number]

    def trouble(self):
        return "" if self.mine()["healthy"] else "the replica is not healthy"

    def members(self):
        if not self.mine()["healthy"]:
            raise Problem("no answer")
        counted = {number: one for number, one in self.world.replicas.items() if one["counted"]}
        return {
            number: "OK" if one["healthy"] and one["node"] not in self.world.away else "down"
            for number, one in counted.items()
        }

    def seconds_left(self):
        return self.mine().get("left", 1000 * 86400)

    def certificate(self):
        return self.mine().get("certificate", "shown")

    def ask(self, path, method, body, log_in):
        self.world.stores.append((path, method, body, log_in))
        return 202, None
