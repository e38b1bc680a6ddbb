//! What the pool needs from the wallet that owns its key.

use crate::{BoxFuture, address::Address, error::ChainError, hash::Hash};

/// The wallet that owns the pool's key. It builds and signs; it never sends.
pub trait Wallet: Send + Sync + 'static {
    /// For logs and errors.
    fn name(&self) -> String;

    /// The wallet's own address, as text.
    fn address(&self) -> BoxFuture<'_, Result<String, ChainError>>;

    /// Whether the wallet follows a daemon.
    fn is_online(&self) -> BoxFuture<'_, Result<bool, ChainError>>;

    /// Connects an offline wallet to a daemon again; the official one does not do so by itself.
    fn reconnect(&self) -> BoxFuture<'_, Result<(), ChainError>>;

    /// How far the wallet has followed the chain.
    fn topoheight(&self) -> BoxFuture<'_, Result<u64, ChainError>>;

    /// Balance at the top the wallet has seen (not stable), in atomic units.
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, ChainError>>;

    /// The account's next nonce as the wallet has it. A reorganization does not lower it.
    fn nonce(&self) -> BoxFuture<'_, Result<u64, ChainError>>;

    /// Makes the wallet read its balance and nonce again, and its history from a topoheight that it has
    /// reached. It responds before it begins.
    fn rescan(&self, from_topoheight: u64) -> BoxFuture<'_, Result<(), ChainError>>;

    /// The transactions of the wallet's account that it knows as executed, newest first: all that
    /// used up `from_nonce` or a later nonce, as long as its history was not left out
    /// (`--history-scan-mode none`) and is not being read now. Earlier ones may be among them.
    fn spends(&self, from_nonce: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, ChainError>>;

    /// What a transaction with these transfers would cost now, in atomic units: more than usual
    /// while blocks are full.
    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [Transfer],
    ) -> BoxFuture<'a, Result<u64, ChainError>>;

    /// Makes the wallet forget what it built but never sent.
    fn clear_transaction_cache(&self) -> BoxFuture<'_, Result<(), ChainError>>;

    /// Builds and signs, without sending. The nonce and the fee are always explicit; the answer's
    /// hash, source, nonce, fee and payees are checked. Every call gives other bytes and another hash.
    ///
    /// The chain takes exactly this fee, never more and never less. A limit above it, which the
    /// protocol knows, would let a full block take more, and no daemon can tell afterwards how much
    /// it was: what it says leaves out the price of accounts that the transaction itself has opened.
    fn build<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<BuiltTransaction, ChainError>>;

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

/// One payee of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transfer {
    /// Who gets it.
    pub destination: Address,
    /// How much, in atomic units.
    pub amount_atomic: u64,
}

/// A signed transaction that was not sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BuiltTransaction {
    /// BLAKE3 of the bytes.
    pub hash: Hash,
    /// What is handed to daemons.
    pub bytes: Vec<u8>,
    /// The paying address.
    pub source: String,
    /// The account nonce it uses up.
    pub nonce: u64,
    /// What the chain takes for it, in atomic units.
    pub fee_atomic: u64,
    /// Payees in order. The amounts and the data of integrated addresses are those asked for: on the
    /// chain they are encrypted, and the wallet does not repeat them.
    pub transfers: Vec<(String, u64)>,
    /// Position of the chain state its proofs refer to.
    pub reference_topoheight: u64,
}

/// A transaction of the wallet's account in its history. Amounts are those the wallet can decrypt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WalletSpend {
    /// Its hash.
    pub hash: Hash,
    /// The account nonce it used up.
    pub nonce: u64,
    /// What the chain took for it, in atomic units.
    pub fee_atomic: u64,
    /// Where it was executed, as far as the wallet knows.
    pub topoheight: u64,
    /// Its transfers; those of other assets are left out.
    pub transfers: Vec<SpentTo>,
    /// What it did when it was no transfer, by the wallet's name for it: `burn`, `invoke_contract`.
    pub other_use: Option<String>,
}

/// One transfer in the wallet's history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpentTo {
    /// The plain address of the receiver, also when an integrated one was paid.
    pub address: String,
    /// The data that went with it, as in [`Address::data_json`]; null if the wallet cannot read it.
    pub data: Option<serde_json::Value>,
    /// How much, in atomic units.
    pub amount_atomic: u64,
}
