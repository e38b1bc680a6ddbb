#!/usr/bin/env bash
# Runs cargo for `make`, with its tools and with the RocksDB that RAFTPOOL_ROCKSDB selects.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/env.sh
exec cargo "$@"
