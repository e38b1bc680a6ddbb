//! Checks the node's time ([`crate::clock`]) against the chain and the voters, and rewinds a ledger
//! whose time is ahead.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use prometheus::{IntGauge, Registry};
use prost::Message;
use raftpool_adapter::clock::{ChainClock, ChainTime, TOLERANCE_MS, agree};
use raftpool_api::MemberChangeStatus;
use raftpool_coin_traits::DaemonState;
use raftpool_leader::time::Timer;
use raftpool_ledger::cluster::{ProposeError, read};
use raftpool_ledger::command::RewindTime;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, Outcome, compose};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{ClockRequest, NodeRequest, NodeResponse};
use raftpool_raft::{ChangeError, RaftNode};
use tokio::time::{Instant, timeout};

use super::coin::NodeCoin;
use super::sampler::Observations;
use crate::clock::{ClockGuard, confirmed_time, majority_time};
use crate::system::{guard_clock, now_ms, wall_ms};
use crate::terminal::formatting::duration;

/// Interval for comparing the system clock with the trusted time.
const TICK: Duration = Duration::from_millis(100);
/// Interval for querying the time sources. They are queried on every tick during the grace period
/// of a disagreement.
const QUERY_INTERVAL: Duration = Duration::from_secs(5);
/// A disagreement is reported only after this period, because every start after some downtime
/// begins with one.
const GRACE_PERIOD: Duration = Duration::from_secs(5);
/// Timeout for one time source.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct ClockMonitor {
    guard: &'static ClockGuard,
    raft: Arc<RaftNode>,
    /// The coin whose daemons tell the time.
    coin: Arc<NodeCoin>,
    /// Separate from the coin's chain, whose start can wait for peers, and so for a time at which
    /// their certificates are valid.
    clocks: Vec<Box<dyn ChainClock>>,
    observed: Arc<Observations>,
    offset: IntGauge,
}

/// A period in which the system clock differs from the trusted time.
struct Disagreement {
    since: Instant,
    cause: Cause,
    /// Whether the voters or a daemon in use contradicted the system clock when last queried.
    is_contradicted: bool,
}

#[derive(PartialEq)]
enum Cause {
    /// The two have differed since the start. A correct clock is also ahead of the ledger then.
    PossibleDowntime,
    Jump,
}

impl Disagreement {
    fn new(cause: Cause) -> Self {
        Self { since: Instant::now(), cause, is_contradicted: false }
    }

    fn is_new(&self) -> bool {
        self.since.elapsed() <= GRACE_PERIOD
    }

    fn is_reported(&self, offset_ms: i64) -> bool {
        let is_downtime =
            self.cause == Cause::PossibleDowntime && offset_ms > 0 && !self.is_contradicted;
        !self.is_new() && !is_downtime
    }
}

/// Returns the ledger's time, or 0 if the ledger is unreadable, which is reported elsewhere.
pub(super) fn ledger_time_ms(raft: &RaftNode) -> u64 {
    read(raft, |state| LedgerView::new(state).time_ms()).unwrap_or_default()
}

impl ClockMonitor {
    pub(super) fn new(
        raft: Arc<RaftNode>,
        coin: Arc<NodeCoin>,
        clocks: Vec<Box<dyn ChainClock>>,
        observed: Arc<Observations>,
        registry: &Registry,
    ) -> prometheus::Result<Self> {
        let offset = IntGauge::new(
            "raftpool_clock_offset_seconds",
            "Seconds by which the system clock is ahead of this node's trusted time, or 0 if they \
             agree",
        )?;
        registry.register(Box::new(offset.clone()))?;
        Ok(Self { guard: guard_clock(ledger_time_ms(&raft)), raft, coin, clocks, observed, offset })
    }

    /// Never returns.
    pub(super) async fn run(self) {
        let mut disagreement = Some(Disagreement::new(Cause::PossibleDowntime));
        let mut query_at = Instant::now();
        let mut timer = Timer::default();
        loop {
            let wall = wall_ms();
            let offset_ms = wall.cast_signed() - self.guard.now_ms(wall).cast_signed();
            self.offset.set(offset_ms / 1_000);
            if offset_ms == 0 {
                // Follow the slewing of the system clock.
                self.guard.set(wall);
                disagreement = None;
            } else {
                disagreement.get_or_insert_with(|| Disagreement::new(Cause::Jump));
            }
            let is_reported = disagreement.as_ref().is_some_and(|it| it.is_reported(offset_ms));
            *self.observed.clock_offset_ms.lock() = is_reported.then_some(offset_ms);
            if Instant::now() >= query_at || disagreement.as_ref().is_some_and(Disagreement::is_new)
            {
                let is_contradicted = self.confirm_time(disagreement.is_some()).await;
                query_at = Instant::now() + QUERY_INTERVAL;
                if let Some(disagreement) = &mut disagreement {
                    disagreement.is_contradicted = is_contradicted;
                }
            }
            timer.sleep(TICK).await;
        }
    }

