//! Importing balances from another pool, on the admin socket.

use serde::{Deserialize, Serialize};

use crate::number::Decimal;

/// Request body of `POST /admin/v1/imports`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportRequest {
    /// Who makes the change.
    pub author: String,
    /// Why; shown in the miners' statements.
    pub reason: String,
    /// At most 1,000.
    pub balances: Vec<ImportedBalance>,
    /// Take back the opening balances of these addresses instead.
    #[serde(default)]
    pub is_undo: bool,
    /// Do not check that the wallet covers the balances.
    #[serde(default)]
    pub is_forced: bool,
}

/// What another pool owed one miner.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportedBalance {
    /// The miner's address.
    pub miner: String,
    /// The unpaid balance, in atomic units.
    pub amount_atomic: Decimal,
    /// The miner's payout threshold, in atomic units; 0 for the pool's.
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
    /// For each address in order, the amount imported earlier, in atomic units, or null.
    pub amounts_atomic: Vec<Option<Decimal>>,
    /// The pool's payout threshold, in atomic units; lower ones are not imported.
    pub pool_threshold_atomic: Decimal,
}

/// Response of `GET /admin/v1/imports/wallet`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ImportWallet {
    /// What the wallet holds beyond the ledger's accounts, in atomic units; 0 if it holds less.
    pub surplus_atomic: Decimal,
    /// What the wallet sent before this pool's first payout.
    #[serde(flatten)]
    pub history: PastPayments,
}

/// What the wallet sent before this pool's first payout.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct PastPayments {
    /// The known transfers, by recipient.
    pub recipients: Vec<PastRecipient>,
    /// The number of transactions whose recipients the wallet does not know.
    #[serde(default)]
    pub unexplained_transactions: u64,
}

/// What the wallet sent to one recipient.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PastRecipient {
    /// The plain address.
    pub address: String,
    /// The data of an integrated address, as JSON text.
    pub data: Option<String>,
    /// Sum of all transfers, in atomic units.
    pub total_atomic: Decimal,
    /// The latest transfer, in atomic units.
    pub last_atomic: Decimal,
    /// Hash of the transaction of the latest transfer.
    pub last_tx_hash: String,
}
