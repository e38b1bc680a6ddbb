#!/usr/bin/env bash
# Benchmarks this clone and the previous release (tests/previous-release) alternately. Prints the median
# rates, and the median and range of the new/old ratio. One round of all three benchmarks takes three minutes.
#   ops/bin/compare-speed.sh FILE ROUNDS [apply] [commit] [pool]
#     FILE      results are appended to this file; existing results are included in the report
#     ROUNDS    number of rounds; 0 only builds and prints the report
set -euo pipefail
export LC_ALL=C
if [ $# -lt 2 ] || ! [[ $2 =~ ^[0-9]+$ ]]; then sed -n '2,6s/^# \{0,1\}//p' "$0" >&2; exit 64; fi
figures=$(realpath "$1") rounds=$2
shift 2
[ $# != 0 ] || set -- apply commit pool
cd "$(dirname "$0")/../.."

export RAFTPOOL_ROCKSDB=source
. ops/setup/env.sh
built=$CARGO_TARGET_DIR
commit=$(grep -E '^[0-9a-f]{40}$' tests/previous-release)
previous=$built/speed-$commit
declare -A sources=([new]=$PWD [old]=$previous/sources) targets=([new]=$built [old]=$previous/target)

# $1 is "old" or "new"; the remaining arguments go to cargo.
cargo_of() (
  cd "${sources[$1]}"
  RAFTPOOL_BENCH_ROUNDS=1 CARGO_TARGET_DIR=${targets[$1]} cargo "${@:2}" --locked --workspace
)

# The previous release runs the current benchmarks, and reuses only third-party build artifacts.
lay_out_previous() {
  if [ ! -d "$previous" ]; then
    mkdir -p "$previous.part"/{sources,target}
    git archive "$commit" | tar --extract --directory="$previous.part/sources"
    cp -r dashboard/dist "$previous.part/sources/dashboard"
    tar --create --format=posix --directory="$built" --exclude='*raftpool*' release |
      tar --extract --directory="$previous.part/target"
    mv "$previous.part" "$previous"
  fi
  for file in cluster/ledger/benches/apply.rs cluster/raft/benches/commit.rs tests/benches/pool.rs; do
    cmp --silent "$file" "${sources[old]}/$file" || cp "$file" "${sources[old]}/$file"
  done
}

# Extracts "name|rate" lines from the benchmarks' output.
rates() {
  awk -F': ' '
    / commands\/s \(/ { print $1 "|" $2 + 0 }
    /^[ 0-9.]+$/ { split($0, cell, " "); print cell[1] " proposers of " cell[2] " shares, " cell[3] " miners|" cell[4] }
    /verifier threads$/ { sub(/.*, /, ""); hashing = ", " $0 }
    /in flight each:/ { what = substr($1, 3) hashing; print what "|" $2 + 0 }
    /processor time$/ { print what ", by processor time|" $0 + 0 }'
}

report() {
  awk -F'|' '
    function median(of, what, count,    i, j) {
      for (i = 1; i <= count; i++) {
        for (j = i; j > 1 && sorted[j - 1] > of[what, i]; j--) sorted[j] = sorted[j - 1]
        sorted[j] = of[what, i]
      }
      return (sorted[int((count + 1) / 2)] + sorted[int(count / 2) + 1]) / 2
    }
    !($1 in pairs) { order[++rows] = $1 }
    { n = ++pairs[$1]; old[$1, n] = $2 + 0; new[$1, n] = $4 + 0; ratio[$1, n] = $4 / $2 }
    END {
      print "  old/s   new/s ratio range        rounds"
      for (row = 1; row <= rows; row++) {
        what = order[row]; n = pairs[what]
        printf "%7d %7d %5.2f", median(old, what, n), median(new, what, n), median(ratio, what, n)
        printf " %.2f to %.2f %6d %s\n", sorted[1], sorted[n], n, what
      }
    }' "$figures"
}

touch "$figures"
make --silent dashboard
cargo_of new bench --no-run "${@/#/--bench=}"
lay_out_previous
cargo_of old bench --no-run "${@/#/--bench=}"
order=(old new)
for _ in $(seq "$rounds"); do
  for name in "$@"; do
    for version in "${order[@]}"; do
      cargo_of "$version" bench --quiet --bench="$name" | rates | sed "s/^/$name: /" >"$previous/$version.rates"
    done
    paste -d'|' "$previous"/{old,new}.rates >>"$figures"
  done
  order=("${order[1]}" "${order[0]}")
done
report
