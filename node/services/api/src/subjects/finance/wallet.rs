//! Moves a coin to another wallet. This redirects all future rewards, so the panel never exposes it
//! (guarantee P13).

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{HoldAddress, MoveWallet, StopKind};
use raftpool_ledger::view::Hold;
use raftpool_ledger::{Rule, compose};
use serde::{Deserialize, Serialize};

use crate::foundation::admin::{Admin, AdminResult, Authored, Changed, change_requests};
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::{At, Problem, problem};
use crate::payouts::PayoutInspector;

/// A stolen or lost wallet must not delay the move for long.
const WALLET_TIMEOUT: Duration = Duration::from_secs(10);

/// Response of `GET /admin/v1/wallet/left-behind`.
#[derive(Debug, Serialize, Deserialize)]
pub struct LeftBehind {
    /// Address of the current wallet.
    pub address: String,
    /// The pool's funds that are still in it; null if it cannot be read.
    pub funds_atomic: Option<Decimal>,
    /// The funds that the ledger expects in it.
    pub expected_atomic: Decimal,
    pub maturing_blocks: Vec<MaturingBlock>,
}

/// A block whose reward goes to the current wallet.
#[derive(Debug, Serialize, Deserialize)]
pub struct MaturingBlock {
    pub hash: String,
    pub height: u64,
    /// 0 if unknown.
    pub expected_atomic: Decimal,
}

/// Request body for `POST /admin/v1/wallet/move`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MoveWalletRequest {
    pub author: String,
    pub reason: String,
    /// The network, as in the configuration.
    pub network: String,
    /// Address of the new wallet.
    pub address: String,
}

change_requests!(MoveWalletRequest);

pub(crate) async fn left_behind(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
) -> AdminResult<At<LeftBehind>> {
    let surplus = tokio::time::timeout(WALLET_TIMEOUT, payouts.wallet_surplus_atomic()).await;
    let surplus_atomic = surplus.ok().and_then(Result::ok);
    let read = admin.reader.read(None, move |view| {
        let expected_atomic = view.accounts()?.expected_in_wallet_atomic();
        let amount = |atomic: i128| Decimal(atomic.try_into().unwrap_or(0));
        let blocks = view.blocks_maturing()?.into_iter().map(|block| MaturingBlock {
            hash: hex::encode(block.hash),
            height: block.height,
            expected_atomic: block.expected_atomic.into(),
        });
        Ok(LeftBehind {
            address: view.settings()?.unwrap_or_default().pool_address,
            funds_atomic: surplus_atomic.map(|it| amount(expected_atomic.saturating_add(it))),
            expected_atomic: amount(expected_atomic),
            maturing_blocks: blocks.collect(),
        })
    });
    read.await
}

pub(crate) async fn move_wallet(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    Authored(author, request): Authored<MoveWalletRequest>,
) -> AdminResult<Changed> {
    let parsed = admin.issuer.pool_address(&request.network, &request.address);
    let (network, pool_address) =
        parsed.map_err(|detail| Problem::new(problem::BAD_BODY, detail))?;
    let _lock = admin.lock_changes().await?;
    admin.catch_up().await?;
    let abandoned = admin.reader.read(None, |view| view.executable_abandoned_ids());
    // A coin with the wrong network has no usable daemon, and must be correctable without one.
    let defunct = if abandoned.await?.value.is_empty() {
        Ok(Vec::new())
    } else {
        payouts.defunct_payout_ids().await
    };
    let defunct_payout_ids = defunct.map_err(|error| {
        let detail = format!("cannot check the abandoned payouts: {error}; nothing has changed");
        Problem::new(problem::MAY_EXECUTE, detail)
    })?;
    let body = Body::MoveWallet(MoveWallet {
        network,
        pool_address,
        defunct_payout_ids,
        reason: request.reason,
    });
    let has_kinds = admin.reader.read(None, |view| view.has_rule(Rule::NamedStops)).await?.value;
    let kind = if has_kinds { StopKind::WalletMove } else { StopKind::Operator };
    // The holds come first, so that an interruption cannot leave the former wallet payable.
    for miner in addresses_to_hold(&admin, &*payouts, &body).await? {
        let reason = Hold::FORMER_WALLET_REASON.into();
        let hold = HoldAddress { miner, is_held: true, reason, kind: kind.into(), hold_id: 0 };
        admin.propose(&author, ChangeKind::AddressHeld, Body::HoldAddress(hold)).await?;
    }
    admin.propose(&author, ChangeKind::SettingsChanged, body).await
}

/// Returns the current wallet's addresses that have mined, unless the move will have no effect.
async fn addresses_to_hold(
    admin: &Admin,
    payouts: &dyn PayoutInspector,
    body: &Body,
) -> AdminResult<Vec<String>> {
    let command = compose("preview", admin.now_ms(), body.clone());
    let is_needed = admin.reader.read(None, move |view| {
        let before = view.settings()?;
        let after = view.preview(&command, |view| view.settings())?;
        Ok(view.totals()?.miners > 0 && after.is_ok_and(|after| after != before))
    });
    if !is_needed.await?.value {
        return Ok(Vec::new());
    }
    // The payout service still excludes every form that it can recognize without the wallet.
    Ok(payouts.own_addresses().await.unwrap_or_else(|error| {
        tracing::warn!(error, "cannot recognize all addresses of the pool's wallet");
        Vec::new()
    }))
}
