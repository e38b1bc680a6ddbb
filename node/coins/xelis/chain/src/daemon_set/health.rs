//! Health checks for the daemons of a set.

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;
use tokio::{sync::watch, time};
use tracing::{info, warn};

use super::peers::{PeerMonitor, PeersNeeded};
use super::tip::{self, STALL_TIMEOUT, TIP_AGE_MAX, TipMonitor};
use crate::{
    BoxFuture,
    daemon::{ChainInfo, Daemon},
    error::ChainError,
    network::Network,
};

/// Thresholds of the health checks.
#[derive(Debug, Clone, Copy)]
pub struct HealthSettings {
    /// Time between two checks of a daemon.
    pub interval: Duration,
    /// Waits for the next check.
    pub sleep: fn(Duration) -> BoxFuture<'static, ()>,
    /// Timeout of one check.
    pub deadline: Duration,
    /// Maximum number of topoheights by which a daemon may lag the best daemon of the set, its own
    /// peers, or the other nodes' daemons.
    pub behind_max: u64,
    /// Whether a daemon without peers is considered isolated.
    pub peers_needed: PeersNeeded,
    /// How long a daemon may be without the required peers.
    pub isolation_grace: Duration,
    /// The clock against which a daemon's newest block is dated, if peers are always needed.
    /// Elsewhere the pool may be the only miner, and releasing its miners would halt the chain.
    pub now_ms: Option<fn() -> u64>,
    /// Maximum age of a daemon's newest block while no daemon or peer knows a better one.
    pub stall_timeout: Duration,
}

impl Default for HealthSettings {
    fn default() -> Self {
        Self {
            interval: Duration::from_secs(2),
            sleep: |interval| Box::pin(time::sleep(interval)),
            deadline: Duration::from_secs(5),
            // About half a minute of blocks: more than the usual delay between daemons, and much
            // less than the 24 heights until a block is stable.
            behind_max: 8,
            peers_needed: PeersNeeded::Never,
            // Peers come and go, and a restarted daemon needs a moment to find some.
            isolation_grace: Duration::from_secs(30),
            now_ms: None,
            stall_timeout: STALL_TIMEOUT,
        }
    }
}

impl HealthSettings {
    /// Returns the default settings for a network.
    pub fn on(network: Network) -> Self {
        Self { peers_needed: PeersNeeded::on(network), ..Self::default() }
    }
}

/// The last observed health of one daemon.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DaemonHealth {
    /// Host and port.
    pub name: String,
    /// Whether its first check has ended.
    pub is_checked: bool,
    /// Whether the daemon is used for reads.
    pub healthy: bool,
    /// The reported height; `None` while the daemon does not respond.
    pub height: Option<u64>,
    /// `None` if the daemon is healthy.
    pub problem: Option<String>,
}

/// The result of a daemon's last check.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Observation {
    Unchecked,
    Responding {
        height: u64,
        topoheight: u64,
        peers_topoheight: Option<u64>,
        /// Whether the daemon has been without the required peers for too long.
        is_isolated: bool,
        /// Why the clock or the other nodes contradict the daemon's newest block.
        tip_problem: Option<String>,
        /// Zero unless the age is checked.
        tip_age: Duration,
    },
    OnWrongNetwork {
        problem: String,
    },
    Failing {
        problem: String,
    },
}

/// The last observation of every daemon, shared by the checks and the calls.
pub(super) struct HealthTracker {
    names: Vec<String>,
    behind_max: u64,
    observations: watch::Sender<Vec<Observation>>,
    /// The latest tip of each other node that responds.
    pub(super) other_tips: Mutex<Vec<ChainInfo>>,
}

impl HealthTracker {
    pub(super) fn new(names: Vec<String>, behind_max: u64) -> Self {
        let observations = watch::Sender::new(vec![Observation::Unchecked; names.len()]);
        Self { names, behind_max, observations, other_tips: Mutex::default() }
    }

    /// Waits for the first round of checks, which is bounded by the check deadline.
    pub(super) async fn wait_until_checked(&self) {
        let mut observations = self.observations.subscribe();
        // Cannot fail, because `self` owns the sender.
        let _ = observations.wait_for(|all| !all.contains(&Observation::Unchecked)).await;
    }

