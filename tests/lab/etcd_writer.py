"""Writes to the etcd of three managers while a job runs."""

import contextlib

MANAGERS = ["node1", "node2", "node3"]
ETCDCTL = "set -a; . /etc/etcd/etcdctl.env; "
# Each write begins at another member and goes on to the next after an error, as etcd's clients do. It has failed if no
# member takes it.
WRITER = (
    ETCDCTL
    + """
for number in $(seq 20000); do
  [ -e /run/writer.stop ] && break
  first=$1; shift; set -- "$@" "$first"; result=failed
  for ETCDCTL_ENDPOINTS; do
    etcdctl --dial-timeout=2s --command-timeout=3s put "/written/$number" "$number" >/dev/null 2>&1 && result=acknowledged && break
    echo "retried $number"
  done
  echo "$result $number"; sleep 0.2
done >/run/writer.log
"""
)


@contextlib.contextmanager
def writing(lab):
    """Asserts afterwards that no write has failed, and that each member has every acknowledged one."""
    lab.feed(
        "node1",
        ETCDCTL + "cat >/run/writer.sh; rm -f /run/writer.stop; etcdctl del --prefix /written/",
        WRITER.encode(),
    )
    lab.sh(
        "node1",
        "systemd-run --collect --unit writer sh /run/writer.sh "
        + " ".join(f"https://{lab.address(name)}:2379" for name in MANAGERS),
    )
    try:
        yield
    finally:
        lab.sh("node1", "touch /run/writer.stop; while systemctl -q is-active writer; do sleep 0.1; done")
    lines = [line.split() for line in lab.sh("node1", "cat /run/writer.log").splitlines()]
    numbers = {word: {line[1] for line in lines if line[0] == word} for word in ("acknowledged", "retried", "failed")}
    lost = {
        name: numbers["acknowledged"]
        - set(lab.sh(name, ETCDCTL + "etcdctl get --prefix /written/ --print-value-only").split())
        for name in MANAGERS
    }
    print("writes:", {word: len(found) for word, found in numbers.items()}, "lost:", sum(map(len, lost.values())))
    assert numbers["acknowledged"] and not numbers["failed"] and not any(lost.values())
