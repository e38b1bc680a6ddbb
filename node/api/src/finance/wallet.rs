//! Moves a coin to another wallet. This redirects all future rewards, so the panel never exposes it
//! (guarantee P13).

use axum::extract::State;
use raftpool_ledger::command::MoveWallet;
use raftpool_ledger::command::command::Body;

use crate::admin::body::{AdminResult, Authored};
use crate::admin::changes::Admin;
use crate::admin::types::{Changed, MoveWalletRequest};
use crate::dto::enums::ChangeKind;
use crate::http::problem::{self, Problem};

pub(crate) async fn move_wallet(
    State(admin): State<Admin>,
    Authored(author, request): Authored<MoveWalletRequest>,
) -> AdminResult<Changed> {
    let parsed = admin.issuer.pool_address(&request.network, &request.address);
    let (network, pool_address) =
        parsed.map_err(|detail| Problem::new(problem::BAD_BODY, detail))?;
    let _lock = admin.lock_changes().await?;
    admin.catch_up().await?;
    let abandoned = admin.reader.read(None, |view| view.executable_abandoned_ids());
    // A coin with the wrong network has no usable daemon, and must be correctable without one.
    let defunct = match abandoned.await?.value.is_empty() {
        true => Ok(Vec::new()),
        false => admin.payouts.defunct_payout_ids().await,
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
    admin.propose(&author, ChangeKind::SettingsChanged, body).await
}
