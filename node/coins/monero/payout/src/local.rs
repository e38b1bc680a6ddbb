//! This node's wallet. It is forced to spend a payout's inputs by freezing all other outputs.
//!
//! Nothing relies on leftover frozen flags: they are reset before each build, and balances include
//! frozen outputs. A wallet that crashes or hangs during a build therefore needs no cleanup.

use std::sync::Arc;

use raftpool_coin_traits::payout::WalletError;
use raftpool_monero_chain::wallet::{Output, Payee, SignedTransaction, TransferKind, code};
use raftpool_monero_chain::{ChainError, Wallet};
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::errors::wallet_error;
use crate::link::{BuildOrder, BuiltTransaction, Call};
use crate::rules::own_transfers_atomic;

/// A pool wallet used only by this process. Clones share the lock that serializes builds.
#[derive(Debug, Clone)]
pub struct LocalWallet {
    client: Wallet,
    build_lock: Arc<Mutex<()>>,
}

impl LocalWallet {
    /// Call only once per wallet, so that all users share one lock.
    pub fn new(client: Wallet) -> Self {
        let build_lock = Arc::default();
        Self { client, build_lock }
    }

    pub(crate) fn name(&self) -> String {
        format!("wallet {}", self.client.name())
    }

    pub(crate) async fn execute(&self, call: Call) -> Result<Value, WalletError> {
        let client = &self.client;
        let result = match call {
            // Every use of a wallet begins with this call, so a wallet that cannot sign is never
            // selected.
            Call::Address => {
                client.check_can_sign().await.map_err(wallet_error)?;
                client.address().await.map(|it| json!(it.as_str()))
            }
            Call::ViewKey => client.view_key().await.map(|key| json!(key)),
            Call::Height => client.tip_height().await.map(|height| json!(height)),
            Call::Outputs => client.unspent_outputs().await.map(|all| json!(all)),
            Call::Refresh => match client.refresh().await {
                // The codes do not distinguish an unreachable daemon from an incompatible one.
                Err(error) if error.code().is_some_and(|it| it != code::NOT_OPEN) => {
                    Ok(json!(false))
                }
                result => result.map(|()| json!(true)),
            },
            Call::Reconnect => client.refresh().await.map(|()| Value::Null),
            Call::Spends(from) => client.transfers(from..=u64::MAX).await.map(|mut all| {
                all.retain(|transfer| transfer.kind == TransferKind::Out);
                json!(all)
            }),
            Call::Transfers(at) => client.transfers(at..=at).await.map(|all| json!(all)),
            Call::Thaw => return self.build_and_thaw(None).await,
            Call::Build(order) => return self.build_and_thaw(Some(order)).await,
            Call::Probe(order) => {
                return self.build_and_thaw(Some(order)).await.map(|_| Value::Null);
            }
        };
        result.map_err(wallet_error)
    }

    /// Builds the order, if any, and thaws all outputs, holding the build lock. Runs in a spawned
    /// task so that it completes even if the caller is cancelled.
    async fn build_and_thaw(&self, order: Option<BuildOrder>) -> Result<Value, WalletError> {
        let lock = self.build_lock.clone().lock_owned().await;
        let client = self.client.clone();
        let task = tokio::spawn(async move {
            let _lock = lock;
            let Some(order) = order else {
                let thawed = thaw(&client).await;
                return thawed.map(|()| Value::Null).map_err(wallet_error);
            };
            let built = build(&client, &order).await;
            if let Err(error) = thaw(&client).await {
                tracing::warn!(%error, "cannot thaw the wallet's outputs; the next payout will");
            }
            built.map(|built| json!(built))
        });
        let result = task.await;
        result.map_err(|error| WalletError::other(error.to_string()))?
    }
}

async fn thaw(client: &Wallet) -> Result<(), ChainError> {
    for output in client.unspent_outputs().await? {
        if output.is_frozen {
            client.thaw(output.key_image).await?;
        }
    }
    Ok(())
}

async fn build(client: &Wallet, order: &BuildOrder) -> Result<BuiltTransaction, WalletError> {
    let payees = order.payees(client.network())?;
    let outputs = client.unspent_outputs().await.map_err(wallet_error)?;
    for input in &order.inputs {
        let is_usable = |output: &Output| output.key_image == *input && output.is_unlocked;
        if !outputs.iter().any(is_usable) {
            return Err(WalletError::other(format!(
                "the wallet has no spendable output with the key image {input}"
            )));
        }
    }
    let signed = sign(client, order, &payees, &outputs).await;
    let transaction = signed.map_err(wallet_error)?;
    Ok(BuiltTransaction {
        id: transaction.id,
        blob: hex::encode(transaction.blob),
        key: hex::encode(transaction.key),
        height: client.tip_height().await.map_err(wallet_error)?,
    })
}

async fn sign(
    client: &Wallet,
    order: &BuildOrder,
    payees: &[Payee],
    outputs: &[Output],
) -> Result<SignedTransaction, ChainError> {
    for output in outputs {
        match (order.inputs.contains(&output.key_image), output.is_frozen) {
            (true, true) => client.thaw(output.key_image).await?,
            (false, false) => client.freeze(output.key_image).await?,
            _ => {}
        }
    }
    let own = own_transfers_atomic(order, outputs);
    if own.is_empty() {
        return client.build_transaction(payees, order.priority).await;
    }
    let address = client.address().await?;
    let mut all = payees.to_vec();
    for amount_atomic in own {
        all.push(Payee { address: address.clone(), amount_atomic });
    }
    let larger = match client.build_transaction(&all, order.priority).await {
        Ok(built) if built.fee_atomic <= order.fee_budget_atomic => return Ok(built),
        Err(error) if error.code().is_none() => return Err(error),
        larger => larger,
    };
    // The extra outputs were too expensive. If one is needed to spend the anchor, the payout is
    // replanned.
    let plain = client.build_transaction(payees, order.priority).await?;
    match order.inputs.first() {
        Some(anchor) if !plain.key_images.contains(anchor) => larger,
        _ => Ok(plain),
    }
}
