"""The README's installation and docs/tutorial.md, typed as they stand into a terminal of 80 columns on the first of three bare machines."""

import io
import pathlib
import sys
import tarfile

import pytest

import product
from package_build import package

sys.path.append(str(product.ROOT / "tests" / "api"))
import manual_blocks as manual  # pylint: disable=wrong-import-order

NODES = ["node1", "node2", "node3"]


def web_server():
    """Returns the files of an image that takes the place of nginx, since the lab has no registry."""
    archive, page = io.BytesIO(), b"<title>Welcome to nginx!</title>\n"
    with tarfile.open(fileobj=archive, mode="w", dereference=True) as tar:
        tar.add("/bin/busybox", "busybox")
        entry = tarfile.TarInfo("index.html")
        entry.size = len(page)
        tar.addfile(entry, io.BytesIO(page))
    return archive.getvalue()


@pytest.fixture(scope="module", name="lab")
def three_bare_machines(tmp_path_factory):
    """The administrator is root on node1, and has a key for the user ops on all three."""
    folder = tmp_path_factory.mktemp("lab")
    lab = product.Lab("tutorial", folder, product.HOST_RELEASE)
    lab.run("down", check=False)
    lab.up(3)
    lab.feed("node1", "mkdir -p /root/build/package; cat >/root/build/package/clusterctl_1.deb", package())
    lab.feed("node1", "umask 077; cat >/root/.ssh/id_ed25519", pathlib.Path(lab.settings["LAB_SSH_KEY"]).read_bytes())
    # Ansible's collections take long to install, and no playbook uses them.
    lab.sh("node1", "echo 'APT::Install-Recommends false;' >/etc/apt/apt.conf.d/99lean; apt-get install -y ansible-core openssh-client curl")
    for node in NODES:
        lab.sh(node, "echo '127.0.0.1 registry-1.docker.io' >>/etc/hosts; : >/root/.ssh/authorized_keys")
    yield lab
    lab.run("down")


def type_block(lab, text):
    commands = text.replace("10.0.0.", lab.vip.removesuffix("100"))
    script = "cd /root; scripts/package() { :; }\n" + manual.script_of([commands])
    shown, = manual.run_in_terminal([str(product.ROOT / "scripts/lab"), "exec", "node1", "env", "TERM=xterm", "bash", "-c", script], lab.env, 400)
    print(commands + shown)
    return shown


def follow(lab, blocks):
    shown = ""
    for block in blocks:
        if block.language == "text":
            manual.assert_shown(block.text, shown)
        elif block.is_run:
            shown = type_block(lab, block.text)


@pytest.mark.full
def test_the_tutorial_leads_from_bare_machines_to_a_repaired_cluster(lab):
    blocks = manual.blocks("docs/tutorial.md")
    service = next(i for i, block in enumerate(blocks) if "docker service create" in block.text)
    follow(lab, blocks[:service])
    for node in NODES:
        lab.feed(node, "docker import -c 'CMD [\"/busybox\", \"httpd\", \"-f\"]' - nginx", web_server())
    follow(lab, blocks[service:])
    assert lab.sh("node3", "docker node ls --format '{{.Status}} {{.Availability}}'").splitlines() == ["Ready Active"] * 3


def test_the_readme_has_the_commands_and_the_output_of_the_tutorial():
    tutorial = "".join(block.text for block in manual.blocks("docs/tutorial.md")).splitlines()
    lines = [line for block in manual.blocks("README.md") if block.heading.startswith("Install") for line in block.text.splitlines()]
    assert len(lines) > 8 and [line for line in lines if line not in tutorial] == []
