//! Everything that exists in one run.

use std::fmt::Write;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::Cluster;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_raft::Timing;
use raftpool_xelis_devnet::Dialect;
use tokio::time::{Instant, sleep};

use crate::bugs::Bug;
use crate::chain::Chain;
use crate::checks::Observations;
use crate::faults::any;
use crate::miner::Miner;
use crate::model::{History, Scheme};
use crate::network::{Links, Network};
use crate::node::{Machine, Process};
use crate::runtime::fail;

/// Interval at which an operator looks again.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The conditions that stay the same during a run.
#[derive(Debug, Clone, Copy)]
pub struct Setup {
    pub nodes: usize,
    pub links: Links,
    pub timing: Timing,
    /// Log entries between two snapshots.
    pub snapshot_entries: u64,
    pub snapshot_bytes_per_second: u64,
    /// Time between two shares of a miner. Each node is the first choice of one miner.
    pub share_interval: Duration,
    pub dialect: Dialect,
    /// Whether the nodes hold the CA.
    pub renews_certificates: bool,
    /// Whether miners use all four reward schemes, instead of only PPLNS.
    pub mixes_schemes: bool,
    pub bug: Option<Bug>,
}

/// An action that waits for the leader to reach a step of a payout.
pub struct Trap {
    pub step: &'static str,
    pub action: Box<dyn FnOnce(Arc<Machine>) + Send>,
}

pub struct World {
    pub setup: Setup,
    pub network: Arc<Network>,
    pub chain: Chain,
    /// The cluster's machines, in the order of their daemons.
    pub machines: Mutex<Vec<Arc<Machine>>>,
    pub miners: Vec<Arc<Miner>>,
    pub last_node_id: AtomicU64,
    pub trap: Mutex<Option<Trap>>,
    pub observed: Mutex<Observations>,
    pub history: Mutex<History>,
}

impl World {
    pub async fn new(setup: Setup) -> anyhow::Result<Arc<Self>> {
        // The pool finds a block about every four seconds.
        let difficulty = 4_000 * setup.nodes as u64 / setup.share_interval.as_millis() as u64;
        let chain = Chain::start(setup.nodes, difficulty, setup.dialect).await?;
        let miner = |home| {
            let address = chain.control.address_from_seed(&format!("miner {home}"));
            let has_login_scheme = setup.mixes_schemes && home % 3 == 0;
            Miner::new(home, address, has_login_scheme.then(|| any(&Scheme::ALL)))
        };
        Ok(Arc::new(Self {
            setup,
            network: Network::new(setup.links),
            miners: (0..setup.nodes).map(miner).collect(),
            chain,
            machines: Mutex::default(),
            last_node_id: AtomicU64::new(0),
            trap: Mutex::default(),
            observed: Mutex::default(),
            history: Mutex::default(),
        }))
    }

    pub fn has_bug(&self, bug: Bug) -> bool {
        self.setup.bug == Some(bug)
    }

    pub fn set_mining(&self, is_mining: impl Fn(&Miner) -> bool) {
        self.miners.iter().for_each(|miner| miner.state.lock().is_stopped = !is_mining(miner));
    }

    pub fn machines(&self) -> Vec<Arc<Machine>> {
        self.machines.lock().clone()
    }

    /// Returns the processes that are running.
    pub fn processes(&self) -> Vec<Arc<Process>> {
        self.machines().iter().filter_map(|machine| machine.process()).collect()
    }

    /// Returns the machine that leads in the highest term.
    pub fn leader(&self) -> Option<Arc<Machine>> {
        let leaders = self.machines().into_iter().filter_map(|machine| {
            let leadership = machine.process()?.raft.leadership();
            leadership.is_leader().then_some((leadership.term, machine))
        });
        leaders.max_by_key(|(term, _)| *term).map(|(_, machine)| machine)
    }

    /// Queries the most advanced ledger.
    pub fn view<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> view::Result<T> + Send,
    ) -> Option<T> {
        self.processes().into_iter().max_by_key(|process| process.applied_index())?.view(query)
    }

    /// Springs the trap if it waits for this step and the node is the leader.
    pub fn reach_step(&self, node_id: u64, step: &str) {
        let is_awaited = self.trap.lock().as_ref().is_some_and(|trap| trap.step == step);
        let leader = is_awaited.then(|| self.leader()).flatten();
        // The leader may build with another node's wallet.
        let is_for_leader = step == "inside-build";
        if let Some(leader) = leader.filter(|leader| is_for_leader || leader.id == node_id) {
            let trap = self.trap.lock().take();
            trap.into_iter().for_each(|trap| (trap.action)(leader.clone()));
        }
    }

    /// Repeats `attempt` until it has a result, and fails the run if that takes longer than
    /// `seconds`.
    pub async fn until<T>(
        &self,
        expectation: &str,
        seconds: u64,
        mut attempt: impl AsyncFnMut() -> Option<T>,
    ) -> T {
        let deadline = Instant::now() + Duration::from_secs(seconds);
        loop {
            if let Some(result) = attempt().await {
                return result;
            }
            if Instant::now() >= deadline {
                fail(format_args!("{expectation}: not within {seconds} s{}", self.describe()));
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Describes the state of every node, a line each.
    pub fn describe(&self) -> String {
        let mut text = String::new();
        for machine in self.machines() {
            let state = machine.process().map_or("down".to_owned(), |it| it.describe());
            let _ = write!(text, "\n         node {}: {state}", machine.id);
        }
        text
    }
}
