#!/usr/bin/env bash
# Runs cargo as `make` does, with its build directory, tools and RocksDB. Run `make setup` first.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/env.sh
exec cargo "$@"
