"""The node that a module run is about, and what UCP has on it."""

from typing import Any, Dict, List, Optional, Tuple

from ansible.module_utils.clusterctl_before import Before, spared
from ansible.module_utils.clusterctl_engine import Engine, EngineError
from ansible.module_utils.clusterctl_mirror import Mirror
from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_starting import time_to_start
from ansible.module_utils.clusterctl_steps import Version, parsed
from ansible.module_utils.clusterctl_swarm_manager import Manager
from ansible.module_utils.clusterctl_ucp_api import Session, Ucp
from ansible.module_utils.clusterctl_vendor import ENGINE, Vendor
from ansible.module_utils.clusterctl_vendor_log import complaint
from ansible.module_utils.ucp_containers import AGENTS, VERSION_LABEL, agent_runs, by_name, version_of
from ansible.module_utils.ucp_versions import CONTAINERS, can, image_of

RECONCILE = "ucp-reconcile"  # makes the other containers; "exited (0)" is its state when all is well


class Node:
    """`s` are the settings of the role: see vars/main.yml."""

    def __init__(self, module: Any) -> None:
        self.module = module
        self.s: Dict[str, Any] = module.params["settings"]
        self.engine = Engine()
        self.swarm = Manager(self.engine, {"wait": self.s["answer_wait"]}, module.check_mode)
        self.changes: List[str] = self.swarm.changes
        self.setup_failure = (  # Each new attempt of the agent removes the container that says why the last one failed.
            ""
        )
        self.mirror_failure = ""
        self.session = Session()

    # ---- engine and swarm ---------------------------------------------------------------------

    def info(self) -> Dict[str, Any]:
        """What the engine says of its swarm; {} when there is no engine."""
        try:
            return dict(self.engine.info().get("Swarm") or {})
        except EngineError as error:
            if error.status:
                raise Problem(str(error)) from None
            return {}

    def ask(self, path: str, query: Optional[Dict[str, str]] = None) -> Any:
        try:
            return self.engine.get(path, query)
        except EngineError as error:
            raise Problem("the engine refuses %s: %s" % (path, error)) from None

    def agents(self) -> List[str]:
        """The services that bring UCP to all nodes, as a manager sees them."""
        names = [str(service["Spec"]["Name"]) for service in self.ask("/services") or []]
        return [name for name in names if name.startswith(AGENTS)]

    # ---- containers ---------------------------------------------------------------------------

    def containers(self, prefix: str = "ucp-") -> Dict[str, Dict[str, Any]]:
        """{name: container} of everything that UCP has on this node, also what does not run.

        What its Kubernetes makes begins with k8s_.
        """
        return dict(by_name(self.ask, prefix))

    def stopped(self) -> List[str]:
        """Parts of UCP that somebody has stopped.

        Tasks of services, which have a point in their names, are the swarm's business. A container without a restart
        policy is meant to end.
        """
        ended = {
            name: one
            for name, one in self.containers().items()
            if one.get("State") == "exited" and name != RECONCILE and "." not in name
        }
        ours = [
            name
            for name, one in ended.items()
            if VERSION_LABEL in (one.get("Labels") or {}) or name not in spared("containers")
        ]
        return sorted(filter(self.restarts, ours))

    def restarts(self, name: str) -> bool:
        try:
            return self.engine.get("/containers/%s/json" % name)["HostConfig"]["RestartPolicy"]["Name"] in (
                "always",
                "unless-stopped",
            )
        except EngineError:
            return False  # UCP's agent has just replaced it.

    def waits_for_activation(self) -> bool:
        """Returns whether the node is drained or paused and has no agent, so that UCP changes nothing here."""
        return bool(self.s["availability"] != "active" and self.info() and not agent_runs(self.containers()))

    def time_to_start(self) -> float:
        """Returns the seconds that UCP may still need after a reboot, a restart of the engine or an upgrade; 0 if
        waiting cannot help.
        """
        try:
            found = self.containers()
            reconciles = (found.get(RECONCILE) or {}).get("State") == "running"
            if self.setup_failure or self.is_refused() or (not reconciles and self.stopped()):
                return 0
            return float(
                time_to_start(
                    [one for name, one in found.items() if name in CONTAINERS["manager"] + (RECONCILE,)], self.s["wait"]
                )
            )
        except Problem:
            return 0

    def version(self) -> str:
        """The version of UCP on this node, or ""."""
        proxy = self.containers().get("ucp-proxy")
        return version_of(proxy) if proxy else ""

    def hindrance(self, wanted: str = "") -> str:
        """The reason why this node is no working part of UCP yet, or "". With `wanted` it must run that version."""
        self.member()
        found = self.containers()
        missing = [name for name in CONTAINERS[self.s["role"]] if (found.get(name) or {}).get("State") != "running"]
        running = "" if missing else version_of(found["ucp-proxy"])
        if not missing and wanted in ("", running):
            self.setup_failure = ""
            return ""
        self.note_setup(found)
        if self.setup_failure:
            return self.setup_failure
        if not missing:
            return "UCP %s runs here, %s has not come yet" % (running, wanted)
        there = ["%s is %s" % (name, found[name].get("State")) for name in missing if name in found]
        if there:
            return "on this node " + " and ".join(there)
        if agent_runs(found):
            return "UCP's agent has not made %s yet" % " and ".join(missing)
        if self.s["availability"] != "active":
            return (
                "UCP's agent does not run here, because the node has the availability %s: activate it"
                % self.s["availability"]
            )
        return "UCP's agent does not run here" + (
            ": " + self.mirror_failure if self.mirror_failure else self.missing_image()
        )

    def note_setup(self, found: Dict[str, Dict[str, Any]]) -> None:
        """Remembers why the agent's last attempt to set up this node has failed."""
        last = found.get(RECONCILE) or {}
        if last.get("State") == "exited" and "(0)" not in last.get("Status", ""):
            _code, out, error = self.module.run_command(["docker", "logs", "--tail", "20", RECONCILE])
            self.setup_failure = "UCP cannot set up this node: %s" % (
                complaint(out + error, ()) or "`docker logs %s` says why" % RECONCILE
            )
        elif last.get("State") == "exited":
            self.setup_failure = ""

    def missing_image(self) -> str:
        name, _, tag = image_of(self.s["version"], self.s["image"]).rpartition(":")
        image = "%s-agent:%s" % (name, tag)
        try:
            self.engine.get("/images/%s/json" % image)
        except EngineError as error:
            if error.status == 404:
                return ": its image %s is not on the node, and no registry has given it" % image
        return ""

    # ---- controller and tool ------------------------------------------------------------------

    def member(self) -> Dict[str, Any]:
        """What the engine says of its swarm, in which the node has to be."""
        swarm = self.info()
        if not swarm.get("NodeID"):
            raise Problem("the node is in no swarm: the service swarm has to be there first")
        return swarm

    def controller(self, address: str = "", authority: Optional[str] = None) -> Ucp:
        """A controller; without an address the one on this node, asked at the address that others use."""
        return Ucp(
            address or str(self.member()["NodeAddr"]),
            self.s["controller_port"],
            self.s["username"],
            self.s["password"],
            authority,
            self.s["answer_wait"],
            self.session,
        )

    def lacks_login(self) -> bool:
        """Returns whether the node was adopted and the operator has not set the administrator's password yet."""
        return not self.s["password"] and bool(Before().adoption())

    def is_refused(self) -> bool:
        """Returns whether UCP has refused the administrator's password."""
        return bool(self.session.refused_at)

    def healthy_controller(self) -> Ucp:
        """The controller on this node or, when it is not in good order, any other one."""
        own = self.controller()
        wrong = own.ping()["message"]
        if not wrong:
            return own
        for manager in self.member().get("RemoteManagers") or []:
            other = self.controller(host_of(manager["Addr"]), own.authority())
            if other.ping()["healthy"]:
                return other
        raise Problem(wrong)

    def vendor(self, step: str) -> Vendor:
        return Vendor(self.module, step, self.module.params["run_id"])

    def tool(self, step: str, image: str, words: List[str], **more: Any) -> Dict[str, Any]:
        """One command of the vendor's tool on the local engine."""
        registry = {"REGISTRY_USERNAME": self.s["registry_username"], "REGISTRY_PASSWORD": self.s["registry_password"]}
        env = {key: value for key, value in dict(registry, **more.pop("env", {})).items() if value}
        mounts = [ENGINE] + list(more.pop("mounts", []))
        return self.vendor(step).run(
            image,
            words,
            env,
            mounts,
            self.s["tool_wait"],
            name="ucp",
            pull=self.s["pull"],
            login=(self.s["registry_username"], self.s["registry_password"]),
            **more
        )

    def fetch_images(self, text: str) -> str:
        """Brings the images of a version from the mirror in ucp_image, if there is one.

        Returns what the tool is then given as --pull.
        """
        mirror = Mirror(
            self.engine, self.vendor("ucp-images"), image_of(text, self.s["image"]), image_of(text), self.changes
        )
        if self.module.check_mode or not mirror.is_used(self.s["pull"]):
            return str(self.s["pull"])
        listing = ["images", "--list"] + [
            word for word in self.s["install_options"] if word.partition("=")[0] == "--swarm-only"
        ]
        self.mirror_failure = mirror.fetch(
            listing, self.s["pull"], (self.s["registry_username"], self.s["registry_password"]), self.s["tool_wait"]
        )
        # A mirror may hold only the tool, on a site that also reaches the vendor's registry.
        return str(self.s["pull"]) if self.mirror_failure else "never"

    def failure(self, answer: Dict[str, Any]) -> str:
        """Returns why a command of the tool has failed.

        The tool only points to the agent's log, which the undo of a commission deletes.
        """
        if self.info():
            self.note_setup(self.containers())
        return "; ".join(filter(None, [self.mirror_failure, self.setup_failure, answer["fatal"]]))

    def administrator(self) -> Dict[str, str]:
        return {"UCP_ADMIN_USER": self.s["username"], "UCP_ADMIN_PASSWORD": self.s["password"]}

    def identity(self, image: str) -> str:
        """The id by which the tool of this version wants the cluster to be named."""
        version = parsed(image.rpartition(":")[2])
        if version and can(version, "cluster-id"):
            return str(self.ask("/swarm")["ID"])
        answer = self.tool("ucp-id", image, ["id"])
        lines = [
            line.strip() for line in answer["output"].splitlines() if line.count(":") == 11 and " " not in line.strip()
        ]
        if answer["code"] != 0 or not lines:
            raise Problem("UCP does not tell its id: %s" % (answer["fatal"] or "no id among what it said"))
        return lines[-1]

    def wanted(self) -> Tuple[str, Version]:
        """The version that the operator wants, as text and as numbers. The door `check` has looked at it before."""
        version = parsed(self.s["version"])
        if version is None:
            raise Problem(
                'ucp_version is %r: set it to a whole version in quotes, for example "3.8.11"' % self.s["version"]
            )
        return self.s["version"], version
