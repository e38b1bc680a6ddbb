//! A pool on either kind of chain, with both the payout driver and a gateway's.

use std::sync::Arc;

use prometheus::Registry;
use raftpool_base::time::{HOUR_MS, MINUTE_MS};
use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
use raftpool_gateway::{Driver, DriverDeps, Metrics, PayPal, REQUEST_TIMEOUT, Transport};
use raftpool_leader::ControlLoop;
use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::coin::Coin;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{AddressProof, GatewaySettings, Provider, SetDestination, Settings};
use raftpool_ledger::testing::{
    as_user, confirm_destination, open_owner_session, register_user, sample_gateway, sample_price,
    sign_destination,
};
use raftpool_net::http::Client;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout_testkit::nonces::fixtures;
use raftpool_payout_testkit::nonces::harness::Nonces;
use raftpool_payout_testkit::outputs::fixture::Outputs;
use raftpool_payout_testkit::outputs::rules::{OutputRules, SimpleRules};
use raftpool_payout_testkit::{Endpoints, Node, START_MS, TestPool};
use raftpool_secrets::{Keyring, Purpose};
use raftpool_testkit::Random;

/// Worth 100 USD before the spread of 2 %.
pub const UNIT: u64 = 1_000_000;
/// More blocks than either chain needs to become stable.
const STABILITY: u64 = 25;

/// What differs between the two kinds of chain.
pub trait Chain: Endpoints + Sized {
    fn pool(settings: Settings) -> TestPool<Self>;
    fn address(number: u64) -> String;
    /// Gives a miner the reward of a block.
    fn reward(pool: &TestPool<Self>, miner: &str, amount_atomic: u64);
    fn produce(pool: &TestPool<Self>, blocks: u64);
    fn transferred_atomic(pool: &TestPool<Self>, miner: &str) -> u64;
}

impl Chain for Nonces {
    fn pool(settings: Settings) -> TestPool<Self> {
        TestPool::empty(Self::new(), START_MS).with_coin(
            COMMAND_VERSION,
            &Coin::default(),
            settings,
        )
    }

    fn address(number: u64) -> String {
        fixtures::miner(number)
    }

    fn reward(pool: &TestPool<Self>, miner: &str, amount_atomic: u64) {
        pool.credit(miner, amount_atomic);
    }

    fn produce(pool: &TestPool<Self>, blocks: u64) {
        pool.mine(blocks);
    }

    fn transferred_atomic(pool: &TestPool<Self>, miner: &str) -> u64 {
        pool.executed_to(miner)
    }
}

impl Chain for Outputs {
    fn pool(settings: Settings) -> TestPool<Self> {
        let params = SimpleRules.params();
        let coin = Coin { name: "outputs".into(), display_name: "Outputs".into(), params };
        let settings = Settings {
            pool_address: "pool".into(),
            payout_payees_max: params.payees_max,
            ..settings
        };
        TestPool::empty(Self::new(), START_MS).with_coin(COMMAND_VERSION, &coin, settings)
    }

    fn address(number: u64) -> String {
        format!("miner{number}")
    }

    fn reward(pool: &TestPool<Self>, miner: &str, amount_atomic: u64) {
        pool.credit_amount(miner, amount_atomic);
        pool.chain().mine(100);
    }

    fn produce(pool: &TestPool<Self>, blocks: u64) {
        pool.chain().mine(blocks);
    }

    fn transferred_atomic(pool: &TestPool<Self>, miner: &str) -> u64 {
        let chain = pool.chain();
        let transfers = chain.executed.iter().flat_map(|(tx, _)| &tx.transfers);
        transfers.filter(|it| it.0 == miner).map(|it| it.1).sum()
    }
}

pub struct World<N> {
    pub pool: TestPool<N>,
    pub paypal: Fake,
    pub payouts: Node<PayoutDriver>,
    pub random: Random,
    sales: Driver,
    deps: DriverDeps,
}

