//! Client for `monero-wallet-rpc`, which must have a wallet open. Only account 0 is used.
//!
//! The wallet never broadcasts. In particular, `relay_tx` is not used: for a transaction that is
//! already in a block, it adds the change to the balance a second time.

mod types;

use std::{fmt, ops::RangeInclusive, sync::Arc};

use serde::{Deserialize, de::DeserializeOwned, de::IgnoredAny};
use serde_json::{Value, json};
pub use types::{
    Balance, Destination, Output, Payee, Priority, SignedTransaction, Transfer, TransferKind,
    Unconfirmed,
};

use crate::{Address, ChainError, Failure, Hash, KeyImage, Network};
use crate::{PAYEES_MAX, Transport, rpc::Rpc};

/// The wallet's error codes, for [`ChainError::code`].
pub mod code {
    /// A payee's address is invalid.
    pub const WRONG_ADDRESS: i64 = -2;
    /// The transaction cannot be built, for example because the daemon is unreachable.
    pub const GENERIC_TRANSFER_ERROR: i64 = -4;
    /// The wallet runs with `--restricted-rpc`.
    pub const DENIED: i64 = -7;
    /// No wallet is open.
    pub const NOT_OPEN: i64 = -13;
    /// The usable outputs do not cover the amount and the fee.
    pub const TX_NOT_POSSIBLE: i64 = -16;
    /// The balance is too low.
    pub const NOT_ENOUGH_MONEY: i64 = -17;
    /// The payees or inputs do not fit into one transaction.
    pub const TX_TOO_LARGE: i64 = -18;
    /// The chain has too few outputs for a ring.
    pub const NOT_ENOUGH_OUTS_TO_MIX: i64 = -19;
    /// The wallet has no spend key.
    pub const WATCH_ONLY: i64 = -29;
    /// The unlocked balance does not cover the amount and the fee.
    pub const NOT_ENOUGH_UNLOCKED_MONEY: i64 = -37;
    /// The daemon is unreachable.
    pub const NO_DAEMON_CONNECTION: i64 = -38;
    /// The open file is a wallet's background cache, which has no spend key.
    pub const IS_BACKGROUND_WALLET: i64 = -51;
    /// The wallet has dropped its spend key until `stop_background_sync` is called.
    pub const IS_BACKGROUND_SYNCING: i64 = -52;
}

/// A wallet client. Clones share the transport.
///
/// The wallet executes one call at a time and responds from its cache when its daemon is
/// unreachable. Compare [`Self::tip_height`] with a daemon's height before trusting balances and
/// outputs.
#[derive(Clone)]
pub struct Wallet {
    rpc: Rpc,
    network: Network,
}

impl Wallet {
    /// Creates a client. Building a transaction takes seconds, so the transport needs a long
    /// timeout.
    pub fn new(transport: Arc<dyn Transport>, network: Network) -> Self {
        let role = "wallet";
        let rpc = Rpc { role, transport };
        Self { rpc, network }
    }

    /// Returns the transport's name.
    pub fn name(&self) -> &str {
        self.rpc.transport.name()
    }

    pub fn network(&self) -> Network {
        self.network
    }

    /// Returns the version of the RPC interface, such as `1.32`. A wallet does not report its release.
    pub async fn rpc_version(&self) -> Result<String, ChainError> {
        let version: u32 = self.field("get_version", json!({}), "version").await?;
        Ok(format!("{}.{}", version >> 16, version & 0xffff))
    }

    /// Returns the private view key, for [`crate::ViewKey::parse`].
    pub async fn view_key(&self) -> Result<String, ChainError> {
        self.field("query_key", json!({"key_type": "view_key"}), "key").await
    }

    /// Returns the primary address. Fails if it belongs to another network.
    pub async fn address(&self) -> Result<Address, ChainError> {
        let params = json!({"account_index": 0, "address_index": [0]});
        self.address_from("get_address", params).await
    }

    /// Fails if the wallet is restricted or has no spend key, so that it cannot build a transaction.
    ///
    /// Uses `describe_transfer`, which checks these conditions before its parameters and neither
    /// signs nor reveals a key.
    pub async fn check_can_sign(&self) -> Result<(), ChainError> {
        let Err(error) = self.command("describe_transfer", json!({})).await else {
            return Ok(());
        };
        match error.code() {
            None
            | Some(
                code::DENIED
                | code::NOT_OPEN
                | code::WATCH_ONLY
                | code::IS_BACKGROUND_WALLET
                | code::IS_BACKGROUND_SYNCING,
            ) => Err(error),
            Some(_) => Ok(()),
        }
    }

    /// Returns the height of the newest scanned block, which is one less than the wallet's own
    /// `height`.
    pub async fn tip_height(&self) -> Result<u64, ChainError> {
        let count: u64 = self.field("get_height", json!({}), "height").await?;
        Ok(count.saturating_sub(1))
    }

