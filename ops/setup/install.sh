#!/usr/bin/env bash
# Installs a node on a host with systemd: the binary, its user, a sample configuration and the
# service. Run it again to install a new binary; it never overwrites edits under /etc/raftpool, and
# never starts or restarts anything.
set -euo pipefail
here=$(cd "$(dirname "$0")/.." && pwd)

say() { printf 'install: %s\n' "$*"; }
fail() { printf 'install: %s\n' "$*" >&2; exit 1; }
usage() {
  cat <<'TEXT'
usage: ops/setup/install.sh [--binary FILE] [--destdir DIRECTORY]
  --binary FILE        the binary to install (default: the release build)
  --destdir DIRECTORY  install under this directory, without creating a user or reloading systemd
TEXT
}

destdir=
binary=${CARGO_TARGET_DIR:-${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/target}/release/raftpool
while [ $# -gt 0 ]; do
  case $1 in
    --binary) binary=${2:?--binary requires a file}; shift 2 ;;
    --destdir) destdir=${2:?--destdir requires a directory}; shift 2 ;;
    --help) usage; exit 0 ;;
    *) usage >&2; exit 64 ;;
  esac
done
[ -x "$binary" ] || fail "cannot find the binary $binary: build it with \`make release\`, or specify one with --binary"
if [ -z "$destdir" ]; then
  [ "$(id -u)" = 0 ] || fail "run this script as root, or use --destdir to preview the installation"
  command -v systemctl >/dev/null || fail "cannot find systemd on this host; see docker/ to run in a container"
fi

# Writes a file only if it differs, so that a second run reports no changes.
put() {
  local mode=$1 from=$2 to=$destdir$3
  if [ -e "$to" ] && cmp -s "$from" "$to"; then return; fi
  install -D -m "$mode" "$from" "$to.new"
  # Renamed into place, because a running binary cannot be overwritten.
  mv -f "$to.new" "$to"
  say "wrote $3"
}

# Writes a file only if it is missing, because the operator edits it.
put_once() {
  [ -e "$destdir$3" ] || put "$@"
}

make_user() {
  [ -z "$destdir" ] || return 0
  getent passwd raftpool >/dev/null && return
  useradd --system --user-group --home-dir /var/lib/raftpool --no-create-home \
    --shell /usr/sbin/nologin --comment 'Raftpool mining pool' raftpool
  say "created the user raftpool"
}

# The node reads certificates and TLS keys itself, because they may be renewed while it runs.
# Secrets that change only at a restart are owned by root and passed in by systemd.
make_folders() {
  install -d -m 0755 "$destdir/etc/raftpool"
  install -d -m 0750 "$destdir/etc/raftpool/certificates"
  install -d -m 0700 "$destdir/etc/raftpool/secrets"
  [ -z "$destdir" ] || return 0
  chown root:raftpool /etc/raftpool/certificates
  # systemd would create it at the first start, but commands identify the node's user by its owner.
  [ -d /var/lib/raftpool ] || install -d -m 0700 -o raftpool -g raftpool /var/lib/raftpool
}

# A [backup] command in the configuration may contain credentials, so only root and the node may
# read the file, including one that an older version of this script created.
protect_configuration() {
  local file=$destdir/etc/raftpool/raftpool.toml is_open
  is_open=$((8#$(stat -c %a "$file") & 7))
  if [ -z "$destdir" ] && { [ "$is_open" != 0 ] || [ "$(stat -c %G "$file")" = root ]; }; then
    chgrp raftpool "$file"
  fi
  [ "$is_open" != 0 ] || return 0
  chmod 0640 "$file"
  say "restricted /etc/raftpool/raftpool.toml to root and the group raftpool"
}

# The example configuration with the service's paths. Each section keeps its own secret's name, so
# that no two services get the same credential.
sample_configuration() {
  "$binary" config example |
    sed -E -e 's|^data_directory = .*|data_directory = "/var/lib/raftpool/data"|' \
      -e '/^#ca_file /! s|^#[a-z_]+_file = "|&/etc/raftpool/secrets/|'
}

temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT
sample_configuration >"$temporary/raftpool.toml"
: >"$temporary/wallet-password"

make_user
make_folders
put 0755 "$binary" /usr/local/bin/raftpool
for unit in "$here"/systemd/*; do
  put 0644 "$unit" "/etc/systemd/system/${unit##*/}"
done
for example in "$here"/examples/*; do
  put 0644 "$example" "/usr/local/share/raftpool/examples/${example##*/}"
done
put_once 0640 "$temporary/raftpool.toml" /etc/raftpool/raftpool.toml
protect_configuration
# systemd requires the file, even on a node without a wallet.
put_once 0600 "$temporary/wallet-password" /etc/raftpool/secrets/wallet-password

[ -n "$destdir" ] || systemctl daemon-reload
cat <<'TEXT'
install: done. For the first node of a pool, this command prints the remaining steps:
  raftpool config init single --pool-address ADDRESS --wallet URL --output /etc/raftpool/raftpool.toml
To join a running pool, create an invitation there with `raftpool cluster invite`, run this, and paste it:
  raftpool cluster join -
TEXT
