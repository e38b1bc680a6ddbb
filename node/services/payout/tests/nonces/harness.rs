//! Test harness for one pool: ledger, chain, wallet, clock and control loops.

use std::any::Any;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::Arc;

use futures_util::FutureExt;
use parking_lot::Mutex;
use prometheus::Registry;
use raftpool_ledger::cluster::{Leadership, read};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ChangeSettings, RecordBlock, Scheme, Settings, Share};
use raftpool_ledger::testing::{MemoryCluster, finalize_version, set_paused, settle_block};
use raftpool_ledger::view::{Block, LedgerView, Miner, Payout, PayoutStatus};
use raftpool_ledger::{Cluster, Outcome, StateError, compose};
use raftpool_payout::testing::{
    Alarms, BlockSettler, Context, ControlLoop, PayoutDriver, Scanner, new_alarms,
};
use raftpool_payout::{
    AlarmKind, BackedUp, CrashPoint, PayoutConfig, PayoutDeps, PayoutStep, StepHook,
};
use raftpool_testkit::TestClock;
use raftpool_xelis_chain::{Hash, Network, PeersNeeded, Wallet};
use raftpool_xelis_payout::XelisPayouts;
use tokio::sync::watch;

use super::chain::{FOREIGN_SALT, FakeChain, STABILITY, Tx};
use super::endpoints::{CallHook, CallOutcome, FakeDaemon, FakeWallet, Inspector, WalletState};
use super::fixtures::{START_MS, THRESHOLD, fast_config, settings};

pub(crate) struct PayoutFixture {
    pub(crate) ledger: Arc<MemoryCluster>,
    pub(crate) clock: Arc<TestClock>,
    pub(crate) chain: Arc<Mutex<FakeChain>>,
    /// The chain as seen by a second daemon, if there is one.
    pub(crate) second: Option<Arc<Mutex<FakeChain>>>,
    pub(crate) wallet: Arc<Mutex<WalletState>>,
    /// The wallets of other nodes.
    pub(crate) peer_wallets: Vec<Arc<Mutex<WalletState>>>,
    /// Whether this node has a wallet.
    pub(crate) has_wallet: bool,
    pub(crate) config: PayoutConfig,
    pub(crate) backups: Option<watch::Receiver<BackedUp>>,
    pub(crate) peers_needed: PeersNeeded,
    faults: Arc<Mutex<CallHook>>,
    /// Transactions that reached a daemon without being committed to the ledger. Must stay empty.
    pub(crate) uncommitted: Arc<Mutex<Vec<Tx>>>,
}

/// A control loop and its alarms.
pub(crate) struct Node<T> {
    pub(crate) control_loop: T,
    pub(crate) alarms: Arc<Alarms>,
}

impl<T> Node<T> {
    pub(crate) fn alarms(&self) -> Vec<AlarmKind> {
        self.alarms.list().iter().map(|alarm| alarm.kind).collect()
    }
}

impl<T: ControlLoop> Node<T> {
    pub(crate) async fn step(&mut self) -> T::Step {
        self.control_loop.step().await
    }

    pub(crate) async fn run_steps(&mut self, count: usize) {
        for _ in 0..count {
            self.step().await;
        }
    }
}

#[track_caller]
pub(crate) fn assert_waiting(step: &PayoutStep, expected: &str) {
    match step {
        PayoutStep::Waiting(reason) if reason.contains(expected) => {}
        step => panic!("expected to wait for `{expected}`, but: {step:?}"),
    }
}

/// Panic payload that marks a simulated process kill.
struct Killed;

/// Simulates a process kill by unwinding.
pub(crate) fn kill() -> ! {
    resume_unwind(Box::new(Killed))
}

/// Runs a step. Returns `None` if the process was killed during it.
pub(crate) async fn catch_kill<T>(step: impl Future<Output = T>) -> Option<T> {
    match AssertUnwindSafe(step).catch_unwind().await {
        Ok(output) => Some(output),
        Err(panic) => match Box::<dyn Any + Send>::downcast::<Killed>(panic) {
            Ok(_) => None,
            Err(panic) => resume_unwind(panic),
        },
    }
}

