//! Bans of workers, based on their ratio of invalid shares.
//!
//! Shares are counted per IP address and worker name, because anyone can use any name. Strangers
//! can share an IP address too, so only the failing connection is closed if the ledger shows that
//! someone else mines under that name, or if other rigs at the same IP address do.
//!
//! Each node decides from its own observations. A ban takes effect locally at once, regardless of
//! the proposal's outcome, so that a miner that wastes verifier time cannot benefit from a lost
//! quorum. It is then proposed, so that it applies on every node (guarantee P7). Other nodes' bans,
//! and bans that an operator lifts, are picked up from the ledger.
//!
//! Proposals are sent one at a time from a bounded queue, so that fake workers cannot flood the
//! log. A ban that does not fit in the queue stays local.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use jiff::Timestamp;
use raftpool_ledger::cluster::{self, Cluster};
use raftpool_ledger::command::RejectReason;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, text};
use tokio::sync::mpsc;

use crate::abuse::ban_proposer::BanProposer;
use crate::abuse::reputation::{BanInfo, Counts, Reputation, Reputations, Scope};
use crate::abuse::standing::FailingSources;
use crate::client::Client;
use crate::config::BanConfig;
use crate::metrics::{Metrics, gauge_value};
use crate::protocol::rejection::{RejectionKind, RequestRejection};
use crate::server::connected_workers::ConnectedWorkers;
use crate::server::disconnect::DisconnectReason;
use crate::share::proposer::Proposer;

/// Maximum number of bans waiting to be proposed.
const QUEUE_MAX: usize = 1_024;

/// Maximum window of the ledger's hashrate estimate for a worker.
const HASHRATE_SECONDS: u128 = 600;

/// Metric labels.
pub(super) const WORKER: &str = "worker";
const ADDRESS: &str = "ip";

/// This node's ban state.
pub(crate) struct Bans {
    config: BanConfig,
    pub(super) clock: Arc<dyn Clock>,
    cluster: Arc<dyn Cluster>,
    pub(super) metrics: Metrics,
    pub(crate) reputations: Reputations,
    pub(crate) failing_sources: FailingSources,
    connected_workers: Arc<ConnectedWorkers>,
    queue: mpsc::Sender<Arc<Reputation>>,
}

impl Bans {
    /// Creates the ban state and its proposer, which the caller must run. Must be called within a
    /// tokio runtime.
    pub(crate) fn new(
        config: BanConfig,
        connected_workers: Arc<ConnectedWorkers>,
        metrics: Metrics,
        proposer: Proposer,
    ) -> (Arc<Self>, BanProposer) {
        let (sender, queue) = mpsc::channel(QUEUE_MAX);
        let bans = Arc::new(Self {
            reputations: Reputations::new(Duration::from_millis(config.window_ms)),
            failing_sources: FailingSources::default(),
            connected_workers,
            config,
            clock: proposer.clock.clone(),
            cluster: proposer.cluster.clone(),
            metrics,
            queue: sender,
        });
        let ban_proposer = BanProposer { bans: bans.clone(), proposer, queue };
        (bans, ban_proposer)
    }

    /// Returns the error response for a worker that is banned locally or in the ledger.
    pub(crate) fn rejection(
        &self,
        reputation: &Reputation,
        in_ledger: Option<BanInfo>,
    ) -> Option<RequestRejection> {
        let now_ms = self.clock.now_ms();
        let mut local = reputation.banned();
        if local.take_if(|banned| banned.until_ms <= now_ms).is_some() {
            reputation.replace_ban(None);
        }
        let banned = in_ledger.or(local)?;
        let kind = match banned.scope {
            Scope::Network => ADDRESS,
            Scope::Worker | Scope::Address => WORKER,
        };
        self.metrics.abuse.banned_rejections.of(kind).inc();
        let message = self.ban_message(reputation, &banned);
        let rejection = RequestRejection::unauthorized(message).with_kind(RejectionKind::Banned);
        Some(rejection.and_close(DisconnectReason::Banned))
    }

    /// Returns the current time of the clock by which bans expire.
    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    /// Formats the ban message for the miner.
    pub(crate) fn ban_message(&self, reputation: &Reputation, banned: &BanInfo) -> String {
        let left_ms = banned.until_ms.saturating_sub(self.clock.now_ms());
        let worker = reputation.public_name();
        // The public API repeats this message, so it must not contain an IP address.
        let subject = match banned.scope {
            Scope::Worker => format!("worker {worker}"),
            Scope::Address => "this address".to_owned(),
            Scope::Network => "this IP address".to_owned(),
        };
        format!(
            "{subject} is banned for another {}, until {}: {}",
            text::duration(left_ms.div_ceil(1_000).saturating_mul(1_000)),
            format_utc(banned.until_ms),
            banned.reason,
        )
    }

    pub(crate) fn record_accepted(&self, client: &Client, difficulty: u64) {
        if let Some(reputation) = client.reputation.get() {
            reputation.note_accepted(difficulty);
        }
        client.work.update(Relaxed, Relaxed, |work| work.saturating_add(difficulty));
    }

