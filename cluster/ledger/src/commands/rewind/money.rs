//! Rewinds the timestamps of the journal, blocks, payouts and credits.

use std::collections::BTreeSet;

use raftpool_proto::ledger as row;
use raftpool_proto::ledger::{CreditPhase, block, payout};

use super::{Now, rewrite, rewrite_one};
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::journal::earnings;
use crate::accounting::journal::waiting::WAIT_MS;
use crate::mining::strays;
use crate::payments::price;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::period::day_of;

pub(super) fn rewind(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    credits(draft, now)?;
    journal(draft, now)?;
    blocks(draft, now)?;
    payouts(draft, now)?;
    rewrite_one(draft, key::pause(), |pause| {
        now.cap(&mut pause.since_ms);
        pause.stops.iter_mut().for_each(|it| now.cap(&mut it.since_ms));
    })?;
    rewrite_one(draft, key::closure(), |closure| now.cap(&mut closure.since_ms))?;
    rewrite_one(draft, key::wallet_history(), |history| {
        now.cap(&mut history.moved_at_ms);
    })?;
    rewrite_one(draft, key::reserve(), |it| now.cap(&mut it.changed_at_ms))?;
    rewrite_one(draft, key::prices(), |it| price::expire_all(it, now.0))?;
    rewrite_one(draft, key::recovery(), |it| now.cap_day(&mut it.until_day))?;
    rewrite_one(draft, key::fee_payments(), |it| now.cap_day(&mut it.next_day))?;
    rewrite_one(draft, key::moved_funds(), |funds| {
        for moved in &mut funds.waiting {
            moved.until_ms = moved.until_ms.min(now.0.saturating_add(WAIT_MS));
        }
    })?;
    rewrite(draft, key::payout_requests(), |it| now.cap(&mut it.requested_at_ms))?;
    rewrite(draft, key::holds_after(None), |first| {
        now.cap(&mut first.since_ms);
        // Only holds since `Rule::NamedStops` have an ID.
        first.queued.iter_mut().filter(|it| it.id > 0).for_each(|it| now.cap(&mut it.since_ms));
    })?;
    Ok(())
}

fn journal(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    let future = || key::journal_times_from(now.0 + 1);
    let entries = draft.view().page(future(), usize::MAX, |_, it| Ok(it))?;
    draft.delete_all(future())?;
    for entry in &entries {
        draft.put(key::journal_time(now.0, entry.number), entry);
    }
    rewrite(draft, key::journal_entries_from(0), |entry| {
        now.cap(&mut entry.time_ms);
        now.cap(&mut entry.last_time_ms);
    })?;
    // Future days may have overwritten the totals of real ones.
    if draft.get(&key::earnings_start())?.is_some() {
        draft.delete_all(key::all_earnings())?;
        earnings::start(draft);
    }
    Ok(())
}

fn blocks(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    rewrite(draft, key::blocks_below(None), |found| {
        now.cap(&mut found.found_at_ms);
        match &mut found.end {
            Some(block::End::Settled(end)) => now.cap(&mut end.settled_at_ms),
            Some(block::End::Orphaned(end)) => now.cap(&mut end.orphaned_at_ms),
            None => {}
        }
    })?;
    rewrite(draft, key::stray_blocks(), |stray| {
        now.cap(&mut stray.reported_at_ms);
        if let Some(seen) = &mut stray.acknowledgement {
            now.cap(&mut seen.acknowledged_at_ms);
        }
    })?;
    strays::store_lost_rewards(draft, None)?;
    rewrite(draft, key::network_samples(), |sample| {
        now.cap(&mut sample.published_at_ms);
    })?;
    Ok(())
}

/// Rewinds payouts. Future-dated payouts count towards today's limit.
fn payouts(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    let mut today_atomic: u64 = 0;
    rewrite(draft, key::payouts_below(None), |record| {
        now.cap(&mut record.reserved_at_ms);
        for approval in record.approval.iter_mut().chain(&mut record.first_approval) {
            now.cap(&mut approval.approved_at_ms);
        }
        match &mut record.end {
            Some(payout::End::Released(end)) => return now.cap(&mut end.released_at_ms),
            Some(payout::End::Confirmed(end)) => now.cap(&mut end.confirmed_at_ms),
            Some(payout::End::Abandoned(end)) => now.cap(&mut end.abandoned_at_ms),
            None => {}
        }
        if day_of(record.reserved_at_ms) == now.day() {
            let debits = record.payees.iter().map(|payee| payee.debit_atomic);
            today_atomic = debits.fold(today_atomic, u64::saturating_add);
        }
    })?;
    rewrite_one(draft, key::payout_head(), |head| {
        now.cap(&mut head.last_reserved_ms);
        if head.day > now.day() {
            (head.day, head.day_debit_atomic) = (now.day(), today_atomic);
        }
    })?;
    Ok(())
}

/// Rewinds incentives. Credits and bonuses keep their day because it is their key, so no later run
/// may reuse that day.
fn credits(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    rewrite(draft, key::referrals(), |referral: &mut row::Referral| {
        referral.last_day -= referral.first_day.saturating_sub(now.day());
        now.cap_day(&mut referral.first_day);
    })?;
    let Some(mut run) = draft.get(&key::credit_head())? else {
        return Ok(());
    };
    if run.phase() != CreditPhase::Done {
        return Err(invalid(
            "time_ms",
            "cannot be changed during the daily incentive run: try again later",
        )
        .into());
    }
    let mut used = BTreeSet::new();
    rewrite(draft, key::credits(), |credit| {
        used.extend((credit.day >= now.day()).then_some(credit.day));
    })?;
    rewrite(draft, key::bonuses_below(None), |bonus| {
        used.extend((bonus.last_day >= now.day()).then_some(bonus.last_day));
    })?;
    run.used_days = used.into_iter().collect();
    run.day = run.day.min(now.day().saturating_sub(1));
    now.cap_day(&mut run.bonus_from_day);
    now.cap(&mut run.bonus_announced_at_ms);
    draft.put(key::credit_head(), &run);
    Ok(())
}