    /// Scans new blocks from the wallet's daemon.
    pub async fn refresh(&self) -> Result<(), ChainError> {
        self.command("refresh", json!({})).await
    }

    /// Returns the balance, excluding frozen outputs.
    pub async fn balance(&self) -> Result<Balance, ChainError> {
        self.call("get_balance", json!({"account_index": 0})).await
    }

    /// Returns the sum of the outputs that are neither frozen nor marked as spent by a block.
    pub async fn strict_balance_atomic(&self) -> Result<u64, ChainError> {
        self.field("get_balance", json!({"account_index": 0, "strict": true}), "balance").await
    }

    /// Returns the outputs that the wallet considers unspent, including locked and frozen ones.
    ///
    /// This follows the chain only while there are no [`Self::unconfirmed`] transactions. The wallet
    /// omits the inputs of a pending one, even after it has left the mempool, and lists those of a
    /// failed one, even if a block has spent them.
    pub async fn unspent_outputs(&self) -> Result<Vec<Output>, ChainError> {
        self.outputs("available").await
    }

    /// Returns every output that the wallet has ever received on its chain.
    pub async fn all_outputs(&self) -> Result<Vec<Output>, ChainError> {
        self.outputs("all").await
    }

    /// Counts the wallet's outgoing transactions that are in no block. Before 0.18.4.4, a wallet
    /// knows only those that it relayed itself; later ones also find them in the mempool.
    pub async fn unconfirmed(&self) -> Result<Unconfirmed, ChainError> {
        #[derive(Deserialize)]
        struct Response {
            #[serde(default)]
            pending: Vec<IgnoredAny>,
            #[serde(default)]
            failed: Vec<IgnoredAny>,
        }
        let params = json!({"account_index": 0, "pending": true, "failed": true});
        let Response { pending, failed } = self.call("get_transfers", params).await?;
        Ok(Unconfirmed { pending: pending.len(), failed: failed.len() })
    }

    /// Makes the wallet read its daemon's whole mempool, because a refresh does not notice that a
    /// transaction has left it. A later refresh marks such a transaction as failed, once 500 seconds
    /// have passed since the wallet first saw it.
    pub async fn reload_mempool(&self) -> Result<(), ChainError> {
        self.command("get_transfers", json!({"account_index": 0, "pool": true})).await
    }

    /// Marks exactly those outputs as spent that the wallet's daemon reports as spent, in a block or
    /// in its mempool. Current wallets fail unless that daemon is local or `--trusted-daemon` is set.
    pub async fn rescan_spent(&self) -> Result<(), ChainError> {
        self.command("rescan_spent", json!({})).await
    }

    /// Excludes an output from transactions. The flag is lost if the wallet crashes before
    /// [`Self::store`].
    pub async fn freeze(&self, key_image: KeyImage) -> Result<(), ChainError> {
        self.command("freeze", json!({"key_image": key_image})).await
    }

    /// Undoes [`Self::freeze`].
    pub async fn thaw(&self, key_image: KeyImage) -> Result<(), ChainError> {
        self.command("thaw", json!({"key_image": key_image})).await
    }

    pub async fn is_frozen(&self, key_image: KeyImage) -> Result<bool, ChainError> {
        self.field("frozen", json!({"key_image": key_image}), "frozen").await
    }

    /// Builds and signs one transaction without sending it, so a failed call spends nothing.
    ///
    /// The wallet reserves nothing and selects from its unfrozen outputs on each call. Two builds
    /// of the same payout can both execute unless they share a key image.
    pub async fn build_transaction(
        &self,
        payees: &[Payee],
        priority: Priority,
    ) -> Result<SignedTransaction, ChainError> {
        const METHOD: &str = "transfer";
        let total = total_amount(payees)
            .map_err(|problem| self.rpc.error(METHOD, Failure::InvalidRequest(problem)))?;
        let destination = |payee: &Payee| json!({"address": payee.address.as_str(), "amount": payee.amount_atomic});
        let params = json!({
            "destinations": payees.iter().map(destination).collect::<Vec<_>>(),
            "account_index": 0,
            "priority": priority as u8,
            "do_not_relay": true,
            "get_tx_hex": true,
            "get_tx_key": true,
        });
        let built: TransferResponse = self.call(METHOD, params).await?;
        built.validate(total).map_err(|problem| self.rpc.invalid(METHOD, problem))
    }

    /// Returns the wallet's transactions in the given blocks, sorted by height. Destinations are
    /// known only for transactions that this wallet sent itself.
    pub async fn transfers(
        &self,
        heights: RangeInclusive<u64>,
    ) -> Result<Vec<Transfer>, ChainError> {
        #[derive(Deserialize)]
        struct Response {
            #[serde(default, rename = "in")]
            incoming: Vec<Transfer>,
            #[serde(default)]
            out: Vec<Transfer>,
        }
        // `min_height` is exclusive.
        let params = json!({
            "account_index": 0, "in": true, "out": true, "filter_by_height": true,
            "min_height": heights.start().saturating_sub(1), "max_height": heights.end(),
        });
        let Response { mut incoming, out } = self.call("get_transfers", params).await?;
        incoming.extend(out);
        incoming.sort_by_key(|transfer| transfer.height);
        Ok(incoming)
    }

