"""The README's installation and docs/tutorial.md, typed as they stand into a terminal of 80 columns.

The first of three bare machines gets the controller. A fourth is the workstation, and offers a newer engine.
"""

import pathlib
import sys

import pytest

import product
from package_build import package
from site_server import Site
from slow_services import busybox_with

sys.path.append(str(product.ROOT / "tests" / "api"))
import manual_blocks as manual  # pylint: disable=wrong-import-order

NODES = ["node1", "node2", "node3"]
WORKSTATION = "node4"
# This image takes the place of nginx, since the lab cannot reach Docker Hub. It needs a few seconds to start.
WEB_SERVER = {
    "index.html": "<title>Welcome to nginx!</title>\n",
    "bin/wget": '#!/busybox sh\nexec /busybox wget "$@"\n',
    "serve": (
        "#!/busybox sh\ntrap 'kill $!; /busybox sleep 1; exit 0' TERM\n/busybox sleep 3\n/busybox httpd -f & wait\n"
    ),
}


@pytest.fixture(scope="module", name="lab")
def three_bare_machines(tmp_path_factory):
    """The administrator is root on node1, and ops on the workstation.

    Both have a key for the user ops on the three machines.
    """
    folder = tmp_path_factory.mktemp("lab")
    lab = product.Lab("tutorial", folder, product.HOST_RELEASE)
    lab.run("down", check=False)
    lab.up(4)
    lab.feed("node1", "mkdir -p /root/build/package; cat >/root/build/package/clusterctl_1.deb", package())
    for node, user in (("node1", "root"), (WORKSTATION, "ops")):
        lab.feed(
            node,
            f"su {user} -c 'umask 077; cat >~/.ssh/id_ed25519'",
            pathlib.Path(lab.settings["LAB_SSH_KEY"]).read_bytes(),
        )
    client = "docker.io" if product.HOST_RELEASE == "bookworm" else "docker-cli"
    lab.sh(WORKSTATION, "apt-get install -y --no-install-recommends curl openssh-client " + client)
    # Ansible's collections take long to install, and no playbook uses them.
    lab.sh(
        "node1",
        (
            "echo 'APT::Install-Recommends false;' >/etc/apt/apt.conf.d/99lean; apt-get install -y ansible-core"
            " openssh-client curl"
        ),
    )
    for node in NODES:
        lab.sh(node, "echo '127.0.0.1 registry-1.docker.io' >>/etc/hosts; : >/root/.ssh/authorized_keys")
    yield lab
    lab.run("down")


def type_block(lab, text, on="node1"):
    commands = text.replace("10.0.0.", lab.vip.removesuffix("100"))
    script = "cd; unset http_proxy https_proxy; scripts/package() { :; }\n" + manual.script_of([commands])
    shell = ["su", "ops", "-s", "/bin/bash", "-c", script] if on == WORKSTATION else ["bash", "-c", script]
    (shown,) = manual.run_in_terminal(
        [str(product.ROOT / "scripts/lab"), "exec", on, "env", "TERM=xterm", *shell], lab.env, 900
    )
    print(commands + shown)
    return shown


def follow(lab, blocks, on="node1"):
    shown = ""
    for block in blocks:
        if block.language == "text":
            manual.assert_shown(block.text, shown)
        elif block.is_run:
            shown = type_block(lab, manual.write_file(block.file, block.text) if block.file else block.text, on)


def part_of_tutorial(first, after_last=None):
    blocks = manual.blocks("docs/tutorial.md")
    headings = [block.heading for block in blocks]
    return blocks[headings.index(first) : headings.index(after_last) if after_last else None]


def manager_of_the_context(lab):
    return lab.sh(WORKSTATION, "su - ops -c \"timeout 20 docker info --format '{{.Name}}'\"", check=False)


@pytest.mark.full
def test_the_tutorial_leads_from_bare_machines_to_a_repaired_cluster(lab):
    follow(lab, part_of_tutorial("Install the controller", "Let your account in"))
    assert (
        lab.sh("node3", "docker node ls --format '{{.Status}} {{.Availability}}'").splitlines() == ["Ready Active"] * 3
    )


