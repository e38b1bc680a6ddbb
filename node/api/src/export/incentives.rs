//! What rebates, commissions and bonuses were computed from. Days are those of UTC, counted from the
//! Unix epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use raftpool_ledger::StateError;
use raftpool_ledger::command::Incentives;
use raftpool_ledger::incentives::Credit;
use raftpool_ledger::view::{Change, LedgerView};
use serde::{Deserialize, Serialize};

use super::work::MovedDays;
use super::{CHUNK, ExportRow};
use crate::number::Decimal;

/// Most days between the end of a period and the day of the run that pays its bonus.
const BONUS_LATE_DAYS_MAX: u64 = 31;

/// The rules from a moment on; all empty when they were switched off.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RulesRow {
    /// Ledger time of the change.
    pub time_ms: u64,
    /// The best one that a miner reaches counts.
    pub tiers: Vec<TierRow>,
    /// Rebates by hand.
    pub address_rebates_bps: BTreeMap<String, u32>,
    /// The referrer's part of the fees after the rebate.
    pub referral_bps: u32,
    /// The pot's part of them.
    pub pot_bps: u32,
}

/// One of the tiers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TierRow {
    /// Hashes per second that it asks for.
    pub hashrate_min: Decimal,
    /// Loyal days that it asks for.
    pub days_min: u32,
    /// What it gives back.
    pub rebate_bps: u32,
}

/// What came of one day for one miner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreditRow {
    /// The miner's address.
    pub miner: String,
    /// The day; its run began on the next one.
    pub day: u64,
    /// The fees in the miner's lines since its last credit.
    pub fee_atomic: Decimal,
    /// What was set aside of them: rebate, referrer and pot together get no more.
    pub set_aside_atomic: Decimal,
    /// How many addresses were counted together; none on a day without fees.
    pub addresses: u32,
    /// Their hashes per second.
    pub hashrate: Decimal,
    /// Their loyal days.
    pub loyal_days: u32,
    /// The part of the fees that the rules give for that.
    pub rebate_bps: u32,
    /// What the miner got back.
    pub rebate_atomic: Decimal,
    /// What its referrer got.
    pub to_referrer_atomic: Decimal,
    /// What went into the pot.
    pub to_pot_atomic: Decimal,
    /// What the miner got as the payee of referrers.
    pub commission_atomic: Decimal,
    /// The addresses whose work rows give the hashrate and loyal days; empty if the ledger cannot tell.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub work_of: Vec<String>,
}

/// The bonus of one period; its parts follow.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BonusRow {
    /// The period's first day.
    pub first_day: u64,
    /// Its last one, which its entries name.
    pub day: u64,
    /// The pool's work in it.
    pub pool_work: Decimal,
    /// The work that reached the mark.
    pub mark_work: Decimal,
    /// The work of all parts.
    pub shared_work: Decimal,
    /// What the pot held.
    pub pot_atomic: Decimal,
    /// A smaller pot is not paid.
    pub pot_min_atomic: Decimal,
    /// What was paid of it.
    pub paid_atomic: Decimal,
    /// False while parts are still to be paid.
    pub is_done: bool,
}

/// One miner's work in the period of a bonus; what it got is in its line of the journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BonusPartRow {
    /// The period's last day.
    pub day: u64,
    /// The miner's address.
    pub miner: String,
    /// In expected hashes.
    pub work: Decimal,
}

/// Every change of the rules, oldest first; none in a pool that never had any.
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

/// Every bonus with its parts, oldest first.
pub(super) fn export_bonuses(
    view: &LedgerView<'_>,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StateError> {
    // There is one a week at most.
    let done = view.bonuses(None, usize::MAX)?.into_iter();
    let done: BTreeSet<u64> = done.map(|bonus| bonus.period.last_day).collect();
    // The one that is being paid is in no list.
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
            pot_atomic: bonus.pot_atomic.into(),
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

/// A miner's credits, oldest first; it has one a day at most.
pub(super) fn credits(
    view: &LedgerView<'_>,
    miner: &str,
    moved: &MovedDays,
) -> Result<Vec<ExportRow>, StateError> {
    let row = |credit: Credit, work_of: Vec<String>| CreditRow {
        work_of,
        miner: miner.to_owned(),
        day: credit.day,
        fee_atomic: credit.fee_atomic.into(),
        set_aside_atomic: credit.set_aside_atomic.into(),
        addresses: credit.addresses,
        hashrate: credit.hashrate.into(),
        loyal_days: credit.loyal_days,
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
