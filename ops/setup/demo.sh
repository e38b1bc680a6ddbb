#!/usr/bin/env bash
# Installs what the demo needs for a list of coins, such as "xelis,monero". Safe to run again.
set -euo pipefail
cd "$(dirname "$0")/../.."

coins=${1:-}
case ${coins,,} in
*monero* | *xmr*) ops/setup/monero.sh ;;
esac
