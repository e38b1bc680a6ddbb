# shellcheck shell=bash
# shellcheck disable=SC2034
# The environment in which `make` runs cargo; source it from the repository root.
# RAFTPOOL_ROCKSDB=source selects the static library that is built from source, as releases do.
# RAFTPOOL_MONERO=oldest selects the oldest supported Monero release, which `monero.sh oldest` provides.

export RAFTPOOL_CACHE="${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}"
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$RAFTPOOL_CACHE/target}"
export PATH="$RAFTPOOL_CACHE/monero-${RAFTPOOL_MONERO:-current}/launchers:$PATH:$RAFTPOOL_CACHE/tools/bin"
# If cargo sees CI, it ignores the profile's `incremental`, and compiles the workspace again.
export RAFTPOOL_CI="${CI:-${RAFTPOOL_CI:-}}"
export -n CI
# Many tests wait for timers and other processes, so it takes two to keep a core busy.
export NEXTEST_TEST_THREADS="${NEXTEST_TEST_THREADS:-$((2 * $(nproc)))}"

# Such as 0.19.0+11.8.1: the version of the crate, then that of RocksDB.
rocksdb_version=$(awk '/^name = "librocksdb-sys"$/ { getline; gsub(/version = |"/, ""); print; exit }' Cargo.lock)
rocksdb_source=$RAFTPOOL_CACHE/rocksdb-$rocksdb_version
rocksdb_prebuilt=$RAFTPOOL_CACHE/rocksdb-prebuilt-${rocksdb_version#*+}

# Overrides the library that setup.sh has named in .cargo/local.toml.
if [ "${RAFTPOOL_ROCKSDB:-}" = source ]; then
  export ROCKSDB_LIB_DIR="$rocksdb_source" ROCKSDB_STATIC=1
  # Cargo adds this flag to those of .cargo/config.toml, whereas RUSTFLAGS would replace them.
  export "CARGO_TARGET_$(rustc --print host-tuple | tr 'a-z-' 'A-Z_')_RUSTFLAGS=--cfg static_rocksdb"
fi
