//! This node's wallet. It is forced to spend a payout's inputs by freezing all other outputs.
//!
//! Each flag takes a call, so all but the largest outputs stay frozen between builds. Nothing else
//! relies on the flags: a build corrects them first, and balances include frozen outputs. A wallet
//! that crashes or hangs during a build therefore needs no cleanup.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use raftpool_coin_traits::payout::{DailyLimit, SigningRecord, WalletError};
use raftpool_monero_chain::daemon::KeyImageStatus;
use raftpool_monero_chain::wallet::{Output, Payee, SignedTransaction, code};
use raftpool_monero_chain::{ChainError, Daemon, DaemonSet, KeyImage, Wallet};
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::errors::{unavailable, wallet_error};
use crate::key_images::KeyImageCache;
use crate::limit::{Limiter, Release};
use crate::link::{BuildOrder, BuiltTransaction, Call};
use crate::rules::own_transfers_atomic;
use crate::unspent::UnspentOutputs;

/// Number of outputs that are thawed between builds. A wallet with no more shows its whole balance.
pub(crate) const THAWED_OUTPUTS: usize = 16;
/// Maximum number of flags that a build changes first, so that it is not taken for one that hangs
/// on a payee. It leaves room for the inputs of two payouts, and for new outputs.
const BUILD_FLAGS_MAX: usize = 300;

/// A pool wallet used only by this process. Clones share their state.
#[derive(Clone)]
pub struct LocalWallet {
    client: Wallet,
    daemons: DaemonSet,
    key_images: Arc<KeyImageCache>,
    unspent: Arc<Mutex<UnspentOutputs>>,
    build_lock: Arc<Mutex<()>>,
    limiter: Option<Arc<Limiter>>,
}

/// What becomes of a transaction.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// It may leave this node, and so counts against the daily limit.
    Payout,
    /// It is discarded. It must not fail for the limit, or its payee would be blamed.
    Probe,
}

impl LocalWallet {
    /// Call only once per wallet, so that all users share the lock that serializes builds. The
    /// caller must keep polling `daemons`.
    pub fn new(client: Wallet, daemons: DaemonSet) -> Self {
        let key_images = Arc::<KeyImageCache>::default();
        let unspent = UnspentOutputs::new(client.clone(), daemons.clone(), key_images.clone());
        let unspent = Arc::new(Mutex::new(unspent));
        Self { client, daemons, key_images, unspent, build_lock: Arc::default(), limiter: None }
    }

    /// Releases no transaction beyond `limit`, if there is one. Call before cloning.
    #[must_use]
    pub fn with_limit(self, limit: Option<DailyLimit>, record: Arc<dyn SigningRecord>) -> Self {
        let (client, daemons) = (self.client.clone(), self.daemons.clone());
        let limiter = limit.map(|limit| Arc::new(Limiter { client, daemons, limit, record }));
        Self { limiter, ..self }
    }

    pub(crate) fn key_images(&self) -> Arc<KeyImageCache> {
        self.key_images.clone()
    }

    /// Returns the client unless a transaction is being built. A build never waits for its user.
    pub(crate) fn idle_client(&self) -> Option<&Wallet> {
        self.build_lock.try_lock().is_ok().then_some(&self.client)
    }

