# shellcheck shell=bash
# Sourced by the setup scripts: logging and package installation helpers.

say() { printf 'setup: %s\n' "$*"; }
fail() { printf 'setup: %s\n' "$*" >&2; exit 1; }
# Skips an optional test dependency, except in CI, which must run every test.
skip() { if [ -z "${CI:-}" ]; then say "not tested: $*"; else fail "CI must test $*"; fi; }

tools=${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/tools
PATH=$PATH:$tools/bin

# Installs a program that Debian lacks into $tools/bin, unless it is on the path: from conda-forge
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

# Installs Debian packages if permitted; otherwise prints the command.
install_packages() {
  if command -v apt-get >/dev/null && [ "$(id -u)" = 0 ]; then
    say "installing $*"
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
  elif command -v apt-get >/dev/null; then
    fail "missing packages; run: sudo apt-get update && sudo apt-get install -y --no-install-recommends $*"
  else
    fail "missing packages (Debian names): $*; install your system's equivalents and try again"
  fi
}
