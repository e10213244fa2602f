"""The fleet of examples/datacenter on lab nodes: what the lab adds to that folder, and ways to look at what came of it.
"""

import base64
import hashlib
import json
import os
import pathlib
import shutil
import sys
import time

import yaml

import product

sys.path.insert(0, str(product.ROOT / "tests" / "contract"))

from cluster import HURRY, REGISTRIES, Https, Ucp, build  # noqa: E402  pylint: disable=wrong-import-position

DOCUMENTED = product.ROOT / "examples" / "datacenter"
CONTROLLERS, CARRIERS, WORKER = ["node1", "node2", "node3"], ["node4", "node5", "node6"], "node7"
EVERYBODY = CONTROLLERS + CARRIERS + [WORKER]
REGISTRY = "registry.example.com"
# No other test has these secrets: the process list is that of the whole machine, and tests beside this one put theirs
# on command lines. Several parts use this module, so the password differs in each process, except for a lab that is
# kept.
PASSWORD = f"password {0 if os.environ.get('CLUSTERCTL_TEST_KEEP') else os.getpid()} of the datacenter"
LICENCE = "licence-of-the-datacenter"
IMAGES = ("mirantis/ucp 3.8.11", "mirantis/ucp 3.8.12", "mirantis/dtr 2.9.27", "registry.mirantis.com/msr/dtr 2.10.0")
PLACES = "/run /tmp /root /home /etc /var/log /var/tmp /var/lib/clusterctl-node"

# Its port is all that the role volplugin asks of the server: the stand-in mounts nothing. volplugin finds no client
# address on a veth, so each node is its own server.
SHARES = """[Service]
ExecStart=/usr/bin/python3 -m http.server -d /srv 2049
[Install]
WantedBy=multi-user.target
"""