    /// Thaws the `count` largest outputs and freezes all others, as long as `is_wanted`. Builds
    /// take their turn between any two changes.
    pub(crate) async fn thaw_only_largest(
        &self,
        count: usize,
        is_wanted: impl Fn() -> bool,
    ) -> Result<(), ChainError> {
        let listed = self.listed().await?;
        for (key_image, is_frozen) in flag_changes(&listed, &largest(&listed, count)) {
            let _lock = self.build_lock.lock().await;
            if !is_wanted() {
                break;
            }
            self.set_frozen(key_image, is_frozen).await?;
        }
        Ok(())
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
            Call::Outputs => return self.outputs().await.map(|all| json!(all)),
            Call::Refresh => match client.refresh().await {
                // The codes do not distinguish an unreachable daemon from an incompatible one.
                Err(error) if error.code().is_some_and(|it| it != code::NOT_OPEN) => {
                    Ok(json!(false))
                }
                result => result.map(|()| json!(true)),
            },
            Call::Reconnect => client.refresh().await.map(|()| Value::Null),
            Call::Spends(from) => client.outgoing_history(from).await.map(|all| json!(all)),
            Call::Transfers(at) => client.transfers(at..=at).await.map(|all| json!(all)),
            Call::Allowance(anchor) => match &self.limiter {
                Some(limiter) => return limiter.allowance(anchor).await.map(|it| json!(it)),
                None => Ok(Value::Null),
            },
            Call::Thaw => Ok(Value::Null),
            Call::Build(order) => {
                return self.build_exclusively(order, Purpose::Payout).await.map(|it| json!(it));
            }
            Call::Probe(order) => return self.probe(order).await.map(|_| Value::Null),
        };
        result.map_err(wallet_error)
    }

    /// Builds a transaction regardless of the daily limit. The caller must discard it.
    pub(crate) async fn probe(&self, order: BuildOrder) -> Result<BuiltTransaction, WalletError> {
        self.build_exclusively(order, Purpose::Probe).await
    }

    /// Returns those of these outputs, which the daemons report as unspent, that the wallet still
    /// withholds for a mempool transaction after it was told to check again.
    pub(crate) async fn release(&self, outputs: &[KeyImage]) -> Result<Vec<KeyImage>, WalletError> {
        let client = &self.client;
        let released = async {
            if unlisted(&self.listed().await?, outputs).is_empty() {
                return Ok(Vec::new());
            }
            client.reload_mempool().await?;
            client.refresh().await?;
            match client.rescan_spent().await {
                Err(error) if error.code().is_none() => return Err(error),
                Err(error) => tracing::debug!(%error, "the wallet releases outputs only later"),
                Ok(()) => {}
            }
            self.listed().await.map(|listed| unlisted(&listed, outputs))
        };
        released.await.map_err(wallet_error)
    }

    /// Runs in a spawned task, so that the next call profits from a slow listing even if this caller
    /// is cancelled.
    async fn outputs(&self) -> Result<Vec<Output>, WalletError> {
        let mut unspent = self.unspent.clone().lock_owned().await;
        let result = tokio::spawn(async move { unspent.list().await }).await;
        result.map_err(|error| WalletError::other(error.to_string()))?
    }

    async fn listed(&self) -> Result<Vec<Output>, ChainError> {
        self.unspent.lock().await.listed().await
    }

    async fn set_frozen(&self, key_image: KeyImage, is_frozen: bool) -> Result<(), ChainError> {
        self.unspent.lock().await.set_frozen(key_image, is_frozen).await
    }

    /// Holds the build lock in a spawned task, so that the build completes even if the caller is
    /// cancelled.
    async fn build_exclusively(
        &self,
        order: BuildOrder,
        purpose: Purpose,
    ) -> Result<BuiltTransaction, WalletError> {
        let (lock, wallet) = (self.build_lock.clone().lock_owned().await, self.clone());
        let task = tokio::spawn(async move {
            let _lock = lock;
            wallet.build(&order, purpose).await
        });
        task.await.map_err(|error| WalletError::other(error.to_string()))?
    }

    async fn build(
        &self,
        order: &BuildOrder,
        purpose: Purpose,
    ) -> Result<BuiltTransaction, WalletError> {
        let client = &self.client;
        let payees = order.payees(client.network())?;
        let outputs = self.outputs().await?;
        let listed = self.release_inputs(order, &outputs).await?;
        let inputs = BTreeSet::from_iter(order.inputs.iter().copied());
        let changes = flag_changes(&listed, &inputs);
        if changes.len() > BUILD_FLAGS_MAX {
            return Err(unavailable(format!(
                "the node must first freeze {} more of the wallet's outputs, and does so by itself",
                changes.len()
            )));
        }
        let signed = async {
            for (key_image, is_frozen) in changes {
                self.set_frozen(key_image, is_frozen).await?;
            }
            sign(client, order, &payees, &outputs).await
        };
        let signed = signed.await;
        for key_image in &largest(&listed, THAWED_OUTPUTS) - &inputs {
            if let Err(error) = self.set_frozen(key_image, false).await {
                tracing::warn!(%error, "cannot thaw the wallet's outputs; that is tried again");
                break;
            }
        }
        let transaction = signed.map_err(wallet_error)?;
        if let Some(limiter) = self.limiter.as_ref().filter(|_| purpose == Purpose::Payout) {
            limiter.admit(release_of(order, &transaction)?).await?;
        }
        Ok(BuiltTransaction {
            id: transaction.id,
            blob: hex::encode(transaction.blob),
            key: hex::encode(transaction.key),
            height: client.tip_height().await.map_err(wallet_error)?,
        })
    }

    /// Returns the wallet's own list, or fails unless it has each of the order's inputs.
    async fn release_inputs(
        &self,
        order: &BuildOrder,
        outputs: &[Output],
    ) -> Result<Vec<Output>, WalletError> {
        let is_usable =
            |input: &KeyImage| outputs.iter().any(|it| it.key_image == *input && it.is_unlocked);
        if let Some(input) = order.inputs.iter().find(|input| !is_usable(input)) {
            return Err(WalletError::other(format!(
                "the wallet has no spendable output with the key image {input}"
            )));
        }
        let listed = self.listed().await.map_err(wallet_error)?;
        let mut withheld = unlisted(&listed, &order.inputs);
        if withheld.is_empty() {
            return Ok(listed);
        }
        let inputs = withheld.as_slice();
        let query = |daemon: Daemon| async move { daemon.is_key_image_spent(inputs).await };
        let statuses = self.daemons.query(query).await.map_err(unavailable)?;
        if statuses.iter().all(|status| *status == KeyImageStatus::Unspent) {
            withheld = self.release(&withheld).await?;
        }
        if let Some(input) = withheld.first() {
            return Err(WalletError::other(format!(
                "the wallet withholds the output with the key image {input} for a transaction \
                 that it saw in a mempool: it is released within 10 minutes after that \
                 transaction has left the wallet's daemon"
            )));
        }
        self.listed().await.map_err(wallet_error)
    }
}

