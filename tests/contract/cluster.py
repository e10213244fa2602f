"""Nodes with real engines, on which the stand-ins run as people run the vendor's images."""

import json
import pathlib
import re
import socket
import ssl
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tests" / "lab"))

from product import Lab, Product  # noqa: E402

REGISTRIES = (
    "docker.io",
    "index.docker.io",
    "registry-1.docker.io",
    "auth.docker.io",
    "registry.mirantis.com",
    "production.cloudflare.docker.com",
)
ADMIN = ("--admin-username", "admin", "--admin-password", "correct horse")
SOCKET = "/var/run/docker.sock:/var/run/docker.sock"
# The stand-ins are slow to get ready. Tests that are about something else switch that off, and keep it so when they
# mend faults.
HURRY = (
    "mkdir -p /var/lib/standin-faults && echo 0 | tee /var/lib/standin-faults/ucp-ready-after"
    " /var/lib/standin-faults/dtr-ready-after"
)
MEND = "mkdir -p /var/lib/standin-faults && find /var/lib/standin-faults -type f ! -name '*-ready-after' -delete"


def build(image, version):
    """Path of the archive with the images of a stand-in."""
    done = subprocess.run([TOP / "tests" / "doubles" / "ddc" / "build", image, version], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return pathlib.Path(done.stdout.strip())


class Result:
    """Output and exit code of a tool."""

    def __init__(self, done):
        self.code, self.out, self.err = done.returncode, done.stdout, done.stderr
        self.levels = re.findall(r"^time=\S+ level=(\w+) msg=", self.err, re.M)

    def must(self):
        assert self.code == 0, self.err
        return self

    def fatal(self, text):
        """The last line is of level fatal and has this text."""
        assert self.code == 1, (self.code, self.err)
        # Newer versions of DTR colour their lines also without a terminal.
        assert self.levels[-1:] == ["fatal"] or self.err.splitlines()[-1].startswith("\x1b[31mFATA"), self.err
        assert text in self.err.splitlines()[-1], self.err
        return self


class Cluster:
    """Some nodes. Their engines reach no registry: all images are loaded."""

    def __init__(self, name, directory, nodes):
        self.lab = Lab(name, directory)
        self.ucp = None
        self.nodes = [f"node{number}" for number in range(1, nodes + 1)]

    def up(self, archives):
        self.lab.run("down", check=False)
        self.lab.up(len(self.nodes))
        blocked = "".join(f"127.0.0.1 {name}\\n" for name in REGISTRIES)
        for node in self.nodes:
            self.sh(node, f"printf '{blocked}' >>/etc/hosts")
            # Without this, containers ask public name servers for the names of stopped containers.
            self.sh(
                node, f"""mkdir -p /etc/docker && echo '{{"dns": ["{self.address(node)}"]}}' >/etc/docker/daemon.json"""
            )
            self.sh(
                node,
                "DEBIAN_FRONTEND=noninteractive apt-get -qy install --no-install-recommends docker.io >/dev/null 2>&1",
            )
            self.load(node, *archives)
            self.sh(node, HURRY)

    def add_ucp(self, image):
        """Installs UCP on node1 and makes the other nodes its workers."""
        Result(
            self.docker(
                "node1",
                "run",
                "--rm",
                "--name",
                "ucp",
                "-v",
                SOCKET,
                image,
                "install",
                *ADMIN,
                "--host-address",
                self.address("node1"),
            )
        ).must()
        token = self.sh("node1", "docker swarm join-token -q worker")
        for node in self.nodes[1:]:
            self.sh(
                node,
                f"docker swarm join --advertise-addr {self.address(node)} --token {token} {self.address('node1')}:2377",
            )
        self.ucp = Ucp(self.address("node1"))
        assert self.ucp.log_in() == 200
        until(lambda: len(self.ucp.json("/nodes")) == len(self.nodes) and not self.ucp.not_ready())

    def down(self):
        self.lab.run("down")

    def load(self, node, *archives):
        for archive in archives:
            with open(archive, "rb") as data:
                done = subprocess.run(
                    [TOP / "scripts" / "lab", "exec", node, "docker", "load"],
                    stdin=data,
                    env=self.lab.env,
                    capture_output=True,
                )
                assert done.returncode == 0, done.stderr

    def sh(self, node, command, check=True):
        return self.lab.sh(node, command, check=check)

    def address(self, node):
        return self.lab.address(node)

    def docker(self, node, *words, stdin=None):
        """Raw bytes come out when bytes go in."""
        command = [TOP / "scripts" / "lab", "exec", node, "docker", *words]
        given = {"input": stdin} if stdin is not None else {"stdin": subprocess.DEVNULL, "text": True}
        return subprocess.run(command, env=self.lab.env, capture_output=True, timeout=900, **given)

    def names(self, node, prefix, everything=False):
        """Names of containers that begin so."""
        output = self.sh(node, "docker ps %s --format '{{.Names}}'" % ("-a" if everything else ""))
        return {name for name in output.split() if name.startswith(prefix)}

    def listening(self, node):
        """TCP ports on which something answers from outside."""
        output = self.sh(node, "cat /proc/net/tcp /proc/net/tcp6")
        return {int(line.split()[1].rsplit(":", 1)[1], 16) for line in output.splitlines() if " 0A " in line}

    def order(self, node, fault, value=""):
        self.sh(node, f"mkdir -p /var/lib/standin-faults && printf '%s' '{value}' >/var/lib/standin-faults/{fault}")

    def mend(self, node):
        self.sh(node, MEND)


def until(condition, seconds=120, what=""):
    """Product.until, with more time: containers of a cluster come within a minute."""
    return Product.until(condition, seconds, what)


def speaks_tls(address, port):
    """True if a server answers there with a certificate."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    try:
        with socket.create_connection((address, port), timeout=10) as plain, context.wrap_socket(plain) as connection:
            return bool(connection.getpeercert(binary_form=True))
    except OSError:
        return False


class Https:
    """Requests to a server whose certificate is not looked at, unless its authority is given."""

    def __init__(self, address, port=443):
        self.base, self.options = f"https://{address}:{port}", ["-k"]

    def ask(self, path, *options, method="GET"):
        """Status, headers and body."""
        command = [
            "curl",
            "-sS",
            "-i",
            "-m",
            "60",
            *(["-I"] if method == "HEAD" else ["-X", method]),
            *self.options,
            *options,
            self.base + path,
        ]
        done = subprocess.run(command, capture_output=True)
        if done.returncode != 0:
            return 0, {}, done.stderr
        head, _, body = done.stdout.partition(b"\r\n\r\n")
        lines = head.decode().splitlines()
        headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines[1:])}
        return int(lines[0].split()[1]), headers, body


class Ucp(Https):
    """A controller, with the session of an administrator."""

    def log_in(self, name=ADMIN[1], password=ADMIN[3]):
        status, _, body = self.ask(
            "/auth/login", "-d", json.dumps({"username": name, "password": password}), method="POST"
        )
        if status == 200:
            self.options += ["-H", "Authorization: Bearer " + json.loads(body)["auth_token"]]
        return status

    def json(self, path):
        status, _, body = self.ask(path)
        if status == 401:  # UCP keeps only the ten latest sessions of a user, and the vendor's tools never log out.
            self.options = self.options[:-2]
            self.log_in()
            status, _, body = self.ask(path)
        assert status == 200, (path, status, body)
        return json.loads(body)

    def not_ready(self):
        """{node: why} of all that are not ready."""
        return {
            node["Description"]["Hostname"]: node["Status"]
            for node in self.json("/nodes")
            if node["Status"]["State"] != "ready"
        }
