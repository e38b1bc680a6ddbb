//! A pool on the chain with nonces, and its comparison with that chain.

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_coin_traits::payout::{DailyLimit, PayoutCoin};
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::{MemoryCluster, change_settings, finalize_version, settle_block};
use raftpool_ledger::view::{Block, LedgerView, PayoutStatus};
use raftpool_ledger::{Clock, Cluster};
use raftpool_payout::PayoutStep;
use raftpool_payout::testing::PayoutDriver;
use raftpool_xelis_chain::{Hash, Network, PeersNeeded, Wallet};
use raftpool_xelis_payout::{LimitedWallet, XelisPayouts};

use super::chain::{FOREIGN_SALT, FakeChain, STABILITY, Tx};
use super::endpoints::{CallHook, CallOutcome, FakeDaemon, FakeWallet, Inspector, WalletState};
use super::fixtures::{THRESHOLD, settings};
use crate::{Endpoints, Node, START_MS, TestPool};

pub type PayoutFixture = TestPool<Nonces>;

/// The chain, and the daemons and wallets of a node and its peers.
pub struct Nonces {
    pub chain: Arc<Mutex<FakeChain>>,
    /// The chain as seen by a second daemon, if there is one.
    pub second: Option<Arc<Mutex<FakeChain>>>,
    pub wallet: Arc<Mutex<WalletState>>,
    /// The wallets of other nodes.
    pub peer_wallets: Vec<Arc<Mutex<WalletState>>>,
    /// Whether this node has a wallet.
    pub has_wallet: bool,
    pub peers_needed: PeersNeeded,
    faults: Arc<Mutex<CallHook>>,
    /// Transactions that reached a daemon without being committed to the ledger. Must stay empty.
    pub uncommitted: Arc<Mutex<Vec<Tx>>>,
}

impl Nonces {
    pub fn new() -> Self {
        Self {
            chain: Arc::new(Mutex::new(FakeChain::new())),
            second: None,
            wallet: Arc::default(),
            peer_wallets: Vec::new(),
            has_wallet: true,
            peers_needed: PeersNeeded::Never,
            faults: Arc::new(Mutex::new(Arc::new(|_| CallOutcome::Succeeds))),
            uncommitted: Arc::default(),
        }
    }

    fn daemon(&self, ledger: &Arc<MemoryCluster>) -> FakeDaemon {
        let faults = self.faults.clone();
        let ledger = ledger.clone();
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

    fn xelis_payouts(&self, ledger: &Arc<MemoryCluster>) -> XelisPayouts {
        let daemon = self.daemon(ledger);
        let wallet = |state: &Arc<Mutex<WalletState>>| -> Arc<dyn Wallet> {
            let wallet = Arc::new(FakeWallet {
                chain: self.chain.clone(),
                state: state.clone(),
                call_hook: daemon.call_hook.clone(),
            });
            let clock = Arc::new(HostClock(self.chain.clone()));
            let limit_atomic = state.lock().daily_limit_atomic;
            let limit = limit_atomic.map(|limit_atomic| DailyLimit { limit_atomic, clock });
            LimitedWallet::wrap(wallet, limit)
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
}

struct HostClock(Arc<Mutex<FakeChain>>);

impl Clock for HostClock {
    fn now_ms(&self) -> u64 {
        self.0.lock().time_ms
    }
}

impl Endpoints for Nonces {
    fn connect(&self, ledger: &Arc<MemoryCluster>) -> PayoutCoin {
        self.xelis_payouts(ledger).into_coin()
    }
}

#[track_caller]
pub fn assert_waiting(step: &PayoutStep, expected: &str) {
    match step {
        PayoutStep::Waiting(reason) if reason.contains(expected) => {}
        step => panic!("expected to wait for `{expected}`, but: {step:?}"),
    }
}

impl PayoutFixture {
    pub fn new() -> Self {
        Self::with(settings())
    }

    pub fn with(settings: Settings) -> Self {
        let fixture = Self::not_finalized(settings);
        fixture.finalize();
        fixture
    }

    pub fn finalize(&self) {
        let term = self.ledger.leadership().term;
        self.apply(finalize_version(term));
    }

    /// Creates a pool whose command version is not yet finalized, as during an upgrade.
    pub fn not_finalized(settings: Settings) -> Self {
        let mut fixture = Self::empty(Nonces::new(), START_MS);
        fixture.config.sample_blocks = 10;
        fixture.apply(change_settings(settings));
        fixture
    }

    /// Sets the function that decides the outcome of each subsequent call by method name.
    pub fn set_faults(&self, faults: impl Fn(&'static str) -> CallOutcome + Send + Sync + 'static) {
        *self.faults.lock() = Arc::new(faults);
    }

    pub fn coin(&self) -> XelisPayouts {
        self.xelis_payouts(&self.ledger)
    }

    /// Adds a second daemon that starts with a copy of the first daemon's chain.
    pub fn add_second_daemon(&mut self) -> Arc<Mutex<FakeChain>> {
        let second = Arc::new(Mutex::new(self.chain.lock().clone()));
        self.second = Some(second.clone());
        second
    }

    pub fn mine(&self, blocks: u64) {
        self.chain.lock().mine(blocks);
    }

    /// Mines enough blocks to make everything executed so far stable.
    pub fn mine_to_stability(&self) {
        self.mine(STABILITY + 1);
    }

    /// Records a solo block found by `miner`.
    pub fn record(&self, hash: Hash, height: u64, miner: &str) {
        self.record_solo(hash.0, height, miner);
    }

    /// Gives a miner a balance that the wallet covers.
    pub fn credit(&self, miner: &str, amount_atomic: u64) {
        let (hash, height) = self.chain.lock().mine_for_pool(amount_atomic);
        self.record(hash, height, miner);
        self.apply(settle_block(hash.0, amount_atomic, height));
        self.mine_to_stability();
    }

    pub fn block(&self, hash: Hash) -> Block {
        self.view(|view| view.block(&hash.0)).expect("the block is recorded")
    }

    /// Returns the total that the chain has transferred to `address`, whether stable or not.
    pub fn executed_to(&self, address: &str) -> u64 {
        let chain = self.chain.lock();
        let transfers = chain.executed().flat_map(|tx| &tx.transfers);
        transfers.filter(|(to, _)| to == address).map(|(_, amount)| amount).sum()
    }

    /// Asserts that the chain and the ledger agree on every payee and every payout.
    pub fn check_ledger(&self) {
        self.check_ledger_with_debts(|_| 0);
    }

    /// Like [`Self::check_ledger`], but allows each address a debt of up to `debt_max`.
    pub fn check_ledger_with_debts(&self, debt_max: impl Fn(&str) -> u64) {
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

    pub fn is_all_paid(&self) -> bool {
        let payable = self.view(|view| view.payable(THRESHOLD, 1));
        self.open_payout().is_none() && payable.is_empty()
    }

    /// Steps the driver and mines blocks until every payable balance is paid.
    pub async fn finish(&self, driver: &mut Node<PayoutDriver>) {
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
