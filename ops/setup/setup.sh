#!/usr/bin/env bash
# Prepares this machine to build and test Raftpool: checks the tools, installs missing ones or
# prints the command to do so, installs or builds RocksDB once, and points cargo to it.
# Safe to run again.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

check_rust() {
  command -v cargo >/dev/null || fail "cannot find cargo: install Rust 1.100 or newer with rustup, then try again"
  local have want
  have=$(rustc --version | cut -d' ' -f2)
  want=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
  [ "$(printf '%s\n%s\n' "$want" "$have" | sort -V | head -1)" = "$want" ] ||
    fail "unsupported rustc version $have: expected $want or newer; run: rustup update stable"
}

# Copies librocksdb-sys to $1 and combines its sources into a few files (a unity build, which
# RocksDB itself tests). Nearly all build time otherwise goes into parsing the headers for each of
# 340 files.
combine_rocksdb() {
  local original files=16
  original=$(cargo metadata --locked --format-version 1 |
    grep -o '"manifest_path":"[^"]*/librocksdb-sys-[^"]*/Cargo.toml"' | head -1 | cut -d'"' -f4)
  [ -n "$original" ] || fail "cannot find the librocksdb-sys sources in the output of cargo metadata"
  mkdir -p "$1"
  cp -r "$(dirname "$original")/." "$1"
  chmod -R u+w "$1"
  # Uses this project's dependency versions.
  cp Cargo.lock "$1/Cargo.lock"
  printf '\n[workspace]\n' >>"$1/Cargo.toml"
  (
    cd "$1"
    grep -v -e '^util/build_version.cc$' -e '^[[:space:]]*$' rocksdb_lib_sources.txt |
      awk -v files="$files" '{ printf "#include \"%s\"\n", $1 > ("rocksdb/combined_" NR % files ".cc") }'
    (cd rocksdb && ls combined_*.cc) >rocksdb_lib_sources.txt
  )
}

# Built once per version and machine: every profile and target directory links the same archive.
build_rocksdb() {
  local archive build=$RAFTPOOL_CACHE/rocksdb-build
  say "building RocksDB ${rocksdb_version#*+} (first run only; takes several minutes; cached in $rocksdb_source)"
  rm -rf "$build"
  combine_rocksdb "$build/sources"
  ROCKSDB_COMPILE=1 CARGO_PROFILE_DEV_OPT_LEVEL=2 CARGO_PROFILE_DEV_DEBUG=false \
    cargo build --quiet --manifest-path "$build/sources/Cargo.toml" --lib \
    --features lz4,zstd,bindgen-runtime --no-default-features --target-dir "$build/target"
  archive=$(find "$build/target" -name librocksdb.a -print -quit)
  [ -n "$archive" ] || fail "cannot find librocksdb.a in $build after building RocksDB"
  mkdir -p "$rocksdb_source"
  cp "$archive" "$rocksdb_source/librocksdb.a.new"
  mv "$rocksdb_source/librocksdb.a.new" "$rocksdb_source/librocksdb.a"
  rm -rf "$build"
}

# Only the locked version will do, because the bindings are generated from the crate's own headers.
# The other variant of the package replaces the allocator.
install_prebuilt_rocksdb() {
  command -v micromamba >/dev/null || return 1
  say "installing RocksDB ${rocksdb_version#*+} from conda-forge"
  rm -rf "$rocksdb_prebuilt"
  if ! micromamba create --quiet --yes --prefix "$rocksdb_prebuilt" --override-channels --channel conda-forge \
    "rocksdb=${rocksdb_version#*+}=*_default"; then
    say "cannot install this version from conda-forge; using its sources instead"
    return 1
  fi
  touch "$rocksdb_prebuilt/is-complete"
}

provide_rocksdb() {
  [ ! -s "$rocksdb_source/librocksdb.a" ] || return 0
  if [ "${RAFTPOOL_ROCKSDB:-}" != source ]; then
    if [ -e "$rocksdb_prebuilt/is-complete" ] || install_prebuilt_rocksdb; then return 0; fi
  fi
  build_rocksdb
}

toml_string() {
  local escaped=${1//\\/\\\\}
  printf '"%s"' "${escaped//\"/\\\"}"
}

cargo_settings() {
  cat <<SETTINGS
# Written by \`make setup\`. Run it again when the version of RocksDB changes.
[build]
target-dir = $(toml_string "$CARGO_TARGET_DIR")

# Keeps this machine's paths out of a release's line tables and panic messages. The last match applies.
[target.'cfg(static_rocksdb)']
rustflags = [
  $(toml_string "--remap-path-prefix=$(pwd -P)=/raftpool"),
  $(toml_string "--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=/cargo"),
  $(toml_string "--remap-path-prefix=$CARGO_TARGET_DIR=/target"),
]

SETTINGS
  if [ -e "$rocksdb_prebuilt/is-complete" ]; then
    cat <<SETTINGS
[env]
ROCKSDB_LIB_DIR = $(toml_string "$rocksdb_prebuilt/lib")

# The library needs the C++ runtime that is installed next to it. A release must not search there.
[target.'cfg(all(not(static_rocksdb), target_os = "linux"))']
rustflags = ["-C", $(toml_string "link-arg=-Wl,-rpath,$rocksdb_prebuilt/lib")]
SETTINGS
  else
    cat <<SETTINGS
[env]
ROCKSDB_LIB_DIR = $(toml_string "$rocksdb_source")
ROCKSDB_STATIC = "1"
SETTINGS
  fi
}

# An unchanged file is left alone, because editors reload the project when it is written.
configure_cargo() {
  local settings
  settings=$(cargo_settings)
  [ "$settings" = "$(cat .cargo/local.toml 2>/dev/null)" ] || printf '%s\n' "$settings" >.cargo/local.toml
}

check_rust
ops/setup/system-packages.sh build
. ops/setup/env.sh
provide_rocksdb
configure_cargo
ops/setup/claim-build-output.sh
