//! The event stream across three nodes whose ledgers advance at different speeds.

mod compact;
mod subjects;

use std::time::Duration;

use anyhow::{Context, ensure};
use raftpool_ledger::command::Account;
use raftpool_ledger::settings::ADDRESS_BYTES_MAX;
use raftpool_ledger::testing::move_funds;
use reqwest::Response;
use serde_json::{Value, json};

use crate::support::{ALICE, BOB, TestPool, trust_loopback};

/// Maximum wait for an event. The server ticks once a second.
const DEADLINE: Duration = Duration::from_secs(20);

/// A parsed server-sent event.
#[derive(Debug)]
pub struct Event {
    pub name: String,
    pub data: Value,
    /// Size on the wire, including the framing of an HTTP chunk.
    bytes: usize,
}

/// A client that reads a stream and remembers the last event ID, like a browser.
pub struct Client {
    response: Response,
    text: String,
    last_id: Option<String>,
}

impl Client {
    pub async fn open(
        pool: &TestPool,
        topics: &str,
        last_id: Option<&str>,
    ) -> anyhow::Result<Self> {
        let path = format!("/api/v1/events?topics={topics}");
        let headers = last_id.map(|id| ("last-event-id", id));
        let headers: Vec<_> = headers.into_iter().collect();
        let response = pool.get_with(&path, &headers).await?;
        ensure!(response.status() == 200, "{path}: {}", response.status());
        Ok(Self { response, text: String::new(), last_id: last_id.map(str::to_owned) })
    }

    async fn next(&mut self) -> anyhow::Result<Event> {
        loop {
            if let Some((event, rest)) = self.text.split_once("\n\n") {
                let (event, rest) = (event.to_owned(), rest.to_owned());
                self.text = rest;
                if let Some(event) = self.read(&event)? {
                    return Ok(event);
                }
                continue;
            }
            let chunk = tokio::time::timeout(DEADLINE, self.response.chunk()).await;
            let chunk = chunk.context("no event")??.context("the stream ended")?;
            self.text.push_str(std::str::from_utf8(&chunk)?);
        }
    }

    fn read(&mut self, text: &str) -> anyhow::Result<Option<Event>> {
        let (mut name, mut data) = (String::new(), String::new());
        for line in text.lines() {
            match line.split_once(": ") {
                Some(("event", value)) => name = value.to_owned(),
                Some(("data", value)) => data.push_str(value),
                Some(("id", value)) => self.last_id = Some(value.to_owned()),
                _ => {}
            }
        }
        if data.is_empty() {
            return Ok(None);
        }
        let data = serde_json::from_str(&data)?;
        Ok(Some(Event { name, data, bytes: text.len() + 9 }))
    }

    /// Returns all events up to and including the next one with this name.
    pub async fn until(&mut self, name: &str) -> anyhow::Result<Vec<Event>> {
        let mut events = Vec::new();
        loop {
            events.push(self.next().await?);
            if events.last().is_some_and(|event| event.name == name) {
                return Ok(events);
            }
        }
    }
}

/// Returns the `(index, change)` of each block and payout change, in the order received.
fn changes(events: &[Event]) -> Vec<(u64, String)> {
    let lists = events.iter().filter(|event| event.name == "blocks" || event.name == "payouts");
    let items = lists.flat_map(|event| event.data["items"].as_array().into_iter().flatten());
    let read = |item: &Value| {
        let change = item["change"].as_str().unwrap_or_default().to_owned();
        (item["index"].as_u64().unwrap_or_default(), change)
    };
    items.map(read).collect()
}

/// Applies one step of the scenario that every node's ledger goes through.
fn step(pool: &TestPool, number: usize) -> anyhow::Result<()> {
    match number {
        0 => pool.set_up(),
        1 => pool.credit(BOB, "rig", 500),
        2 => pool.record_block_worth(1, 1_000_000),
        3 => pool.credit(ALICE, "attic", 200),
        4 => pool.record_block_worth(2, 1_000_000),
        5 => pool.settle_block(1, 1_000_000),
        6 => pool.reserve(1, &[(ALICE, 100_000), (BOB, 100_000)]),
        7 => pool.record_block_worth(3, 1_000_000),
        8 => pool.orphan_block(2),
        9 => pool.credit(BOB, "rig", 500),
        10 => pool.settle_block(3, 900_000),
        _ => pool.credit(ALICE, "attic", 200),
    }
}

const STEPS: usize = 13;

fn id_of(last_id: Option<&str>) -> Option<u64> {
    last_id.and_then(|id| id.parse().ok())
}

