//! The arguments and results of wallet calls.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Address, Hash, KeyImage};

/// What a wallet holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct Balance {
    /// The sum of its unspent outputs that are not frozen.
    #[serde(rename = "balance")]
    pub total_atomic: u64,
    /// The part that it can spend now.
    #[serde(rename = "unlocked_balance")]
    pub unlocked_atomic: u64,
    /// The number of blocks until it can spend everything.
    #[serde(default)]
    pub blocks_to_unlock: u64,
}

/// An amount that a wallet has received, and can spend only as a whole.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Output {
    /// Its key image, which is the same in every wallet with these keys.
    pub key_image: KeyImage,
    /// Its amount.
    #[serde(rename = "amount")]
    pub amount_atomic: u64,
    /// The transaction that created it.
    pub tx_hash: Hash,
    /// The height of that transaction's block.
    #[serde(rename = "block_height")]
    pub height: u64,
    /// Whether it is old enough to be spent.
    #[serde(rename = "unlocked")]
    pub is_unlocked: bool,
    /// Whether it is excluded from transactions.
    #[serde(rename = "frozen")]
    pub is_frozen: bool,
}

/// A recipient of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Payee {
    /// An integrated address can share a transaction only with the wallet's own primary address.
    pub address: Address,
    /// What it receives. The fee is added to the total.
    pub amount_atomic: u64,
}

/// The fee level of a transaction. The wallet's automatic level is left out, as its fee is unpredictable.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Priority {
    /// The lowest fee that daemons accept.
    #[default]
    Low = 1,
    /// About 4 times as much.
    Normal = 2,
    /// About 16 times as much.
    Elevated = 3,
    /// About 200 times as much.
    Highest = 4,
}

/// A transaction that has not been sent.
#[derive(Clone, PartialEq, Eq)]
pub struct SignedTransaction {
    /// Its ID.
    pub id: Hash,
    /// The bytes for [`crate::Daemon::send_raw_transaction`].
    pub blob: Vec<u8>,
    /// The secret transaction key and any additional keys, 32 bytes each. They prove a payment to its
    /// payee, and the wallet does not keep them.
    pub key: Vec<u8>,
    /// The key images of its inputs; never empty.
    pub key_images: Vec<KeyImage>,
    /// The sum that the payees receive.
    pub amount_atomic: u64,
    /// Its fee.
    pub fee_atomic: u64,
    /// Its weight, from which the fee is computed.
    pub weight: u64,
}

/// Omits the key, and the bytes, with which anybody could send it.
impl fmt::Debug for SignedTransaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "transaction {}", self.id)
    }
}

/// A transaction in a block that changed a wallet's balance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// Its ID.
    #[serde(rename = "txid")]
    pub id: Hash,
    /// Its direction.
    #[serde(rename = "type")]
    pub kind: TransferKind,
    /// The height of its block.
    pub height: u64,
    /// What the wallet received, or what it sent without change and fee.
    #[serde(rename = "amount")]
    pub amount_atomic: u64,
    /// The fee that the sender paid.
    #[serde(rename = "fee")]
    pub fee_atomic: u64,
    /// Whom it paid. Only the wallet that sent it knows that, and only until it is restored from its seed.
    #[serde(default)]
    pub destinations: Vec<Destination>,
}

/// One payment of a [`Transfer`], as its sender requested it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Destination {
    /// The address or alias, which may be the wallet's own.
    pub address: String,
    /// What it received.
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
