#!/usr/bin/env bash
# Runs the Rust tests of a suite, and lists the slow ones. Further arguments go to nextest.
# usage: ops/bin/test-suite.sh quick|PART|full [--print-filter | ARGUMENT...]
#        ops/bin/test-suite.sh --print-parts
# The part `ci` is what `make test-ci` adds to `quick`. `full` selects from every part, for a test by name.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/env.sh

# The folders of tests/tests decide for the system tests. A crate's own tests are quick unless listed here.
# A row has nextest's ID of a test program, or `*` for all, and patterns that must each match a test.
only_full='
  raftpool-tests::system ^full::
  raftpool-api::it ^site::pools::
  raftpool-monero-payout ^tests::real:: ^tests::audit::
  raftpool-sim::sim disk_and_clock chain_faults operator_actions 400_days after_disasters wallet_failover
  raftpool-sim::sim excessive host_links overload keeps_leading unnoticed_fork
  raftpool-sim::sim process_faults network_faults wrong_pps_rate interrupted_swap
  raftpool-xelis-pow::it ^agreement::'
# These need root or another program, so plain `cargo test` ignores them. No suite ignores a test.
external='
  * (^|::)external::
  raftpool-monero-chain ^tests::real::
  raftpool-monero-payout ^tests::restore:: ^tests::limit::real_wallet_ ^tests::saver::killed_wallet_
  raftpool-notify::notify ^mail::'
# These are slow and have a fixed size.
slow='
  raftpool-api ^subjects::blocks::weights::tests:: _archive_rows$
  raftpool-api::it ^contract::hostile_ csv_links_
  raftpool-cli every_command_works_without_config_
  raftpool-xelis-devnet random_histories_
  raftpool-ledger::it ^statistics:: ^incentives::simulated:: ^properties::random_scenarios_cover_
  raftpool-monero-payout _pays_800_an_hour_
  raftpool-payout::it for_every_crash_and_fault
  raftpool-raft::it ^distance:: polling_status_
  raftpool-store::it _pass_the_openraft_suite ^damage::damage_to_any_file_outside_the_log_
  raftpool-stratum crowd_settles_at_half_'
# No other test of these two programs is quick.
quick_pools='
  raftpool-sim::sim ^quick::
  raftpool-tests::system ^quick::'
# These parts divide `only_full`, and the part `rest` has whatever they leave. `waiting` mostly waits for
# the default timers, and `exclusive` needs the whole machine, for the reasons in .config/nextest.toml.
declare -A named_parts=(
  [browser]='raftpool-tests::system ^full::browser::'
  [waiting]='raftpool-tests::system ^full::health::(outages|outcomes|recurring):: ^full::acme::(life|names)::'
  [exclusive]='raftpool-tests::system ^full::soak::whole_pool_ ^full::cluster::links:: ^full::.*::from_the_site::'
  [months]='raftpool-tests::system ^full::month::'
)
parts="ci $(printf '%s\n' "${!named_parts[@]}" | sort | xargs) oldest-monero rest"
# These run a second time, with other programs.
oldest_monero='
  raftpool-monero-chain ^tests::real::
  raftpool-monero-payout ^tests::restore:: ^tests::real::mempool:: ^tests::real::payouts_survive_'

# Prints each pattern of the given tables on a line, after its program.
patterns() { printf '%s\n' "$@" | awk '{ for (i = 2; i <= NF; i++) print $1, $i }'; }

filterset() {
  patterns "$@" | awk '{ printf "%sbinary_id(%s) & test(/%s/)", (NR > 1 ? " | " : ""), $1, $2 }'
}

# Without this, renaming a test would silently move it to another suite.
check_patterns() {
  local tests program pattern status=0
  tests=$(cargo nextest list --locked --workspace --run-ignored all --message-format human --color never)
  while read -r program pattern; do
    if ! awk -v program="$program:" -v pattern="$pattern" '
      /^[^ ]/ { is_selected = program == $1 || program == "*:"; next }
      is_selected && $1 ~ pattern { is_found = 1 }
      END { exit !is_found }' <<<"$tests"; then
      echo "invalid pattern \"$pattern\" in $0: no test of $program matches it" >&2
      status=1
    fi
  done < <(patterns "$@")
  return "$status"
}

# A log has no progress bar, so it gets every fiftieth line about a test that passed.
thin_out_passes() {
  local line passed=0
  while IFS= read -r line; do
    if [[ $line != *'   PASS'* ]] || ((++passed % 50 == 0)); then printf '%s\n' "$line"; fi
  done
}

not_quick="$(filterset "$only_full" "$external" "$slow")
  | (binary(sim) | binary(system)) - ($(filterset "$quick_pools"))"

suite=${1:-none}
case $suite in
quick)
  filter="not ($not_quick)"
  export RAFTPOOL_TEST_PERCENT=${RAFTPOOL_TEST_PERCENT:-10}
  ;;
ci) filter="($not_quick) - ($(filterset "$only_full"))" ;;
oldest-monero) filter=$(filterset "$oldest_monero") ;;
rest) filter="($(filterset "$only_full")) - ($(filterset "${named_parts[@]}"))" ;;
full) filter='all()' ;;
--print-parts) exec echo "$parts" ;;
*)
  if [[ ! -v named_parts[$suite] ]]; then
    echo "invalid suite \"$suite\": expected quick, full or one of $parts" >&2
    exit 2
  fi
  filter=$(filterset "${named_parts[$suite]}")
  ;;
esac
[ "$suite" != waiting ] || NEXTEST_TEST_THREADS=$((4 * NEXTEST_TEST_THREADS))
shift
if [ "${1:-}" = --print-filter ]; then
  echo "$filter"
  exit
fi

check_patterns "$only_full" "$external" "$slow" "$quick_pools" "$oldest_monero" "${named_parts[@]}"

if [[ $suite == rest || -v named_parts[$suite] ]]; then
  cargo build --locked --workspace --profile optimised --bin raftpool --bin raftpool-under-test --bin raftpool-sim
  export RAFTPOOL_BENCH_BINARY=${RAFTPOOL_BENCH_BINARY:-$CARGO_TARGET_DIR/optimised/raftpool-under-test}
  export RAFTPOOL_SIM_BINARY=$CARGO_TARGET_DIR/optimised/raftpool-sim
fi

report=target/nextest/$suite/junit.xml
rm -f "$report"
status=0
run=(cargo nextest run --locked --workspace --run-ignored all --profile "$suite" --filterset "$filter" "$@")
if [ "$suite" = quick ] && [ ! -t 2 ]; then
  NEXTEST_STATUS_LEVEL=pass "${run[@]}" 2>&1 | thin_out_passes || status=$?
else
  "${run[@]}" || status=$?
fi
if [ -e "$report" ]; then
  sed -nE 's/.*<testcase name="([^"]*)" classname="([^"]*)".* time="([0-9.]*)".*/\3 \2 \1/p' "$report" |
    LC_ALL=C sort -rn |
    LC_ALL=C awk '$1 > 10 { if (NR == 1) print "Tests above ten seconds:"; printf "%6.0f s  %s %s\n", $1, $2, $3 }'
fi
exit "$status"
