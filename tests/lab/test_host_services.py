"""Patches of nodes that also run Debian's nginx, PostgreSQL and cron, a timer, and a compose project. Each step builds
on the one before.

node1 is the manager, node2 and node3 are workers, and node4 serves packages. An update is Debian's own package with a
higher version.
"""

import time

import pytest

import product
from real_cluster import create, give_image, tasks
from site_server import Site

pytestmark = pytest.mark.full

NODES, WORKERS = ["node1", "node2", "node3"], ["node2", "node3"]
FILES = {
    "/srv/wiki/docker-compose.yml": """version: "3.7"
services:
  app: {image: "box:1", command: /busybox sleep 1000000, stop_signal: SIGKILL, restart: unless-stopped, networks: [shared]}
networks:
  shared: {external: true}
""",
    "/etc/systemd/system/wiki.service": """[Unit]
Requires=docker.service
After=docker.service
[Service]
Type=oneshot
RemainAfterExit=yes
WorkingDirectory=/srv/wiki
ExecStart=/usr/bin/docker-compose up -d
ExecStop=/usr/bin/docker-compose down
[Install]
WantedBy=multi-user.target
""",
    "/etc/systemd/system/report.service": "[Service]\nExecStart=/bin/sh -c 'sleep 4; exit 3'\n",
    "/etc/systemd/system/report.timer": (
        "[Timer]\nOnCalendar=*:*:0/10\nAccuracySec=1s\n[Install]\nWantedBy=timers.target\n"
    ),
    "/etc/systemd/system/broken.service": "[Service]\nExecStart=/bin/false\n[Install]\nWantedBy=multi-user.target\n",
    "/etc/systemd/system/looping.service": (
        "[Service]\nExecStart=/bin/sh -c 'sleep 2; exit 1'\nRestart=always\n[Install]\nWantedBy=multi-user.target\n"
    ),
    "/etc/systemd/system/warm-up.service": "[Service]\nExecStart=/bin/sleep 8\n[Install]\nWantedBy=multi-user.target\n",
}
KEEPALIVED = "vrrp_instance own {{\n interface eth0\n virtual_router_id 77\n virtual_ipaddress {{\n  {}/24\n }}\n}}\n"
WORKS = (
    "systemctl is-active nginx postgresql@*-main cron wiki report.timer | sort -u; docker ps -q -f"
    " label=com.docker.compose.project=wiki | wc -l"
)

lab = product.running_lab("host-services")
c = product.running_controller(imported=False)


@pytest.fixture(scope="module", name="site")
def package_archive(lab):
    site = Site(lab, "node4")
    site.serve_packages()
    return site


def offer_debians(lab, site, *names, build="lab1"):
    for name in names:
        site.offer_newer(
            name, lab.sh("node2", "dpkg-query -W -f '${Version}' " + name).partition("+lab")[0] + "+" + build
        )


def postgresql(lab):
    return "postgresql-" + lab.sh("node2", "ls /usr/lib/postgresql")


def codes(job):
    return {one["code"] for one in job["warnings"]}


def last_window(c):
    return c.rest("GET", "/v1/patch-policy", status=200).get("last")


def quiet_window(lab, c):
    """Runs a window that starts in a moment, and returns the summary of its job. Everything has to work afterwards."""
    c.until(lambda: c.rest("GET", "/v1/health", status=200)["verdict"] in ("ok", "warning"), 120, "the cluster is seen")
    before, start = last_window(c), time.time() + 10
    hours = "-".join(time.strftime("%T", time.gmtime(moment)) for moment in (start, start + 3600))
    c.cli("cluster", "patch-policy", "--days", "daily", "--window", hours, "--time-zone", "UTC", "--allow-outage")
    c.until(lambda: last_window(c) != before or time.sleep(2), 1500, "the window ends")
    last = last_window(c)
    job = c.job(last["job"])
    print(c.cli("job", "inspect", job["id"]).stdout)
    assert (last["result"], job["state"], job["summary"]["trouble"]) == ("done", "succeeded", False), c.explain(job)
    assert [lab.sh(node, WORKS).split() for node in WORKERS] == [["active", "1"]] * 2 and len(tasks(lab, "web")) == 2
    return job


