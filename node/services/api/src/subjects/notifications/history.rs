//! An account's outbox entries and their delivery status.

use axum::response::Response;
use raftpool_ledger::coin::Coin;
use raftpool_ledger::view;

use super::sending::{NOT_DELIVERED, may_read_errors};
use super::types::{Notification, NotificationState, NotificationSubject};
use crate::auth::{Caller, ContactChannel};
use crate::foundation::dto::PageBack;
use crate::foundation::{NewestFirst, Problem, QueryParams, uncached};

pub(crate) async fn notices(
    query: QueryParams<NewestFirst>,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.deny_link()?;
    let (user, NewestFirst { before, limit }) = (caller.record.clone(), query.params);
    let found = caller.service.reader.read(query.min_index, move |view| {
        let rows = view.user_notifications(user.id, before, limit + 1)?;
        let coins = view.coins()?;
        Ok(PageBack::new(rows, limit, |row| row.id, |row| Notification::new(row, &coins, &user)))
    });
    Ok(uncached(found.await?))
}

impl Notification {
    pub(super) fn new(row: view::Notification, coins: &[Coin], user: &view::User) -> Self {
        // The field is 0 for the default coin, which matches no coin number.
        let coin = coins.iter().find(|coin| coin.params.id.number() == row.coin);
        let non_empty = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let subjects = row.facts.iter().map(|subject| NotificationSubject {
            address: non_empty(&subject.miner),
            worker: subject.worker.clone(),
            name: non_empty(&subject.name),
            text: non_empty(&subject.text),
        });
        let channel = ContactChannel::from_channel(row.channel());
        // The pool itself words why it has postponed or dropped a notification.
        let is_error = row.tries > 0 && row.state() != view::NotificationState::Dropped;
        let is_withheld = is_error && !row.detail.is_empty() && !may_read_errors(user, channel);
        Self {
            id: row.id,
            kind: row.kind().into(),
            contact: row.contact_id,
            way: channel,
            subjects: subjects.collect(),
            more: row.more,
            coin: coin.map(|coin| coin.name.clone()),
            amount_atomic: (row.amount_atomic > 0).then(|| row.amount_atomic.into()),
            state: match row.state() {
                view::NotificationState::Waiting => NotificationState::Waiting,
                view::NotificationState::Sent => NotificationState::Sent,
                view::NotificationState::Failed => NotificationState::Failed,
                view::NotificationState::Unknown => NotificationState::Unknown,
                view::NotificationState::Dropped => NotificationState::Dropped,
            },
            words: non_empty(if is_withheld { NOT_DELIVERED } else { &row.detail }),
            tries: row.tries,
            raised_at_ms: row.raised_at_ms,
            due_at_ms: (row.state() == view::NotificationState::Waiting).then_some(row.due_at_ms),
        }
    }
}
