//! Determines the status of blocks and transactions from the daemon's state.
//!
//! A daemon uses the same error code for an unknown item as for a failed request, and the message
//! changes with every release. An error is therefore never conclusive, and is followed by a query
//! with a structured response.

use serde_json::json;

use super::{
    DaemonClient, rejection,
    response::{BlockResponse, ExecutorResponse, MempoolResponse, TransactionResponse},
};
use crate::{
    address::Address,
    daemon::{ChainBlock, Execution, SubmitTransactionResponse},
    error::ChainError,
    hash::Hash,
};

impl DaemonClient {
    /// Returns `None` if the daemon does not have this block but does return others.
    pub(super) async fn read_block(&self, hash: Hash) -> Result<Option<ChainBlock>, ChainError> {
        match self.find_block(hash).await {
            Err(error) if rejection::is_invalid_params(&error) => {
                // Distinguish an unknown block from a rejected request format by fetching the top
                // block, which must exist.
                let top = self.read_info().await?.top_block_hash;
                self.find_block(top).await.map_err(|_| error)?;
                Ok(None)
            }
            response => response.map(Some),
        }
    }

    async fn find_block(&self, hash: Hash) -> Result<ChainBlock, ChainError> {
        let params = json!({"hash": hash, "include_txs": false});
        let read = |response: BlockResponse| response.read(hash);
        self.rpc.read("get_block_by_hash", params, read).await
    }

    pub(super) async fn read_execution(&self, tx: Hash) -> Result<Option<Execution>, ChainError> {
        let params = json!({"hash": tx});
        let method = "get_transaction_executor";
        match self.rpc.call::<ExecutorResponse>(method, params).await {
            Err(error) if rejection::is_rejection(&error) => {}
            response => return response.map(|executor| Some(executor.into())),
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
    async fn find_transaction(&self, tx: Hash) -> Result<Option<TransactionResponse>, ChainError> {
        let params = json!({"tx_hashes": [tx]});
        let read = |[known]: [Option<TransactionResponse>; 1]| {
            known.map(|known| known.check(tx)).transpose()
        };
        self.rpc.read("get_transactions", params, read).await
    }

    /// Returns the account's transactions in the mempool.
    async fn pending_of(&self, account: &str) -> Result<Vec<Hash>, ChainError> {
        let params = json!({"address": account});
        let pending: Result<MempoolResponse, _> = self.rpc.call("get_mempool_cache", params).await;
        match pending {
            // For an account of the right network, this method fails only if there are no pending
            // transactions.
            Err(error) if rejection::rejects_input(&error) => Ok(Vec::new()),
            response => response.map(|pending| pending.txs),
        }
    }

    /// Determines the status of a transaction that was rejected without a usable error kind.
    pub(super) async fn classify_rejected(
        &self,
        tx: &[u8],
        kind: String,
        message: String,
    ) -> SubmitTransactionResponse {
        match self.find_rejected(tx).await {
            Ok(TransactionStatus::Executed) => SubmitTransactionResponse::AlreadyExecuted,
            Ok(TransactionStatus::Pending) => SubmitTransactionResponse::AlreadyPending,
            Ok(TransactionStatus::AnotherPending) => {
                SubmitTransactionResponse::NonceConflict { kind, message }
            }
            Ok(TransactionStatus::Absent) => SubmitTransactionResponse::Rejected { kind, message },
            // Neither the error nor the chain state shows that the transaction is invalid.
            Err(error) => {
                let endpoint = self.rpc.endpoint();
                tracing::debug!(endpoint, %error, "cannot look up a rejected transaction");
                SubmitTransactionResponse::TryLater { kind, message }
            }
        }
    }

    async fn find_rejected(&self, tx: &[u8]) -> Result<TransactionStatus, ChainError> {
        let hash = Hash::of(tx);
        if self.read_execution(hash).await?.is_some() {
            return Ok(TransactionStatus::Executed);
        }
        if self.read_is_pending(hash).await? {
            return Ok(TransactionStatus::Pending);
        }
        let Some(source) = source_of(tx).and_then(|key| Address::from_key(key, self.network).ok())
        else {
            return Ok(TransactionStatus::Absent);
        };
        Ok(if self.pending_of(source.as_str()).await?.is_empty() {
            TransactionStatus::Absent
        } else {
            TransactionStatus::AnotherPending
        })
    }
}

/// The daemon's state for a rejected transaction.
enum TransactionStatus {
    Executed,
    Pending,
    /// Another transaction of the same account is in the mempool.
    AnotherPending,
    Absent,
}

/// Returns the source account's key, which follows the version byte in every transaction.
fn source_of(tx: &[u8]) -> Option<[u8; 32]> {
    tx.get(1..33)?.try_into().ok()
}
