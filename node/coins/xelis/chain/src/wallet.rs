//! The interface to the wallet that holds the pool's key.

use crate::{BoxFuture, address::Address, error::ChainError, hash::Hash};

/// The wallet that holds the pool's key. It builds and signs transactions, but never broadcasts
/// them.
pub trait Wallet: Send + Sync + 'static {
    /// Returns the name for logs and errors.
    fn name(&self) -> String;

    /// Returns the wallet's own address.
    fn address(&self) -> BoxFuture<'_, Result<String, ChainError>>;

    /// Returns whether the wallet is connected to a daemon.
    fn is_online(&self) -> BoxFuture<'_, Result<bool, ChainError>>;

    /// Reconnects an offline wallet to a daemon. The official wallet does not do this by itself.
    fn reconnect(&self) -> BoxFuture<'_, Result<(), ChainError>>;

    /// Returns the topoheight up to which the wallet has synced.
    fn topoheight(&self) -> BoxFuture<'_, Result<u64, ChainError>>;

    /// Returns the balance at the wallet's top, which is not stable, in atomic units.
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, ChainError>>;

    /// Returns the account's next nonce according to the wallet. A reorganization does not lower
    /// it.
    fn nonce(&self) -> BoxFuture<'_, Result<u64, ChainError>>;

    /// Makes the wallet reload its balance and nonce, and its history from a topoheight that it has
    /// reached. The wallet responds before the rescan begins.
    fn rescan(&self, from_topoheight: u64) -> BoxFuture<'_, Result<(), ChainError>>;

    /// Returns the account's transactions that the wallet knows as executed, newest first.
    ///
    /// The result includes all with a nonce of at least `from_nonce`, unless the history is
    /// disabled (`--history-scan-mode none`) or is being rescanned. It may also include earlier
    /// ones.
    fn spends(&self, from_nonce: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, ChainError>>;

    /// Estimates the current fee for these transfers, in atomic units. It is higher while blocks
    /// are full.
    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [Transfer],
    ) -> BoxFuture<'a, Result<u64, ChainError>>;

    /// Makes the wallet forget transactions that it built but never sent.
    fn clear_transaction_cache(&self) -> BoxFuture<'_, Result<(), ChainError>>;

    /// Builds and signs a transaction without sending it. The nonce and the fee are always
    /// explicit, and the response's hash, source, nonce, fee and payees are verified. Every call
    /// yields different bytes and a different hash.
    ///
    /// The chain charges exactly this fee. The protocol supports a higher fee limit, but a full
    /// block could then charge more, and no daemon can report the actual amount afterwards: its
    /// figure omits the cost of accounts that the transaction itself created.
    fn build<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<BuiltTransaction, ChainError>>;

    /// Returns what the daily limit of the wallet's host leaves for the next transaction, or `None`
    /// if it has no limit.
    fn allowance(&self) -> BoxFuture<'_, Result<Option<Allowance>, ChainError>> {
        Box::pin(async { Ok(None) })
    }

    /// Like [`Wallet::build`], but the transaction is discarded where it is built.
    fn probe<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<(), ChainError>> {
        Box::pin(async move { self.build(transfers, nonce, fee_atomic).await.map(drop) })
    }
}

/// The state of the daily limit of a wallet's host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Allowance {
    pub limit_atomic: u64,
    /// The most that the next transaction may send, including its fee.
    pub left_atomic: u64,
}

/// One payee of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transfer {
    pub destination: Address,
    pub amount_atomic: u64,
}

/// A signed transaction that was not sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BuiltTransaction {
    /// BLAKE3 of the bytes.
    pub hash: Hash,
    /// The serialized transaction to submit to daemons.
    pub bytes: Vec<u8>,
    /// The paying address.
    pub source: String,
    /// The account nonce that the transaction consumes.
    pub nonce: u64,
    /// The fee that the chain charges, in atomic units.
    pub fee_atomic: u64,
    /// The payees in order. The amounts and the data of integrated addresses are copied from the
    /// request, because they are encrypted on the chain and the wallet does not echo them.
    pub transfers: Vec<(String, u64)>,
    /// Topoheight of the chain state that the transaction's proofs refer to.
    pub reference_topoheight: u64,
}

/// An outgoing transaction in the wallet's history. Amounts are those that the wallet can decrypt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WalletSpend {
    pub hash: Hash,
    /// The account nonce that the transaction consumed.
    pub nonce: u64,
    /// The fee that the chain charged, in atomic units.
    pub fee_atomic: u64,
    /// The topoheight of execution, according to the wallet.
    pub topoheight: u64,
    /// The time of the block that executed it, if the wallet reports one.
    pub timestamp_ms: Option<u64>,
    /// Transfers of the native asset only.
    pub transfers: Vec<SpentTransfer>,
    /// The wallet's name for the transaction type if it is not a transfer, such as `burn` or
    /// `invoke_contract`.
    pub other_use: Option<String>,
    /// The native asset that such a transaction burns, deposits or offers as gas.
    pub other_use_atomic: u64,
}

impl WalletSpend {
    /// Returns all of the native asset that left the wallet, including the fee.
    pub fn total_atomic(&self) -> u64 {
        let amounts = self.transfers.iter().map(|to| to.amount_atomic);
        amounts.chain([self.other_use_atomic]).fold(self.fee_atomic, u64::saturating_add)
    }
}

/// One transfer in the wallet's history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpentTransfer {
    /// The recipient's plain address, even if an integrated address was paid.
    pub address: String,
    /// The attached data, as in [`Address::data_json`]; JSON null if the wallet cannot decrypt it.
    pub data: Option<serde_json::Value>,
    pub amount_atomic: u64,
}
