# Checks, and a cluster of three processes, for the scripts of this folder. Source it at the repository's root.
# The script's own `cleanup` ends $cluster, $restarted and $reserver, and removes $work.

passed=0
failed=0
work=$(mktemp -d)
host=${KV_NODE_FOLDER:-src/KvStore.Host/bin/Release/net11.0}/KvStore.Host
trap cleanup EXIT
trap 'exit 1' HUP INT PIPE TERM

finish() {
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
  exit
}

# check NAME EXPECTED COMMAND...: the command's output is exactly what was expected
check() {
  local name=$1 expected=$2 actual
  shift 2
  actual=$("$@" 2>&1)
  if [ "$actual" = "$expected" ]; then
    passed=$((passed + 1)); echo "ok    $name"
  else
    failed=$((failed + 1)); printf 'FAIL  %s\n  expected: %q\n  actual:   %q\n' "$name" "$expected" "$actual"
  fi
}

# await SECONDS COMMAND...: the command succeeds within so many seconds
await() {
  local until=$((SECONDS + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$until" ] || return 1
    read -rt 0.2 <> <(:) || true
  done
}

# eventually EXPECTED COMMAND...: what the command prints, as soon as that is what was expected; replication takes its milliseconds
eventually() {
  local expected=$1
  shift
  await 60 bash -c '[ "$("${@:2}")" = "$1" ]' _ "$expected" "$@"
  "$@"
}

# start_again INDEX: a node that has ended, by the command that `local` has printed for it
start_again() {
  local says="^n$(($1 + 1)) starts again with: "
  await 30 grep -q "$says" "$work/local"
  # Here and not in the child, or the line of the node's last start could be taken for this one's.
  : > "$work/restarted$1"
  eval "exec $(sed -n "s/$says//p" "$work/local" | tail -1)" > "$work/restarted$1" 2>&1 &
  pids[$1]=$!
  restarted+=" $!"
}

has_ended() { ! kill -0 "$1"; }
digests() { for port in "${ports[@]}"; do redis-cli -p "$port" DEBUG DIGEST; done | sort -u; }
identical() { [ "$(digests | wc -l)" -eq 1 ] && ! digests | grep -q ERR; }
converged() { await 60 identical && echo yes; }

# reserve_ports [COUNT]: nine ports from $first. Servers restart on their old ports, so nothing else may take those meanwhile.
reserve_ports() {
  /usr/bin/python3 tests/clients/reserve_ports.py "${1:-9}" > "$work/ports" &
  reserver=$!
  if ! await 60 test -s "$work/ports"; then
    echo "FAIL  no ports were reserved"
    failed=1
    finish
  fi
  first=$(cat "$work/ports")
}

# start_cluster [NODES ARGUMENT...]: by default three nodes with default settings. Sets the arrays `ports` and `pids`.
start_cluster() {
  local nodes=${1:-3}
  reserve_ports "${RESERVED_PORTS:-$((3 * nodes))}"
  "$host" local "$nodes" --gateway-port "$first" \
    --remoting-port $((first + nodes)) --web-port $((first + 2 * nodes)) --set kv.data-folder="$work/data" "${@:2}" \
    > "$work/local" 2>&1 &
  cluster=$!
  if ! await 60 grep -q '^Try:' "$work/local"; then
    cat "$work/local"
    failed=1
    finish
  fi
  mapfile -t ports < <(awk '/^n[0-9]+ +(g[0-9]+ +)?[0-9]+ +127/ { split($(NF - 2), a, ":"); print a[2] }' "$work/local")
  mapfile -t pids < <(awk '/^n[0-9]+ +[0-9]+ +127/ { print $2 }' "$work/local")
}
