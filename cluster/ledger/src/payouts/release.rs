//! Cancellation of unsigned payouts.

use raftpool_proto::ledger as row;
use row::payout::End;

use crate::audits::audit;
use crate::command::ReleasePayout;
use crate::draft::Draft;
use crate::payouts::open::{check_term, find, give_back, open};
use crate::stop::Stop;
use crate::{Outcome, Rejection};

/// Returns the amounts of an unsigned payout to the balances. Such a payout cannot have been sent.
pub(crate) fn release(books: &mut Draft<'_>, command: &ReleasePayout) -> Result<Outcome, Stop> {
    check_term(books, command.term)?;
    let id = command.payout_id;
    let payout = match find(books, id)? {
        row::Payout { end: None, .. } => open(books, id)?,
        row::Payout { end: Some(End::Released(_)), .. } => return Ok(Outcome::Done),
        _ => return Err(Rejection::PayoutNotOpen(id).into()),
    };
    if payout.variants > 0 {
        return Err(Rejection::PayoutSigned(id).into());
    }
    let end = End::Released(row::Released {
        reason: command.reason.clone(),
        released_at_ms: books.time_ms,
    });
    give_back(books, payout, end, &command.reason)?;
    if command.is_manual {
        let change = row::audit::Change::PayoutReleased(id);
        audit(books, &command.reason, change)?;
    }
    Ok(Outcome::Done)
}
