//! Risk assessment of the reserve that funds PPS and FPPS.
//!
//! The reserve falls with every share and occasionally rises by a whole block. With fee `f` and
//! block income `W`, a reserve of `R` is eventually exhausted with a probability of about `exp(-2 f
//! R E[W] / E[W^2])`. This is the approximation in Rosenfeld, "Analysis of Bitcoin Pooled Mining
//! Reward Systems" (arXiv 1112.4980), for variable incomes. A ruin probability of `p` therefore
//! requires `R = ln(1/p) E[W^2] / (2 f E[W])`.
//!
//! The model assumes honest miners. Work is paid whether or not its blocks reach the chain, so a
//! shortfall in block income that chance does not explain reduces the effective fee.
//!
//! All arithmetic uses integers, so every node reports the same figures.

mod ruin;

use raftpool_proto::command::{Account, Settings};
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::fees::set_aside_bps;
use crate::storage::arithmetic::WHOLE_BPS;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::LedgerView;
use crate::storage::record::load;
use crate::storage::state::{StateError, StateRead};
use crate::storage::version::Rule;
use ruin::{margin_per_million, required_atomic, ruin_per_million, weighted_income};

pub use ruin::INCOMES_MIN;

/// Number of recent final blocks used to estimate block income.
pub const INCOMES_KEPT: usize = 256;

/// The sums of older blocks are halved at this count, so that a past problem fades.
const OLDER_BLOCKS_MAX: u64 = 16_384;

/// An exhausted reserve resumes paying for new work once it holds this many blocks above its floor.
pub const RESUME_BLOCKS: u64 = 10;

/// Health of the reserve, ordered from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReserveLevel {
    /// The balance above the floor is at least 1.5 times the required amount.
    Safe,
    /// Below the safe level, or no amount is sufficient.
    Low,
    /// Exhausted. New PPS and FPPS work is credited under PPLNS.
    Exhausted,
    /// Exhausted, and PPLNS is not offered. PPS and FPPS miners are released.
    Stopped,
}

/// Status of the PPS and FPPS reserve.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reserve {
    /// Current balance.
    pub held_atomic: u64,
    /// Balance required for the configured ruin probability, including the floor. `None` if no
    /// amount is sufficient, because the shortfall in block income consumes the lowest fee of the
    /// offered schemes.
    pub required_atomic: Option<u64>,
    /// Probability that the balance above the floor is ever exhausted, in millionths, rounded up.
    pub ruin_per_million: u32,
    pub level: ReserveLevel,
    /// Ledger time at which the reserve was last exhausted or recovered, or 0 if it was never
    /// exhausted.
    pub changed_at_ms: u64,
    /// Expected block income as of the latest share, or an estimate before the first share.
    pub expected_income_atomic: u64,
    /// Whether no block reward is known yet. The required balance is then only the floor, and a risk
    /// below certainty says nothing.
    pub is_income_unknown: bool,
    /// Number of final blocks used to compute the required balance. With fewer than
    /// [`INCOMES_MIN`], the expected income is used instead.
    pub blocks: u64,
}

/// Computes the status of the reserve. `estimate` gives the expected income before the first share,
/// and has no effect on whether the reserve is exhausted.
pub(crate) fn assess(
    state: &dyn StateRead,
    settings: &Settings,
    estimate: impl FnOnce() -> Result<u64, StateError>,
) -> Result<Reserve, StateError> {
    let reserve_state = load(state, &key::reserve())?.unwrap_or_default();
    let expected_income_atomic = match reserve_state.expected_income_atomic {
        0 => estimate()?,
        known_atomic => known_atomic,
    };
    let accounts = load(state, &key::accounts())?.unwrap_or_default();
    let held = accounts.amounts.get(&Account::Reserve.into());
    let held_atomic = held.map_or(0, |held| held.unsigned_abs());
    let incomes = load(state, &key::reserve_incomes())?.unwrap_or_default();
    let funds = LedgerView::new(state).own_funds()?;
    let spendable = above_floor_atomic(settings, funds.spendable_atomic(Account::Reserve));
    let swing = weighted_income(&incomes.amounts_atomic, expected_income_atomic);
    let margin = margin_per_million(&incomes, lowest_fee_bps(settings));
    let required = required_atomic(swing, margin, settings.reserve_ruin_per_million);
    // Only a PPS or FPPS share updates the record, and none arrives while the reserve is exhausted.
    let is_exhausted = (reserve_state.is_exhausted && !can_resume(&reserve_state, spendable))
        || (spendable == 0 && (settings.pps_offered || settings.fpps_offered));
    let level = match required {
        _ if is_exhausted && settings.pplns_offered => ReserveLevel::Exhausted,
        _ if is_exhausted => ReserveLevel::Stopped,
        Some(required) if u128::from(spendable) * 2 >= u128::from(required) * 3 => {
            ReserveLevel::Safe
        }
        _ => ReserveLevel::Low,
    };
    Ok(Reserve {
        held_atomic,
        required_atomic: required
            .map(|required| required.saturating_add(settings.reserve_floor_atomic)),
        ruin_per_million: ruin_per_million(spendable, swing, margin),
        level,
        changed_at_ms: reserve_state.changed_at_ms,
        expected_income_atomic,
        is_income_unknown: expected_income_atomic == 0
            && incomes.amounts_atomic.len() < INCOMES_MIN,
        blocks: u64::try_from(incomes.amounts_atomic.len()).unwrap_or(u64::MAX),
    })
}