    /// Adopts a time that the chain or the voters confirm. The voters are queried even without a
    /// clock jump, because the clock may have been wrong from the start.
    ///
    /// Returns whether a remaining offset contradicts the voters or a daemon in use.
    async fn confirm_time(&self, has_jumped: bool) -> bool {
        let majority_ms = self.majority_time_ms().await;
        if !has_jumped && majority_ms.is_none_or(|time_ms| agree(time_ms, now_ms())) {
            return false;
        }
        let queried_at = Instant::now();
        let daemons = self.coin.serving.inspect(|it| it.chain.daemons()).unwrap_or_default();
        let chain = self.chain_time(&daemons).await;
        let waited_ms = u64::try_from(queried_at.elapsed().as_millis()).unwrap_or(0);
        let majority_ms = majority_ms.map(|time_ms| time_ms + waited_ms);
        let trusted_ms = now_ms();
        if let Some(time_ms) = confirmed_time(trusted_ms, wall_ms(), chain, majority_ms) {
            if !agree(time_ms, trusted_ms) {
                tracing::info!(
                    from_ms = trusted_ms,
                    time_ms,
                    "adjusted the trusted time after confirmation"
                );
            }
            self.guard.set(time_ms);
        }
        let has_chain = chain.is_some() && daemons.iter().any(|daemon| daemon.healthy);
        has_chain || majority_ms.is_some_and(|time_ms| !agree(time_ms, wall_ms()))
    }

    /// Queries the daemons in order, except those that are not in use: one that stopped with this
    /// node looks like a live chain until it catches up. One that has not been checked yet counts,
    /// or hosts that start with the same wrong clock would confirm each other.
    async fn chain_time(&self, daemons: &[DaemonState]) -> Option<ChainTime> {
        for clock in &self.clocks {
            let is_unused = daemons.iter().any(|it| !it.healthy && it.name == clock.name());
            if !is_unused && let Ok(Some(time)) = timeout(QUERY_TIMEOUT, clock.time()).await {
                return Some(time);
            }
        }
        None
    }

    async fn majority_time_ms(&self) -> Option<u64> {
        let (voters, own_id) = (self.raft.status().voters, self.raft.identity().node_id);
        let request = NodeRequest { request: Some(Request::Clock(ClockRequest {})) };
        let request = &request;
        let reading = |node_id: u64| async move {
            if node_id == own_id {
                return Some(wall_ms());
            }
            let response =
                self.raft.call_peer(node_id, request.encode_to_vec().into(), QUERY_TIMEOUT);
            match NodeResponse::decode(response.await.ok()?).ok()?.response? {
                Response::Clock(clock) => Some(clock.wall_ms),
                _ => None,
            }
        };
        let readings = join_all(voters.iter().copied().map(reading)).await;
        majority_time(&Vec::from_iter(readings.into_iter().flatten()), voters.len())
    }
}

/// Rewinds the ledger's time to this node's, and returns a description of the result.
pub(super) async fn set_time(
    raft: &RaftNode,
    author: String,
    reason: String,
    is_forced: bool,
) -> Result<MemberChangeStatus, ChangeError> {
    let (ledger_ms, time_ms) = (ledger_time_ms(raft), wall_ms());
    let was_trusted = agree(time_ms, now_ms());
    if is_forced {
        guard_clock(ledger_ms).set(time_ms);
    } else if !was_trusted {
        return Err(ChangeError::Rejected(
            "neither the chain nor the other nodes confirm this host's clock; correct the clock, \
             or use --force to trust it"
                .into(),
        ));
    }
    let Some(by_ms) = ledger_ms.checked_sub(time_ms).filter(|by| *by > TOLERANCE_MS) else {
        let text = "the node is using the system clock, and the ledger's time is not ahead of it";
        return Ok(MemberChangeStatus::finished(!was_trusted, text.into()));
    };
    let command = compose(author, time_ms, Body::RewindTime(RewindTime { time_ms, reason }));
    match raft.propose(command).await.map(|done| done.outcome) {
        Ok(Outcome::Rejected(rejection)) => Err(ChangeError::Rejected(rejection.to_string())),
        Ok(_) => Ok(MemberChangeStatus::Done(format!(
            "the ledger's time was set back by {}",
            duration(by_ms)
        ))),
        Err(ProposeError::NotAccepted(reason)) => Err(ChangeError::Rejected(reason)),
        Err(error) => Err(ChangeError::Unknown(error.to_string())),
    }
}