    pub(super) fn healthy(&self) -> Vec<usize> {
        let problems = evaluate(&self.observations.borrow(), self.behind_max);
        let indexed = problems.iter().enumerate();
        indexed.filter(|(_, problem)| problem.is_none()).map(|(index, _)| index).collect()
    }

    pub(super) fn stalled_for(&self) -> Option<Duration> {
        let healthy = self.healthy();
        let observations = self.observations.borrow();
        let ages = healthy.into_iter().filter_map(|index| match observations[index] {
            Observation::Responding { tip_age, .. } => Some(tip_age),
            _ => None,
        });
        ages.min().filter(|age| *age > TIP_AGE_MAX)
    }

    fn has_daemon_above(&self, own: u64) -> bool {
        self.observations.borrow().iter().any(|observation| {
            matches!(observation, Observation::Responding { topoheight, .. } if *topoheight > own)
        })
    }

    /// Returns the indexes of all daemons except those known to be on another network.
    pub(super) fn on_same_network(&self) -> Vec<usize> {
        let observations = self.observations.borrow();
        let usable =
            |index: &usize| !matches!(observations[*index], Observation::OnWrongNetwork { .. });
        (0..observations.len()).filter(usable).collect()
    }

    pub(super) fn health(&self) -> Vec<DaemonHealth> {
        let observations = self.observations.borrow().clone();
        let problems = evaluate(&observations, self.behind_max);
        let seen = self.names.iter().zip(observations).zip(problems);
        seen.map(|((name, observation), problem)| DaemonHealth {
            name: name.clone(),
            is_checked: observation != Observation::Unchecked,
            healthy: problem.is_none(),
            height: match observation {
                Observation::Responding { height, .. } => Some(height),
                _ => None,
            },
            problem,
        })
        .collect()
    }

    pub(super) fn no_healthy_daemon(&self) -> ChainError {
        let problems = self.health().into_iter();
        ChainError::NoHealthyDaemon {
            problems: problems
                .map(|health| {
                    (
                        health.name,
                        health.problem.unwrap_or_else(|| "its last request failed".into()),
                    )
                })
                .collect(),
        }
    }

    /// Records a call that failed between two checks. An RPC error does not affect the daemon's
    /// health.
    pub(super) fn note_failure(&self, index: usize, error: &ChainError) {
        match error {
            ChainError::Rpc { .. } | ChainError::NoHealthyDaemon { .. } => {}
            error => self.record(index, Observation::from_error(error)),
        }
    }

    fn record(&self, index: usize, observation: Observation) {
        self.observations.send_modify(|observations| {
            let before = evaluate(observations, self.behind_max);
            let first_time = observations[index] == Observation::Unchecked;
            observations[index] = observation;
            let after = evaluate(observations, self.behind_max);
            for (daemon, (before, after)) in before.iter().zip(&after).enumerate() {
                if before.is_none() != after.is_none() || (first_time && daemon == index) {
                    self.log(daemon, after.as_deref());
                }
            }
        });
    }

    fn log(&self, index: usize, problem: Option<&str>) {
        let daemon = &self.names[index];
        match problem {
            None => info!(%daemon, "daemon is healthy"),
            Some(problem) => warn!(%daemon, problem, "daemon is unhealthy and not in use"),
        }
    }
}

impl Observation {
    fn from_error(error: &ChainError) -> Self {
        let problem = error.with_causes();
        match error {
            ChainError::WrongNetwork { .. } => Self::OnWrongNetwork { problem },
            _ => Self::Failing { problem },
        }
    }
}

