#!/usr/bin/env bash
# Tests a random sample of the mutants that .cargo/mutants.toml selects, and fails if one survives.
# usage: ops/bin/mutants.sh COUNT SEED [OPTION OF cargo-mutants]...
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/env.sh
. ops/setup/packages.sh

count=$1
seed=$2
shift 2
command -v cargo-mutants >/dev/null || build_tool cargo-mutants 27.1.0
[[ " $* " == *" --package"* ]] || set -- --workspace "$@"

# cargo-mutants cannot draw a sample, so each drawn name becomes a pattern.
sample=$(cargo mutants --list --no-shuffle --colors=never "$@" |
  awk -v seed="$seed" 'BEGIN { srand(seed) } { printf "%.9f %s\n", rand(), $0 }' |
  sort | sed -n "1,${count}p" | cut -d' ' -f2- |
  sed -e 's/[][\\.*+?(){}|^$]/\\&/g' -e 's/.*/--re=^&$/')
[ -n "$sample" ] || fail "no mutant matches"
mapfile -t patterns <<<"$sample"

# Later builds would mistake the output of a mutated copy for that of this tree.
[[ " $* " == *" --in-place "* ]] || unset CARGO_TARGET_DIR
mkdir -p target
exec cargo mutants "${patterns[@]}" "$@"
