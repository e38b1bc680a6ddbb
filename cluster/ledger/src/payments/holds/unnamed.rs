//! Holds before `Rule::NamedStops`, of which a command lifts whichever is first.

use raftpool_proto::command::{HoldAddress, NotificationKind, Role};
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::payments::miner_settings::view::Hold;
use crate::recipients::events::{address_event, announce};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

pub(super) fn apply(
    draft: &mut Draft<'_>,
    command: &HoldAddress,
    is_by_support: bool,
) -> Result<(), CommandError> {
    let miner = &command.miner;
    let existing = draft.get(&key::hold(miner))?;
    // Replacing such a hold with its own would let Support lift it.
    let is_protected = is_by_support && existing.as_ref().is_some_and(|it| !it.is_by_support);
    if command.is_held {
        let hold = row::Hold {
            reason: command.reason.clone(),
            since_ms: draft.time_ms,
            author: draft.author.to_owned(),
            is_by_support,
            ..row::Hold::default()
        };
        match existing {
            None => {
                announce(draft, address_event(NotificationKind::PayoutHeld, miner, 0))?;
                draft.put(key::hold(miner), &hold);
            }
            Some(existing) if draft.has_rule(Rule::SingleHold)? => {
                draft.put(key::hold(miner), &combine(existing, hold)?);
            }
            Some(_) if is_protected => {}
            Some(_) => draft.put(key::hold(miner), &hold),
        }
    } else if is_protected {
        return Err(UserRejection::RoleNeeded(Role::Cashier).into());
    } else {
        let mut queued = existing.unwrap_or_default().queued.into_iter();
        match queued.next() {
            Some(next) => {
                draft.put(key::hold(miner), &row::Hold { queued: queued.collect(), ..next });
            }
            None => draft.delete(key::hold(miner)),
        }
    }
    Ok(())
}

/// Returns the hold of an address on which `new` is placed while it has `current` (guarantee P12).
///
/// A second hold is rejected unless that would lose a safeguard. Then both stay, and each must be
/// lifted.
fn combine(mut current: row::Hold, mut new: row::Hold) -> Result<row::Hold, Rejection> {
    let is_former_wallet = new.reason == Hold::FORMER_WALLET_REASON && !new.is_by_support;
    let is_repeated = |it: &row::Hold| {
        (&it.reason, it.is_by_support) == (&new.reason, new.is_by_support)
            && (it.author == new.author || is_former_wallet)
    };
    if is_repeated(&current) || current.queued.iter().any(is_repeated) {
        Ok(current)
    } else if current.is_by_support && !new.is_by_support {
        // Support could otherwise free an address that a higher role wants held.
        new.queued = std::mem::take(&mut current.queued);
        new.queued.insert(0, current);
        Ok(new)
    } else if is_former_wallet {
        // Another hold must neither block a wallet move, nor end this one when it is lifted.
        current.queued.push(new);
        Ok(current)
    } else {
        Err(Rejection::AlreadyHeld { author: current.author, reason: current.reason })
    }
}
