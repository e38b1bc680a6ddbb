//! The payout crash matrix on three real nodes (guarantee P3).
//!
//! The leader crashes before and after every step of settling and paying a block, and also during
//! wallet and daemon calls. Each crash point is combined with every fault of the chain, the daemon
//! and the wallet.
//!
//! One cluster runs through many rounds, and the crashed node is restarted in each. Rounds are
//! audited against the simulated chain, which executes transactions by its own rules.
//! `node/xelis/payout/src/tests/matrix.rs` runs the same matrix on an in-memory ledger.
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

mod combination;
mod foreign;
mod judge;
mod round;
mod scene;
mod series;
mod trouble;

use std::collections::HashSet;
use std::fmt::Display;

use anyhow::{Result, ensure};
use raftpool_tests::random;
use rand::seq::IndexedRandom;

use combination::{Combination, Death, When, combinations, sample};
use series::{Report, run_in_clusters};

/// Selects combinations by name instead of sampling them.
const CHOICE_VARIABLE: &str = "RAFTPOOL_TEST_MATRIX";
/// Number of crash points that are combined with a foreign spend by default.
const FOREIGN_SPENDS: usize = 2;

/// Returns the items selected by [`FILTER_VARIABLE`], or `None` if it is not set.
fn chosen<C: Display>(mut all: Vec<C>) -> Option<Vec<C>> {
    let words = std::env::var(CHOICE_VARIABLE).ok()?;
    all.retain(|one| words == "all" || one.to_string().contains(&words));
    Some(all)
}

fn ensure_passed(report: &Report, count: usize) -> Result<()> {
    println!("{report}");
    let failed = report.failed.join("\n");
    ensure!(failed.is_empty(), "failed:\n{failed}");
    // A round in which the leader did not crash has bypassed the crash point, and proves less.
    let met = report.met;
    ensure!(met * 20 >= count * 19, "{met} of {count} met their death");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn whenever_the_leader_dies_and_whatever_goes_wrong_everybody_is_paid_once() -> Result<()> {
    let chosen = chosen(combinations()).unwrap_or_else(|| sample(&mut random::seeded()));
    ensure!(!chosen.is_empty(), "{CHOICE_VARIABLE} names no combination");
    let report = run_in_clusters(&chosen, round::run).await;
    ensure_passed(&report, chosen.len())
}

#[tokio::test(flavor = "multi_thread")]
async fn whenever_the_leader_dies_and_money_is_spent_elsewhere_nobody_is_paid_twice() -> Result<()>
{
    let all = Death::ALL.to_vec();
    let chosen = chosen(all.clone()).unwrap_or_else(|| {
        let drawn = all.choose_multiple(&mut random::seeded(), FOREIGN_SPENDS);
        drawn.copied().collect()
    });
    let report = run_in_clusters(&chosen, foreign::run).await;
    ensure_passed(&report, chosen.len())
}

#[test]
fn the_matrix_has_each_death_with_each_trouble() {
    let all = combinations();
    assert_eq!(all.len(), 14 * (1 + 14 * When::ALL.len()));
    let names: HashSet<_> = all.iter().map(Combination::to_string).collect();
    assert_eq!(names.len(), all.len(), "each once");
}
