#!/usr/bin/env bash
# Installs a new binary on every node of a running cluster, one at a time: followers first, the
# leader last. Stops at the first problem and reports it; run it again to resume.
set -euo pipefail

usage() {
  cat <<'TEXT'
usage: rolling-upgrade.sh --binary FILE NODE=HOST NODE=HOST ...
  NODE=HOST            ID and SSH host of a voting node; list every voter
  --binary FILE        the new binary, built for the hosts' platform
  --config FILE        configuration file on the hosts (default: /etc/raftpool/raftpool.toml)
  --program FILE       path of the binary on the hosts (default: /usr/local/bin/raftpool)
  --restart COMMAND    command that restarts a node (default: systemctl restart raftpool)
  --timeout SECONDS    time allowed for a node to restart and catch up (default: 300)
  --no-drain           restart without draining, for versions that lack `raftpool node drain`
Environment: RAFTPOOL_SSH, the command that runs a shell command on a host (default: ssh -o BatchMode=yes).
Requires jq on this machine and root access on the hosts.
TEXT
}

config=/etc/raftpool/raftpool.toml
program=/usr/local/bin/raftpool
restart='systemctl restart raftpool'
timeout_seconds=300
must_drain=yes
binary=
declare -A host_of=()
read -ra remote <<<"${RAFTPOOL_SSH:-ssh -o BatchMode=yes}"

say() { printf '%(%H:%M:%S)T %s\n' -1 "$*"; }
fail() { printf '%(%H:%M:%S)T stopped: %s\n' -1 "$*" >&2; exit 1; }

parse() {
  while [ $# -gt 0 ]; do
    case $1 in
      --binary) binary=$2; shift 2 ;;
      --config) config=$2; shift 2 ;;
      --program) program=$2; shift 2 ;;
      --restart) restart=$2; shift 2 ;;
      --timeout) timeout_seconds=$2; shift 2 ;;
      --no-drain) must_drain=no; shift ;;
      --help) usage; exit 0 ;;
      [0-9]*=?*) host_of[${1%%=*}]=${1#*=}; shift ;;
      *) usage >&2; exit 64 ;;
    esac
  done
  [ -r "$binary" ] || { usage >&2; exit 64; }
  [ ${#host_of[@]} -gt 0 ] || { usage >&2; exit 64; }
  command -v jq >/dev/null || fail "cannot find jq on this machine: install the jq package"
}

# Runs a command on a node's host. The caller must redirect standard input.
on() {
  local node=$1
  shift
  "${remote[@]}" "${host_of[$node]}" "$*"
}

# Prints a node's cluster status as JSON. The exit code reflects cluster health, so it is ignored.
status_of() {
  on "$1" "'$program' cluster status '$config' --output json" </dev/null 2>/dev/null || true
}

# Prints the problems that one node reports; nothing if the cluster is healthy.
problems_of() {
  jq --raw-output '
    (if .health != "healthy" then "the cluster is \(.health)" else empty end),
    (.problems[]?),
    (.nodes[] | select(.is_voter and (.reachable and .serving | not)) | "node \(.id) is not serving miners"),
    (.nodes[] | select(.is_voter and (.lag == null or .lag > 100)) | "node \(.id) is lagging (lag: \(.lag))")' 2>/dev/null ||
    echo "no response"
}

# Waits until this node reports that every node is healthy and up to date.
wait_well() {
  local node=$1 deadline=$((SECONDS + timeout_seconds)) problems status
  while :; do
    status=$(status_of "$node")
    problems=$(problems_of <<<"${status:-none}")
    [ -z "$problems" ] && return
    [ "$SECONDS" -lt "$deadline" ] || fail "node $node: not healthy after $timeout_seconds s: ${problems//$'\n'/; }"
    sleep 1
  done
}

check_members() {
  local node=$1 voters named
  voters=$(status_of "$node" | jq --raw-output '[.nodes[] | select(.is_voter) | .id] | sort | join(" ")')
  named=$(printf '%s\n' "${!host_of[@]}" | sort -n | paste -sd' ')
  [ "$voters" = "$named" ] || fail "invalid node list: expected the voters $voters, got $named"
}

leader_by() { status_of "$1" | jq --raw-output '.leader_id // empty'; }
digest_on() { on "$1" "sha256sum '$program'" </dev/null | cut -d' ' -f1; }

may_stop() {
  local node=$1 obstacle
  obstacle=$(on "$node" "'$program' cluster check '$config' --output json" </dev/null 2>/dev/null |
    jq --raw-output ".obstacles_to_stopping[\"$node\"] // empty") || true
  [ -z "$obstacle" ] || fail "cannot safely stop node $node: $obstacle"
}

upgrade() {
  local node=$1
  if [ "$(digest_on "$node")" = "$digest" ]; then
    say "node $node already has this binary"
    return
  fi
  wait_well "$node"
  may_stop "$node"
  say "node $node: copying the binary"
  on "$node" "cat >'$program.new' && chmod 0755 '$program.new'" <"$binary" || fail "node $node: cannot copy the binary"
  # The new binary must accept the existing configuration before the node is touched.
  on "$node" "'$program.new' --version && '$program.new' config check '$config'" </dev/null >/dev/null ||
    fail "node $node: the new binary does not run on this host, or rejects $config"
  if [ "$must_drain" = yes ]; then
    say "node $node: draining"
    on "$node" "'$program' node drain '$config'" </dev/null || fail "node $node: cannot drain the node"
  fi
  say "node $node: restarting"
  on "$node" "mv -f '$program.new' '$program' && $restart" </dev/null || fail "node $node: cannot restart the node"
  wait_well "$node"
  if [ "$must_drain" = yes ]; then
    on "$node" "'$program' node undrain '$config'" </dev/null || fail "node $node: cannot undrain the node"
  fi
  wait_well "$node"
  say "node $node is back online and up to date"
}

parse "$@"
digest=$(sha256sum "$binary" | cut -d' ' -f1)
mapfile -t nodes < <(printf '%s\n' "${!host_of[@]}" | sort -n)
for node in "${nodes[@]}"; do wait_well "$node"; done
check_members "${nodes[0]}"
leader=$(leader_by "${nodes[0]}")
[ -n "$leader" ] || fail "the cluster has no leader"
say "node $leader is the leader and will be upgraded last"
for node in "${nodes[@]}"; do
  [ "$node" = "$leader" ] || upgrade "$node"
done
# The leader may have changed to a node that is already upgraded.
upgrade "$leader"
say "all voters have the new binary (SHA-256 $digest)"
say "next: upgrade any learners, then run 'raftpool cluster finalize' when you no longer need to roll back"
