//! Importing balances from another pool, in batches that the command line sends one by one.

use axum::extract::{DefaultBodyLimit, State};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use raftpool_ledger::IMPORTED_MAX;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ImportBalances, OpeningBalance};

use super::funds::check_in_wallet;
use super::import_types::{ImportLookup, ImportRequest, ImportWallet, OpeningBalances};
use crate::admin::body::{AdminResult, JsonBody, body_address, parse_body};
use crate::admin::changes::{Admin, Author, Peer};
use crate::admin::types::Changed;
use crate::dto::enums::ChangeKind;
use crate::dto::number::Decimal;
use crate::http::problem::{self, Problem};
use crate::paths;

/// Fits a full batch of the longest addresses.
const BODY_BYTES_MAX: usize = 1 << 20;

pub(crate) fn router() -> Router<Admin> {
    Router::new()
        .route(paths::IMPORT.path(), post(import))
        .route(paths::IMPORT_LOOKUP.path(), post(lookup))
        .route(paths::IMPORT_WALLET.path(), get(wallet))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
}

/// `POST /admin/v1/imports`
async fn import(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<ImportRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    check_count(request.balances.len())?;
    let balances = request.balances.iter().map(|balance| {
        Ok(OpeningBalance {
            miner: body_address(&admin, &balance.miner)?,
            amount_atomic: atomic(balance.amount_atomic)?,
            threshold_atomic: atomic(balance.threshold_atomic)?,
        })
    });
    let balances = balances.collect::<AdminResult<Vec<_>>>()?;
    let _turn = admin.turn().await?;
    if !request.is_undo && !request.is_forced {
        // A repeated batch needs no funds, because the ledger already owes its amounts.
        let miners = balances.iter().map(|balance| balance.miner.clone());
        let known = opening_balances(&admin, miners.collect()).await?;
        let new = balances.iter().zip(known.amounts_atomic);
        let new = new.filter(|(_, known)| known.is_none_or(|amount| amount.0 == 0));
        let new_atomic = new.fold(0, |sum: u64, (it, _)| sum.saturating_add(it.amount_atomic));
        if new_atomic > 0 {
            check_in_wallet(&admin, new_atomic).await?;
        }
    }
    let change = match request.is_undo {
        true => ChangeKind::ImportUndone,
        false => ChangeKind::BalancesImported,
    };
    let body = Body::ImportBalances(ImportBalances {
        balances,
        reason: request.reason,
        is_undo: request.is_undo,
    });
    admin.propose(&author, change, body).await
}

/// `POST /admin/v1/imports/lookup`
async fn lookup(
    State(admin): State<Admin>,
    body: JsonBody<ImportLookup>,
) -> AdminResult<Json<OpeningBalances>> {
    let ImportLookup { miners } = parse_body(body)?;
    check_count(miners.len())?;
    opening_balances(&admin, miners).await.map(Json)
}

/// `GET /admin/v1/imports/wallet`
async fn wallet(State(admin): State<Admin>) -> AdminResult<Json<ImportWallet>> {
    let unchecked = |error| {
        let detail = format!("cannot read the wallet: {error}; --force skips the wallet checks");
        Problem::new(problem::NOT_IN_WALLET, detail)
    };
    let surplus = admin.payouts.wallet_surplus_atomic().await;
    let surplus_atomic = u128::try_from(surplus.map_err(unchecked)?).unwrap_or(0);
    Ok(Json(ImportWallet {
        surplus_atomic: Decimal(surplus_atomic),
        history: admin.payouts.past_recipients().await.map_err(unchecked)?,
    }))
}

async fn opening_balances(admin: &Admin, miners: Vec<String>) -> AdminResult<OpeningBalances> {
    admin.catch_up().await?;
    let read = admin.reader.read(None, move |view| {
        let amounts = miners.iter().map(|miner| view.opening_balance(miner));
        let amounts = amounts.map(|amount| amount.map(|it| it.map(Decimal::from)));
        let settings = view.settings()?.unwrap_or_default();
        Ok(OpeningBalances {
            amounts_atomic: amounts.collect::<Result<_, _>>()?,
            pool_threshold_atomic: settings.payout_threshold_atomic.into(),
        })
    });
    Ok(read.await?.value)
}

fn check_count(count: usize) -> AdminResult<()> {
    if count <= IMPORTED_MAX {
        return Ok(());
    }
    let detail = format!("a request may name at most {IMPORTED_MAX} addresses, not {count}");
    Err(Problem::new(problem::BAD_BODY, detail))
}

fn atomic(amount: Decimal) -> AdminResult<u64> {
    let too_large = |_| Problem::new(problem::BAD_BODY, "an amount exceeds the supply");
    u64::try_from(amount.0).map_err(too_large)
}
