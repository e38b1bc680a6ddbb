//! Submits found blocks to the network.
//!
//! A block is resubmitted for as long as the chain could still accept it, because a daemon may lag,
//! restart or fail. Daemons identify blocks by hash, so resubmission is idempotent.

use std::sync::Arc;
use std::time::Duration;

use raftpool_base::backoff::Backoff;
use raftpool_coin_traits::CountSubmission;
use raftpool_xelis_chain::{BlockHeader, ChainError, Hash, MiningDaemon, SubmitBlockResponse};
use tokio::time::Instant;

use super::jobs::Job;
use super::work::Work;

/// Operators filter the whole mining server by the name `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::block";

/// Initial delay between submission attempts.
const BACKOFF_FIRST: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(2);
/// Bounds the retries if no daemon can report whether the chain would still accept the block. A
/// block normally falls below the stable height within minutes, unless the chain has stalled
/// because its only daemon is down.
const SUBMIT_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// Metric label of a permanent rejection.
const REJECTED: &str = "refused";

/// A found block.
pub(crate) struct Block {
    pub(crate) hash: Hash,
    header: BlockHeader,
}

impl Block {
    /// Creates the block that `work` solves.
    pub(crate) fn new(job: &Job, work: &Work) -> Self {
        Self { hash: work.0.block_hash(), header: job.template.header.with_work(&work.0) }
    }
}

/// Sends blocks to the daemons.
pub(crate) struct BlockSubmitter {
    pub(crate) daemons: Arc<dyn MiningDaemon>,
    pub(crate) count: CountSubmission,
}

impl BlockSubmitter {
    /// Submits a block until the network accepts it or no longer can.
    pub(crate) async fn submit(&self, block: Block) {
        let Block { hash, header } = block;
        let started = Instant::now();
        let mut backoff = Backoff::new(BACKOFF_FIRST, BACKOFF_MAX);
        let mut reason = String::new();
        for attempt in 1_u32.. {
            let response = self.daemons.submit_block(&header).await;
            let result = metric_label(&response);
            (self.count)(result);
            let has_responded = response.is_ok();
            match response {
                Ok(SubmitBlockResponse::Accepted | SubmitBlockResponse::AlreadyInChain) => {
                    tracing::info!(target: LOG_TARGET, block = %hash, attempt, result, "block accepted by the network");
                    return;
                }
                Ok(SubmitBlockResponse::Rejected { kind, message }) => {
                    if result == REJECTED {
                        tracing::warn!(target: LOG_TARGET, block = %hash, attempt, kind, message, "block rejected by \
                            the daemons");
                        return;
                    }
                    // Log only when the reason changes, so that repeated lines do not hide others.
                    if std::mem::replace(&mut reason, kind.clone()) != kind {
                        tracing::warn!(target: LOG_TARGET, block = %hash, attempt, kind, message, "block temporarily \
                            rejected; retrying");
                    }
                }
                Err(error) => {
                    let text = error.with_causes();
                    if std::mem::replace(&mut reason, text.clone()) != text {
                        tracing::error!(target: LOG_TARGET, block = %hash, attempt, error = text, "no daemon accepted \
                            the block; retrying");
                    }
                }
            }
            let is_too_late = has_responded && self.is_below_stable_height(&header).await;
            if is_too_late || started.elapsed() > SUBMIT_TIMEOUT {
                break;
            }
            tokio::time::sleep(backoff.next_delay()).await;
        }
        (self.count)("given_up");
        tracing::error!(target: LOG_TARGET, block = %hash, reason, "gave up submitting a block");
    }

    /// Returns whether the stable height has passed the block, after which the chain no longer
    /// accepts it. Returns `false` if no daemon responds.
    async fn is_below_stable_height(&self, header: &BlockHeader) -> bool {
        let info = self.daemons.info().await;
        info.is_ok_and(|info| info.stable_height > header.height)
    }
}

/// Returns the metric label for a submission's result.
fn metric_label(response: &Result<SubmitBlockResponse, ChainError>) -> &'static str {
    match response {
        Ok(SubmitBlockResponse::Accepted) => "accepted",
        Ok(SubmitBlockResponse::AlreadyInChain) => "already_in_chain",
        Ok(rejection) if rejection.is_retryable() => "refused_for_now",
        Ok(_) => REJECTED,
        Err(_) => "failed",
    }
}
