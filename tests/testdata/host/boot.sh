#!/bin/bash
# Turns new mount and PID namespaces into a host: a disposable copy of this machine's root file
# system, with stand-ins for sudo and systemctl. It prints "ready", and lasts until its input closes.
#   boot.sh DIRECTORY BINARY HOSTS_FILE PACKAGES
set -euo pipefail
directory=$1 binary=$2 hosts=$3 packages=$4 root=$1/root
mount -t tmpfs tmpfs "$directory"
mkdir "$directory/changes" "$directory/work" "$root"
mount -t overlay -o "lowerdir=/,upperdir=$directory/changes,workdir=$directory/work" overlay "$root"
mount --rbind /dev "$root/dev"
mount -t proc proc "$root/proc"
mount -t tmpfs -o mode=0755 tmpfs "$root/run"
mkdir -p "$root/run/systemd/system" "$root/packages"
mount --bind -o ro "$packages" "$root/packages"
rm -rf "$root"/{etc,var/lib}/raftpool "$root/usr/sbin/policy-rc.d" "$root/etc/hosts"
cp "$hosts" "$root/etc/hosts"
install "$(dirname "$0")/systemctl" "$root/usr/bin/systemctl"
printf '#!/bin/sh\nexec env SUDO_USER=otto "$@"\n' | install /dev/stdin "$root/usr/bin/sudo"

# A development build links libraries in the builder's cache, which the service's user must reach.
ldd "$binary" | awk '$3 ~ /^\// { print $3 }' | xargs -n1 dirname | xargs realpath | sort -u |
  { grep -v '^/usr/\|^/lib' || true; } | while read -r libraries; do
  mkdir -p "$root$libraries"
  path=$libraries
  while path=$(dirname "$path") && [ "$path" != / ]; do chmod o+x "$root$path"; done
  mount --bind -o ro "$libraries" "$root$libraries"
done

mkdir "$root/previous"
cd "$root"
pivot_root . previous
umount --lazy /previous
echo ready
# As the namespace's first process, the shell also reaps the nodes that have exited.
cat >/dev/null
