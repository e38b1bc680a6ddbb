//! Turns the queued events of addresses into notifications for their followers.

use raftpool_proto::command::{NotificationEvent, NotificationKind};
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::mining::password_names::WholeName;
use crate::recipients::events::subscribed_operators;
use crate::recipients::outbox::{change_totals, notify_user};
use crate::recipients::user_records::following::{follows_in, owns};
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};

/// Number of users after which a sweep takes no further event. An event is never split.
const NOTIFIED_PER_STEP: usize = 64;

/// Turns the oldest events into notifications.
pub(crate) fn process_events(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let read = |key: &[u8], event: NotificationEvent| {
        Ok((Key::<NotificationEvent>::from_bytes(key.to_vec()), event))
    };
    let mut notified = 0;
    for (key, event) in draft.view().page(key::events(), NOTIFIED_PER_STEP, read)? {
        draft.delete(key);
        change_totals(draft, |outbox| outbox.events = outbox.events.saturating_sub(1))?;
        let coin = CoinId::new(event.coin);
        notified += draft.in_coin(coin, |draft| notify_recipients(draft, &event))?;
        if notified >= NOTIFIED_PER_STEP {
            break;
        }
    }
    Ok(())
}

/// Notifies the followers of an address in the draft's coin and the subscribed operators.
/// Returns the number of users examined, including followers who may not see the event.
fn notify_recipients(
    draft: &mut Draft<'_>,
    event: &NotificationEvent,
) -> Result<usize, CommandError> {
    let coin = draft.coin.id;
    let miner = &event.miner;
    // If the owner has hidden the address, only the owner learns of its blocks. A pool that hides
    // all addresses still tells followers: they know the address, and may own it without being
    // able to prove that with a signature.
    let is_private =
        event.kind() == NotificationKind::BlockFound && draft.view().is_hidden_by_owner(miner)?;
    let followers = draft.view().users_in(key::followers(miner), usize::MAX)?;
    let is_recipient =
        |user: &&row::User| follows_in(user, coin, miner) && (!is_private || owns(user, miner));
    for user in followers.iter().filter(is_recipient) {
        let mut event = event.clone();
        if let Some(worker) = &event.worker {
            let name = WholeName::new(worker.as_str().into());
            let worker = Vec::from_iter(draft.view().worker_by_whole_name(miner, &name)?);
            let user_worker = draft.view().with_user_choices(user, miner, worker)?.pop();
            event.group_id =
                user_worker.and_then(|user_worker| user_worker.group_id).unwrap_or_default();
        }
        notify_user(draft, user, event)?;
    }
    let operators = subscribed_operators(draft, event)?;
    for operator in operators.iter().filter(|operator| !is_recipient(operator)) {
        // An operator's chat may be public. It must show neither a hidden address nor a worker's
        // name, which is text that any miner can choose.
        let anonymous = NotificationEvent { miner: String::new(), worker: None, ..event.clone() };
        notify_user(draft, operator, anonymous)?;
    }
    Ok(followers.len() + operators.len())
}
