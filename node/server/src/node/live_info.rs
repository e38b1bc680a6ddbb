//! Provides the API with this process's live state.

use std::net::IpAddr;
use std::sync::Arc;

use raftpool_adapter::clock::Moment;
use raftpool_alarms::{Alarm, LAG_ENTRIES_MAX, TEMPLATE_AGE_MS_MAX};
use raftpool_api::dto::open_enum::ApiEnum;
use raftpool_api::dto::rejects_by_name;
use raftpool_api::node::types::{IpRejection, RejectedWorker, Session};
use raftpool_api::{BuildInfo, NodeInfo, NodeInfoSource, PayoutInfo};
use raftpool_coin_traits::{Condition, DaemonState};
use raftpool_health::Daemon;
use raftpool_payout::{PayoutStep, ServiceStatus};
use raftpool_raft::RaftNode;
use raftpool_stratum::{SessionSnapshot, SourceRejections, WorkerRejections};

use super::coin::{NodeCoin, NodeCoins};
use super::drain::DrainState;
use super::serving::{Mining, Serving};
use super::watchdog::Heartbeat;
use crate::system::now_ms;
use crate::terminal::formatting::duration;

const NOT_STARTED: &str = "not started";

/// Live information about the node and one of its coins.
pub(super) struct LiveInfo {
    raft: Arc<RaftNode>,
    pub(super) coin: Arc<NodeCoin>,
    coins: NodeCoins,
    drain: DrainState,
    started: Moment,
    heartbeat: Heartbeat,
}

impl LiveInfo {
    /// Returns one instance per coin, in the order of `coins`.
    pub(super) fn all(
        raft: &Arc<RaftNode>,
        coins: &NodeCoins,
        drain: &DrainState,
        heartbeat: &Heartbeat,
    ) -> Vec<Arc<Self>> {
        let for_coin = |coin: &Arc<NodeCoin>| {
            Arc::new(Self {
                raft: raft.clone(),
                coin: coin.clone(),
                coins: coins.clone(),
                drain: drain.clone(),
                started: Moment::now(now_ms),
                heartbeat: heartbeat.clone(),
            })
        };
        coins.iter().map(for_coin).collect()
    }

    pub(super) fn is_hung(&self) -> bool {
        self.heartbeat.is_hung()
    }

    /// Reports the mining server's commit check. A coin without a server uses another coin's.
    fn quorum_condition(&self) -> Condition {
        const NAME: &str = "quorum_confirmed";
        let mut coins = std::iter::once(&self.coin).chain(self.coins.iter());
        match coins.find_map(|it| it.serving.inspect_mining(|it| it.availability.can_commit())) {
            Some(Ok(())) => Condition::new(NAME, true, "a majority has recently confirmed the log"),
            Some(Err(problem)) => Condition::new(NAME, false, problem),
            None => Condition::new(NAME, false, self.coin.wait_reason(&self.raft)),
        }
    }

    fn serving_condition(&self) -> Condition {
        match self.coin.availability(&self.raft) {
            // The node stays behind a load balancer, for the site and to tell miners the reason.
            Ok(()) if self.coin.closure().is_some() => {
                Condition::new("serving", true, "the pool has closed this coin")
            }
            Ok(()) => {
                let addresses = self.coin.serving.stratum_addresses().unwrap_or_default();
                let detail = format!("{} miner listeners are open", addresses.len());
                Condition::new("serving", true, detail)
            }
            Err(reason) => Condition::new("serving", false, reason),
        }
    }

    /// Only a hint, because this coin's miners are not affected.
    fn other_coins_condition(&self) -> Option<Condition> {
        let others = self.coins.iter().filter(|coin| coin.id != self.coin.id);
        let failures: Vec<_> = others.filter_map(|coin| coin.failure()).collect();
        (!failures.is_empty()).then(|| Condition::hint("other_coins", false, failures.join("; ")))
    }

    fn template_condition(serving: &Serving) -> Condition {
        const NAME: &str = "template_fresh";
        match serving.chain.template() {
            None => Condition::new(NAME, false, "no block template yet"),
            Some(template) => {
                let age_ms = now_ms().saturating_sub(template.received_at_ms);
                let age = duration(age_ms);
                let detail = format!("height {}, {age} old", template.height);
                Condition::new(NAME, age_ms < TEMPLATE_AGE_MS_MAX, detail)
            }
        }
    }

