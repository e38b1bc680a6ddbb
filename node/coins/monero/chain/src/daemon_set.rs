//! A set of daemons. Queries go to the healthy ones, and blocks and transactions are sent to all.

mod broadcast;
mod health;
mod polling;
mod tip;

use std::{collections::HashSet, sync::Arc, time::Duration};

pub use broadcast::{Broadcast, Outcome};
use futures_util::future::join_all;
pub use health::{Health, LAG_BLOCKS_MAX, MemberStatus};
pub use polling::ANNOUNCEMENT_INTERVAL;
use tip::Tip;
pub use tip::{STALL_TIMEOUT, TIP_AGE_MAX};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use crate::daemon::{BlockOutcome, Info, SendOutcome};
use crate::{Block, ChainError, Daemon, Failure, Hash, Network};

/// The daemons of a node, in order of preference. Clones share the members.
#[derive(Clone)]
pub struct DaemonSet {
    network: Network,
    /// The clock against which blocks are dated, if their age is checked.
    now_ms: Option<fn() -> u64>,
    stall_timeout: Duration,
    members: Arc<watch::Sender<Vec<MemberStatus>>>,
    /// Wakes the polling when a lender has announced its daemons.
    announced: Arc<Notify>,
}

impl DaemonSet {
    /// Creates a set. No member is healthy until it has been polled.
    pub fn new(network: Network, daemons: Vec<Daemon>) -> Self {
        let members = Arc::new(watch::Sender::new(Vec::new()));
        let set = Self {
            network,
            now_ms: None,
            stall_timeout: STALL_TIMEOUT,
            members,
            announced: Arc::default(),
        };
        set.set_members(daemons);
        set
    }

    /// Treats a mainnet daemon as stuck if its newest block is older than [`TIP_AGE_MAX`]. On
    /// other networks the pool may be the only miner, and releasing its miners would halt the chain.
    #[must_use]
    pub fn with_clock(self, now_ms: fn() -> u64) -> Self {
        Self { now_ms: (self.network == Network::Mainnet).then_some(now_ms), ..self }
    }

    /// Sets the maximum age of the newest block while no daemon or peer knows a better one.
    #[must_use]
    pub fn with_stall_timeout(self, timeout: Duration) -> Self {
        Self { stall_timeout: timeout.max(TIP_AGE_MAX), ..self }
    }

    /// Returns the age of the newest block while the daemons are used only because the whole network
    /// has stalled.
    pub fn stalled_for(&self) -> Option<Duration> {
        let members = self.members.borrow();
        let healthy = members.iter().filter(|member| member.health == Health::Healthy);
        healthy.filter_map(|member| member.tip.map(Tip::age)).min().filter(|age| *age > TIP_AGE_MAX)
    }

    /// Replaces the members. A member whose name is unchanged keeps its health. Of duplicate names,
    /// the first is used.
    pub fn set_members(&self, daemons: Vec<Daemon>) {
        self.members.send_modify(|members| {
            let (before, mut names) = (std::mem::take(members), HashSet::new());
            for daemon in daemons {
                if names.insert(daemon.name().to_owned()) {
                    let known = before.iter().find(|old| old.daemon.name() == daemon.name());
                    members.push(MemberStatus {
                        health: known.map_or(Health::Unchecked, |old| old.health.clone()),
                        info: known.and_then(|old| old.info.clone()),
                        polled_at: known.and_then(|old| old.polled_at),
                        announced_at: known.and_then(|old| old.announced_at),
                        polled_announcement: known.and_then(|old| old.polled_announcement),
                        missing_blocks: known.map_or(0, |old| old.missing_blocks),
                        peers_height: known.and_then(|old| old.peers_height),
                        tip: known.and_then(|old| old.tip),
                        daemon,
                    });
                }
            }
            health::compare_heights(members);
        });
    }

    /// Returns the members' statuses as of their last poll, in order of preference.
    pub fn statuses(&self) -> Vec<MemberStatus> {
        self.members.borrow().clone()
    }

    /// Subscribes to changes in the membership, the confirmed height, or a member's health or tip.
    pub fn subscribe(&self) -> watch::Receiver<Vec<MemberStatus>> {
        self.members.subscribe()
    }

    /// Returns the healthy members, sorted by highest confirmed tip and then by preference. Members
    /// whose tip is not confirmed come last.
    pub fn healthy(&self) -> Vec<(Daemon, Info)> {
        let members = self.statuses();
        let confirmed = health::confirmed_height(&members).unwrap_or(0);
        let mut healthy: Vec<_> = members
            .into_iter()
            .filter(|member| member.health == Health::Healthy)
            .filter_map(|member| Some((member.daemon, member.info?)))
            .collect();
        healthy.sort_by_key(|(_, info)| {
            (info.tip_height > confirmed, std::cmp::Reverse(info.tip_height))
        });
        healthy
    }

    /// Waits until another member comes first in [`Self::healthy`], with a higher tip or as an own
    /// daemon that has caught up. A query that is still pending should then start again.
    pub async fn first_superseded(&self) {
        let first = || {
            let (daemon, info) = self.healthy().into_iter().next()?;
            Some((daemon.name().to_owned(), (info.tip_height, daemon.lender().is_none())))
        };
        let mut changes = self.subscribe();
        let (name, rank) = first().unwrap_or_default();
        // The rank must rise, so that a flapping daemon cannot restart a query indefinitely.
        while !first().is_some_and(|(new_name, new_rank)| new_name != name && new_rank > rank) {
            changes.changed().await.expect("the set owns the sender");
        }
    }

