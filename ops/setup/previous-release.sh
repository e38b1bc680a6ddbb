#!/usr/bin/env bash
# Builds the binaries of earlier releases (tests/previous-release, tests/earlier-releases), which the
# upgrade tests run beside the new one. Each is built once per machine, in a few minutes.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh
. ops/setup/env.sh

cache=$RAFTPOOL_CACHE
built=$CARGO_TARGET_DIR
work=

# A shallow clone lacks the commit.
fetch_commit() {
  git cat-file -e "$1^{commit}" 2>/dev/null && return
  say "fetching commit $1"
  git fetch --quiet --depth 1 origin "$1" 2>/dev/null
}

# Cargo reuses the unchanged dependencies. They are copied, because cargo cannot distinguish two
# clones that share a target directory.
create_work_directory() {
  local part
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/previous-build.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  [ -d "$built/debug/deps" ] || return 0
  for part in deps build .fingerprint; do
    mkdir -p "$work/target/debug/$part"
    (cd "$built/debug/$part" && find . -mindepth 1 -maxdepth 1 -not -iname '*raftpool*' -print0 |
      tar --create --format=posix --file=- --null --files-from=-) |
      tar --extract --file=- --directory="$work/target/debug/$part"
  done
}

# Dependencies are reused only under the same profiles, which do not affect the binary's behaviour.
use_present_profiles() {
  local old=$work/sources/Cargo.toml
  {
    sed '/^\[profile\./,$d' "$old"
    sed -n '/^\[profile\./,$p' Cargo.toml
  } >"$old.new"
  mv "$old.new" "$old"
}

# $1 is the commit, and the rest selects its binaries.
build() {
  rm -rf "$work/sources"
  mkdir "$work/sources"
  # Sets new modification times, or cargo would reuse the build of the preceding release.
  git archive "$1" | tar --extract --touch --file=- --directory="$work/sources"
  use_present_profiles
  (
    cd "$work/sources"
    # A release that locks another version of RocksDB cannot use the present library.
    if ! grep --quiet --fixed-strings "version = \"$rocksdb_version\"" Cargo.lock; then
      unset ROCKSDB_LIB_DIR ROCKSDB_STATIC
    fi
    CARGO_INCREMENTAL=0 cargo build --locked --quiet --workspace "${@:2}" --target-dir "$work/target"
  )
}

commits_in() { grep -E '^[0-9a-f]{40}$' "$1" || fail "$1 names no commit: expected lines of 40 hexadecimal digits"; }

previous=$(commits_in tests/previous-release)
earlier=$(commits_in tests/earlier-releases)
for commit in $previous $earlier; do
  directory=$cache/previous-$commit
  [ ! -x "$directory/raftpool" ] || continue
  if ! fetch_commit "$commit"; then
    skip "upgrades from commit $commit, which is not in this clone: run \`git fetch --unshallow\`, or put its binary at $directory/raftpool"
    continue
  fi
  say "building the release of commit $commit (once; kept in $directory)"
  [ -n "$work" ] || create_work_directory
  mkdir -p "$directory"
  if [ "$commit" = "$previous" ]; then
    # Recording a data directory needs the binary whose clock can be set.
    build "$commit" --bin raftpool --bin raftpool-under-test
    mv "$work/target/debug/raftpool-under-test" "$directory"
  else
    build "$commit" --bin raftpool
  fi
  # Renamed into place, so that a binary that exists is complete.
  mv "$work/target/debug/raftpool" "$directory/raftpool"
done
