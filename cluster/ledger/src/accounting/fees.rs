//! Tracks each miner's fees, and the part set aside for incentives, until the daily run. Both are
//! stored in the miner's record, which is written anyway whenever the miner pays a fee.

use raftpool_proto::command::{Account, BonusRules, Incentives, Settings};
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::miners::OpenMiner;
use crate::storage::arithmetic::{WHOLE_BPS, add, basis_points};
use crate::storage::error::{ApplyError, CommandError};
use crate::storage::period::day_of;

/// A fee paid by a miner.
pub(crate) struct Fee {
    pub(crate) amount_atomic: u64,
    /// The fee minus the donation.
    pub(crate) kept_atomic: u64,
    /// Account that receives the part not spent on incentives.
    pub(crate) account: Account,
}

/// Records a fee and returns the part that must be held in the incentives account. That part is
/// rounded up, so that many small fees cover the rebate on their sum.
pub(crate) fn record(
    draft: &mut Draft<'_>,
    open: &mut OpenMiner,
    fee: &Fee,
    set_aside_bps: u32,
) -> Result<u64, CommandError> {
    if set_aside_bps == 0 || fee.amount_atomic == 0 {
        return Ok(0);
    }
    let free_atomic = basis_points(fee.amount_atomic, WHOLE_BPS - set_aside_bps);
    let set_aside_atomic = (fee.amount_atomic - free_atomic).min(fee.kept_atomic);
    let fees = open.miner.open_fees.get_or_insert_default();
    let today = day_of(draft.time_ms);
    close_days_before(fees, today)?;
    fees.day = today;
    let new = row::Fees {
        fee_atomic: fee.amount_atomic,
        set_aside_atomic: [(fee.account.into(), set_aside_atomic)].into(),
    };
    merge(fees.of_day.get_or_insert_default(), new)?;
    draft.record_fee(open.miner.number, fee.amount_atomic);
    Ok(set_aside_atomic)
}

/// Returns whether a miner has fees for the run of `day`.
pub(crate) fn are_due(miner: &row::Miner, day: u64) -> bool {
    let fees = miner.open_fees.as_deref();
    fees.is_some_and(|fees| fees.earlier.is_some() || fees.day <= day && fees.of_day.is_some())
}

/// Removes the fees for the run of `day` from a miner's record and returns them.
pub(crate) fn take_due(miner: &mut row::Miner, day: u64) -> Result<Option<row::Fees>, ApplyError> {
    let Some(fees) = &mut miner.open_fees else {
        return Ok(None);
    };
    close_days_before(fees, day + 1)?;
    Ok(fees.earlier.take())
}

/// Returns all of a miner's fees that await a run.
pub(crate) fn open_fees(miner: &row::Miner) -> impl Iterator<Item = &row::Fees> {
    let fees = miner.open_fees.iter();
    fees.flat_map(|fees| fees.of_day.iter().chain(&fees.earlier))
}

/// Returns the maximum part of a fee that the settings can pay out, rounded up: the highest rebate,
/// plus the commission and the bonus pool's part of the remainder.
pub fn set_aside_bps(settings: &Settings) -> u32 {
    let Some(rules) = &settings.incentives else {
        return 0;
    };
    let best = rebates(rules).max().unwrap_or(0).min(WHOLE_BPS);
    best + ((WHOLE_BPS - best) * passed_on_bps(rules).min(WHOLE_BPS)).div_ceil(WHOLE_BPS)
}

/// Returns the part of the fees after rebates that goes to the bonus pool.
pub(crate) fn bonus_pool_bps(rules: &Incentives) -> u32 {
    rules.bonus.map_or(0, |bonus| bonus.fee_part_bps)
}

/// Returns the rules of the announced bonus, if any.
pub(crate) fn bonus_of(settings: &Settings) -> Option<BonusRules> {
    settings.incentives.as_ref()?.bonus
}

fn close_days_before(fees: &mut row::OpenFees, day: u64) -> Result<(), ApplyError> {
    match fees.of_day.take_if(|_| fees.day < day) {
        Some(ended) => merge(fees.earlier.get_or_insert_default(), ended),
        None => Ok(()),
    }
}

fn merge(into: &mut row::Fees, from: row::Fees) -> Result<(), ApplyError> {
    // PPS and FPPS fees are notional and not bounded by the supply, so they saturate. The amounts
    // set aside are real funds.
    into.fee_atomic = into.fee_atomic.saturating_add(from.fee_atomic);
    for (account, amount_atomic) in from.set_aside_atomic {
        let sum = into.set_aside_atomic.entry(account).or_default();
        *sum = add(*sum, amount_atomic, "funds set aside for incentives")?;
    }
    Ok(())
}

pub(crate) fn passed_on_bps(rules: &Incentives) -> u32 {
    rules.referral_bps.saturating_add(bonus_pool_bps(rules))
}

pub(crate) fn rebates(rules: &Incentives) -> impl Iterator<Item = u32> {
    let tier_rebates = rules.tiers.iter().map(|tier| tier.rebate_bps);
    tier_rebates.chain(rules.address_rebates_bps.values().copied())
}
