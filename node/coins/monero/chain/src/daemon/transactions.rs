//! Transaction submission and status queries.

use monero::blockdata::transaction::{TransactionPrefix, TxIn};
use monero::consensus::encode::deserialize_partial;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::json;

use super::{Daemon, FLUSH_TXPOOL};
use crate::{ChainError, Hash, KeyImage};

const GET_TRANSACTIONS: &str = "/get_transactions";
/// Per-call limits of `--restricted-rpc`.
const TRANSACTIONS_MAX: usize = 100;
const KEY_IMAGES_MAX: usize = 5000;

/// A daemon's response to a submitted transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SendOutcome {
    /// The transaction entered the mempool.
    Accepted,
    /// The daemon accepted the transaction without relaying it, normally because it is already in
    /// the mempool or in a block. Use [`Daemon::transactions`] to find out which.
    AlreadyKnown,
    /// A transaction in the mempool or in a block already uses one of the key images.
    DoubleSpend,
    /// The daemon rejected the transaction. If there are no flags, it has probably dropped the
    /// transaction from its mempool earlier. It then rejects it until restarted, while other
    /// daemons may accept it.
    Rejected(Vec<RejectionFlag>),
}

/// A daemon's reason for rejecting a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RejectionFlag {
    /// An input is invalid, for example because a reorganization removed a member of its ring.
    InvalidInput,
    InvalidOutput,
    /// The fee is below the daemon's minimum.
    FeeTooLow,
    /// A ring has the wrong size.
    LowMixin,
    /// The transaction spends more than its inputs.
    Overspend,
    TooBig,
    /// The transaction has fewer than two outputs.
    TooFewOutputs,
    /// The transaction cannot be decoded, or its rings are implausible.
    SanityCheckFailed,
    /// The `extra` field is too large.
    ExtraTooBig,
    NonzeroUnlockTime,
}

const FLAGS: [(&str, RejectionFlag); 10] = [
    ("invalid_input", RejectionFlag::InvalidInput),
    ("invalid_output", RejectionFlag::InvalidOutput),
    ("fee_too_low", RejectionFlag::FeeTooLow),
    ("low_mixin", RejectionFlag::LowMixin),
    ("overspend", RejectionFlag::Overspend),
    ("too_big", RejectionFlag::TooBig),
    ("too_few_outputs", RejectionFlag::TooFewOutputs),
    ("sanity_check_failed", RejectionFlag::SanityCheckFailed),
    ("tx_extra_too_big", RejectionFlag::ExtraTooBig),
    ("nonzero_unlock_time", RejectionFlag::NonzeroUnlockTime),
];

/// A transaction's status at a daemon.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TransactionStatus {
    /// The daemon does not have the transaction. With `--restricted-rpc`, it also hides
    /// transactions that it has not yet broadcast.
    Unknown,
    /// In the mempool.
    InPool {
        /// Whether the transaction has been relayed. Until then, the daemon omits it from its
        /// templates.
        is_relayed: bool,
    },
    /// In a block of the main chain.
    InBlock { height: u64 },
}

/// Whether an output is spent. The daemon reports neither the spending transaction nor its height.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyImageStatus {
    /// Not spent by any transaction known to the daemon.
    Unspent,
    /// Spent by a transaction in the main chain.
    SpentInChain,
    /// Spent by a transaction in the mempool.
    SpentInPool,
}

/// The current transaction fees.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct FeeEstimate {
    /// The fee per unit of weight at the lowest priority.
    #[serde(rename = "fee")]
    pub per_weight_atomic: u64,
    /// The fee per unit of weight at each priority, lowest first.
    #[serde(default, rename = "fees")]
    pub by_priority_atomic: Vec<u64>,
    /// Fees are rounded up to a multiple of this.
    #[serde(rename = "quantization_mask")]
    pub quantum_atomic: u64,
}

/// The response of `/get_transactions`. The daemon omits empty lists.
#[derive(Deserialize)]
struct TransactionsResponse {
    #[serde(default)]
    txs: Vec<Entry>,
    #[serde(default)]
    missed_tx: Vec<Hash>,
}

#[derive(Clone, Deserialize)]
struct Entry {
    tx_hash: Hash,
    in_pool: bool,
    block_height: Option<u64>,
    #[serde(default)]
    relayed: bool,
    #[serde(default)]
    pruned_as_hex: String,
}

impl Daemon {
    /// Sends a signed transaction. Safe to retry.
    pub async fn send_raw_transaction(&self, blob: &[u8]) -> Result<SendOutcome, ChainError> {
        const METHOD: &str = "/send_raw_transaction";
        // The sanity check compares the rings with the current chain, so a valid stored transaction
        // could fail it later.
        let params = json!({
            "tx_as_hex": hex::encode(blob), "do_not_relay": false, "do_sanity_checks": false,
        });
        let response = self.call_unchecked(METHOD, params).await?;
        let is_set = |flag: &str| response[flag] == true;
        if response["status"] == "Failed" {
            let flags = FLAGS.iter().filter(|(name, _)| is_set(name));
            return Ok(if is_set("double_spend") {
                SendOutcome::DoubleSpend
            } else {
                SendOutcome::Rejected(flags.map(|(_, flag)| *flag).collect())
            });
        }
        self.check_status(METHOD, &response)?;
        Ok(if is_set("not_relayed") { SendOutcome::AlreadyKnown } else { SendOutcome::Accepted })
    }

    /// Removes a transaction from the mempool, if present, so that it is validated again when
    /// resubmitted. Not available with `--restricted-rpc`.
    pub async fn flush_transaction(&self, id: Hash) -> Result<(), ChainError> {
        let flushed = self.call::<IgnoredAny>(FLUSH_TXPOOL, json!({"txids": [id]}));
        flushed.await.map(drop)
    }

