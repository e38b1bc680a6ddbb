#!/usr/bin/env bash
# Makes cargo compile the crates in the current directory again if another clone has used
# CARGO_TARGET_DIR since. Cargo compares only modification times, so it would otherwise run the other
# clone's code. Dependencies stay shared.
set -euo pipefail

owner=$CARGO_TARGET_DIR/clone
if [ -e "$owner" ] && [ "$(<"$owner")" != "$(pwd -P)" ]; then
  find . \( -name node_modules -o -name target -o -name .git \) -prune -o -name '*.rs' -exec touch {} +
fi
mkdir -p "$CARGO_TARGET_DIR"
pwd -P >"$owner"
