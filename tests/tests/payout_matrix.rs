//! The payout crash matrix on three real nodes (guarantee P3).
//!
//! The leader crashes before and after every step of settling and paying a block, and also during
//! wallet and daemon calls. Each crash point is combined with every fault of the chain, the daemon
//! and the wallet.
//!
//! One cluster runs through many rounds, and the crashed node is restarted in each. Rounds are
//! audited against the simulated chain, which executes transactions by its own rules.
//! `node/xelis/payout/src/tests/crash_matrix.rs` runs the same matrix on an in-memory ledger.
//!
//! No case needs operator intervention, except a foreign spend from the pool's wallet.
//!
//! The simulated daemon and wallet change the wording of their responses in each round: that of one
//! release, that of the next, and one that no release has used. `RAFTPOOL_TEST_DIALECT=other-words`
//! fixes the dialect.
//!
//! By default, a sample is run that has one round per fault and covers every crash point.
//! `RAFTPOOL_TEST_SEED=8` draws another sample. `RAFTPOOL_TEST_MATRIX=all` runs all combinations
//! (`make matrix`), and any other value runs those whose names contain it.

mod audit;
mod combination;
mod fixture;
mod foreign;
mod injector;
mod round;
mod series;

use std::collections::HashSet;
use std::fmt::Display;

use anyhow::{Result, ensure};
use raftpool_tests::random;
use rand::seq::IndexedRandom;

use combination::{Combination, FaultTiming, LeaderCrash, combinations, sample};
use series::{Report, run_in_clusters};

/// Selects combinations by name instead of sampling them.
const FILTER_VARIABLE: &str = "RAFTPOOL_TEST_MATRIX";
/// Number of crash points that are combined with a foreign spend by default.
const FOREIGN_SPENDS: usize = 2;

/// Returns the items selected by [`FILTER_VARIABLE`], or `None` if it is not set.
fn selected<C: Display>(mut all: Vec<C>) -> Option<Vec<C>> {
    let filter = std::env::var(FILTER_VARIABLE).ok()?;
    all.retain(|item| filter == "all" || item.to_string().contains(&filter));
    Some(all)
}

fn ensure_passed(report: &Report, count: usize) -> Result<()> {
    println!("{report}");
    let failed = report.failed.join("\n");
    ensure!(failed.is_empty(), "failed:\n{failed}");
    // A round in which the leader did not crash has bypassed the crash point, and proves less.
    let crashed = report.crashed;
    ensure!(crashed * 20 >= count * 19, "{crashed} of {count} met their death");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn whenever_the_leader_crashes_under_a_fault_miners_are_paid_once() -> Result<()> {
    let chosen = selected(combinations()).unwrap_or_else(|| sample(&mut random::seeded()));
    ensure!(!chosen.is_empty(), "{FILTER_VARIABLE} names no combination");
    let report = run_in_clusters(&chosen, round::run).await;
    ensure_passed(&report, chosen.len())
}

#[tokio::test(flavor = "multi_thread")]
async fn whenever_the_leader_crashes_a_foreign_spend_causes_no_double_payment() -> Result<()> {
    let all = LeaderCrash::ALL.to_vec();
    let chosen = selected(all.clone()).unwrap_or_else(|| {
        let drawn = all.choose_multiple(&mut random::seeded(), FOREIGN_SPENDS);
        drawn.copied().collect()
    });
    let report = run_in_clusters(&chosen, foreign::run).await;
    ensure_passed(&report, chosen.len())
}

#[test]
fn matrix_combines_every_crash_point_with_every_fault() {
    let all = combinations();
    assert_eq!(all.len(), 14 * (1 + 14 * FaultTiming::ALL.len()));
    let names: HashSet<_> = all.iter().map(Combination::to_string).collect();
    assert_eq!(names.len(), all.len(), "each once");
}
