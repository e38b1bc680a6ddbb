#!/usr/bin/env bash
# Prints an ID of the checkout's files, committed or not, and of the variables that change the tests.
set -euo pipefail
cd "$(dirname "$0")/../.."

directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
# A separate index leaves the user's staged changes alone.
export GIT_INDEX_FILE=$directory/index
git read-tree HEAD
git add --all
{
  git write-tree
  env | LC_ALL=C sort | sed -nE '/^RAFTPOOL_(TEST|SOAK|BENCH)_/p'
} | sha256sum | cut -c1-16
