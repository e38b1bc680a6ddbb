//! Retired worker names leave lists and limits, and lose nothing (guarantees P7 and P8).

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeMap;

use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::retirement::WORKERS_PER_STEP;
use raftpool_ledger::series::Step;
use raftpool_ledger::shares::WORKERS_PER_MINER_MAX;
use raftpool_ledger::state::{Direction, ScanVisitor};
use raftpool_ledger::view::{LedgerView, SeriesQuery};
use raftpool_ledger::{StateError, StateRead, verify};
use raftpool_testkit::{Random, seed};

use super::fixture::*;

fn current(ledger: &TestLedger, miner: &str) -> Vec<String> {
    let workers = ledger.view().workers(miner, None, usize::MAX).unwrap();
    workers.into_iter().map(|worker| worker.name).collect()
}

fn work_under_many_names(ledger: &mut TestLedger, miner: &str, count: usize) {
    let names = Vec::from_iter((0..count).map(|number| format!("rental{number}")));
    ledger.work(miner, &Vec::from_iter(names.iter().map(String::as_str)));
}

#[test]
fn names_of_an_earlier_version_are_retired_after_finalization_and_free_the_limit() {
    let mut ledger = TestLedger::of_version(12);
    work_under_many_names(&mut ledger, "c", WORKERS_PER_MINER_MAX as usize);
    ledger.now_ms += 124 * DAY_MS;
    ledger.work("c", &["garage"]);
    assert_eq!(ledger.view().worker("c", "garage").unwrap(), None);
    assert_eq!(current(&ledger, "a"), ["w"]);

    ledger.apply_ok(finalize_at(13, 1));
    for _ in 0..10 {
        ledger.now_ms += MINUTE_MS;
        ledger.work("c", &["garage"]);
    }
    assert_eq!(current(&ledger, "c"), ["", "garage"]);
    assert_eq!(ledger.view().worker("c", "garage").unwrap().unwrap().shares, 10);
}

#[test]
fn search_takes_one_step_a_minute_past_busy_workers_and_starts_over() {
    let mut ledger = TestLedger::new();
    ledger.now_ms += 6 * DAY_MS;
    work_under_many_names(&mut ledger, "a", WORKERS_PER_STEP);
    ledger.now_ms += DAY_MS;
    for _ in 0..2 {
        ledger.work("c", &["w"]);
        assert_eq!(current(&ledger, "b"), ["w"]);
    }
    ledger.now_ms += MINUTE_MS;
    ledger.work("c", &["w"]);
    assert!(current(&ledger, "b").is_empty());
    assert_eq!(current(&ledger, "a").len(), WORKERS_PER_STEP);
    ledger.now_ms += 6 * DAY_MS;
    ledger.work("c", &["w"]);
    assert!(current(&ledger, "a").is_empty());
}

/// Counts the records that are read.
struct Counting<'a>(&'a dyn StateRead, Cell<usize>);

impl StateRead for Counting<'_> {
    fn coin(&self) -> CoinId {
        self.0.coin()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        self.1.update(|count| count + 1);
        self.0.get(key)
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError> {
        self.0.scan(start, end, direction, &mut |key, value| {
            self.1.update(|count| count + 1);
            visit(key, value)
        })
    }
}

#[test]
fn dry_run_of_a_login_reads_no_more_in_a_larger_pool() {
    // A new minute comes from the node's clock, or from a command without shares.
    for (ledger_ms, clock_ms) in [(0, 0), (0, MINUTE_MS), (MINUTE_MS, 0), (0, 8 * DAY_MS)] {
        let [small, large] = [1, WORKERS_PER_STEP].map(|workers| {
            let mut ledger = TestLedger::new();
            work_under_many_names(&mut ledger, "c", workers);
            let now_ms = ledger.now_ms + clock_ms;
            ledger.advance(ledger_ms);
            let state = Counting(&ledger.state, Cell::new(0));
            LedgerView::new(&state).dry_run_share(sample_share("a", 1, 100), now_ms).unwrap();
            state.1.get()
        });
        assert_eq!(small, large, "ledger {ledger_ms} ms ahead, clock {clock_ms} ms");
    }
}

#[derive(Default)]
struct Expected {
    shares: u64,
    rejects: u64,
    difficulty: u64,
    /// The day from which the name is retired.
    retired_day: u64,
}

fn report_stale_share(ledger: &mut TestLedger, worker: &str, difficulty: u64) {
    let Body::CreditShares(mut batch) = credit_shares(ledger.index, Vec::new()) else {
        unreachable!();
    };
    let rejects = vec![RejectCount { reason: RejectReason::Stale.into(), count: 1 }];
    batch.workers =
        vec![WorkerReport { miner: "a".into(), worker: worker.into(), difficulty, rejects }];
    ledger.run(Body::CreditShares(batch));
}

#[test]
fn workers_keep_their_difficulty_and_history_through_retirements() {
    let mut random = Random::new(seed(4));
    let mut ledger = TestLedger::new();
    let first = Expected { shares: 1, retired_day: 8, ..Expected::default() };
    let mut model = BTreeMap::from([("w", first)]);
    for day in 2..120 {
        ledger.now_ms = day * DAY_MS;
        ledger.work("b", &["w"]);
        let name = ["", "w", "x", "y", "z"][random.below(5) as usize];
        let is_known = model.contains_key(name);
        let expected = model.entry(name).or_default();
        expected.retired_day = day + 7;
        match random.below(4) {
            0 if is_known => {
                let session = ledger.sign("a").owner_session_hash;
                ledger.apply_ok(retire_worker("a", &session, name));
                expected.retired_day = day;
            }
            1 => {
                report_stale_share(&mut ledger, name, day);
                expected.rejects += 1;
                expected.difficulty = day;
            }
            _ => {
                ledger.work("a", &[name]);
                expected.shares += 1;
            }
        }
        let view = ledger.view();
        let listed = current(&ledger, "a");
        let days = SeriesQuery { step: Step::Day, since_ms: 0, before_ms: u64::MAX };
        let mut retired_rejects = 0;
        for (name, expected) in &model {
            let worker = view.worker("a", name).unwrap().unwrap();
            assert_eq!(worker.is_retired, day >= expected.retired_day, "{name} on day {day}");
            assert_eq!(listed.contains(&worker.name), !worker.is_retired);
            assert_eq!((worker.shares, worker.difficulty), (expected.shares, expected.difficulty));
            let spans = view.worker_series("a", name, days).unwrap().unwrap();
            assert_eq!(spans.iter().map(|span| span.shares).sum::<u64>(), expected.shares);
            retired_rejects += u64::from(worker.is_retired) * expected.rejects;
        }
        assert_eq!(view.retired_rejects("a").unwrap().values().sum::<u64>(), retired_rejects);
        assert_eq!(verify(&ledger.state).unwrap(), []);
    }
}

#[test]
fn worker_that_was_retired_in_the_future_returns_after_a_rewind() {
    let mut ledger = TestLedger::new();
    ledger.now_ms += 400 * DAY_MS;
    ledger.work("a", &["w"]);
    let session = ledger.sign("a").owner_session_hash;
    ledger.apply_ok(retire_worker("a", &session, "w"));
    ledger.now_ms = 2 * DAY_MS;
    ledger.apply_ok(Body::RewindTime(RewindTime { time_ms: 2 * DAY_MS, reason: "test".into() }));
    assert_eq!(ledger.view().worker("a", "w").unwrap().unwrap().last_share_ms, 2 * DAY_MS);
    ledger.work("a", &["w"]);
    assert_eq!(current(&ledger, "a"), ["w"]);
}
