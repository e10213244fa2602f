"""Services that start slowly and stop gracefully, and a count of their tasks that does not rely on what swarm lists.

Each task prints what it does, and its engine sends those lines to the test by syslog.
"""

import io
import json
import re
import socket
import tarfile
import time

import yaml

from onlookers import Onlooker
from stack_clients import PAGES

IMAGE = "127.0.0.1:9/slow:1"
START_SECONDS = 5
# The server's children finish their requests after it has been told to stop.
SERVE = f"""#!/busybox sh
trap 'echo stopping; kill $server; while [ -e /busy ]; do /busybox sleep 1; done; /busybox sleep 1; echo gone; exit 0' TERM
echo started
/busybox sleep {START_SECONDS} & wait $!
/busybox httpd -f -h /www & server=$!
echo ready
wait $server
"""
FILES = {
    "serve": SERVE,
    "www/index.html": "hello\n",
    "www/cgi-bin/slow": "#!/busybox sh\n/busybox sleep 0.1\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n",
}


def busybox_with(files):
    """Returns an archive for `docker import`. `files` has the text of each path."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w", dereference=True) as tar:
        tar.add("/bin/busybox", "busybox")
        for name, text in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(text), 0o755
            tar.addfile(entry, io.BytesIO(text.encode()))
    return archive.getvalue()


def give_image(lab, *nodes):
    for node in nodes:
        lab.feed(node, "docker import - " + IMAGE, busybox_with({**FILES, **PAGES}))


class Tasks(Onlooker):
    """A task is healthy from "ready" until "stopping", and runs from "started" until "gone"."""

    pause = 0

    def __init__(self, lab):
        super().__init__()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((lab.vip.rpartition(".")[0] + ".1", 0))
        self.socket.settimeout(0.2)
        self.states = {}  # the last line of each task, by service
        self.fewest, self.most, self.starts = {}, {}, {}

    def __exit__(self, *error):
        super().__exit__(*error)
        self.socket.close()

    def look(self):
        try:
            found = re.search(
                r" (\w+)/(\w+)\[\d+\]: (started|ready|stopping|gone)", self.socket.recv(4096).decode(errors="replace")
            )
        except TimeoutError:
            return
        if found:
            service, task, line = found.groups()
            self.states.setdefault(service, {})[task] = line
            print(time.strftime("%T"), service, task, line)  # pytest shows this after a failure.
            self.starts[service] = self.starts.get(service, 0) + (line == "started")
            self.fewest[service] = min(self.fewest.get(service, 0), self.healthy(service))
            self.most[service] = max(self.most.get(service, 0), self.running(service))

    def healthy(self, service):
        return list(self.states.get(service, {}).values()).count("ready")

    def running(self, service):
        return sum(line != "gone" for line in list(self.states.get(service, {}).values()))

    def count_anew(self):
        self.fewest = {service: self.healthy(service) for service in self.states}
        self.most = {service: self.running(service) for service in self.states}
        self.starts = dict.fromkeys(self.states, 0)


class Stack:
    """`services` has the part `deploy` of each service.

    With a `first_port`, they are published in the routing mesh from that port on.
    """

    def __init__(self, lab, tasks, services, first_port=0):
        self.lab, self.tasks, self.services, self.manager = lab, tasks, services, "node1"
        self.ports = {name: first_port + number for number, name in enumerate(services)} if first_port else {}
        self.environment, self.host_ports = {}, {}

    def compose(self):
        check = {
            "test": ["CMD", "/busybox", "wget", "-qO-", "http://127.0.0.1/"],
            "interval": "2s",
            "timeout": "60s",
            "retries": 30,
        }
        if self.ports:  # Nodes with their own kernel are too slow for frequent checks of all tasks.
            check.update(interval="1h", start_period="10m", start_interval="3s")
        services = {}
        for name, deploy in self.services.items():
            log = {"syslog-address": "udp://%s:%d" % self.tasks.socket.getsockname(), "tag": name + "/{{.ID}}"}
            services[name] = {
                "image": IMAGE,
                "command": ["/serve"],
                "healthcheck": check,
                "logging": {"driver": "syslog", "options": log},
                "stop_grace_period": "60s",
                "environment": self.environment.get(name, {}),
                **(
                    {"ports": [f"{self.ports[name]}:80"], "deploy": deploy}
                    if self.ports
                    else {"deploy": dict(deploy, endpoint_mode="dnsrr")}
                ),
            }
        for name, port in self.host_ports.items():
            services[name]["ports"] = [{"mode": "host", "published": port, "target": 80}]
        return yaml.safe_dump(
            {"version": "3.12" if self.ports else "3.8", "services": json.loads(json.dumps(services))}
        )

    def deploy(self):
        self.lab.feed(self.manager, "docker stack deploy --resolve-image never -c - app 2>&1", self.compose().encode())

    def listed(self):
        found = json.loads(
            self.lab.sh(self.manager, "docker service inspect " + " ".join("app_" + name for name in self.services))
        )
        return {one["Spec"]["Name"].removeprefix("app_"): one for one in found}

    def definitions(self):
        return {name: one["Spec"] for name, one in self.listed().items()}

    def places(self):
        """Returns the node of each running task, by service."""
        rows = self.lab.sh(
            self.manager,
            "docker stack ps -f desired-state=running --format '{{.Name}} {{.Node}} {{.CurrentState}}' app",
            check=False,
        )
        running = [row.split() for row in rows.splitlines() if " Running " in row]
        return {name: sorted(row[1] for row in running if row[0].startswith(f"app_{name}.")) for name in self.services}

    def wait_until_whole(self, nodes=0, seconds=180):
        """A global service runs on so many `nodes`."""
        wanted = {name: deploy.get("replicas", nodes) for name, deploy in self.services.items()}
        end = time.monotonic() + seconds
        while True:
            counted = {
                name: (self.tasks.healthy(name), self.tasks.running(name), len(places))
                for name, places in self.places().items()
            }
            if all(counted[name] == (number,) * 3 for name, number in wanted.items()):
                return
            assert time.monotonic() < end, (counted, self.lab.sh(self.manager, "docker stack ps --no-trunc app"))
            time.sleep(1)
