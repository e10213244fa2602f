"""A cluster that the last release has built, with services that write rows, and with their backups."""

import contextlib
import subprocess

import product
import released_package
from moving_rows import NODES, VOLUMES, assert_has_all_rows, create
from real_cluster import give_image

until = product.Product.until

FOLDERS = {"db": VOLUMES + "/db/_data", "books": VOLUMES + "/books/_data", "wiki": "/srv/wiki"}
HOMES = {"db": "node2", "books": "node3", "wiki": "node2"}
MOUNTS = {"db": "src=db", "books": "src=books", "wiki": "type=bind,src=/srv/wiki"}
PIN = "--constraint 'node.labels.clusterctl.pin.books == true'"


@contextlib.contextmanager
def cluster_of_the_release(folder, spare_machines=0, name="reldata"):
    program = released_package.program()
    lab = product.Lab(name, folder / "lab")
    lab.run("down", check=False)
    with contextlib.ExitStack() as ending:
        ending.callback(lab.run, "down")
        lab.up(len(NODES) + spare_machines)
        c = product.Product(lab, folder, released_package.TREE / "playbooks", copies=True)
        c.program = program
        ending.callback(c.stop)
        c.start()
        for node in NODES:
            group = "service-master" if node == "node1" else "service-worker"
            c.cli("node", "add", node, "--addr", lab.address(node), "--host-group", group)
            lab.sh(node, "mkdir /srv/wiki; touch -d yesterday /srv/wiki")
        c.do("commission", NODES)
        give_image(lab, *NODES)
        yield lab, c


@contextlib.contextmanager
def only_on(lab, *nodes):
    others = " ".join(node for node in NODES if node not in nodes)
    lab.sh("node1", f"for node in {others}; do docker node update --availability pause $node; done")
    yield
    lab.sh("node1", f"for node in {others}; do docker node update --availability active $node; done")


def assert_at_home(lab, c, *names):
    for name in names:
        assert_has_all_rows(lab, c, HOMES[name], name, FOLDERS[name])


def start_writer(lab, c, name, *options):
    with only_on(lab, HOMES[name]):
        create(lab, name, MOUNTS[name], *options)
        until(lambda: lab.sh(HOMES[name], f"cat /run/lock/{name}.acks", check=False), 180, name + " writes")
    assert_at_home(lab, c, name)


def start_this_release(c):
    c.config.write_text(c.config.read_text().replace(str(released_package.TREE), str(product.ROOT)))
    c.program = product.BINARY
    c.start()


def guards(lab):
    """Returns the names of the guards of volumes, by node."""
    return {node: set(lab.sh(node, "docker volume ls -qf label=clusterctl.guard").split()) for node in NODES}


def await_guards(lab, *more_on_node1):
    wanted = {"node1": {"db", "books", *more_on_node1}, "node2": {"books"}, "node3": {"db"}}
    until(lambda: guards(lab) == wanted, 180, "each node has its guards")


def shown(c, *words, code=0):
    done = c.cli(*words, code=None)
    print("$ clusterctl", *words, "\n" + done.stdout + done.stderr)
    assert code in (None, done.returncode), done.stdout + done.stderr
    return done.stdout


def rows(lab, name, node=None):
    return set(lab.sh(node or HOMES[name], f"cat {FOLDERS[name]}/rows").split())


def back_up(c, *services):
    """Returns the id of a backup that has the data of each service."""
    shown(c, "cluster", "backup")
    listed = c.rest("GET", "/v1/backups/volumes", status=200)
    assert {one["state"] for one in listed["services"]} == {"good"}, listed["services"]
    made = [one for one in listed["backups"] if one["id"] == listed["backups"][0]["id"]]
    assert {name for one in made for name in one["services"]} == set(services)
    return made[0]["id"]


def back_up_to(c, safe, *services):
    """Turns all backups on, and leaves their key and a copy of them in the folder."""
    subprocess.run(["age-keygen", "-o", safe / "key"], check=True, capture_output=True)
    public = subprocess.check_output(["age-keygen", "-y", safe / "key"], text=True).strip()
    place = ["--to", safe / "backups", "--allow-same-disk"]
    (safe / "backups").mkdir()
    shown(c, "cluster", "backup-policy", "--recipient", public, *place, "--volumes")
    backup = back_up(c, *services)
    until(lambda: not c.rest("GET", "/v1/backups/policy")["copy"]["pending"], 180, "the backup is copied")
    return backup
