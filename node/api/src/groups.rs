//! Workers as an account sees them: in groups over all its addresses, under private names, and
//! without the machines it has cleared away.
//!
//! `reads` and `changes` are the paths. The ledger keeps only who is in which group; `roster`,
//! `series` and `earnings` add its figures up from those of its workers, and `listing` pages them.
//! `overview` has the same totals for whole addresses.
//!
//! Groups are shared by all coins; every figure covers only the addresses of the request's coin.

mod changes;
mod earnings;
pub(crate) mod given;
mod listing;
mod overview;
mod reads;
mod roster;
mod series;

use axum::extract::DefaultBodyLimit;
use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, User};
use serde_json::{Value, json};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::dto::group::GroupPrefix;

/// Room for 1,000 workers with their addresses, indented.
const BODY_BYTES_MAX: usize = 256 * 1_024;

/// The paths, with what the document says of them.
pub(crate) fn resources() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(reads::groups, changes::make_group))
        .routes(routes!(changes::change_group, changes::delete_group))
        .routes(routes!(reads::group_series))
        .routes(routes!(reads::group_earnings))
        .routes(routes!(overview::account_series))
        .routes(routes!(overview::account_earnings))
        .routes(routes!(overview::account_payouts))
        .routes(routes!(reads::account_workers, changes::change_workers))
        .routes(routes!(changes::clear_workers))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
}

/// All that an account has chosen about its workers in any coin, for the export of its data.
pub(crate) fn exported(view: &LedgerView<'_>, user: &User) -> Result<Value, StateError> {
    let groups = view.groups(user.id)?.into_iter().map(|group| {
        let prefixes: Vec<GroupPrefix> = group.prefixes.into_iter().map(Into::into).collect();
        json!({ "id": group.id, "name": group.name, "prefixes": prefixes })
    });
    let mut workers = Vec::new();
    for coin in view.coins()? {
        workers.extend(view.in_coin(coin.params.id, |view| exported_workers(view, user))?);
    }
    Ok(json!({ "groups": groups.collect::<Vec<_>>(), "workers": workers }))
}

fn exported_workers(view: &LedgerView<'_>, user: &User) -> Result<Vec<Value>, StateError> {
    let mut workers = Vec::new();
    for address in roster::addresses_of(view, user, None) {
        let all = view.user_workers(user, address, None, usize::MAX)?;
        let chosen = all.iter().filter(|seen| seen.is_placed || seen.name.is_some());
        workers.extend(chosen.map(|seen| {
            json!({
                "address": address,
                "worker": seen.worker.name,
                "group": seen.group_id,
                "private_name": seen.name,
            })
        }));
    }
    Ok(workers)
}
