//! Endpoints that total an account's addresses of one coin. Read-only links may use them.
//!
//! They read address records rather than worker records, so no address is ever omitted.

use std::collections::BTreeMap;

use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, User};

use super::series::GroupSlice;
use super::types::{GroupEarnings, GroupSeries};
use super::worker_list::addresses_of;
use crate::auth::Caller;
use crate::foundation::{App, Problem, QueryParams, SeriesRange, uncached};
use crate::payouts::types::{AccountPayouts, MinerPayout};

/// Maximum number of payouts in a response. Older ones are listed per address.
const PAYOUTS_MAX: usize = 10;

pub(crate) async fn account_series(
    app: App,
    params: QueryParams<SeriesRange>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (id, query) = (caller.user, params.params.query());
    let found = app.downloads.read(params.min_index, move |view| {
        let user = view.user(id)?.unwrap_or_default();
        GroupSeries::read(view, &GroupSlice::whole(view, &user)?, true, query)
    });
    Ok(uncached(found.await?))
}

pub(crate) async fn account_earnings(
    app: App,
    params: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    let (id, now_ms) = (caller.user, app.clock.now_ms());
    let found = app.downloads.read(params.min_index, move |view| {
        let user = view.user(id)?.unwrap_or_default();
        GroupEarnings::read(view, &GroupSlice::whole(view, &user)?, true, now_ms)
    });
    Ok(uncached(found.await?))
}

pub(crate) async fn account_payouts(
    app: App,
    params: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    let id = caller.user;
    let found = app.reader.read(params.min_index, move |view| {
        recent_payouts(view, &view.user(id)?.unwrap_or_default())
    });
    Ok(uncached(found.await?))
}

fn recent_payouts(view: &LedgerView<'_>, user: &User) -> Result<AccountPayouts, StateError> {
    let addresses = addresses_of(view, user, None);
    let mut payouts = BTreeMap::new();
    for address in &addresses {
        for payout in view.miner_payouts(address, None, PAYOUTS_MAX)? {
            payouts.insert(payout.id, payout);
        }
    }
    let newest = payouts.values().rev().take(PAYOUTS_MAX);
    let items = newest.map(|payout| MinerPayout::of_addresses(payout, &addresses));
    Ok(AccountPayouts { items: items.collect() })
}
