//! Warns about a hard fork that a daemon has scheduled and this release does not support.

use std::collections::BTreeMap;
use std::time::Duration;

use raftpool_ledger::text::duration;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// A schedule changes only when its daemon is upgraded.
const POLL_INTERVAL: Duration = Duration::from_secs(60);

/// One daemon's hard forks.
pub struct ForkSchedule {
    /// The height of the daemon's newest block.
    pub height: u64,
    /// The first height of each block version.
    pub forks: BTreeMap<u8, u64>,
}

/// What this release knows about a chain.
#[derive(Clone, Copy)]
pub struct ForkWatch {
    /// The latest block version that this release supports.
    pub version_max: u8,
    pub block_time_ms: u64,
    /// Whether the pool parses blocks and transactions itself, and so cannot pay after a fork.
    pub stops_payouts: bool,
}

impl ForkWatch {
    /// Polls the schedule of each daemon in a new task, and publishes the warning. A daemon for
    /// which `read` returns `None` keeps its previous schedule.
    pub fn spawn<D, F>(
        self,
        tasks: &mut JoinSet<()>,
        daemons: Vec<D>,
        read: fn(D) -> F,
    ) -> watch::Receiver<Option<String>>
    where
        D: Clone + Send + 'static,
        F: Future<Output = Option<ForkSchedule>> + Send + 'static,
    {
        let (sender, receiver) = watch::channel(None);
        tasks.spawn(async move {
            let mut schedules = BTreeMap::new();
            loop {
                for (index, daemon) in daemons.clone().into_iter().enumerate() {
                    if let Some(schedule) = read(daemon).await {
                        schedules.insert(index, schedule);
                    }
                }
                sender.send_replace(self.warning(&schedules));
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
        receiver
    }

    fn warning(self, schedules: &BTreeMap<usize, ForkSchedule>) -> Option<String> {
        let tip = schedules.values().map(|schedule| schedule.height).max()?;
        let forks = schedules.values().flat_map(|schedule| &schedule.forks);
        let (version, height) = forks
            .filter(|(version, height)| **version > self.version_max && **height > tip)
            .min_by_key(|(_, height)| **height)?;
        let payouts = if self.stops_payouts {
            ", or pay every miner beforehand, because payouts will stop along with mining"
        } else {
            ""
        };
        Some(format!(
            "the network forks to block version {version} at height {height}, in about {}, but \
             this release supports only versions up to {}: upgrade Raftpool before then{payouts}",
            duration((height - tip).saturating_mul(self.block_time_ms)),
            self.version_max
        ))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_an_unsupported_future_fork_of_any_daemon_is_announced() {
        type Daemon = Arc<Mutex<Option<ForkSchedule>>>;
        let daemons = vec![Daemon::default(), Daemon::default()];
        let mut tasks = JoinSet::new();
        let watch = ForkWatch { version_max: 16, block_time_ms: 120_000, stops_payouts: true };
        let mut warning =
            watch.spawn(&mut tasks, daemons.clone(), |daemon| async move { daemon.lock().take() });
        let mut report = async |daemon: usize, height, forks: &[(u8, u64)]| {
            let forks = forks.iter().copied().collect();
            *daemons[daemon].lock() = Some(ForkSchedule { height, forks });
            warning.changed().await.unwrap();
            warning.borrow().clone()
        };
        assert_eq!(report(0, 100, &[(16, 200)]).await, None);
        let text = report(1, 100, &[(16, 200), (17, 2_260), (18, 2_980)]).await.unwrap();
        assert!(text.contains("version 17 at height 2260, in about 3 days"), "{text}");
        assert!(text.contains("pay every miner beforehand"), "{text}");
        let text = report(0, 820, &[(16, 200)]).await.unwrap();
        assert!(text.contains("in about 2 days"), "the upgraded daemon is down: {text}");
        assert_eq!(report(0, 2_980, &[(16, 200)]).await, None);
    }
}
