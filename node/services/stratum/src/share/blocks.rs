//! Handles shares that meet the block target: submits the block to the daemons, then records it in
//! the ledger.
//!
//! Submission comes first, regardless of the job's age. The block and its share are then recorded
//! in one log entry, which is proposed until it is stored. The ledger identifies blocks by hash, so
//! retries are idempotent.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use raftpool_coin_traits::FoundBlock;
use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{RecordBlock, RejectReason};
use tokio::runtime::Handle;
use tokio_util::task::TaskTracker;

use super::Share;
use super::proposer::{Proposer, Undecided};
use super::responder::Responder;
use crate::client::Account;

/// Displays as hexadecimal.
#[derive(Clone, Copy)]
struct BlockHash([u8; 32]);

impl fmt::Display for BlockHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// Submits and records found blocks.
pub(crate) struct FoundBlocks {
    pub(crate) proposer: Proposer,
    pub(crate) responder: Arc<Responder>,
    pub(crate) no_quorum_wait: Duration,
    /// Needed because the verifier threads run outside the runtime.
    pub(crate) runtime: Handle,
    pub(crate) tasks: TaskTracker,
}

impl FoundBlocks {
    /// Starts submitting and recording a block. Returns immediately.
    pub(crate) fn found(self: &Arc<Self>, share: Share, block: FoundBlock) {
        let hash = BlockHash(block.hash);
        self.tasks.spawn_on(block.submission, &self.runtime);

        self.responder.metrics.blocks_found.inc();
        let account = share.client.account.get();
        tracing::info!(
            block = %hash,
            height = share.job.height(),
            heights_late = share.heights_late,
            difficulty = %block.difficulty,
            miner = account.map(|account| &*account.address),
            worker = account.map(Account::public_name),
            "block found"
        );
        let blocks = self.clone();
        self.tasks.spawn_on(async move { blocks.record(share, hash).await }, &self.runtime);
    }

    /// Proposes the block's record until it is stored. The share gets its response when the record
    /// is stored or the quorum wait expires.
    async fn record(&self, share: Share, hash: BlockHash) {
        let Some(share_command) = share.command() else {
            return;
        };
        let command = self.proposer.command(Body::RecordBlock(RecordBlock {
            hash: hash.0.to_vec(),
            height: share.job.height(),
            share: Some(share_command),
            heights_late: u32::try_from(share.heights_late).unwrap_or(u32::MAX),
            node_id: self.proposer.node_id,
        }));
        let deadline = share.waiting_since + self.no_quorum_wait;
        match self.proposer.propose(&command, Some(deadline)).await {
            Ok(outcome) => self.recorded(Some(share), hash, outcome),
            Err(undecided) => {
                share.seen_shares().mark_uncertain(share.key);
                let message = "block found and submitted to the network, but the pool's cluster \
                    has no quorum to record it yet";
                self.responder.reject(share, RejectReason::NoQuorum, message);
                tracing::error!(block = %hash, ?undecided, "cannot record a found block yet: no \
                    quorum");
                if undecided != Undecided::Stopped
                    && let Ok(outcome) = self.proposer.propose(&command, None).await
                {
                    self.recorded(None, hash, outcome);
                }
            }
        }
    }

    fn recorded(&self, share: Option<Share>, hash: BlockHash, outcome: Outcome) {
        let count = |result| self.responder.metrics.block_records.of(result).inc();
        let rejection = match outcome {
            Outcome::Done => {
                count("recorded");
                tracing::info!(block = %hash, "block recorded");
                if let Some(share) = share {
                    self.responder.accept(share);
                }
                return;
            }
            Outcome::Rejected(rejection) => rejection.to_string(),
            other => format!("{other:?}"),
        };
        count("rejected");
        tracing::error!(block = %hash, rejection, "the ledger rejected a found block");
        if let Some(share) = share {
            let message = format!("the pool's ledger rejected the block: {rejection}");
            self.responder.reject(share, RejectReason::RejectUnspecified, message);
        }
    }
}