    /// Returns the status of each transaction, in the order of `ids`.
    pub async fn transactions(&self, ids: &[Hash]) -> Result<Vec<TransactionStatus>, ChainError> {
        let status = |entry: Option<Entry>| {
            let Some(entry) = entry else {
                return Ok(TransactionStatus::Unknown);
            };
            let is_relayed = entry.relayed;
            match (entry.in_pool, entry.block_height) {
                (true, _) => Ok(TransactionStatus::InPool { is_relayed }),
                (false, Some(height)) => Ok(TransactionStatus::InBlock { height }),
                (false, None) => Err(self.rpc.invalid(GET_TRANSACTIONS, "a height is missing")),
            }
        };
        self.entries(ids).await?.into_iter().map(status).collect()
    }

    /// Returns the key images that a transaction spends, or `None` if the daemon does not have it.
    pub async fn transaction_key_images(
        &self,
        id: Hash,
    ) -> Result<Option<Vec<KeyImage>>, ChainError> {
        let Some(entry) = self.entries(&[id]).await?.pop().flatten() else {
            return Ok(None);
        };
        let blob = hex::decode(entry.pruned_as_hex).unwrap_or_default();
        let invalid = || self.rpc.invalid(GET_TRANSACTIONS, "the transaction cannot be decoded");
        spent_key_images(&blob).ok_or_else(invalid).map(Some)
    }

    /// Returns the transactions without their signatures, in the order of `ids`. Fails if any is
    /// unknown.
    pub async fn pruned_transactions(&self, ids: &[Hash]) -> Result<Vec<Vec<u8>>, ChainError> {
        let blob = |entry: Option<Entry>| {
            let blob = entry.and_then(|entry| hex::decode(entry.pruned_as_hex).ok());
            blob.ok_or_else(|| self.rpc.invalid(GET_TRANSACTIONS, "a transaction is missing"))
        };
        self.entries(ids).await?.into_iter().map(blob).collect()
    }

    /// Returns the total fees of a block's transactions. Also works with `--restricted-rpc`.
    pub async fn block_fees_atomic(&self, id: Hash) -> Result<u64, ChainError> {
        #[derive(Deserialize)]
        struct Response {
            #[serde(default)]
            tx_hashes: Vec<Hash>,
        }
        let Response { tx_hashes } = self.call("get_block", json!({"hash": id})).await?;
        let blobs = self.pruned_transactions(&tx_hashes).await?;
        let add = |sum: u64, blob: &Vec<u8>| sum.checked_add(crate::payment::fee_atomic(blob)?);
        let sum = blobs.iter().try_fold(0, add);
        sum.ok_or_else(|| self.rpc.invalid(GET_TRANSACTIONS, "a fee cannot be decoded"))
    }

    /// Returns the status of each key image, in the order of `key_images`.
    pub async fn is_key_image_spent(
        &self,
        key_images: &[KeyImage],
    ) -> Result<Vec<KeyImageStatus>, ChainError> {
        const METHOD: &str = "/is_key_image_spent";
        #[derive(Deserialize)]
        struct Response {
            spent_status: Vec<u8>,
        }
        let mut statuses = Vec::new();
        for chunk in key_images.chunks(KEY_IMAGES_MAX) {
            let Response { spent_status } = self.call(METHOD, json!({"key_images": chunk})).await?;
            if spent_status.len() != chunk.len() {
                return Err(self.rpc.invalid(METHOD, "it does not cover each key image"));
            }
            for number in spent_status {
                statuses.push(match number {
                    0 => KeyImageStatus::Unspent,
                    1 => KeyImageStatus::SpentInChain,
                    2 => KeyImageStatus::SpentInPool,
                    _ => return Err(self.rpc.invalid(METHOD, "it has an unknown spent status")),
                });
            }
        }
        Ok(statuses)
    }

    /// Returns the current transaction fees.
    pub async fn fee_estimate(&self) -> Result<FeeEstimate, ChainError> {
        self.call("get_fee_estimate", json!({})).await
    }

    /// Fetches the entries for `ids`. An entry is `None` only if the daemon explicitly reports it
    /// as missing.
    async fn entries(&self, ids: &[Hash]) -> Result<Vec<Option<Entry>>, ChainError> {
        let mut entries = Vec::new();
        for chunk in ids.chunks(TRANSACTIONS_MAX) {
            let params = json!({"txs_hashes": chunk, "decode_as_json": false, "prune": true});
            let found: TransactionsResponse = self.call(GET_TRANSACTIONS, params).await?;
            for id in chunk {
                let entry = found.txs.iter().find(|entry| entry.tx_hash == *id);
                if entry.is_none() && !found.missed_tx.contains(id) {
                    return Err(self.rpc.invalid(GET_TRANSACTIONS, "it omits a transaction"));
                }
                entries.push(entry.cloned());
            }
        }
        Ok(entries)
    }
}

/// Returns the key images that a full or pruned transaction spends, or `None` if it cannot be
/// decoded.
pub fn spent_key_images(blob: &[u8]) -> Option<Vec<KeyImage>> {
    let (prefix, _) = deserialize_partial::<TransactionPrefix>(blob).ok()?;
    let key_image = |input: &TxIn| match input {
        TxIn::ToKey { k_image, .. } => Some(KeyImage(k_image.image.0)),
        TxIn::Gen { .. } => None,
    };
    Some(prefix.inputs.iter().filter_map(key_image).collect())
}
