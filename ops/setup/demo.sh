#!/usr/bin/env bash
# Installs what the demo needs for a list of coins, such as "xelis,monero". Safe to run again.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

coins=${1:-}
case ${coins,,} in
*monero* | *xmr*)
  if ! command -v monerod >/dev/null || ! command -v monero-wallet-rpc >/dev/null; then
    install_packages monero
  fi
  ;;
esac
