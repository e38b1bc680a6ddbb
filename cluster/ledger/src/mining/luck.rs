//! Counts the expected and found blocks of each address and of the pool, and detects streaks with
//! implausibly few blocks. No payment depends on it.
//!
//! A fixed probability threshold that is checked after every share is eventually crossed by every
//! honest miner, and a long honest past would hide a change. Each test is therefore a CUSUM test
//! against a miner who finds only the fraction `r` of the expected blocks. A streak's log-likelihood
//! ratio is `(1 - r) * expected - ln(1 / r) * found`. The streak restarts when that falls to 0, and
//! is reported when it reaches 20.
//!
//! By Ville's inequality, an honest streak ever reaches 20 with a probability of at most `e^-20`, or
//! `e^-19.5` as a share is counted before its block. Each block starts at most four streaks, so even
//! a pool that finds a block every five seconds expects fewer than 0.1 false findings a year.

use raftpool_base::time::DAY_MS;
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::mining::bans::BanTarget;
use crate::mining::score::BLOCK_SCORE;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::{decode_u128, encode_u128};
use crate::storage::state::StateError;
use crate::storage::version::Rule;

/// How long a finding is reported.
const FINDING_MS: u64 = 3 * DAY_MS;
/// Maximum number of stored findings. The oldest is dropped first.
const FINDINGS_MAX: usize = 16;

const TESTS: [Test; 2] = [
    // r = 0.5 quickly detects the loss of most blocks.
    Test { block_score: BLOCK_SCORE * 13_863 / 10_000, limit_score: 40 * BLOCK_SCORE },
    // r = 0.9 eventually detects any loss above 5.1 %.
    Test { block_score: BLOCK_SCORE * 10_537 / 10_000, limit_score: 200 * BLOCK_SCORE },
];

/// Expected and found blocks over some period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct BlockCount {
    /// Accepted work, in units of 2^-64 of a block's expected work.
    pub expected_score: u128,
    /// Excludes blocks that were submitted late and orphaned.
    pub found: u64,
}

/// The luck of an address or of the pool since command version 13 was finalized.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Luck {
    pub total: BlockCount,
    /// Work since the last found block, in units of 2^-64 of a block's expected work.
    pub round_score: u128,
    streaks: [BlockCount; TESTS.len()],
}

/// A streak with implausibly few blocks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// `None` for the pool as a whole.
    pub miner: Option<String>,
    pub streak: BlockCount,
}

impl LedgerView<'_> {
    /// Returns the pool's luck, or `None` if no work has been counted.
    pub fn pool_luck(&self) -> ViewResult<Option<Luck>> {
        self.load(key::totals())?.and_then(|it| it.luck).as_ref().map(Luck::read).transpose()
    }

    /// Returns an address's luck, or `None` if no work has been counted.
    pub fn miner_luck(&self, address: &str) -> ViewResult<Option<Luck>> {
        self.load(key::miner(address))?.and_then(|it| it.luck).as_ref().map(Luck::read).transpose()
    }

    /// Returns the recent findings, except those of banned addresses, oldest first.
    pub fn luck_findings(&self, now_ms: u64) -> ViewResult<Vec<Finding>> {
        let mut findings = Vec::new();
        for finding in self.load(key::luck_findings())?.unwrap_or_default().findings {
            let miner = Some(finding.miner).filter(|miner| !miner.is_empty());
            let is_banned = match miner.clone() {
                Some(miner) => self.broad_ban(&BanTarget::Address(miner), now_ms)?.is_some(),
                None => false,
            };
            if !is_banned && now_ms.saturating_sub(finding.time_ms) < FINDING_MS {
                findings
                    .push(Finding { miner, streak: BlockCount::read(finding.streak.as_ref())? });
            }
        }
        Ok(findings)
    }
}

/// Returns the expected blocks of a share, as a score. A share above the network difficulty still
/// solves only one block.
pub(crate) fn expected_score(share_score: u128) -> u128 {
    share_score.min(BLOCK_SCORE)
}

