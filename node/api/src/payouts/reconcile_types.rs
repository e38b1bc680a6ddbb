//! Types for reconciling a restored ledger with the chain.

use serde::{Deserialize, Serialize};

use crate::dto::Decimal;

/// Request body for `POST /admin/v1/payouts/reconciliation`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReconcileRequest {
    #[serde(default)]
    pub author: String,
    pub reason: String,
    /// Transfers whose payees are unknown or were guessed incorrectly.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paid: Vec<StatedTransfer>,
    /// Hashes of transactions without known transfers, to record without charging any miner.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub write_off: Vec<String>,
}

/// A transfer specified by the operator.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StatedTransfer {
    pub tx_hash: String,
    /// The payee's address.
    pub address: String,
    /// Amount that the payee received.
    pub amount_atomic: Decimal,
}

/// Response of `GET /admin/v1/payouts/reconciliation`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Reconciliation {
    /// Whether a reconciliation is required before payouts can resume.
    pub is_wanted: bool,
    /// Reasons why the reconciliation cannot be recorded now; empty if it can.
    pub problems: Vec<String>,
    /// The first nonce that the ledger has not recorded as used.
    pub books_nonce: u64,
    /// The account's next nonce at the stable topoheight.
    pub stable_nonce: u64,
    /// The account's next nonce at the tip of the chain.
    pub top_nonce: u64,
    /// Topoheight up to which the chain is final.
    pub stable_topoheight: u64,
    /// Wallet balance.
    pub wallet_atomic: Decimal,
    /// Total owed to miners before the reconciliation.
    pub owed_atomic: Decimal,
    /// Transactions missing from the ledger, in ascending order of nonce.
    pub spends: Vec<Spend>,
    /// Descriptions of transactions that used a nonce but paid no one, and so need no ledger entry.
    #[serde(default)]
    pub unbooked: Vec<String>,
}

/// A transaction that is missing from the ledger.
#[derive(Debug, Serialize, Deserialize)]
pub struct Spend {
    pub nonce: u64,
    pub tx_hash: String,
    /// Topoheight of the block that executed the transaction.
    pub topoheight: u64,
    /// Network fee.
    pub fee_atomic: Decimal,
    /// Amount sent to unknown payees, which the operator must specify.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unexplained_atomic: Option<Decimal>,
    /// The payees, including guessed ones.
    pub payees: Vec<PaidTo>,
    /// Transfers whose payees are guessed or unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncertain: Vec<UncertainTransfer>,
}

/// A transfer to an integrated address that the wallet's history does not identify.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UncertainTransfer {
    /// The plain address.
    pub address: String,
    /// The integrated data as JSON text; `null` if the wallet cannot read it.
    pub data: String,
    pub amount_atomic: Decimal,
    /// The address that is charged unless the operator specifies another; null if the operator must
    /// specify one.
    pub guess: Option<String>,
    /// Some possible payees, if there is no guess.
    pub candidates: Vec<String>,
}

/// A payee of a [`Spend`].
#[derive(Debug, Serialize, Deserialize)]
pub struct PaidTo {
    pub address: String,
    pub amount_atomic: Decimal,
    /// Ledger balance before the reconciliation; null if the address is not in the ledger.
    pub balance_atomic: Option<Decimal>,
}
