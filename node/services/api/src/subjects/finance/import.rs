//! Importing balances from another pool, in batches that the command line sends one by one.

use std::sync::Arc;

use axum::Json;
use axum::extract::State;
use raftpool_ledger::IMPORTED_MAX;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ImportBalances, OpeningBalance};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::funds::check_in_wallet;
use crate::foundation::admin::{
    Admin, AdminResult, Author, Authored, Changed, body_address, change_requests,
};
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::dto::number::Decimal;
use crate::foundation::{JsonBody, Problem, parse_body, problem};
use crate::payouts::PayoutInspector;
use crate::payouts::admin_types::PastPayments;

/// Fits a full batch of the longest addresses.
pub(crate) const BODY_BYTES_MAX: usize = 1 << 20;

/// Request body of `POST /admin/v1/imports`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportRequest {
    pub author: String,
    /// Shown only to operators.
    pub reason: String,
    /// At most 1,000 balances.
    pub balances: Vec<ImportedBalance>,
    /// Reverse the opening balances of these addresses instead of importing them.
    #[serde(default)]
    pub is_undo: bool,
    /// Skip the check that the wallet covers the balances.
    #[serde(default)]
    pub is_forced: bool,
    /// The import that this batch belongs to. Once its last batch is applied, every batch returns
    /// the result of that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation: Option<ImportOperation>,
}

/// Identifies a whole import, whose batches depend on what earlier attempts have left to do.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportOperation {
    pub id: String,
    /// A digest of all rows and of the operator's decisions.
    pub digest: String,
    pub is_last_batch: bool,
}

/// A miner's unpaid balance at another pool.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportedBalance {
    /// The miner's address.
    pub miner: String,
    pub amount_atomic: Decimal,
    /// The miner's payout threshold, or 0 to use the pool's.
    pub threshold_atomic: Decimal,
}

/// Request body of `POST /admin/v1/imports/lookup`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportLookup {
    /// At most 1,000 canonical addresses.
    pub miners: Vec<String>,
}

/// Response of `POST /admin/v1/imports/lookup`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OpeningBalances {
    /// The previously imported amount of each requested address, in order; null if there is none.
    pub amounts_atomic: Vec<Option<Decimal>>,
    /// The pool's payout threshold. Lower thresholds are not imported.
    pub pool_threshold_atomic: Decimal,
}

/// Response of `GET /admin/v1/imports/wallet`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ImportWallet {
    /// Wallet balance in excess of the ledger's accounts; 0 if there is a shortfall.
    pub surplus_atomic: Decimal,
    #[serde(flatten)]
    pub history: PastPayments,
}

change_requests!(ImportRequest);

pub(crate) async fn import(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    Authored(author, request): Authored<ImportRequest>,
) -> AdminResult<Changed> {
    let kind =
        if request.is_undo { ChangeKind::ImportUndone } else { ChangeKind::BalancesImported };
    let whole = request.operation.clone();
    let is_last = whole.as_ref().is_some_and(|it| it.is_last_batch);
    let (id, digest) = whole.map(|it| (it.id, it.digest)).unzip();
    let values = json!(["import", digest, request.is_undo, request.reason]);
    let author = author.with_operation(&admin, id, &values)?;
    let step = author.of_step(is_last);
    admin.once(&author, kind, import_batch(&admin, &step, kind, &*payouts, request)).await
}

async fn import_batch(
    admin: &Admin,
    author: &Author,
    kind: ChangeKind,
    payouts: &dyn PayoutInspector,
    request: ImportRequest,
) -> AdminResult<Changed> {
    check_count(request.balances.len())?;
    let balances = request.balances.iter().map(|balance| {
        Ok(OpeningBalance {
            miner: body_address(admin, &balance.miner)?,
            amount_atomic: atomic(balance.amount_atomic)?,
            threshold_atomic: atomic(balance.threshold_atomic)?,
        })
    });
    let balances = balances.collect::<AdminResult<Vec<_>>>()?;
    let _lock = admin.lock_changes().await?;
    if !request.is_undo && !request.is_forced {
        // A repeated batch needs no funds, because the ledger already owes its amounts.
        let miners = balances.iter().map(|balance| balance.miner.clone());
        let known = opening_balances(admin, miners.collect()).await?;
        let new = balances.iter().zip(known.amounts_atomic);
        let new = new.filter(|(_, known)| known.is_none_or(|amount| amount.0 == 0));
        let new_atomic = new.fold(0, |sum: u64, (it, _)| sum.saturating_add(it.amount_atomic));
        if new_atomic > 0 {
            check_in_wallet(admin, author, payouts, new_atomic).await?;
        }
    }
    let body = Body::ImportBalances(ImportBalances {
        balances,
        reason: request.reason,
        is_undo: request.is_undo,
    });
    admin.propose(author, kind, body).await
}

pub(crate) async fn lookup(
    admin: Admin,
    body: JsonBody<ImportLookup>,
) -> AdminResult<Json<OpeningBalances>> {
    let ImportLookup { miners } = parse_body(body)?;
    check_count(miners.len())?;
    opening_balances(&admin, miners).await.map(Json)
}

pub(crate) async fn wallet(
    State(payouts): State<Arc<dyn PayoutInspector>>,
) -> AdminResult<Json<ImportWallet>> {
    let unchecked = |error| {
        let detail = format!("cannot read the wallet: {error}; --force skips the wallet checks");
        Problem::new(problem::NOT_IN_WALLET, detail)
    };
    let surplus = payouts.wallet_surplus_atomic().await;
    let surplus_atomic = u128::try_from(surplus.map_err(unchecked)?).unwrap_or(0);
    Ok(Json(ImportWallet {
        surplus_atomic: Decimal(surplus_atomic),
        history: payouts.past_recipients().await.map_err(unchecked)?,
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
