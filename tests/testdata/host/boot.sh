#!/usr/bin/env bash
# Boots a host with systemd, until it shuts down or standard input is closed, which cuts its power.
# Run it in new mount and cgroup namespaces, and in the network namespace of the host.
#   boot.sh ROOT DISK SHARED
#     ROOT    a Debian installation, which is not changed
#     DISK    the directory that keeps the host's changes to it, and systemd-nspawn's process ID
#     SHARED  a directory with `packages`, and the `libraries` that their binaries need
set -euo pipefail
root=$1 disk=$2 shared=$3

mkdir -p "$disk"/{changes,work,root}
mount -t overlay -o "lowerdir=$root,upperdir=$disk/changes,workdir=$disk/work" overlay "$disk/root"
mount -t tmpfs tmpfs /run
mount -t cgroup2 cgroup2 /sys/fs/cgroup
group=/sys/fs/cgroup/raftpool-host-$$
mkdir "$group"

cut_power() {
  echo 1 >"$group/cgroup.kill"
  until grep -qx 'populated 0' "$group/cgroup.events"; do sleep 0.1; done
  find "$group" -depth -type d -delete
}
trap cut_power EXIT

# Starts a process that ends with the host.
start() {
  (echo "$BASHPID" >"$group/cgroup.procs" && exec "$@") <&0 &
}

start systemd-nspawn --boot --directory="$disk/root" --machine="${disk##*/}" --register=no --keep-unit \
  --resolv-conf=off --link-journal=no --console=read-only --network-namespace-path="/proc/$$/ns/net" \
  --bind-ro="$shared/packages:/packages" --bind-ro="$shared/libraries:/usr/local/lib" </dev/null
echo "$!" >"$disk/pid"
start cat
wait -n
