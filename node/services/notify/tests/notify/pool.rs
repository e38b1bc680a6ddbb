//! An in-memory pool with the real ledger, accounts and a manually advanced clock.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use prometheus::{Registry, TextEncoder};
use raftpool_base::time::MINUTE_MS;
use raftpool_health::ClusterStatus;
use raftpool_ledger::cluster::{self, BoxFuture, Leadership};
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Channel, Command, Finding, NotificationEvent, NotificationKind, RaiseNotifications, Share,
};
use raftpool_ledger::testing::{self, MemoryCluster};
use raftpool_ledger::view::{self, LedgerView, Notification, NotificationState};
use raftpool_ledger::{COMMAND_VERSION, Clock, Cluster, Outcome, compose};
use raftpool_notify::{
    Config, Contact, Host, Metrics, Mining, NotifiedContacts, Sender, Service, Transport,
    Transports,
};
use raftpool_secrets::{Keyring, Purpose};

use crate::internet::{DEADLINE, FakeInternet, config, contact};

pub const DAY_MINUTES: u64 = 1_440;

#[derive(Default)]
pub struct FakeHost {
    /// A coin without an entry has an unknown status.
    pub statuses: Mutex<BTreeMap<CoinId, ClusterStatus>>,
    notified: Mutex<NotifiedContacts>,
    pub share_intervals_ms: Mutex<BTreeMap<CoinId, u64>>,
    /// A coin without an entry works.
    pub mining: Mutex<BTreeMap<CoinId, Mining>>,
}

impl Host for FakeHost {
    fn status(&self, coin: CoinId) -> BoxFuture<'_, Option<ClusterStatus>> {
        Box::pin(async move { self.statuses.lock().get(&coin).cloned() })
    }

    fn load_notified(&self) -> NotifiedContacts {
        self.notified.lock().clone()
    }

    fn store_notified(&self, contacts: NotifiedContacts) -> BoxFuture<'_, ()> {
        Box::pin(async move { *self.notified.lock() = contacts })
    }

    fn mining(&self, coin: CoinId) -> BoxFuture<'_, Mining> {
        Box::pin(async move { self.mining.lock().get(&coin).copied().unwrap_or(Mining::Works) })
    }

    fn share_interval_ms(&self, coin: CoinId) -> u64 {
        self.share_intervals_ms.lock().get(&coin).copied().unwrap_or(0)
    }

    fn transaction_url(&self, coin: &Coin, hash: &str) -> Option<String> {
        Some(format!("https://explorer.test/{}/{hash}", coin.name))
    }

    fn unsubscribe_url(&self, user: u64, contact: u64) -> Option<String> {
        Some(format!("https://pool.test/off/{user}/{contact}"))
    }
}

pub struct Pool {
    pub cluster: Arc<MemoryCluster>,
    pub internet: Arc<FakeInternet>,
    pub host: Arc<FakeHost>,
    transports: Arc<Transports>,
    registry: Registry,
    metrics: Metrics,
}

impl Pool {
    pub async fn new(config: Config) -> Self {
        Self::at_version(config, COMMAND_VERSION).await
    }

    pub async fn at_version(config: Config, version: u32) -> Self {
        let (internet, registry) = (FakeInternet::start().await, Registry::new());
        let pool = Self {
            cluster: Arc::default(),
            host: Arc::default(),
            transports: Arc::new(internet.transports(config)),
            metrics: Metrics::new(&registry).unwrap(),
            internet,
            registry,
        };
        pool.apply(testing::change_settings(testing::sample_settings()));
        pool.apply(testing::finalize_at(version, 1));
        pool
    }

    /// Creates a pool whose account 1 has a contact on `transport`.
    pub async fn with_account(transport: Transport) -> Self {
        let pool = Self::new(config()).await;
        pool.account(1, &contact(transport));
        pool
    }

    pub fn service(&self) -> Service {
        Service {
            cluster: self.cluster.clone(),
            clock: self.internet.clock.clone(),
            transports: self.transports.clone(),
            keys: keys(1),
            host: self.host.clone(),
            url: Some("https://pool.test/".into()),
            metrics: self.metrics.clone(),
        }
    }

    pub fn now_ms(&self) -> u64 {
        self.internet.clock.now_ms()
    }

    pub fn advance_minutes(&self, minutes: u64) {
        self.internet.clock.advance(minutes * MINUTE_MS);
    }

    /// Starts a new term with the given leader. This node has ID 1.
    pub fn elect(&self, leader: u64) {
        let term = self.cluster.leadership().term + 1;
        self.cluster.set_leadership(Leadership { node_id: 1, term, leader_id: Some(leader) });
    }

    #[track_caller]
    pub fn apply(&self, body: Body) {
        self.apply_in(CoinId::DEFAULT, body);
    }

