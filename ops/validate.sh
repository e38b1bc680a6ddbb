#!/usr/bin/env bash
# Statically checks ops/ and docker/, offline and within seconds.
# `make test-tools` installs the tools. A check that cannot run is listed at the end, and fails.
#   RAFTPOOL=/path/to/raftpool ops/validate.sh [CHECK...]
set -euo pipefail
cd "$(dirname "$0")/.."

raftpool=${RAFTPOOL:-${CARGO_TARGET_DIR:-${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/target}/debug/raftpool}
PATH=$PATH:/usr/sbin:/sbin:${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/tools/bin
temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT
skipped=()

fail() { printf 'validate: %s\n' "$*" >&2; exit 1; }
passed() { printf 'validate: %s\n' "$*"; }
has() { command -v "$1" >/dev/null; }
need() { has "$1" || fail "$1 is missing; \`make test-tools\` installs it"; }

scripts() {
  need shellcheck
  local files
  mapfile -t files < <(find ops docker .ci -type f \( -name '*.sh' -o -path .ci/run -o -path 'ops/debian/p*' \) | sort)
  shellcheck "${files[@]}"
  passed "shellcheck: ${#files[@]} scripts"
}

# The units' binaries are not installed here, so /bin/true replaces them.
units() {
  need systemd-analyze
  local unit exposure
  for unit in ops/systemd/*; do
    sed 's|/usr/local/bin/raftpool|/bin/true|' "$unit" >"$temporary/${unit##*/}"
  done
  for unit in ops/examples/*.service; do
    sed 's|^ExecStart=[^ ]*|ExecStart=/bin/true|' "$unit" >"$temporary/${unit##*/}"
  done
  systemd-analyze verify "$temporary"/*.service "$temporary"/*.socket
  for unit in ops/systemd/*.service; do
    exposure=$(systemd-analyze security --offline=true --threshold=20 "$unit" | tail -1) ||
      fail "${unit##*/} is too open: $exposure"
    passed "${unit##*/}: ${exposure#*: }"
  done
}

# Every secret in the installed example must be a separate file that only root can read.
credentials() {
  local found wanted
  found=$(awk -F'"' '/^#?\[/ { section = $0 } /^#?[a-z_]+_file = / && !/ca_file/ { print section, $2 }' "$1" | tr -d '#')
  wanted=$(printf '[%s] /etc/raftpool/secrets/%s\n' wallet wallet-password api.tls.acme acme-hmac-key \
    accounts accounts.key notifications.mail mail-password notifications.sms.twilio twilio-token \
    notifications.sms.vonage vonage-secret notifications.sms.gateway gateway-secret notifications.telegram telegram-token \
    backup.remote backup-passphrase backup.remote backup-secret-key \
    archive.remote archive-passphrase archive.remote archive-secret-key gateways.paypal paypal-secret \
    gateways.stripe stripe-key coins.monero.wallet monero-wallet-password coins.monero.options monero-daemon-password)
  [ "$found" = "$wanted" ] || fail "the installed example has these secrets: $found"
}

# A second run must change nothing, and the installed files must match the repository.
installation() {
  local root=$temporary/root first second
  [ -x "$raftpool" ] || fail "there is no program $raftpool; name one with RAFTPOOL"
  first=$(ops/setup/install.sh --binary "$raftpool" --destdir "$root")
  [ "$(stat -c %a "$root/etc/raftpool/raftpool.toml")" = 640 ] || fail "everybody may read the configuration"
  printf '# edited\n' >>"$root/etc/raftpool/raftpool.toml"
  # As an older install.sh left it.
  chmod 0644 "$root/etc/raftpool/raftpool.toml"
  second=$(ops/setup/install.sh --binary "$raftpool" --destdir "$root")
  [[ $first == *"wrote /etc/systemd/system/raftpool.service"* ]] || fail "install.sh wrote no unit: $first"
  [[ $first == *raftpool-hasher.socket* && $first == *raftpool-hasher@.service* ]] ||
    fail "install.sh wrote no hasher units: $first"
  [[ $second != *wrote* ]] || fail "install.sh wrote something again: $second"
  tail -1 "$root/etc/raftpool/raftpool.toml" | grep -q edited || fail "install.sh undid an edit"
  [ "$(stat -c %a "$root/etc/raftpool/raftpool.toml")" = 640 ] || fail "everybody may still read the configuration"
  [[ $("$raftpool" config check "$root/etc/raftpool/raftpool.toml" 2>&1) == *"raftpool config init"* ]] ||
    fail "the installed example does not refer to config init"
  credentials "$root/etc/raftpool/raftpool.toml"
  passed "install.sh installs once, keeps what was edited, and its example starts no pool"
}

# Runs the script $1 as root in a disposable copy of this machine; the other arguments are files to
# place in /. Exits with 77 if no such copy can be created.
in_copy_of_machine() {
  mkdir "$temporary/copy"
  # shellcheck disable=SC2016
  unshare --mount bash -c '
    set -e
    copy=$1 script=$2
    shift 2
    {
      mount -t tmpfs tmpfs "$copy"
      mkdir "$copy/changes" "$copy/work" "$copy/merged"
      mount -t overlay -o "lowerdir=/,upperdir=$copy/changes,workdir=$copy/work" overlay "$copy/merged"
      mount --bind /dev "$copy/merged/dev"
    } 2>/dev/null || exit 77
    cp "$@" "$copy/merged"
    PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot "$copy/merged" bash -euxc "$script"
  ' copy "$temporary/copy" "$@" 2>"$temporary/copy.log" || {
    local state=$?
    [ "$(id -u)" = 0 ] || state=77
    return "$state"
  }
}