def test_a_commission_makes_a_cluster_with_a_network_on_each_node(lab, c):
    for node in NODES:
        c.cli(
            "node",
            "add",
            node,
            "--addr",
            lab.address(node),
            "--host-group",
            "service-worker" if node in WORKERS else "service-master",
        )
    c.do("commission", NODES)
    give_image(lab, *NODES)
    lab.sh("node1", "docker network create -d overlay --attachable shared")
    create(lab, "web", "--replicas 2")
    create(lab, "agent", "--mode global --network shared")
    c.until(lambda: tasks(lab, "agent") == NODES, 120, "the network is on each node")


def test_the_owners_services_run_beside_the_swarm(lab, site):
    site.offer_own("lab-tool", "1")
    for node in WORKERS:
        lab.sh(
            node,
            (
                "apt-get -qqy install --no-install-recommends nginx postgresql cron docker-compose nftables keepalived"
                " >/dev/null 2>&1"
            ),
        )
        for path, text in FILES.items():
            lab.feed(node, f"mkdir -p $(dirname {path}) && cat >{path}", text.encode())
        lab.sh(
            node,
            (
                "systemctl daemon-reload && systemctl -q enable --now nginx postgresql cron wiki report.timer broken"
                " looping warm-up"
            ),
        )
        lab.feed(
            node,
            "cat >/tmp/tool.deb && dpkg -i /tmp/tool.deb",
            lab.feed("node4", "cat /srv/archive/lab-tool_1.deb", b""),
        )
    for node in NODES:  # Debian's pending updates would make each run differ.
        lab.sh(node, "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/* /run/reboot-required")
    site.make_known(*NODES)
    assert [lab.sh(node, WORKS).split() for node in WORKERS] == [["active", "1"]] * 2


def test_a_window_updates_the_hosts_own_services_without_a_stop(lab, c, site):
    offer_debians(lab, site, "nginx", postgresql(lab), "cron")
    job = quiet_window(lab, c)
    said = c.cli("job", "inspect", job["id"]).stdout
    assert job["summary"]["patched"] == WORKERS and all(
        name in said for name in ("nginx", postgresql(lab), "cron", "+lab1")
    )
    assert (
        f"The updates restarted cron, postgresql@{postgresql(lab).partition('-')[2]}-main on" in job["summary"]["text"]
    )


def test_a_window_with_reboots_starts_the_compose_project_again(lab, c, site):
    site.offer_own("lab-tool", "2", "touch /run/reboot-required; echo lab-tool >>/run/reboot-required.pkgs")
    job = quiet_window(lab, c)
    assert job["summary"]["rebooted"] == WORKERS and "an update of lab-tool needs a reboot" in " ".join(
        job["summary"]["text"].split()
    )
    restarted = [(one["node"], one["message"].split()[0]) for one in job["warnings"] if one["code"] == "unit_restarted"]
    assert restarted == [(node, "wiki.service") for node in WORKERS]


def test_a_window_that_replaces_a_library_and_the_firewall_ends_without_a_stop(lab, c, site):
    """Debian's nftables.conf begins with `flush ruleset`, so its unit is started while that file is empty."""
    lab.sh(
        "node2",
        "cd /etc && mv nftables.conf kept && touch nftables.conf && systemctl start nftables && mv kept nftables.conf",
    )
    offer_debians(lab, site, "nftables", "libpcre2-8-0")
    job = quiet_window(lab, c)
    assert "node2" in job["summary"]["rebooted"] and "firewall rules" not in job["summary"]["text"]


