//! Handlers that read groups and workers. Read-only links may use all of them.
//!
//! These reads are large, so they do not use the read permits that logins wait for.

use axum::extract::State;
use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view::{LedgerView, User};

use super::given::OfGroup;
use super::listing::WorkersWanted;
use super::roster::{Roster, UNGROUPED};
use super::series::Part;
use crate::accounts::Caller;
use crate::app::App;
use crate::dto::Page;
use crate::dto::group::{AccountWorker, GroupEarnings, GroupSeries, Groups};
use crate::parameters::places::Named;
use crate::parameters::shared::Stretch;
use crate::parameters::{Address, Asked, takes};
use crate::private::not_kept;
use crate::problem::Problem;
use crate::reading::At;
use crate::typed::trimmed;

takes! {
    /// Which workers are added up.
    Within {
        /// Include only workers of this address.
        address: Option<Address>,
    }
}

takes! {
    /// A stretch of a group's series.
    GroupsStretch {
        /// Include only workers of this address.
        address: Option<Address>,
        ..stretch: Stretch
    }
}

/// Lists the account's groups with their statistics.
#[utoipa::path(
    get,
    path = "/api/v1/account/groups",
    tag = "groups",
    params(Within),
    responses((status = 200, description = "Data as of the returned log index", body = At<Groups>)),
    security(("account" = []))
)]
pub(super) async fn groups(
    State(app): State<App>,
    asked: Asked<Within>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (only, now_ms) = (asked.by.address, app.clock.now_ms());
    let offline = app.offline_after();
    check_followed(&caller, only.as_deref())?;
    let found = app.reader.read(asked.min_index, move |view| {
        let user = view.user(caller.user)?.unwrap_or_default();
        Groups::read(view, &user, only.as_deref(), now_ms, offline)
    });
    Ok(not_kept(found.await?))
}

/// Returns a group's work as a time series.
#[utoipa::path(
    get,
    path = "/api/v1/account/groups/{id}/series",
    tag = "groups",
    params(OfGroup, GroupsStretch),
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<GroupSeries>
    )),
    security(("account" = []))
)]
pub(super) async fn group_series(
    State(app): State<App>,
    Named(group): Named<OfGroup>,
    asked: Asked<GroupsStretch>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (only, query) = (asked.by.address, asked.by.stretch.query());
    check_followed(&caller, only.as_deref())?;
    let found = app.downloads.read(asked.min_index, move |view| {
        about_group(view, caller.user, group, |user| {
            let roster = Roster::read(view, user, only.as_deref())?;
            GroupSeries::read(view, &Part::all(&roster, group), roster.is_complete, query)
        })
    });
    Ok(not_kept(found.await?.or_not_found(|| unknown_group(group))?))
}

/// Returns a group's earnings for today and the previous 7 days.
#[utoipa::path(
    get,
    path = "/api/v1/account/groups/{id}/earnings",
    tag = "groups",
    params(OfGroup, Within),
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<GroupEarnings>
    )),
    security(("account" = []))
)]
pub(super) async fn group_earnings(
    State(app): State<App>,
    Named(group): Named<OfGroup>,
    asked: Asked<Within>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (only, now_ms) = (asked.by.address, app.clock.now_ms());
    check_followed(&caller, only.as_deref())?;
    let found = app.downloads.read(asked.min_index, move |view| {
        about_group(view, caller.user, group, |user| {
            let roster = Roster::read(view, user, only.as_deref())?;
            GroupEarnings::read(view, &Part::all(&roster, group), roster.is_complete, now_ms)
        })
    });
    Ok(not_kept(found.await?.or_not_found(|| unknown_group(group))?))
}

/// Lists the workers of the account's addresses, ordered by address and name.
///
/// A page may be short or empty even when more pages follow.
#[utoipa::path(
    get,
    path = "/api/v1/account/workers",
    tag = "groups",
    params(WorkersWanted),
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<Page<AccountWorker>>
    )),
    security(("account" = []))
)]
pub(super) async fn account_workers(
    State(app): State<App>,
    asked: Asked<WorkersWanted>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (wanted, now_ms, offline) = (asked.by, app.clock.now_ms(), app.offline_after());
    check_followed(&caller, wanted.address.as_deref())?;
    let group = wanted.group.unwrap_or(UNGROUPED);
    let found = app.reader.read(asked.min_index, move |view| {
        about_group(view, caller.user, group, |user| wanted.find(view, user, now_ms, offline))
    });
    Ok(not_kept(found.await?.or_not_found(|| unknown_group(group))?))
}

pub(super) fn unknown_group(group: u64) -> String {
    format!("the account has no group {group}")
}

/// Runs `query`, or returns `None` if the account has no such group.
fn about_group<T>(
    view: &LedgerView<'_>,
    user: u64,
    group: u64,
    query: impl FnOnce(&User) -> Result<T, StateError>,
) -> Result<Option<T>, StateError> {
    let is_known = group == UNGROUPED || view.groups(user)?.iter().any(|known| known.id == group);
    let user = view.user(user)?.filter(|_| is_known);
    user.as_ref().map(query).transpose()
}

fn check_followed(caller: &Caller, address: Option<&str>) -> Result<(), Problem> {
    let mut followed = addresses_in(&caller.record, caller.coin);
    let is_followed = |address: &str| followed.any(|it| it.miner.eq_ignore_ascii_case(address));
    match address.map(trimmed).is_none_or(is_followed) {
        true => Ok(()),
        false => Err(Problem::parameter("address", "the account does not track this address")),
    }
}
