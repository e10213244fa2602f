"""A plain container that a restart of Docker removes, with data in its anonymous volume."""

import contextlib


def write_in_removed_container(lab, node, image):
    lab.sh(
        node,
        (
            f"docker run -d --rm --name scratch --network none --stop-timeout 1 -v /data {image} /busybox sleep 9999"
            " && docker exec scratch /busybox sh -c 'echo precious > /data/rows'"
        ),
    )


@contextlib.contextmanager
def refusing_containers(lab, node):
    """Docker cannot create a container meanwhile, as on a full disk, and must not be restarted."""
    engine = "systemctl show docker --property InvocationID"
    before = lab.sh(node, engine)
    lab.sh(node, "mount -o bind,ro /var/lib/docker/containers /var/lib/docker/containers")
    try:
        yield
        assert lab.sh(node, engine) == before
    finally:
        lab.sh(node, "umount --lazy /var/lib/docker/containers", check=False)


def take_kept_volume(lab, node):
    """Checks that one named volume has the data and is free, removes it, and returns its name."""
    (name,) = lab.sh(node, "docker volume ls -q --filter name=scratch_data_").split()
    assert lab.sh(node, f"cat /var/lib/docker/volumes/{name}/_data/rows") == "precious"
    assert not lab.sh(node, "docker ps -aq --filter label=clusterctl.probe=keeper")
    lab.sh(node, f"docker volume rm {name}")
    return name
