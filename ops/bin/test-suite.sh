#!/usr/bin/env bash
# Runs the Rust tests of a suite, and lists the slow ones. Further arguments go to nextest.
# usage: ops/bin/test-suite.sh quick|ci|full|oldest-monero [--print-filter | ARGUMENT...]
# `ci` is what `make test-ci` adds to `quick`, and `full` is every test but `make test-xelis`.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/env.sh

# The folders of tests/tests decide for the system tests. A crate's own tests are quick unless listed here.
only_full='
    binary(system) & test(/^full::/)
  | package(raftpool-api) & test(/^site::pools::/)
  | package(raftpool-monero-payout) & test(/^tests::(real|audit)::/)
  | package(raftpool-sim) & test(/disk_and_clock|chain_faults|operator_actions|400_days|after_disasters|wallet_failover|excessive|host_links|overload|keeps_leading|unnoticed_fork/)'
# These need root or another program, so plain `cargo test` ignores them. No suite ignores a test.
external='
    test(/(^|::)external::/)
  | package(raftpool-monero-chain) & test(/^tests::real::/)
  | package(raftpool-monero-payout) & test(/^tests::(restore::|limit::real_wallet_)/)
  | package(raftpool-notify) & kind(test) & test(/^mail::/)'
# These are slow and have a fixed size.
slow='
    package(raftpool-api) & test(/^blocks::weights::tests::|^contract::hostile_|_archive_rows$|csv_links_/)
  | package(raftpool-cli) & test(every_command_works_without_config_)
  | package(raftpool-devnet) & test(random_histories_)
  | package(raftpool-ledger) & test(/^(statistics|incentives::simulated)::|^properties::random_scenarios_cover_/)
  | package(raftpool-payout) & test(for_every_crash_and_fault)
  | package(raftpool-raft) & test(/^distance::|polling_status_/)
  | package(raftpool-sim) & kind(test) & not test(/^quick::/)
  | package(raftpool-xelis-pow) & test(/^agreement::/)'
not_quick="$only_full | $external | $slow | binary(system) & not test(/^quick::/)"

suite=${1:-}
case $suite in
quick)
  filter="not ($not_quick)"
  export RAFTPOOL_TEST_PERCENT=${RAFTPOOL_TEST_PERCENT:-10}
  ;;
ci) filter="($not_quick) - ($only_full)" ;;
full) filter='all()' ;;
oldest-monero)
  filter='package(raftpool-monero-chain) & test(/^tests::real::/)
    | package(raftpool-monero-payout) & test(/^tests::(restore::|real::(mempool::|payouts_survive_))/)'
  ;;
*)
  echo "invalid suite \"$suite\": expected quick, ci, full or oldest-monero" >&2
  exit 2
  ;;
esac
shift
if [ "${1:-}" = --print-filter ]; then
  echo "$filter"
  exit
fi

report=target/nextest/$suite/junit.xml
rm -f "$report"
status=0
cargo nextest run --locked --workspace --run-ignored all --profile "$suite" --filterset "$filter" "$@" ||
  status=$?
if [ -e "$report" ]; then
  sed -nE 's/.*<testcase name="([^"]*)" classname="([^"]*)".* time="([0-9.]*)".*/\3 \2 \1/p' "$report" |
    LC_ALL=C sort -rn |
    LC_ALL=C awk '$1 > 10 { if (NR == 1) print "Tests above ten seconds:"; printf "%6.0f s  %s %s\n", $1, $2, $3 }'
fi
exit "$status"
