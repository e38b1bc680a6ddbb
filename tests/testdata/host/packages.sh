#!/usr/bin/env bash
# Fills the SHARED directory of boot.sh.
#   packages.sh SHARED BINARY [PREVIOUS_BINARY]
set -euo pipefail
cd "$(dirname "$0")/../../.."
shared=$1 current=$2 previous=${3:-}
export DPKG_DEB_COMPRESSOR_TYPE=none

ops/bin/debian-package.sh --development --binary "$current" "$shared/packages"

# The previous release has its own units and scripts. Its list of licences would need its dependencies.
if [ -n "$previous" ]; then
  git clone --quiet --shared --no-checkout . "$shared/sources"
  git -C "$shared/sources" checkout --quiet "$(grep -v '^#' tests/previous-release)"
  : >"$shared/sources/ops/bin/third-party-licenses.sh"
  "$shared/sources/ops/bin/debian-package.sh" --development --binary "$previous" "$shared/packages"
fi

# A development build links libraries from the cache.
mkdir "$shared/libraries"
ldd "${@:2}" | awk '$2 == "=>" && $3 !~ /^(\/usr)?\/lib/ { print $3 }' | sort -u |
  xargs --no-run-if-empty cp --target-directory="$shared/libraries"
