//! Handlers that read groups and workers. Read-only links may use all of them.
//!
//! These reads are large, so they do not use the read permits that logins wait for.

use axum::response::Response;
use raftpool_base::time::DAY_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view::{LedgerView, User};

use super::earnings;
use super::listing::WorkersParams;
use super::params::OfGroup;
use super::series::GroupSlice;
use super::types::{GroupEarnings, GroupSeries, Groups};
use super::worker_list::{UNGROUPED, WorkerList};
use crate::auth::Caller;
use crate::foundation::input::trimmed;
use crate::foundation::{
    Address, App, PathParams, Problem, QueryParams, SeriesRange, query_params, uncached,
};

query_params! {
    /// Limits the totals to the workers of one address.
    AddressFilter {
        /// Include only workers of this address.
        address: Option<Address>,
    }
}

query_params! {
    /// The address and time range of a group's series.
    GroupSeriesParams {
        /// Include only workers of this address.
        address: Option<Address>,
        ..range: SeriesRange
    }
}

pub(crate) async fn groups(
    app: App,
    params: QueryParams<AddressFilter>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (only_address, now_ms) = (params.params.address, app.clock.now_ms());
    let offline = app.offline_after();
    check_tracked(&caller, only_address.as_deref())?;
    let found = app.reader.read(params.min_index, move |view| {
        let user = view.user(caller.user)?.unwrap_or_default();
        Groups::read(view, &user, only_address.as_deref(), now_ms, offline)
    });
    Ok(uncached(found.await?))
}

pub(crate) async fn group_series(
    app: App,
    PathParams(group): PathParams<OfGroup>,
    params: QueryParams<GroupSeriesParams>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (only_address, query) = (params.params.address, params.params.range.query());
    check_tracked(&caller, only_address.as_deref())?;
    let found = app.downloads.read(params.min_index, move |view| {
        query_if_group_exists(view, caller.user, group, |user| {
            let since_ms =
                query.since_ms.max(query.step.oldest_at(view.time_ms()?) * query.step.length_ms());
            let worker_list =
                WorkerList::read(view, user, only_address.as_deref(), Some(since_ms))?;
            GroupSeries::read(
                view,
                &GroupSlice::all(&worker_list, group),
                worker_list.is_complete,
                query,
            )
        })
    });
    Ok(uncached(found.await?.or_not_found(|| unknown_group(group))?))
}

pub(crate) async fn group_earnings(
    app: App,
    PathParams(group): PathParams<OfGroup>,
    params: QueryParams<AddressFilter>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (only_address, now_ms) = (params.params.address, app.clock.now_ms());
    check_tracked(&caller, only_address.as_deref())?;
    let found = app.downloads.read(params.min_index, move |view| {
        query_if_group_exists(view, caller.user, group, |user| {
            let since_ms = now_ms.saturating_sub((earnings::DAYS + 1) * DAY_MS);
            let worker_list =
                WorkerList::read(view, user, only_address.as_deref(), Some(since_ms))?;
            GroupEarnings::read(
                view,
                &GroupSlice::all(&worker_list, group),
                worker_list.is_complete,
                now_ms,
            )
        })
    });
    Ok(uncached(found.await?.or_not_found(|| unknown_group(group))?))
}

pub(crate) async fn account_workers(
    app: App,
    params: QueryParams<WorkersParams>,
    caller: Caller,
) -> Result<Response, Problem> {
    let (filter, now_ms, offline) = (params.params, app.clock.now_ms(), app.offline_after());
    check_tracked(&caller, filter.address.as_deref())?;
    let group = filter.group.unwrap_or(UNGROUPED);
    let found = app.reader.read(params.min_index, move |view| {
        query_if_group_exists(view, caller.user, group, |user| {
            filter.find(view, user, now_ms, offline)
        })
    });
    Ok(uncached(found.await?.or_not_found(|| unknown_group(group))?))
}

pub(super) fn unknown_group(group: u64) -> String {
    format!("the account has no group {group}")
}

/// Runs `query`, or returns `None` if the account has no such group.
fn query_if_group_exists<T>(
    view: &LedgerView<'_>,
    user: u64,
    group: u64,
    query: impl FnOnce(&User) -> Result<T, StateError>,
) -> Result<Option<T>, StateError> {
    let is_known = group == UNGROUPED || view.groups(user)?.iter().any(|known| known.id == group);
    let user = view.user(user)?.filter(|_| is_known);
    user.as_ref().map(query).transpose()
}

fn check_tracked(caller: &Caller, address: Option<&str>) -> Result<(), Problem> {
    let mut tracked = addresses_in(&caller.record, caller.coin);
    let is_tracked = |address: &str| tracked.any(|it| it.miner.eq_ignore_ascii_case(address));
    if address.map(trimmed).is_none_or(is_tracked) {
        Ok(())
    } else {
        Err(Problem::parameter("address", "the account does not track this address"))
    }
}
