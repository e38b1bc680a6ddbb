//! What stands between restored books and the chain.

use serde::{Deserialize, Serialize};

use super::Decimal;

/// Request body for `POST /admin/v1/payouts/reconciliation`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReconcileRequest {
    /// Who asks.
    #[serde(default)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The transfers whose payees are unknown, or wrongly guessed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paid: Vec<StatedTransfer>,
    /// Hashes of transactions without known transfers, to record without charging any miner.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub write_off: Vec<String>,
}

/// A transfer as the operator states it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StatedTransfer {
    /// The transaction.
    pub tx_hash: String,
    /// The payee.
    pub address: String,
    /// What it received.
    pub amount_atomic: Decimal,
}

/// The answer of `GET /admin/v1/payouts/reconciliation`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Reconciliation {
    /// Whether payouts can only be resumed after this.
    pub is_wanted: bool,
    /// Why it cannot be booked now; empty when it can.
    pub problems: Vec<String>,
    /// The first nonce that the books do not know as used.
    pub books_nonce: u64,
    /// The account's next nonce where the chain is stable.
    pub stable_nonce: u64,
    /// The same at the top.
    pub top_nonce: u64,
    /// Up to this topoheight the chain does not change.
    pub stable_topoheight: u64,
    /// What the wallet holds.
    pub wallet_atomic: Decimal,
    /// What the books owe to miners, before this is booked.
    pub owed_atomic: Decimal,
    /// Transactions that the books do not have, by rising nonce.
    pub spends: Vec<Spend>,
    /// What used a nonce without paying anybody, in words: there is nothing to book of it.
    #[serde(default)]
    pub unbooked: Vec<String>,
}

/// A transaction that the books do not have.
#[derive(Debug, Serialize, Deserialize)]
pub struct Spend {
    /// The nonce that it used up.
    pub nonce: u64,
    /// Its hash.
    pub tx_hash: String,
    /// Where it was executed.
    pub topoheight: u64,
    /// What the network took for it.
    pub fee_atomic: Decimal,
    /// What it sent to payees that are unknown and must be stated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unexplained_atomic: Option<Decimal>,
    /// Whom it paid, including guesses.
    pub payees: Vec<PaidTo>,
    /// Its transfers whose payees are guessed or unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncertain: Vec<UncertainTransfer>,
}

/// A transfer to an integrated address that the wallet's history does not identify.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UncertainTransfer {
    /// The plain address.
    pub address: String,
    /// The data as JSON text; `null` if the wallet cannot read it.
    pub data: String,
    /// The amount.
    pub amount_atomic: Decimal,
    /// The address that is charged unless another is stated; null if one must be stated.
    pub guess: Option<String>,
    /// Without a guess, some addresses that it may have paid.
    pub candidates: Vec<String>,
}

/// A payee of such a transaction.
#[derive(Debug, Serialize, Deserialize)]
pub struct PaidTo {
    /// Who.
    pub address: String,
    /// How much.
    pub amount_atomic: Decimal,
    /// The balance in the books, before this is booked; null when they do not know the address.
    pub balance_atomic: Option<Decimal>,
}
