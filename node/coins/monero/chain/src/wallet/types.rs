//! The arguments and results of wallet calls.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Address, Hash, KeyImage};

/// A wallet's balance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct Balance {
    /// Sum of the unspent outputs that are not frozen.
    #[serde(rename = "balance")]
    pub total_atomic: u64,
    /// The part that is spendable now.
    #[serde(rename = "unlocked_balance")]
    pub unlocked_atomic: u64,
    /// Number of blocks until the whole balance is spendable.
    #[serde(default)]
    pub blocks_to_unlock: u64,
}

/// An output received by the wallet. It can only be spent in full.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Output {
    /// Identical in every wallet with the same keys.
    pub key_image: KeyImage,
    #[serde(rename = "amount")]
    pub amount_atomic: u64,
    /// The transaction that created the output.
    pub tx_hash: Hash,
    /// The height of that transaction's block.
    #[serde(rename = "block_height")]
    pub height: u64,
    /// Whether the output is old enough to be spent.
    #[serde(rename = "unlocked")]
    pub is_unlocked: bool,
    /// Whether the output is excluded from transactions.
    #[serde(rename = "frozen")]
    pub is_frozen: bool,
}

/// The numbers of a wallet's outgoing transactions that are in no block.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Unconfirmed {
    /// Those that the wallet expects in a block.
    pub pending: usize,
    /// Those that it has given up on. It never forgets them.
    pub failed: usize,
}

/// A recipient of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Payee {
    /// An integrated address can share a transaction only with the wallet's own primary address.
    pub address: Address,
    /// The amount received. The fee is charged on top.
    pub amount_atomic: u64,
}

/// The fee level of a transaction. The wallet's automatic level is omitted because its fee is
/// unpredictable.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Priority {
    /// The lowest fee that daemons accept.
    #[default]
    Low = 1,
    /// About 4 times the lowest fee.
    Normal = 2,
    /// About 16 times the lowest fee.
    Elevated = 3,
    /// About 200 times the lowest fee.
    Highest = 4,
}

/// A transaction that has not been sent.
#[derive(Clone, PartialEq, Eq)]
pub struct SignedTransaction {
    pub id: Hash,
    /// The bytes for [`crate::Daemon::send_raw_transaction`].
    pub blob: Vec<u8>,
    /// The secret transaction key and any additional keys, 32 bytes each. They prove the payment to
    /// a payee, and the wallet does not store them.
    pub key: Vec<u8>,
    /// Key images of the inputs; never empty.
    pub key_images: Vec<KeyImage>,
    /// Total received by the payees.
    pub amount_atomic: u64,
    pub fee_atomic: u64,
    /// The weight from which the fee is computed.
    pub weight: u64,
}

/// Omits the key and the blob, which would let anyone broadcast the transaction.
impl fmt::Debug for SignedTransaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "transaction {}", self.id)
    }
}

/// A mined transaction that changed the wallet's balance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    #[serde(rename = "txid")]
    pub id: Hash,
    #[serde(rename = "type")]
    pub kind: TransferKind,
    pub height: u64,
    /// The time of its block, in seconds.
    #[serde(rename = "timestamp")]
    pub timestamp_seconds: Option<u64>,
    /// The amount received, or the amount sent excluding change and fee.
    #[serde(rename = "amount")]
    pub amount_atomic: u64,
    /// The fee that the sender paid.
    #[serde(rename = "fee")]
    pub fee_atomic: u64,
    /// The recipients. Known only to the sending wallet, and lost when it is restored from its
    /// seed.
    #[serde(default)]
    pub destinations: Vec<Destination>,
}

/// One payment of a [`Transfer`], as its sender requested it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Destination {
    /// The address or alias, which may be the wallet's own.
    pub address: String,
    #[serde(rename = "amount")]
    pub amount_atomic: u64,
}

/// The direction of a [`Transfer`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TransferKind {
    /// A block reward.
    Block,
    /// A payment to the wallet.
    In,
    /// A payment from the wallet.
    Out,
}
