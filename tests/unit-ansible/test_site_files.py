"""Archives of images that a site keeps on the control host, and their way to nodes."""

import json
import subprocess
import types

import pytest
from stand_in import Engine

from ansible.module_utils.clusterctl_problem import Problem


# ---- which files ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "name, found",
    [
        ("ucp_images_3.2.8.tar.gz", True),
        ("docker_ucp_images_3.2.8.tar.gz", True),
        ("mke-3.2.8.tar", True),
        ("ucp_images_3.2.80.tar.gz", False),
        ("ucp_images_13.2.8.tar.gz", False),
        ("ucp_images_win_3.2.8.tar.gz", False),
        ("ucp_images_s390x_3.2.8.tar.gz", False),
        ("dtr_images_3.2.8.tar.gz", False),
        ("ucp_images_3.2.8.txt", False),
    ],
)
def test_archives_are_found_by_name(plugin, tmp_path, name, found):
    (tmp_path / name).write_text("")
    archives = plugin("filter", "clusterctl_files").clusterctl_archives
    wanted = [str(tmp_path / name)] if found else []
    assert (
        archives(str(tmp_path), ["ucp", "mke"], "3.2.8")
        == wanted
        == archives([str(tmp_path), str(tmp_path / name)], ["ucp", "mke"], "3.2.8")
    )
    assert archives([str(tmp_path)], ["ucp", "mke"], "") == [] == archives(["/no/such/place"], ["ucp"], "3.2.8")


# ---- images -----------------------------------------------------------------------------------


def test_an_archive_is_missing_until_all_its_images_are_there(plugin, tmp_path):
    images = plugin("modules", "clusterctl_images")
    there = Engine(str(tmp_path / "engine.sock"), {("GET", "/images/docker/ucp:3.2.8/json"): {}})
    engine = images.Engine(str(tmp_path / "engine.sock"))
    files = [{"name": "a.tar", "size": 5}]
    assert images.missing(engine, {}, files) == ["a.tar"]
    record = {"a.tar": {"size": 5, "images": ["docker/ucp:3.2.8"]}}
    assert images.missing(engine, record, files) == [] and images.missing(
        engine, record, [{"name": "a.tar", "size": 6}]
    ) == ["a.tar"]
    record["a.tar"]["images"].append("docker/ucp-agent:3.2.8")
    assert images.missing(engine, record, files) == ["a.tar"] and there.calls


def test_loading_tells_the_images(plugin, tmp_path):
    images = plugin("modules", "clusterctl_images")
    archive = tmp_path / "copy"
    archive.write_text("")
    said = "Loaded image: docker/ucp:3.2.8\nLoaded image ID: sha256:ab\n"
    module = types.SimpleNamespace(run_command=lambda words: (0, said, ""))
    assert images.load(module, "a.tar", str(archive)) == ["docker/ucp:3.2.8", "sha256:ab"] and not archive.exists()
    module.run_command = lambda words: (1, "", "open /x: no such file\n")
    with pytest.raises(Problem, match="a.tar cannot be loaded: open /x"):
        images.load(module, "a.tar", str(archive))


def test_files_go_to_a_module_that_lacks_them(top, tmp_path):
    """The action on this machine, with a module that wants what it has not seen."""
    (tmp_path / "library").mkdir()
    (tmp_path / "library" / "wants.py").write_text(
        "from ansible.module_utils.basic import AnsibleModule\n"
        "module = AnsibleModule(dict(files=dict(type='list'), copies=dict(type='dict', default={}), word=dict()))\n"
        "p = module.params\n"
        "texts = [open(path).read() for path in p['copies'].values()]\n"
        "module.exit_json(changed=bool(texts), texts=texts, word=p['word'], missing=[] if texts else ['b'])\n"
    )
    for name in "ab":
        (tmp_path / name).write_text("text of " + name)
    sent = {"to": "wants", "files": [str(tmp_path / "a"), str(tmp_path / "b")], "options": {"word": "w"}}
    task = {"name": "Send", "clusterctl_send": sent, "register": "sent"}
    keep = {
        "name": "Keep",
        "ansible.builtin.copy": {"content": "{{ sent | to_json }}", "dest": str(tmp_path / "out"), "mode": "0600"},
    }
    (tmp_path / "play.json").write_text(
        json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task, keep]}])
    )
    environment = {
        "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
        "LANG": "C.UTF-8",
        "HOME": str(tmp_path),
        "ANSIBLE_CONFIG": str(top / "ansible.cfg"),
        "ANSIBLE_LIBRARY": str(tmp_path / "library"),
    }
    done = subprocess.run(
        ["/usr/bin/ansible-playbook", "-c", "local", "-i", "localhost,", str(tmp_path / "play.json")],
        env=environment,
        cwd=tmp_path,
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stdout
    sent = json.loads((tmp_path / "out").read_text())
    assert (sent["texts"], sent["word"], sent["changed"]) == (["text of b"], "w", True)
