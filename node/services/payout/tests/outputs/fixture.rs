//! Test fixture: a pool with a second coin on the fake output-based chain.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::MutexGuard;
use prometheus::Registry;
use raftpool_coin_traits::payout::{PayoutCoin, Wallet};
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::{Coin, CoinCluster};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AddCoin, Command, Provider, Scheme, Settings, Share};
use raftpool_ledger::testing::{
    MemoryCluster, change_settings, finalize_version, record_block, sample_settings, sample_share,
    set_paused, settle_block,
};
use raftpool_ledger::view::{LedgerView, Payout};
use raftpool_ledger::{Cluster, Outcome, StateError, compose};
use raftpool_payout::testing::{Alarms, Context, ControlLoop, PayoutDriver, new_alarms};
use raftpool_payout::{AlarmKind, PayoutConfig, PayoutDeps, StepHook};
use raftpool_testkit::TestClock;

use super::chain::{FakeChain, FakeChainState, PARAMS};

pub(super) const REWARD: u64 = 1_000_000;

/// The time never changes, so only the first round of payouts is ever due.
const NOW_MS: u64 = 1_700_000_000_000;

pub(super) struct PayoutFixture {
    pub(super) ledger: Arc<MemoryCluster>,
    fake: FakeChain,
    /// The restore height of the leader's wallet, followed by those of the peers' wallets.
    pub(super) restore_heights: Vec<u64>,
    /// The providers that are disabled on the next leader.
    pub(super) disabled_gateways: Vec<Provider>,
}

pub(super) struct Leader {
    pub(super) driver: PayoutDriver,
    alarms: Arc<Alarms>,
}

impl Leader {
    pub(super) fn alarms(&self) -> Vec<AlarmKind> {
        self.alarms.list().iter().map(|alarm| alarm.kind).collect()
    }

    pub(super) fn alarm_details(&self) -> Vec<String> {
        Vec::from_iter(self.alarms.list().into_iter().map(|alarm| alarm.detail))
    }

    /// Runs steps until no more can be taken without a new block.
    pub(super) async fn run_until_idle(&mut self) {
        for _ in 0..30 {
            if !self.driver.step().await.acted() {
                return;
            }
        }
    }
}

impl PayoutFixture {
    /// Creates a pool in which each of `miners` miners has found one block.
    pub(super) fn with_miners(miners: u64) -> Self {
        let fixture = Self {
            ledger: Arc::default(),
            fake: FakeChain::default(),
            restore_heights: vec![0],
            disabled_gateways: Vec::new(),
        };
        let settings = Settings {
            network: "devnet".into(),
            pool_address: "pool".into(),
            solo_offered: true,
            solo_fee_bps: 0,
            payout_threshold_atomic: REWARD / 10,
            payout_interval_ms: 3_600_000,
            payout_payees_max: PARAMS.payees_max,
            ..sample_settings()
        };
        let coin = Coin { name: "outputs".into(), display_name: "Outputs".into(), params: PARAMS };
        let add = AddCoin {
            coin: Some(coin.to_definition()),
            settings: Some(settings.into()),
            reason: "test".into(),
        };
        for body in [finalize_version(1), change_settings(sample_settings()), Body::AddCoin(add)] {
            let committed = fixture.ledger.propose_now(compose("test", NOW_MS, body));
            assert_eq!(committed.unwrap().outcome, Outcome::Done);
        }
        for miner in 1..=miners {
            fixture.credit(&format!("miner{miner}"));
        }
        fixture.chain().mine(100);
        fixture
    }

    pub(super) fn credit(&self, miner: &str) {
        self.credit_amount(miner, REWARD);
    }

    pub(super) fn credit_amount(&self, miner: &str, amount_atomic: u64) {
        let hash = self.chain().receive(amount_atomic);
        let share = Share { scheme: Scheme::Solo.into(), ..sample_share(miner, 1_000, 10) };
        self.apply(record_block(hash, share.height, share));
        self.apply(settle_block(hash, amount_atomic, 1));
    }

    pub(super) fn chain(&self) -> MutexGuard<'_, FakeChainState> {
        self.fake.0.lock()
    }

    pub(super) fn propose(&self, body: Body) -> Outcome {
        let command = Command { coin: PARAMS.id.field(), ..compose("test", NOW_MS, body) };
        self.ledger.propose_now(command).unwrap().outcome
    }

    pub(super) fn apply(&self, body: Body) {
        assert_eq!(self.propose(body), Outcome::Done);
    }

    pub(super) fn pause(&self, paused: bool) {
        self.apply(set_paused(paused, "test"));
    }

    fn cluster(&self) -> Arc<dyn Cluster> {
        CoinCluster::wrap(self.ledger.clone(), PARAMS.id)
    }

    pub(super) fn view<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
    ) -> T {
        read(&*self.cluster(), |state| query(&LedgerView::new(state))).unwrap()
    }

    pub(super) fn open_payouts(&self) -> Vec<Payout> {
        self.view(|view| view.open_payouts())
    }

    pub(super) fn leader(&self, step_hook: Option<StepHook>) -> Leader {
        let config = PayoutConfig {
            observation_gap: Duration::ZERO,
            audit_delay: Duration::ZERO,
            resend_interval: Duration::ZERO,
            retry_interval: Duration::ZERO,
            settlement_timeout: Duration::ZERO,
            disabled_gateways: self.disabled_gateways.clone(),
            ..PayoutConfig::default()
        };
        let wallet =
            |height: &u64| -> Arc<dyn Wallet> { Arc::new(FakeChain(self.fake.0.clone(), *height)) };
        let peers = Vec::from_iter(self.restore_heights[1..].iter().map(wallet));
        let coin = PayoutCoin {
            chain: Arc::new(self.fake.clone()),
            wallet: self.restore_heights.first().map(wallet),
            peer_wallets: Arc::new(move || peers.clone()),
        };
        let deps = PayoutDeps {
            cluster: self.cluster(),
            clock: TestClock::at(NOW_MS),
            coin,
            registry: Registry::new(),
            backups: None,
            step_hook,
        };
        let ctx = Arc::new(Context::new(config, deps).unwrap());
        let alarms = Arc::new(new_alarms("payouts", &ctx));
        Leader { driver: PayoutDriver::new(ctx, alarms.clone()), alarms }
    }

    pub(super) async fn run(&self, leader: &mut Leader, blocks: u64) {
        for _ in 0..blocks {
            leader.run_until_idle().await;
            self.chain().mine(1);
        }
    }

    /// Asserts that the chain paid each miner the amount recorded in the ledger, and never more
    /// than was earned.
    pub(super) fn assert_paid_once(&self) {
        assert_eq!(self.open_payouts(), []);
        assert!(self.view(|view| view.verify()).is_empty());
        for miner in self.view(|view| view.miners(None, usize::MAX)) {
            let chain = self.chain();
            let transfers = chain.executed.iter().flat_map(|(tx, _)| &tx.transfers);
            let received: u64 = transfers.filter(|it| it.0 == miner.address).map(|it| it.1).sum();
            assert_eq!(received, miner.paid_atomic, "{miner:?}");
            assert!((REWARD * 8 / 10..=REWARD).contains(&received), "{miner:?}");
            assert_eq!(miner.debt_atomic, 0, "{miner:?}");
        }
    }
}
