//! A pool with one miner who is paid through a fake provider, and a leader that can be crashed.

use std::sync::Arc;

use parking_lot::Mutex;
use prometheus::Registry;
use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_gateway::fake::{CLIENT_ID, Fake, FakePayment, SECRET};
use raftpool_gateway::{
    Driver, DriverDeps, Metrics, PayPal, Provider, REQUEST_TIMEOUT, Status, Stripe, Transport,
};
use raftpool_leader::ControlLoop;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AddressProof, Channel, Command, GatewaySettings, PauseGateway, Provider as ProviderId,
    RecordRestore, ResolveSale, SaleState, SetDestination, Settings,
};
use raftpool_ledger::sales::{Gateway, Sale};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::{self, MemoryCluster};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Clock, Cluster, Outcome, StateError, compose};
use raftpool_net::http::Client;
use raftpool_secrets::{Keyring, Purpose};
use raftpool_testkit::{ClusterHooks, TestClock};
use tokio::sync::Notify;

pub const MINER: &str = "miner";

pub fn new_clock() -> Arc<TestClock> {
    TestClock::at(1_800_000_000_000)
}

pub fn transport(fake: &Fake) -> Transport {
    Transport { client: Client::without_ca_certs(), base_url: fake.url(), timeout: REQUEST_TIMEOUT }
}

/// Returns a fake provider, a client for it, and a destination that it can pay.
pub async fn connect(id: ProviderId, clock: &Arc<TestClock>) -> (Fake, Arc<dyn Provider>, String) {
    if id == ProviderId::Paypal {
        let fake = Fake::paypal(clock.clone()).await.unwrap();
        let client = PayPal::new(transport(&fake), CLIENT_ID, SECRET, clock.clone());
        return (fake, Arc::new(client), "miner@example.org".into());
    }
    let fake = Fake::stripe(clock.clone()).await.unwrap();
    fake.onboard("acct_miner");
    let client = Stripe::new(transport(&fake), SECRET);
    (fake, Arc::new(client), "acct_miner".into())
}

/// One leader's cluster handle. It always reports itself as the leader, as a deposed leader may.
struct Leader {
    cluster: Arc<MemoryCluster>,
    leadership: Leadership,
    /// Countdown to the crash. Each proposal has two crash points: before and after it is applied.
    crash_point: Arc<Mutex<Option<u32>>>,
    crashed: Arc<Notify>,
}

impl Leader {
    async fn pass_crash_point(&self) {
        let point = *self.crash_point.lock();
        *self.crash_point.lock() = point.and_then(|left| left.checked_sub(1));
        if point == Some(0) {
            self.crashed.notify_one();
            std::future::pending::<()>().await;
        }
    }
}

impl ClusterHooks for Leader {
    fn ledger(&self) -> &MemoryCluster {
        &self.cluster
    }

    async fn before_propose(&self, _: &Command) {
        self.pass_crash_point().await;
    }

    async fn after_propose(&self, _: &Command) {
        self.pass_crash_point().await;
    }

    fn known_leadership(&self) -> Leadership {
        self.leadership
    }
}

pub struct GatewayFixture {
    pub cluster: Arc<MemoryCluster>,
    pub clock: Arc<TestClock>,
    pub fake: Fake,
    /// The dependencies for the next leader's driver.
    pub deps: DriverDeps,
    pub registry: Registry,
    pub driver: Driver,
    pub alarms: Vec<Alarm>,
    pub is_delayed: bool,
    pub crash_point: Arc<Mutex<Option<u32>>>,
    crashed: Arc<Notify>,
    earned_atomic: u64,
}

impl GatewayFixture {
    /// Starts a pool in which the miner's balance is due for one sale.
    pub async fn start(id: ProviderId) -> Self {
        Self::with(id, testing::sample_gateway(), 1).await
    }

