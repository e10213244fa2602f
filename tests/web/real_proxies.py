"""Runs nginx or haproxy with its configuration from docs/controllers.md. Only addresses and paths are replaced."""

import contextlib
import http.client
import shutil
import ssl
import subprocess

import yaml

import group
import manual_blocks
from harness import SLOW, Daemon, wait_for

BLOCKS = {block.heading: block.text for block in manual_blocks.blocks("docs/controllers.md")}
# This stands for Debian's nginx.conf, which needs the machine's own folders.
NGINX_FRAME = """daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
http { access_log off; client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
%s}
"""


@contextlib.contextmanager
def group_with_settings(size=3):
    with group.prepared(size, lease_seconds=6) as made:
        for controller in made.controllers:
            controller.config["auth"].update(
                yaml.safe_load(BLOCKS["Prepare the controllers"].replace("10.0.0.9", "127.0.0.1"))["auth"]
            )
        yield made.start()


class RealProxy:
    """A power cut ends whatever names a controller's folder, so the files that clients need are copied out of it."""

    def __init__(self, controllers, program):
        self.program, self.folder, self.port = program, controllers.directory, controllers.hold_port()
        self.url = f"https://127.0.0.1:{self.port}/ctl"
        self.ca_file, self.token_file = self.folder / "proxy.crt", shutil.copy(
            controllers.first.directory / "token", self.folder
        )
        self.bearer = {"Authorization": "Bearer " + controllers.token()}
        key = subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "ec",
                "-pkeyopt",
                "ec_paramgen_curve:P-256",
                "-nodes",
                "-subj",
                "/CN=proxy",
                "-addext",
                "subjectAltName=IP:127.0.0.1",
                "-keyout",
                "-",
                "-out",
                self.ca_file,
            ],
            capture_output=True,
            check=True,
        ).stdout
        (self.folder / "ctl.pem").write_bytes(self.ca_file.read_bytes() + key)
        self.config = BLOCKS[program]
        self.replace("/etc/ssl/private/ctl.pem", self.folder / "ctl.pem")
        self.replace("/etc/ssl/clusterctl-ca.crt", shutil.copy(controllers.ca_file, self.folder))
        self.replace({"nginx": "8443", "haproxy": ":8443"}[program] + " ssl", f"127.0.0.1:{self.port} ssl")
        ports = [one.port for one in controllers.controllers] + [controllers.hold_port() for _ in range(3)]
        for number in (1, 2, 3):
            self.replace(f"10.0.0.{number}:9007", f"127.0.0.1:{ports[number - 1]}")

    def replace(self, printed, own):
        assert printed in self.config
        self.config = self.config.replace(printed, str(own))

    def ask(self, method, path, body=None, headers=None, source="127.0.0.1"):
        connection = http.client.HTTPSConnection(
            "127.0.0.1",
            self.port,
            timeout=30 * SLOW,
            source_address=(source, 0),
            context=ssl.create_default_context(cafile=self.ca_file),
        )
        return Daemon.ask_on(
            connection,
            method,
            "/ctl" + path,
            body,
            {**self.bearer, "Content-Type": "application/json", **(headers or {})},
        )

    @contextlib.contextmanager
    def running(self):
        file = self.folder / "proxy.conf"
        file.write_text(NGINX_FRAME % self.config if self.program == "nginx" else self.config)
        options = {
            "nginx": ["-e", "stderr", "-p", self.folder, "-c", file],
            "haproxy": ["-db", "-n", "200", "-f", file],
        }[self.program]
        with subprocess.Popen(["/usr/sbin/" + self.program, *options], stdin=subprocess.DEVNULL) as process:

            def answers():
                assert process.poll() is None, self.program + " has ended"
                with contextlib.suppress(ConnectionRefusedError):
                    return self.ask("GET", "/readyz").status == 200
                return False

            try:
                wait_for(answers, self.program + " to find the leader")
                yield self
            finally:
                process.kill()