    /// Checks how far the ledger is behind the leader's commit index. A partitioned node does not
    /// know the current index, but the quorum check detects that case.
    fn lag_condition(&self) -> Condition {
        let lag = self.raft.lag();
        let detail = format!(
            "{lag} committed entries are not yet applied to the ledger (limit {LAG_ENTRIES_MAX})"
        );
        Condition::new("caught_up", lag <= LAG_ENTRIES_MAX, detail)
    }

    fn drain_condition(&self) -> Condition {
        let detail = match self.drain.get() {
            None => "the node is not draining".to_owned(),
            Some((phase, since_ms)) => {
                let elapsed = duration(now_ms().saturating_sub(since_ms));
                format!("the node is draining: {} for {elapsed}", phase.wire_name())
            }
        };
        Condition::new("not_draining", !self.drain.is_draining(), detail)
    }

    /// Only a hint, because moving miners would not help: all nodes share the same payouts.
    fn payout_condition(serving: &Serving) -> Condition {
        let status = serving.payouts.status();
        let alarms = payout_alarms(&status);
        let detail = if alarms.is_empty() { payout_status(status) } else { alarms.join("; ") };
        Condition::hint("payouts", alarms.is_empty(), detail)
    }

    fn daemon_condition(serving: &Serving) -> Condition {
        let health = serving.chain.daemons();
        let healthy = health.iter().filter(|daemon| daemon.healthy).count();
        let mut detail = format!("{healthy} of {} daemons are usable", health.len());
        for daemon in &health {
            if let Some(problem) = &daemon.problem {
                detail.push_str(&format!("; {}: {problem}", daemon.name));
            }
        }
        // Miners can also get jobs from another node's daemon.
        let is_served = healthy > 0 || Self::template_condition(serving).met;
        Condition::new("daemon", is_served, detail)
    }
}

impl NodeInfoSource for LiveInfo {
    fn liveness(&self) -> Condition {
        self.heartbeat.condition()
    }

    fn conditions(&self) -> Vec<Condition> {
        let storage = match self.raft.status().stopped {
            None => Condition::new("storage", true, "the log accepts writes"),
            Some(reason) => Condition::new("storage", false, reason),
        };
        let mut conditions = vec![
            self.quorum_condition(),
            storage,
            self.lag_condition(),
            self.drain_condition(),
            self.serving_condition(),
        ];
        let closure = self.coin.closure();
        self.coin.serving.inspect(|serving| match &closure {
            None => {
                conditions.extend([
                    Self::daemon_condition(serving),
                    Self::template_condition(serving),
                    Self::payout_condition(serving),
                ]);
                conditions.extend(serving.chain.conditions());
            }
            Some(closure) if closure.is_finished() => {}
            Some(_) => conditions.push(Self::payout_condition(serving)),
        });
        conditions.extend(self.other_coins_condition());
        // The API responds while the main runtime hangs, when nothing updates the other conditions.
        conditions.extend(self.is_hung().then(|| self.heartbeat.condition()));
        conditions
    }

    fn is_slow_to_commit(&self) -> bool {
        let is_slow = |mining: &Mining| mining.availability.is_slow_to_commit();
        self.coins.iter().any(|coin| coin.serving.inspect_mining(is_slow) == Some(true))
    }

    fn node(&self) -> NodeInfo {
        let stability_heights = self.coin.constants.stability_heights;
        let info = self.coin.serving.inspect(|serving| {
            let (status, mining) = (serving.payouts.status(), serving.mining.as_ref());
            NodeInfo {
                build: build_info(),
                started_at_ms: self.started.ms(),
                miner_connections: mining.map_or(0, |it| it.stratum.connections() as u64),
                daemons: serving.chain.daemons().into_iter().map(describe_daemon).collect(),
                warnings: serving.chain.warnings(),
                template: serving.chain.template(),
                stability_heights,
                payout: PayoutInfo {
                    status: status.payouts.map_or(NOT_STARTED, |last| public_step(&last.step)),
                    alarms: status.alarms.iter().map(|alarm| alarm.kind).collect(),
                },
            }
        });
        info.unwrap_or_else(|| NodeInfo {
            build: build_info(),
            started_at_ms: self.started.ms(),
            miner_connections: 0,
            daemons: Vec::new(),
            warnings: Vec::new(),
            template: None,
            stability_heights,
            payout: PayoutInfo { status: NOT_STARTED, alarms: Vec::new() },
        })
    }

