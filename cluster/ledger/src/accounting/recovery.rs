//! Prevents a restored ledger from crediting twice, and keeps its accounts within the wallet's
//! funds.
//!
//! A payout that is missing from the backup may have paid more than the restored balances. The
//! excess is drawn from the `reconciled` account and recorded as the miner's prepaid amount. Part
//! of it paid for credits that the restored ledger will repeat: rebates, commissions, a bonus, pool
//! fees, bought coins or an adopted block. Those credits are offset against the prepaid amount, so
//! the miner ends up with the larger of the amount paid and the amount that the ledger can
//! establish.
//!
//! The excess has already left the wallet, so the pool's own accounts cover it immediately. Each
//! offset refunds them. Adopted PPLNS blocks repay the total excess ([`row::Advance`]), no matter
//! who received it (`mining/strays/repayment.rs`).

use raftpool_proto::command::{Account, Settings};
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::accounts::SOURCES;
use crate::accounting::draft::Draft;
use crate::accounting::fees::bonus_of;
use crate::accounting::journal::Subject;
use crate::accounting::miners::OpenMiner;
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::period::{Period, day_of};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Details of a restore of the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RestoreInfo {
    /// Ledger time of the restore.
    pub time_ms: u64,
    /// Ledger time up to which history is complete. Anything revoked later is valid again.
    pub kept_until_ms: u64,
    pub reason: String,
    /// ID of the cluster that the ledger came from. Recorded since [`Rule::RestorePredecessor`].
    pub predecessor: Option<[u8; 16]>,
}

impl RestoreInfo {
    /// Returns whether an item created at this time predates the restored state, so that its
    /// revocation may have been lost.
    pub fn is_after(&self, created_at_ms: u64) -> bool {
        created_at_ms <= self.kept_until_ms
    }
}

/// Adds the excess of a recovered payment to the advance. A payout has a `topoheight` and a sale has
/// `sold_at_ms`; the other is 0.
pub(crate) fn record_advance(
    draft: &mut Draft<'_>,
    excess_atomic: u64,
    topoheight: u64,
    sold_at_ms: u64,
) -> Result<(), CommandError> {
    let mut recovery = draft.get_or_default(&key::recovery())?;
    // What an earlier restore left unrepaid is the pool's loss, not that of later blocks.
    let restore_index = draft.get_or_default(&key::beginning())?.index;
    let mut advance = recovery
        .advance
        .filter(|it| it.restore_index == restore_index)
        .unwrap_or(row::Advance { restore_index, ..row::Advance::default() });
    advance.topoheight = advance.topoheight.max(topoheight);
    advance.sold_at_ms = advance.sold_at_ms.max(sold_at_ms);
    advance.amount_atomic = add(advance.amount_atomic, excess_atomic, "advance")?;
    recovery.advance = Some(advance);
    draft.put(key::recovery(), &recovery);
    Ok(())
}

/// Records the reward of a lost PPS or FPPS block, which may have funded part of the advance.
pub(crate) fn record_reserve_income(
    draft: &mut Draft<'_>,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let mut recovery = draft.get_or_default(&key::recovery())?;
    if let Some(advance) = &mut recovery.advance {
        advance.reserve_income_atomic =
            add(advance.reserve_income_atomic, amount_atomic, "reserve income")?;
        draft.put(key::recovery(), &recovery);
    }
    Ok(())
}

