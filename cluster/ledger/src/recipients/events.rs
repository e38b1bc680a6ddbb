//! Notifies users of what happens to the addresses that they follow, such as a payout or a block.
//!
//! A payout has many payees, and each may have many followers, so the work has two stages. The
//! command itself only queues one event per address ([`announce`]). Later sweeps turn a few events
//! at a time into a notification for each recipient. A full queue drops the event, so that
//! notifications never cause a payout or a block to be rejected.

use raftpool_proto::command::{NotificationEvent, NotificationKind};
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::recipients::outbox::settings::switch;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::keys;
use crate::storage::version::Rule;

/// Maximum number of queued events. Further events are dropped.
const EVENTS_MAX: u64 = 100_000;

pub(crate) fn address_event(
    kind: NotificationKind,
    miner: &str,
    amount_atomic: u64,
) -> NotificationEvent {
    NotificationEvent {
        kind: kind.into(),
        miner: miner.to_owned(),
        amount_atomic,
        ..NotificationEvent::default()
    }
}

pub(crate) fn block_found(draft: &mut Draft<'_>, block: &row::Block) -> Result<(), CommandError> {
    let event = NotificationEvent {
        worker: Some(block.worker.clone()),
        number: block.height,
        ..address_event(NotificationKind::BlockFound, &block.miner, block.expected_atomic)
    };
    announce(draft, event)
}

/// Queues an event if it has a recipient. Before command version 3 there are no recipients, so
/// this needs no version check.
pub(crate) fn announce(
    draft: &mut Draft<'_>,
    mut event: NotificationEvent,
) -> Result<(), CommandError> {
    if keys(draft.state(), key::followers(&event.miner), 1)?.is_empty()
        && subscribed_operators(draft, &event)?.is_empty()
    {
        return Ok(());
    }
    let mut outbox = draft.view().outbox()?;
    if outbox.events < EVENTS_MAX {
        outbox.events += 1;
        outbox.last_id = outbox.last_id.saturating_add(1);
        event.time_ms = draft.time_ms;
        event.coin = draft.coin.id.field();
        draft.put(key::event(outbox.last_id), &event);
    } else {
        outbox.dropped = outbox.dropped.saturating_add(1);
    }
    draft.put(key::outbox(), &outbox);
    Ok(())
}

/// Returns the operators who receive an event whichever address it concerns.
pub(crate) fn subscribed_operators(
    draft: &Draft<'_>,
    event: &NotificationEvent,
) -> Result<Vec<row::User>, CommandError> {
    let kind = event.kind();
    let mut subscribed = Vec::new();
    if kind == NotificationKind::BlockFound && draft.has_rule(Rule::PoolBlockNotifications)? {
        for operator in draft.view().operators()? {
            let settings = draft.view().stored_notification_settings(operator.id)?;
            if switch(&settings, kind, "", None, None).is_on {
                subscribed.push(operator);
            }
        }
    }
    Ok(subscribed)
}
