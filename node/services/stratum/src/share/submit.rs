//! The cheap checks on a submitted share, before any hashing.
//!
//! A share that was seen before is not hashed again. Its key is a hash of the entire work, so two
//! different shares are never confused. Only shares with a result are remembered: one that was
//! rejected unverified, because the pool was busy, may be resubmitted. Extra nonces are unique per
//! connection, so no table across connections is needed.
//!
//! Memory is bounded in two ways. Dropping a job drops its shares. When the table of accepted
//! shares is full, further shares are rejected unverified, because evicting an old one would allow
//! it to be credited twice. Shares without a result are bounded by the connection's in-flight
//! limit.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use raftpool_coin_traits::Job;
use raftpool_ledger::command::RejectReason;
use raftpool_ledger::view::reject_reason_name;
use tokio::time::Instant;

use super::Share;
use super::fair_queue::Lane;
use super::responder::{DUPLICATE, Responder, low_difficulty_message};
use super::verify::Task;
use crate::client::Client;
use crate::coin::Coin;
use crate::context::Context;
use crate::protocol::json::RequestId;
use crate::protocol::rejection::RequestRejection;
use crate::terms::JobTerms;

/// Maximum number of accepted shares that are remembered per connection, over all current jobs.
const CREDITED_MAX: usize = 65_536;
/// Maximum number of rejected shares that are remembered. Forgetting one only costs another hash.
const REJECTED_MAX: usize = 1_024;

/// A parsed share for a job that was sent to this miner.
pub struct SubmittedShare<C: Coin> {
    /// The request ID to use in the response.
    pub id: RequestId,
    pub job: Arc<C::Job>,
    /// The input that the miner hashed.
    pub work: C::Work,
    /// The terms that this work was sent with.
    pub terms: JobTerms,
}

impl<C: Coin> Context<C> {
    /// Submits a share for verification. Its response is delivered through
    /// [`ProtocolSocket::response`](crate::ProtocolSocket::response).
    ///
    /// # Errors
    ///
    /// Returns the response directly if the share fails a cheap check.
    pub fn submit(
        &self,
        client: &Arc<Client>,
        submitted: SubmittedShare<C>,
    ) -> Result<(), RequestRejection> {
        let responder = &self.shared.responder;
        let reject = |reason, message: String| Err(responder.rejection(client, reason, message));
        let SubmittedShare { id, job, work, terms } = submitted;
        let JobTerms { difficulty, payment } = terms;
        let key = ShareKey::new(job.number(), C::fingerprint(&work));
        let claim = if self.coin.claims_block(&job, &work) {
            self.shared.block_claims.admit(Lane::of(client, &self.shared.bans.failing_sources))
        } else {
            None
        };
        {
            let mut seen_shares = client.seen_shares.lock();
            seen_shares.forget_jobs_before(self.coin.oldest_job_number());
            let result = seen_shares.find(key);
            let is_in_flight = seen_shares.is_in_flight(key);
            let has_room = seen_shares.has_room();
            drop(seen_shares);
            // A miner that is still waiting for responses may resend a share, which is not its
            // fault.
            if is_in_flight
                || result == Some(ShareResult::Credited) && client.shares_in_flight() > 0
            {
                let reason = RejectReason::Duplicate;
                return Err(responder.rejection_without_fault(client, reason, DUPLICATE));
            }
            if let Some(result) = result {
                let heights_late = self.coin.heights_late(&job);
                let (reason, message) =
                    result.resubmission_error(difficulty, heights_late, responder);
                return reject(reason, message);
            }
            let is_full =
                !has_room || client.shares_in_flight() >= self.shared.shares_in_flight_max;
            if is_full && claim.is_none() {
                client.hold_difficulty();
                let rejected = &self.shared.metrics.abuse.verification_rejected;
                rejected.of("connection").inc();
                let message = "overloaded: too many pending shares, this share was not checked";
                return reject(RejectReason::Overloaded, message.into());
            }
        }
        client.seen_shares.lock().begin(key);
        client.in_flight.fetch_add(1, Ordering::Relaxed);
        let received_at = Instant::now();
        let share = Share {
            client: client.clone(),
            responder: responder.clone(),
            id: Some(id),
            heights_late: self.coin.heights_late(&job),
            job: job.clone(),
            key,
            difficulty,
            payment,
            received_at_ms: self.shared.clock.now_ms(),
            received_at,
            waiting_since: received_at,
        };
        self.verify(Task { share, job, work, claim });
        Ok(())
    }

