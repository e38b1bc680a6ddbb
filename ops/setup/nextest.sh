#!/usr/bin/env bash
# Installs the test runner into the cache, if it is missing.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

install_tool cargo-nextest 0.9.132
