"""`service upgrade` on real nodes: the engine gets a newer release, other services go on as they were.

The newer release is Debian's own package with another number in package and programs, from a folder on each node.
"""

import pytest

import product

NODES = ["node1", "node2"]
NEWER = r"""
set -eu
mkdir -p /srv/newer && cd /srv/newer
apt-get -q download docker.io
dpkg-deb -R docker.io_*.deb tree && rm docker.io_*.deb
old=$(sed -n 's/^Version: \([0-9.]*\).*/\1/p' tree/DEBIAN/control)
new=$(echo "$old" | sed 's/.$//')$(( (${old##*.} + 1) % 10 ))
test "${#old}" = "${#new}" && test "$(printf '%s\n' "$old" "$new" | sort -V | tail -1)" = "$new"
escaped=$(echo "$old" | sed 's/[.]/\\./g')
sed -i "s/^Version: .*/Version: $new+newer-1/" tree/DEBIAN/control
sed -i "s/$escaped+/$new+/g" tree/usr/sbin/dockerd
dpkg-deb -Znone -b tree docker.io_newer.deb >/dev/null && rm -r tree
{ dpkg-deb -f docker.io_newer.deb; echo "Filename: ./docker.io_newer.deb"; echo "Size: $(stat -c %s docker.io_newer.deb)"
  echo "SHA256: $(sha256sum docker.io_newer.deb | cut -d' ' -f1)"; } > Packages
echo 'deb [trusted=yes] file:/srv/newer ./' > /etc/apt/sources.list.d/newer.list
apt-get -q update >/dev/null
echo "$old $new"
"""

lab = product.running_lab("upgrade", nodes=2)


controller = product.running_controller(imported=False)


def starts(lab, node):
    """Unit -> since when it runs."""
    out = lab.sh(node, "systemctl show -p Id,ActiveEnterTimestampMonotonic docker 'etcd*' ssh")
    return {
        block.split("Id=")[1].split()[0]: block.split("Monotonic=")[1].split()[0]
        for block in out.split("\n\n")
        if "Id=" in block
    }


@pytest.mark.full
def test_the_engine_is_upgraded_and_nothing_else(lab, c):
    c.cli("inventory", "import", lab.settings["LAB_INVENTORY"])
    c.do("commission", ["node1"], host_group="service-master")
    c.do("commission", ["node2"], host_group="service-worker")
    old, new = {lab.sh(node, NEWER).splitlines()[-1] for node in NODES}.pop().split()
    refused = c.cli("service", "upgrade", "docker", "--version", "19.03", "--yes", code=65)
    assert "and 19.03 is older" in refused.stderr
    before = {node: starts(lab, node) for node in NODES}
    done = c.cli("service", "upgrade", "docker", "--version", new, "--allow-outage", "--yes")
    assert "succeeded" in done.stdout
    for node in NODES:
        assert lab.sh(node, "docker version --format '{{.Server.Version}}'").startswith(new), old
        after = starts(lab, node)
        assert {unit for unit in after if after[unit] != before[node][unit]} == {"docker.service"}
        assert c.lifecycle(node) == "Allocated" and not c.conditions(node)
    assert c.rest("GET", "/v1/globals")["vars"]["docker_version"] == new
    assert new in c.cli("service", "ls").stdout
    job = c.do("update", NODES, allow_outage=True, always=True)
    assert c.changed(job["id"]) == {}, "a second converge changes nothing"


@pytest.mark.full
def test_a_version_that_is_not_offered_changes_nothing(lab, c):
    before = {node: starts(lab, node) for node in NODES}
    done = c.cli("service", "upgrade", "docker", "--version", "99.1", "--allow-outage", "--yes", code=65)
    assert "has docker 99.1; on offer: " in " ".join(done.stderr.split()) and "--version" in done.stderr
    assert not any("Failed" in c.conditions(node) for node in NODES)
    assert {node: starts(lab, node) for node in NODES} == before
    assert all(c.node(node)["spec"]["versions"] == {} for node in NODES)