    fn verify(&self, task: Task<C>) {
        match &self.verifier {
            None if self.validator.hashes_inline => {
                self.validator.verify(&mut self.coin.new_hasher(), task);
            }
            None => self.validator.accept_unhashed(task),
            Some(verifier) => verifier.push(task),
        }
    }
}

/// Identifies a share within one connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct ShareKey {
    job: u64,
    work: u128,
}

impl ShareKey {
    pub(crate) fn new(job: u64, work: u128) -> Self {
        Self { job, work }
    }
}

/// The remembered result of a share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ShareResult {
    /// The share is credited, or is being credited.
    Credited,
    /// The share was proposed, and it is unknown whether it was stored.
    Uncertain,
    /// The share itself is invalid or stale.
    Rejected(RejectReason),
}

impl ShareResult {
    /// Returns the reason and message for rejecting a resubmission of the share.
    fn resubmission_error(
        self,
        difficulty: u64,
        heights_late: u64,
        responder: &Responder,
    ) -> (RejectReason, String) {
        match self {
            Self::Credited => (RejectReason::Duplicate, DUPLICATE.into()),
            Self::Uncertain => (
                RejectReason::NoQuorum,
                "this share was already submitted, and it is unknown whether it was stored".into(),
            ),
            Self::Rejected(reason @ RejectReason::LowDifficulty) => {
                (reason, low_difficulty_message(difficulty))
            }
            Self::Rejected(reason @ RejectReason::Stale) => {
                (reason, responder.stale_message(heights_late))
            }
            Self::Rejected(reason) => {
                let name = reject_reason_name(reason);
                (reason, format!("this share was already rejected: {name}"))
            }
        }
    }
}

/// The results of one connection's shares.
#[derive(Debug, Default)]
pub(crate) struct SeenShares {
    by_job: BTreeMap<u64, HashMap<u128, ShareResult>>,
    /// Shares that are being verified.
    in_flight: HashSet<ShareKey>,
    /// Jobs with a lower number have been dropped.
    oldest_job: u64,
    credited: usize,
    rejected: usize,
}

impl SeenShares {
    pub(crate) fn find(&self, key: ShareKey) -> Option<ShareResult> {
        self.by_job.get(&key.job)?.get(&key.work).copied()
    }

    /// Marks a share as in flight.
    pub(crate) fn begin(&mut self, key: ShareKey) {
        self.in_flight.insert(key);
    }

    pub(crate) fn is_in_flight(&self, key: ShareKey) -> bool {
        self.in_flight.contains(&key)
    }

    /// Releases a share without a result, so that it may be resubmitted.
    pub(crate) fn release(&mut self, key: ShareKey) {
        self.in_flight.remove(&key);
    }

    /// Releases a share that was dropped in the pipeline. If it was marked as credited, its result
    /// becomes uncertain.
    pub(crate) fn mark_lost(&mut self, key: ShareKey) {
        self.release(key);
        if self.find(key) == Some(ShareResult::Credited) {
            self.mark_uncertain(key);
        }
    }

    /// Returns whether another credited share can be remembered.
    pub(crate) fn has_room(&self) -> bool {
        self.credited < CREDITED_MAX
    }

    pub(crate) fn has_room_for_rejected(&self) -> bool {
        self.rejected < REJECTED_MAX
    }

    /// Returns whether the share's job has been dropped.
    pub(crate) fn is_expired(&self, key: ShareKey) -> bool {
        key.job < self.oldest_job
    }

    /// Marks a share as credited. Returns `false` if it already has a result, or if its job has
    /// been dropped, so that duplicates can no longer be detected.
    pub(crate) fn credit(&mut self, key: ShareKey) -> bool {
        self.release(key);
        // Two jobs of one template can have the same work, under different terms.
        let is_credited = |shares: &HashMap<u128, ShareResult>| {
            matches!(shares.get(&key.work), Some(ShareResult::Credited | ShareResult::Uncertain))
        };
        if self.is_expired(key) || self.by_job.values().any(is_credited) {
            return false;
        }
        let Entry::Vacant(entry) = self.by_job.entry(key.job).or_default().entry(key.work) else {
            return false;
        };
        entry.insert(ShareResult::Credited);
        self.credited += 1;
        true
    }

    /// Remembers why a share was rejected. The first result is kept: of two copies in flight at
    /// once, one may be credited and the other stale.
    pub(crate) fn reject(&mut self, key: ShareKey, reason: RejectReason) {
        self.release(key);
        if self.is_expired(key) || !self.has_room_for_rejected() {
            return;
        }
        if let Entry::Vacant(entry) = self.by_job.entry(key.job).or_default().entry(key.work) {
            entry.insert(ShareResult::Rejected(reason));
            self.rejected += 1;
        }
    }

