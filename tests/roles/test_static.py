"""What can be said of the roles and playbooks without a node. Fast; part of every run of the tests."""

import functools
import os
import pathlib
import re
import subprocess

import pytest
import yaml
from jinja2 import Environment, nodes

TOP = pathlib.Path(__file__).resolve().parents[2]
DOORS = ("check", "main", "upgrade", "verify", "cleanup", "forget")
ROLES = sorted(path for path in (TOP / "roles").iterdir() if path.is_dir())
PLAYBOOKS = sorted(path.stem for path in (TOP / "playbooks").glob("*.yml") if path.stem not in ("catalog", "hints"))
FORBIDDEN = {"serial", "run_once", "throttle", "tags", "import_role", "ansible.builtin.import_role"}
# The tasks of all drained hosts count towards the same limits, so one call has to move them all. A batch also has one note of what works.
RUNS_ONCE = [TOP / f"roles/swarm/tasks/{name}.yml" for name in ("drain/move_once", "note", "return")]


def read(path):
    return yaml.safe_load(path.read_text())


def mappings(value):
    """Every mapping in a document, from the outside in."""
    if isinstance(value, dict):
        yield value
        for inner in value.values():
            yield from mappings(inner)
    elif isinstance(value, list):
        for inner in value:
            yield from mappings(inner)


def task_files():
    return sorted(TOP.glob("playbooks/*.yml")) + sorted(TOP.glob("playbooks/tasks/*.yml")) + sorted(TOP.glob("roles/*/tasks/**/*.yml"))


def specs(role):
    return read(role / "meta" / "argument_specs.yml")["argument_specs"]


@pytest.mark.parametrize("role", ROLES, ids=lambda r: r.name)
def test_every_door_is_there_and_has_its_entry_point(role):
    for door in DOORS:
        assert (role / "tasks" / (door + ".yml")).exists(), "%s has no door %s" % (role.name, door)
        assert specs(role)[door]["short_description"]
    for entry in specs(role):
        assert (role / "tasks" / (entry + ".yml")).exists(), "%s: the entry point %s has no task file" % (role.name, entry)


def test_an_import_names_its_file_from_its_own_folder_and_an_include_from_that_of_the_doors():
    """Ansible crashes if it finds an import only further up."""
    for path in TOP.glob("roles/*/tasks/**/*.yml"):
        doors = TOP.joinpath(*path.relative_to(TOP).parts[:3])
        for task in mappings(read(path)):
            for action, folder in (("import_tasks", path.parent), ("include_tasks", doors)):
                name = task.get("ansible.builtin." + action)
                assert not isinstance(name, str) or "{{" in name or (folder / name).is_file(), (path, name)


def test_what_schedules_has_the_door_availability():
    services = read(TOP / "playbooks" / "catalog.yml")["services"]
    named = [name for name, service in services.items() if service.get("schedules")]
    assert named
    assert [role.name for role in ROLES if (role / "tasks" / "availability.yml").exists()] == sorted(named)
    assert all("availability" in specs(TOP / "roles" / name) for name in named)


def test_what_hands_over_has_the_door_handover():
    services = read(TOP / "playbooks" / "catalog.yml")["services"]
    named = [name for name, service in services.items() if service.get("hands_over") or service.get("withdraws")]
    assert named
    assert [role.name for role in ROLES if (role / "tasks" / "handover.yml").exists()] == sorted(named)


@pytest.mark.parametrize("role", ROLES, ids=lambda r: r.name)
def test_defaults_are_those_of_the_specs(role):
    options = {}
    for door in specs(role).values():
        options.update(door.get("options") or {})
    assert all(option.get("description") and option.get("type") for option in options.values())
    described = {name: option["default"] for name, option in options.items() if "default" in option}
    assert (read(role / "defaults" / "main.yml") or {}) == described


@pytest.mark.parametrize("role", ROLES, ids=lambda r: r.name)
def test_a_role_has_its_papers(role):
    for name in ("README.md", "meta/main.yml", "vars/Debian.yml", "vars/RedHat.yml"):
        assert (role / name).exists(), name
    assert read(role / "meta" / "main.yml")["dependencies"] == []


SYSTEMS = {("Debian", "bookworm"): "Debian 12", ("Ubuntu", "jammy"): "Ubuntu 22.04", ("EL", "8"): "RHEL 8", ("EL", "9"): "RHEL 9"}


