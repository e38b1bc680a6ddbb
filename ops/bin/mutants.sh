#!/usr/bin/env bash
# Tests a random sample of mutants, and fails if one survives (docs/internals/testing.md).
# usage: ops/bin/mutants.sh GROUPS [OPTION OF raftpool-mutants]...
# GROUPS names files in .cargo/mutants, separated by commas.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/env.sh
. ops/setup/packages.sh

IFS=, read -ra groups <<<"$1"
shift
command -v cargo-mutants >/dev/null || build_tool cargo-mutants 27.1.0

mkdir -p target
for group in "${groups[@]}"; do
  cargo mutants --workspace --list --json --no-shuffle --config ".cargo/mutants/$group.toml"
done >target/mutants-list.json

# These tests are slow, or need Monero's programs.
slow=(
  properties:: statistics:: random_schedules_ after_disasters_ for_every_crash_and_fault
  archive:: incentives::simulated:: distance:: polling_status_ throughput::
  tests::real:: tests::audit:: restore_finds_lost_payout_ real_wallet_ external::
)
cargo build --quiet --locked --workspace --bin raftpool-mutants
exec "$CARGO_TARGET_DIR/debug/raftpool-mutants" \
  target/mutants-list.json "${slow[@]/#/--skip=}" "$@"
