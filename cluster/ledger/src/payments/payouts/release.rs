//! Cancellation of unsigned payouts.

use raftpool_proto::command::ReleasePayout;
use raftpool_proto::ledger as row;
use row::payout::End;

use crate::accounting::audits::audit;
use crate::accounting::draft::Draft;
use crate::payments::payouts::open::{check_term, find, find_open, refund_payout};
use crate::storage::error::CommandError;
use crate::storage::outcome::{Outcome, Rejection};

/// Returns the amounts of an unsigned payout to the balances. Such a payout cannot have been sent.
pub(crate) fn release(
    draft: &mut Draft<'_>,
    command: &ReleasePayout,
) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    let id = command.payout_id;
    let payout = match find(draft, id)?.end {
        None => find_open(draft, id)?,
        Some(End::Released(_)) => return Ok(Outcome::Done),
        Some(End::Confirmed(_) | End::Abandoned(_)) => {
            return Err(Rejection::PayoutNotOpen(id).into());
        }
    };
    if payout.variants > 0 {
        return Err(Rejection::PayoutSigned(id).into());
    }
    let end = End::Released(row::Released {
        reason: command.reason.clone(),
        released_at_ms: draft.time_ms,
    });
    refund_payout(draft, payout, end, &command.reason)?;
    if command.is_manual {
        let change = row::audit::Change::PayoutReleased(id);
        audit(draft, &command.reason, change)?;
    }
    Ok(Outcome::Done)
}
