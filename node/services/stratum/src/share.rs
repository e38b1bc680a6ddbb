//! The share pipeline, from submission to response.
//!
//! Each stage passes ownership to the next: `submit` runs the cheap checks, `verify` hashes the
//! share and checks the hash, `credit` stores it (or `blocks`, if it is a block), and `responder`
//! sends the result. A share that is dropped on the way sends an error response from its
//! destructor.

pub(crate) mod blocks;
pub(crate) mod claims;
pub(crate) mod credit;
mod fair_queue;
pub(crate) mod proposer;
pub(crate) mod reports;
pub(crate) mod responder;
pub(crate) mod submit;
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
    /// When the share began to wait for its current stage: first a verifier, then the ledger.
    pub(crate) waiting_since: Instant,
}

impl Share {
    /// Returns the share's lane in the verification queue.
    fn lane(&self) -> Lane {
        Lane::of(&self.client)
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
            worker: account.worker.to_string(),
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
    use std::time::Duration;

    use super::*;
    use crate::share::submit::ShareResult;
    use crate::share::verify::{QueueLimits, Verifier, VerifyFactory};
    use crate::testing;

    #[tokio::test]
    async fn share_that_panics_the_verifier_gets_a_response_and_is_released() {
        let (_server, context) = testing::server().await;
        let (client, mut responder) = testing::client(&context);
        let verify: VerifyFactory<Share> = Arc::new(|| {
            Box::new(|share: Share| {
                let is_second = share.difficulty == 2;
                if is_second {
                    assert!(share.seen_shares().credit(share.key));
                }
                panic!("made to panic by the test");
            })
        });
        let limits = QueueLimits { queue_max: 10, per_source_max: 10 };
        let metrics = context.shared.metrics.clone();
        let verifier = Verifier::start(1, limits, metrics, Arc::default(), verify).unwrap();
        // The first share may be resubmitted; the second was about to be credited.
        for (nonce, remembered) in [(0, None), (1, Some(ShareResult::Uncertain))] {
            let mut share = testing::task(&context, &client, nonce).share;
            share.difficulty = 1 + nonce;
            let key = share.key;
            share.seen_shares().begin(key);
            assert!(verifier.push(share.lane(), share).is_none());
            let respond = tokio::time::timeout(Duration::from_secs(20), responder.recv());
            let respond = respond.await.unwrap().unwrap();
            assert_eq!(respond.result.unwrap_err().message, LOST);
            assert!(!client.seen_shares.lock().is_in_flight(key));
            assert_eq!(client.seen_shares.lock().find(key), remembered);
        }
        assert_eq!(context.shared.metrics.shares.of("overloaded").get(), 2);
    }
}
