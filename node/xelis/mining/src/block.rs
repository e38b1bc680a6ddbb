//! A found block on its way to the network.
//!
//! It is sent again for as long as the chain could still take it: a daemon may lag, restart or fail.
//! Daemons know blocks by their hash, so sending one twice changes nothing.

use std::sync::Arc;
use std::time::Duration;

use raftpool_chain::{BlockHeader, ChainError, Hash, MiningDaemon, SubmitBlockAnswer};
use raftpool_coin::CountSubmission;
use tokio::time::Instant;

use super::jobs::Job;
use super::work::Work;

/// Operators filter the whole mining server by the name `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::block";

/// Time between two submissions of a block that nobody took yet.
const BACKOFF_FIRST: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(2);
/// Without a daemon nobody can tell whether the chain would still take a block. It grows out of
/// reach within minutes, unless it stands still because its only daemon is away.
const SUBMITTING_MAX: Duration = Duration::from_secs(15 * 60);

/// The name of a refusal that is the block's last one.
const REFUSED: &str = "refused";

/// A block that somebody found.
pub(crate) struct Block {
    pub(crate) hash: Hash,
    header: BlockHeader,
}

impl Block {
    /// The block that `work` is the proof of.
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
    /// Sends a block until the network has it, or never will.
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
                    // Once for each reason: lines that repeat every second hide others.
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

    /// Whether the chain has become stable above the block, after which it takes it no more. A
    /// daemon that does not answer says nothing about it.
    async fn is_out_of_reach(&self, header: &BlockHeader) -> bool {
        let info = self.daemons.info().await;
        info.is_ok_and(|info| info.stable_height > header.height)
    }
}

/// How a submission ended, for the metrics.
fn result_of(answer: &Result<SubmitBlockAnswer, ChainError>) -> &'static str {
    match answer {
        Ok(SubmitBlockAnswer::Accepted) => "accepted",
        Ok(SubmitBlockAnswer::AlreadyInChain) => "already_in_chain",
        Ok(refused) if refused.may_be_taken_later() => "refused_for_now",
        Ok(_) => REFUSED,
        Err(_) => "failed",
    }
}
