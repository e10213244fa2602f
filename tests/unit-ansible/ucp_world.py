"""One node of UCP with a made-up engine, controller and tool."""

import base64
import itertools
import types

import pytest

from ansible.module_utils import ucp_node
from ansible.module_utils.clusterctl_engine import Engine
from stand_in import Engine as EngineStandIn

SETTINGS = {
    "role": "manager",
    "version": "3.2.0",
    "image": "",
    "username": "admin",
    "password": "pw",
    "license": base64.b64encode(b"{}").decode(),
    "names": ["10.0.0.100"],
    "controller_port": 443,
    "swarm_port": 2376,
    "grpc_port": 2377,
    "pull": "missing",
    "registry_username": "",
    "registry_password": "",
    "force_minimums": True,
    "install_options": ["--debug"],
    "upgrade_options": [],
    "wait": 0,
    "tool_wait": 1,
    "verify_wait": 0,
    "answer_wait": 1,
    "leave_wait": 0,
    "pod_cidr": "",
    "service_cidr": "",
    "swarm_pools": [],
    "accept_risks": [],
    "backup": False,
    "availability": "active",
}
PARAMS = {
    "run_id": "r1",
    "leads": True,
    "members": [],
    "about": {},
    "last": False,
    "swarm_stays": False,
    "cluster": "",
    "engine": {},
    "archives": [],
    "password_file": "",
    "license_file": "",
    "undo": False,
    "commissioned": False,
    "cluster_risks": [],
    "backups": [],
}


def container(name, state="running", version="3.2.0", status="", restart="unless-stopped"):
    return {
        "restart": restart,
        "Names": ["/" + name],
        "State": state,
        "Status": status,
        "Image": "docker/ucp-agent:" + version,
    }


def entry(node_id, state="ready", message="", availability="active"):
    return {
        "ID": node_id,
        "Description": {"Hostname": node_id},
        "Spec": {"Availability": availability},
        "Status": {"State": state, "Message": message},
    }


class Controller:
    """What a controller answers."""

    url = "https://10.0.0.1"

    def __init__(self, **values):
        self.values = dict(
            {"wrong": "", "names": ["10.0.0.1", "10.0.0.100"], "nodes": [entry("n1")], "containers": []}, **values
        )

    def ping(self):
        return {"healthy": not self.values["wrong"], "message": self.values["wrong"], "version": ""}

    def __getattr__(self, name):
        return lambda *_: self.values[name]


@pytest.fixture(name="node")
def node_with_engine(tmp_path, monkeypatch):
    """A function that makes a Node; what it asks of the vendor's tool is in `tools`, commands in `commands`.

    The files of the machine are in `tmp_path`, under the names of their constants.
    """
    sockets = itertools.count()
    for name in (
        "clusterctl_routes.ROUTES",
        "clusterctl_starting.ENGINE_PID",
        "clusterctl_vendor_log.LOGS",
        "ucp_backup.FOLDER",
        "ucp_risks.CGROUP_V2",
        "ucp_risks.OS_RELEASE",
    ):
        monkeypatch.setattr("ansible.module_utils." + name, str(tmp_path / name.partition(".")[2]))

    def make(containers=(), services=(), controller=None, labels=None, tool=None, swarm=None, **more):
        spec = {"Role": "manager", "Availability": "active", "Labels": labels or {}}
        answers = {
            ("GET", "/info"): {
                "Swarm": dict(
                    {"NodeID": "n1", "NodeAddr": "10.0.0.1", "LocalNodeState": "active", "ControlAvailable": True},
                    **(swarm or {})
                )
            },
            ("GET", "/services"): [{"Spec": {"Name": name}} for name in services],
            ("GET", "/containers/json"): list(containers),
            ("GET", "/nodes/n1"): {"Spec": spec, "Version": {"Index": 7}},
            ("POST", "/nodes/n1/update"): spec.update,
            ("GET", "/swarm"): {"ID": "cluster"},
            ("GET", "/volumes"): {"Volumes": [{"Name": "ucp-kv"}, {"Name": "mine"}]},
            ("GET", "/nodes"): [entry("n1")],
            **{
                ("GET", "/containers%s/json" % one["Names"][0]): {
                    "HostConfig": {"RestartPolicy": {"Name": one["restart"]}}
                }
                for one in containers
            },
        }
        path = str(tmp_path / ("engine%d.sock" % next(sockets)))
        made = types.SimpleNamespace(
            engine=EngineStandIn(path, answers), commands=[], tools=[], spec=spec, answers=answers
        )
        monkeypatch.setattr(ucp_node, "Engine", lambda: Engine(path))
        monkeypatch.setattr("ansible.module_utils.clusterctl_vendor.FOLDER", str(tmp_path))
        settings = dict(SETTINGS, **more.pop("settings", {}))
        made.module = types.SimpleNamespace(
            params=dict(PARAMS, settings=settings, **more),
            check_mode=False,
            run_command=lambda words: made.commands.append(words) or (0, "", ""),
        )
        made.node = ucp_node.Node(made.module)
        monkeypatch.setattr(made.node, "controller", lambda *_: controller or Controller())

        def run(step, image, words, **given):
            made.tools.append((step, image, words, given))
            return dict(
                {"code": 0, "fatal": "", "output": "", "resumed": False, "image": image}, **(tool(made) if tool else {})
            )

        monkeypatch.setattr(made.node, "tool", run)
        return made

    return make


FINE = [container("ucp-proxy"), container("ucp-controller")]


def cluster(**versions):
    return [
        dict(container("x", version=version), Names=["/%s/ucp-controller" % name]) for name, version in versions.items()
    ]


def upgraded(made):
    version = made.node.s["version"]
    made.answers["GET", "/containers/json"] = [
        container("ucp-proxy", version=version),
        container("ucp-controller", version=version),
    ]
    made.node.controller().values["containers"] = cluster(node1=version, node2=version)
    return {}
