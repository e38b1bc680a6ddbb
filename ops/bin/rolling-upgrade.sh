#!/usr/bin/env bash
# Installs a new binary on every node of a running cluster, one at a time: followers first, the
# leader last. Stops if a step fails, or if `cluster check` objects or gives no response; run it
# again to resume. Warnings do not stop it, because some of them call for an upgrade.
set -euo pipefail

usage() {
  cat <<'TEXT'
usage: rolling-upgrade.sh --binary FILE NODE=HOST NODE=HOST ...
  NODE=HOST            ID and SSH host of a voting node; list every voter
  --binary FILE        the new binary, built for the hosts' platform
  --config FILE        configuration file on the hosts (default: /etc/raftpool/raftpool.toml)
  --program FILE       path of the binary on the hosts (default: /usr/local/bin/raftpool)
  --restart COMMAND    command that restarts a node (default: systemctl restart raftpool)
  --timeout SECONDS    time allowed for a node to become safe to stop, and to return (default: 300)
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

# Runs a command of raftpool on a node. A key that only the new binary knows stops the installed one.
cli() {
  local node=$1 new="'$program.new'"
  shift
  on "$node" "if [ -x $new ] && ! '$program' config check '$config' >/dev/null 2>&1; then $new $*; else '$program' $*; fi"
}

# Prints the JSON output of `cluster status` or `cluster check` on a node, or `null` without a
# response. The exit code reflects every warning, so it is ignored.
query() {
  local json
  json=$(cli "$1" "cluster $2 '$config' --output json" </dev/null 2>/dev/null | jq --compact-output . 2>/dev/null) || true
  echo "${json:-null}"
}

# Prints a node's entry in its own status, or `null` without a response.
state_of() { query "$1" status | jq --argjson id "$1" '[.nodes[]? | select(.id == $id)][0]'; }

# These print a version as `0.9.0 (1a2b3c4d5)`.
installed_version() { on "$1" "'$program' --version" </dev/null | cut -d' ' -f2-; }
running_version() { state_of "$1" | jq --raw-output '(.version // "nothing") + if .revision then " (\(.revision))" else "" end'; }

# The file alone does not tell, because a restart may have failed. Neither does the version, which
# two builds can share.
is_upgraded() {
  [ "$(on "$1" "sha256sum '$program'" </dev/null | cut -d' ' -f1)" = "$digest" ] &&
    [ "$(running_version "$1")" = "$(installed_version "$1")" ]
}

# Prints why a node must not be stopped, if anything.
stop_blocker() {
  query "$1" check | jq --raw-output --arg id "$1" '.obstacles_to_stopping // {} |
    if has($id) then .[$id] // empty else "cluster check gives no response" end'
}

# Prints what a restarted node still lacks, if anything. It must serve miners if it did before.
return_blocker() {
  local node=$1 version=$2 was_serving=$3 running
  running=$(running_version "$node")
  if [ "$running" != "$version" ]; then
    echo "it runs $running instead of $version"
    return
  fi
  state_of "$node" | jq --raw-output --argjson was_serving "$was_serving" '
    if .lag == null or .lag > 100 then "it is lagging (lag: \(.lag))"
    elif $was_serving and (.serving | not) then "it is not serving miners"
    else empty end'
}

# Repeats a command until it prints nothing, or fails with the given words and its last output.
wait_until_clear() {
  local failure=$1 deadline=$((SECONDS + timeout_seconds)) blocker
  shift
  while :; do
    blocker=$("$@")
    [ -n "$blocker" ] || return 0
    [ "$SECONDS" -lt "$deadline" ] || fail "$failure after $timeout_seconds s: $blocker"
    sleep 1
  done
}

# Prints the voters in the order of their upgrade, from the first node that responds. One that an
# earlier run left drained comes first, because no other may stop until it is back.
upgrade_order() {
  local node order
  for node in "${!host_of[@]}"; do
    order=$(query "$node" status | jq --raw-output '.leader_id as $leader | [.nodes[]? | select(.is_voter)] |
      sort_by(.drain_phase == null, .id == $leader, .id) | .[].id')
    [ -z "$order" ] || break
  done
  echo "$order"
}

check_members() {
  local voters named
  voters=$(printf '%s\n' "$@" | sort -n | paste -sd' ')
  named=$(printf '%s\n' "${!host_of[@]}" | sort -n | paste -sd' ')
  [ -n "$voters" ] || fail "no node responds to cluster status"
  [ "$voters" = "$named" ] || fail "invalid node list: expected the voters $voters, got $named"
}

undrain() {
  [ "$must_drain" = yes ] || return 0
  on "$1" "'$program' node undrain '$config'" </dev/null || fail "node $1: cannot undrain the node"
}

upgrade() {
  local node=$1 version was_serving
  if is_upgraded "$node"; then
    say "node $node already runs this binary"
    # A drain outlasts the restart, after which an earlier run may have stopped.
    if state_of "$node" | jq --exit-status '.drain_phase != null' >/dev/null; then
      wait_until_clear "node $node is not back" return_blocker "$node" "$(installed_version "$node")" false
      undrain "$node"
    fi
    return
  fi
  say "node $node: copying the binary"
  on "$node" "cat >'$program.new' && chmod 0755 '$program.new'" <"$binary" || fail "node $node: cannot copy the binary"
  # The new binary must accept the existing configuration before the node is touched.
  version=$(on "$node" "'$program.new' --version && '$program.new' config check '$config' >/dev/null" </dev/null | cut -d' ' -f2-) ||
    fail "node $node: the new binary does not run on this host, or rejects $config"
  wait_until_clear "cannot safely stop node $node" stop_blocker "$node"
  was_serving=$(state_of "$node" | jq '.serving != false')
  if [ "$must_drain" = yes ]; then
    say "node $node: draining"
    cli "$node" "node drain '$config'" </dev/null || fail "node $node: cannot drain the node"
  fi
  say "node $node: restarting"
  on "$node" "mv -f '$program.new' '$program' && $restart" </dev/null || fail "node $node: cannot restart the node"
  wait_until_clear "node $node is not back" return_blocker "$node" "$version" "$was_serving"
  undrain "$node"
  say "node $node is back online and up to date"
}

parse "$@"
digest=$(sha256sum "$binary" | cut -d' ' -f1)
mapfile -t nodes < <(upgrade_order)
check_members "${nodes[@]}"
say "upgrading the nodes in this order: ${nodes[*]}"
for node in "${nodes[@]}"; do upgrade "$node"; done
say "all voters run the new binary (SHA-256 $digest)"
say "next: upgrade any learners, then run 'raftpool cluster finalize' when you no longer need to roll back"