    pub async fn with(id: ProviderId, gateway: GatewaySettings, price: u64) -> Self {
        let (clock, registry) = (new_clock(), Registry::new());
        let (fake, provider, destination) = connect(id, &clock).await;
        let keys = Arc::new(Keyring::parse(&Keyring::line(1, &[7; 32])).unwrap());
        let cluster = Arc::new(MemoryCluster::new());
        let deps = DriverDeps {
            id,
            provider: Ok(provider),
            keys: Some(keys),
            pool_name: "Test Pool".into(),
            cluster: cluster.clone(),
            clock: clock.clone(),
            metrics: Metrics::new(&registry).unwrap(),
        };
        let mut fixture = Self {
            cluster,
            clock,
            fake,
            driver: Driver::new(deps.clone()),
            deps,
            registry,
            alarms: Vec::new(),
            is_delayed: false,
            crash_point: Arc::default(),
            crashed: Arc::default(),
            earned_atomic: 0,
        };
        fixture.set_up(gateway);
        fixture.add_seller(1, MINER, &destination);
        fixture.earned_atomic = fixture.balance_atomic();
        fixture.elect();
        // Let the destination take effect and the first reconciliation run. Nothing is sold without
        // a price.
        fixture.step_after(3 * DAY_MS).await;
        assert_eq!(fixture.sales(), []);
        fixture.clock.advance(MINUTE_MS);
        fixture.set_price(price * 1_000_000_000);
        fixture
    }

    fn set_up(&self, gateway: GatewaySettings) {
        self.apply(testing::change_settings(testing::sample_settings()));
        self.apply(testing::finalize_version(1));
        self.apply(testing::change_settings(Settings {
            gateway: Some(Box::new(gateway)),
            ..testing::sample_settings()
        }));
        self.apply(testing::record_block([1; 32], 1, testing::sample_share(MINER, 100, 100)));
        self.apply(testing::settle_block([1; 32], 1_000_000_000, 1));
    }

    /// Gives a miner an account with a contact, and a destination that takes effect in 48 hours.
    pub fn add_seller(&self, user: u8, miner: &str, destination: &str) {
        let (user_id, session) = (u64::from(user), format!("session {user}"));
        self.apply(testing::register_user(user_id, &format!("user{user}"), &session));
        self.apply(testing::add_contact(&session, 1, Channel::Email, session.as_bytes()));
        self.apply(testing::confirm_contact(user_id, 1));
        self.apply(testing::open_owner_session(
            miner,
            &[user; 32],
            self.clock.now_ms() + MINUTE_MS,
        ));
        let proof = AddressProof { miner: miner.into(), owner_session_hash: vec![user; 32] };
        self.apply(testing::as_user(&session, Change::OwnAddress(proof)));
        let keys = self.deps.keys.as_ref().unwrap();
        let destination = SetDestination {
            miner: miner.into(),
            provider: self.deps.id.into(),
            sealed: keys.seal(
                Purpose::DESTINATION,
                &user_id.to_be_bytes(),
                destination.as_bytes(),
                [1; 32],
            ),
            destination_id: 1,
        };
        self.apply(testing::as_user(&session, Change::SetDestination(destination)));
        self.apply(testing::sign_destination(miner, 1));
    }

    pub fn set_price(&self, price_nano: u64) {
        let currency = self.view(|view| view.gateway_settings()).currency;
        self.apply(testing::sample_price(&currency, price_nano, self.clock.now_ms()));
    }

    #[track_caller]
    pub fn apply(&self, body: Body) {
        let command = compose("operator", self.clock.now_ms(), body);
        let outcome = self.cluster.propose_now(command).unwrap().outcome;
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }

    /// Starts a leader in a new term, and returns the deposed one.
    pub fn elect(&mut self) -> Driver {
        let mut leadership = self.cluster.leadership();
        leadership.term += 1;
        self.cluster.set_leadership(leadership);
        let leader = Arc::new(Leader {
            cluster: self.cluster.clone(),
            leadership,
            crash_point: self.crash_point.clone(),
            crashed: self.crashed.clone(),
        });
        self.deps.cluster = leader.handle();
        std::mem::replace(&mut self.driver, Driver::new(self.deps.clone()))
    }

    /// Advances the clock and runs one driver step. A leader that crashes or blocks on a hanging
    /// request is replaced.
    pub async fn step_after(&mut self, wait_ms: u64) {
        self.clock.advance(wait_ms);
        let report = tokio::select! {
            report = self.driver.step() => Some(report),
            () = self.crashed.notified() => None,
            () = self.fake.until_hanging() => None,
        };
        match report {
            Some(report) => (self.alarms, self.is_delayed) = (report.alarms, report.is_delayed),
            None => drop(self.elect()),
        }
    }

