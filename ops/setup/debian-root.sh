#!/usr/bin/env bash
# Installs a minimal Debian, once per machine, from which the test of the package boots its hosts.
# Prints its directory.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

# The hosts run binaries that are built here, so their C library must not be older.
suite=trixie
if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then suite=bookworm; fi
packages=systemd,systemd-sysv,dbus,sudo,curl,iproute2,procps,ca-certificates,adduser,openssl
# debootstrap does not resolve the virtual package that the last one provides.
packages+=,ansible-core,python3-apt,python3-cffi-backend
root=${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/debian-$suite-$(sha256sum <<<"$packages" | cut -c1-16)

# Tests that need the directory start at the same time.
mkdir -p "$(dirname "$root")"
exec 9>"$root.lock"
flock 9
if [ ! -d "$root" ]; then
  say "installing Debian $suite into $root (first run only)" >&2
  rm -rf --one-file-system "$root.new"
  # In a mount namespace, so that an interrupted installation leaves nothing mounted.
  unshare --mount debootstrap --variant=minbase --include="$packages" "$suite" "$root.new" >&2
  rm "$root.new"/var/cache/apt/archives/*.deb
  : >"$root.new/etc/resolv.conf"
  : >"$root.new/etc/machine-id"
  mv "$root.new" "$root"
fi
printf '%s\n' "$root"
