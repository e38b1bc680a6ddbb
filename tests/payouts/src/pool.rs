//! One coin's ledger and clock, and the control loops that run on them.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use prometheus::Registry;
use raftpool_coin_traits::payout::PayoutCoin;
use raftpool_ledger::cluster::{Leadership, read};
use raftpool_ledger::coin::{Coin, CoinCluster, CoinId};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, Scheme, Settings, Share};
use raftpool_ledger::testing::{
    MemoryCluster, add_coin, change_settings, end_pause, finalize_at, record_block,
    sample_settings, sample_share, set_paused,
};
use raftpool_ledger::view::{LedgerView, Miner, Payout, PayoutStatus};
use raftpool_ledger::{Clock, Cluster, Outcome, StateError, compose};
use raftpool_payout::testing::{BlockSettler, PayoutDriver, Scanner};
use raftpool_payout::{BackedUp, BackupWatch, CrashPoint, PayoutConfig, PayoutDeps, StepHook};
use raftpool_testkit::TestClock;
use tokio::sync::watch;

use crate::node::{Node, kill};

/// The time at which tests start.
pub const START_MS: u64 = 1_700_000_000_000;

/// The daemons and wallets of a fake chain.
pub trait Endpoints {
    /// Returns them as a node with this ledger sees them when it starts.
    fn connect(&self, ledger: &Arc<MemoryCluster>) -> PayoutCoin;
}

/// A pool on the chain `N`, to which it dereferences. A test with real programs has no `N`.
pub struct TestPool<N = ()> {
    pub ledger: Arc<MemoryCluster>,
    pub clock: Arc<TestClock>,
    /// The configuration of new control loops. It has no delays, and every observation counts.
    pub config: PayoutConfig,
    pub backups: Option<watch::Receiver<BackedUp>>,
    /// Whether new control loops believe that another trusted node has the ledger.
    pub is_replicated: bool,
    pub network: N,
    coin_id: CoinId,
}

impl<N> TestPool<N> {
    /// Creates a pool that has no settings and has finalized no version.
    pub fn empty(network: N, now_ms: u64) -> Self {
        let config = PayoutConfig {
            step_interval: Duration::from_millis(1),
            wake_debounce: Duration::ZERO,
            observation_gap: Duration::ZERO,
            audit_delay: Duration::ZERO,
            resend_interval: Duration::ZERO,
            retry_interval: Duration::ZERO,
            settlement_timeout: Duration::ZERO,
            ..PayoutConfig::default()
        };
        Self {
            ledger: Arc::default(),
            clock: TestClock::at(now_ms),
            config,
            backups: None,
            is_replicated: true,
            network,
            coin_id: CoinId::DEFAULT,
        }
    }

    /// Finalizes `version`, and sets up the coin that all later commands and queries concern.
    pub fn with_coin(mut self, version: u32, coin: &Coin, settings: Settings) -> Self {
        self.apply(finalize_at(version, 1));
        if coin.params.id.is_default() {
            self.apply(change_settings(settings));
        } else {
            self.apply(change_settings(sample_settings()));
            self.apply(add_coin(coin.to_definition(), settings));
        }
        self.coin_id = coin.params.id;
        self
    }

    /// Returns an independent pool with the ledger's current state.
    pub fn copy(&self) -> TestPool {
        TestPool {
            ledger: Arc::new(MemoryCluster::with_state(self.ledger.state())),
            coin_id: self.coin_id,
            ..TestPool::empty((), self.now_ms())
        }
    }

    pub fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    pub fn cluster(&self) -> Arc<dyn Cluster> {
        CoinCluster::wrap(self.ledger.clone(), self.coin_id)
    }

    pub fn propose(&self, body: Body) -> Outcome {
        let command =
            Command { coin: self.coin_id.field(), ..compose("test", self.now_ms(), body) };
        self.ledger.propose_now(command).expect("no fault is injected").outcome
    }

    #[track_caller]
    pub fn apply(&self, body: Body) {
        assert_eq!(self.propose(body), Outcome::Done);
    }

