# shellcheck shell=bash
# Sourced by the setup scripts: logging, and the installation of tools into the cache.

say() { printf 'setup: %s\n' "$*"; }
fail() { printf 'setup: %s\n' "$*" >&2; exit 1; }
# Continues without a test dependency, so that the other tests run. CI stops at once.
skip() { if [ -z "${CI:-}" ]; then say "cannot test $*"; else fail "CI must test $*"; fi; }

tools=${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/tools
PATH=$PATH:$tools/bin

# Installs a program into $tools/bin, unless it is on the path: from conda-forge
# if micromamba is available, or else from source for a cargo plugin. Fails if neither is possible.
# The third argument is the package name, if it differs from the program's.
install_tool() {
  local name=$1 version=$2 package=${3:-$1}
  ! command -v "$name" >/dev/null || return 0
  mkdir -p "$tools/bin"
  if command -v micromamba >/dev/null; then
    say "installing $name $version from conda-forge"
    rm -rf "${tools:?}/$name"
    micromamba create --quiet --yes --prefix "$tools/$name" --override-channels --channel conda-forge "$package=$version" &&
      ln -sf "$tools/$name/bin/$name" "$tools/bin/$name"
  elif [[ $name == cargo-* ]]; then
    build_tool "$name" "$version"
  else
    return 1
  fi
}

# Builds a cargo plugin into $tools/bin.
build_tool() {
  local name=$1 version=$2
  say "building $name $version (first run only; takes several minutes)"
  env -u CARGO_TARGET_DIR cargo install --quiet --locked --root "$tools" --version "$version" "$name"
}