/// Returns whether an exhausted reserve can pay for work again.
pub(crate) fn can_resume(reserve: &row::Reserve, spendable_atomic: u64) -> bool {
    spendable_atomic >= reserve.expected_income_atomic.saturating_mul(RESUME_BLOCKS)
}

/// Returns the part of the reserve's spendable funds that may pay for work.
pub(crate) fn above_floor_atomic(settings: &Settings, spendable_atomic: u64) -> u64 {
    spendable_atomic.saturating_sub(settings.reserve_floor_atomic)
}

/// Corrects the recorded income of a reversed block to that of an orphaned one.
pub(crate) fn reverse_income(
    draft: &mut Draft<'_>,
    block: &row::Block,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    draft.change(key::reserve_incomes(), |incomes| {
        let mut known = incomes.amounts_atomic.iter_mut().zip(&incomes.expected_atomic);
        let known = known.rfind(|(amount, expected)| {
            **amount == amount_atomic && **expected == block.expected_atomic
        });
        if let Some((amount, _)) = known {
            *amount = 0;
        }
        Ok(())
    })
}

/// Records the actual and expected income of a final block.
///
/// A reopened block was recorded with zero income when it was orphaned, so that entry is corrected
/// instead.
pub(crate) fn record_income(
    draft: &mut Draft<'_>,
    block: &row::Block,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let keeps_older = draft.has_rule(Rule::ReserveHistory)?;
    let placeholder = (0, block.expected_atomic);
    draft.change(key::reserve_incomes(), |incomes| {
        let known = incomes.amounts_atomic.iter_mut();
        let mut known = known.zip(incomes.expected_atomic.iter().copied());
        let known = known.rfind(|(amount, expected)| (**amount, *expected) == placeholder);
        if let Some((amount, _)) = known.filter(|_| block.is_reopened) {
            *amount = amount_atomic;
            return Ok(());
        }
        push_income(incomes, amount_atomic, block.expected_atomic, keeps_older);
        Ok(())
    })
}

fn push_income(
    incomes: &mut row::ReserveIncomes,
    amount_atomic: u64,
    expected_atomic: u64,
    keeps_older: bool,
) {
    if keeps_older && incomes.amounts_atomic.len() >= INCOMES_KEPT {
        add_oldest_to_sums(incomes);
    }
    for (numbers, number) in [
        (&mut incomes.amounts_atomic, amount_atomic),
        (&mut incomes.expected_atomic, expected_atomic),
    ] {
        numbers.push(number);
        let surplus = numbers.len().saturating_sub(INCOMES_KEPT);
        numbers.drain(..surplus);
    }
}

fn add_oldest_to_sums(incomes: &mut row::ReserveIncomes) {
    let divisor = if incomes.older_blocks < OLDER_BLOCKS_MAX { 1 } else { 2 };
    for (sum, oldest) in [
        (&mut incomes.older_blocks, Some(&1)),
        (&mut incomes.older_amount_atomic, incomes.amounts_atomic.first()),
        (&mut incomes.older_expected_atomic, incomes.expected_atomic.first()),
    ] {
        *sum = (*sum / divisor).saturating_add(oldest.copied().unwrap_or_default());
    }
}

/// Returns the lowest fee among the offered reserve-funded schemes, net of the maximum that
/// incentives can take.
fn lowest_fee_bps(settings: &Settings) -> u32 {
    let offered = [
        (settings.pps_offered, settings.pps_fee_bps),
        (settings.fpps_offered, settings.fpps_fee_bps),
    ];
    let offered = offered.into_iter().filter(|(is_offered, _)| *is_offered);
    let fee_bps = offered.map(|(_, fee_bps)| fee_bps).min().unwrap_or(0);
    fee_bps * (WHOLE_BPS - set_aside_bps(settings)) / WHOLE_BPS
}

#[cfg(test)]
mod tests {
    use raftpool_testkit::Random;

    use super::*;

    /// Returns the margins of a 2 % fee, after each block of 0.6 XMR.
    fn margins(incomes: &mut row::ReserveIncomes, blocks: u32, orphans_per_mille: u64) -> Vec<u32> {
        const REWARD: u64 = 600_000_000_000;
        let mut random = Random::new(raftpool_testkit::seed(1));
        let mut margins = Vec::new();
        for _ in 0..blocks {
            let amount_atomic = if random.chance(orphans_per_mille) { 0 } else { REWARD };
            push_income(incomes, amount_atomic, REWARD, true);
            margins.push(margin_per_million(incomes, 200));
        }
        margins
    }

    #[test]
    fn margin_follows_the_true_orphan_rate_and_not_its_streaks() {
        let mut incomes = row::ReserveIncomes::default();
        assert!(margins(&mut incomes, 30_000, 5).iter().all(|margin| *margin > 14_000));
        assert!(margins(&mut incomes, 25_000, 30)[22_000..].iter().all(|margin| *margin == 0));
        assert!(margins(&mut incomes, 25_000, 5)[24_999] > 10_000);
        assert_eq!(margins(&mut incomes, 256, 150)[255], 0);
    }
}
