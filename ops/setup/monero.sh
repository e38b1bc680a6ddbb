#!/usr/bin/env bash
# Unpacks Debian's Monero with all its libraries into the cache, once per machine; `env.sh` puts it on
# the path. It needs no root, and changes neither the system's packages nor their lists.
#
# usage: ops/setup/monero.sh [current|oldest]
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

release=${1:-current}
case $release in
current) suites=(trixie trixie-backports) ;;
oldest) suites=(bookworm) ;;
*) fail "invalid Monero release \"$release\": expected current or oldest" ;;
esac
# Delete the directory to get the version that Debian has now.
root=${RAFTPOOL_CACHE:-$HOME/.cache/raftpool}/monero-$release
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# Prints the mirror from which this system gets its own release of Debian.
debian_mirror() {
  local codename
  grep -qx ID=debian /etc/os-release || return 0
  codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  # shellcheck disable=SC2016
  apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $codename" 'Component: main' |
    awk '!/^(cdrom|file):/ && !seen++'
}

# Downloads the package and its dependencies into $1/archives, with the signatures verified.
download() {
  local state=$1 mirror=$2 suite
  mkdir -p "$state"/{lists,archives}/partial "$state/empty"
  : >"$state/status"
  for suite in "${suites[@]}"; do
    echo "deb [signed-by=$keyring] $mirror $suite main"
  done >"$state/sources.list"
  # The system's settings still apply, such as its proxy, but not its hooks.
  cat >"$state/apt.conf" <<TEXT
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
#clear APT::Architectures;
#clear Acquire::IndexTargets::deb::DEP-11;
APT::Default-Release "";
APT::Get::AllowUnauthenticated "false";
APT::Sandbox::User "$(id -un)";
Acquire::AllowInsecureRepositories "false";
Acquire::Languages "none";
Acquire::Retries "3";
Dir::Cache "$state";
Dir::Cache::archives "$state/archives";
Dir::Etc::Preferences "$state/status";
Dir::Etc::PreferencesParts "$state/empty";
Dir::Etc::SourceList "$state/sources.list";
Dir::Etc::SourceParts "$state/empty";
Dir::Log "$state";
Dir::State "$state";
Dir::State::lists "$state/lists";
Dir::State::status "$state/status";
TEXT
  local apt=(apt-get --config-file "$state/apt.conf" -qq)
  "${apt[@]}" update --error-on=any
  "${apt[@]}" install --download-only --no-install-recommends --target-release "${suites[-1]}" monero
}

# Writes a script that runs a program of the tree $1 with that tree's own loader and C library.
write_launcher() {
  local tree=$1 program=$2 loader triplet
  loader=$(find "$tree" -path '*/lib/*-linux-*/ld-linux*.so*' -printf '%P' -quit)
  [ -n "$loader" ] || fail "cannot find the dynamic loader in $tree"
  triplet=$(basename "$(dirname "$loader")")
  # The process takes its name from this link.
  ln -s "../$loader" "$tree/loaders/$program"
  cat >"$tree/launchers/$program" <<TEXT
#!/bin/sh
root=\${0%/*}/..
exec "\$root/loaders/$program" --library-path "\$root/usr/lib/$triplet:\$root/lib/$triplet" "\$root/usr/bin/$program" "\$@"
TEXT
  chmod +x "$tree/launchers/$program"
  "$tree/launchers/$program" --version
}

unpack() {
  local mirror=$1 package program
  say "unpacking Monero from Debian's ${suites[-1]} into $root (first run only)"
  tree=$(mkdir -p "${root%/*}" && mktemp -d "$root.XXXXXX")
  trap 'rm -rf "$tree"' EXIT
  download "$tree/apt" "$mirror"
  for package in "$tree"/apt/archives/*.deb; do dpkg-deb --extract "$package" "$tree"; done
  rm -rf "${tree:?}"/{apt,usr/share}
  mkdir "$tree"/{loaders,launchers}
  for program in monerod monero-wallet-rpc; do write_launcher "$tree" "$program"; done
  chmod 0755 "$tree"
  # Another run may have finished first.
  mv --no-target-directory "$tree" "$root" || [ -d "$root/launchers" ]
}

[ ! -d "$root" ] || exit 0
mirror=$(debian_mirror)
if [ -n "$mirror" ]; then
  unpack "$mirror"
elif [ "$release" != current ]; then
  skip "the $release Monero release, which needs a Debian system"
elif command -v monerod >/dev/null && command -v monero-wallet-rpc >/dev/null; then
  say "using the system's $(monerod --version)"
else
  fail "cannot find Monero; put monerod and monero-wallet-rpc of its current release on the path"
fi
