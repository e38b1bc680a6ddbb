#!/usr/bin/env bash
# Installs what only the tests need. Safe to run again; does nothing when all is there.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

missing=()
# Tests the alert rules.
command -v promtool >/dev/null || missing+=(prometheus)
# Balances nodes as the recipe in ops/ says.
[ -x /usr/sbin/haproxy ] || command -v haproxy >/dev/null || missing+=(haproxy)
# Reads what nodes say in the upgrade script.
command -v jq >/dev/null || missing+=(jq)
# Asks name servers as operators do.
command -v dig >/dev/null || missing+=(bind9-dnsutils)
# What the page for newcomers asks its reader to run.
command -v openssl >/dev/null || missing+=(openssl)
command -v curl >/dev/null || missing+=(curl)
# Gives nodes certificates, as Let's Encrypt does.
command -v pebble >/dev/null || missing+=(pebble)
# Takes, refuses and drops the pool's mail.
/usr/bin/python3 -c 'import aiosmtpd' 2>/dev/null || missing+=(python3-aiosmtpd)
# The real Monero daemon and wallet, on a private chain.
command -v monerod >/dev/null && command -v monero-wallet-rpc >/dev/null || missing+=(monero)
# Makes hosts of their own for the drill.
[ -x /usr/sbin/ip ] || missing+=(iproute2)
# Run the Compose file and the Kubernetes manifest as processes.
command -v bwrap >/dev/null || missing+=(bubblewrap)
[ -x /usr/sbin/dnsmasq ] || missing+=(dnsmasq-base)
/usr/bin/python3 -c 'import yaml' 2>/dev/null || missing+=(python3-yaml)
# Runs the documented export of Miningcore's balances.
command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || missing+=(postgresql)
# Validate the service, the Debian package and the recipes.
command -v systemd-analyze >/dev/null || missing+=(systemd)
command -v dpkg-shlibdeps >/dev/null || missing+=(dpkg-dev)
[ -x /usr/sbin/keepalived ] || missing+=(keepalived)
PATH=$PATH:/usr/sbin command -v named-checkzone >/dev/null || missing+=(bind9-utils)
[ ${#missing[@]} = 0 ] || install_packages "${missing[@]}"

install_tool actionlint 1.7.12 || skip "the workflows: install actionlint, or micromamba"
# An S3-compatible server; the rclone of Debian 12 is too old to be one.
install_tool rclone 1.73.3 || skip "S3 storage: install rclone 1.65 or newer, or micromamba"
# Runs the documented queries over the archive.
install_tool duckdb 1.5.1 duckdb-cli || skip "the archive's queries: install duckdb, or micromamba"
docker compose version >/dev/null 2>&1 || install_tool docker-compose 5.5.1 ||
  skip "the Compose file: install Docker Compose, or micromamba"

# The system's own: that of a version manager may go away with the next change of its settings.
python() {
  local own
  for own in /usr/bin/python3 "$(command -v python3)"; do
    if [ -x "$own" ] && "$own" -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null; then
      printf '%s' "$own"
      return
    fi
  done
  return 1
}

# Each Python tool has an environment of its own, once for each list of pins: the tests look for that name.
# The last file says that all is there: an installation that was broken off begins anew.
install_python_tool() {
  local name=$1 pins=tests/$1-requirements.txt environment
  environment=${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/$name-$(sha256sum "$pins" | cut -c1-16)
  if [ ! -e "$environment/is-complete" ]; then
    python >/dev/null || install_packages python3 python3-venv
    python >/dev/null || fail "cannot find Python 3.10 or newer with venv and ensurepip"
    say "installing $name into $environment"
    rm -rf "$environment"
    "$(python)" -m venv "$environment"
    "$environment/bin/python" -m pip install --quiet --disable-pip-version-check --no-deps --requirement "$pins"
    "$environment/bin/$name" --help >/dev/null
    touch "$environment/is-complete"
  fi
  mkdir -p "$tools/bin"
  ln -sf "$environment/bin/$name" "$tools/bin/$name"
}

install_python_tool schemathesis
install_python_tool kubernetes-validate
