//! The `/admin/v1` router, and general handlers that read the ledger or propose a command.
//!
//! Membership handlers are in `members`, bans in `bans`, stray blocks in `strays`, and operator
//! decisions on payouts in `payouts`.

use axum::extract::{DefaultBodyLimit, OriginalUri, State};
use axum::http::Method;
use axum::routing::{get, post};
use axum::{Extension, Router};
use raftpool_ledger::SECURITY_VERSION;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{PausePayouts, ReleasePayout};

use super::body::{AdminResult, JsonBody, parse_body};
use super::changes::{Admin, Author, Peer};
use super::types::{Changed, PauseRequest, ReleaseRequest, Status};
use crate::audit::types::ChangeByHand;
use crate::bans::impose;
use crate::blocks::distribution;
use crate::cluster::types::ClusterStatus;
use crate::coins::Unserved;
use crate::coins::types::CoinList;
use crate::dto::PageBack;
use crate::dto::enums::ChangeKind;
use crate::finance::{funds, import};
use crate::http::parameters::{QueryParams, Rows, query_params};
use crate::http::problem::{self, Problem};
use crate::http::reading::At;
use crate::incentives::forecast;
use crate::input::shorten;
use crate::paths;
use crate::payouts::reconcile;
use crate::settings::admin::SettingsClient;

/// Maximum request body size. The largest valid body has two sets of settings with 200 addresses
/// each.
pub(crate) const BODY_BYTES_MAX: usize = 64 * 1024;

/// Maximum number of audit log entries scanned for one page of search results.
const CHANGES_SCANNED_MAX: usize = 5_000;

/// Returns one coin's router for the admin socket.
pub(crate) fn router(admin: Admin) -> Router {
    resources()
        .fallback(unknown_path)
        .method_not_allowed_fallback(method_not_allowed)
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .with_state(admin)
}

/// Returns the admin routes. Handlers read the caller from the [`Peer`] request extension and do
/// not check permissions.
pub(crate) fn resources() -> Router<Admin> {
    Router::new()
        .route(paths::COINS.path(), get(coins))
        .route(paths::STATUS.path(), get(status))
        .route(paths::CHANGES.path(), get(changes))
        .route(paths::PAUSE.path(), post(pause))
        .route(paths::RESUME.path(), post(resume))
        .route(paths::RELEASE.path(), post(release))
        .route(
            paths::SETTINGS.path(),
            get(crate::settings::admin::show).post(crate::settings::admin::change),
        )
        .route(paths::FORECAST.path(), post(forecast::forecast))
        .route(paths::EXPORT.path(), get(crate::ledger::admin::export_all))
        .route(paths::ACCOUNTS.path(), get(crate::ledger::admin::accounts))
        .route(paths::MOVE_FUNDS.path(), post(funds::move_funds))
        .route(paths::REVERSE_MOVE.path(), post(funds::reverse))
        .route(paths::MOVE_WALLET.path(), post(crate::finance::wallet::move_wallet))
        .route(paths::MINERS.path(), get(crate::miners::admin::search))
        .route(paths::TOP_MINERS.path(), get(crate::workers::admin::largest))
        .route(paths::MINER_WORKERS.path(), get(crate::workers::admin::list))
        .route(paths::BANS.path(), get(crate::bans::admin::list).post(impose::ban))
        .route(paths::LIFT_BAN.path(), post(crate::bans::admin::lift))
        .route(paths::STRAY_BLOCKS.path(), get(crate::blocks::admin::list))
        .route(paths::BLOCK_SIMULATION.path(), get(crate::ledger::admin::simulate_block))
        .route(paths::ACKNOWLEDGE_BLOCK.path(), post(crate::blocks::admin::acknowledge))
        .route(paths::CONFIRM_BLOCK.path(), post(crate::blocks::admin::confirm))
        .route(paths::DISCARD_BLOCK.path(), post(crate::blocks::admin::discard))
        .route(
            paths::DISTRIBUTION.path(),
            get(distribution::preview).post(distribution::distribute),
        )
        .route(paths::CLUSTER.path(), get(crate::cluster::admin::status))
        .route(paths::CHANGE_MEMBERS.path(), post(crate::cluster::admin::change))
        .merge(crate::cluster::drain_admin::router())
        .merge(crate::finance::admin::router())
        .merge(crate::branding::admin::router())
        .merge(import::router())
        .merge(crate::tokens::admin::router())
        .merge(crate::payouts::admin::router())
        .merge(crate::price::admin::router())
        .merge(crate::gateways::admin::router())
        .merge(crate::gateways::sales::router())
        .merge(reconcile::router())
        .merge(crate::backups::admin::router())
        .merge(crate::ledger::verify::router())
        .merge(crate::accounts::admin::router())
}

/// `GET /admin/v1/coins`
async fn coins(State(admin): State<Admin>, params: QueryParams) -> AdminResult<At<CoinList>> {
    admin.coins.list(&admin.reader, params.min_index).await
}