    /// Returns the wallet's outgoing transactions in the blocks above a height, whichever wallet with
    /// its keys signed them.
    pub async fn outgoing_above(&self, height: u64) -> Result<Vec<Transfer>, ChainError> {
        let params = json!({
            "account_index": 0, "out": true, "filter_by_height": true, "min_height": height,
        });
        let out: Option<Vec<Transfer>> = self.field("get_transfers", params, "out").await?;
        Ok(out.unwrap_or_default())
    }

    /// Returns the outgoing transactions from `height` on, sorted by height. They are read in ranges,
    /// because years of them exceed the size limit of a response.
    pub async fn outgoing_history(&self, height: u64) -> Result<Vec<Transfer>, ChainError> {
        /// A week, in which a pool sends less than half of what fits into a response.
        const RANGE_BLOCKS: u64 = 5_000;
        let tip_height = self.tip_height().await?;
        let mut above = height.saturating_sub(1);
        let mut history = Vec::new();
        while tip_height.saturating_sub(above) > RANGE_BLOCKS {
            let params = json!({
                "account_index": 0, "out": true, "filter_by_height": true,
                "min_height": above, "max_height": above + RANGE_BLOCKS,
            });
            let out: Option<Vec<Transfer>> = self.field("get_transfers", params, "out").await?;
            history.extend(out.unwrap_or_default());
            above += RANGE_BLOCKS;
        }
        history.extend(self.outgoing_above(above).await?);
        history.sort_by_key(|transfer| transfer.height);
        Ok(history)
    }

    /// Saves the wallet's state to its file.
    pub async fn store(&self) -> Result<(), ChainError> {
        self.command("store", json!({})).await
    }

    async fn outputs(&self, kind: &str) -> Result<Vec<Output>, ChainError> {
        #[derive(Deserialize)]
        struct Response {
            #[serde(default)]
            transfers: Vec<Output>,
        }
        let params = json!({"account_index": 0, "transfer_type": kind});
        let Response { transfers } = self.call("incoming_transfers", params).await?;
        Ok(transfers)
    }

    pub(crate) async fn address_from(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<Address, ChainError> {
        let text: String = self.field(method, params, "address").await?;
        Address::parse(&text, self.network)
            .map_err(|error| self.rpc.invalid(method, &error.to_string()))
    }

    pub(crate) async fn command(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<(), ChainError> {
        self.call::<IgnoredAny>(method, params).await.map(drop)
    }

    pub(crate) async fn field<T: DeserializeOwned>(
        &self,
        method: &'static str,
        params: Value,
        name: &str,
    ) -> Result<T, ChainError> {
        let mut result = self.rpc.call(method, params).await?;
        self.rpc.decode(method, result[name].take())
    }

    async fn call<T: DeserializeOwned>(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<T, ChainError> {
        let result = self.rpc.call(method, params).await?;
        self.rpc.decode(method, result)
    }
}

impl fmt::Debug for Wallet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "wallet {}", self.name())
    }
}

/// Returns the sum of the amounts, or an error if the payees do not fit into one transaction.
fn total_amount(payees: &[Payee]) -> Result<u64, &'static str> {
    if payees.is_empty() || payees.len() > PAYEES_MAX as usize {
        return Err("a transaction has 1 to 15 payees");
    }
    payees.iter().try_fold(0_u64, |total, payee| {
        total.checked_add(payee.amount_atomic).ok_or("the total is too large")
    })
}

/// The result of `transfer`.
#[derive(Deserialize)]
struct TransferResponse {
    tx_hash: Hash,
    tx_blob: String,
    tx_key: String,
    amount: u64,
    fee: u64,
    weight: u64,
}

impl TransferResponse {
    fn validate(self, total: u64) -> Result<SignedTransaction, &'static str> {
        if self.amount != total {
            return Err("the amount differs from the request");
        }
        let blob = hex::decode(self.tx_blob).unwrap_or_default();
        // Key images ensure that a payout executes only once, so they are read from the bytes that
        // will be sent.
        let key_images = crate::daemon::spent_key_images(&blob)
            .filter(|key_images| !key_images.is_empty())
            .ok_or("it has no signed transaction; the wallet may be view-only")?;
        Ok(SignedTransaction {
            id: self.tx_hash,
            blob,
            key: hex::decode(self.tx_key).map_err(|_| "the transaction key is invalid")?,
            key_images,
            amount_atomic: self.amount,
            fee_atomic: self.fee,
            weight: self.weight,
        })
    }
}
