//! Export rows with the inputs of rebates, commissions and bonuses. Days are UTC days, counted from
//! the Unix epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use raftpool_ledger::StateError;
use raftpool_ledger::command::Incentives;
use raftpool_ledger::incentives::Credit;
use raftpool_ledger::view::{Change, LedgerView};
use serde::{Deserialize, Serialize};

use super::work::MovedDays;
use super::{CHUNK, ExportRow};
use crate::foundation::dto::number::Decimal;

/// Maximum number of days between the end of a period and the run that pays its bonus.
const BONUS_LATE_DAYS_MAX: u64 = 31;

/// The rules in effect from `time_ms`. All fields are empty if incentives were disabled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RulesRow {
    /// Ledger time of the change.
    pub time_ms: u64,
    /// The best tier that a miner qualifies for applies.
    pub tiers: Vec<TierRow>,
    /// Rebates that the operator set for individual addresses.
    pub address_rebates_bps: BTreeMap<String, u32>,
    /// The referrer's portion of the fees after the rebate.
    pub referral_bps: u32,
    /// The bonus pool's portion of the fees after the rebate.
    pub pot_bps: u32,
}

/// A fee tier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TierRow {
    /// Required hashrate, in hashes per second.
    pub hashrate_min: Decimal,
    /// Required number of active days.
    pub days_min: u32,
    /// Portion of the fees that is rebated.
    pub rebate_bps: u32,
}

/// A miner's incentive credits for one day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreditRow {
    /// The miner's address.
    pub miner: String,
    /// The credited day. Its run started on the following day.
    pub day: u64,
    /// Sum of the fees in the miner's lines since its previous credit.
    pub fee_atomic: Decimal,
    /// Portion of those fees that was set aside. It caps the sum of the rebate, commission and
    /// bonus pool contribution.
    pub set_aside_atomic: Decimal,
    /// Number of addresses that were counted together; 0 on a day without fees.
    pub addresses: u32,
    /// Their combined hashrate, in hashes per second.
    pub hashrate: Decimal,
    /// Their number of active days.
    pub loyal_days: u32,
    /// Whether a day that was once active still counts, as it does from command version 17.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_loyalty_lasting: bool,
    /// The rebate rate that the rules give for that hashrate and number of days.
    pub rebate_bps: u32,
    pub rebate_atomic: Decimal,
    /// Commission paid to the miner's referrer.
    pub to_referrer_atomic: Decimal,
    /// Contribution to the bonus pool.
    pub to_pot_atomic: Decimal,
    /// Commissions that the miner received as a referrer's payee.
    pub commission_atomic: Decimal,
    /// The addresses whose work rows determine the hashrate and active days; empty if unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub work_of: Vec<String>,
}

/// The bonus for one period. Its parts follow it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BonusRow {
    /// First day of the period.
    pub first_day: u64,
    /// Last day of the period, by which journal entries refer to it.
    pub day: u64,
    /// The pool's work in the period.
    pub pool_work: Decimal,
    /// Work required to qualify.
    pub mark_work: Decimal,
    /// Total work of all parts.
    pub shared_work: Decimal,
    /// Size of the bonus pool.
    pub pot_atomic: Decimal,
    /// Minimum size at which the bonus pool is paid.
    pub pot_min_atomic: Decimal,
    /// Amount paid from the bonus pool.
    pub paid_atomic: Decimal,
    /// False while some parts are still unpaid.
    pub is_done: bool,
}

/// One miner's work in a bonus period. The amount that it received is in its journal line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BonusPartRow {
    /// Last day of the period.
    pub day: u64,
    /// The miner's address.
    pub miner: String,
    /// In expected hashes.
    pub work: Decimal,
}

/// Returns every change to the rules, oldest first. Empty if the pool has never had incentives.
pub(super) fn rules(view: &LedgerView<'_>) -> Result<Vec<ExportRow>, StateError> {
    let (mut changes, mut before) = (Vec::new(), None);
    loop {
        let audits = view.audits(before, CHUNK)?;
        let Some(last) = audits.last() else { break };
        before = Some(last.index);
        changes.extend(audits.into_iter().filter_map(|audit| match audit.change {
            Change::Settings(settings) => Some((audit.time_ms, settings.incentives)),
            _ => None,
        }));
    }
    changes.reverse();
    changes.dedup_by(|later, earlier| later.1 == earlier.1);
    let changes = changes.into_iter().skip_while(|(_, rules)| rules.is_none());
    let rows = changes.map(|(time_ms, rules)| rules_row(time_ms, *rules.unwrap_or_default()));
    Ok(rows.collect())
}