/// P8: each change to funds is delivered exactly once across nodes, even if the next node is behind
/// the previous one.
#[tokio::test]
async fn no_event_is_lost_or_duplicated_when_switching_nodes() -> anyhow::Result<()> {
    let nodes = [TestPool::empty().await?, TestPool::empty().await?, TestPool::empty().await?];
    let mut done = [0; 3];
    let mut random = raftpool_testkit::Random::new(raftpool_testkit::seed(7));
    let mut draw = |bound: usize| random.below(bound as u64) as usize;
    // Set up the ledgers before any client subscribes.
    for (node, done) in nodes.iter().zip(&mut done) {
        step(node, 0)?;
        *done = 1;
    }
    // Subscribe before anything happens, because a new client receives only later changes.
    let mut received = Vec::new();
    let mut client = Client::open(&nodes[0], "pool", None).await?;
    client.until("pool").await?;
    let mut last_id = client.last_id;
    while done.iter().any(|done| *done < STEPS) || draw(4) > 0 {
        let ahead = draw(3);
        for _ in 0..draw(3) {
            if done[ahead] < STEPS {
                step(&nodes[ahead], done[ahead])?;
                done[ahead] += 1;
            }
        }
        let node = draw(3);
        let topics = "pool,blocks,payouts";
        let mut client = Client::open(&nodes[node], topics, last_id.as_deref()).await?;
        // The `pool` event follows all changes that the node already knows.
        let mut events = client.until("pool").await?;
        ensure!(events[0].name == "hello", "{events:?}");
        // A node that is behind its client sends no changes until it has caught up.
        let is_behind = events[0].data["index"].as_u64() < id_of(last_id.as_deref());
        if draw(3) == 0 && done[node] < STEPS && !is_behind {
            step(&nodes[node], done[node])?;
            done[node] += 1;
            events.extend(client.until("pool").await?);
        }
        ensure!(events.iter().all(|event| event.name != "reset"), "{events:?}");
        received.extend(changes(&events));
        last_id = client.last_id;
    }
    let mut journal = Vec::new();
    let body = nodes[0].json("/api/v1/journal?limit=100").await?;
    for entry in body["items"].as_array().expect("entries") {
        let kind = entry["kind"].as_str().unwrap_or_default().to_owned();
        journal.push((entry["index"].as_u64().unwrap_or_default(), kind));
    }
    // The last node may have been behind, so reconnect once more to receive the remaining changes.
    let mut client = Client::open(&nodes[0], "pool,blocks,payouts", last_id.as_deref()).await?;
    received.extend(changes(&client.until("pool").await?));
    assert_eq!(journal.len(), 7, "{journal:?}");
    assert_eq!(received, journal);
    Ok(())
}

#[tokio::test]
async fn first_share_is_sent_to_miner_subscribers() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    let mut client = Client::open(&pool, &format!("miner:{ALICE}"), None).await?;
    let first = client.until("miner").await?;
    let news = &first.last().expect("news").data;
    assert_eq!((&news["miner"], &news["workers"]), (&Value::Null, &json!([])));
    pool.credit(BOB, "rig", 500)?;
    pool.credit(ALICE, "garage", 300)?;
    let news = client.until("miner").await?;
    let news = &news.last().expect("news").data;
    assert_eq!(news["address"], ALICE);
    assert_eq!(news["miner"]["shares"], 1);
    assert_eq!(news["workers"][0]["name"], "garage");
    assert_eq!(news["workers"][0]["shares"], 1);
    Ok(())
}

#[tokio::test]
async fn stream_identifies_node_and_disables_caching_and_buffering() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    let gzip = [("accept-encoding", "gzip")];
    let response = pool.get_with("/api/v1/events?topics=nodes", &gzip).await?;
    let headers = response.headers().clone();
    assert_eq!(headers["content-type"], "text/event-stream");
    assert_eq!(headers["cache-control"], "no-cache, no-transform");
    assert_eq!(headers["x-accel-buffering"], "no");
    assert!(!headers.contains_key("content-encoding"));
    let mut client = Client::open(&pool, "nodes", None).await?;
    let hello = client.next().await?;
    assert_eq!(hello.name, "hello");
    assert_eq!((&hello.data["node_id"], &hello.data["index"]), (&json!(1), &json!(1)));
    assert!(hello.data["build"].as_str().is_some_and(|build| build.starts_with("1.2.3-")));
    let nodes = client.until("nodes").await?;
    assert_eq!(nodes.last().expect("nodes").data["items"][0]["role"], "leader");
    Ok(())
}