/// Adds work to the `record` of an address, or of the pool if `miner` is `None`. The caller stores
/// the record, and stores the pool's before it counts the addresses.
pub(crate) fn count_work(
    draft: &mut Draft<'_>,
    miner: Option<&str>,
    record: &mut Option<row::Luck>,
    expected_score: u128,
) -> Result<(), CommandError> {
    if record.is_none() && draft.has_rule(Rule::Luck)? {
        *record = Some(row::Luck::default());
    }
    match update(record, |luck| luck.add_work(expected_score))?.flatten() {
        Some(streak) => report(draft, miner, streak),
        None => Ok(()),
    }
}

pub(crate) fn count_found(draft: &mut Draft<'_>, block: &row::Block) -> Result<(), CommandError> {
    update_finder_and_pool(draft, block, |luck| {
        luck.round_score = 0;
        luck.add_block();
    })
}

/// Takes back a late block, because holding a block until the chain no longer pays it does the same
/// harm as discarding it.
pub(crate) fn count_orphaned(
    draft: &mut Draft<'_>,
    block: &row::Block,
) -> Result<(), CommandError> {
    if block.heights_late > 0 {
        update_finder_and_pool(draft, block, Luck::remove_block)?;
    }
    Ok(())
}

/// Undoes [`count_orphaned`].
pub(crate) fn count_reopened(
    draft: &mut Draft<'_>,
    block: &row::Block,
) -> Result<(), CommandError> {
    if block.heights_late > 0 {
        update_finder_and_pool(draft, block, Luck::add_block)?;
    }
    Ok(())
}

fn update_finder_and_pool(
    draft: &mut Draft<'_>,
    block: &row::Block,
    change: fn(&mut Luck),
) -> Result<(), CommandError> {
    let mut finder = draft.get_or_default(&key::miner(&block.miner))?;
    if update(&mut finder.luck, change)?.is_some() {
        draft.put(key::miner(&block.miner), &finder);
        update_pool(draft, change)?;
    }
    Ok(())
}

fn update_pool(draft: &mut Draft<'_>, change: fn(&mut Luck)) -> Result<(), CommandError> {
    draft.change(key::totals(), |totals| Ok(update(&mut totals.luck, change).map(drop)?))
}

/// Changes a record, if it exists.
fn update<T>(
    record: &mut Option<row::Luck>,
    change: impl FnOnce(&mut Luck) -> T,
) -> Result<Option<T>, StateError> {
    let Some(record) = record else {
        return Ok(None);
    };
    let mut luck = Luck::read(record)?;
    let result = change(&mut luck);
    *record = luck.to_row();
    Ok(Some(result))
}

/// An address's finding explains the pool's gap, so it replaces the pool's finding and streaks.
fn report(
    draft: &mut Draft<'_>,
    miner: Option<&str>,
    streak: BlockCount,
) -> Result<(), CommandError> {
    if miner.is_some() {
        update_pool(draft, Luck::restart_tests)?;
    }
    let finding = row::LuckFinding {
        miner: miner.unwrap_or_default().to_owned(),
        streak: Some(streak.to_row()),
        time_ms: draft.time_ms,
    };
    draft.change(key::luck_findings(), |record| {
        record.findings.retain(|old| !old.miner.is_empty() && old.miner != finding.miner);
        if record.findings.len() >= FINDINGS_MAX {
            record.findings.remove(0);
        }
        record.findings.push(finding);
        Ok(())
    })
}

/// A test whose terms are divided by `1 - r`, which turns the likelihood ratio into a score.
struct Test {
    /// The work that one found block makes up for, rounded up.
    block_score: u128,
    limit_score: u128,
}

impl Test {
    fn gap_score(&self, streak: BlockCount) -> u128 {
        streak.expected_score.saturating_sub(self.block_score.saturating_mul(streak.found.into()))
    }
}

impl Luck {
    /// Returns the streak that this work makes implausible, if any.
    fn add_work(&mut self, score: u128) -> Option<BlockCount> {
        self.round_score = self.round_score.saturating_add(score);
        for count in self.streaks.iter_mut().chain([&mut self.total]) {
            count.expected_score = count.expected_score.saturating_add(score);
        }
        let mut tests = TESTS.iter().zip(self.streaks);
        let (_, streak) =
            tests.find(|(test, streak)| test.gap_score(*streak) >= test.limit_score)?;
        self.restart_tests();
        Some(streak)
    }

    fn add_block(&mut self) {
        self.total.found = self.total.found.saturating_add(1);
        for (test, streak) in TESTS.iter().zip(&mut self.streaks) {
            streak.found = streak.found.saturating_add(1);
            if test.gap_score(*streak) == 0 {
                *streak = BlockCount::default();
            }
        }
    }

