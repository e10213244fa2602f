"""Lab nodes with a kernel of their own, and a controller that is patient enough for them."""

import subprocess

import yaml

import product

# Installing them in user-mode Linux would take minutes on each node.
PACKAGES = "docker.io docker-cli etcd-server etcd-client ucarp docker-registry apache2-utils nfs-kernel-server"
PATIENCE = {
    "docker_wait": 300,
    "etcd_wait": 240,
    "swarm_wait": 240,
    "etcd_command_timeout": 30,
    "etcd_dial_timeout": 20,
    "etcd_verify_wait": 60,
    "swarm_verify_wait": 90,
    "ucarp_check_timeout": 15,
    "base_watch_updates": False,
}


class KernelLab(product.Lab):
    def __init__(self, name, directory):
        super().__init__(name, directory, "trixie")
        self.use_kernel("own", PACKAGES)

    def use_kernel(self, kernel, packages=""):
        """Chooses the kernel of the nodes that the next `up` adds."""
        self.env.update(CLUSTERCTL_LAB_KERNEL=kernel, CLUSTERCTL_LAB_PACKAGES=packages)

    def sh(self, node, command, check=True):
        result = self.run("exec", node, "sh", "-c", command, check=False, stdin=subprocess.DEVNULL)
        assert result.returncode == 0 or not check, f"{node}: {command}: {result.stdout}{result.stderr}"
        return result.stdout.strip()

    def feed(self, node, command, data):
        return subprocess.check_output(
            [product.ROOT / "scripts" / "lab", "exec", node, "sh", "-c", command], env=self.env, input=data, timeout=600
        )

    def cut_power(self, node):
        """Switches the node off and on.

        Syncing a new file commits the journal, so unsynced files come back empty, which is the worst case.
        """
        self.sh(node, "dd if=/dev/zero of=$(mktemp -p /var/tmp) count=1 conv=fsync")
        self.run("kill", node)
        self.run("start", node)


def patient_controller(lab, directory, **options):
    controller = product.Product(lab, directory, **options)
    settings = yaml.safe_load(controller.config.read_text())
    settings["ansible"]["env"] = {"ANSIBLE_TIMEOUT": "120"}
    settings["looks"] = {"manager_interval": 20}
    settings["monitor"] = {
        "timeout": 60
    }  # While such a node starts containers, its sshd does not greet within the usual 5 s.
    controller.config.write_text(yaml.safe_dump(settings))
    controller.start()
    controller.rest("PATCH", "/v1/globals", {"vars": dict(PATIENCE, service_vip=lab.vip)}, status=200)
    return controller
