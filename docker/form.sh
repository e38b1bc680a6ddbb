#!/bin/sh
# Bootstraps the cluster through node 1, using that node's data directory. Each step is retried
# until the nodes are available. The script is idempotent, and a new pool needs the permit that
# compose.yaml describes.
set -eu
configuration=${1:-/etc/raftpool/raftpool.toml}
tries_left=120

insist() {
  until "$@"; do
    tries_left=$((tries_left - 1))
    [ "$tries_left" -gt 0 ] || exit 1
    sleep 1
  done
}

insist raftpool cluster init "$configuration"
insist raftpool cluster add "$configuration" 2 node-2:5078
insist raftpool cluster add "$configuration" 3 node-3:5078
insist raftpool cluster promote "$configuration" 2 3
raftpool cluster status "$configuration" || true