    /// Records that a credited share may not have been stored.
    pub(crate) fn mark_uncertain(&mut self, key: ShareKey) {
        let shares = self.by_job.get_mut(&key.job);
        if let Some(result) = shares.and_then(|shares| shares.get_mut(&key.work)) {
            *result = ShareResult::Uncertain;
        }
    }

    /// Forgets a credited share that was definitely not stored, so that it may be resubmitted.
    pub(crate) fn forget(&mut self, key: ShareKey) {
        let shares = self.by_job.get_mut(&key.job);
        match shares.and_then(|shares| shares.remove(&key.work)) {
            Some(ShareResult::Rejected(_)) => self.rejected -= 1,
            Some(ShareResult::Credited | ShareResult::Uncertain) => self.credited -= 1,
            None => {}
        }
    }

    /// Drops the jobs before `oldest`, for which shares are no longer accepted.
    pub(crate) fn forget_jobs_before(&mut self, oldest: u64) {
        self.oldest_job = self.oldest_job.max(oldest);
        while let Some(entry) = self.by_job.first_entry()
            && *entry.key() < oldest
        {
            for result in entry.remove().into_values() {
                match result {
                    ShareResult::Rejected(_) => self.rejected -= 1,
                    ShareResult::Credited | ShareResult::Uncertain => self.credited -= 1,
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(job: u64, work: u128) -> ShareKey {
        ShareKey { job, work }
    }

    #[test]
    fn share_is_credited_once_and_rejection_is_remembered() {
        let mut seen = SeenShares::default();
        assert!(seen.credit(key(1, 7)));
        assert!(!seen.credit(key(1, 7)));
        assert!(!seen.credit(key(2, 7)), "the same work under another job");
        assert!(seen.credit(key(2, 9)));
        seen.reject(key(2, 8), RejectReason::LowDifficulty);
        assert_eq!(seen.find(key(2, 8)), Some(ShareResult::Rejected(RejectReason::LowDifficulty)));
        seen.mark_uncertain(key(1, 7));
        assert_eq!(seen.find(key(1, 7)), Some(ShareResult::Uncertain));
        seen.forget(key(2, 9));
        assert!(seen.credit(key(2, 9)));
    }

    #[test]
    fn share_is_in_flight_until_it_has_a_result_or_is_released() {
        let mut seen = SeenShares::default();
        for number in 0..3 {
            seen.begin(key(1, number));
        }
        assert!(seen.credit(key(1, 0)));
        seen.reject(key(1, 1), RejectReason::Stale);
        seen.release(key(1, 2));
        assert!((0..3).all(|number| !seen.is_in_flight(key(1, number))));
        seen.begin(key(2, 0));
        seen.forget_jobs_before(3);
        assert!(!seen.credit(key(2, 0)) && seen.in_flight.is_empty());
    }

    #[test]
    fn first_result_of_a_share_is_kept_and_counted_once() {
        let mut seen = SeenShares::default();
        assert!(seen.credit(key(1, 7)));
        seen.reject(key(1, 7), RejectReason::Stale);
        assert_eq!(seen.find(key(1, 7)), Some(ShareResult::Credited));
        seen.reject(key(1, 8), RejectReason::Stale);
        assert!(!seen.credit(key(1, 8)));
        assert_eq!((seen.credited, seen.rejected), (1, 1));
        seen.forget_jobs_before(2);
        assert_eq!((seen.credited, seen.rejected), (0, 0));
    }

    #[test]
    fn memory_is_bounded_and_freed_with_old_jobs() {
        let mut seen = SeenShares::default();
        for number in 0..2 * REJECTED_MAX as u128 {
            seen.reject(key(1, number), RejectReason::LowDifficulty);
        }
        assert_eq!(seen.rejected, REJECTED_MAX);
        let mut number = u128::MAX;
        while seen.has_room() {
            assert!(seen.credit(key(1, number)));
            number -= 1;
        }
        assert_eq!(seen.credited, CREDITED_MAX);
        seen.forget_jobs_before(2);
        assert!(seen.has_room());
        assert!(!seen.credit(key(1, 0)), "a share of a forgotten job may be a duplicate");
        assert_eq!((seen.credited, seen.rejected, seen.by_job.len()), (0, 0, 0));
    }
}
