use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use raftpool_testkit::eventually;
use serde_json::{Value, json};
use tokio::{
    net::TcpListener,
    sync::{broadcast, mpsc},
};
use tokio_tungstenite::{accept_async, tungstenite::Message};

use super::*;
use crate::{
    BoxFuture,
    daemon::{ChainBlock, ChainInfo, ChainReader, Daemon, SubmitBlockResponse, SyncStatus},
    daemon_client::DaemonClient,
    daemon_set::{DaemonSet, HealthSettings},
    error::ChainError,
    hash::Hash,
    header::BlockHeader,
    network::Network,
    testing::{FakeDaemon, Reply, pool, with_timeout},
};

type Receiver = watch::Receiver<Option<Arc<Template>>>;

const TEMPLATE: &str = "get_block_template";
const OFTEN: Duration = Duration::from_millis(10);
const NEVER: Duration = Duration::from_secs(3600);

async fn daemons(fake: &FakeDaemon) -> Arc<DaemonSet> {
    daemons_checked_every(OFTEN, fake).await
}

async fn daemons_checked_every(interval: Duration, fake: &FakeDaemon) -> Arc<DaemonSet> {
    let client = DaemonClient::new(&fake.endpoint.url, Network::Devnet, Duration::from_secs(5));
    let daemon: Arc<dyn Daemon> = Arc::new(client.expect("a plain URL"));
    let settings = HealthSettings { interval, ..HealthSettings::default() };
    DaemonSet::start_with(vec![daemon], Network::Devnet, settings)
}

fn newest_height(receiver: &Receiver) -> Option<u64> {
    receiver.borrow().as_ref().map(|template| template.height)
}

async fn wait_for_height(receiver: &mut Receiver, height: u64) -> Arc<Template> {
    let reached = receiver.wait_for(|newest| newest.as_ref().is_some_and(|it| it.height == height));
    let newest = with_timeout("the template", reached).await.expect("the feed lives").clone();
    newest.expect("waited for")
}

/// A daemon's event server.
struct FakeEvents {
    url: String,
    /// Sends to every connection; `None` closes them.
    events: broadcast::Sender<Option<String>>,
    subscriptions: mpsc::UnboundedReceiver<String>,
    connections: mpsc::UnboundedReceiver<&'static str>,
}

impl FakeEvents {
    async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("bound"));
        let (events, _) = broadcast::channel(16);
        let (subscribed, subscriptions) = mpsc::unbounded_channel();
        let (connected, connections) = mpsc::unbounded_channel();
        let sender = events.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let mut socket = accept_async(stream).await.expect("a WebSocket");
                let (mut events, subscribed, connected) =
                    (sender.subscribe(), subscribed.clone(), connected.clone());
                tokio::spawn(async move {
                    let _ = connected.send("open");
                    loop {
                        tokio::select! {
                            event = events.recv() => match event {
                                Ok(Some(text)) => socket.send(Message::text(text)).await.expect("sent"),
                                _ => break,
                            },
                            message = socket.next() => match message {
                                Some(Ok(Message::Text(text))) => {
                                    let request: Value = serde_json::from_str(&text).expect("JSON");
                                    let response = json!({"jsonrpc": "2.0", "id": request["id"], "result": true});
                                    socket.send(Message::text(response.to_string())).await.expect("sent");
                                    let _ = subscribed.send(request["params"]["notify"].to_string());
                                }
                                Some(Ok(_)) => {}
                                _ => break,
                            },
                        }
                    }
                    let _ = connected.send("closed");
                });
            }
        });
        Self { url, events, subscriptions, connections }
    }

    /// Starts a feed, and waits until it has subscribed to this server and has its first template.
    async fn start_feed(&mut self, daemons: Arc<dyn MiningDaemon>) -> Receiver {
        let mut receiver = TemplateFeed::start(daemons, vec![self.url.clone()], pool(), NEVER);
        self.subscribed().await;
        wait_for_height(&mut receiver, 101).await;
        receiver
    }

    async fn subscribed(&mut self) {
        for expected in ["\"new_block_template\"", "\"new_block\""] {
            let name = with_timeout("the subscription", self.subscriptions.recv()).await;
            assert_eq!(name.as_deref(), Some(expected));
        }
    }

    fn announce(&self, event: &str) {
        let message = json!({"jsonrpc": "2.0", "id": 1, "result": {"event": event, "height": 1}});
        self.events.send(Some(message.to_string())).expect("somebody listens");
    }
}

#[tokio::test]
async fn polling_alone_follows_the_top() {
    let fake = FakeDaemon::start().await;
    let mut receiver = TemplateFeed::start(daemons(&fake).await, Vec::new(), pool(), OFTEN);
    assert!(receiver.borrow().is_none());
    let first = wait_for_height(&mut receiver, 101).await;
    assert_eq!(first.header.miner_key, *pool().public_key());
    fake.set(|state| state.height = 101);
    wait_for_height(&mut receiver, 102).await;
}

#[tokio::test]
async fn every_poll_gives_a_fresh_template_of_the_same_work() {
    let fake = FakeDaemon::start().await;
    let mut receiver = TemplateFeed::start(daemons(&fake).await, Vec::new(), pool(), OFTEN);
    let first = wait_for_height(&mut receiver, 101).await;
    receiver.mark_unchanged();
    with_timeout("the next poll", receiver.changed()).await.expect("the feed lives");
    let second = receiver.borrow().clone().expect("a template");
    assert_eq!(second.work_hash, first.work_hash);
    assert!(!Arc::ptr_eq(&second, &first));
}