    pub fn restore(&mut self, backup: MemoryState) {
        self.cluster = Arc::new(MemoryCluster::with_state(backup));
        self.apply(Body::RecordRestore(RecordRestore {
            version: COMMAND_VERSION,
            reason: "restored".into(),
            ..RecordRestore::default()
        }));
        self.elect();
    }

    pub fn view<T>(&self, query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError>) -> T {
        query(&LedgerView::new(&self.cluster.state())).unwrap()
    }

    /// Returns the sales, oldest first.
    pub fn sales(&self) -> Vec<Sale> {
        self.view(|view| view.sales(None, 100)).into_iter().rev().collect()
    }

    pub fn states(&self) -> Vec<SaleState> {
        self.sales().iter().map(Sale::state).collect()
    }

    pub fn gateway(&self) -> Gateway {
        self.view(|view| view.gateway(self.deps.id))
    }

    pub fn balance_atomic(&self) -> u64 {
        self.view(|view| view.miner(MINER)).unwrap().balance_atomic
    }

    pub fn alarm_kinds(&self) -> Vec<AlarmKind> {
        self.alarms.iter().map(|alarm| alarm.kind).collect()
    }

    /// Returns the payments that the miner has received.
    pub fn paid(&self) -> Vec<FakePayment> {
        let mut payments = self.fake.payments();
        payments.retain(|payment| payment.status == Status::Paid);
        payments
    }

    pub fn resume(&self) {
        self.apply(Body::PauseGateway(PauseGateway {
            provider: self.deps.id.into(),
            paused: false,
            until_reconciled: false,
            reason: "test".into(),
        }));
    }

    pub fn waive(&self) {
        self.apply(testing::waive_reconciliation(self.deps.id));
    }

    pub fn resolve(&self, sale: &Sale, to: SaleState) {
        self.apply(Body::ResolveSale(ResolveSale {
            sale_id: sale.id,
            from: sale.state,
            to: to.into(),
            provider_id: if to == SaleState::Paid { "seen".into() } else { String::new() },
            reason: "test".into(),
        }));
    }

    /// Follows the SaleUnresolved runbook: searches the provider's records for each unknown sale's
    /// key.
    pub fn resolve_unknown_sales(&self) {
        for sale in self.sales().iter().filter(|sale| sale.state() == SaleState::Unknown) {
            let is_paid = self.paid().iter().any(|payment| payment.key == sale.key);
            self.resolve(sale, if is_paid { SaleState::Paid } else { SaleState::Returned });
        }
    }

    /// Asserts the safety invariant: the balance is paid at most once, and coins that were paid for
    /// are not available for an on-chain payout.
    #[track_caller]
    pub fn assert_safe(&self) {
        let (paid, sales) = (self.paid(), self.sales());
        assert!(paid.len() <= 1, "{paid:?}");
        for payment in paid {
            let sale = sales.iter().find(|sale| sale.key == payment.key).unwrap();
            assert_eq!(self.balance_atomic(), self.earned_atomic - sale.amount_atomic, "{sale:?}");
        }
    }

    /// Asserts that the miner was paid exactly once in US dollars, and that the ledger's totals
    /// equal the provider's.
    #[track_caller]
    pub fn assert_paid_once(&self) {
        self.assert_safe();
        assert_eq!(self.view(|view| view.verify()), []);
        let cents = |payment: &FakePayment| payment.amount.replace('.', "").parse::<u64>().unwrap();
        let theirs: Vec<_> = self.paid().iter().map(|it| (it.key.clone(), cents(it))).collect();
        let sales = self.sales();
        let paid = sales.iter().filter(|sale| sale.state() == SaleState::Paid);
        let ours: Vec<_> = paid.map(|sale| (sale.key.clone(), sale.net_minor)).collect();
        assert_eq!((ours.len(), &ours), (1, &theirs), "{sales:?}");
        let miner = self.view(|view| view.miner(MINER)).unwrap();
        assert_eq!(miner.selling_atomic, 0);
        assert_eq!(miner.sold_atomic + miner.balance_atomic, self.earned_atomic);
    }
}
