"""A group of real controllers with their etcds, made by the real command line. They share one stand-in of
ansible-playbook.

    with group.running(lease_seconds=6) as three:
        three.add("n1")                 # The group has the methods of a Daemon, and its leader answers them.
        three.leader().power_cut()
        three.node("n1")
"""

import base64
import contextlib
import http.client
import json
import pathlib
import shutil
import socket
import ssl
import tempfile
import time

from harness import SLOW, Answer, Daemon, wait_for

TROUBLE = (OSError, http.client.HTTPException)


class Controller(Daemon):
    """One machine of a group. Its own methods ask its Unix socket."""

    def __init__(self, group, name, address, ports):
        (group.directory / name).mkdir()
        super().__init__(group.directory / name)
        self.name, self.address = name, address
        self.port, self.client_port, self.peer_port = ports
        self.double = group.double
        self.config["ansible"]["env"]["CLUSTERCTL_DOUBLE_DIR"] = str(group.double.directory)
        self.config["listen"].update(tcp=f"{address}:{self.port}", tls=True)
        self.config["state_dir"] = str(self.state_dir)

    @property
    def url(self):
        return f"https://{self.address}:{self.port}"

    def seat(self):
        """Returns the options of `controller enable` and `controller join`."""
        return [
            "--name",
            self.name,
            "--address",
            self.address,
            "--client-port",
            str(self.client_port),
            "--peer-port",
            str(self.peer_port),
        ]

    def succeed(self, *arguments):
        done = self.cli(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def view(self):
        """Returns the group as this controller sees it, or {} while it does not answer."""
        try:
            with contextlib.closing(self.connection(timeout=2 * SLOW)) as connection:
                connection.request("GET", "/v1/controllers")
                answer = connection.getresponse()
                return json.load(answer) if answer.status == 200 else {}
        except TROUBLE:
            return {}

    def start(self):
        """Waits only for the Unix socket, because a standby opens no port."""
        self.launch()

        def answers():
            assert self.process.poll() is None, "the daemon ended:\n" + self.log()
            return self.view()

        wait_for(answers, self.name + " to answer", 60)
        return self

    def etcd_pid(self):
        return int((self.state_dir / "group/etcd.pid").read_text())

    def put_record(self, key, value):
        """Writes a record straight into this controller's etcd."""
        folder = self.state_dir / "group"
        context = ssl.create_default_context(cafile=str(folder / "ca.crt"))
        context.load_cert_chain(folder / "member.crt", folder / "member.key")
        body = {
            name: base64.b64encode(text.encode()).decode()
            for name, text in (("key", "records/" + key), ("value", value))
        }
        with contextlib.closing(
            http.client.HTTPSConnection(self.address, self.client_port, context=context)
        ) as connection:
            connection.request("POST", "/v3/kv/put", json.dumps(body))
            assert connection.getresponse().status == 200


class Group(Daemon):
    """Is a client that knows all controllers. Nothing runs until start(), so their `config` can still be changed."""

    def __init__(self, directory, size=3, lease_seconds=None):
        super().__init__(directory)
        self.held_ports = []
        self.controllers = [self.make_controller(number) for number in range(1, size + 1)]
        self.first = self.answered = self.controllers[0]
        self.credentials = None
        if lease_seconds:
            for controller in self.controllers:
                controller.config["group"] = {"lease_seconds": lease_seconds}

    def make_controller(self, number):
        return Controller(self, f"c{number}", "127.0.0.1", [self.hold_port() for _ in range(3)])

    def hold_port(self):
        """While the socket is bound, no other test is given its port, and a controller can still listen there."""
        held = socket.socket()
        held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        held.bind(("127.0.0.1", 0))
        self.held_ports.append(held)
        return held.getsockname()[1]

    # -- life --

    def start(self):
        """Makes a group of all controllers. The first one may already run alone."""
        self.enable()
        invitation = self.invitation()
        for controller in self.controllers[1:]:
            self.join(controller, invitation)
        return self

    def enable(self):
        if not self.first.process:
            self.first.start()
        self.first.succeed("controller", "enable", *self.first.seat())

    def invitation(self):
        return json.loads(self.leader().succeed("controller", "token", "-o", "json"))

    def join(self, controller, invitation=None):
        invitation = invitation or self.invitation()
        controller.write_config()
        controller.succeed(
            "controller",
            "join",
            invitation["url"],
            "--token",
            invitation["token"],
            "--fingerprint",
            invitation["fingerprint"],
            *controller.seat(),
            "--config",
            str(controller.config_file),
            "--state-dir",
            str(controller.state_dir),
            "--no-start",
        )
        controller.start()
        self.wait_whole([one for one in self.controllers if one.process])

    def wait_whole(self, controllers=None):
        """Waits until these controllers, by default all, have a vote, are present and agree on their leader."""
        controllers = controllers or self.controllers

        def is_whole():
            views = [controller.view() for controller in controllers]
            leaders = {view.get("leader") for view in views}
            ready = (
                {one["name"] for one in view["controllers"] if one["voter"] and one["role"] in ("leader", "standby")}
                for view in views
            )
            if (
                len(leaders) == 1
                and all(leaders)
                and all(names >= {one.name for one in controllers} for names in ready)
            ):
                return True
            time.sleep(0.2)
            return False

        wait_for(is_whole, "the group to be whole", 90)

    def end(self):
        """The detached etcds end too, because their command lines name their folders."""
        for controller in self.controllers:
            controller.end()
        for held in self.held_ports:
            held.close()

    # -- asking --

    def leader(self):
        """Waits until a controller leads and has opened its port."""
        return self.ask("GET", "/v1/controllers").controller

    def standbys(self):
        leader = self.leader()
        return [controller for controller in self.controllers if controller is not leader]

    def token(self):
        return self.first.token()

    @property
    def ca_file(self):
        return self.first.ca_file

    def ask_one(self, controller, method, path, body=None, headers=None):
        """Returns None if that controller's port is closed or silent, or if it says that it does not lead."""
        if not self.credentials:
            self.credentials = ssl.create_default_context(cafile=str(self.ca_file)), {
                "Authorization": "Bearer " + self.token()
            }
        context, bearer = self.credentials
        try:
            # A frozen daemon accepts connections, so the handshake gets little time.
            with contextlib.closing(
                http.client.HTTPSConnection(controller.address, controller.port, timeout=1 + SLOW / 3, context=context)
            ) as connection:
                connection.connect()
                connection.sock.settimeout(10 * SLOW)
                connection.request(method, path, body=body, headers={**bearer, **(headers or {})})
                response = connection.getresponse()
                answer = Answer(response.status, response.headers, response.read().decode())
        except TROUBLE:
            return None
        answer.controller = controller  # pylint: disable=attribute-defined-outside-init
        return None if answer.status == 503 and answer.json["code"] in ("not_leader", "no_majority") else answer

    def ask(self, method, path, body=None, headers=None, via="tls", source=None):
        """Sends the request until a leader answers it, so it may be applied more than once."""
        assert source is None, "a group is asked only from the default address"

        def one_round():
            for controller in sorted(self.controllers, key=lambda one: one is not self.answered):
                if answer := self.ask_one(controller, method, path, body, headers):
                    self.answered = controller
                    return answer
            time.sleep(0.1)
            return None

        return wait_for(one_round, "a leader", 120)

    def cli(self, *arguments, timeout=60, env=None, **options):
        return self.leader().cli(*arguments, timeout=timeout, env=env, **options)


@contextlib.contextmanager
def prepared(size=3, lease_seconds=None):
    """Yields a group that has not been started.

    The folder's name is short, because the path of a Unix socket is limited.
    """
    group = Group(pathlib.Path(tempfile.mkdtemp(prefix="g")), size, lease_seconds)
    try:
        yield group
    finally:
        group.end()
        shutil.rmtree(group.directory, ignore_errors=True)


@contextlib.contextmanager
def running(size=3, lease_seconds=None):
    with prepared(size, lease_seconds) as group:
        yield group.start()