impl PayoutFixture {
    pub(crate) fn new() -> Self {
        Self::with(settings())
    }

    pub(crate) fn with(settings: Settings) -> Self {
        let fixture = Self::not_finalized(settings);
        fixture.finalize();
        fixture
    }

    pub(crate) fn finalize(&self) {
        let term = self.ledger.leadership().term;
        assert_eq!(self.propose(finalize_version(term)), Outcome::Done);
    }

    /// Creates a pool whose command version is not yet finalized, as during an upgrade.
    pub(crate) fn not_finalized(settings: Settings) -> Self {
        let fixture = Self {
            ledger: Arc::new(MemoryCluster::new()),
            clock: TestClock::at(START_MS),
            chain: Arc::new(Mutex::new(FakeChain::new())),
            second: None,
            wallet: Arc::default(),
            peer_wallets: Vec::new(),
            has_wallet: true,
            config: fast_config(),
            backups: None,
            peers_needed: PeersNeeded::Never,
            faults: Arc::new(Mutex::new(Arc::new(|_| CallOutcome::Succeeds))),
            uncommitted: Arc::default(),
        };
        let reason = "test".to_owned();
        fixture.propose(Body::ChangeSettings(ChangeSettings {
            replaces: None,
            settings: Some(settings),
            reason,
        }));
        fixture
    }

