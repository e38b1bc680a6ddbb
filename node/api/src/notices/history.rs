//! An account's outbox entries and their delivery status.

use axum::response::Response;
use raftpool_ledger::coin::Coin;
use raftpool_ledger::view;

use crate::accounts::Caller;
use crate::dto::PageBack;
use crate::dto::notice::{Notice, NoticeState, NoticeSubject, Way};
use crate::parameters::Asked;
use crate::parameters::shared::BackInTime;
use crate::private::not_kept;
use crate::problem::Problem;
use crate::reading::At;

/// Lists the account's notifications for all coins from the last 7 days, newest first.
#[utoipa::path(
    get,
    path = "/api/v1/account/notices",
    tag = "notices",
    params(BackInTime),
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<PageBack<Notice>>
    )),
    security(("account" = []))
)]
pub(super) async fn notices(asked: Asked<BackInTime>, caller: Caller) -> Result<Response, Problem> {
    caller.no_link()?;
    let (user, BackInTime { before, limit }) = (caller.user, asked.by);
    let found = caller.desk.reader.read(asked.min_index, move |view| {
        let rows = view.user_notices(user, before, limit + 1)?;
        let coins = view.coins()?;
        Ok(PageBack::new(rows, limit, |row| row.id, |row| Notice::new(row, &coins)))
    });
    Ok(not_kept(found.await?))
}

impl Notice {
    pub(super) fn new(row: view::Notice, coins: &[Coin]) -> Self {
        // The field is 0 for the default coin, which matches no coin number.
        let coin = coins.iter().find(|coin| coin.params.id.number() == row.coin);
        let said = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let subjects = row.facts.iter().map(|fact| NoticeSubject {
            address: said(&fact.miner),
            worker: fact.worker.clone(),
            name: said(&fact.name),
            text: said(&fact.text),
        });
        Self {
            id: row.id,
            kind: row.kind().into(),
            contact: row.contact_id,
            way: Way::of(row.channel()),
            subjects: subjects.collect(),
            more: row.more,
            coin: coin.map(|coin| coin.name.clone()),
            amount_atomic: (row.amount_atomic > 0).then(|| row.amount_atomic.into()),
            state: match row.state() {
                view::NoticeState::Waiting => NoticeState::Waiting,
                view::NoticeState::Sent => NoticeState::Sent,
                view::NoticeState::Failed => NoticeState::Failed,
                view::NoticeState::Unknown => NoticeState::Unknown,
                view::NoticeState::Dropped => NoticeState::Dropped,
            },
            words: said(&row.detail),
            tries: row.tries,
            raised_at_ms: row.raised_at_ms,
            due_at_ms: (row.state() == view::NoticeState::Waiting).then_some(row.due_at_ms),
        }
    }
}
