//! The panel's router, and the handlers that the admin socket does not have.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::rejection::PathRejection;
use axum::extract::{DefaultBodyLimit, OriginalUri, Path, State};
use axum::http::{HeaderMap, Method, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use axum::{Extension, Json, Router, middleware};
use raftpool_alarms::Alert;
use raftpool_health::{mark_recovery, update_pause};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::sales::WHOLE_CURRENCIES;
use raftpool_ledger::users::has_second_factor;
use raftpool_ledger::view::LedgerView;

use super::{Runbooks, permissions};
use crate::accounts::admin_types::{Operator, Runbook};
use crate::accounts::{self, Caller};
use crate::cluster::types::ClusterStatus;
use crate::foundation::admin::Admin;
use crate::foundation::endpoint;
use crate::foundation::parameters::QueryParams;
use crate::foundation::problem::{self, Problem};
use crate::foundation::reading::At;
use crate::health::PoolHealth;
use crate::server::admin;
use crate::server::admin::access::Effect;
use crate::server::admin::endpoints::ENDPOINTS;
use crate::server::coin_routing::split_page;
use crate::server::{endpoints, paths};
use crate::site::{self, Site};

/// Path prefix of the panel's pages.
const PAGES: &str = "/panel";

/// Whether the node's configuration has `public.contact_url`.
#[derive(Clone, Copy)]
pub(crate) struct HasContactUrl(pub(super) bool);

/// Returns the routes for the admin API, login and the pages.
pub(super) fn router(
    admin: Admin,
    site: Arc<Site>,
    runbooks: Arc<Runbooks>,
    contact: HasContactUrl,
) -> Router {
    endpoint::router(ENDPOINTS.iter())
        .route_layer(middleware::from_fn(permissions::authorize))
        .route_layer(Extension(runbooks))
        .route_layer(Extension(contact))
        .merge(endpoints::login_router())
        .merge(accounts::invitee::router::<Admin>())
        .fallback(move |method, OriginalUri(uri): OriginalUri, headers| {
            page(site, method, uri, headers)
        })
        .method_not_allowed_fallback(admin::method_not_allowed)
        .layer(DefaultBodyLimit::max(admin::BODY_BYTES_MAX))
        .with_state(admin)
}

pub(crate) async fn operator(
    State(admin): State<Admin>,
    Extension(caller): Extension<Arc<Caller>>,
    Extension(HasContactUrl(has_contact_url)): Extension<HasContactUrl>,
) -> Result<Json<Operator>, Problem> {
    let role = caller.record.role();
    let read = admin.reader.read(None, |view| {
        let needs_factor =
            view.operators_need_second_factor(&view.settings()?.unwrap_or_default())?;
        let branding = view.in_coin(CoinId::DEFAULT, |view| view.branding())?;
        let created_at_ms = view.in_coin(CoinId::DEFAULT, |view| view.created_at_ms())?;
        Ok((view.is_price_set_in_panel()?, needs_factor, !branding.links.is_empty(), created_at_ms))
    });
    let (has_price, needs_factor, has_links, pool_created_at_ms) = read.await?.value;
    let mut allowed: Vec<_> = permissions::permissions()
        .filter(|(_, permission)| permission.effect != Effect::Read && permission.role <= role)
        .filter(|(path, _)| has_price || *path != paths::CHANGE_PRICE.path())
        .collect();
    allowed.sort_by_key(|(_, permission)| permission.role);
    let (has_factor, now_ms) = (has_second_factor(&caller.record), admin.now_ms());
    let counts_from_ms = caller.record.factor_counts_from_ms;
    let is_blocked = needs_factor && (!has_factor || now_ms < counts_from_ms);
    let blocked = allowed.iter().filter(|(_, it)| is_blocked && it.effect == Effect::Change);
    let blocked = Vec::from_iter(blocked.map(|(path, _)| (*path).to_owned()));
    let accounts = admin.accounts.as_ref();
    Ok(Json(Operator {
        name: caller.name.clone(),
        role: role.into(),
        has_second_factor: has_factor,
        second_factor_counts_from_ms: (has_factor && !blocked.is_empty()).then_some(counts_from_ms),
        blocked_by_second_factor: blocked,
        has_contact: has_contact_url || has_links,
        may_post: allowed.into_iter().map(|(path, _)| path.to_owned()).collect(),
        setting_fields: crate::settings::types::fields(&admin.coins.get(admin.coin_id)?.params),
        whole_currencies: WHOLE_CURRENCIES.to_vec(),
        site_url: accounts.and_then(|it| it.site_url()).map(str::to_owned),
        pool_created_at_ms,
        now_ms,
    }))
}

pub(crate) async fn health(
    State(admin): State<Admin>,
    query: QueryParams,
) -> Result<At<PoolHealth>, Problem> {
    // The status may be a second old, and an operator who has just paused payouts expects to see
    // the pause.
    let pauses = admin.reader.read(query.min_index, pauses).await?;
    let amend = |coin: CoinId, status: &mut ClusterStatus| {
        let (paused, awaits_recovery) = pauses.value.get(&coin).cloned().unzip();
        update_pause(status, paused.as_deref());
        if awaits_recovery == Some(true) {
            mark_recovery(status);
        }
    };
    let cluster = admin.status_of_all_coins(amend).await;
    let coin = admin.coins.get(admin.coin_id)?;
    Ok(pauses.map(|_| PoolHealth::new(cluster, &coin.name)))
}

/// Returns the pause reason of each coin whose payouts are paused, and whether it awaits recovery.
fn pauses(view: &LedgerView<'_>) -> Result<BTreeMap<CoinId, (String, bool)>, StateError> {
    let mut reasons = BTreeMap::new();
    for coin in view.coins()? {
        if let Some(reason) = view.in_coin(coin.params.id, |view| view.payouts_paused())? {
            let awaits_recovery = view.in_coin(coin.params.id, |view| view.awaits_recovery())?;
            reasons.insert(coin.params.id, (reason, awaits_recovery));
        }
    }
    Ok(reasons)
}

pub(crate) async fn runbook(
    Extension(runbooks): Extension<Arc<Runbooks>>,
    name: Result<Path<String>, PathRejection>,
) -> Result<Json<Runbook>, Problem> {
    let alert =
        name.ok().and_then(|Path(name)| Alert::detected_by_nodes().find(|it| it.name() == name));
    let text = alert.and_then(|alert| runbooks.get(alert.name()).copied());
    let text = text.ok_or_else(|| Problem::new(problem::UNKNOWN_PATH, "runbook not found"))?;
    Ok(Json(Runbook { markdown: text.into() }))
}

/// Serves the dashboard. Public pages redirect to the panel, because most of their API is not served
/// here.
async fn page(site: Arc<Site>, method: Method, uri: Uri, headers: HeaderMap) -> Response {
    let (start, rest) = match split_page(uri.path()) {
        Some((coin, rest)) => (paths::for_coin(PAGES, coin), rest),
        None => (PAGES.to_owned(), uri.path()),
    };
    if method.is_safe() && site::is_page(&uri) && !rest.starts_with(PAGES) {
        return Redirect::to(&start).into_response();
    }
    site.respond(&method, uri, &headers, &[], None).await
}
