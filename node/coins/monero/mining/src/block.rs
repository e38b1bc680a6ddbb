//! Submits a found block to the network.
//!
//! The block is sent to all daemons until it is in a main chain or another block takes its height.
//! Daemons identify blocks by ID, so resubmission is idempotent.

use std::sync::Arc;
use std::time::Duration;

use raftpool_base::backoff::Backoff;
use raftpool_coin_traits::CountSubmission;
use raftpool_monero_chain::daemon::BlockOutcome;
use raftpool_monero_chain::{Block, DaemonSet};
use tokio::time::Instant;

use crate::jobs::{Job, JobBoard};

/// Operators filter all mining server logs by the `raftpool_stratum` prefix.
const LOG_TARGET: &str = "raftpool_stratum::monero::block";

const BACKOFF_FIRST: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(2);
/// Maximum time spent resubmitting. Without a daemon the tip is unknown, but after five block times
/// it has almost certainly changed.
const SUBMITTING_MAX: Duration = Duration::from_secs(10 * 60);

pub(crate) struct Submission {
    pub(crate) block: Block,
    pub(crate) job: Job,
    pub(crate) daemons: DaemonSet,
    pub(crate) board: Arc<JobBoard>,
    pub(crate) count: CountSubmission,
}

impl Submission {
    pub(crate) async fn run(self) {
        let (id, started) = (self.block.id, Instant::now());
        let mut backoff = Backoff::new(BACKOFF_FIRST, BACKOFF_MAX);
        loop {
            // Evaluated before submitting, because afterwards the new tip may be this block.
            let is_last_attempt =
                !self.board.is_on_tip(&self.job) || started.elapsed() > SUBMITTING_MAX;
            match self.daemons.submit_block(&self.block).await.outcome() {
                Ok(BlockOutcome::Accepted(_)) => {
                    (self.count)("accepted");
                    self.board.block_accepted.notify_one();
                    tracing::info!(target: LOG_TARGET, block = %id, "block accepted by the network");
                    return;
                }
                Ok(BlockOutcome::Rejected(error)) if is_last_attempt => {
                    (self.count)("refused");
                    tracing::error!(target: LOG_TARGET, block = %id, %error, "block rejected by \
                        the daemons");
                    return;
                }
                // A daemon that is shutting down rejects a valid block with the same code.
                Ok(BlockOutcome::Rejected(error)) => {
                    (self.count)("refused_for_now");
                    if backoff.is_first() {
                        tracing::error!(target: LOG_TARGET, block = %id, %error, "block rejected \
                            by the daemons; retrying until the tip changes");
                    }
                }
                Ok(BlockOutcome::NotInMainChain) if is_last_attempt => {
                    (self.count)("not_in_main_chain");
                    tracing::warn!(target: LOG_TARGET, block = %id, "another block has taken the \
                        height of a found block");
                    return;
                }
                // The daemons may not have the parent yet.
                Ok(BlockOutcome::NotInMainChain) => (self.count)("refused_for_now"),
                Ok(BlockOutcome::Unverified(error)) | Err(error) if is_last_attempt => {
                    (self.count)("given_up");
                    tracing::error!(target: LOG_TARGET, block = %id, %error, "gave up submitting \
                        a block");
                    return;
                }
                Ok(BlockOutcome::Unverified(error)) | Err(error) => {
                    (self.count)("failed");
                    if backoff.is_first() {
                        tracing::error!(target: LOG_TARGET, block = %id, %error, "no daemon \
                            confirmed the block; retrying");
                    }
                }
            }
            tokio::time::sleep(backoff.next_delay()).await;
        }
    }
}