#[tokio::test]
async fn events_trigger_a_template_refresh() {
    let fake = FakeDaemon::start().await;
    let mut events = FakeEvents::start().await;
    let mut receiver = events.start_feed(daemons(&fake).await).await;

    for (height, event) in [(101, "new_block"), (102, "new_block_template")] {
        fake.set(|state| state.height = height);
        events.announce(event);
        wait_for_height(&mut receiver, height + 1).await;
    }
    receiver.mark_unchanged();
    let request_count = fake.endpoint.count(TEMPLATE);
    events.announce("new_block");
    fake.endpoint.called_more_than(request_count, TEMPLATE).await;
    fake.set(|state| state.height = 103);
    events.announce("new_block");
    wait_for_height(&mut receiver, 104).await;
}

#[tokio::test]
async fn a_lost_event_connection_is_replaced_by_polling_and_restored() {
    let fake = FakeDaemon::start().await;
    let mut events = FakeEvents::start().await;
    let urls = vec!["https://not.supported".to_owned(), events.url.clone()];
    let mut receiver = TemplateFeed::start(daemons(&fake).await, urls, pool(), NEVER);
    events.subscribed().await;
    wait_for_height(&mut receiver, 101).await;
    events.events.send(None).expect("somebody listens");
    fake.set(|state| state.height = 101);
    wait_for_height(&mut receiver, 102).await;
    events.subscribed().await;
    fake.set(|state| state.height = 102);
    events.announce("new_block");
    wait_for_height(&mut receiver, 103).await;
}

#[tokio::test]
async fn the_last_template_stays_while_the_daemon_is_down() {
    let fake = FakeDaemon::start().await;
    let mut receiver = TemplateFeed::start(daemons(&fake).await, Vec::new(), pool(), OFTEN);
    wait_for_height(&mut receiver, 101).await;
    fake.set(|state| state.fault = Some(Reply::Raw(503, Vec::new())));
    let request_count = fake.endpoint.requests().len();
    eventually("it went on asking", || fake.endpoint.requests().len() > request_count + 2).await;
    assert_eq!(newest_height(&receiver), Some(101));
    fake.set(|state| {
        state.fault = None;
        state.height = 105;
    });
    wait_for_height(&mut receiver, 106).await;
}

#[tokio::test]
async fn feed_stops_when_the_last_receiver_is_dropped() {
    let fake = FakeDaemon::start().await;
    let mut events = FakeEvents::start().await;
    let urls = vec![events.url.clone()];
    let set = daemons(&fake).await;
    let mut receiver = TemplateFeed::start(set.clone(), urls, pool(), NEVER);
    wait_for_height(&mut receiver, 101).await;
    assert_eq!(with_timeout("a connection", events.connections.recv()).await, Some("open"));
    drop(receiver);
    assert_eq!(with_timeout("the end", events.connections.recv()).await, Some("closed"));
    eventually("the feed let the daemons go", || Arc::strong_count(&set) == 1).await;
}

#[tokio::test]
async fn lower_template_is_accepted_only_when_repeated() {
    let fake = FakeDaemon::start().await;
    let set = daemons(&fake).await;
    let (newest, receiver) = watch::channel(None);
    let mut feed =
        Feed { daemons: set.clone(), pool: pool(), newest, lower_streak: 0, is_failing: false };
    let at = async |height: u64| {
        fake.set(|state| state.height = height);
        set.template(&pool()).await.expect("a template")
    };
    let (high, low) = (at(110).await, at(107).await);
    assert!(feed.offer(high.clone(), false));
    assert!(!feed.offer(low.clone(), true) && !feed.offer(low.clone(), true));
    assert!(!feed.offer(high.clone(), false), "the same work again");
    assert!(!feed.offer(low.clone(), true) && !feed.offer(low.clone(), true));
    assert_eq!(newest_height(&receiver), Some(111));
    assert!(feed.offer(low, true), "the chain was rewound");
    assert_eq!(newest_height(&receiver), Some(108));
    assert!(feed.offer(high, false));
}

#[tokio::test]
async fn failed_template_request_is_retried() {
    let fake = FakeDaemon::start().await;
    let mut events = FakeEvents::start().await;
    // Check only once, so that the set stays healthy and forwards the request.
    let set = daemons_checked_every(NEVER, &fake).await;
    let mut receiver = events.start_feed(set).await;
    fake.set(|state| state.fault = Some(Reply::error(-32603, "INTERNAL", "busy")));
    let request_count = fake.endpoint.count(TEMPLATE);
    events.announce("new_block");
    fake.endpoint.called_more_than(request_count, TEMPLATE).await;
    fake.set(|state| {
        state.fault = None;
        state.height = 101;
    });
    wait_for_height(&mut receiver, 102).await;
}

/// A template source whose events this node does not subscribe to.
struct RemoteDaemons(Arc<DaemonSet>);

impl ChainReader for RemoteDaemons {
    fn name(&self) -> String {
        "elsewhere".to_owned()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        unimplemented!("the feed asks for templates only")
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        unimplemented!("the feed asks for templates only")
    }

    fn block(&self, _: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        unimplemented!("the feed asks for templates only")
    }
}

impl MiningDaemon for RemoteDaemons {
    fn reads_locally(&self) -> bool {
        false
    }

    fn template<'a>(&'a self, pool: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        self.0.template(pool)
    }

    fn submit_block<'a>(
        &'a self,
        _: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        unimplemented!("the feed asks for templates only")
    }
}

#[tokio::test]
async fn remote_templates_are_polled_despite_a_local_event_connection() {
    let fake = FakeDaemon::start().await;
    let mut events = FakeEvents::start().await;
    let remote = Arc::new(RemoteDaemons(daemons(&fake).await));
    let mut receiver = events.start_feed(remote).await;
    // The new connection itself is a hint, but only once.
    for height in [101, 102] {
        fake.set(|state| state.height = height);
        wait_for_height(&mut receiver, height + 1).await;
    }
}