@pytest.mark.parametrize("role", ROLES, ids=lambda r: r.name)
def test_a_role_lists_no_platform_that_the_support_table_refuses(role):
    table = (TOP / "docs" / "support.md").read_text().partition("| service |")[2].partition("\n\n")[0]
    systems, _line, *rows = ([cell.strip() for cell in line.strip("| ").split("|")] for line in table.splitlines())
    own = [dict(zip(systems, cells)) for name, *cells in rows if "/roles/%s/" % role.name in name]
    assert own and {cell for row in own for cell in row.values()} <= {"real", "stand-in", "untested", "refused"}
    for platform in read(role / "meta" / "main.yml")["galaxy_info"]["platforms"]:
        for version in platform["versions"]:
            assert {row[SYSTEMS[platform["name"], version]] for row in own} != {"refused"}, (platform["name"], version)


@pytest.mark.parametrize("name", PLAYBOOKS)
def test_plays_follow_the_contract(name):
    for play in read(TOP / "playbooks" / (name + ".yml")):
        if name == "load_site_steps":  # It is only parsed.
            assert play["hosts"] == "!all"
            continue
        if name in ("scan", "power"):  # They run on the control host, and must not reach a node.
            assert (play["hosts"], play["connection"], play["become"], play["gather_facts"]) == ("clusterctl_bmcs", "local", False, False)
            continue
        assert re.match(r"clusterctl_targets(:clusterctl_peers)?$", play["hosts"])
        assert play["strategy"] == "linear" and play["gather_facts"] is False and play["become"] is True and play["any_errors_fatal"] is False
        assert play["environment"] == {"CLUSTERCTL_RUN_ID": "{{ clusterctl_run_id | default('') }}"}


def test_a_task_that_runs_once_and_ignores_unreachable_hosts_ignores_errors_too():
    """Otherwise Ansible ends the whole play."""
    once = [task for path in RUNS_ONCE for task in read(path) if task.get("run_once")]
    assert [task["name"] for task in once if task.get("ignore_unreachable") and not task.get("ignore_errors")] == []


@pytest.mark.parametrize("path", task_files(), ids=lambda p: str(p.relative_to(TOP)))
def test_forbidden_words(path):
    for mapping in mappings(read(path)):
        assert FORBIDDEN & set(map(str, mapping)) <= ({"run_once"} if path in RUNS_ONCE else set()), path
        # With an extension the arguments are not validated, and nobody says so.
        assert not str(mapping.get("tasks_from", "")).endswith((".yml", ".yaml"))
        for name in ("ansible.builtin.shell", "shell", "ansible.builtin.raw", "raw", "ansible.builtin.service", "service"):
            assert name not in mapping or name == "service" and not isinstance(mapping[name], dict), "%s uses %s" % (path, name)
        command = mapping.get("ansible.builtin.command")
        assert command is None or isinstance(command, dict) and "argv" in command, "%s: commands are lists" % path


def test_nothing_relies_on_the_https_of_ansible():
    """That of ansible-core 2.14 fails on nodes with Python 3.12 or later."""
    for path in task_files():
        for mapping in mappings(read(path)):
            for name in {"ansible.builtin.uri", "ansible.builtin.get_url", "ansible.builtin.apt_key"} & set(mapping):
                assert mapping[name]["url"].startswith("http://"), path
    assert not [path for folder in ("roles", "playbooks") for path in (TOP / folder).rglob("*.py") if "module_utils.urls" in path.read_text()]


def variables_beside(path):
    """Returns the variables of the role that has this task file."""
    own = TOP.joinpath(*path.relative_to(TOP).parts[:2]) / "vars" / "main.yml"
    return read(own) if own.exists() else {}


def always_names_a_host(task, variables):
    """Newer releases of ansible-core fail on an empty delegate_to even when the task is skipped."""
    target = str(task["delegate_to"])
    target = variables.get(target[3:-3], target)
    loop_variable = (task.get("loop_control") or {}).get("loop_var", "item")
    return ("{{" not in target or target.endswith(" or inventory_hostname }}")
            or ("loop" in task and target in ("{{ %s }}" % loop_variable, "{{ %s.host }}" % loop_variable)))


@pytest.mark.parametrize("task, fine", [
    ({"delegate_to": "{{ peer }}"}, False),
    ({"delegate_to": "{{ peer }}", "when": "peer != ''"}, False),
    ({"delegate_to": "{{ item }}"}, False),
    ({"delegate_to": "{{ other }}", "loop": [], "loop_control": {"loop_var": "other"}}, True),
    ({"delegate_to": "{{ peer or inventory_hostname }}"}, True),
    ({"delegate_to": "localhost"}, True),
    ({"delegate_to": "{{ item.host }}", "loop": []}, True),
    ({"delegate_to": "{{ peer_or_self }}"}, True),
    ({"delegate_to": "{{ only_peer }}"}, False),
])
def test_an_empty_delegate_is_found(task, fine):
    assert always_names_a_host(task, {"peer_or_self": "{{ peer or inventory_hostname }}", "only_peer": "{{ peer }}"}) is fine