#[tokio::test]
async fn replay_scan_of_non_event_entries_is_bounded() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| config.request_timeout_ms = 60_000).await?;
    pool.set_up()?;
    for _ in 0..10_001 {
        pool.propose(move_funds(Account::Deposits, Account::Reserve, 1))?;
    }
    for (last_id, is_reset) in [("1", true), ("100", false)] {
        let mut client = Client::open(&pool, "pool,blocks", Some(last_id)).await?;
        let events = client.until("pool").await?;
        assert_eq!(events[1].name == "reset", is_reset);
    }
    Ok(())
}

#[tokio::test]
async fn too_old_or_too_new_event_id_triggers_reset() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    for number in 1..=220 {
        pool.record_block_worth(number, 1_000)?;
    }
    for (last_id, reason) in [("1", "too_old"), ("18446744073709551615", "too_new")] {
        let mut client = Client::open(&pool, "pool,blocks", Some(last_id)).await?;
        let events = client.until("pool").await?;
        assert_eq!(events[1].name, "reset", "{reason}");
        assert_eq!(events[1].data, json!({"index": 221, "reason": reason}));
        assert_eq!(changes(&events), []);
        assert_eq!(client.last_id.as_deref(), Some("221"));
    }
    let mut client = Client::open(&pool, "pool,blocks", Some("30")).await?;
    let events = client.until("pool").await?;
    assert_eq!(changes(&events).len(), 191);
    // A new cross-origin stream cannot set the header.
    let path = "/api/v1/events?topics=blocks&last_event_id=220";
    let mut response = pool.get(path).await?;
    let mut text = String::new();
    while !text.contains("block_found") {
        let chunk = tokio::time::timeout(DEADLINE, response.chunk()).await??;
        text.push_str(std::str::from_utf8(&chunk.context("the stream ended")?)?);
    }
    assert_eq!(text.matches("block_found").count(), 1);
    Ok(())
}

/// P9: streams are limited per IP address, release their slots, and end with the server.
#[tokio::test]
async fn streams_are_limited_per_ip_and_closed_on_shutdown() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| {
        trust_loopback(config);
        config.event_streams_per_ip_max = 2;
    });
    let pool = pool.await?.with_public_visitor()?;
    pool.set_up()?;
    let first = Client::open(&pool, "blocks", None).await?;
    let mut second = Client::open(&pool, "blocks", None).await?;
    let problem = pool.problem("/api/v1/events", 429).await?;
    assert_eq!(problem["code"], "too_many_streams");
    drop(first);
    // The server notices the disconnect only when it next polls the connection.
    let opened = async {
        loop {
            if let Ok(client) = Client::open(&pool, "blocks", None).await {
                return client;
            }
        }
    };
    let mut third = tokio::time::timeout(DEADLINE, opened).await?;
    second.until("hello").await?;
    third.until("hello").await?;
    let ending = tokio::time::timeout(DEADLINE, pool.server.shutdown());
    ending.await.context("the server does not end")?;
    assert!(third.next().await.is_err(), "the stream has ended");
    Ok(())
}

#[tokio::test]
async fn full_node_does_not_blame_the_visitors_own_streams() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| config.event_streams_max = 0).await?;
    let problem = pool.problem("/api/v1/events", 429).await?;
    assert_eq!(problem["detail"], "this node has reached its limit of streams; try another node");
    Ok(())
}

#[tokio::test]
async fn stream_watches_four_miners_with_the_longest_addresses() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let addresses = ["a", "b", "c", "d"].map(|letter| letter.repeat(ADDRESS_BYTES_MAX));
    let others = format!("pool,blocks,payouts,nodes,subjects,account:{}", "0".repeat(64));
    let topics = format!("{others},miner:{}", addresses.join(",miner:"));
    let mut client = Client::open(&pool, &topics, None).await?;
    for address in addresses {
        let events = client.until("miner").await?;
        assert_eq!(events.last().context("no event")?.data["address"], address);
    }
    pool.problem(&format!("/api/v1/events?topics={topics},pool"), 400).await.map(drop)
}

#[tokio::test]
async fn invalid_topics_and_ids_are_rejected() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    for (query, parameter) in [
        ("topics=everything", "topics"),
        ("topics=", "topics"),
        ("topics=miner:", "topics"),
        ("topics=miner:a,miner:b,miner:c,miner:d,miner:e", "topics"),
        ("topics=pool&last_event_id=-1", "last_event_id"),
        ("topic=pool", "topic"),
    ] {
        let problem = pool.problem(&format!("/api/v1/events?{query}"), 400).await?;
        assert_eq!(problem["parameter"], parameter, "{query}");
    }
    let invalid = [("last-event-id", "1e3")];
    let response = pool.get_with("/api/v1/events", &invalid).await?;
    assert_eq!(response.status(), 400);
    Ok(())
}
