#!/usr/bin/env bash
# Installs the linters into the cache, if they are missing.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

# The system's package needs only libraries that the compiler has installed, and unpacking it needs no root.
unpack_shellcheck() {
  command -v apt-get >/dev/null || return 1
  say "unpacking shellcheck into $tools"
  rm -rf "$tools/shellcheck"
  mkdir -p "$tools/shellcheck"
  (cd "$tools/shellcheck" && apt-get -qq -o "APT::Sandbox::User=$(id -un)" download shellcheck &&
    dpkg-deb --extract shellcheck_*.deb .) &&
    ln -sf "$tools/shellcheck/usr/bin/shellcheck" "$tools/bin/shellcheck"
}

install_tool cargo-deny 0.19.0
install_tool shellcheck 0.10.0 || unpack_shellcheck ||
  fail "cannot download shellcheck: run \`sudo apt-get update\`, or install shellcheck or micromamba"
