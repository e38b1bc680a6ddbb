#!/usr/bin/env bash
# Installs system packages without starting or enabling their services. Needs root.
# usage: ops/setup/apt-install.sh PACKAGE...
set -euo pipefail

# A package asks the policy before it starts a service, and the preset before it enables one.
policy=/usr/sbin/policy-rc.d
preset=/run/systemd/system-preset/00-raftpool-setup.preset

restore() {
  rm -f "$policy" "$preset"
  [ ! -e "$policy.before-raftpool" ] || mv "$policy.before-raftpool" "$policy"
}

# Two runs at once would delete the machine's own policy.
exec 9<"${policy%/*}"
flock 9

# A run that was killed has left its own policy.
if grep -qs raftpool "$policy"; then restore; fi
[ ! -e "$policy" ] || mv "$policy" "$policy.before-raftpool"
trap restore EXIT
printf '#!/bin/sh\n# Temporary, while raftpool installs packages.\nexit 101\n' >"$policy"
chmod 0755 "$policy"
mkdir -p "${preset%/*}"
echo 'disable *' >"$preset"

apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
