"""Brings a replica that is there in line with the variables: version, containers, ports, certificate."""

import ssl

from typing import Any, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_active import active, all_active
from ansible.module_utils.dtr_registry import Replica
from ansible.module_utils.dtr_settings import port_words, secrets_of, settings_words
from ansible.module_utils.dtr_versions import forbidden_step

END = "-----END CERTIFICATE-----"


def keep(node: Any, mine: Replica) -> None:
    """Changes nothing when all is as it should be."""
    upgrade(node)
    start_stopped(node, mine)
    mine = node.here()[0]
    reasons = reasons_to_reconfigure(node, mine)
    if reasons:
        if not node.dry:
            with active(node):
                reconfigure(node, mine, reasons)
        node.changes.append("reconfigured the registry: %s" % ", ".join(reasons))
    wrong = "" if node.dry else node.comes_up(mine)
    if wrong:
        raise Problem(
            "replica %s of the registry: %s; `docker ps -a --filter name=%s` on %s shows its containers"
            % (mine.id, wrong, mine.id, node.name)
        )


def upgrade(node: Any) -> None:
    """One command upgrades all replicas, and the database last.

    It is repeated until it ends well: each replica may have the version before.
    """
    wanted, everywhere = node.s["version"], node.replicas()
    behind = [replica for replica in everywhere if replica.version != wanted]
    if not behind and node.note.get("upgrading") != wanted:
        return
    for replica in behind:
        forbidden, advice = forbidden_step(replica.version, wanted)
        if forbidden:
            raise Problem("%s: %s" % (forbidden, advice))
    if not node.dry:
        run_upgrade(node, everywhere, wanted)
    node.changes.append(
        "upgraded the registry from %s to %s" % (behind[0].version, wanted)
        if behind
        else "ended the upgrade to %s" % wanted
    )


def run_upgrade(node: Any, everywhere: List[Replica], wanted: str) -> None:
    """Gives the vendor's command and checks its outcome."""
    with all_active(node, [replica.node for replica in everywhere]):
        node.remember(upgrading=wanted)
        fatal = node.tool("upgrade", ["--existing-replica-id", node.healthy(everywhere).id], wanted)
    now = {replica.node: replica.version for replica in node.replicas()}
    if fatal or set(now.values()) != {wanted}:
        raise Problem(
            "the upgrade to %s stopped: %s. Versions now: %s. Mend the cause and repeat the upgrade, which goes on from"
            " there"
            % (
                wanted,
                fatal or "not every replica has the version",
                ", ".join("%s %s" % item for item in sorted(now.items())),
            )
        )
    node.remember(upgrading="")


def start_stopped(node: Any, mine: Replica) -> None:
    """Containers that somebody has stopped stay so, also when the machine restarts."""
    stopped = sorted(part for part, container in mine.parts.items() if container.get("State") in ("exited", "created"))
    if not stopped:
        return
    with active(node):
        for part in [] if node.dry else stopped:
            try:
                node.engine.post("/containers/%s/start" % mine.parts[part]["Id"])
            except EngineError as error:
                raise Problem("%s-%s does not start: %s" % (part, mine.id, error)) from None
    node.changes.append("started %s" % ", ".join(stopped))


def same_certificate(shown: str, wanted: str) -> bool:
    """Compares the first certificates of two texts."""
    try:
        one, other = [ssl.PEM_cert_to_DER_cert(text.partition(END)[0].strip() + "\n" + END) for text in (shown, wanted)]
    except ValueError:
        return False
    return one == other


def reasons_to_reconfigure(node: Any, mine: Replica) -> List[str]:
    """What differs from the variables, apart from storage: to change that would lose the names of all images."""
    reasons = []
    if mine.missing:
        reasons.append("missing containers (%s)" % ", ".join(mine.missing))
    ports: Dict[str, int] = {"http_port": mine.http_port, "https_port": mine.https_port}
    # A container that does not run shows no ports.
    if any(port not in (0, node.s[name]) for name, port in ports.items()):
        reasons.append("ports")
    if node.note.get("address", node.s["registry"]) != node.s["registry"]:
        reasons.append("registry_address")
    certificate = node.module.params["certificate"]
    if certificate and not same_certificate(node.web(mine).certificate(), certificate):
        reasons.append("certificate")
    return reasons


def reconfigure(node: Any, mine: Replica, reasons: List[str]) -> None:
    """Restarts all replicas, so it is done for a reason only."""
    words = ["--existing-replica-id", mine.id] + port_words(node.s) + settings_words(node.s)
    fatal = node.tool("reconfigure", words, mine.version, secrets_of(node))
    if fatal:
        raise Problem("the registry could not be given its %s: %s" % (", ".join(reasons), fatal))
    node.remember(address=node.s["registry"])
