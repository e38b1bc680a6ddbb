//! Places and lifts the holds that keep an address from being paid (guarantee P12).

mod unnamed;

use raftpool_proto::command::{HoldAddress, NotificationKind, Role};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_known, check_reason};
use crate::accounting::draft::Draft;
use crate::payments::miner_settings::update_payable_index;
use crate::payments::stops::{self, Stop};
use crate::payments::undo;
use crate::recipients::events::{address_event, announce};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

/// Places or lifts a payout hold on an address. Support may lift only what Support has placed.
///
/// A reserved payout to a held address is not signed, and the leader releases it. A signed payout
/// still completes.
pub(crate) fn hold(draft: &mut Draft<'_>, command: &HoldAddress) -> Result<Outcome, CommandError> {
    let miner = &command.miner;
    check_reason(&command.reason)?;
    check_known(draft, miner)?;
    let is_by_support = draft.has_rule(Rule::SupportHolds)?
        && draft.view().user(draft.author_id)?.is_some_and(|it| it.role() == Role::Support);
    let mut all = draft.view().miner_settings(miner)?.hold.map_or_else(Vec::new, |it| it.stops);
    let mut recorded = command.clone();
    if !draft.has_rule(Rule::NamedStops)? {
        unnamed::apply(draft, command, is_by_support)?;
    } else if command.is_held {
        if all.is_empty() {
            announce(draft, address_event(NotificationKind::PayoutHeld, miner, 0))?;
        }
        let new = stops::new(draft, command.kind(), command.reason.clone());
        stops::place(&mut all, Stop { is_by_support, ..new })?;
        store(draft, miner, all);
    } else {
        let Some(lifted) = stops::take(&mut all, command.hold_id, draft.author, "hold")? else {
            return Ok(Outcome::Done);
        };
        if is_by_support && !lifted.is_by_support {
            return Err(UserRejection::RoleNeeded(Role::Cashier).into());
        }
        recorded.hold_id = lifted.id;
        store(draft, miner, all);
    }
    if command.is_held {
        undo::record_hold(draft, miner)?;
    }
    update_payable_index(draft, miner)?;
    audit(draft, &command.reason, row::audit::Change::AddressHeld(recorded))?;
    Ok(Outcome::Done)
}

/// Gives the holds from before [`Rule::NamedStops`] their IDs and kinds. The IDs are below the log
/// index of every later hold.
pub(crate) fn name_existing(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let held = draft.view().holds(None, usize::MAX)?;
    for hold in held {
        let named = hold.stops.into_iter().zip(1..).map(|(stop, id)| Stop { id, ..stop });
        store(draft, &hold.miner, named.collect());
    }
    Ok(())
}

fn store(draft: &mut Draft<'_>, miner: &str, all: Vec<Stop>) {
    let mut all = all.into_iter();
    match all.next() {
        Some(first) => draft.put(key::hold(miner), &Stop { queued: all.collect(), ..first }),
        None => draft.delete(key::hold(miner)),
    }
}
