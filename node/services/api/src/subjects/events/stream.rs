//! A single event stream: its position in the log and its queue of pending events.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::response::sse::Event;
use futures_util::{Stream, stream};
use raftpool_ledger::StateError;
use raftpool_ledger::view::{EntryKind, LedgerView};
use raftpool_net::limit::Permit;
use serde::Serialize;
use tokio::sync::{broadcast, watch};
use tokio::time::Instant;

use super::changes::{Change, ChangeTopic, changes_after};
use super::compact::Compactor;
use super::hub::{Hub, Tick, WatchGuard, stream_deadline};
use super::miners::initial_miner_update;
use super::topics::Topics;
use super::types::{Hello, MinerUpdate, Ping, Reset};
use crate::foundation::dto::enums::ResetReason;
use crate::foundation::json::to_text;
use crate::foundation::{At, Problem, problem};
use crate::pool::summary::PoolCache;
use crate::pool::types::{PayoutQueue, Pool};

/// Idle time after which a ping is sent, so that proxies and clients know that the stream is alive.
const PING_INTERVAL: Duration = Duration::from_secs(15);

/// Maximum number of entries by which a client may be ahead of this node after reading from another
/// one. An ID further ahead is assumed not to belong to this log.
const AHEAD_MAX: u64 = 100_000;

/// An open stream.
struct Client {
    hub: Arc<Hub>,
    topics: Topics,
    ticks: broadcast::Receiver<Arc<Tick>>,
    stopped: watch::Receiver<bool>,
    /// Every change up to this index has been queued or skipped.
    position: u64,
    /// Whether ticks were missed, so that the client must fetch its data again.
    is_lagging: bool,
    pending: VecDeque<Event>,
    /// `None` unless the client requested the compact format.
    compactor: Option<Compactor>,
    last_sent_at: Instant,
    ends_at: Instant,
    _watched: WatchGuard,
    _permit: Permit,
}

/// The data sent when a stream opens.
struct InitialState {
    index: u64,
    /// `None` if there are too many to replay.
    changes: Option<Vec<Change>>,
    pool: Option<At<Pool>>,
    miners: Vec<MinerUpdate>,
}

/// Opens a stream for a client that has read up to `last_id`.
///
/// # Errors
///
/// Fails if the IP address or the node has reached its stream limit, or if the ledger cannot be
/// read.
pub(crate) async fn open(
    hub: &Arc<Hub>,
    node_id: u64,
    now_ms: u64,
    ip: IpAddr,
    topics: Topics,
    last_id: Option<u64>,
    is_compact: bool,
) -> Result<impl Stream<Item = Result<Event, Infallible>> + Send + 'static, Problem> {
    let permit = hub.permits.admit(ip).ok_or_else(|| {
        let detail = "close another stream from this IP address, or try another node";
        Problem::new(problem::TOO_MANY_STREAMS, detail).retry_after(10)
    })?;
    // Subscribe before reading, so that no tick is missed in between.
    let (ticks, watched) = (hub.ticks.subscribe(), hub.watch(&topics.miners));
    let wanted = topics.clone();
    let pool = Arc::clone(&hub.pool);
    let queue = pool.queue(&hub.reader, None).await?;
    let query =
        move |view: &LedgerView<'_>| read_initial_state(view, &pool, queue, &wanted, last_id);
    let mut initial = hub.reader.read(None, query).await?.value;
    if let Some(pool) = &mut initial.pool {
        pool.value.expire_price(now_ms);
    }
    let mut client = Client {
        hub: Arc::clone(hub),
        topics,
        ticks,
        stopped: hub.stopped.clone(),
        position: initial.index,
        is_lagging: false,
        pending: VecDeque::new(),
        compactor: is_compact.then(Compactor::default),
        last_sent_at: Instant::now(),
        ends_at: stream_deadline(hub),
        _watched: watched,
        _permit: permit,
    };
    client.push_initial_events(node_id, initial, last_id);
    Ok(stream::unfold(client, Client::next))
}

fn read_initial_state(
    view: &LedgerView<'_>,
    pool: &PoolCache,
    queue: PayoutQueue,
    topics: &Topics,
    last_id: Option<u64>,
) -> Result<InitialState, StateError> {
    let (index, ledger_time_ms) = (view.index()?, view.time_ms()?);
    let miners = topics.miners.iter();
    Ok(InitialState {
        index,
        changes: changes_after(view, last_id.unwrap_or(index))?,
        pool: if topics.pool {
            Some(At { index, ledger_time_ms, value: pool.read(view, queue)? })
        } else {
            None
        },
        miners: miners
            .map(|address| initial_miner_update(view, address))
            .collect::<Result<_, _>>()?,
    })
}

impl Client {
    fn push_initial_events(&mut self, node_id: u64, initial: InitialState, last_id: Option<u64>) {
        let index = initial.index;
        let hello = Hello { node_id, index, build: self.hub.build.clone() };
        // No event ID, because the missed changes have not been sent yet.
        self.push(None, "hello", &json(&hello));
        self.position = last_id.unwrap_or(index);
        let ahead = last_id.map_or(0, |last_id| last_id.saturating_sub(index));
        match initial.changes {
            _ if ahead > AHEAD_MAX => self.reset(index, ResetReason::TooNew),
            None => self.reset(index, ResetReason::TooOld),
            Some(changes) => {
                self.push_changes(&changes);
                // A client that is ahead has received changes from another node that this one has
                // not applied yet.
                self.position = index.max(last_id.unwrap_or(0));
            }
        }
        if let Some(pool) = &initial.pool {
            self.push_snapshot("pool", "", &json(pool).into());
        }
        if self.topics.nodes {
            let nodes = self.hub.nodes.borrow().clone();
            if !nodes.is_empty() {
                self.push_snapshot("nodes", "", &nodes);
            }
        }
        for news in &initial.miners {
            self.push_snapshot("miner", &news.address, &json(news).into());
        }
        self.push_due_snapshots();
    }

