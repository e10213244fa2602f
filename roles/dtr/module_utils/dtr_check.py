"""What would be in the way of a replica on this node. Changes nothing."""

from typing import Any, Callable, Dict, List

from ansible.module_utils.clusterctl_engine import EngineError, segment
from ansible.module_utils.clusterctl_machine import memory_mb, read_text
from ansible.module_utils.clusterctl_mirror import has_image
from ansible.module_utils.clusterctl_network import listening
from ansible.module_utils.clusterctl_problem import Problem
from ansible.module_utils.dtr_overlay import left_over_links, owners
from ansible.module_utils.dtr_settings import OBJECT_STORES, STORAGES
from ansible.module_utils.dtr_versions import forbidden_step, ucp_too_old, unsupported

Add = Callable[[str, str, str], None]
NFS_PACKAGES = ("nfs-common", "nfs-utils")
LEAST_MB, ADVISED_MB = 8000, 16000  # The vendor has raised its minimum from the first to the second.


def check(node: Any) -> Dict[str, Any]:
    """The door check: entries for `clusterctl_problems`."""
    problems: List[Dict[str, str]] = []
    warnings: List[Dict[str, str]] = []

    def add(code: str, message: str, hint: str) -> None:
        problems.append({"service": "dtr", "code": code, "message": message, "hint": hint})

    def warn(code: str, message: str, hint: str) -> None:
        warnings.append({"service": "dtr", "code": code, "message": message, "hint": hint})

    here = node.here()
    for original in sorted({node.s["others"][replica.id] for replica in here if replica.id in node.s["others"]}):
        add(
            "dtr_copied_disk",
            "the machine is a copy of %s: it holds its replica of the registry" % original,
            "reinstall its operating system, which erases everything on it",
        )
    if node.s["manager"]:
        add(
            "dtr_manager",
            "the node is a manager, whose port %d belongs to UCP" % node.s["ucp_port"],
            "let a worker carry the registry",
        )
    if not here:
        check_ports(node, add)
    check_overlay(node, add)
    check_storage(node, add)
    if not node.s["host"]:
        add(
            "dtr_address",
            "registry_address is not set",
            "set it to the name or address under which all nodes reach the registry",
        )
    check_certificate(node, add)
    everywhere = known_replicas(node)
    check_version(node, here, everywhere, add)
    check_image(node, here, add)
    established = bool(here or node.s["recorded"])
    check_memory(node, warn if established else add, warn)
    check_volplugin(node, warn if established or everywhere else add, warn)
    return {"problems": problems, "notes": warnings, "changed": False}


def known_replicas(node: Any) -> List[Any]:
    try:
        return list(node.replicas()) if node.s["ucp_authority"] else []
    except Problem:
        return []  # UCP is judged by its own role


def check_image(node: Any, here: List[Any], add: Add) -> None:
    """Without a registry, the images of a version that does not run here yet have to be there or to come from an
    archive.
    """
    wanted = node.s["version"]
    if (
        node.s["pull"] != "never"
        or node.s["has_archives"]
        or unsupported(wanted)
        or any(replica.version == wanted for replica in here)
    ):
        return
    if not has_image(node.engine, node.image(wanted)):
        add(
            "dtr_image",
            "%s is not on the node, ucp_pull is never, and image_archives has no archive of it" % node.image(wanted),
            "put the vendor's archive there, or set ucp_pull to missing",
        )


def check_memory(node: Any, add: Add, warn: Add) -> None:
    has = memory_mb() or ADVISED_MB
    if has < ADVISED_MB * 0.9 and not node.s["force_minimums"]:
        too_small = has < LEAST_MB * 0.9
        (add if too_small else warn)(
            "dtr_minimums",
            "the vendor asks for %d MB of memory for the registry, and this machine has %d"
            % (LEAST_MB if too_small else ADVISED_MB, has),
            "take a bigger machine, or set ucp_force_minimums",
        )


def has_volume(node: Any) -> bool:
    try:
        return bool(node.engine.get("/volumes/" + segment(node.s["volume"])))
    except EngineError:
        return False


def check_volplugin(node: Any, add: Add, warn: Add) -> None:
    """Several containers of each replica mount the volume. volplugin allows that only on NFS, and only if the policy is
    unlocked.
    """
    volume = node.s["volume"]
    if node.s["storage"] != "volplugin" or not volume or volume.startswith("/"):
        return
    if node.s["volume_driver"] == "local":
        warn(
            "dtr_volume",
            "dtr_volume_driver is local, so each replica may see other images",
            "make sure that %s is one share on all nodes" % volume,
        )
    if node.s["volume_driver"] != "volcontiv":
        return
    name, _, rest = volume.partition("/")
    policy = node.s["policies"].get(name)
    if not rest or not isinstance(policy, dict):
        add(
            "dtr_volume",
            "dtr_volume %s names no policy of volplugin_policies" % volume,
            "write it as POLICY/NAME, with an NFS policy that has `unlocked: true`",
        )
    elif (
        policy.get("unlocked") is not True
        or (policy.get("backends") or {}).get("mount", policy.get("backend")) != "nfs"
    ):
        add(
            "dtr_volume",
            "the policy %s of dtr_volume is not an unlocked NFS policy, so only one container can mount the volume"
            % name,
            "use an NFS policy with `unlocked: true`, or another dtr_storage",
        )
    elif "mount" not in node.s["volume_options"] and not has_volume(node):
        (warn if node.s["ucp_authority"] else add)(
            "dtr_volume",
            "this node does not see the volume %s, and nothing says where its share is" % volume,
            'set dtr_volume_options to {mount: "SERVER:/PATH"}',
        )