    /// Sets the function that decides the outcome of each subsequent call by method name.
    pub(crate) fn set_faults(
        &self,
        faults: impl Fn(&'static str) -> CallOutcome + Send + Sync + 'static,
    ) {
        *self.faults.lock() = Arc::new(faults);
    }

    pub(crate) fn propose(&self, body: Body) -> Outcome {
        let now_ms = raftpool_ledger::Clock::now_ms(self.clock.as_ref());
        let committed = self.ledger.propose_now(compose("test", now_ms, body));
        committed.expect("no fault is injected").outcome
    }

    pub(crate) fn daemon(&self) -> FakeDaemon {
        let faults = self.faults.clone();
        let ledger = self.ledger.clone();
        let uncommitted = self.uncommitted.clone();
        let inspector: Inspector = Arc::new(move |bytes| {
            let payouts =
                read(ledger.as_ref(), |state| LedgerView::new(state).payouts(None, usize::MAX));
            let payouts = payouts.expect("the ledger is readable");
            let mut variants = payouts.iter().flat_map(|payout| &payout.variants);
            if !variants.any(|variant| variant.tx == bytes) {
                uncommitted.lock().extend(Tx::decode(bytes));
            }
        });
        let faults: CallHook = Arc::new(move |method| {
            let decide = faults.lock().clone();
            decide(method)
        });
        FakeDaemon {
            chain: self.chain.clone(),
            second: self.second.clone(),
            call_hook: faults,
            inspector,
        }
    }

    pub(crate) fn deps(
        &self,
        cluster: Arc<dyn Cluster>,
        step_hook: Option<StepHook>,
    ) -> PayoutDeps {
        PayoutDeps {
            cluster,
            clock: self.clock.clone(),
            coin: self.coin().into_coin(),
            registry: Registry::new(),
            backups: self.backups.clone(),
            step_hook,
        }
    }

    pub(crate) fn coin(&self) -> XelisPayouts {
        let daemon = self.daemon();
        let wallet = |state: &Arc<Mutex<WalletState>>| -> Arc<dyn Wallet> {
            Arc::new(FakeWallet {
                chain: self.chain.clone(),
                state: state.clone(),
                call_hook: daemon.call_hook.clone(),
            })
        };
        let peer_wallets: Vec<_> = self.peer_wallets.iter().map(wallet).collect();
        XelisPayouts {
            wallet: self.has_wallet.then(|| wallet(&self.wallet)),
            peer_wallets: Arc::new(move || peer_wallets.clone()),
            daemons: Arc::new(daemon),
            pool_address: self.chain.lock().pool(),
            network: Network::Devnet,
            peers_needed: self.peers_needed,
        }
    }

    fn context(&self, cluster: Arc<dyn Cluster>, hook: Option<StepHook>) -> Arc<Context> {
        let context = Context::new(self.config.clone(), self.deps(cluster, hook));
        Arc::new(context.expect("the configuration is valid"))
    }

    pub(crate) fn driver(&self) -> Node<PayoutDriver> {
        self.driver_on(self.ledger.clone(), None)
    }

    pub(crate) fn driver_on(
        &self,
        cluster: Arc<dyn Cluster>,
        hook: Option<StepHook>,
    ) -> Node<PayoutDriver> {
        let ctx = self.context(cluster, hook);
        let alarms = Arc::new(new_alarms("payouts", &ctx));
        Node { control_loop: PayoutDriver::new(ctx, alarms.clone()), alarms }
    }

    /// Creates a driver that is killed when it first reaches `point`.
    pub(crate) fn driver_killed_at(&self, point: CrashPoint) -> Node<PayoutDriver> {
        let hook: StepHook = Arc::new(move |reached| {
            if reached == point {
                kill();
            }
        });
        self.driver_on(self.ledger.clone(), Some(hook))
    }

    pub(crate) fn settler(&self) -> Node<BlockSettler> {
        self.settler_on(self.ledger.clone(), None)
    }

    pub(crate) fn settler_on(
        &self,
        cluster: Arc<dyn Cluster>,
        hook: Option<StepHook>,
    ) -> Node<BlockSettler> {
        let ctx = self.context(cluster, hook);
        let alarms = Arc::new(new_alarms("blocks", &ctx));
        Node { control_loop: BlockSettler::new(ctx, alarms.clone()), alarms }
    }

    pub(crate) fn scanner(&self) -> Node<Scanner> {
        self.scanner_on(self.ledger.clone(), None)
    }

    pub(crate) fn scanner_on(
        &self,
        cluster: Arc<dyn Cluster>,
        hook: Option<StepHook>,
    ) -> Node<Scanner> {
        let ctx = self.context(cluster, hook);
        let alarms = Arc::new(new_alarms("scans", &ctx));
        Node { control_loop: Scanner::new(ctx, alarms.clone()), alarms }
    }

    /// Adds a second daemon that starts with a copy of the first daemon's chain.
    pub(crate) fn add_second_daemon(&mut self) -> Arc<Mutex<FakeChain>> {
        let second = Arc::new(Mutex::new(self.chain.lock().clone()));
        self.second = Some(second.clone());
        second
    }

    pub(crate) fn mine(&self, blocks: u64) {
        self.chain.lock().mine(blocks);
    }

    /// Mines enough blocks to make everything executed so far stable.
    pub(crate) fn mine_to_stability(&self) {
        self.mine(STABILITY + 1);
    }

    /// Records a solo block found by `miner`.
    pub(crate) fn record(&self, hash: Hash, height: u64, miner: &str) {
        let share = Share {
            miner: miner.into(),
            worker: "rig".into(),
            scheme: Scheme::Solo.into(),
            difficulty: 1000,
            network_difficulty: vec![10],
            height,
            received_at_ms: 0,
            expected_reward_atomic: 0,
            listener_scheme: 0,
            rates: None,
            referral_code: String::new(),
        };
        let hash = hash.0.to_vec();
        let record = RecordBlock { hash, height, share: Some(share), heights_late: 0, node_id: 1 };
        assert_eq!(self.propose(Body::RecordBlock(record)), Outcome::Done);
    }

    /// Gives a miner a balance that the wallet covers.
    pub(crate) fn credit(&self, miner: &str, amount_atomic: u64) {
        let (hash, height) = self.chain.lock().mine_for_pool(amount_atomic);
        self.record(hash, height, miner);
        assert_eq!(self.propose(settle_block(hash.0, amount_atomic, height)), Outcome::Done);
        self.mine_to_stability();
    }

    pub(crate) fn pause(&self, paused: bool) {
        self.propose(set_paused(paused, "by the test"));
    }

    /// Starts a new term with the same leader.
    pub(crate) fn next_term(&self) {
        let old = self.ledger.leadership();
        self.ledger.set_leadership(Leadership { term: old.term + 1, ..old });
    }

    pub(crate) fn view<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
    ) -> T {
        read(self.ledger.as_ref(), |state| query(&LedgerView::new(state)))
            .expect("the ledger is readable")
    }