/// Emits every bonus with its parts, oldest first.
pub(super) fn export_bonuses(
    view: &LedgerView<'_>,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StateError> {
    // No limit is needed: there is at most one bonus per week.
    let done = view.bonuses(None, usize::MAX)?.into_iter();
    let done: BTreeSet<u64> = done.map(|bonus| bonus.period.last_day).collect();
    // A bonus that is still being paid is not listed, so check the recent days as well.
    let run_day = view.credit_run()?.day;
    let recent = (run_day.saturating_sub(BONUS_LATE_DAYS_MAX)..=run_day).collect();
    for &day in done.union(&recent) {
        let Some(bonus) = view.bonus(day)? else {
            continue;
        };
        let row = ExportRow::Bonus(BonusRow {
            first_day: bonus.period.first_day,
            day,
            pool_work: bonus.pool_work.into(),
            mark_work: bonus.mark_work.into(),
            shared_work: bonus.shared_work.into(),
            pot_atomic: bonus.bonus_pool_atomic.into(),
            pot_min_atomic: bonus.rules.pot_min_atomic.into(),
            paid_atomic: bonus.paid_atomic.into(),
            is_done: done.contains(&day),
        });
        if emit(row).is_break() || export_parts(view, day, emit)?.is_break() {
            return Ok(ControlFlow::Break(()));
        }
    }
    Ok(ControlFlow::Continue(()))
}

/// Returns a miner's credits, oldest first. There is at most one per day.
pub(super) fn credits(
    view: &LedgerView<'_>,
    miner: &str,
    moved: &MovedDays,
) -> Result<Vec<ExportRow>, StateError> {
    let lasting_from_day = view.lasting_loyalty_from_day()?;
    let row = |credit: Credit, work_of: Vec<String>| CreditRow {
        work_of,
        miner: miner.to_owned(),
        day: credit.day,
        fee_atomic: credit.fee_atomic.into(),
        set_aside_atomic: credit.set_aside_atomic.into(),
        addresses: credit.addresses,
        hashrate: credit.hashrate.into(),
        loyal_days: credit.loyal_days,
        is_loyalty_lasting: lasting_from_day.is_some_and(|day| day <= credit.day),
        rebate_bps: credit.rebate_bps,
        rebate_atomic: credit.rebate_atomic.into(),
        to_referrer_atomic: credit.to_referrer_atomic.into(),
        to_pot_atomic: credit.to_pot_atomic.into(),
        commission_atomic: credit.commission_atomic.into(),
    };
    let mut rows = Vec::new();
    for credit in view.credits(miner, None, usize::MAX)?.into_iter().rev() {
        let work_of = moved.work_of(view, miner, &credit)?;
        rows.push(ExportRow::Credit(row(credit, work_of)));
    }
    Ok(rows)
}

fn export_parts(
    view: &LedgerView<'_>,
    day: u64,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StateError> {
    let mut after = None;
    loop {
        let parts = view.bonus_parts(day, after, CHUNK)?;
        let Some(last) = parts.last() else {
            return Ok(ControlFlow::Continue(()));
        };
        after = Some(last.miner_number);
        for part in parts {
            let (miner, work) = (part.miner, part.work.into());
            if emit(ExportRow::BonusPart(BonusPartRow { day, miner, work })).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
    }
}

fn rules_row(time_ms: u64, rules: Incentives) -> ExportRow {
    let tiers = rules.tiers.iter().map(|tier| TierRow {
        hashrate_min: tier.hashrate_min.into(),
        days_min: tier.days_min,
        rebate_bps: tier.rebate_bps,
    });
    ExportRow::Rules(RulesRow {
        time_ms,
        tiers: tiers.collect(),
        address_rebates_bps: rules.address_rebates_bps,
        referral_bps: rules.referral_bps,
        pot_bps: rules.bonus.map_or(0, |bonus| bonus.fee_part_bps),
    })
}