    fn sessions(&self, address: &str, worker: &str) -> Vec<Session> {
        let sessions = |mining: &Mining| mining.stratum.sessions_of(address);
        let found = self.coin.serving.inspect_mining(sessions);
        let found = found.unwrap_or_default().into_iter();
        let matching = found.filter(|session| session.worker == worker);
        matching.map(session).collect()
    }

    fn rejected_workers(&self, address: &str) -> Vec<RejectedWorker> {
        let workers = |mining: &Mining| mining.stratum.worker_rejections(address);
        let found = self.coin.serving.inspect_mining(workers).unwrap_or_default();
        found.into_iter().map(rejected_worker).collect()
    }

    fn ip_rejections(&self, ip: IpAddr) -> Vec<IpRejection> {
        let rejections = |mining: &Mining| mining.stratum.source_rejections(ip);
        self.coins
            .iter()
            .filter_map(|coin| coin.serving.inspect_mining(rejections))
            .flatten()
            .map(ip_rejection)
            .collect()
    }
}

/// Converts a session to its public form, which omits the remote address.
fn session(snapshot: SessionSnapshot) -> Session {
    Session {
        protocol: snapshot.protocol.name().into(),
        is_tls: snapshot.is_encrypted,
        user_agent: Some(snapshot.agent).filter(|agent| !agent.is_empty()),
        connected_at_ms: snapshot.connected_at_ms,
        difficulty: (snapshot.difficulty > 0).then(|| snapshot.difficulty.into()),
        last_share_at_ms: (snapshot.last_share_at_ms > 0).then_some(snapshot.last_share_at_ms),
        accepted: snapshot.accepted,
        rejects: rejects_by_name(snapshot.rejects),
    }
}

fn rejected_worker(worker: WorkerRejections) -> RejectedWorker {
    RejectedWorker {
        name: worker.worker,
        first_at_ms: worker.first_at_ms,
        last_at_ms: worker.last_at_ms,
        rejects: rejects_by_name(worker.rejects),
        logins: worker.logins,
        last_login_reason: worker.last_login_reason,
        last_words: worker.last_message,
    }
}

fn ip_rejection(rejections: SourceRejections) -> IpRejection {
    let SourceRejections { reason, count, last_at_ms, last_message } = rejections;
    IpRejection { reason, count, last_at_ms, last_message }
}

fn build_info() -> BuildInfo {
    BuildInfo {
        version: env!("CARGO_PKG_VERSION").into(),
        revision: crate::embedded::get().revision.map(Into::into),
    }
}

/// Describes the latest payout step.
pub(super) fn payout_status(status: ServiceStatus) -> String {
    let step = status.payouts.map(|last| last.step.to_string());
    step.unwrap_or_else(|| NOT_STARTED.into())
}

/// Describes a payout step without its reason, which can quote a daemon or a wallet.
fn public_step(step: &PayoutStep) -> &'static str {
    match step {
        PayoutStep::NotLeading => "another node is the leader",
        PayoutStep::Waiting(_) => "waiting",
        PayoutStep::Reserved { .. } => "reserved a payout",
        PayoutStep::Signed { .. } => "signed a payout",
        PayoutStep::Sent { .. } => "sent a payout",
        PayoutStep::Confirmed { .. } => "confirmed a payout",
        PayoutStep::Released { .. } => "cancelled a payout",
        PayoutStep::Replanned { .. } => "planned a payout again",
        PayoutStep::Stopped { .. } => "paused payouts",
    }
}

/// Formats the block and payout alarms that need an operator.
pub(super) fn payout_alarms(status: &ServiceStatus) -> Vec<String> {
    let line = |alarm: &Alarm| format!("{}: {}", alarm.kind, alarm.detail);
    status.alarms.iter().map(line).collect()
}

pub(super) fn describe_daemon(
    DaemonState { name, healthy, height, problem }: DaemonState,
) -> Daemon {
    Daemon { name, healthy, height, problem }
}

/// Returns the reason why the node is not serving yet.
pub(super) fn wait_reason(raft: &RaftNode) -> String {
    if raft.status().joined {
        "waiting for the pool's settings".into()
    } else {
        "waiting to be added to a cluster, which is automatic after `raftpool cluster join`; \
             otherwise run `raftpool cluster add` on a member, or `raftpool cluster init` here if \
             no cluster exists yet"
            .into()
    }
}
