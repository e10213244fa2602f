# shellcheck shell=sh
# gate.sh MODE TERM HOLDER CONTROLLER ASKED COMMAND...
# Runs the command unless the node serves another controller. See "The gate" in docs/dev/run-contract.md.
# It travels as one line in each command, so it has no single quotes and no comments after code.
mode=$1 term=$2 holder=$3 controller=$4 asked=$5
shift 5
# The first copy can be written on a full disk, and the second survives a reboot.
live=/run/clusterctl-gate kept=/var/lib/clusterctl-gate

# Reads the term, its holder, its controller, the floor and the previous controller. A damaged copy counts as none.
seen() {
  read -r t h c f p <"$1/term" && [ "$t" -gt 0 ] && [ "$f" -ge 0 ] && return
  t=0 h=- c=- f=0 p=-
  return 1
} 2>/dev/null

ours() {
  seen "$1" && [ "$t.$h" = "$term.$holder" ]
}

passes() {
  seen $live || seen $kept || return 0
  if [ "$c" = "$controller" ]; then
    [ "$term" -gt "$t" ] || [ "$t.$h" = "$term.$holder" ]
  else
    # A cleanup has released the machine, or this is an adoption, or a commission that has not lost the machine before.
    [ -d $kept ] || return 0
    [ "$term" -gt "$t" ] && [ "$term" -gt "$f" ] && return
    [ "$asked" -gt "$f" ] || { [ "$asked" -gt 0 ] && [ "$p" != "$controller" ]; }
  fi
}

# The result looks like that of a module. Ansible would report a lost connection if nobody read its input.
refuse() {
  timeout --foreground 1 cat >/dev/null 2>&1
  echo "{\"failed\": true, \"rc\": 1, \"code\": \"$1\", \"msg\": \"$2\"}"
  exit 1
}

admit() {
  passes || refuse other_controller "the machine serves another controller: its term is $t, and that of this controller is $term"
}

# A full disk may still allow to overwrite the old line. The run goes on in any case, because it may be the repair.
note() {
  mkdir -p "$1"
  echo "$line" >"$1/new" && mv -f "$1/new" "$1/term" && return
  rm -f "$1/new"
  echo "$line" 1<>"$1/term"
} 2>/dev/null

# Processes get 10 s to end by themselves, since a package manager should not be cut off.
end_older() {
  round=0
  while pids=$(grep -lszxF -e "CLUSTERCTL_TERM=$1" -e "CLUSTERCTL_TERM=$2" /proc/[0-9]*/environ | cut -d/ -f3 | xargs) && [ "$pids" ]; do
    round=$((round + 1))
    # shellcheck disable=SC2086
    [ $round -le 40 ] || kill -$((round > 48 ? 9 : 15)) $pids 2>/dev/null
    [ $round -le 80 ] || refuse fence_stuck "processes of an earlier run cannot be ended: $pids"
    sleep 0.25
  done
}

# The copies differ until the older processes are gone, so the other commands of this term wait for the lock meanwhile.
claim() (
  umask 022
  flock -w 60 9 2>/dev/null
  admit
  if [ "$c" != "$controller" ]; then
    p=$c f=$((f > term ? f : term))
    f=$((f > asked ? f : asked))
  fi
  line="$term $holder $controller $f $p" first=- second=-
  ours $live || first=$t.$h
  ours $kept || second=$t.$h
  mkdir -p $kept 2>/dev/null
  note $live
  [ "$first$second" = 0.-0.- ] || end_older "$first" "$second"
  note $kept
  sync $kept/term 2>/dev/null || true
) 9<"${live%/*}"

admit
[ "$mode" != claim ] || { ours $live && ours $kept; } || claim || exit
exec "$@"
