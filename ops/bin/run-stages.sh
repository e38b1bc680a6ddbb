#!/usr/bin/env bash
# Runs make targets one after another until one fails, and prints the time that each took.
set -euo pipefail
cd "$(dirname "$0")/../.."

row() { printf '%-18s %3d min %02d s%s\n' "$1" $(($2 / 60)) $(($2 % 60)) "${3:-}"; }

rows=()
status=0
for stage in "$@"; do
  started=$SECONDS
  make --no-print-directory "$stage" || status=$?
  rows+=("$(row "$stage" $((SECONDS - started)) "$([ "$status" = 0 ] || echo '  failed')")")
  printf 'stage: %s\n' "${rows[-1]}"
  [ "$status" = 0 ] || break
done
printf '%s\n' '' "${rows[@]}" "$(row total "$SECONDS")"
exit "$status"