/// Only the signed transaction tells the fee, and whether it spends the anchor.
fn release_of(order: &BuildOrder, transaction: &SignedTransaction) -> Result<Release, WalletError> {
    let anchor = order.inputs.first().filter(|anchor| transaction.key_images.contains(anchor));
    let anchor = *anchor.ok_or_else(|| {
        WalletError::other("the built transaction does not spend the payout's first input")
    })?;
    let amounts = order.transfers.iter().map(|(_, amount_atomic)| *amount_atomic);
    let amount_atomic = amounts.fold(0, u64::saturating_add);
    Ok(Release { anchor, amount_atomic, fee_atomic: transaction.fee_atomic })
}

/// Returns those of the outputs that the wallet considers spent.
fn unlisted(listed: &[Output], outputs: &[KeyImage]) -> Vec<KeyImage> {
    let listed = BTreeSet::from_iter(listed.iter().map(|output| output.key_image));
    outputs.iter().copied().filter(|output| !listed.contains(output)).collect()
}

/// Breaks ties as the selection of inputs does.
fn largest(listed: &[Output], count: usize) -> BTreeSet<KeyImage> {
    let mut sorted =
        Vec::from_iter(listed.iter().map(|it| (Reverse(it.amount_atomic), it.key_image)));
    sorted.sort_unstable();
    sorted.into_iter().take(count).map(|(_, key_image)| key_image).collect()
}

/// Returns the outputs whose flag must change so that exactly `thawed` are usable, and whether each
/// must be frozen.
fn flag_changes(listed: &[Output], thawed: &BTreeSet<KeyImage>) -> Vec<(KeyImage, bool)> {
    let wrong = listed.iter().filter(|it| it.is_frozen == thawed.contains(&it.key_image));
    wrong.map(|output| (output.key_image, !output.is_frozen)).collect()
}

async fn sign(
    client: &Wallet,
    order: &BuildOrder,
    payees: &[Payee],
    outputs: &[Output],
) -> Result<SignedTransaction, ChainError> {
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
