//! The share pipeline, from submission to response.
//!
//! Each stage passes ownership to the next: `submit` runs the cheap checks, `verifier` queues the
//! share for a thread, `verify` hashes it and checks the hash, `credit` stores it (or `blocks`, if it
//! is a block), and `responder` sends the result. A share that is dropped on the way sends an error
//! response from its destructor.

pub(crate) mod blocks;
pub(crate) mod claims;
pub(crate) mod credit;
mod fair_queue;
pub(crate) mod proposer;
pub(crate) mod reports;
pub(crate) mod responder;
pub(crate) mod submit;
pub(crate) mod tally;
pub(crate) mod verifier;
pub(crate) mod verify;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::MutexGuard;
use raftpool_coin_traits::Job;
use raftpool_ledger::command::{RejectReason, Scheme, Share as ShareCommand};
use raftpool_ledger::terms::PaymentTerms;
use tokio::time::Instant;

use crate::client::Client;
use crate::protocol::json::RequestId;
use crate::protocol::rejection::RequestRejection;
use fair_queue::Lane;
use responder::Responder;
use submit::{SeenShares, ShareKey};

/// Error message for a share that was dropped in the pipeline.
const LOST: &str = "internal pool error, the share may not count";

/// A share that passed the cheap checks and awaits its response.
///
/// If a panic drops it, it still sends a response, because its connection counts it as in flight
/// until then.
pub(crate) struct Share {
    pub(crate) client: Arc<Client>,
    pub(crate) responder: Arc<Responder>,
    /// `None` once the response has been sent.
    pub(crate) id: Option<RequestId>,
    pub(crate) job: Arc<dyn Job>,
    pub(crate) key: ShareKey,
    /// The difficulty that the job required, and at which the share is credited.
    pub(crate) difficulty: u64,
    pub(crate) payment: PaymentTerms,
    /// Age of the job, in heights, when the share arrived.
    pub(crate) heights_late: u64,
    /// Wall-clock arrival time.
    pub(crate) received_at_ms: u64,
    pub(crate) received_at: Instant,
    /// When the share began to wait for its current stage: first a verifier, then the ledger.
    pub(crate) waiting_since: Instant,
}

impl Share {
    /// Returns the share's lane in the verification queue.
    fn lane(&self) -> Lane {
        Lane::of(&self.client, &self.responder.bans.failing_sources)
    }

    /// Returns the ledger command for the share. It is `None` only without an account, which cannot
    /// happen at this stage.
    fn command(&self) -> Option<ShareCommand> {
        let account = self.client.account.get()?;
        // After the first accepted share, the ledger would ignore the code.
        let referral_code = account.referral_code.as_deref();
        let referral_code =
            referral_code.filter(|_| self.client.accepted.load(Ordering::Relaxed) == 0);
        Some(ShareCommand {
            miner: account.address.to_string(),
            worker: account.worker.expose().to_string(),
            name_source: account.name_source.into(),
            scheme: self.payment.scheme.into(),
            rates: self.payment.rates,
            difficulty: self.difficulty,
            network_difficulty: self.job.network_difficulty(),
            height: self.job.height(),
            received_at_ms: self.received_at_ms,
            expected_reward_atomic: self.job.reward_atomic(),
            listener_scheme: Scheme::Unspecified.into(),
            referral_code: referral_code.unwrap_or_default().to_owned(),
        })
    }

    /// Locks the connection's table of seen shares.
    fn seen_shares(&self) -> MutexGuard<'_, SeenShares> {
        self.client.seen_shares.lock()
    }

    fn respond(&mut self, result: Result<(), RequestRejection>) {
        if let Some(id) = self.id.take() {
            self.client.respond(id, result);
        }
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        if self.id.is_some() {
            self.seen_shares().mark_lost(self.key);
            let responder = self.responder.clone();
            let reason = RejectReason::Overloaded;
            let rejection = responder.rejection_without_fault(&self.client, reason, LOST);
            self.respond(Err(rejection));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::share::submit::ShareResult;
    use crate::testing;

    #[tokio::test]
    async fn dropped_share_gets_a_response_and_is_released() {
        let (_server, context) = testing::server().await;
        let (client, mut responses) = testing::client(&context);
        // The first share may be resubmitted; the second was about to be credited.
        for (nonce, remembered) in [(0, None), (1, Some(ShareResult::Uncertain))] {
            let share = testing::task(&context, &client, nonce).share;
            let key = share.key;
            share.seen_shares().begin(key);
            if remembered.is_some() {
                assert!(share.seen_shares().credit(key));
            }
            drop(share);
            assert_eq!(responses.recv().await.unwrap().result.unwrap_err().message, LOST);
            assert!(!client.seen_shares.lock().is_in_flight(key));
            assert_eq!(client.seen_shares.lock().find(key), remembered);
        }
        assert_eq!(context.shared.metrics.shares.of("overloaded").get(), 2);
    }
}