def test_a_proxy_that_its_update_breaks_stops_the_job_until_it_is_exempt(lab, c, site):
    site.offer_own("lab-tool", "3", "echo nonsense >/etc/nginx/conf.d/new.conf; systemctl restart nginx || true")
    job = c.do("patch", WORKERS, state="failed")
    assert job["reason"] == "not_back" and job["error"].startswith(
        "nginx.service has not come back on node2: it has failed"
    )
    assert lab.sh("node3", "systemctl is-active nginx") == "active"
    assert "nginx.service has not come back on node2" in " ".join(
        c.cli("job", "resume", job["id"], code=None).stderr.split()
    )
    assert lab.sh("node3", "systemctl is-active nginx") == "active" and not c.conditions("node3")
    c.cli("global", "set", 'base_unwatched_units=["ngin*"]')
    c.cli("job", "resume", c.job()["id"])
    assert lab.sh("node3", "systemctl is-active nginx", check=False) == "failed"


def test_a_bad_source_and_a_failing_script_leave_the_other_node_patched(lab, c, site):
    lab.sh("node2", f"echo 'deb [trusted=yes] http://{site.address}:8000/gone ./' >/etc/apt/sources.list.d/gone.list")
    site.offer_own("lab-tool", "4", "[ -e /root/licence ] || { echo the licence file is missing >&2; exit 1; }")
    offer_debians(lab, site, "cron", build="lab2")
    plan = c.cli("node", "patch", *WORKERS, "--plan")
    assert "apt refuses the source" in " ".join((plan.stdout + plan.stderr).split())
    job = c.do("patch", WORKERS, state="failed")
    print(c.cli("job", "inspect", job["id"]).stdout)
    assert "the licence file is missing" in job["error"] and {"source_refused", "package_left_out"} <= codes(job)
    versions = [lab.sh(node, "dpkg-query -W -f '${Version} ' cron lab-tool").split() for node in WORKERS]
    assert [(cron.endswith("+lab2"), tool) for cron, tool in versions] == [(True, "4"), (True, "3")]
    for node in WORKERS:
        lab.sh(node, "touch /root/licence; rm -f /etc/apt/sources.list.d/gone.list")
    c.do("patch", WORKERS)


def test_the_plan_names_the_address_that_keepalived_holds(lab, c):
    lab.feed(
        "node3",
        "cat >/etc/keepalived/keepalived.conf && systemctl start keepalived",
        KEEPALIVED.format(lab.vip).encode(),
    )
    c.until(lambda: lab.vip in lab.sh("node3", "ip -o address"), 30, "it holds the address")
    plan = c.rest("POST", "/v1/jobs", {"kind": "reboot", "nodes": WORKERS, "dry_run": True, "look": True}, status=200)[
        "plan"
    ]
    lab.sh("node3", "systemctl disable --now keepalived")
    (warning,) = [one for one in plan["warnings"] if one["code"] == "foreign_address"]
    assert warning["node"] == "node3" and f"keepalived holds the address {lab.vip}" in warning["message"]


def test_a_kernel_that_the_node_does_not_boot_is_named_and_causes_no_second_reboot(c, site):
    """A lab node boots the kernel of its host, whatever /boot holds."""
    site.offer_own("lab-tool", "5", "echo kernel >/boot/vmlinuz-99.0.0-1-amd64")
    job = c.do("patch", ["node3"])
    assert job["summary"]["rebooted"] == ["node3"] and "kernel_not_running" in codes(job)
    c.cli("node", "verify", "node3")
    assert "KernelNotRunning" in c.cli("health", code=None).stdout
    assert c.do("patch", ["node3"])["summary"]["rebooted"] == []


def test_the_end_of_a_maintenance_with_a_reboot_starts_the_compose_project_again(lab, c):
    c.cli("node", "maintenance", "enter", "node3", "--yes")
    lab.sh("node3", "systemctl stop cron")
    c.do("reboot", ["node3"])
    c.cli("node", "maintenance", "exit", "node3")
    assert lab.sh(
        "node3", "systemctl is-active wiki; docker ps -q -f label=com.docker.compose.project=wiki | wc -l"
    ).split() == ["active", "1"]
    assert "units_stopped" not in codes(c.job())
