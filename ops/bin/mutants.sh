#!/usr/bin/env bash
# Tests a random sample of mutants, and fails if one survives (docs/internals/testing.md).
# usage: ops/bin/mutants.sh GROUPS COMMIT [OPTION OF raftpool-mutants]...
# GROUPS names files in .cargo/mutants, separated by commas. COMMIT selects the lines changed since then.
# Either may be empty.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/env.sh
. ops/setup/packages.sh

stop() { printf 'mutants: %s\n' "$*" >&2; exit 1; }

from=$1 since=$2
shift 2
mkdir -p target
listing=(--workspace --list --json --no-shuffle)
if [ -n "$since" ]; then
  commit=$(git rev-parse --quiet --verify --end-of-options "$since^{commit}") ||
    stop "invalid SINCE: expected a commit of this clone, but got $since"
  # Unlike `git diff`, this ignores the user's settings for the format.
  git diff-index --patch --find-renames "$commit" -- '*.rs' >target/mutants.diff
  [ -s target/mutants.diff ] || stop "no Rust line has changed since $since"
  listing+=(--in-diff target/mutants.diff)
  # New code is often in files that no other group names yet.
  from=${from:-libraries}
fi
IFS=, read -ra groups <<<"${from:-access,accounting,mining,notifications,payments,pruning,safeguards,server}"
command -v cargo-mutants >/dev/null || build_tool cargo-mutants 27.1.0

for group in "${groups[@]}"; do
  cargo mutants "${listing[@]}" --config ".cargo/mutants/$group.toml"
done >target/mutants-list.json
# cargo-mutants prints nothing if a diff selects no mutant.
[ -s target/mutants-list.json ] || stop "the lines changed since $since have no mutant in $from"

# The tests of `make test`, except those that inspect the source files, which the mutants lengthen.
filter="($(ops/bin/test-suite.sh quick --print-filter))
  - (binary(system) & test(/^quick::(architecture|documents)::/)) - (binary_id(raftpool-api::it) & test(/^layers::/))"
export RAFTPOOL_TEST_PERCENT=${RAFTPOOL_TEST_PERCENT:-10}
cargo build --quiet --locked --workspace --bin raftpool-mutants
export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-1}
exec "$CARGO_TARGET_DIR/debug/raftpool-mutants" \
  target/mutants-list.json --filterset="$filter" "$@"
