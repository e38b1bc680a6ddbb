//! The chain's on-disk format.
//!
//! Only blocks, their order and transactions are stored. Accounts, rewards and stability are
//! derived by re-executing the blocks.

use std::sync::Arc;

use raftpool_xelis_chain::{BlockHeader, Hash};
use serde::{Deserialize, Serialize};

use super::{Chain, Rules};
use crate::{fees::FEE_PER_KIB_ATOMIC, transaction::Transaction};

/// The persisted part of a chain.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedChain {
    network: String,
    algorithm: String,
    /// Stored only if it is above 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    first_topoheight: Option<u64>,
    blocks: Vec<SavedBlock>,
    order: Vec<Hash>,
    tips: Vec<Hash>,
    abandoned: Vec<Hash>,
    transactions: Vec<String>,
    mempool: Vec<SavedMempoolEntry>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct SavedBlock {
    header: String,
    difficulty: String,
    cumulative_difficulty: String,
    /// Stored only if it is above the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    fee_per_kib_atomic: Option<u64>,
    #[serde(default)]
    average_bytes: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct SavedMempoolEntry {
    hash: Hash,
    first_seen_s: u64,
}

/// The reason why a saved chain cannot be restored.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RestoreError {
    /// The chain was saved with another network or algorithm.
    #[error("it contains a chain for {saved}, but {wanted} is configured")]
    NetworkMismatch {
        /// Network and algorithm in the file.
        saved: String,
        /// The configured network and algorithm.
        wanted: String,
    },
    #[error("block {0} cannot be read")]
    Block(usize),
    #[error("transaction {0} cannot be read")]
    Transaction(usize),
    /// A referenced block or transaction is missing.
    #[error("{0} is missing")]
    Missing(Hash),
    #[error("it contains no blocks")]
    Empty,
}

impl Chain {
    #[must_use]
    pub fn save(&self) -> SavedChain {
        let blocks = self
            .by_height
            .values()
            .flatten()
            .filter_map(|hash| self.blocks.get(hash))
            .map(|block| SavedBlock {
                header: hex::encode(block.header.encode()),
                difficulty: block.difficulty.to_string(),
                cumulative_difficulty: block.cumulative_difficulty.to_string(),
                fee_per_kib_atomic: Some(block.fee_per_kib_atomic)
                    .filter(|fee| *fee != FEE_PER_KIB_ATOMIC),
                average_bytes: block.average_bytes,
            })
            .collect();
        let mempool = self
            .mempool
            .iter()
            .map(|pending| SavedMempoolEntry {
                hash: pending.transaction.hash,
                first_seen_s: pending.first_seen_s,
            })
            .collect();
        SavedChain {
            network: self.rules.network.to_string(),
            algorithm: self.rules.algorithm.to_string(),
            first_topoheight: Some(self.rules.first_topoheight).filter(|first| *first > 0),
            blocks,
            order: self.order.iter().map(|ordered| ordered.hash).collect(),
            tips: self.tips.clone(),
            abandoned: self.abandoned.iter().copied().collect(),
            transactions: self
                .transactions
                .values()
                .map(|known| hex::encode(&known.bytes))
                .collect(),
            mempool,
        }
    }

    /// Restores a saved chain.
    ///
    /// # Errors
    ///
    /// Fails if it is incomplete or belongs to another network.
    pub fn restore(rules: Rules, seed: u64, saved: &SavedChain) -> Result<Self, RestoreError> {
        check_network(&rules, saved)?;
        let first_topoheight = saved.first_topoheight.unwrap_or(0);
        let mut chain = Self::empty(Rules { first_topoheight, ..rules }, seed);
        for (index, saved_block) in saved.blocks.iter().enumerate() {
            let (header, difficulty, cumulative) =
                saved_block.read().ok_or(RestoreError::Block(index))?;
            let hash = chain.insert(header, difficulty, cumulative);
            if let Some(block) = chain.blocks.get_mut(&hash) {
                block.fee_per_kib_atomic =
                    saved_block.fee_per_kib_atomic.unwrap_or(FEE_PER_KIB_ATOMIC);
                block.average_bytes = saved_block.average_bytes;
            }
        }
        for (index, text) in saved.transactions.iter().enumerate() {
            let transaction = hex::decode(text)
                .ok()
                .and_then(|bytes| Transaction::decode(&bytes).ok())
                .ok_or(RestoreError::Transaction(index))?;
            chain.transactions.insert(transaction.hash, Arc::new(transaction));
        }
        chain.check_references(saved)?;
        for hash in &saved.order {
            chain.execute_block(*hash);
        }
        chain.tips.clone_from(&saved.tips);
        chain.abandoned = saved.abandoned.iter().copied().collect();
        chain.restore_mempool(saved);
        chain.update_stable();
        chain.events.clear();
        Ok(chain)
    }

    fn check_references(&self, saved: &SavedChain) -> Result<(), RestoreError> {
        if saved.order.is_empty() || saved.tips.is_empty() {
            return Err(RestoreError::Empty);
        }
        let tips = self.blocks.values().flat_map(|block| &block.header.tips);
        let mut blocks = saved.order.iter().chain(&saved.tips).chain(tips);
        if let Some(missing) = blocks.find(|hash| !self.blocks.contains_key(*hash)) {
            return Err(RestoreError::Missing(*missing));
        }
        let carried = self.blocks.values().flat_map(|block| &block.header.transactions);
        let pending = saved.mempool.iter().map(|pending| &pending.hash);
        match carried.chain(pending).find(|hash| !self.transactions.contains_key(*hash)) {
            Some(missing) => Err(RestoreError::Missing(*missing)),
            None => Ok(()),
        }
    }

    fn restore_mempool(&mut self, saved: &SavedChain) {
        for pending in &saved.mempool {
            if let Some(transaction) = self.transactions.get(&pending.hash) {
                self.mempool.add(transaction.clone(), pending.first_seen_s);
            }
        }
        let pending = &self.mempool;
        for hash in self.transactions.keys().filter(|hash| pending.get(hash).is_none()) {
            // A transaction whose block was removed stays known, with an empty list of blocks.
            self.blocks_of_transaction.entry(*hash).or_default();
        }
    }
}

impl SavedBlock {
    fn read(&self) -> Option<(BlockHeader, u128, u128)> {
        let header = BlockHeader::decode(&hex::decode(&self.header).ok()?).ok()?;
        Some((header, self.difficulty.parse().ok()?, self.cumulative_difficulty.parse().ok()?))
    }
}

fn check_network(rules: &Rules, saved: &SavedChain) -> Result<(), RestoreError> {
    let wanted = format!("{} with {}", rules.network, rules.algorithm);
    let saved = format!("{} with {}", saved.network, saved.algorithm);
    if saved == wanted { Ok(()) } else { Err(RestoreError::NetworkMismatch { saved, wanted }) }
}
