"""Long commands of a vendor's tool, for example the installation of UCP, on the node where they run.

The tool is a container. Its command runs in a transient systemd unit, so it survives the end of the SSH connection, of
the run and of the controller. The next run finds it by its step, follows it, and starts no second one. Unit and folder
both vanish when the node restarts.
"""

import base64
import json
import os
import re
import shlex
import shutil
import time

from typing import Any, Dict, Optional, Sequence, Tuple

from ansible.module_utils.clusterctl_machine import read_text
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_vendor_log import complaint, keep_log

FOLDER = "/run/clusterctl-vendor"
ENGINE = "/var/run/docker.sock:/var/run/docker.sock"  # the mount that tools need which work on the local engine
SELINUX = "/sys/fs/selinux/enforce"

# Secrets are in the environment of the shell and of the docker command, and in the container, never on a command line.
SCRIPT = """umask 077
cd %(folder)s || exit 1
. ./secrets
rm -f secrets
( %(command)s ) >output 2>&1 </dev/null
code=$?
rm -rf login files
echo $code >code.new
mv code.new code
"""
# Engines before 19.03 have no `docker pull -q`.
PULL = {
    "missing": "{ docker image inspect %(image)s >/dev/null 2>&1 || docker pull %(image)s >/dev/null; } && ",
    "always": "docker pull %(image)s >/dev/null && ",
    "never": (
        "{ docker image inspect %(image)s >/dev/null 2>&1 || "
        "{ echo 'Error: the image '%(image)s' is not on this node, and nothing may be pulled'; exit 125; }; } && "
    ),
}

# Variables whose values must not be told. Names of accounts may be.
SECRET = re.compile("PASSWORD|KEY|TOKEN|SECRET|LICENSE")


def login_file(image: str, login: Tuple[str, str]) -> str:
    """The docker command's configuration with credentials for the registry that the image comes from."""
    first = image.split("/")[0]
    server = first if "." in first or ":" in first else "https://index.docker.io/v1/"
    return json.dumps({"auths": {server: {"auth": base64.b64encode(":".join(login).encode()).decode()}}})