@pytest.mark.full
def test_the_tutorial_deploys_a_stack_from_the_workstation_without_a_restart(lab):
    engines = [lab.sh(node, "systemctl show -P InvocationID docker") for node in NODES]
    follow(lab, part_of_tutorial("Let your account in", "Deploy a stack"))
    assert [lab.sh(node, "systemctl show -P InvocationID docker") for node in NODES] == engines
    # The user has logged in to node1 before, and once to the virtual address.
    lab.sh(WORKSTATION, f"su ops -c 'ssh-keyscan {lab.address('node1')} {lab.vip} >~/.ssh/known_hosts'")
    for node in NODES:
        lab.feed(
            node, "docker import -c 'CMD [\"/serve\"]' -c 'ENV PATH=/bin' - nginx:alpine", busybox_with(WEB_SERVER)
        )
    follow(lab, part_of_tutorial("Deploy a stack", "Upgrade Docker while it runs"), WORKSTATION)


@pytest.mark.full
def test_the_stack_of_the_tutorial_answers_every_request_during_the_upgrade(lab):
    site = Site(lab, WORKSTATION)
    site.serve_packages()
    site.make_known(*NODES, WORKSTATION)
    version = site.newer_version("docker.io")
    site.offer_newer("docker.io", version + "+lab-1")
    follow(lab, part_of_tutorial("Upgrade Docker while it runs"), WORKSTATION)
    answers = lab.sh(WORKSTATION, "cat /home/ops/answers").split()
    print(len(answers), "requests")
    assert set(answers) == {"200"} and len(answers) > 20
    assert {lab.sh(node, "docker version --format '{{.Server.Version}}' | cut -d+ -f1") for node in NODES} == {version}
    assert "nothing to do" in type_block(lab, "clusterctl service upgrade docker --yes\n")


@pytest.mark.full
def test_an_image_that_the_workstation_pushes_runs_on_all_nodes(lab):
    """The workstation also has the registry here, which saves a machine."""
    lab.sh(WORKSTATION, "systemctl disable --now docker.socket docker || :")
    type_block(
        lab,
        (
            "clusterctl global set registry_provider=distribution registry_address=10.0.0.14:5000\nclusterctl discover"
            " ops@10.0.0.14 --host-group worker\nclusterctl node commission node4 --capabilities=registry"
            " --keep-existing --yes\nclusterctl node update --yes\n"
        ),
    )
    said = type_block(lab, "ssh ops@10.0.0.11 clusterctl docker-context tutorial --script | sh\n", WORKSTATION)
    assert "you are logged in" in said
    push = next(block.text for block in manual.blocks("docs/applications.md") if "docker push" in block.text)
    type_block(
        lab,
        "mkdir shop; cd shop; printf 'FROM nginx:alpine\\nLABEL shop=1\\n' >Dockerfile\n"
        "sed 's,nginx:alpine,10.0.0.14:5000/shop:1,; s/published: 80/published: 81/' ../stack.yml >stack.yml\n" + push,
        WORKSTATION,
    )
    product.Product.until(
        lambda: all(lab.sh(node, "docker ps -q -f name=shop_web -f health=healthy") for node in NODES),
        120,
        "the tasks run",
    )


@pytest.mark.full
def test_the_context_works_on_each_manager_that_gets_the_address(lab):
    seen = {manager_of_the_context(lab)}
    for _ in NODES[1:]:
        lab.sh(manager_of_the_context(lab), "systemctl stop clusterctl-ucarp")
        seen.add(
            product.Product.until(
                lambda: next(iter({manager_of_the_context(lab)} - seen - {""}), ""), 60, "the next manager answers"
            )
        )
    assert seen == set(NODES)


@pytest.mark.full
def test_unsetting_the_variable_takes_only_its_accounts_out_of_the_group(lab):
    lab.sh("node2", "adduser nobody docker")
    type_block(lab, "clusterctl global set docker_users-\nclusterctl node update --yes\n")
    assert [lab.sh(node, "getent group docker | cut -d: -f4") for node in NODES] == ["", "nobody", ""]


def test_the_readme_installs_with_the_commands_of_the_tutorial():
    tutorial = "".join(block.text for block in manual.blocks("docs/tutorial.md")).splitlines()
    lines = [
        line for block in manual.blocks("README.md") if block.heading == "Install" for line in block.text.splitlines()
    ]
    assert len(lines) > 2 and [line for line in lines if line not in tutorial] == []


def test_each_file_of_the_tutorial_has_a_name():
    assert [
        block.text
        for block in manual.blocks("docs/tutorial.md")
        if block.language not in ("sh", "text") and not block.file
    ] == []
