//! Periodic bonuses. Eligible miners are determined while rebates are paid, and the bonus pool is
//! then distributed in proportion to work.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{Account, BonusRules, Settings};
use raftpool_proto::ledger::{Bonus, BonusPart, CreditHead, EntryKind};

use super::tier_metrics::{DailyWork, Member};
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::fees::bonus_of;
use crate::accounting::journal::waiting::Place;
use crate::accounting::journal::{Subject, moved};
use crate::accounting::recovery::{self, was_bonus_due_at_restore};
use crate::storage::arithmetic::{add, add_wide, share_of};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::period::{Period, day_of};
use crate::storage::record::{damaged, decode_u128, encode_u128};
use crate::storage::version::Rule;

/// Prevents a bonus announced by new settings from being paid for a period that has already ended.
pub(crate) fn announce(draft: &mut Draft<'_>, settings: &Settings) -> Result<(), CommandError> {
    let period = |settings: &Settings| bonus_of(settings).map(|rules| rules.period);
    let before = draft.get_or_default(&key::settings())?;
    if period(settings).is_some() && period(settings) != period(&before) {
        let mut run = draft.get_or_default(&key::credit_head())?;
        run.bonus_from_day = day_of(draft.time_ms);
        if draft.has_rule(Rule::FirstBonus)? {
            run.bonus_announced_at_ms = draft.time_ms;
        }
        draft.put(key::credit_head(), &run);
    }
    Ok(())
}

/// Returns the days that count for the first bonus whose period ends on or after `day`.
///
/// The period of the announcement counts from that day. It has no bonus if too few whole days are
/// left for a new miner to qualify, because the whole bonus pool would go to the earlier miners.
pub(super) fn next_period(rules: &BonusRules, run: &CreditHead, day: u64) -> Period {
    let period = Period::containing(rules.period(), day);
    let announced_ms = run.bonus_announced_at_ms;
    if !period.contains(day_of(announced_ms)) || announced_ms == 0 {
        return period;
    }
    let days_left = period.last_day + 1 - announced_ms.div_ceil(DAY_MS);
    let days_needed = rules.days_min.max(u32::from(rules.mark_bps > 0));
    if days_left < u64::from(days_needed) {
        Period::containing(rules.period(), period.last_day + 1)
    } else {
        Period { first_day: day_of(announced_ms), ..period }
    }
}

/// Rejects a withdrawal from the bonus pool while a bonus is announced or being paid.
pub(crate) fn check_uncommitted(
    draft: &Draft<'_>,
    settings: &Settings,
) -> Result<(), CommandError> {
    let run = draft.get_or_default(&key::credit_head())?;
    if bonus_of(settings).is_some() || run.bonus.is_some() {
        let problem = "must not be the bonus pool while a bonus is announced or being paid";
        return Err(invalid("from", problem).into());
    }
    Ok(())
}

/// A bonus that was due at a restore waits until the operator has reconciled the bonus pool and
/// resumed payouts. Rules that one operator has chosen wait like moved funds.
pub(super) fn is_held(draft: &Draft<'_>, settings: &Settings) -> Result<bool, CommandError> {
    if draft.view().waiting_moves()?.iter().any(|it| it.changes_bonus) {
        return Ok(true);
    }
    let is_paused = draft.get(&key::pause())?.is_some();
    Ok(is_paused
        && draft.has_rule(Rule::RestoreOffsets)?
        && was_bonus_due_at_restore(draft, settings)?)
}

/// Adds the bonus of the latest completed period to a starting run, unless that period already had
/// one.
pub(super) fn open(draft: &Draft<'_>, run: &mut CreditHead) -> Result<(), CommandError> {
    let Some(rules) = run.rules.as_ref().and_then(|rules| rules.bonus) else {
        return Ok(());
    };
    let running = Period::containing(rules.period(), run.day + 1);
    if running.first_day <= run.bonus_from_day {
        return Ok(());
    }
    let period = next_period(&rules, run, running.first_day - 1);
    run.bonus_from_day = running.first_day;
    if period.last_day > run.day || run.used_days.contains(&period.last_day) {
        return Ok(());
    }
    run.bonus = Some(Bonus {
        first_day: period.first_day,
        last_day: period.last_day,
        rules: Some(rules),
        pool_work: encode_u128(draft.view().pool_work(period)?),
        ..Bonus::default()
    });
    Ok(())
}