def test_every_delegate_is_a_host_name():
    delegated = [(path, task) for path in task_files() for task in mappings(read(path)) if "delegate_to" in task]
    assert delegated
    assert [(str(path), task["name"]) for path, task in delegated if not always_names_a_host(task, variables_beside(path))] == []


def test_every_variable_that_names_a_file_of_the_control_host_is_guarded():
    """The controller refuses its own files in these variables, and the catalog names them."""
    guarded = {name for entry in read(TOP / "playbooks/catalog.yml")["services"].values() for name in entry.get("host_files", [])}
    declared = {name for role in ROLES for door in specs(role).values() for name in door.get("options", {})}
    text = "\n".join(path.read_text() for path in TOP.glob("roles/*/**/*.yml"))
    read_here = set(re.findall(r"lookup\('ansible\.builtin\.\w+', (\w+)", text))
    read_here |= set(re.findall(r"(\w+)\]?(?: \| default\([^)]*\))? \| clusterctl_(?:files|archives)", text))
    assert len(read_here & declared) >= 6
    assert read_here & declared <= guarded <= declared


def is_boolean(node):
    """Whether the condition is true or false by itself. Newer Ansible takes no text for either. Of a variable only its name is seen here."""
    if isinstance(node, (nodes.And, nodes.Or)):
        return is_boolean(node.left) and is_boolean(node.right)
    if isinstance(node, nodes.Filter) and node.name == "default":
        return is_boolean(node.args[0])
    if isinstance(node, nodes.Const):
        return isinstance(node.value, bool)
    return not isinstance(node, nodes.Filter) or node.name in ("clusterctl_first_failed", "swarm_uses_shares", "swarm_depends_on_others")


@pytest.mark.parametrize("condition, fine", [
    ("a | default('') != '' or b", True), ("a | default('') or b == 1", False), ("a | default(false)", True), ("a | length", False), ("not a | length", True)])
def test_a_condition_that_is_a_text_is_found(condition, fine):
    assert is_boolean(parsed(condition)) is fine


def parsed(condition):
    return Environment().parse("{{ %s }}" % condition).body[0].nodes[0]


def test_every_condition_is_true_or_false():
    wrong = []
    for path in task_files():
        for task in mappings(read(path)):
            for word in ("when", "failed_when", "changed_when", "until"):
                given = task.get(word, [])
                for condition in given if isinstance(given, list) else [given]:
                    if not is_boolean(parsed(condition)):
                        wrong.append((path.name, condition))
    assert wrong == []


def test_nothing_stands_beside_the_playbooks():
    """It would override what the controller says. The controller leaves only the shell of the gate to the playbooks."""
    assert {path.name: list(read(path)) for path in TOP.glob("playbooks/*_vars/*")} == {"clusterctl_gated.yml": ["ansible_shell_type"]}
    for name in ("group_vars", "host_vars"):
        assert os.readlink(TOP / "inventory" / name) == "../" + name


def test_variables_page_is_current():
    subprocess.run([str(TOP / "scripts" / "gen-variables"), "--check"], check=True)


def test_ansible_lint_has_no_exceptions():
    """The lint suite runs it."""
    lint = read(TOP / ".ansible-lint")
    assert lint["profile"] == "production" and not lint["skip_list"] and not lint["warn_list"]


EXAMPLES = ("inventory/lab.yml", "group_vars/all.yml", "group_vars/service-worker.yml", "host_vars/node4.yml")


def listed(inventory, *more):
    environment = dict(os.environ, LANG="C.UTF-8", ANSIBLE_CONFIG=str(TOP / "ansible.cfg"))
    done = subprocess.run(["/usr/bin/ansible-inventory", "-i", str(inventory), "--list", *more], cwd=TOP, env=environment, stdout=subprocess.PIPE,
                          check=True, text=True)
    return yaml.safe_load(done.stdout)


def test_the_examples_name_no_machine_and_set_nothing():
    """Who runs a playbook or plans in the checkout means his own cluster, whatever its nodes are called."""
    assert listed(TOP / "inventory" / "lab.yml")["_meta"]["hostvars"] == {}
    for name in EXAMPLES[1:]:
        assert read(TOP / name) is None, name


