//! Differences between the ledger and the chain or the wallet, and their repair (guarantee P4).
//!
//! The leader reports the list, so that every node can show it and the pool does not spend funds
//! that are missing. The ledger cannot see the chain, so it trusts the operator's node with a repair.
//! Whatever a repair cannot charge to a miner is drawn from `reconciled`, which the pool's own
//! accounts then cover.

pub(crate) mod lost_block;
pub(crate) mod lost_payout;
mod view;

use raftpool_proto::command::{
    Account, DifferenceKind, RepairDifference, ReportDifferences, Settings,
};
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::accounting::losses::{check_supply, record_loss, refund_pool, remove};
use crate::accounting::recovery;
use crate::payments::payouts;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};

pub use crate::accounting::losses::is_lost;
pub use view::{FinalEntry, describe};

/// Maximum length of the stored list.
pub const DIFFERENCES_MAX: usize = 256;

pub(crate) fn report(
    draft: &mut Draft<'_>,
    command: &ReportDifferences,
) -> Result<Outcome, CommandError> {
    payouts::check_term(draft, command.term)?;
    if command.differences.len() > DIFFERENCES_MAX {
        let problem = format!("must have at most {DIFFERENCES_MAX} entries");
        return Err(invalid("differences", problem).into());
    }
    for difference in &command.differences {
        if difference.kind() == DifferenceKind::DifferenceUnspecified {
            return Err(invalid("kind", "must be specified").into());
        }
        if !difference.hash.is_empty() {
            check_hash("hash", &difference.hash)?;
        }
    }
    draft.put(key::differences(), command);
    Ok(Outcome::Done)
}

pub(crate) fn repair(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &RepairDifference,
) -> Result<Outcome, CommandError> {
    let reason = &command.reason;
    check_reason(reason)?;
    let difference = command.difference.clone().unwrap_or_default();
    if is_lost(&difference) && draft.view().payouts_paused()?.is_none() {
        return Err(Rejection::PayoutsNotPaused.into());
    }
    draft.begin_entry(EntryKind::FundsMoved, Subject::Pool, reason);
    match difference.kind() {
        DifferenceKind::LostBlock => lost_block::reverse(draft, &difference.hash, reason)?,
        DifferenceKind::LostPayout => lost_payout::reverse(draft, &difference, reason)?,
        DifferenceKind::Shortfall => record_loss(draft, difference.amount_atomic)?,
        DifferenceKind::Surplus => record_surplus(draft, difference.amount_atomic)?,
        _ => return Err(invalid("kind", "must be recorded by a reconciliation").into()),
    }
    if is_lost(&difference) && payouts::lost::may_have_appeared(draft)? {
        payouts::wallet_history::scan_again(draft)?;
    }
    payouts::inputs::record_repair(draft)?;
    recovery::cover(draft, settings, false, reason)?;
    remove(draft, |it| it.kind == difference.kind && [0, difference.number].contains(&it.number))?;
    audit(draft, reason, row::audit::Change::DifferenceRepaired(difference))?;
    Ok(Outcome::Done)
}

fn record_surplus(draft: &mut Draft<'_>, amount_atomic: u64) -> Result<(), CommandError> {
    check_supply(draft, amount_atomic)?;
    refund_pool(draft, Account::Deposits, amount_atomic)
}
