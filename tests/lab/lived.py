"""A machine that has been in use, and a manifest of what it holds."""

import real_cluster

SETTINGS = (
    '{"default-address-pools": [{"base": "192.168.240.0/21", "size": 24}], "no-new-privileges": true, "log-opts":'
    ' {"max-size": "7m"}}'
)
ENGINE = """set -e
export DEBIAN_FRONTEND=noninteractive
apt-get install -qy --no-install-recommends docker.io '?exact-name(docker-cli)?version(.)' >/dev/null
systemctl enable -q --now containerd docker.socket docker
"""
LIFE = """set -e
echo '%s' >/etc/docker/daemon.json; chmod 640 /etc/docker/daemon.json
systemctl restart docker
docker volume create pgdata; echo rows >/var/lib/docker/volumes/pgdata/_data/db
docker network create shop
docker create --name report -v /scratch box:1 /busybox true
%s
echo notes >/var/lib/docker/notes.txt
mkdir -p /var/lib/etcd/clusterctl/backups /etc/etcd; echo snapshot >/var/lib/etcd/clusterctl/backups/monday.db
echo 'the authority of the operator' >/etc/etcd/ca.crt
echo old-name >/etc/hostname; hostname old-name
mkdir -p /tmp/shop/DEBIAN
printf 'Package: shop\\nVersion: 1\\nArchitecture: all\\nDepends: docker.io\\nMaintainer: shop\\nDescription: needs Docker\\n' >/tmp/shop/DEBIAN/control
dpkg-deb -b /tmp/shop /tmp/shop.deb; dpkg -i /tmp/shop.deb
"""
RUNNING = "docker run -d --name db --network shop --stop-timeout 1 -v pgdata:/data box:1 /busybox sleep 100000"

# Installing a package adds lines to these files, or regenerates them.
GROWING = r"/etc/\(passwd\|group\|shadow\|gshadow\|subuid\|subgid\)-?\|/etc/ld.so.cache"
MANIFEST = r"""
places="/etc /srv /mnt /opt /var/lib/etcd /var/lib/docker/volumes/*/_data /var/lib/docker/notes.txt"
find $places ! -regex '%s' -printf 'path %%p %%y %%m %%u:%%g %%l\n' 2>/dev/null
find $places -type f ! -regex '%s' -print0 2>/dev/null | xargs -0 md5sum
dpkg-query -W -f 'package ${Package} ${Version} ${db:Status-Abbrev}\n'
apt-mark showmanual | sed 's/^/manual /'
for unit in docker.service docker.socket containerd.service; do
  if systemctl cat $unit >/dev/null 2>&1; then echo "unit $unit $(systemctl is-active $unit) $(systemctl is-enabled $unit)"; fi
done
echo "host $(hostname)"
if systemctl is-active -q docker; then
  docker ps -a --no-trunc --format 'container {{.ID}} {{.Names}} {{.State}}'
  docker volume ls --format 'volume {{.Name}}'
  docker image ls --no-trunc --format 'image {{.ID}} {{.Repository}}:{{.Tag}}'
  docker network ls --filter type=custom --no-trunc --format 'network {{.ID}} {{.Name}}'
  docker info --format 'swarm {{.Swarm.LocalNodeState}} {{.Swarm.NodeID}}'
fi
""" % (
    GROWING,
    GROWING,
)


def install_engine(lab, node):
    lab.sh(node, ENGINE)
    real_cluster.give_image(lab, node)


def live_on(lab, node, running=True):
    """Gives the node an engine with settings, containers and volumes, other files in the data folders, and a package
    that needs Docker.
    """
    install_engine(lab, node)
    lab.sh(node, LIFE % (SETTINGS, RUNNING if running else ""))


def manifest(lab, node):
    return set(lab.sh(node, MANIFEST).splitlines())


def missing(lab, node, before):
    """Returns the lines of the manifest that are gone or changed."""
    return sorted(before - manifest(lab, node))
