//! Where blocks and transactions are, found out from what the daemon has.
//!
//! A daemon refuses a question about what it does not know with the same code as one that it
//! failed to answer, and in other words with every release. So a refusal decides nothing: it leads
//! to a question whose answer has a structure.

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
    /// None: the daemon does not have the block, although it has others.
    pub(super) async fn read_block(&self, hash: Hash) -> Result<Option<ChainBlock>, ChainError> {
        match self.find_block(hash).await {
            Err(error) if refusal::is_about_parameters(&error) => {
                // Did it refuse this block, or the way of asking? It surely has its own top.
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
        // A block that has left the order executes nothing any more.
        Ok(block.ordered.map(|ordered| Execution { block_hash, topoheight: ordered.topoheight }))
    }

    pub(super) async fn read_is_pending(&self, tx: Hash) -> Result<bool, ChainError> {
        let Some(known) = self.find_transaction(tx).await? else {
            return Ok(false);
        };
        if known.in_mempool || known.executed_in_block.is_some() {
            return Ok(known.in_mempool);
        }
        // A transaction that also sits in an orphaned block is read from disk and shown as not
        // pending although it may be; only the account's list of pending transactions tells.
        Ok(self.pending_of(&known.source).await?.contains(&tx))
    }

    /// None: the daemon does not know the transaction now. It says the same of one that it failed
    /// to read, so this is never proof that a transaction will not be executed.
    async fn find_transaction(&self, tx: Hash) -> Result<Option<TransactionAnswer>, ChainError> {
        let params = json!({"tx_hashes": [tx]});
        let read = |[known]: [Option<TransactionAnswer>; 1]| {
            known.map(|known| known.check(tx)).transpose()
        };
        self.rpc.read("get_transactions", params, read).await
    }

    /// The account's transactions in the mempool.
    async fn pending_of(&self, account: &str) -> Result<Vec<Hash>, ChainError> {
        let params = json!({"address": account});
        let pending: Result<MempoolAnswer, _> = self.rpc.call("get_mempool_cache", params).await;
        match pending {
            // The only thing that this method refuses about an account of the right network is to
            // say nothing.
            Err(error) if refusal::is_judgement(&error) => Ok(Vec::new()),
            answer => answer.map(|pending| pending.txs),
        }
    }

    /// What became of a transaction that was refused without a reason that can be read.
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
            // Neither the refusal nor the state says anything against the transaction.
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

/// What the daemon has of a refused transaction.
enum Found {
    Executed,
    Pending,
    /// Another one of its account waits in the mempool.
    AnotherPending,
    Nothing,
}

/// The paying account's key, which follows the version in every transaction.
fn source_of(tx: &[u8]) -> Option<[u8; 32]> {
    tx.get(1..33)?.try_into().ok()
}
