"""The node that a module run is about, and the member on it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import ipaddress
import os
import socket

from ansible.module_utils.clusterctl_files import Files, empty, remove
from ansible.module_utils.clusterctl_network import as_address, interfaces
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.clusterctl_systemd import Record, show
from ansible.module_utils.etcd_client import Client
from ansible.module_utils.etcd_data import data_of, holds_data
from ansible.module_utils.etcd_founding_note import FoundingNote
from ansible.module_utils.etcd_names import hexadecimal, url, with_paths


class Node(object):
    def __init__(self, module):
        self.module = module
        self.s = with_paths(module.params["settings"])
        self.peers = module.params["peers"]
        self.others = module.params.get("others") or {}
        self.client = Client(self.s)
        self.record = Record(self.s["unit"])
        self.founding = FoundingNote(self.s["unit"])
        self.files = Files(module, self.record.forget)
        self.changes = self.files.changes
        self.crash_count = 0

    def run(self, *command):
        return self.module.run_command(list(command))

    def must(self, *command):
        code, out, error = self.run(*command)
        if code != 0:
            raise Problem("%s: %s" % (" ".join(command[:3]), (error or out).strip() or "exit code %d" % code))
        return out

    def unit(self):
        return show(self.module, self.s["unit"])[0]

    def runs(self):
        return self.unit().get("ActiveState") in ("active", "activating", "reloading")

    def link(self, address, port):
        return url(address, port, "https" if self.s["secure"] else "http")

    @property
    def endpoint(self):
        return self.link(self.address, self.s["client_port"])

    @property
    def loopback(self):
        """The same member, also while its address is not known."""
        return self.link("127.0.0.1", self.s["client_port"])

    @property
    def peer_url(self):
        return self.link(self.address, self.s["peer_port"])

    def find_address(self):
        """The address of this member: the one asked for, else the one of the interface asked for."""
        wanted, interface = self.s["address"], self.s["interface"]
        have = [(name, item["local"]) for name, items in interfaces(self.module).items() for item in items]
        candidates = []
        if as_address(wanted):
            candidates = [str(as_address(wanted))]
        elif wanted:
            try:
                candidates = [info[4][0] for info in socket.getaddrinfo(wanted, None, 0, socket.SOCK_STREAM)]
            except (socket.gaierror, UnicodeError):
                candidates = []
        mine = [c for c in candidates if any(c == address for _name, address in have) and not ipaddress.ip_address(c).is_loopback]
        if interface and not self.s["explicit"]:
            on = [a for name, a in have if name == interface and not ipaddress.ip_address(a).is_link_local and a != self.s["vip"]]
            if not on:
                raise Problem("interface %s (control_interface) does not exist or has no address" % interface)
            return next((c for c in mine if c in on), on[0])
        if not mine:
            raise Problem("%s is no address of this machine: set etcd_address or control_interface" % (wanted or "nothing"))
        return mine[0]

    def data(self):
        return data_of(self.s["data_dir"])

    def has_data(self) -> bool:
        return holds_data(self.s["data_dir"])

    def recorded_for(self, member):
        """The other node whose member this is, as far as the controller has recorded it, or ""."""
        return self.others.get(hexadecimal(member), "")

    def managed(self):
        """Is the etcd on this node ours? Any of its parts says so: the others may be lost."""
        if any(os.path.exists(self.s[name]) and self.files.before.may_be_ours(self.s[name]) for name in ("unit_file", "config", "crt")):
            return True
        return os.path.exists(self.member_folder) and not self.has_foreign_data()

    @property
    def member_folder(self) -> str:
        """etcd keeps all its data in this subfolder."""
        return os.path.join(os.path.realpath(self.s["data_dir"]), "member")

    def has_foreign_data(self) -> bool:
        """Data is foreign if it was there before the commission, or if clusterctl has never set up a member on this node."""
        before = self.files.before
        set_up = before.may_be_ours(self.member_folder) or before.may_be_ours(self.s["config"]) or self.s["config"] in before.originals()
        return os.path.exists(self.member_folder) and (before.is_operators(self.member_folder) or not set_up)

    def remove_data(self) -> bool:
        """Removes the member's data and no other file of the data directory. Returns whether there was any."""
        if not os.path.exists(self.member_folder) or self.has_foreign_data():
            return False
        if os.path.ismount(self.member_folder):
            return empty(self.member_folder)
        remove(self.member_folder)
        return True

    def result(self, member, cluster):
        return {"member_id": hexadecimal(member), "cluster_id": hexadecimal(cluster), "address": self.address}
