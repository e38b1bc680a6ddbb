//! Submits found blocks to the network.
//!
//! A block is resubmitted for as long as the chain could still accept it, because a daemon may lag,
//! restart or fail. Daemons identify blocks by hash, so resubmission is idempotent.

use std::sync::Arc;
use std::time::Duration;

use raftpool_chain::{BlockHeader, ChainError, Hash, MiningDaemon, SubmitBlockAnswer};
use raftpool_coin::CountSubmission;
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
const SUBMITTING_MAX: Duration = Duration::from_secs(15 * 60);

/// Metric label of a permanent rejection.
const REFUSED: &str = "refused";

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
        let begun = Instant::now();
        let mut backoff = BACKOFF_FIRST;
        let mut reason = String::new();
        for attempt in 1_u32.. {
            let answer = self.daemons.submit_block(&header).await;
            let result = result_of(&answer);
            (self.count)(result);
            let has_spoken = answer.is_ok();
            match answer {
                Ok(SubmitBlockAnswer::Accepted | SubmitBlockAnswer::AlreadyInChain) => {
                    tracing::info!(target: LOG_TARGET, block = %hash, attempt, result, "block accepted by the network");
                    return;
                }
                Ok(SubmitBlockAnswer::Refused { kind, message }) => {
                    if result == REFUSED {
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
            let is_too_late = has_spoken && self.is_out_of_reach(&header).await;
            if is_too_late || begun.elapsed() > SUBMITTING_MAX {
                break;
            }
            tokio::time::sleep(backoff).await;
            backoff = (backoff * 2).min(BACKOFF_MAX);
        }
        (self.count)("given_up");
        tracing::error!(target: LOG_TARGET, block = %hash, reason, "gave up submitting a block");
    }

    /// Returns whether the stable height has passed the block, after which the chain no longer
    /// accepts it. Returns `false` if no daemon responds.
    async fn is_out_of_reach(&self, header: &BlockHeader) -> bool {
        let info = self.daemons.info().await;
        info.is_ok_and(|info| info.stable_height > header.height)
    }
}

/// Returns the metric label for a submission's result.
fn result_of(answer: &Result<SubmitBlockAnswer, ChainError>) -> &'static str {
    match answer {
        Ok(SubmitBlockAnswer::Accepted) => "accepted",
        Ok(SubmitBlockAnswer::AlreadyInChain) => "already_in_chain",
        Ok(refused) if refused.may_be_taken_later() => "refused_for_now",
        Ok(_) => REFUSED,
        Err(_) => "failed",
    }
}