class Site:
    """A controller and the machines of the documented folder.

    Engines reach no registry but the one that is made here.
    """

    def __init__(self, directory, name="datacenter", nodes=len(EVERYBODY), images=IMAGES):
        self.directory, self.count, self.images = pathlib.Path(directory), nodes, images
        self.carriers = CARRIERS
        self.in_folder = self.nodes  # A test may apply only a part of the example.
        self.folder = self.directory / "fleet"
        self.lab = product.Lab(name, self.directory / "lab")
        self.c, self.archives, self.volplugin = None, [], None

    # ---- machines and documents ----------------------------------------------------------------

    def begin(self, again=False):
        """`again` takes the nodes and the controller's state as an earlier use of the directory has left them."""
        if not again:
            self.lab.run("down", check=False)
        self.lab.up(self.count)
        for node in [] if again else EVERYBODY[: self.count]:
            self.prepare(node)
        self.supply()
        ansible = self.directory / "ansible"
        ansible.mkdir(exist_ok=True)
        for part in ("playbooks", "roles", "ansible.cfg"):
            if not (ansible / part).exists():
                (ansible / part).symlink_to(product.ROOT / part)
        self.c = product.Product(self.lab, self.directory, ansible / "playbooks")
        self.c.start()

    def supply(self):
        """Makes the files that a site gets from the vendors."""
        (self.directory / "password").write_text(PASSWORD + "\n")
        (self.directory / "licence").write_text(json.dumps({"key_id": LICENCE, "private_key": "x"}))
        self.archives = [str(build(*image.split())) for image in self.images]
        self.volplugin = build("volplugin", "v0.3.0")

    def end(self):
        self.c.stop()
        self.lab.run("down")

    def scrap(self, node):
        """The machine is gone with its disk. The next `up` makes another one with its name and address."""
        env = dict(self.lab.env, DOCKER_HOST=self.lab.settings["DOCKER_HOST"])
        product.subprocess.run(
            ["docker", "rm", "-fv", f"clusterctl-{self.lab.settings['LAB_NAME']}-{node}"],
            env=env,
            check=True,
            capture_output=True,
        )

    def prepare(self, node):
        """What a site has before clusterctl comes: names that lead somewhere, and a server of shares."""
        names = [f"127.0.0.1 {name}" for name in REGISTRIES] + [
            f"{self.lab.address(carrier)} {REGISTRY}" for carrier in self.carriers if carrier in self.nodes
        ]
        self.lab.sh(node, "cat >>/etc/hosts <<'END'\n" + "\n".join(names) + "\nEND")
        self.lab.sh(
            node, f"printf '%s' '{SHARES}' >/etc/systemd/system/shares.service && systemctl enable -q --now shares"
        )

    @property
    def nodes(self):
        return EVERYBODY[: self.count]

    def additions(self):
        """What stands in the lab for the document's addresses, files and engine.

        Its kernel mounts no NFS, so images go to a volume of volplugin.
        """
        checksum = hashlib.sha256(self.volplugin.read_bytes()).hexdigest()
        policies = yaml.safe_load((DOCUMENTED / "group_vars" / "all.yml").read_text())["volplugin_policies"]
        return {
            "service_vip": self.lab.vip,
            "ucp_admin_password_file": str(self.directory / "password"),
            "ucp_license_file": str(self.directory / "licence"),
            "image_archives": self.archives,
            "ucp_pull": "never",
            "docker_edition": "distribution",
            "ucp_accept_risks": ["ucp_system", "ucp_edition"],
            "dtr_storage": "volplugin",
            "dtr_volume": "registry/images",
            "dtr_volume_options": {"mount": "127.0.0.1:/export/images"},
            "volplugin_archive": str(self.volplugin),
            "volplugin_checksums": {"v0.3.0": checksum},
            "volplugin_policies": {**policies, "registry": {**policies["shared"], "unlocked": True}},
            "volplugin_trials": {name: {"mount": "127.0.0.1:/export/volumes"} for name in ("shared", "registry")},
            # Without this, containers ask public name servers. No test switches this machine off, so it refuses at
            # once.
            "docker_daemon_options": {"dns": [self.lab.address(self.nodes[-1])]},
        }

    def variables(self):
        """The documented variables with the lab's additions."""
        documented = yaml.safe_load((DOCUMENTED / "group_vars" / "all.yml").read_text())
        kept = {name: value for name, value in documented.items() if not name.startswith("docker_repository")}
        return {**kept, **self.additions()}

    def write(self, **variables):
        """The documented folder with the lab's machines and additions, other values of `variables`, and versions as
        upgrades have left them.
        """
        shutil.rmtree(self.folder, ignore_errors=True)
        shutil.copytree(DOCUMENTED, self.folder)
        machines = {}
        for group in self.lab.inventory["all"]["children"].values():
            for name, host in group["hosts"].items():
                machines[name] = {key: host[key] for key in ("ansible_host", "ansible_user", "clusterctl_ssh_host_key")}
        fleet = yaml.safe_load((DOCUMENTED / "hosts.yml").read_text())
        for group in fleet["all"]["children"].values():
            group["hosts"] = {
                name: {**host, **machines[name]} for name, host in group["hosts"].items() if name in self.in_folder
            }
        (self.folder / "hosts.yml").write_text(yaml.safe_dump(fleet))
        settings = self.folder / "group_vars" / "all.yml"
        known = self.c.rest("GET", "/v1/globals")["vars"]
        upgraded = {name: known[name] for name in ("ucp_version", "dtr_version") if name in known}
        settings.write_text(yaml.safe_dump({**self.variables(), **upgraded, **variables}))
        return self.folder

    def apply(self, *words, **variables):
        return self.c.cli("apply", "-f", str(self.write(**variables)), "--yes", *words, timeout=2400)

    # ---- what is there -------------------------------------------------------------------------

    def lists(self, through="node2"):
        """Names of the members in each list that somebody keeps, as often as they stand there."""
        ucp = Ucp(self.lab.address(through))
        assert ucp.log_in(password=PASSWORD) == 200
        members = "set -a; . %s/etcdctl.env; etcdctl member list -w json"
        found = {
            "swarm": self.lab.sh(through, "docker node ls --format '{{.Hostname}}'").split(),
            "ucp": [node["Description"]["Hostname"] for node in ucp.json("/nodes")],
            "etcd": self.names_in(self.lab.sh(through, members % "/etc/etcd")),
            "volplugin": self.names_in(self.lab.sh(through, members % "/etc/clusterctl-volplugin")),
            "dtr": self.replicas(ucp),
        }
        return {name: sorted(members) for name, members in found.items()}

    @staticmethod
    def names_in(text):
        return [member.get("name", "") for member in json.loads(text)["members"]]

    def replicas(self, ucp):
        """Nodes of the replicas that the registry itself counts; UCP knows where they are."""
        places = {}
        for container in ucp.json("/containers/json?all=true"):
            _, node, name = container["Names"][0].split("/")
            if name.startswith("dtr-nginx-"):
                places[name.rpartition("-")[2]] = node
        for node in set(places.values()):
            registry = Https(self.lab.address(node))
            registry.options += ["-u", f"admin:{PASSWORD}"]
            status, _, body = registry.ask("/api/v0/meta/cluster_status")
            if status == 200:
                return [places.get(replica, "nowhere") for replica in json.loads(body)["replica_health"]]
        return []

    def begun(self, node):
        """When units and containers of a node have started."""
        units = self.lab.sh(node, "systemctl show -p Id,ActiveEnterTimestampMonotonic docker etcd 'clusterctl-*' ssh")
        found = {
            block.split("Id=")[1].split()[0]: block.split("Monotonic=")[1].split()[0]
            for block in units.split("\n\n")
            if "Id=" in block
        }
        # One of them may end between the two commands.
        containers = self.lab.sh(
            node, "docker ps -q | xargs -r docker inspect --format '{{.Name}} {{.State.StartedAt}}' 2>/dev/null || true"
        )
        return {**found, **dict(line.split() for line in containers.splitlines())}

    def commands(self, node, step):
        """How often a command of the vendor's tool was started on a node."""
        return int(
            self.lab.sh(node, f"journalctl --no-pager -o cat _PID=1 | grep -c 'Started clusterctl.*{step}' || true")
        )

    def converge(self):
        """Services that site.yml changes on each node, when plain Ansible runs it with the controller's inventory."""
        return product.plain_converge(self.lab, self.c)

    # ---- trouble -------------------------------------------------------------------------------

    def order(self, node, fault, value=""):
        self.lab.sh(node, f"mkdir -p /var/lib/standin-faults && printf '%s' '{value}' >/var/lib/standin-faults/{fault}")

    def hurry(self, node):
        """The stand-ins on this node no longer pretend to start slowly."""
        self.lab.sh(node, HURRY)

    def mend(self, *nodes):
        for node in nodes:
            self.lab.sh(node, "rm -rf /var/lib/standin-faults/*")

    def broken_off(self, how, *places, **variables):
        """Applies the folder.

        Whenever a vendor's command runs at one of the places, (node, step), `how` ends the controller. The job as it
        ends.
        """
        (job,) = self.apply("--detach", "-q", **variables).stdout.split()
        for node, step in places:
            runs = (
                f"for _ in $(seq 40); do systemctl -q is-active 'clusterctl-{step}-*' && echo runs && break; sleep 0.5;"
                " done"
            )
            while not self.lab.sh(node, runs, check=False):
                now = self.c.job(job)
                assert now["state"] in ("queued", "running"), f"{step} on {node} never ran: {self.c.explain(now)}"
            how()
            self.c.start()
        self.c.cli("job", "wait", job, code=None, timeout=2400)
        return self.c.job(job)

    # ---- secrets -------------------------------------------------------------------------------

    def secrets(self):
        """Texts that nobody but their owner may hold: password, licence, and the key of the registry's authority."""
        found = [PASSWORD, LICENCE, base64.b64encode(f"admin:{PASSWORD}".encode()).decode()]
        key = self.c.state / "pki" / "registry" / "ca.key"
        return found + (key.read_text().splitlines()[1:2] if key.exists() else [])

    def told(self):
        """Files that hold a secret, on nodes and in what the controller keeps; places where a secret stays by design
        are left out.
        """
        patterns = "\n".join(self.secrets()) + "\n"
        found = []
        for node in self.nodes:
            looks = (
                f"exec 2>/dev/null; cat >/dev/shm/patterns; grep -rlFs -D skip -f /dev/shm/patterns {PLACES}; "
                "journalctl --no-pager | grep -qF -f /dev/shm/patterns && echo journal; rm /dev/shm/patterns; "
                "find /run/clusterctl-vendor /run/clusterctl-dtr -mindepth 1"
            )
            found += [
                f"{node}: {line}"
                for line in self.lab.run(
                    "exec", node, "sh", "-c", looks, input=patterns, check=False
                ).stdout.splitlines()
            ]
        command = [
            "grep",
            "-rlFs",
            "--exclude-dir=pki",
            "-D",
            "skip",
            "-f",
            "-",
            self.c.state,
            self.c.log,
            pathlib.Path.home() / ".ansible",
        ]
        found += product.subprocess.run(command, input=patterns, text=True, capture_output=True).stdout.splitlines()
        return found


def seconds(job):
    """Wall time of each stage and batch of a job."""

    def moment(text):
        return time.mktime(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S"))

    stages = [stage for stage in job["stages"] if stage["started"] and stage["ended"]]
    return ", ".join(f"{stage['name']} {moment(stage['ended']) - moment(stage['started']):.0f} s" for stage in stages)