def check_ports(node: Any, add: Add) -> None:
    """A replica that is there holds its ports itself."""
    taken = listening()
    for name in ("https_port", "http_port"):
        if node.s[name] in taken:
            add(
                "dtr_port_taken",
                "port %d is in use by another program" % node.s[name],
                "stop that program, or set dtr_%s" % name,
            )


def check_overlay(node: Any, add: Add) -> None:
    """Replicas talk through an overlay network of the swarm."""
    port = node.s["data_port"]
    links = left_over_links(node.module, port)
    if links:
        add(
            "dtr_vxlan_links",
            "%s on UDP port %d: left by an engine that was killed, or of another program" % (", ".join(links), port),
            "run `ip link delete %s`, which cuts off whatever still uses that link, or give the other program another"
            " port" % links[0],
        )
    holders = ", ".join("%s (process %d)" % (name, pid) for pid, name in owners(port))
    if holders:
        add(
            "dtr_vxlan_port",
            "%s holds UDP port %d, which the engine needs for overlay networks" % (holders, port),
            "stop it or give it another port",
        )


def check_storage(node: Any, add: Add) -> None:
    """Settings that belong to dtr_storage, and what the node needs to mount a share."""
    storage = node.s["storage"]
    if storage not in STORAGES:
        add("dtr_storage", "dtr_storage %r is not known" % storage, "one of: %s" % ", ".join(STORAGES))
    needed = {"nfs": ("nfs_url", "dtr_nfs_url"), "volplugin": ("volume", "dtr_volume")}
    if storage in needed and not node.s[needed[storage][0]]:
        add(
            "dtr_storage",
            "dtr_storage is %s, and %s is not set" % (storage, needed[storage][1]),
            "say where images are kept",
        )
    if storage in OBJECT_STORES and not node.storage_settings():
        add(
            "dtr_storage",
            "dtr_storage is %s, and dtr_storage_settings is empty" % storage,
            "give the settings of the store, such as its bucket",
        )
    if storage != "nfs":
        return
    if node.s["nfs_url"] and not node.s["nfs_url"].startswith("nfs://"):
        add(
            "dtr_storage",
            "dtr_nfs_url %s is no share" % node.s["nfs_url"],
            "write it like nfs://10.0.0.9/export/images",
        )
    planned = any(str(name).partition("=")[0].rstrip("?") in NFS_PACKAGES for name in node.s["extra_packages"])
    if not planned and not node.module.get_bin_path("mount.nfs", opt_dirs=["/sbin", "/usr/sbin"]):
        add(
            "dtr_nfs_client",
            "the node has no NFS client",
            "set base_extra_packages to [nfs-common], or [nfs-utils] on the RHEL family",
        )
    if (
        "\tnfs\n" not in read_text("/proc/filesystems")
        and node.module.run_command(["modprobe", "-n", "-q", "nfs"])[0] != 0
    ):
        add(
            "dtr_nfs_client",
            "the kernel of the node cannot mount NFS",
            "install the modules of its kernel, or choose another dtr_storage",
        )


def check_certificate(node: Any, add: Add) -> None:
    """An operator's authority is only of use with a certificate that it signed."""
    if node.s["own_authority"] != bool(node.s["own_certificate"]):
        add(
            "dtr_certificate",
            "registry_ca_file, dtr_certificate_file and dtr_key_file belong together, and not all of them are there",
            "set all three, or none: clusterctl makes a certificate then",
        )


def check_version(node: Any, here: List[Any], everywhere: List[Any], add: Add) -> None:
    """Whether the version can be installed, goes with UCP, and follows on the one that runs."""
    wanted = node.s["version"]
    wrong = unsupported(wanted)
    if wrong:
        add("dtr_version", wrong, 'set dtr_version, quoted, for example "2.9.27"')
        return
    wrong = ucp_too_old(wanted, node.s["ucp_version"])
    if wrong:
        add("dtr_ucp_version", wrong, "upgrade UCP first, or choose an older dtr_version")
    for replica in everywhere:
        wrong, advice = forbidden_step(replica.version, wanted)
        if not wrong and not here and replica.version != wanted:
            wrong = "the registry runs %s, and a replica of version %s cannot join it" % (replica.version, wanted)
            advice = (
                "set dtr_version to %s, or upgrade the registry first: `clusterctl service upgrade dtr --version %s`"
                % (replica.version, wanted)
            )
        if wrong:
            add("dtr_version", wrong, advice)
            return
