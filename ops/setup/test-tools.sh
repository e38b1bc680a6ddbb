#!/usr/bin/env bash
# Installs the test dependencies, if they are missing.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

missing=()
# Tests the alert rules.
command -v promtool >/dev/null || missing+=(prometheus)
# Runs the load balancer configuration in ops/.
[ -x /usr/sbin/haproxy ] || command -v haproxy >/dev/null || missing+=(haproxy)
# Used by the upgrade script.
command -v jq >/dev/null || missing+=(jq)
# Queries the name servers.
command -v dig >/dev/null || missing+=(bind9-dnsutils)
# Used by the commands in the introductory documentation.
command -v openssl >/dev/null || missing+=(openssl)
command -v curl >/dev/null || missing+=(curl)
# An ACME server for certificate tests.
command -v pebble >/dev/null || missing+=(pebble)
# An SMTP server that accepts, rejects and drops the pool's email.
/usr/bin/python3 -c 'import aiosmtpd' 2>/dev/null || missing+=(python3-aiosmtpd)
# Creates network namespaces that act as the drill's hosts.
[ -x /usr/sbin/ip ] || missing+=(iproute2)
# Run the Compose file and the Kubernetes manifest as processes.
command -v bwrap >/dev/null || missing+=(bubblewrap)
[ -x /usr/sbin/dnsmasq ] || missing+=(dnsmasq-base)
/usr/bin/python3 -c 'import yaml' 2>/dev/null || missing+=(python3-yaml)
# Builds and runs the image's final stage.
command -v buildah >/dev/null || missing+=(buildah)
# Runs the documented export of Miningcore's balances.
command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || missing+=(postgresql)
# Install and boot the hosts that run the Debian package.
[ -x /usr/sbin/debootstrap ] || missing+=(debootstrap)
command -v systemd-nspawn >/dev/null || missing+=(systemd-container)
command -v pgrep >/dev/null || missing+=(procps)
# Emulates an old CPU.
command -v qemu-x86_64 >/dev/null || missing+=(qemu-user)
# Validate the service, the Debian package and the recipes.
command -v systemd-analyze >/dev/null || missing+=(systemd)
command -v dpkg-shlibdeps >/dev/null || missing+=(dpkg-dev)
[ -x /usr/sbin/keepalived ] || missing+=(keepalived)
PATH=$PATH:/usr/sbin command -v named-checkzone >/dev/null || missing+=(bind9-utils)
[ ${#missing[@]} = 0 ] || install_packages "${missing[@]}"

# The real Monero daemon and wallet, on a private chain.
ops/setup/monero.sh

install_tool actionlint 1.7.12 || skip "the workflows: install actionlint, or micromamba"
# An S3-compatible server; the rclone of Debian 12 is too old to be one.
install_tool rclone 1.73.3 || skip "S3 storage: install rclone 1.65 or newer, or micromamba"
# Runs the documented queries over the archive.
install_tool duckdb 1.5.1 duckdb-cli || skip "the archive's queries: install duckdb, or micromamba"
docker compose version >/dev/null 2>&1 || install_tool docker-compose 5.5.1 ||
  skip "the Compose file: install Docker Compose, or micromamba"

# Uses the system's Python, because a version manager's may disappear when its settings change.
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

# Each Python tool has its own environment per list of pins; the tests look it up by that name. A
# marker file is written last, so that an interrupted installation starts over.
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