    fn remove_block(&mut self) {
        self.total.found = self.total.found.saturating_sub(1);
        for streak in &mut self.streaks {
            match streak.found.checked_sub(1) {
                Some(found) => streak.found = found,
                // The block has ended an earlier streak, whose work is no longer known.
                None => streak.expected_score = streak.expected_score.saturating_add(BLOCK_SCORE),
            }
        }
    }

    fn restart_tests(&mut self) {
        self.streaks.fill(BlockCount::default());
    }

    fn read(record: &row::Luck) -> Result<Self, StateError> {
        let streak = |index| BlockCount::read(record.streaks.get(index));
        Ok(Self {
            total: BlockCount::read(record.total.as_ref())?,
            round_score: decode_u128(&record.round_score)?,
            streaks: [streak(0)?, streak(1)?],
        })
    }

    fn to_row(self) -> row::Luck {
        row::Luck {
            total: Some(self.total.to_row()),
            round_score: encode_u128(self.round_score),
            streaks: self.streaks.map(BlockCount::to_row).into(),
        }
    }
}

impl BlockCount {
    fn read(record: Option<&row::BlockCount>) -> Result<Self, StateError> {
        let Some(record) = record else {
            return Ok(Self::default());
        };
        Ok(Self { expected_score: decode_u128(&record.expected_score)?, found: record.found })
    }

    fn to_row(self) -> row::BlockCount {
        row::BlockCount { expected_score: encode_u128(self.expected_score), found: self.found }
    }
}

#[cfg(test)]
#[expect(clippy::float_arithmetic, reason = "the tests compute probabilities")]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    /// Every block of a chain with five-second blocks.
    const BLOCKS_PER_YEAR: u32 = 365 * 86_400 / 5;

    fn seeded() -> StdRng {
        StdRng::seed_from_u64(raftpool_testkit::seed(1))
    }

    /// Mines one block with the fraction `rate` of normal luck, and returns whether that was
    /// reported. The gap peaks before a block, so this is the same as a check after every share.
    fn mine(luck: &mut Luck, rate: f64, random: &mut StdRng) -> bool {
        let effort = -(1.0 - random.random::<f64>()).ln() / rate;
        let streak = luck.add_work((effort * BLOCK_SCORE as f64) as u128);
        luck.add_block();
        streak.is_some()
    }

    #[test]
    fn thresholds_allow_less_than_a_tenth_of_a_false_finding_a_year() {
        let mut per_streak = 0.0;
        for (test, exponent) in TESTS.iter().zip([0.5, 0.1]) {
            let blocks = |score| score as f64 / BLOCK_SCORE as f64;
            // Makes exp(exponent * gap) a supermartingale for honest work.
            assert!(exponent <= 1.0 - f64::exp(-exponent * blocks(test.block_score)));
            per_streak += f64::exp(-exponent * (blocks(test.limit_score) - 1.0));
        }
        let per_year = per_streak * f64::from(2 * BLOCKS_PER_YEAR + 2_001);
        assert!(per_year < 0.1, "{per_year}");
    }

    #[test]
    fn year_of_2000_honest_miners_with_a_tenth_of_the_network_has_no_finding() {
        let mut random = seeded();
        let blocks = BLOCKS_PER_YEAR / 10;
        // Hashrates follow Zipf's law, and the pool is tested like one more miner.
        for blocks in (1..=2_000).map(|rank| blocks / 8 / rank).chain([blocks]) {
            let mut luck = Luck::default();
            for _ in 0..blocks {
                assert!(!mine(&mut luck, 1.0, &mut random), "{luck:?}");
                if random.random_ratio(1, 100) {
                    luck.remove_block();
                }
            }
        }
    }

    #[test]
    fn partial_withholding_is_found_despite_an_honest_past() {
        let mut random = seeded();
        for (rate, blocks_max) in [(0.5, 200), (0.8, 2_500), (0.9, 10_000)] {
            let mut luck = Luck::default();
            assert!(!(0..20_000).any(|_| mine(&mut luck, 1.0, &mut random)));
            assert!((0..blocks_max).any(|_| mine(&mut luck, rate, &mut random)), "{rate}");
        }
    }
}
