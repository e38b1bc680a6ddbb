//! Executes and reverts blocks: rewards, fees, nonces and balances.

use std::sync::Arc;

use raftpool_xelis_chain::Hash;
use serde_json::json;

use super::{Chain, DEV_KEY, Execution, OrderedBlock, order::RevertPolicy};
use crate::{
    emission,
    fees::{self, FEE_PER_KIB_ATOMIC},
    transaction::{Draft, Purpose, Transaction},
};

impl Chain {
    /// Appends a block to the order and executes its transactions.
    pub(super) fn execute_block(&mut self, hash: Hash) {
        let Some(block) = self.blocks.get(&hash) else {
            return;
        };
        let (miner, height) = (block.header.miner_key, block.header.height);
        let per_kib_atomic = block.fee_per_kib_atomic;
        let carried = block.header.transactions.clone();
        let topoheight = self.next_topoheight();
        let supply_before = self.supply_atomic();
        let reward = emission::reward(supply_before, height);
        let mut ordered = OrderedBlock {
            hash,
            reward,
            supply_atomic: supply_before + reward.total_atomic,
            fees_atomic: 0,
            burned_atomic: 0,
            burned_supply_atomic: self.burned_supply_atomic(),
            executed: Vec::new(),
            touched: vec![DEV_KEY, miner],
        };
        self.accounts.credit(DEV_KEY, reward.dev_atomic, topoheight);
        self.accounts.credit(miner, reward.miner_atomic, topoheight);
        for transaction in carried {
            self.execute(transaction, topoheight, per_kib_atomic, &mut ordered);
        }
        ordered.burned_supply_atomic += ordered.burned_atomic;
        if ordered.fees_atomic > 0 {
            self.accounts.credit(miner, ordered.fees_atomic, topoheight);
        }
        self.topoheights.insert(hash, topoheight);
        self.order.push(ordered);
    }

    /// Reverts every block from `topoheight` onward, newest first, and removes it from the order.
    pub(super) fn revert_from(&mut self, topoheight: u64) -> Vec<(u64, OrderedBlock)> {
        let mut removed = Vec::new();
        while self.next_topoheight() > topoheight {
            let Some(ordered) = self.order.pop() else {
                break;
            };
            let at = self.next_topoheight();
            for key in &ordered.touched {
                self.accounts.undo_from(key, at);
            }
            for execution in &ordered.executed {
                self.executed_in.remove(&execution.hash);
            }
            self.topoheights.remove(&ordered.hash);
            removed.push((at, ordered));
        }
        removed.reverse();
        removed
    }

    /// Handles the transactions of reverted blocks, and drops mempool transactions whose nonce has
    /// been used.
    pub(super) fn settle_unexecuted(
        &mut self,
        removed: &[(u64, OrderedBlock)],
        policy: RevertPolicy,
    ) {
        let reverted: Vec<Arc<Transaction>> = removed
            .iter()
            .flat_map(|(_, ordered)| &ordered.executed)
            .map(|execution| &execution.hash)
            .filter(|hash| !self.executed_in.contains_key(*hash))
            .filter_map(|hash| self.transactions.get(hash).cloned())
            .collect();
        for transaction in reverted {
            let fields = transaction.to_json(self.rules.network);
            self.emit("transaction_orphaned", fields);
            if policy == RevertPolicy::ReturnToMempool {
                self.return_to_mempool(transaction);
            }
        }
        let accounts = &self.accounts;
        self.mempool.drop_used(|key| accounts.next_nonce(key));
        self.mempool.drop_after_gaps(|key| accounts.next_nonce(key));
    }

    fn return_to_mempool(&mut self, transaction: Arc<Transaction>) {
        if self.has_free_nonce(&transaction) {
            self.mempool.add(transaction, self.now_ms() / 1_000);
        }
    }

    /// Executes a transaction if it has the next nonce, its sender can pay, and its fee limit
    /// covers the block's required fee. Otherwise skips it.
    fn execute(
        &mut self,
        hash: Hash,
        topoheight: u64,
        per_kib_atomic: u64,
        ordered: &mut OrderedBlock,
    ) {
        let Some(transaction) = self.transactions.get(&hash).cloned() else {
            return;
        };
        let draft = &transaction.draft;
        let required_atomic = self.minimum_fee_atomic(&transaction, per_kib_atomic);
        if self.executed_in.contains_key(&hash)
            || self.accounts.next_nonce(&draft.source) != draft.nonce
            || self.accounts.balance_atomic(&draft.source) < draft.reserved_atomic()
            || draft.fee_limit_atomic < required_atomic
        {
            return;
        }
        // The unused part of the fee limit is refunded to the sender.
        let fee_paid_atomic = draft.fee_atomic.max(required_atomic);
        let spent_atomic = draft.with_fee_atomic(fee_paid_atomic);
        self.accounts.spend(draft.source, spent_atomic, topoheight);
        ordered.touched.push(draft.source);
        self.pay_out(draft, topoheight, ordered);
        let beyond_usual_atomic = per_kib_atomic.saturating_sub(FEE_PER_KIB_ATOMIC)
            * fees::ceil_kib(transaction.bytes.len());
        let burned_atomic = fees::burned_atomic(beyond_usual_atomic);
        ordered.fees_atomic += fee_paid_atomic - burned_atomic;
        ordered.burned_atomic += burned_atomic;
        ordered.executed.push(Execution { hash, fee_paid_atomic });
        self.executed_in.insert(hash, ordered.hash);
        self.mempool.remove(&hash);
        let fields =
            json!({ "block_hash": ordered.hash, "topoheight": topoheight, "tx_hash": hash });
        self.emit("transaction_executed", fields);
    }

    fn pay_out(&mut self, draft: &Draft, topoheight: u64, ordered: &mut OrderedBlock) {
        for payment in &draft.payments {
            let amount_atomic = payment.amount_atomic;
            match draft.purpose {
                Purpose::Transfers => {
                    let accounts = &mut self.accounts;
                    accounts.credit(payment.destination, amount_atomic, topoheight);
                    ordered.touched.push(payment.destination);
                }
                Purpose::ContractCall => {
                    let burned_atomic = fees::burned_atomic(amount_atomic);
                    ordered.fees_atomic += amount_atomic - burned_atomic;
                    ordered.burned_atomic += burned_atomic;
                }
                Purpose::Blob => {}
            }
        }
    }
}