    #[track_caller]
    pub fn apply_in(&self, coin: CoinId, body: Body) {
        let command = Command { coin: coin.field(), ..compose("test", self.now_ms(), body) };
        let done = self.cluster.propose_now(command).unwrap();
        assert!(!matches!(done.outcome, Outcome::Rejected(_)), "{done:?}");
    }

    pub fn read<T: Send>(&self, query: impl FnOnce(LedgerView<'_>) -> view::Result<T> + Send) -> T {
        cluster::read(&*self.cluster, |state| query(LedgerView::new(state))).unwrap()
    }

    pub fn batch(&self, shares: Vec<Share>) -> Body {
        self.batch_in(CoinId::DEFAULT, shares)
    }

    pub fn batch_in(&self, coin: CoinId, shares: Vec<Share>) -> Body {
        let last = self.read(|view| view.in_coin(coin, |view| view.batch_position(1)));
        testing::credit_shares(last.unwrap_or_default().1 + 1, shares)
    }

    /// Creates an account with its own address and one contact, whose ID is the account's.
    pub fn account(&self, user: u64, contact: &Contact) {
        let (name, miner) = (session(user), address(user));
        self.apply(self.batch(vec![share(user, "first")]));
        self.apply(testing::register_user(user, &name, &name));
        self.apply(testing::follow_address(&name, &miner));
        let plain = match &contact.secret {
            Some(secret) => format!("{}\n{secret}", contact.to),
            None => contact.to.clone(),
        };
        let sealed = keys(1).seal(Purpose::CONTACT, &user.to_be_bytes(), plain.as_bytes(), [0; 32]);
        let channel = match contact.transport {
            Transport::Mail => Channel::Email,
            Transport::Sms => Channel::Sms,
            Transport::Webhook => Channel::Webhook,
            Transport::Telegram => Channel::Telegram,
            Transport::Discord => Channel::Discord,
            Transport::Ntfy => Channel::Ntfy,
        };
        self.apply(testing::add_contact(&name, user, channel, &sealed));
        self.apply(testing::confirm_contact(user, user));
    }

    pub fn change(&self, user: u64, change: Change) {
        self.apply(testing::as_user(&session(user), change));
    }

    pub fn switch_on(&self, user: u64, kind: NotificationKind) {
        self.apply(testing::set_notifications(&session(user), kind, true));
    }

    /// Raises a notification that `worker` has been offline since the current time.
    pub fn raise(&self, user_id: u64, worker: &str) {
        let fact = NotificationEvent {
            kind: NotificationKind::WorkerSilent.into(),
            miner: address(user_id),
            worker: Some(worker.into()),
            since_ms: self.now_ms(),
            ..NotificationEvent::default()
        };
        let key = self.cluster.proposal_count().to_string().into_bytes();
        let findings = vec![Finding { user_id, key, fact: Some(fact), ..Finding::default() }];
        let term = self.cluster.leadership().term;
        self.apply(Body::RaiseNotifications(RaiseNotifications { term, findings }));
    }

    /// Sends all due notifications with a new sender.
    pub async fn send(&self) {
        send(self.service()).await;
    }

    /// Sends all due notifications and returns the title and text of each webhook received.
    pub async fn deliver_webhooks(&self) -> Vec<String> {
        self.send().await;
        let bodies = self.internet.take().into_iter().map(|seen| seen.fields());
        let deliver_webhooks = bodies.map(|body| {
            ["title", "text"].map(|part| body["data"][part].as_str().unwrap()).join(" | ")
        });
        deliver_webhooks.collect()
    }

    /// Returns the number of requests received since the last check, and the state of the account's
    /// newest notification.
    pub fn delivery_outcome(&self, user: u64) -> (usize, NotificationState) {
        (self.internet.take().len(), self.newest(user).state())
    }

    pub fn newest(&self, user: u64) -> Notification {
        self.read(|view| view.user_notifications(user, None, 1)).remove(0)
    }

    #[track_caller]
    pub fn assert_metric(&self, line: &str) {
        let all = TextEncoder.encode_to_string(&self.registry.gather()).unwrap();
        assert!(all.contains(&format!("raftpool_notices_{line}\n")), "{all}");
    }
}

pub async fn send(service: Service) {
    let mut sender = Sender::new(service.into());
    sender.send_due(DEADLINE).await.unwrap();
    sender.drain().await;
}

pub fn keys(id: u8) -> Arc<Keyring> {
    Arc::new(Keyring::parse(&Keyring::line(id.into(), &[id; 32])).unwrap())
}

/// Returns the session name, which is also the account name.
pub fn session(user: u64) -> String {
    format!("user{user}")
}

pub fn address(user: u64) -> String {
    format!("xel:miner{user}")
}

pub fn share(user: u64, worker: &str) -> Share {
    Share { worker: worker.into(), ..testing::sample_share(&address(user), 10_000, 1_000_000) }
}
