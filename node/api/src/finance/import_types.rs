//! Admin socket types for importing balances from another pool.

use serde::{Deserialize, Serialize};

use crate::dto::number::Decimal;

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

/// Payments that the wallet sent before this pool's first payout.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct PastPayments {
    /// The known transfers, by recipient.
    pub recipients: Vec<PastRecipient>,
    /// Number of transactions whose recipients are unknown to the wallet.
    #[serde(default)]
    pub unexplained_transactions: u64,
}

/// The wallet's past transfers to one recipient.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PastRecipient {
    /// The plain address.
    pub address: String,
    /// The data of an integrated address, as JSON text.
    pub data: Option<String>,
    /// Sum of all transfers.
    pub total_atomic: Decimal,
    /// Amount of the latest transfer.
    pub last_atomic: Decimal,
    /// Transaction hash of the latest transfer.
    pub last_tx_hash: String,
}