/// Covers `reconciled` from the pool's accounts, up to their balances.
///
/// After a restore, the bonus pool and the reserve are used first, because they funded the lost
/// credits. Otherwise the fees are used first. Bought coins follow the fees.
pub(crate) fn cover(
    draft: &mut Draft<'_>,
    settings: &Settings,
    is_restored: bool,
    reason: &str,
) -> Result<(), CommandError> {
    let mut sources = SOURCES.to_vec();
    if draft.has_rule(Rule::BoughtCoinsCover)? {
        sources.push(Account::Bought);
    }
    sources.insert(if is_restored { 0 } else { sources.len() }, Account::Reserve);
    if is_restored && was_bonus_due_at_restore(draft, settings)? {
        sources.insert(0, Account::Bonus);
    }
    draft.begin_entry(EntryKind::FundsMoved, Subject::Pool, reason);
    let mut covers = Vec::new();
    for source in sources {
        let amount_atomic = draft.account(Account::Reconciled)?.min(draft.account(source)?);
        if amount_atomic > 0 {
            draft.transfer(source, Account::Reconciled, amount_atomic)?;
            covers.push(row::Cover { account: source.into(), amount_atomic });
        }
    }
    if !is_restored {
        return Ok(());
    }
    draft.change(key::recovery(), |recovery| {
        recovery.covers.append(&mut covers);
        Ok(())
    })
}

/// Returns the ledger time of the latest restore, or 0 if there was none.
pub(crate) fn restored_at_ms(draft: &Draft<'_>) -> Result<u64, CommandError> {
    Ok(draft.get_or_default(&key::beginning())?.time_ms)
}

/// Makes the daily run offset the credits for all fees recorded up to and including today.
pub(crate) fn offset_through_today(
    draft: &mut Draft<'_>,
    settings: &Settings,
) -> Result<(), CommandError> {
    if settings.incentives.is_none() && draft.account(Account::Incentives)? == 0 {
        return Ok(());
    }
    let today = day_of(draft.time_ms);
    draft.change(key::recovery(), |recovery| {
        recovery.until_day = today;
        Ok(())
    })
}

/// Carries the offsets of skipped days over to this run, which also credits their fees.
pub(crate) fn begin_run(
    draft: &mut Draft<'_>,
    previous_day: u64,
    day: u64,
) -> Result<(), CommandError> {
    let mut recovery = draft.get_or_default(&key::recovery())?;
    if (previous_day + 1..day).contains(&recovery.until_day) {
        recovery.until_day = day;
        draft.put(key::recovery(), &recovery);
    }
    Ok(())
}

/// Offsets a rebate or commission if the run for `day` may repeat a lost run.
pub(crate) fn offset_daily(
    draft: &mut Draft<'_>,
    open: &mut OpenMiner,
    day: u64,
    credit_atomic: u64,
) -> Result<(), CommandError> {
    if open.miner.prepaid_atomic == 0 || day > draft.get_or_default(&key::recovery())?.until_day {
        return Ok(());
    }
    offset(draft, open, credit_atomic)
}

/// Returns whether the refund of a payout is offset like a repeated credit. A recovered payout holds
/// the prepaid amounts themselves, and the lost ledger may have refunded and paid an older one.
pub(crate) fn may_be_prepaid(
    draft: &Draft<'_>,
    payout: &row::Payout,
) -> Result<bool, CommandError> {
    let restore = draft.get_or_default(&key::beginning())?;
    let advance = draft.get_or_default(&key::recovery())?.advance;
    let has_advance = advance.is_some_and(|it| it.restore_index == restore.index);
    Ok(payout.is_recovered || (has_advance && payout.reserved_at_ms <= restore.kept_until_ms))
}

/// Offsets a new credit against the amount that was prepaid to the miner before the restore.
pub(crate) fn offset(
    draft: &mut Draft<'_>,
    open: &mut OpenMiner,
    credit_atomic: u64,
) -> Result<(), CommandError> {
    let amount_atomic = credit_atomic.min(open.miner.prepaid_atomic);
    open.miner.prepaid_atomic -= amount_atomic;
    repay(draft, open, amount_atomic)
}

