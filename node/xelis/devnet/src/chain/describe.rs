//! Formats blocks and transactions like the daemon's RPC responses.

use raftpool_chain::Hash;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Block, Chain, Execution};
use crate::transaction::{Transaction, address_text};

/// An executed transaction and its payments. Tests compare payouts against these records.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExecutedTransaction {
    /// BLAKE3 hash of the transaction's bytes.
    pub hash: Hash,
    /// Address of the sender.
    pub source: String,
    pub nonce: u64,
    /// Fee charged by the chain.
    pub fee_atomic: u64,
    /// Addresses and amounts in atomic units, in order.
    pub payments: Vec<(String, u64)>,
    /// The block that executed the transaction.
    pub block_hash: Hash,
    /// Topoheight of that block.
    pub topoheight: u64,
    /// Whether that topoheight is final.
    pub is_stable: bool,
}

impl Chain {
    /// Returns the `get_block_by_hash` result for a block, or `None` if it is unknown.
    #[must_use]
    pub fn block_json(&self, hash: &Hash, include_transactions: bool) -> Option<Value> {
        let block = self.block(hash)?;
        let header = &block.header;
        let mut answer = json!({
            "block_type": self.block_type(hash),
            "cumulative_difficulty": block.cumulative_difficulty.to_string(),
            "difficulty": block.difficulty.to_string(),
            "extra_nonce": hex::encode(header.extra_nonce),
            "hash": hash.to_string(),
            "height": header.height,
            "miner": address_text(&header.miner_key, self.rules.network),
            "nonce": header.nonce,
            "timestamp": header.timestamp_ms,
            "tips": header.tips,
            "total_size_in_bytes": self.size_of(block),
            "txs_hashes": header.transactions,
            "version": header.version,
        });
        if let Some(topoheight) = self.topoheight_of(hash)
            && let Some(placed) = self.placed(topoheight)
        {
            answer["topoheight"] = json!(topoheight);
            answer["reward"] = json!(placed.reward.total_atomic);
            answer["miner_reward"] = json!(placed.reward.miner_atomic);
            answer["dev_reward"] = json!(placed.reward.dev_atomic);
            answer["supply"] = json!(placed.supply_atomic);
            answer["total_fees"] = json!(placed.fees_atomic);
            answer["total_fees_burned"] = json!(placed.burned_atomic);
        }
        if include_transactions {
            let transactions: Vec<Value> = header
                .transactions
                .iter()
                .filter_map(|transaction| self.transactions.get(transaction))
                .map(|transaction| transaction.to_json(self.rules.network))
                .collect();
            answer["transactions"] = Value::Array(transactions);
        }
        Some(answer)
    }

    /// Returns the `get_transaction` result for a transaction, or `None` if it is unknown.
    #[must_use]
    pub fn transaction_json(&self, hash: &Hash) -> Option<Value> {
        let in_blocks = self.blocks_of_transaction.get(hash);
        let waiting = self.mempool.get(hash);
        // The official daemon knows a transaction if it was ever in a block or is in the mempool.
        if in_blocks.is_none() && waiting.is_none() {
            return None;
        }
        let transaction = self.transactions.get(hash)?;
        let mut answer = transaction.to_json(self.rules.network);
        if let Some(fee_paid_atomic) = self.told_fee_atomic(transaction) {
            let limit_atomic = transaction.draft.fee_limit_atomic;
            answer["fee_paid"] = json!(fee_paid_atomic);
            answer["fee_refund"] = json!(limit_atomic - fee_paid_atomic);
        }
        answer["blocks"] = json!(in_blocks);
        answer["executed_in_block"] = json!(self.executor_of(hash));
        // The daemon checks stored blocks first, so a transaction in any block is never reported as
        // pending.
        let shown_waiting = waiting.filter(|_| in_blocks.is_none());
        answer["in_mempool"] = json!(shown_waiting.is_some());
        answer["first_seen"] = json!(shown_waiting.map(|waiting| waiting.first_seen_s));
        Some(answer)
    }

    /// Returns all executed transactions in execution order.
    #[must_use]
    pub fn executed_transactions(&self) -> Vec<ExecutedTransaction> {
        let mut list = Vec::new();
        for (topoheight, placed) in self.order.iter().enumerate() {
            for execution in &placed.executed {
                list.extend(self.describe_execution(execution, placed.hash, topoheight as u64));
            }
        }
        list
    }

    #[must_use]
    pub fn executed_count(&self) -> usize {
        self.executed_in.len()
    }

    /// Returns the fee that the daemon reports for an executed transaction.
    ///
    /// The daemon computes it at request time, so it omits the fee for accounts that the
    /// transaction itself created.
    fn told_fee_atomic(&self, transaction: &Transaction) -> Option<u64> {
        let block = self.block(&self.executor_of(&transaction.hash)?)?;
        let required_atomic = self.minimum_fee_atomic(transaction, block.fee_per_kib_atomic);
        Some(transaction.draft.fee_atomic.max(required_atomic))
    }

    fn describe_execution(
        &self,
        execution: &Execution,
        block_hash: Hash,
        topoheight: u64,
    ) -> Option<ExecutedTransaction> {
        let transaction = self.transactions.get(&execution.hash)?;
        let network = self.rules.network;
        let draft = &transaction.draft;
        let payments = draft
            .payments
            .iter()
            .map(|payment| {
                (
                    payment.payee(network).map_or_else(
                        || address_text(&payment.destination, network),
                        |payee| payee.to_string(),
                    ),
                    payment.amount_atomic,
                )
            })
            .collect();
        Some(ExecutedTransaction {
            hash: transaction.hash,
            source: address_text(&draft.source, network),
            nonce: draft.nonce,
            fee_atomic: execution.fee_paid_atomic,
            payments,
            block_hash,
            topoheight,
            is_stable: topoheight <= self.stable_topoheight,
        })
    }

    fn size_of(&self, block: &Block) -> usize {
        let carried: usize = block
            .header
            .transactions
            .iter()
            .filter_map(|hash| self.transactions.get(hash))
            .map(|transaction| transaction.bytes.len())
            .sum();
        block.header.encode().len() + carried
    }
}
