#!/usr/bin/env bash
# Installs the test runner and the linters, if they are missing.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

install_tool cargo-nextest 0.9.132
install_tool cargo-deny 0.19.0
command -v shellcheck >/dev/null || install_packages shellcheck
