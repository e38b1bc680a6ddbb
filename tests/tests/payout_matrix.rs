//! The crash matrix of payouts over three real nodes (promise P3): the leader dies before and after
//! every step of settling and paying a block, also inside the wallet's and the daemon's answers,
//! and each death is combined with everything that may befall the chain, the daemon and the wallet.
//!
//! One cluster lives through round after round; the node that died is started again in each. A
//! round is judged by the simulated chain, which executes by its own rules. The same matrix over a
//! ledger in memory is `node/xelis/payout/src/tests/matrix.rs`.
//!
//! Nothing of it needs a person, except that somebody else spends from the pool's wallet.
//!
//! The simulated daemon and wallet word their answers otherwise in each round: as one release, as
//! the next, and as none ever did. `RAFTPOOL_TEST_DIALECT=other-words` keeps them to one dialect.
//!
//! The usual run draws one round for each trouble, and so that each death occurs.
//! `RAFTPOOL_TEST_SEED=8` draws another sample; `RAFTPOOL_TEST_MATRIX=all` runs everything
//! (`make matrix`), and with other words in it all combinations whose names contain them.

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

/// Chooses other combinations than a sample.
const CHOICE_VARIABLE: &str = "RAFTPOOL_TEST_MATRIX";
/// Deaths with a foreign spend in the usual run.
const FOREIGN_SPENDS: usize = 2;

/// All, or those whose names contain the words of the choice; `None` when nothing is chosen.
fn chosen<C: Display>(mut all: Vec<C>) -> Option<Vec<C>> {
    let words = std::env::var(CHOICE_VARIABLE).ok()?;
    all.retain(|one| words == "all" || one.to_string().contains(&words));
    Some(all)
}

fn ensure_passed(report: &Report, count: usize) -> Result<()> {
    println!("{report}");
    let failed = report.failed.join("\n");
    ensure!(failed.is_empty(), "failed:\n{failed}");
    // Where the leader did not die, something led around the point: a round that proves less.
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
