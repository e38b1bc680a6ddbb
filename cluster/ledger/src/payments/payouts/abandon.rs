//! Ends a payout whose nonce was consumed by another transaction.
//!
//! The ledger cannot see the chain, so it trusts the operator, who relies on the leader, that no
//! variant can still execute. Abandoning is therefore allowed only while payouts are paused, and
//! the variants stay in the ledger. If one executes after all, it is found by its hash and charged
//! to its payees (`late.rs`).
//!
//! An operator may also force this without the leader's confirmation. The nonce may then still be
//! unused, so the next payout reuses it, and at most one transaction of the two payouts executes.

use raftpool_proto::command::AbandonPayout;
use raftpool_proto::ledger as row;
use row::payout::End;

use super::announce;
use crate::accounting::audits::audit;
use crate::accounting::check::{check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::payments::payouts::open::{find, find_open, refund_payout};
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};

/// Refunds the amounts of a signed payout. Its nonce is retired unless it may still be unused.
pub(crate) fn abandon(
    draft: &mut Draft<'_>,
    command: &AbandonPayout,
) -> Result<Outcome, CommandError> {
    let id = command.payout_id;
    check_reason(&command.reason)?;
    let payout = match find(draft, id)?.end {
        Some(End::Abandoned(_)) => return Ok(Outcome::Done),
        None | Some(End::Confirmed(_) | End::Released(_)) => find_open(draft, id)?,
    };
    if payout.variants == 0 {
        let problem = format!("payout {id} has no signed transaction: cancel it instead");
        return Err(invalid("payout_id", problem).into());
    }
    if draft.get(&key::pause())?.is_none() {
        return Err(Rejection::PayoutsNotPaused.into());
    }
    let nonce = payout.nonce;
    let may_be_overtaken = !payout.inputs.is_empty() || payout.is_reopened;
    let end = End::Abandoned(row::Abandoned {
        author: draft.author.to_owned(),
        reason: command.reason.clone(),
        abandoned_at_ms: draft.time_ms,
        keeps_nonce: command.keeps_nonce,
        executed_tx_hash: Vec::new(),
    });
    announce::payout_failed(draft, &payout)?;
    refund_payout(draft, payout, end, &command.reason)?;
    draft.put(key::abandoned(id), &row::Reference { number: id });
    if !command.keeps_nonce {
        draft.change(key::payout_head(), |head| {
            // A later payout may have ended first.
            let floor = if may_be_overtaken { head.nonce_floor } else { 0 };
            head.nonce_floor = add(nonce, 1, "nonce")?.max(floor);
            Ok(())
        })?;
    }
    let change = row::audit::Change::PayoutAbandoned(id);
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Records that a transaction of an abandoned payout has executed, which is a reason to pause
/// payouts.
pub(super) fn record_executed(draft: &mut Draft<'_>, tx_hash: &[u8]) -> Result<(), CommandError> {
    check_hash("executed_tx_hash", tx_hash)?;
    let unknown = || Rejection::UnknownVariant(hex::encode(tx_hash));
    let owner = draft.get(&key::variant_owner(tx_hash))?;
    let mut payout = find(draft, owner.ok_or_else(unknown)?.number)?;
    let Some(End::Abandoned(end)) = &mut payout.end else {
        let problem = format!("belongs to payout {}, which was not abandoned", payout.id);
        return Err(invalid("executed_tx_hash", problem).into());
    };
    end.executed_tx_hash = tx_hash.to_vec();
    draft.put(key::payout(payout.id), &payout);
    Ok(())
}
