#!/usr/bin/env bash
# Stands in for xelis_daemon or xelis_wallet, according to its name. It treats their files as they do,
# and forwards its RPC port to the simulated network at the address in /packages/NAME.target.
set -euo pipefail
name=${0##*/}
declare -A options

parse() {
  while [ $# != 0 ]; do
    case $1 in
      --network | --dir-path | --rpc-bind-address | --rpc-username | --rpc-password | --password | \
        --wallet-path | --history-scan-mode | --precomputed-tables-path | --config-file)
        options[$1]=$2; shift 2 ;;
      --offline-mode | --force-stable-balance | --generate-config-template | \
        --disable-interactive-mode | --disable-file-logging | --disable-log-color)
        options[$1]=true; shift ;;
      *) echo "unknown option $1" >&2; exit 2 ;;
    esac
  done
}

parse "$@"
if [ "$name" = xelis_daemon ]; then
  touch "${options[--dir-path]}chain"
elif [ -n "${options[--offline-mode]:-}" ]; then
  exec install -D /dev/null wallets/pool/db
elif [ -n "${options[--generate-config-template]:-}" ]; then
  exec printf '%s\n' "$@" >"${options[--config-file]}"
else
  mapfile -t saved <"${options[--config-file]}"
  parse "${saved[@]}"
  touch "${options[--wallet-path]}/db"
fi
exec systemd-socket-activate --listen "${options[--rpc-bind-address]}" \
  /lib/systemd/systemd-socket-proxyd "$(<"/packages/$name.target")"
