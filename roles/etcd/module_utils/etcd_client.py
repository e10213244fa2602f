"""etcdctl, and what members answer to it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re
import socket
import subprocess
import threading

from ansible.module_utils.clusterctl_network import host_of
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.common.text.converters import to_text
from ansible.module_utils.etcd_names import port_of
from ansible.module_utils.etcd_own_programs import own_program


def in_parallel(function, items):
    """[function(item), …] with one thread for each item."""
    results = [None] * len(items)

    def work(index):
        results[index] = function(items[index])

    threads = [threading.Thread(target=work, args=(index,)) for index in range(len(items))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return results


class Client(object):
    """etcdctl, with this node's certificate where members want one. Values travel as arguments and environment, never through a shell."""

    def __init__(self, settings):
        self.s = settings

    def call(self, endpoint, arguments, timeout=None, plain=False, prints_text=False):
        """(parsed answer, "") or (None, reason)"""
        seconds = timeout or self.s["command_timeout"]
        environment = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "ETCDCTL_API": "3"}
        if self.s["secure"] and not plain:
            environment.update(ETCDCTL_CACERT=self.s["ca"], ETCDCTL_CERT=self.s["crt"], ETCDCTL_KEY=self.s["key"])
        command = [own_program("etcdctl") or "etcdctl", "--endpoints=" + endpoint, "--write-out=json",
                   "--dial-timeout=%ds" % seconds, "--command-timeout=%ds" % seconds] + arguments
        try:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment)
        except OSError as error:
            return None, "etcdctl: %s" % error.strerror
        try:
            out, err = process.communicate(timeout=seconds + 5)
        except subprocess.TimeoutExpired:
            process.kill()
            process.communicate()
            return None, "etcdctl did not answer within %d s" % (seconds + 5)
        out, err = to_text(out).strip(), to_text(err).strip()
        if prints_text and process.returncode == 0:
            return {}, ""
        try:
            answer = json.loads(out) if out else None
        except ValueError:
            answer = None
        if process.returncode == 0 and answer is not None:
            return answer, ""
        return None, self.reason(answer, err or out)

    @staticmethod
    def reason(answer, err):
        if isinstance(answer, list) and answer and answer[0].get("error"):
            return answer[0]["error"]
        lines = [line for line in err.splitlines() if line.startswith("Error: ") or line.startswith("{") is False]
        text = lines[-1] if lines else err
        for line in err.splitlines():
            found = re.search(r'"error":"((?:[^"\\]|\\.)*)"', line)
            if found and "context deadline exceeded" in text:
                text = found.group(1).replace('\\"', '"')
        return text.replace("Error: ", "").strip()[-300:] or "no answer"

    def listening(self, endpoint):
        try:
            socket.create_connection((host_of(endpoint), port_of(endpoint)), timeout=self.s["dial_timeout"]).close()
            return ""
        except (OSError, ValueError) as error:
            return "%s: %s" % (endpoint, getattr(error, "strerror", None) or error)

    def status(self, endpoint):
        """{"endpoint", "member", "cluster", "leader", "learner", "version", "errors", "size", "used", "revision"} or {"endpoint", "error"}"""
        closed = self.listening(endpoint)
        if closed:
            return {"endpoint": endpoint, "error": closed}
        answer, reason = self.call(endpoint, ["endpoint", "status"])
        if not answer:
            return {"endpoint": endpoint, "error": reason}
        value = answer[0]["Status"]
        return {"endpoint": endpoint, "member": value["header"]["member_id"], "cluster": value["header"]["cluster_id"],
                "leader": value.get("leader", 0), "learner": value.get("isLearner", False), "version": value.get("version", ""),
                "errors": value.get("errors") or [], "size": value.get("dbSize", 0), "used": value.get("dbSizeInUse", 0),
                "revision": value["header"].get("revision", 0)}

    def of_members(self, members):
        """The status of each of these entries of a member list."""
        return in_parallel(lambda m: self.status(m["client_urls"][0]) if m["client_urls"] else {"error": "not started"}, members)

    def healthy(self, endpoint):
        """"" when a read through a majority works, else the reason"""
        answer, reason = self.call(endpoint, ["endpoint", "health"])
        return "" if answer and answer[0].get("health") else reason or "not healthy"

    def alarms(self, endpoint: str) -> list:
        """Returns (member, kind) of each alarm."""
        answer, reason = self.call(endpoint, ["alarm", "list"])
        if answer is None:
            raise Problem("alarms cannot be read: %s" % reason)
        kinds = {1: "NOSPACE", 2: "CORRUPT"}
        return [(a.get("memberID", 0), kinds.get(a.get("alarm"), a.get("alarm"))) for a in answer.get("alarms") or []]

    def hash_of_keys(self, endpoint: str, seconds: int) -> tuple:
        """Returns a value that members with the same keys and history share, or ()."""
        answer = None if self.listening(endpoint) else self.call(endpoint, ["endpoint", "hashkv"], timeout=seconds)[0]
        return (answer[0]["HashKV"]["header"].get("revision"), answer[0]["HashKV"].get("hash")) if answer else ()

    def members(self, endpoint):
        answer, reason = self.call(endpoint, ["member", "list"])
        if answer is None:
            raise Problem("member list through %s: %s" % (endpoint, reason))
        found = []
        for item in answer.get("members", []):
            found.append({"id": item["ID"], "name": item.get("name", ""), "peer_urls": item.get("peerURLs", []),
                          "client_urls": item.get("clientURLs", []), "learner": item.get("isLearner", False)})
        return found
