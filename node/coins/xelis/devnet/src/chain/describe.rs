//! Formats blocks and transactions like the daemon's RPC responses.

use raftpool_xelis_chain::Hash;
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
        let mut response = json!({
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
            && let Some(ordered) = self.ordered(topoheight)
        {
            response["topoheight"] = json!(topoheight);
            response["reward"] = json!(ordered.reward.total_atomic);
            response["miner_reward"] = json!(ordered.reward.miner_atomic);
            response["dev_reward"] = json!(ordered.reward.dev_atomic);
            response["supply"] = json!(ordered.supply_atomic);
            response["total_fees"] = json!(ordered.fees_atomic);
            response["total_fees_burned"] = json!(ordered.burned_atomic);
        }
        if include_transactions {
            let transactions: Vec<Value> = header
                .transactions
                .iter()
                .filter_map(|transaction| self.transactions.get(transaction))
                .map(|transaction| transaction.to_json(self.rules.network))
                .collect();
            response["transactions"] = Value::Array(transactions);
        }
        Some(response)
    }

    /// Returns the `get_transaction` result for a transaction, or `None` if it is unknown.
    #[must_use]
    pub fn transaction_json(&self, hash: &Hash) -> Option<Value> {
        let in_blocks = self.blocks_of_transaction.get(hash);
        let pending = self.mempool.get(hash);
        // The official daemon knows a transaction if it was ever in a block or is in the mempool.
        if in_blocks.is_none() && pending.is_none() {
            return None;
        }
        let transaction = self.transactions.get(hash)?;
        let mut response = transaction.to_json(self.rules.network);
        if let Some(fee_paid_atomic) = self.reported_fee_atomic(transaction) {
            let limit_atomic = transaction.draft.fee_limit_atomic;
            response["fee_paid"] = json!(fee_paid_atomic);
            response["fee_refund"] = json!(limit_atomic - fee_paid_atomic);
        }
        response["blocks"] = json!(in_blocks);
        response["executed_in_block"] = json!(self.executor_of(hash));
        // The daemon checks stored blocks first, so a transaction in any block is never reported as
        // pending.
        let shown_pending = pending.filter(|_| in_blocks.is_none());
        response["in_mempool"] = json!(shown_pending.is_some());
        response["first_seen"] = json!(shown_pending.map(|pending| pending.first_seen_s));
        Some(response)
    }

    /// Returns all executed transactions in execution order.
    #[must_use]
    pub fn executed_transactions(&self) -> Vec<ExecutedTransaction> {
        let mut list = Vec::new();
        for (topoheight, ordered) in (self.rules.first_topoheight..).zip(&self.order) {
            for execution in &ordered.executed {
                list.extend(self.describe_execution(execution, ordered.hash, topoheight));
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
    fn reported_fee_atomic(&self, transaction: &Transaction) -> Option<u64> {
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
