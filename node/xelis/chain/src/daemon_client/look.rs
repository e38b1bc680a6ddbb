//! Determines the status of blocks and transactions from the daemon's state.
//!
//! A daemon uses the same error code for an unknown item as for a failed request, and the message
//! changes with every release. An error is therefore never conclusive, and is followed by a query
//! with a structured response.

use serde_json::json;

use super::{
    DaemonClient,
    answer::{BlockAnswer, ExecutorAnswer, MempoolAnswer, TransactionAnswer},
    refusal,
};
use crate::{
    address::Address,
    daemon::{ChainBlock, Execution, SubmitTransactionAnswer},
    error::ChainError,
    hash::Hash,
};

impl DaemonClient {
    /// Returns `None` if the daemon does not have this block but does return others.
    pub(super) async fn read_block(&self, hash: Hash) -> Result<Option<ChainBlock>, ChainError> {
        match self.find_block(hash).await {
            Err(error) if refusal::is_about_parameters(&error) => {
                // Distinguish an unknown block from a rejected request format by fetching the top
                // block, which must exist.
                let top = self.read_info().await?.top_block_hash;
                self.find_block(top).await.map_err(|_| error)?;
                Ok(None)
            }
            answer => answer.map(Some),
        }
    }

    async fn find_block(&self, hash: Hash) -> Result<ChainBlock, ChainError> {
        let params = json!({"hash": hash, "include_txs": false});
        let read = |answer: BlockAnswer| answer.read(hash);
        self.rpc.read("get_block_by_hash", params, read).await
    }

    pub(super) async fn read_execution(&self, tx: Hash) -> Result<Option<Execution>, ChainError> {
        let params = json!({"hash": tx});
        let method = "get_transaction_executor";
        match self.rpc.call::<ExecutorAnswer>(method, params).await {
            Err(error) if refusal::is_refusal(&error) => {}
            answer => return answer.map(|executor| Some(executor.into())),
        }
        let known = self.find_transaction(tx).await?;
        let Some(block_hash) = known.and_then(|known| known.executed_in_block) else {
            return Ok(None);
        };
        let block = self.find_block(block_hash).await?;
        // A block that is no longer ordered executes no transactions.
        Ok(block.ordered.map(|ordered| Execution { block_hash, topoheight: ordered.topoheight }))
    }

    pub(super) async fn read_is_pending(&self, tx: Hash) -> Result<bool, ChainError> {
        let Some(known) = self.find_transaction(tx).await? else {
            return Ok(false);
        };
        if known.in_mempool || known.executed_in_block.is_some() {
            return Ok(known.in_mempool);
        }
        // A transaction that is also in an orphaned block is read from disk and reported as not
        // pending even if it is. Only the account's list of pending transactions is reliable.
        Ok(self.pending_of(&known.source).await?.contains(&tx))
    }

    /// Returns `None` if the daemon does not currently know the transaction. It reports a failed
    /// read the same way, so this never proves that a transaction will not be executed.
    async fn find_transaction(&self, tx: Hash) -> Result<Option<TransactionAnswer>, ChainError> {
        let params = json!({"tx_hashes": [tx]});
        let read = |[known]: [Option<TransactionAnswer>; 1]| {
            known.map(|known| known.check(tx)).transpose()
        };
        self.rpc.read("get_transactions", params, read).await
    }

    /// Returns the account's transactions in the mempool.
    async fn pending_of(&self, account: &str) -> Result<Vec<Hash>, ChainError> {
        let params = json!({"address": account});
        let pending: Result<MempoolAnswer, _> = self.rpc.call("get_mempool_cache", params).await;
        match pending {
            // For an account of the right network, this method fails only if there are no pending
            // transactions.
            Err(error) if refusal::is_judgement(&error) => Ok(Vec::new()),
            answer => answer.map(|pending| pending.txs),
        }
    }

    /// Determines the status of a transaction that was rejected without a usable error kind.
    pub(super) async fn judge_refused(
        &self,
        tx: &[u8],
        kind: String,
        message: String,
    ) -> SubmitTransactionAnswer {
        match self.find_refused(tx).await {
            Ok(Found::Executed) => SubmitTransactionAnswer::AlreadyExecuted,
            Ok(Found::Pending) => SubmitTransactionAnswer::AlreadyPending,
            Ok(Found::AnotherPending) => SubmitTransactionAnswer::NonceConflict { kind, message },
            Ok(Found::Nothing) => SubmitTransactionAnswer::Refused { kind, message },
            // Neither the error nor the chain state shows that the transaction is invalid.
            Err(error) => {
                let endpoint = self.rpc.endpoint();
                tracing::debug!(endpoint, %error, "cannot look up a rejected transaction");
                SubmitTransactionAnswer::TryLater { kind, message }
            }
        }
    }

    async fn find_refused(&self, tx: &[u8]) -> Result<Found, ChainError> {
        let hash = Hash::of(tx);
        if self.read_execution(hash).await?.is_some() {
            return Ok(Found::Executed);
        }
        if self.read_is_pending(hash).await? {
            return Ok(Found::Pending);
        }
        let Some(source) = source_of(tx).and_then(|key| Address::from_key(key, self.network).ok())
        else {
            return Ok(Found::Nothing);
        };
        Ok(match self.pending_of(source.as_str()).await?.is_empty() {
            true => Found::Nothing,
            false => Found::AnotherPending,
        })
    }
}

/// The daemon's state for a rejected transaction.
enum Found {
    Executed,
    Pending,
    /// Another transaction of the same account is in the mempool.
    AnotherPending,
    Nothing,
}

/// Returns the source account's key, which follows the version byte in every transaction.
fn source_of(tx: &[u8]) -> Option<[u8; 32]> {
    tx.get(1..33)?.try_into().ok()
}