/// `GET /admin/v1/status`
async fn status(
    State(admin): State<Admin>,
    client: SettingsClient,
    params: QueryParams,
) -> AdminResult<At<Status>> {
    let source = admin.source().await;
    let nonce = admin.payouts.nonce();
    // Only the leader knows why a payout is stalled.
    let ClusterStatus { nodes, leader_id, .. } = admin.control.status().await;
    let leader = nodes.into_iter().find(|node| Some(node.id) == leader_id);
    admin
        .reader
        .read(params.min_index, move |view| {
            let mut status = Status::read(view, source, nonce, leader)?;
            client.omit_unsupported(&mut status.settings);
            for change in &mut status.changes {
                client.omit_unsupported(&mut change.settings);
            }
            Ok(status)
        })
        .await
}

query_params! {
    /// A page of changes.
    ChangesPage {
        /// Only those whose author, kind, subject and reason have all of these words.
        search: Option<String>,
        /// Go on before this row: what `next_before` said.
        before: Option<u64>,
        /// Most rows of the page.
        limit: Rows,
    }
}

/// `GET /admin/v1/changes?search=&before=&limit=`
///
/// Returns the audit log, newest first. A settings change includes the complete settings.
async fn changes(
    State(admin): State<Admin>,
    client: SettingsClient,
    params: QueryParams<ChangesPage>,
) -> AdminResult<At<PageBack<ChangeByHand>>> {
    let ChangesPage { search, before, limit } = params.params;
    let search = search.unwrap_or_default();
    admin
        .reader
        .read(params.min_index, move |view| {
            let read = |before, limit| view.audits(before, limit);
            // All rows of a command stay on the same page, because they share its log index.
            let page = PageBack::filtered(before, limit, CHANGES_SCANNED_MAX, read, |audit| {
                let mut rows = ChangeByHand::rows(view, audit)?;
                rows.retain(|row| row.matches_search(&search));
                for row in &mut rows {
                    client.omit_unsupported(&mut row.settings);
                }
                Ok((!rows.is_empty()).then_some(rows))
            })?;
            Ok(PageBack {
                items: page.items.into_iter().flatten().collect(),
                next_before: page.next_before,
            })
        })
        .await
}

/// `POST /admin/v1/payouts/pause`
async fn pause(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<PauseRequest>,
) -> AdminResult<Changed> {
    set_paused(&admin, peer, body, true).await
}

/// `POST /admin/v1/payouts/resume`
async fn resume(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<PauseRequest>,
) -> AdminResult<Changed> {
    set_paused(&admin, peer, body, false).await
}

async fn set_paused(
    admin: &Admin,
    peer: Peer,
    body: JsonBody<PauseRequest>,
    paused: bool,
) -> AdminResult<Changed> {
    let PauseRequest { author, reason } = parse_body(body)?;
    let author = Author::new(author, &reason, peer)?;
    let name = match paused {
        true => ChangeKind::PayoutsPaused,
        false => ChangeKind::PayoutsResumed,
    };
    let _turn = admin.turn().await?;
    let body = Body::PausePayouts(PausePayouts { paused, reason, ..PausePayouts::default() });
    admin.propose(&author, name, body).await
}

/// `POST /admin/v1/payouts/release`
async fn release(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<ReleaseRequest>,
) -> AdminResult<Changed> {
    let ReleaseRequest { author, reason, payout_id } = parse_body(body)?;
    let author = Author::new(author, &reason, peer)?;
    let _turn = admin.turn().await?;
    let payout_id = match payout_id {
        Some(id) => id,
        None => admin.open_payout_id().await?,
    };
    // Capture the term now, so that the ledger rejects the command if it is appended in another
    // term.
    let term = admin.cluster.leadership().term;
    let finalized = admin.reader.read(None, |view| view.finalized_version()).await?;
    let body = Body::ReleasePayout(ReleasePayout {
        is_manual: finalized.value.version >= SECURITY_VERSION,
        payout_id,
        reason,
        term,
    });
    let released = admin.propose(&author, ChangeKind::PayoutReleased, body).await?;
    Ok(Changed { payout_id: Some(payout_id), ..released })
}

/// Fallback for unknown paths.
async fn unknown_path(
    unserved: Option<Extension<Unserved>>,
    OriginalUri(uri): OriginalUri,
) -> Problem {
    if let Some(Extension(Unserved(problem))) = unserved {
        return problem;
    }
    let path = shorten(uri.path());
    let detail = format!("no endpoint at {path}; the admin API starts at /admin/v1/status");
    Problem::new(problem::UNKNOWN_PATH, detail)
}

/// Fallback for unsupported methods on a known path.
pub(crate) async fn method_not_allowed(method: Method, OriginalUri(uri): OriginalUri) -> Problem {
    let (method, path) = (shorten(method.as_str()), shorten(uri.path()));
    Problem::new(problem::WRONG_METHOD, format!("method {method} is not allowed for {path}"))
}