    /// Adds a pause, or ends every pause.
    #[track_caller]
    pub fn pause(&self, paused: bool) {
        if paused {
            return self.apply(set_paused(true, "by the test"));
        }
        for pause in self.view(|view| view.pauses()) {
            self.apply(end_pause(pause.id));
        }
    }

    /// Records a solo block found by `miner`.
    pub fn record_solo(&self, hash: [u8; 32], height: u64, miner: &str) {
        let share = Share { scheme: Scheme::Solo.into(), height, ..sample_share(miner, 1_000, 10) };
        self.apply(record_block(hash, height, share));
    }

    /// Starts a new term with the same leader, and returns it.
    pub fn next_term(&self) -> u64 {
        let old = self.ledger.leadership();
        self.ledger.set_leadership(Leadership { term: old.term + 1, ..old });
        old.term + 1
    }

    pub fn view<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
    ) -> T {
        read(&*self.cluster(), |state| query(&LedgerView::new(state)))
            .expect("the ledger is readable")
    }

    pub fn miner(&self, address: &str) -> Miner {
        self.view(|view| view.miner(address)).unwrap_or_default()
    }

    pub fn open_payout(&self) -> Option<Payout> {
        self.view(|view| view.open_payout())
    }

    pub fn open_payouts(&self) -> Vec<Payout> {
        self.view(|view| view.open_payouts())
    }

    /// Returns all payouts, newest first.
    pub fn payouts(&self) -> Vec<Payout> {
        self.view(|view| view.payouts(None, usize::MAX))
    }

    pub fn confirmed(&self) -> Vec<Payout> {
        let mut payouts = self.payouts();
        payouts.retain(|payout| matches!(payout.status, PayoutStatus::Confirmed { .. }));
        payouts
    }

    /// Returns the dependencies of a node with these daemons and wallets.
    pub fn deps_with(&self, coin: PayoutCoin) -> PayoutDeps {
        let is_replicated = self.is_replicated;
        let with_replica =
            |copied| BackupWatch { copied, is_replicated: Arc::new(move || is_replicated) };
        PayoutDeps {
            cluster: self.cluster(),
            clock: self.clock.clone(),
            coin,
            registry: Registry::new(),
            backups: self.backups.clone().map(with_replica),
            step_hook: None,
        }
    }
}

impl<N: Endpoints> TestPool<N> {
    pub fn deps(&self, cluster: Arc<dyn Cluster>, step_hook: Option<StepHook>) -> PayoutDeps {
        PayoutDeps { cluster, step_hook, ..self.deps_with(self.network.connect(&self.ledger)) }
    }

    pub fn driver(&self) -> Node<PayoutDriver> {
        self.driver_on(self.cluster(), None)
    }

    pub fn driver_on(
        &self,
        cluster: Arc<dyn Cluster>,
        hook: Option<StepHook>,
    ) -> Node<PayoutDriver> {
        Node::driver(self.config.clone(), self.deps(cluster, hook))
    }

    /// Creates a driver that is killed when it first reaches `point`.
    pub fn driver_killed_at(&self, point: CrashPoint) -> Node<PayoutDriver> {
        let hook: StepHook = Arc::new(move |reached| {
            if reached == point {
                kill();
            }
        });
        self.driver_on(self.cluster(), Some(hook))
    }

    pub fn settler(&self) -> Node<BlockSettler> {
        self.settler_on(self.cluster(), None)
    }

    pub fn settler_on(
        &self,
        cluster: Arc<dyn Cluster>,
        hook: Option<StepHook>,
    ) -> Node<BlockSettler> {
        self.driver_on(cluster, hook).settler()
    }

    pub fn scanner(&self) -> Node<Scanner> {
        self.scanner_on(self.cluster(), None)
    }

    pub fn scanner_on(&self, cluster: Arc<dyn Cluster>, hook: Option<StepHook>) -> Node<Scanner> {
        self.driver_on(cluster, hook).scanner()
    }
}

impl<N> Deref for TestPool<N> {
    type Target = N;

    fn deref(&self) -> &N {
        &self.network
    }
}

impl<N> DerefMut for TestPool<N> {
    fn deref_mut(&mut self) -> &mut N {
        &mut self.network
    }
}