/// Enters a party of addresses into the bonus if they jointly meet its requirements.
pub(super) fn enter(
    draft: &mut Draft<'_>,
    bonus: &mut Bonus,
    party: &[Member],
    settings: &Settings,
) -> Result<(), CommandError> {
    let period = period_of(bonus);
    let pool_address = &settings.pool_address;
    let includes_held = draft.has_rule(Rule::HeldBonuses)?;
    // Where a hold excludes an address, a single operator can choose who shares the bonus.
    bonus.is_moved |= !includes_held
        && moved::requires_two_approvals(settings)
        && party.iter().any(|each| each.is_held() && each.days.work(period) > 0)
        && draft.has_rule(Rule::MovedFunds)?;
    let members = party.iter().filter(|each| each.is_bonus_eligible(pool_address, includes_held));
    let progress = DailyWork::combine(members.clone()).progress(period);
    if !progress.reaches(&bonus.rules.unwrap_or_default(), decode_u128(&bonus.pool_work)?) {
        return Ok(());
    }
    let shared_work = add_wide(decode_u128(&bonus.shared_work)?, progress.work, "bonus work")?;
    bonus.shared_work = encode_u128(shared_work);
    for member in members.filter(|each| each.days.work(period) > 0) {
        let part = BonusPart { work: encode_u128(member.days.work(period)), amount_atomic: 0 };
        draft.put(key::bonus_part(period.last_day, member.miner.number), &part);
        bonus.addresses = add(bonus.addresses, 1, "bonus addresses")?;
    }
    Ok(())
}

/// Pays up to `limit` parts and returns whether the bonus is complete. Remainders stay in the bonus
/// pool.
pub(super) fn pay_some(
    draft: &mut Draft<'_>,
    run: &mut CreditHead,
    limit: usize,
) -> Result<bool, CommandError> {
    let mut bonus = run.bonus.take().ok_or_else(|| damaged("bonus of a daily incentive run"))?;
    let day = bonus.last_day;
    if run.last_miner == 0 {
        let waiting_atomic = Place::Bonus.sum_atomic(&draft.view().waiting_moves()?);
        bonus.pot_atomic = draft.spendable_atomic(Account::Bonus)?.saturating_sub(waiting_atomic);
        if draft.has_rule(Rule::RestoreOffsets)? {
            bonus.pot_index = draft.entry.index;
        }
    }
    let is_before_restore = day < day_of(recovery::restored_at_ms(draft)?);
    let mut parts = Vec::new();
    if bonus.pot_atomic >= bonus.rules.unwrap_or_default().pot_min_atomic {
        let range = key::bonus_parts_after(day, Some(run.last_miner));
        parts = draft.view().page(range, limit, |key, part| {
            let number = key::number_at_end(key).ok_or_else(|| damaged("bonus allocation"))?;
            Ok((number, part))
        })?;
    }
    draft.begin_entry(EntryKind::BonusPaid, Subject::Day(day), "");
    let shared_work = decode_u128(&bonus.shared_work)?;
    for (number, part) in &mut parts {
        let amount = share_of(bonus.pot_atomic, decode_u128(&part.work)?, shared_work);
        let mut open = draft.open_miner_by_number(*number)?;
        let remaining_atomic = bonus.pot_atomic.saturating_sub(bonus.paid_atomic);
        let moved_atomic = moved::take_share(draft, Account::Bonus, amount, remaining_atomic)?;
        let moved_atomic = if bonus.is_moved { amount } else { moved_atomic };
        moved::mark(&mut open.miner, moved_atomic);
        draft.transfer_for(&mut open, Account::Bonus, Account::Mature, amount)?;
        if is_before_restore {
            recovery::offset(draft, &mut open, amount)?;
        }
        draft.close_miner(open)?;
        part.amount_atomic = amount;
        draft.put(key::bonus_part(day, *number), part);
        bonus.paid_atomic = add(bonus.paid_atomic, amount, "bonus allocations")?;
        run.last_miner = *number;
    }
    if parts.len() < limit {
        draft.put(key::bonus(day), &bonus)
    } else {
        run.bonus = Some(bonus)
    }
    Ok(run.bonus.is_none())
}

pub(super) fn period_of(bonus: &Bonus) -> Period {
    Period { first_day: bonus.first_day, last_day: bonus.last_day }
}
