//! Rewinds the timestamps of the journal, blocks, payouts and credits.

use std::collections::BTreeSet;

use raftpool_proto::ledger::{self as row, CreditPhase, block, payout};

use super::{Now, rewrite, rewrite_one};
use crate::check::invalid;
use crate::draft::Draft;
use crate::incentives::day_of;
use crate::stop::Stop;
use crate::{key, price};

pub(super) fn rewind(books: &mut Draft<'_>, now: Now) -> Result<(), Stop> {
    credits(books, now)?;
    journal(books, now)?;
    blocks(books, now)?;
    payouts(books, now)?;
    rewrite_one(books, key::pause(), |pause| now.cap(&mut pause.since_ms))?;
    rewrite_one(books, key::wallet_history(), |history| {
        now.cap(&mut history.moved_at_ms);
    })?;
    rewrite_one(books, key::reserve(), |it| now.cap(&mut it.changed_at_ms))?;
    rewrite_one(books, key::prices(), |it| price::expire_all(it, now.0))?;
    rewrite_one(books, key::recovery(), |it| now.cap_day(&mut it.until_day))?;
    rewrite_one(books, key::fee_payments(), |it| now.cap_day(&mut it.next_day))?;
    rewrite(books, key::holds_after(None), |it| now.cap(&mut it.since_ms))?;
    Ok(())
}

fn journal(books: &mut Draft<'_>, now: Now) -> Result<(), Stop> {
    let future = || key::journal_times_from(now.0 + 1);
    let entries = books.view().page(future(), usize::MAX, |_, it| Ok(it))?;
    books.delete_all(future())?;
    for entry in &entries {
        books.put(key::journal_time(now.0, entry.number), entry);
    }
    rewrite(books, key::journal_entries_from(0), |entry| {
        now.cap(&mut entry.time_ms);
        now.cap(&mut entry.last_time_ms);
    })?;
    Ok(())
}

fn blocks(books: &mut Draft<'_>, now: Now) -> Result<(), Stop> {
    rewrite(books, key::blocks_below(None), |found| {
        now.cap(&mut found.found_at_ms);
        match &mut found.end {
            Some(block::End::Settled(end)) => now.cap(&mut end.settled_at_ms),
            Some(block::End::Orphaned(end)) => now.cap(&mut end.orphaned_at_ms),
            None => {}
        }
    })?;
    rewrite(books, key::stray_blocks(), |stray| {
        now.cap(&mut stray.reported_at_ms);
        if let Some(seen) = &mut stray.acknowledgement {
            now.cap(&mut seen.acknowledged_at_ms);
        }
    })?;
    rewrite(books, key::network_samples(), |sample| {
        now.cap(&mut sample.published_at_ms);
    })?;
    Ok(())
}

/// Rewinds payouts. Future-dated payouts count towards today's limit.
fn payouts(books: &mut Draft<'_>, now: Now) -> Result<(), Stop> {
    let mut today_atomic: u64 = 0;
    rewrite(books, key::payouts_below(None), |made| {
        now.cap(&mut made.reserved_at_ms);
        for approval in made.approval.iter_mut().chain(&mut made.first_approval) {
            now.cap(&mut approval.approved_at_ms);
        }
        match &mut made.end {
            Some(payout::End::Released(end)) => return now.cap(&mut end.released_at_ms),
            Some(payout::End::Confirmed(end)) => now.cap(&mut end.confirmed_at_ms),
            Some(payout::End::Abandoned(end)) => now.cap(&mut end.abandoned_at_ms),
            None => {}
        }
        if day_of(made.reserved_at_ms) == now.day() {
            let debits = made.payees.iter().map(|payee| payee.debit_atomic);
            today_atomic = debits.fold(today_atomic, u64::saturating_add);
        }
    })?;
    rewrite_one(books, key::payout_head(), |head| {
        now.cap(&mut head.last_reserved_ms);
        if head.day > now.day() {
            (head.day, head.day_debit_atomic) = (now.day(), today_atomic);
        }
    })?;
    Ok(())
}

/// Rewinds incentives. Credits and bonuses keep their day because it is their key, so no later run
/// may reuse that day.
fn credits(books: &mut Draft<'_>, now: Now) -> Result<(), Stop> {
    rewrite(books, key::referrals(), |referral: &mut row::Referral| {
        referral.last_day -= referral.first_day.saturating_sub(now.day());
        now.cap_day(&mut referral.first_day);
    })?;
    let Some(mut run) = books.get(&key::credit_head())? else {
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
    rewrite(books, key::credits(), |credit| {
        used.extend((credit.day >= now.day()).then_some(credit.day));
    })?;
    rewrite(books, key::bonuses_below(None), |bonus| {
        used.extend((bonus.last_day >= now.day()).then_some(bonus.last_day));
    })?;
    run.used_days = used.into_iter().collect();
    run.day = run.day.min(now.day().saturating_sub(1));
    now.cap_day(&mut run.bonus_from_day);
    books.put(key::credit_head(), &run);
    Ok(())
}