    /// Counts an invalid share. Returns the ban message if this share triggered a ban.
    pub(crate) fn record_invalid(&self, client: &Client, reason: RejectReason) -> Option<String> {
        let reputation = client.reputation.get()?;
        if !is_miner_fault(reason) {
            return None;
        }
        let counts = reputation.note_bad();
        if !self.exceeds_threshold(counts) {
            return None;
        }
        let reason = format!(
            "{} of its {} shares within {} s were invalid",
            counts.bad,
            counts.all(),
            self.config.window_ms / 1_000,
        );
        let own_work = counts.work.min(client.work.load(Relaxed));
        if self.has_working_namesake(client, reputation)
            || self.may_be_impersonated(reputation, own_work)
        {
            reputation.reset();
            let is_mostly_rejected = client.rejected.load(Relaxed) > client.accepted.load(Relaxed);
            if is_mostly_rejected || !client.is_proven() {
                let worker = reputation.public_name();
                let message = format!("this rig of worker {worker} fails: {reason}");
                client.disconnect_signal().trigger(DisconnectReason::Banned, message);
            }
            return None;
        }
        let now_ms = self.clock.now_ms();
        let banned = BanInfo {
            reason: reason.into(),
            since_ms: now_ms,
            until_ms: now_ms.saturating_add(self.config.duration_ms),
            scope: Scope::Worker,
            stored_at: None,
        };
        if !reputation.ban(banned.clone()) {
            return None;
        }
        self.on_worker_banned(client, reputation, &banned);
        Some(self.ban_message(reputation, &banned))
    }

    /// Returns whether another connection has the same name and IP address, and sends valid shares.
    fn has_working_namesake(&self, client: &Client, reputation: &Arc<Reputation>) -> bool {
        self.connected_workers.of(&reputation.address).iter().any(|other| {
            other.id != client.id
                && other.is_proven()
                && other.reputation.get().is_some_and(|other| Arc::ptr_eq(other, reputation))
        })
    }

    /// Returns whether someone else may be using the worker's name: the ledger knows the worker,
    /// and the failing connection's `own_work` is the smaller part of its recent work. Without this
    /// check, anyone could get any worker banned.
    fn may_be_impersonated(&self, reputation: &Reputation, own_work: u64) -> bool {
        let worker = cluster::read(&*self.cluster, |state| {
            LedgerView::new(state).worker_by_whole_name(&reputation.address, &reputation.worker)
        });
        match worker {
            Ok(None) => false,
            Ok(Some(worker)) => {
                let work = u128::from(worker.hashrate) * HASHRATE_SECONDS;
                2 * u128::from(own_work) <= work
            }
            Err(error) => {
                let error = &error as &dyn std::error::Error;
                tracing::error!(error, "cannot look up the worker to be banned");
                true
            }
        }
    }

    fn exceeds_threshold(&self, counts: Counts) -> bool {
        let invalid_percent = self.config.invalid_percent;
        invalid_percent > 0
            && counts.all() >= self.config.shares_min
            && counts.bad.saturating_mul(100) >= counts.all().saturating_mul(invalid_percent.into())
    }

    fn on_worker_banned(&self, client: &Client, reputation: &Arc<Reputation>, banned: &BanInfo) {
        let miner = &*reputation.address;
        let worker = reputation.public_name();
        for other in self.reputations.of_worker(miner, reputation.worker.expose()) {
            other.ban(banned.clone());
        }
        tracing::warn!(
            miner, worker, remote = %client.info.remote,
            reason = &*banned.reason, until_ms = banned.until_ms, "worker banned"
        );
        self.metrics.abuse.bans_issued.of(WORKER).inc();
        if self.queue.try_send(reputation.clone()).is_err() {
            tracing::warn!(
                miner,
                worker,
                "too many concurrent bans; this ban applies on this node only"
            );
        }
    }

    /// Removes expired entries and updates the ban gauges. Call this periodically.
    pub(crate) fn prune(&self) {
        let now_ms = self.clock.now_ms();
        self.reputations.prune(now_ms);
        self.failing_sources.prune();
        let banned = self.reputations.all();
        let banned = banned.iter().filter(|one| one.banned().is_some()).count();
        self.metrics.abuse.bans.with_label_values(&[WORKER]).set(gauge_value(banned));
    }
}

/// Returns whether a rejection is the miner's fault. Other rejections do not count against it.
fn is_miner_fault(reason: RejectReason) -> bool {
    match reason {
        RejectReason::Malformed | RejectReason::Duplicate | RejectReason::LowDifficulty => true,
        RejectReason::RejectUnspecified
        | RejectReason::JobNotFound
        | RejectReason::Stale
        | RejectReason::Unauthorized
        | RejectReason::Overloaded
        | RejectReason::NoQuorum => false,
    }
}

/// Formats a timestamp as RFC 3339.
fn format_utc(time_ms: u64) -> String {
    match Timestamp::from_second((time_ms / 1_000).cast_signed()) {
        Ok(time) => time.to_string(),
        Err(_) => format!("Unix time {time_ms} ms"),
    }
}