/// Returns each daemon's problem, or `None` if it is healthy.
fn evaluate(observations: &[Observation], behind_max: u64) -> Vec<Option<String>> {
    let topoheights = observations.iter().filter_map(|observation| match observation {
        Observation::Responding { topoheight, tip_problem: None, .. } => Some(*topoheight),
        _ => None,
    });
    let best = topoheights.max().unwrap_or(0);
    let problem = |observation: &Observation| match observation {
        Observation::Unchecked => Some("not checked yet".to_owned()),
        Observation::OnWrongNetwork { problem } | Observation::Failing { problem } => {
            Some(problem.clone())
        }
        Observation::Responding { topoheight, .. }
            if best.saturating_sub(*topoheight) > behind_max =>
        {
            Some(format!(
                "it is at topoheight {topoheight}, but another configured daemon is at {best}"
            ))
        }
        Observation::Responding { topoheight, peers_topoheight: Some(peers), .. }
            if peers.saturating_sub(*topoheight) > behind_max =>
        {
            Some(format!(
                "it is still syncing: it is at topoheight {topoheight}, and its peers are at {peers}"
            ))
        }
        Observation::Responding { is_isolated: true, .. } => Some(
            "it has no peers: it may be isolated, or running an outdated version on a dead chain"
                .to_owned(),
        ),
        Observation::Responding { tip_problem, .. } => tip_problem.clone(),
    };
    observations.iter().map(problem).collect()
}

/// Checks one daemon periodically.
pub(super) async fn watch(
    board: Arc<HealthTracker>,
    index: usize,
    daemon: Arc<dyn Daemon>,
    network: Network,
    settings: HealthSettings,
) {
    let mut peer_monitor = PeerMonitor::new(settings.peers_needed, settings.isolation_grace);
    let clock = settings.now_ms.filter(|_| settings.peers_needed == PeersNeeded::Always);
    let mut tip_monitor = clock.map(TipMonitor::new);
    loop {
        let checking = check(
            &board,
            &*daemon,
            network,
            settings.stall_timeout,
            &mut peer_monitor,
            tip_monitor.as_mut(),
        );
        let observation = match time::timeout(settings.deadline, checking).await {
            Ok(Ok(observation)) => observation,
            Ok(Err(error)) => Observation::from_error(&error),
            Err(_) => Observation::Failing {
                problem: format!(
                    "it did not pass the health check within {} ms",
                    settings.deadline.as_millis()
                ),
            },
        };
        board.record(index, observation);
        (settings.sleep)(settings.interval).await;
    }
}

async fn check(
    board: &HealthTracker,
    daemon: &dyn Daemon,
    network: Network,
    stall_timeout: Duration,
    peer_monitor: &mut PeerMonitor,
    tip_monitor: Option<&mut TipMonitor>,
) -> Result<Observation, ChainError> {
    let other_tips = board.other_tips.lock().clone();
    let info = daemon.info().await?;
    if info.network != network {
        return Err(ChainError::WrongNetwork {
            endpoint: format!("daemon {}", daemon.name()),
            expected: network,
            found: info.network,
        });
    }
    let status = match daemon.sync_status().await {
        Ok(status) => Some(status),
        // The daemon may have disabled this method. It is then compared only with the rest of the
        // set.
        Err(ChainError::Rpc { .. }) => None,
        Err(error) => return Err(error),
    };
    let tip_age = match tip_monitor {
        Some(monitor) => monitor.check(daemon, info.top_block_hash).await,
        None => Duration::ZERO,
    };
    // Releasing the miners while the whole network waits for a block would prolong the wait.
    let is_best_known = status.is_some_and(|status| status.is_level_with_peers())
        && !board.has_daemon_above(info.topoheight)
        && other_tips.iter().all(|other| other.topoheight <= info.topoheight);
    let age_max = if is_best_known { stall_timeout.max(TIP_AGE_MAX) } else { TIP_AGE_MAX };
    let minutes = tip_age.as_secs() / 60;
    let stuck = (tip_age > age_max)
        .then(|| format!("it is stuck: its newest block is {minutes} minutes old"));
    Ok(Observation::Responding {
        height: info.height,
        topoheight: info.topoheight,
        peers_topoheight: status.and_then(|status| status.best_topoheight),
        is_isolated: status.is_some_and(|status| peer_monitor.is_isolated(&status)),
        tip_problem: tip::compare(daemon, &info, &other_tips, board.behind_max).await.or(stuck),
        tip_age,
    })
}