# The package's life cycle: install, edit, upgrade, remove, reinstall, purge.
package() {
  need dpkg-shlibdeps
  local file state=0
  file=$(DPKG_DEB_COMPRESSOR_TYPE=none ops/bin/debian-package.sh --development --binary "$raftpool" "$temporary/packages")
  # shellcheck disable=SC2016
  in_copy_of_machine '
    export DEBIAN_FRONTEND=noninteractive
    rm -rf /etc/raftpool /var/lib/raftpool
    install_it() { dpkg --force-depends --install /raftpool_*.deb </dev/null >/dev/null; }
    install_it
    raftpool config check /etc/raftpool/raftpool.toml 2>&1 | grep -q "raftpool config init"
    [ "$(stat -c "%a %G" /etc/raftpool/raftpool.toml)" = "640 raftpool" ]
    [ -s /usr/share/man/man1/raftpool-run.1.gz ]
    for library in librocksdb-sys LICENSE.leveldb tevador openraft react-dom lucide-react uplot tailwindcss; do
      grep -q "$library" /usr/share/doc/raftpool/copyright
    done
    grep -q "^ExecStart=/usr/bin/raftpool run" /usr/lib/systemd/system/raftpool.service
    grep -q "^ExecStart=/usr/bin/raftpool hasher" /usr/lib/systemd/system/raftpool-hasher@.service
    [ -s /usr/lib/systemd/system/raftpool-hasher.socket ]
    echo "# edited" >>/etc/raftpool/raftpool.toml
    mkdir -p /var/lib/raftpool/data
    install_it
    dpkg --remove raftpool >/dev/null
    [ ! -e /usr/bin/raftpool ]
    install_it
    tail -1 /etc/raftpool/raftpool.toml | grep -q edited
    [ -d /var/lib/raftpool/data ]
    dpkg --purge raftpool </dev/null >/dev/null
    rm -r /etc/raftpool/raftpool.toml /var/lib/raftpool/data
    install_it
    dpkg --purge raftpool </dev/null >/dev/null
    [ ! -e /etc/raftpool ] && [ ! -e /var/lib/raftpool ]
  ' "$file" || state=$?
  case $state in
    0) passed "the Debian package installs, upgrades and goes, and keeps only the ledger and what was edited" ;;
    77) skipped+=("installing the Debian package (root, and overlayfs)") ;;
    *) fail "the Debian package: $(tail -3 "$temporary/copy.log")" ;;
  esac
}

balancers() {
  local config=$temporary/haproxy.cfg
  need haproxy
  # The validating machine may have a lower open file limit than a load balancer.
  sed 's/^    maxconn .*/    maxconn 100/' ops/haproxy/haproxy.cfg >"$config"
  haproxy -c -q -f "$config"
  passed "HAProxy"
  need keepalived
  # The interface must exist, and keepalived rejects the loopback interface.
  local interface
  interface=$(awk -F '[ :]+' 'NR > 2 { sub(/^ +/, ""); if ($1 != "lo") { print $1; exit } }' /proc/net/dev)
  [ -n "$interface" ] || fail "keepalived needs a network interface other than lo"
  sed "s/interface eth0/interface $interface/" ops/keepalived/keepalived.conf >"$temporary/keepalived.conf"
  # keepalived's test always ends with a signal that also kills its process group, so its errors are
  # read from the file.
  {
    setsid --wait keepalived --config-test="$temporary/complaints" \
      --use-file "$temporary/keepalived.conf" </dev/null >/dev/null || true
  } 2>/dev/null
  if grep -v 'WARNING - default user' "$temporary/complaints" 2>/dev/null; then fail "keepalived refuses its configuration"; fi
  passed "keepalived"
}

zones() {
  need named-checkzone
  named-checkzone -q pool.example ops/dns/pool.example.zone || fail "the zone is not valid"
  passed "the plain zone"
}

monitoring() {
  need promtool
  sed "s|/etc/prometheus/|$PWD/ops/prometheus/|" docker/config/prometheus.yml >"$temporary/prometheus.yml"
  promtool check config --syntax-only "$temporary/prometheus.yml" >/dev/null
  promtool check rules ops/prometheus/raftpool.rules.yml >/dev/null
  passed "what Prometheus of the containers reads"
}

# Docker Compose 2 or newer, as a plugin or a program of its own.
compose() {
  if has docker && docker compose version >/dev/null 2>&1; then docker compose "$@"
  elif has docker-compose && [[ $(docker-compose version --short) != 1.* ]]; then docker-compose "$@"
  else return 127; fi
}

containers() {
  local state=0
  compose --file docker/compose.yaml config --quiet || state=$?
  case $state in
    0) passed "docker/compose.yaml" ;;
    127) skipped+=("docker/compose.yaml (Docker Compose 2)") ;;
    *) fail "docker/compose.yaml is not valid" ;;
  esac
  need kubernetes-validate
  kubernetes-validate --strict --quiet ops/kubernetes/raftpool.yaml
  passed "ops/kubernetes/raftpool.yaml"
}

workflows() {
  has actionlint || { skipped+=(".github/workflows (actionlint)"); return; }
  actionlint .github/workflows/*.yml
  passed ".github/workflows"
}

[ $# != 0 ] || set -- scripts units installation package balancers zones monitoring containers workflows
for check in "$@"; do "$check"; done
for what in "${skipped[@]}"; do printf 'validate: not checked, its tool is not here: %s\n' "$what"; done
[ ${#skipped[@]} = 0 ] || fail "not every check could run"