impl<N: Chain> World<N> {
    /// Starts a pool in which payments of more than two units need approval.
    pub async fn start(random: Random) -> Self {
        let terms = GatewaySettings {
            providers: vec![Provider::Paypal.into()],
            fee_bps: 0,
            fee_minor: 0,
            first_max_minor: 100_000,
            max_minor: 100_000,
            approval_above_minor: 20_000,
            ..sample_gateway()
        };
        let settings = Settings {
            payout_interval_ms: HOUR_MS,
            payout_approval_above_atomic: Some(2 * UNIT),
            gateway: Some(terms.into()),
            ..fixtures::settings()
        };
        let pool = N::pool(settings);
        let one_atomic = pool.view(|view| view.currency()).one_atomic();
        pool.apply(sample_price("USD", one_atomic / UNIT * 100_000_000_000, pool.now_ms()));
        let paypal = Fake::paypal(pool.clock.clone()).await.unwrap();
        let client = Client::without_ca_certs();
        let transport = Transport { client, base_url: paypal.url(), timeout: REQUEST_TIMEOUT };
        let deps = DriverDeps {
            id: Provider::Paypal,
            provider: Ok(Arc::new(PayPal::new(transport, CLIENT_ID, SECRET, pool.clock.clone()))),
            keys: Some(Arc::new(Keyring::parse(&Keyring::line(1, &[7; 32])).unwrap())),
            cluster: pool.cluster(),
            clock: pool.clock.clone(),
            pool_name: "Test Pool".into(),
            metrics: Metrics::new(&Registry::new()).unwrap(),
        };
        let sales = Driver::new(deps.clone());
        Self { payouts: pool.driver(), pool, paypal, random, sales, deps }
    }

    pub fn choose_paypal(&self, miner: &str) {
        let keys = self.deps.keys.as_ref().unwrap();
        let destination = SetDestination {
            miner: miner.into(),
            provider: Provider::Paypal.into(),
            sealed: keys.seal(
                Purpose::DESTINATION,
                &1_u64.to_be_bytes(),
                b"a@example.org",
                [1; 32],
            ),
            destination_id: 1,
        };
        let proof = AddressProof { miner: miner.into(), owner_session_hash: vec![1; 32] };
        for body in [
            register_user(1, "farm", "session"),
            open_owner_session(miner, &[1; 32], self.pool.now_ms() + MINUTE_MS),
            as_user("session", Change::OwnAddress(proof)),
            as_user("session", Change::SetDestination(destination)),
            sign_destination(miner, 1),
            confirm_destination(miner, 1),
        ] {
            self.pool.apply(body);
        }
    }

    /// Returns the coins that the chain has sent to a miner, and those that PayPal has paid for.
    pub fn received_atomic(&self, miner: &str, is_seller: bool) -> u64 {
        let cents: u64 = self.paypal.charges().iter().map(|charge| charge.amount_minor).sum();
        let sold_atomic = if is_seller { cents * UNIT / 9_800 } else { 0 };
        N::transferred_atomic(&self.pool, miner) + sold_atomic
    }

    pub async fn step_payouts(&mut self) {
        self.maybe_fail_over();
        self.payouts.step().await;
    }

    pub async fn step_sales(&mut self, after_ms: u64) {
        self.maybe_fail_over();
        self.pool.clock.advance(after_ms);
        self.sales.step().await;
    }

    /// Lets both drivers and the chain work, and three hours pass.
    pub async fn work(&mut self) {
        self.step_sales(3 * HOUR_MS).await;
        self.step_sales(MINUTE_MS).await;
        self.payouts.run_until_idle().await;
        N::produce(&self.pool, STABILITY);
    }

    fn maybe_fail_over(&mut self) {
        if self.random.chance(250) {
            self.pool.next_term();
            self.payouts = self.pool.driver();
            self.sales = Driver::new(self.deps.clone());
        }
    }
}