    pub(crate) fn miner(&self, address: &str) -> Miner {
        self.view(|view| view.miner(address)).unwrap_or_default()
    }

    pub(crate) fn open_payout(&self) -> Option<Payout> {
        self.view(|view| view.open_payout())
    }

    pub(crate) fn payouts(&self) -> Vec<Payout> {
        self.view(|view| view.payouts(None, usize::MAX))
    }

    pub(crate) fn confirmed(&self) -> Vec<Payout> {
        let is_confirmed =
            |payout: &Payout| matches!(payout.status, PayoutStatus::Confirmed { .. });
        self.payouts().into_iter().filter(is_confirmed).collect()
    }

    pub(crate) fn block(&self, hash: Hash) -> Block {
        self.view(|view| view.block(&hash.0)).expect("the block is recorded")
    }

    /// Returns the total that the chain has transferred to `address`, whether stable or not.
    pub(crate) fn executed_to(&self, address: &str) -> u64 {
        let chain = self.chain.lock();
        let transfers = chain.executed().flat_map(|tx| &tx.transfers);
        transfers.filter(|(to, _)| to == address).map(|(_, amount)| amount).sum()
    }

    /// Asserts that the chain and the ledger agree on every payee and every payout.
    pub(crate) fn check_ledger(&self) {
        self.check_ledger_with_debts(|_| 0);
    }

    /// Like [`Self::check_ledger`], but allows each address a debt of up to `debt_max`.
    pub(crate) fn check_ledger_with_debts(&self, debt_max: impl Fn(&str) -> u64) {
        assert_eq!(*self.uncommitted.lock(), [], "bytes were sent that were not committed");
        for miner in self.view(|view| view.miners(None, usize::MAX)) {
            let executed = self.executed_to(&miner.address);
            assert_eq!(executed, miner.paid_atomic, "paid to {}", miner.address);
            let accounted = miner.balance_atomic
                + miner.in_flight_atomic
                + miner.paid_atomic
                + miner.network_fees_atomic;
            let address = &miner.address;
            let debt = miner.debt_atomic;
            assert_eq!(miner.earned_atomic + debt, accounted, "accounts of {address}");
            assert!(debt <= debt_max(address), "{address} was overpaid");
        }
        let chain = self.chain.lock();
        for payout in self.payouts() {
            let hashes: Vec<Hash> = payout.variants.iter().map(|v| Hash(v.tx_hash)).collect();
            let executed = chain.executed().filter(|tx| hashes.contains(&tx.hash())).count();
            let is_confirmed = matches!(payout.status, PayoutStatus::Confirmed { .. });
            assert_eq!(executed, usize::from(is_confirmed), "executions of {payout:?}");
        }
        let accounts = self.view(|view| view.accounts());
        let ours = chain.executed().filter(|tx| tx.salt < FOREIGN_SALT);
        let fees: u64 = ours.map(|tx| tx.fee).sum();
        let charged = accounts.network_fees_atomic + accounts.network_fees_pool_atomic;
        assert_eq!(charged, u128::from(fees));
        let owed = accounts.balances_atomic;
        assert!(u128::from(chain.balance()) >= owed, "the wallet covers what the pool owes");
    }

    pub(crate) fn is_all_paid(&self) -> bool {
        let payable = self.view(|view| view.payable(THRESHOLD, 1));
        self.open_payout().is_none() && payable.is_empty()
    }

    /// Steps the driver and mines blocks until every payable balance is paid.
    pub(crate) async fn finish(&self, driver: &mut Node<PayoutDriver>) {
        let mut last = None;
        for _ in 0..400 {
            let step = driver.step().await;
            if self.is_all_paid() {
                return self.check_ledger();
            }
            if !step.acted() {
                self.mine(1);
                self.clock.advance(100);
            }
            last = Some(step);
        }
        panic!("the payout does not end: {last:?}, {:?}", driver.alarms.list());
    }
}
