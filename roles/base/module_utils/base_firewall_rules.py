"""What the code for firewalld and for ufw shares: a rule, and how a firewall's program is run."""

import ipaddress

from typing import Any, Dict, Iterable, List, NamedTuple, Set

from ansible.module_utils.clusterctl_problem import Problem


class Rule(NamedTuple):
    network: str
    protocol: str  # tcp, udp, or the number of an IP protocol
    ports: str = ""  # "2377" or "2379-2380"
    zone: str = ""  # Only firewalld has zones,
    permanent: bool = False  # and it keeps its saved rules apart from the running ones.

    @property
    def label(self) -> str:
        return "%s/%s" % (self.ports, self.protocol) if self.ports else "IP protocol " + self.protocol


class Firewall:
    """`ours` holds the rules that carry clusterctl's mark. No other rule is ever changed."""

    name = ""

    def __init__(self, module: Any) -> None:
        self.module = module
        self.ours: Set[Rule] = set()

    def wanted(self, rule: Rule, interface: str) -> Set[Rule]:
        """Returns the rules that this firewall needs from clusterctl to let that traffic in."""
        raise NotImplementedError

    def add(self, rules: Set[Rule]) -> None:
        raise NotImplementedError

    def remove(self, rules: Set[Rule]) -> None:
        raise NotImplementedError

    def failure(self, words: List[str], said: str) -> Problem:
        way_out = ", or set base_open_ports=false" if self.module.params.get("state") == "present" else ""
        return Problem(
            "`%s` failed: %s; repair %s%s" % (" ".join(words)[:160], " ".join(said.split())[:200], self.name, way_out)
        )

    def run(self, program: str, *words: str) -> str:
        code, out, error = self.module.run_command([self.module.get_bin_path(program) or program, *words])
        # With several rules in one call, firewall-cmd reports a rule that it rejects only as a warning.
        rejected = [line for line in error.splitlines() if line.startswith("Warning: ") and "_ENABLED" not in line]
        if code != 0 or rejected:
            raise self.failure([program, *words], error or out)
        return str(out)


def as_network(text: str) -> Any:
    """Returns None for a text that is neither a network nor an address."""
    try:
        return ipaddress.ip_network(text, strict=False)
    except ValueError:
        return None


def port_ranges(ports: Iterable[int]) -> List[str]:
    """Joins consecutive ports, because each rule costs a call of ufw."""
    runs: List[List[int]] = []
    for port in sorted(set(ports)):
        if runs and runs[-1][1] == port - 1:
            runs[-1][1] = port
        else:
            runs.append([port, port])
    return [str(first) if first == last else "%d-%d" % (first, last) for first, last in runs]


def rules_for(firewall: Firewall, openings: List[Dict[str, Any]]) -> Set[Rule]:
    """`openings` are those of the module base_firewall."""
    grouped: Dict[Any, List[int]] = {}
    for opening in openings:
        network = as_network(opening["network"])
        if network is None:
            raise Problem(
                "base_cluster_networks has %r, which is not a network; write it like 10.0.0.0/24" % opening["network"]
            )
        grouped.setdefault((str(network), str(opening["protocol"]), opening["interface"]), []).extend(
            [opening["port"]] if "port" in opening else []
        )
    return {
        rule
        for (network, protocol, interface), ports in grouped.items()
        for span in port_ranges(ports) or [""]
        for rule in firewall.wanted(Rule(network, protocol, span), interface)
    }


def described(rules: Set[Rule], firewall: str) -> List[str]:
    """Returns one text for each network, such as "2377/tcp, IP protocol 50 to 10.0.0.0/24 in ufw"."""
    labels: Dict[str, Dict[str, None]] = {}
    for rule in sorted(
        rules,
        key=lambda one: (one.network, not one.ports, int(one.ports.partition("-")[0] or one.protocol), one.protocol),
    ):
        labels.setdefault(rule.network, {})[rule.label] = None
    return ["%s to %s in %s" % (", ".join(found), network, firewall) for network, found in labels.items()]