class Vendor:
    """The command of one step, such as ucp-install. There is at most one of a step on a node."""

    def __init__(self, module: Any, step: str, run_id: str, folder: str = FOLDER) -> None:
        self.module = module
        self.step = step
        self.folder = os.path.join(folder, step)
        self.unit = "clusterctl-%s.service" % "-".join(
            filter(None, [step, re.sub(r"[^A-Za-z0-9_.]", "-", run_id or "")])
        )

    # ---- what is there ------------------------------------------------------------------------

    def _read(self, name: str) -> str:
        return str(read_text(os.path.join(self.folder, name))).strip()

    def _started(self) -> str:
        """The unit in which a command of this step was started, by whatever run; "" without one."""
        return self._read("unit")

    def _runs(self) -> bool:
        unit = self._started()
        if not unit:
            return False
        _code, out, _error = self.module.run_command(["systemctl", "show", "-p", "ActiveState", "--", unit])
        return out.strip().partition("=")[2] in ("active", "activating", "reloading", "deactivating")

    def pending(self) -> bool:
        """True when a command of this step runs, or has succeeded and no run has taken the result yet."""
        return self._runs() or self._read("code") == "0"

    # ---- one command --------------------------------------------------------------------------

    def run(
        self,
        image: str,
        words: Sequence[str],
        env: Optional[Dict[str, str]] = None,
        mounts: Sequence[str] = (),
        wait: int = 1800,
        files: Optional[Dict[str, str]] = None,
        name: str = "",
        pull: str = "missing",
        login: Optional[Tuple[str, str]] = None,
        save: str = "",
        feed: str = "",
    ) -> Dict[str, Any]:
        """Runs `docker run IMAGE WORDS`, or follows the command of this step that an earlier run has started.

        `env`: variables for the tool; their values are on no command line. `files`: {path in the container: secret
        content}. `login`: name and password for the registry of the image. The answer is {"code", "output", "fatal",
        "resumed", "image"}. `output` may hold secrets: it does not belong into a result. `fatal` says in one line what
        went wrong. `image` is another one when an earlier run wanted another version. `save` names a file for the
        tool's standard output, which then stays out of the engine's log, too. `feed` names one for its input.
        """
        options = (
            (["--name", name] if name else [])
            + (["--log-driver", "none"] if save else [])
            + (["--interactive"] if feed else [])
        )
        command = self._command(image, words, env or {}, mounts, files or {}, options, pull)
        command += "".join(" %s%s" % (sign, shlex.quote(path)) for sign, path in ((">", save), ("<", feed)) if path)
        return self.shell(command, image, wait, login, env, files)

    def shell(
        self,
        command: str,
        image: str,
        wait: int,
        login: Optional[Tuple[str, str]] = None,
        env: Optional[Dict[str, str]] = None,
        files: Optional[Dict[str, str]] = None,
    ) -> Dict[str, Any]:
        """Works like `run` for any line of the shell. `login` is for the registry of `image`."""
        resumed = self.pending()
        secrets = (
            [value for key, value in (env or {}).items() if SECRET.search(key)]
            + list((files or {}).values())
            + list(login or ())[1:]
        )
        if not resumed:
            keep_log(self.step, self._read("output"), secrets)  # It is that of a failure which no run has seen.
            self.discard()
            self._prepare(image, env or {}, files or {}, login)
            self._start(image, command)
        code = self._follow(wait)
        output, image = self._read("output"), self._read("image")
        self.discard()
        fatal = (
            ""
            if code == 0
            else complaint(output, secrets)
            or ("it was ended from outside" if code < 0 else "it ended with code %d and gave no reason" % code)
        )
        log = keep_log(self.step, output, secrets) if code else ""
        fatal += " (the node has the whole log in %s)" % log if log else ""
        return {"code": code, "output": output, "fatal": fatal, "resumed": resumed, "image": image}

    def _write(self, name: str, text: str) -> None:
        path = os.path.join(self.folder, name)
        os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as handle:
            handle.write(text)

    def _prepare(
        self, image: str, env: Dict[str, str], files: Dict[str, str], login: Optional[Tuple[str, str]]
    ) -> None:
        os.makedirs(self.folder, 0o700)
        variables = dict(env, HOME="/root")  # where root's own credentials for registries are
        if login and login[0]:
            self._write("login/config.json", login_file(image, login))
            variables["DOCKER_CONFIG"] = os.path.join(self.folder, "login")
        self._write(
            "secrets", "".join("export %s=%s\n" % (key, shlex.quote(value)) for key, value in sorted(variables.items()))
        )
        for number, path in enumerate(sorted(files)):
            self._write("files/%d" % number, files[path])

    def _command(
        self,
        image: str,
        words: Sequence[str],
        env: Dict[str, str],
        mounts: Sequence[str],
        files: Dict[str, str],
        options: Sequence[str],
        pull: str,
    ) -> str:
        command = ["docker", "run", "--rm", "--cidfile", os.path.join(self.folder, "container"), *options]
        command += ["--security-opt", "label=disable"] if os.path.exists(SELINUX) else []
        for key in sorted(env):
            command += ["--env", key]
        for mount in mounts:
            command += ["--volume", mount]
        for number, path in enumerate(sorted(files)):
            command += ["--volume", "%s:%s:ro" % (os.path.join(self.folder, "files", str(number)), path)]
        return PULL[pull] % {"image": shlex.quote(image)} + " ".join(map(shlex.quote, command + [image] + list(words)))

    def _start(self, image: str, command: str) -> None:
        self._write("image", image)
        self._write("command", SCRIPT % {"folder": shlex.quote(self.folder), "command": command})
        # The unit has an environment of its own, without the mark of this run: the fence of a later run leaves it
        # alone.
        self._write("unit", self.unit)
        code, _out, error = self.module.run_command(
            [
                "systemd-run",
                "--quiet",
                "--collect",
                "--unit",
                self.unit,
                "--description",
                "clusterctl: %s" % self.step,
                "/bin/sh",
                os.path.join(self.folder, "command"),
            ]
        )
        if code != 0:
            shutil.rmtree(self.folder, ignore_errors=True)
            raise Problem("systemd-run cannot start %s: %s" % (self.unit, error.strip() or "exit code %d" % code))

    def _follow(self, wait: int) -> int:
        """The exit code; -1 when the command was ended before it could leave one."""
        until, ask = time.time() + wait, 0.0
        while True:
            code = self._read("code")
            if not code and time.time() >= ask:  # systemd is asked less often: that costs a process each time
                code = "" if self._runs() else self._read("code") or "-1"
                ask = time.time() + 3
            if code:
                return int(code)
            if time.time() >= until:
                raise Problem(
                    "%s still runs after %d s; it goes on as %s, and the next try follows it"
                    % (self.step, wait, self._started())
                )
            time.sleep(0.2)

    def discard(self) -> bool:
        """Ends the command of this step, if one runs, and removes what is known of it. True when one was there."""
        unit, container = self._started(), self._read("container")
        if container and not self._read("code") and self._runs():
            # The tool first: it may not listen to signals, and would outlive the command that waits for it.
            self.module.run_command(["docker", "rm", "--force", container])
        if unit:
            self.module.run_command(["systemctl", "stop", "--", unit])
        shutil.rmtree(self.folder, ignore_errors=True)
        return bool(unit)
