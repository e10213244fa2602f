# shellcheck shell=bash
# Finds and ends the processes that tests leave behind. Whoever reads this file gets a scratch folder and a mark of its own: everything
# that is started afterwards has the mark in its environment or the folder in its command line, also daemons in sessions of their own.

# Lab nodes carry the mark too. It holds this process's id and start time, from which lab_engine.py tells whether the run has ended.
CLUSTERCTL_TEST_RUN=$$-t$(sed 's/.*) //' /proc/$$/stat | cut -d' ' -f20)
export CLUSTERCTL_TEST_RUN
scratch=$(mktemp -d /tmp/cct.XXXXXX) # short: paths of Unix sockets have a limit
chmod 711 "$scratch"                 # Some tests connect to a socket as another user.
export TMPDIR=$scratch PYTHONDONTWRITEBYTECODE=1
CLUSTERCTL_LAB_NAME=$(printf %.12s "${CLUSTERCTL_LAB_NAME:-test}")$$ # Two parts that run side by side must not share a lab.
export CLUSTERCTL_LAB_NAME

# One grep over all processes: the list of files is made before it starts, so that it does not find itself. The suite itself was started
# before the mark was set.
leftovers() {
  {
    grep -lzxF "CLUSTERCTL_TEST_RUN=$CLUSTERCTL_TEST_RUN" /proc/[0-9]*/environ
    grep -lF "$scratch/" /proc/[0-9]*/cmdline
  } 2>/dev/null | cut -d/ -f3 | sort -un | while read -r pid; do
    # A zombie is only an entry that its parent has not collected.
    grep -qs '^State:.[^ZX]' "/proc/$pid/status" && echo "$pid"
  done
}

end_leftovers() {
  local pid pids
  mapfile -t pids < <(leftovers)
  [ ${#pids[@]} -gt 0 ] || return 0
  for pid in "${pids[@]}"; do kill -CONT "$pid" 2>/dev/null; kill "$pid" 2>/dev/null; done
  for _ in {1..20}; do
    [ -n "$(leftovers)" ] || return 0
    sleep 0.1
  done
  for pid in $(leftovers); do kill -KILL "$pid" 2>/dev/null; done
}

# A process may need a moment to end after the test that asked it to.
report_leftovers() {
  local pid
  for _ in {1..20}; do
    [ -n "$(leftovers)" ] || return 0
    sleep 0.25
  done
  for pid in $(leftovers); do
    echo "left behind: $pid $(tr '\0' ' ' <"/proc/$pid/cmdline" 2>/dev/null | cut -c1-150)"
  done
  end_leftovers
  return 1
}
