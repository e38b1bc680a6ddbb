#!/usr/bin/env bash
# Builds one crate, which is given by its folder, and runs those of its tests that `make test` runs.
# Further arguments go to nextest, and select from every suite.
set -euo pipefail
cd "$(dirname "$0")/../.."

folder=${1:-}
package=$(sed -n 's/^name = "\(.*\)"$/\1/p' "$folder/Cargo.toml" 2>/dev/null | head -n 1 || true)
if [ -z "$package" ]; then
  echo "invalid crate \"$folder\": expected its folder, such as CRATE=cluster/ledger" >&2
  exit 2
fi
shift
(($#)) || set -- --filterset "$(ops/bin/test-suite.sh quick --print-filter)"

export RAFTPOOL_TEST_PERCENT=${RAFTPOOL_TEST_PERCENT:-10}
# The binary's package has no tests, so it is not built. Selecting it makes cargo resolve the features
# of a whole build, whose libraries are then reused.
exec ops/bin/cargo.sh nextest run --locked --run-ignored all --package "$package" --package raftpool --tests "$@"