/// Makes an offset due again, because its credit has been reversed.
pub(crate) fn undo_offset(
    draft: &mut Draft<'_>,
    open: &mut OpenMiner,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    open.miner.prepaid_atomic = add(open.miner.prepaid_atomic, amount_atomic, "prepaid amount")?;
    let mut recovery = draft.get_or_default(&key::recovery())?;
    if let Some(advance) = &mut recovery.advance {
        advance.amount_atomic = add(advance.amount_atomic, amount_atomic, "advance")?;
        draft.put(key::recovery(), &recovery);
    }
    Ok(())
}

/// Returns part of a miner's new credit to the accounts that covered the advance.
pub(crate) fn repay(
    draft: &mut Draft<'_>,
    open: &mut OpenMiner,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    if amount_atomic == 0 {
        return Ok(());
    }
    let mut left_atomic = amount_atomic;
    let mut recovery = draft.get_or_default(&key::recovery())?;
    if let Some(advance) = &mut recovery.advance {
        advance.amount_atomic = advance.amount_atomic.saturating_sub(amount_atomic);
    }
    let mut uncovered_atomic = draft.account(Account::Reconciled)?;
    let mut refund = |to, owed_atomic: &mut u64| {
        let amount_atomic = left_atomic.min(*owed_atomic);
        left_atomic -= amount_atomic;
        *owed_atomic -= amount_atomic;
        draft.transfer_separately(EntryKind::CreditOffset, open, to, amount_atomic)
    };
    refund(Account::Reconciled, &mut uncovered_atomic)?;
    for cover in recovery.covers.iter_mut().rev() {
        refund(cover.account(), &mut cover.amount_atomic)?;
    }
    // The remainder was covered manually.
    refund(Account::FeesPplns, &mut { u64::MAX })?;
    recovery.covers.retain(|cover| cover.amount_atomic > 0);
    draft.put(key::recovery(), &recovery);
    Ok(())
}

/// Returns whether a period had ended without its bonus when the ledger was restored. The lost
/// ledger may have paid that bonus.
pub(crate) fn was_bonus_due_at_restore(
    draft: &Draft<'_>,
    settings: &Settings,
) -> Result<bool, CommandError> {
    let (Some(rules), Some(restore)) = (bonus_of(settings), draft.get(&key::beginning())?) else {
        return Ok(false);
    };
    let running = Period::containing(rules.period(), day_of(restore.time_ms));
    Ok(running.first_day > draft.get_or_default(&key::credit_head())?.bonus_from_day)
}

/// Records the first reconciliation after a restore. Returns the restore's reason then, because its
/// pause no longer demands one.
pub(crate) fn end_recovery(draft: &mut Draft<'_>) -> Result<Option<String>, CommandError> {
    let mut restore = draft.get_or_default(&key::beginning())?;
    if !restore.awaits_recovery {
        return Ok(None);
    }
    restore.awaits_recovery = false;
    draft.put(key::beginning(), &restore);
    Ok(Some(restore.reason))
}

impl LedgerView<'_> {
    /// Returns whether payouts are paused because the ledger was restored and is not reconciled yet.
    pub fn awaits_recovery(&self) -> ViewResult<bool> {
        Ok(self.must_reconcile_payouts()?
            && self.load(key::beginning())?.is_some_and(|restore| restore.awaits_recovery))
    }

    /// Returns the latest restore from a backup or after the loss of a majority, if any.
    pub fn last_restore(&self) -> ViewResult<Option<RestoreInfo>> {
        let last_restore = self.load(key::beginning())?;
        Ok(last_restore.map(|last_restore| RestoreInfo {
            time_ms: last_restore.time_ms,
            kept_until_ms: last_restore.kept_until_ms,
            reason: last_restore.reason,
            predecessor: last_restore.predecessor.as_slice().try_into().ok(),
        }))
    }

    /// Returns whether payouts must be reconciled with the chain before they can resume.
    pub fn must_reconcile_payouts(&self) -> ViewResult<bool> {
        let pause = self.load(key::pause())?;
        Ok(pause.is_some_and(|pause| pause.until_reconciled))
    }
}