    /// Runs a query on each of the [`Self::healthy`] members in turn until it succeeds. Reads that
    /// must be consistent belong in one query, so that they come from the same daemon.
    ///
    /// # Errors
    ///
    /// Returns the first member's error, or [`Failure::Unhealthy`] if no member is healthy.
    pub async fn query<T, F>(&self, mut query: impl FnMut(Daemon) -> F) -> Result<T, ChainError>
    where
        F: Future<Output = Result<T, ChainError>>,
    {
        let mut first_error = None;
        for (daemon, _) in self.healthy() {
            match query(daemon).await {
                Ok(result) => return Ok(result),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        Err(first_error.unwrap_or_else(|| unhealthy(&self.statuses())))
    }

    /// Submits a block to all members concurrently and waits for all of them.
    pub async fn submit_block(&self, block: &Block) -> Broadcast<BlockOutcome> {
        let submit = |daemon: Daemon| async move { daemon.submit_block(block).await };
        Broadcast::run(self.statuses(), submit).await
    }

    /// Sends a transaction to all members concurrently and waits for all of them.
    pub async fn send_raw_transaction(&self, blob: &[u8]) -> Broadcast<SendOutcome> {
        let send = |daemon: Daemon| async move { daemon.send_raw_transaction(blob).await };
        Broadcast::run(self.statuses(), send).await
    }

    /// Removes a transaction from the mempools of all healthy members concurrently. Returns the
    /// first error after every member has been tried.
    pub async fn flush_transaction(&self, id: Hash) -> Result<(), ChainError> {
        let mut calls = Vec::new();
        for (daemon, _) in self.healthy() {
            calls.push(async move { daemon.flush_transaction(id).await });
        }
        join_all(calls).await.into_iter().collect()
    }

    /// Polls every member once.
    pub async fn poll(&self) {
        let members = self.statuses().into_iter();
        join_all(members.map(|member| self.poll_member(member))).await;
    }

    /// Polls one member and updates its status.
    async fn poll_member(&self, member: MemberStatus) {
        let MemberStatus { daemon, mut tip, announced_at, .. } = member;
        let name = daemon.name();
        let highest = self.highest_tip_except(name);
        let result = daemon.info().await;
        let missing_blocks =
            result.as_ref().map_or(0, |info| highest.saturating_sub(info.tip_height));
        let has_peers = result.as_ref().is_ok_and(|info| info.peers > Some(0));
        let peers_height = if daemon.lender().is_none() && missing_blocks > 0 && has_peers {
            daemon.peers_tip_height().await.ok().flatten()
        } else {
            None
        };
        let mut age_max = TIP_AGE_MAX;
        if let (Ok(info), Some(now_ms)) = (&result, self.now_ms) {
            let observed = Tip::observe(tip, &daemon, info, now_ms).await;
            // Releasing the miners while the whole network waits for a block would prolong the wait.
            if observed.age() > TIP_AGE_MAX && self.is_best_known(&daemon, info).await {
                age_max = self.stall_timeout;
            }
            tip = Some(observed);
        }
        self.members.send_if_modified(|members| {
            let before = summary(members);
            let confirmed_before = health::confirmed_height(members);
            let Some(member) = members.iter_mut().find(|known| known.daemon.name() == name) else {
                return false;
            };
            member.health = Health::from_poll(&result, tip, age_max, self.network);
            member.polled_at = Some(Instant::now());
            member.polled_announcement = announced_at;
            member.tip = tip;
            member.missing_blocks = missing_blocks;
            member.peers_height = peers_height;
            member.info = result.ok();
            health::compare_heights(members);
            for (member, (old, _)) in members.iter().zip(&before) {
                member.log_change_from(old);
            }
            summary(members) != before || health::confirmed_height(members) != confirmed_before
        });
    }

    fn highest_tip_except(&self, name: &str) -> u64 {
        let members = self.members.borrow();
        let others = members.iter().filter(|member| member.daemon.name() != name);
        others.filter_map(MemberStatus::comparable_height).max().unwrap_or(0)
    }

    /// Returns whether the daemon has peers, and neither they nor another member know a better tip.
    async fn is_best_known(&self, daemon: &Daemon, info: &Info) -> bool {
        let is_ahead =
            |other: Info| other.network == info.network && other.tip_height > info.tip_height;
        !info.is_downloading
            && !self.statuses().into_iter().any(|member| member.info.is_some_and(is_ahead))
            && matches!(daemon.peers_tip_height().await, Ok(Some(tip)) if tip <= info.tip_height)
    }
}

/// Returns the state whose changes are signalled to subscribers.
fn summary(members: &[MemberStatus]) -> Vec<(Health, Option<Hash>)> {
    let tip = |member: &MemberStatus| member.info.as_ref().map(|info| info.tip_hash);
    let members = members.iter();
    members.map(|member| (member.health.clone(), tip(member))).collect()
}

fn unhealthy(members: &[MemberStatus]) -> ChainError {
    let describe = |member: &MemberStatus| format!("{} {}", member.daemon.name(), member.health);
    let reasons = match members {
        [] => "none is configured".to_owned(),
        _ => members.iter().map(describe).collect::<Vec<_>>().join("; "),
    };
    ChainError {
        endpoint: "the Monero daemons".to_owned(),
        method: "any method",
        failure: Failure::Unhealthy(reasons),
    }
}