@pytest.mark.parametrize("name", ["check", "site"])
def test_a_playbook_refuses_the_inventory_that_is_not_filled_in(name):
    done = subprocess.run(["/usr/bin/ansible-playbook", f"playbooks/{name}.yml"], cwd=TOP, env=dict(os.environ, LANG="C.UTF-8"),
                          stdin=subprocess.DEVNULL, capture_output=True, check=False, text=True)
    assert done.returncode == 5 and "fill in inventory/lab.yml" in done.stderr


def test_the_examples_are_right_without_their_marks(tmp_path):
    for name in EXAMPLES:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(re.sub(r"(?m)^( *)# ( *[\w-]+:( |$))", r"\1\2", (TOP / name).read_text()))
    for name in ("group_vars", "host_vars"):
        (tmp_path / "inventory" / name).symlink_to(tmp_path / name)
    children = listed(tmp_path / "inventory" / "lab.yml", "--yaml")["all"]["children"]["clusterctl_targets"]["children"]
    assert set(children) == {"service-master", "service-worker"}
    # The files of group_vars/ and host_vars/ are read.
    assert all("service_vip" in host for host in children["service-master"]["hosts"].values())
    assert children["service-worker"]["hosts"]["node4"]["docker_log_max_size"] == "100m"


PLUGIN_FOLDERS = {"modules": "library", "module_utils": "module_utils", "filter": "filter_plugins", "action": "action_plugins"}


def reference_to(plugin):
    """Returns a pattern that matches a use of the plugin, and the suffix of the files to search."""
    if plugin.parent.name == "module_utils":
        return r"module_utils(\.| import .*)%s\b" % plugin.stem, ".py"
    if plugin.parent.name.startswith("filter"):
        names = re.findall(r'"(\w+)":', plugin.read_text().partition("class FilterModule")[2])
        return r"\|\s*(%s)\b" % "|".join(names or [plugin.stem + r"_\w+"]), ".yml"
    return r"(?m)^[ -]*({0}:|to: {0}$)".format(plugin.stem), ".yml"


@functools.lru_cache(maxsize=None)
def users_of(plugin):
    """Returns the roles that use the plugin, directly or through shared plugins, and "playbooks" if a playbook does."""
    pattern, suffix = reference_to(plugin)
    users = set()
    for path in [*TOP.glob("playbooks/**/*" + suffix), *TOP.glob("roles/**/*" + suffix)]:
        if re.search(pattern, path.read_text()):
            top, folder = path.relative_to(TOP).parts[:2]
            users |= {folder} if top == "roles" else users_of(path) if folder == "plugins" else {top}
    return users


@pytest.mark.parametrize("kind", PLUGIN_FOLDERS)
def test_only_shared_plugins_are_outside_the_roles(kind):
    plugins = sorted(TOP.glob("playbooks/plugins/%s/*.py" % kind))
    assert plugins
    for plugin in plugins:
        users = users_of(plugin)
        assert "playbooks" in users or len(users) > 1, "only %s uses %s: move it into that role" % (sorted(users), plugin.name)


@pytest.mark.parametrize("folder", PLUGIN_FOLDERS.values())
def test_plugins_used_outside_their_role_are_on_the_search_path(folder):
    """Ansible finds a role's plugins by itself only after loading the role, and a run may leave that role out."""
    searched = re.search(r"(?m)^%s = (.*)" % folder, (TOP / "ansible.cfg").read_text())[1].split(":")
    assert all((TOP / path).is_dir() for path in searched)
    for plugin in TOP.glob("roles/*/%s/*.py" % folder):
        others = users_of(plugin) - {plugin.parents[1].name}
        assert not others or str(plugin.parent.relative_to(TOP)) in searched, "%s use %s: add its folder to ansible.cfg" % (sorted(others), plugin)


def test_no_playbook_names_a_service():
    names = re.compile(r"\b(%s)(?![a-z])" % "|".join(role.name for role in ROLES))
    for path in [*(TOP / "playbooks" / (name + ".yml") for name in PLAYBOOKS), *TOP.glob("playbooks/tasks/*.yml")]:
        assert not names.findall(str(read(path))), path


def test_every_service_has_a_role_and_every_role_is_a_service():
    assert sorted(read(TOP / "playbooks" / "catalog.yml")["services"]) == [role.name for role in ROLES]


def test_every_script_that_a_role_installs_is_executable_as_lintian_demands():
    scripts = [path for folder in ("files", "templates") for path in TOP.glob(f"roles/*/{folder}/*") if path.is_file() and path.read_bytes()[:2] == b"#!"]
    assert scripts and not [path for path in scripts if not os.access(path, os.X_OK)]