    async fn next(mut self) -> Option<(Result<Event, Infallible>, Self)> {
        loop {
            if let Some(event) = self.pending.pop_front() {
                self.last_sent_at = Instant::now();
                return Some((Ok(event), self));
            }
            let ping_at = self.last_sent_at + PING_INTERVAL;
            tokio::select! {
                _ = self.stopped.changed() => return None,
                () = tokio::time::sleep_until(self.ends_at) => return None,
                () = tokio::time::sleep_until(ping_at) => {
                    let index = self.position;
                    self.push(Some(index), "ping", &json(&Ping { index }));
                }
                tick = self.ticks.recv() => match tick {
                    Ok(tick) => self.handle_tick(&tick).await,
                    Err(broadcast::error::RecvError::Lagged(_)) => self.is_lagging = true,
                    Err(broadcast::error::RecvError::Closed) => return None,
                },
            }
        }
    }

    async fn handle_tick(&mut self, tick: &Tick) {
        if self.is_lagging {
            self.is_lagging = false;
            self.reset(tick.index, ResetReason::TooSlow);
        } else if self.position < tick.from {
            self.catch_up(tick).await;
        } else {
            self.push_changes(&tick.changes);
            self.position = self.position.max(tick.index);
        }
        // Skip snapshots that are older than the client's position.
        if self.position > tick.index {
            return;
        }
        if let Some(pool) = tick.pool.as_ref().filter(|_| self.topics.pool) {
            self.push_snapshot("pool", "", pool);
        }
        if let Some(nodes) = tick.nodes.as_ref().filter(|_| self.topics.nodes) {
            self.push_snapshot("nodes", "", nodes);
        }
        for address in self.topics.miners.clone() {
            if let Some(news) = tick.miners.get(&address) {
                self.push_snapshot("miner", &address, news);
            }
        }
        self.push_due_snapshots();
    }

    /// `address` is empty except for a miner.
    fn push_snapshot(&mut self, name: &'static str, address: &str, json: &Arc<str>) {
        match &mut self.compactor {
            Some(compactor) => compactor.offer(name, address, json),
            None => self.push(Some(self.position), name, json),
        }
    }

    fn push_due_snapshots(&mut self) {
        let due = self.compactor.as_mut().map(Compactor::take_due);
        for (name, data) in due.unwrap_or_default() {
            self.push(Some(self.position), name, &data);
        }
    }

    /// Reads the changes between this stream's position and a tick.
    async fn catch_up(&mut self, tick: &Tick) {
        let (from, until) = (self.position, tick.index);
        let query = move |view: &LedgerView<'_>| changes_after(view, from);
        match self.hub.reader.read(None, query).await {
            Ok(At { value: Some(mut changes), .. }) => {
                changes.retain(|change| change.index <= until);
                self.push_changes(&changes);
                self.position = until;
            }
            _ => self.reset(until, ResetReason::TooOld),
        }
    }

    /// Queues the changes after this stream's position. Consecutive changes of one topic share a
    /// message whose ID is the last change's index, so a client that disconnects knows its exact
    /// position.
    fn push_changes(&mut self, changes: &[Change]) {
        let is_wanted = |change: &&Change| {
            let is_topic = match change.topic {
                ChangeTopic::Blocks => self.topics.blocks,
                ChangeTopic::Payouts => self.topics.payouts,
            };
            let is_omitted = self.compactor.is_some() && change.kind == EntryKind::BlockDistributed;
            is_topic && !is_omitted && change.index > self.position
        };
        let wanted: Vec<&Change> = changes.iter().filter(is_wanted).collect();
        for run in wanted.chunk_by(|a, b| a.topic == b.topic) {
            let (Some(first), Some(last)) = (run.first(), run.last()) else {
                continue;
            };
            let encode = |change: &&Change| match &mut self.compactor {
                Some(compactor) => compactor.encode_change(change),
                None => change.json.clone(),
            };
            let items: Vec<String> = run.iter().map(encode).collect();
            let name = match first.topic {
                ChangeTopic::Blocks => "blocks",
                ChangeTopic::Payouts => "payouts",
            };
            let data = format!("{{\"items\":[{}]}}", items.join(","));
            self.push(Some(last.index), name, &data);
        }
    }

    fn reset(&mut self, index: u64, reason: ResetReason) {
        self.position = index;
        let reason = reason.into();
        self.push(Some(index), "reset", &json(&Reset { index, reason }));
    }

    fn push(&mut self, id: Option<u64>, name: &str, data: &str) {
        let event = Event::default().event(name).data(data);
        self.pending.push_back(match id {
            Some(id) => event.id(id.to_string()),
            None => event,
        });
    }
}

fn json(value: &impl Serialize) -> String {
    // Serialization cannot fail: all map keys are strings and all values are representable in JSON.
    to_text(value).unwrap_or_default()
}
