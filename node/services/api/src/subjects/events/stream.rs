//! A single event stream: its position in the log and its pending events.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fmt::Write;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{Stream, stream};
use raftpool_ledger::StateError;
use raftpool_ledger::view::{EntryKind, LedgerView};
use raftpool_net::limit::Permit;
use serde::Serialize;
use tokio::sync::{broadcast, watch};
use tokio::time::{Instant, Sleep};

use super::changes::{Change, ChangeTopic, changes_after};
use super::compact::Compactor;
use super::hub::{Hub, Tick, WatchGuard, stream_deadline};
use super::miners::initial_miner_update;
use super::topics::Topics;
use super::tracker::Tracked;
use super::types::{ChangedSubjects, Hello, MinerUpdate, Ping, Reset, Subject};
use super::version::Version;
use crate::foundation::dto::enums::ResetReason;
use crate::foundation::json::to_text;
use crate::foundation::{App, At, Problem, problem};
use crate::pool::summary::PoolCache;
use crate::pool::types::{PayoutQueue, Pool};
use crate::workers::totals::TotalsReader;

/// Idle time after which a ping is sent, so that proxies and clients know that the stream is alive.
const PING_INTERVAL: Duration = Duration::from_secs(15);

/// How long a new stream waits for its turn, because a dead node's pages arrive together. The rest of
/// the request's timeout is for the read, which would otherwise always be cancelled under overload.
const TURN_TIMEOUT: Duration = Duration::from_secs(3);

/// Maximum number of entries by which a client may be ahead of this node after reading from another
/// one. An ID further ahead is assumed not to belong to this log.
const AHEAD_MAX: u64 = 100_000;

/// Room for an event's name, ID and field names.
const EVENT_FRAME_BYTES: usize = 48;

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
    /// The events to send next, in the format of server-sent events.
    pending: String,
    /// `None` unless the client requested the compact format.
    compactor: Option<Compactor>,
    last_sent_at: Instant,
    ends_at: Instant,
    /// Fires no later than the next ping or the end. It is moved only then, not for every event.
    timer: Pin<Box<Sleep>>,
    tracked: Tracked,
    /// The spread that the client was last told.
    spread_ms: u64,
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
    app: &App,
    farms: TotalsReader,
    ip: IpAddr,
    topics: Topics,
    last_id: Option<u64>,
    is_compact: bool,
) -> Result<impl Stream<Item = Result<String, Infallible>> + Send + 'static + use<>, Problem> {
    let permit = hub.permits.admit(ip).ok_or_else(|| {
        let detail = if hub.permits.is_full() {
            "this node has reached its limit of streams; try another node"
        } else {
            "close another stream from this IP address, or try another node"
        };
        Problem::new(problem::TOO_MANY_STREAMS, detail).retry_after(10)
    })?;
    let turn = tokio::time::timeout(TURN_TIMEOUT, hub.opening.acquire()).await;
    let _turn = turn.map_err(|_| Problem::new(problem::BUSY, "retry, or try another node"))?;
    // Subscribe before reading, so that no tick is missed in between.
    let (ticks, watched) = (hub.ticks.subscribe(), hub.watch(&topics.miners));
    let (tracked, wanted) = (hub.tracker.track(topics.scopes()), topics.clone());
    let pool = Arc::clone(&hub.pool);
    let queue = pool.queue(&hub.reader, None).await?;
    let query = move |view: &LedgerView<'_>| {
        read_initial_state(view, &pool, &farms, queue, &wanted, last_id)
    };
    let mut initial = hub.reader.read(None, query).await?.value;
    if let Some(pool) = &mut initial.pool {
        pool.value.expire_price(app.clock.now_ms());
    }
    let mut client = Box::new(Client {
        hub: Arc::clone(hub),
        topics,
        ticks,
        stopped: hub.stopped.clone(),
        position: initial.index,
        is_lagging: false,
        pending: String::new(),
        compactor: is_compact.then(Compactor::default),
        last_sent_at: Instant::now(),
        ends_at: stream_deadline(hub),
        timer: Box::pin(tokio::time::sleep(PING_INTERVAL.min(hub.stream_age_max))),
        tracked,
        spread_ms: 0,
        _watched: watched,
        _permit: permit,
    });
    client.push_initial_events(app.cluster.leadership().node_id, initial, last_id);
    Ok(stream::unfold(client, Client::next))
}

fn read_initial_state(
    view: &LedgerView<'_>,
    pool: &PoolCache,
    farms: &TotalsReader,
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
            .map(|address| initial_miner_update(view, farms, address))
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
            self.push_snapshot("pool", "", &self.hub.share_initial_pool(json(pool)));
        }
        let nodes = self.hub.nodes.borrow().clone();
        if let Some(nodes) = nodes.filter(|_| self.topics.nodes) {
            self.push_snapshot("nodes", "", &nodes);
        }
        for news in &initial.miners {
            self.push_snapshot("miner", &news.address, &Version::new(json(news)));
        }
        self.push_due_snapshots();
        self.push_subjects(self.tracked.recently_changed(), self.hub.spread_ms());
    }

    async fn next(mut self: Box<Self>) -> Option<(Result<String, Infallible>, Box<Self>)> {
        while self.pending.is_empty() {
            let Self { stopped, timer, ticks, .. } = &mut *self;
            tokio::select! {
                biased;
                () = timer => {
                    if Instant::now() >= self.ends_at {
                        return None;
                    }
                    self.ping_if_idle();
                }
                tick = ticks.recv() => match tick {
                    Ok(tick) => self.handle_tick(&tick).await,
                    Err(broadcast::error::RecvError::Lagged(_)) => self.is_lagging = true,
                    Err(broadcast::error::RecvError::Closed) => return None,
                },
                _ = stopped.changed() => return None,
            }
        }
        self.last_sent_at = Instant::now();
        Some((Ok(std::mem::take(&mut self.pending)), self))
    }

    fn ping_if_idle(&mut self) {
        if self.last_sent_at.elapsed() >= PING_INTERVAL {
            let index = self.position;
            self.push(Some(index), "ping", &json(&Ping { index }));
            self.last_sent_at = Instant::now();
        }
        self.timer.as_mut().reset(self.ends_at.min(self.last_sent_at + PING_INTERVAL));
    }

    async fn handle_tick(&mut self, tick: &Tick) {
        if self.is_lagging {
            self.is_lagging = false;
            self.reset(tick.index, ResetReason::TooSlow);
        } else if self.position < tick.from {
            // Boxed, so that only the streams that catch up need its memory.
            Box::pin(self.catch_up(tick)).await;
        } else {
            self.push_changes(&tick.changes);
            self.position = self.position.max(tick.index);
        }
        self.push_subjects(self.tracked.select(&tick.changed), tick.spread_ms);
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
        for position in 0..self.topics.miners.len() {
            if let Some((address, news)) = tick.miners.get_key_value(&self.topics.miners[position])
            {
                self.push_snapshot("miner", address, news);
            }
        }
        self.push_due_snapshots();
    }

    fn push_subjects(&mut self, subjects: BTreeSet<Subject>, spread_ms: u64) {
        // A spread that shrinks can wait, so a number of streams that wavers causes no events.
        if self.topics.subjects && (!subjects.is_empty() || spread_ms > self.spread_ms) {
            self.spread_ms = spread_ms;
            let changed = ChangedSubjects { subjects: Vec::from_iter(subjects), spread_ms };
            self.push(Some(self.position), "subjects", &json(&changed));
        }
    }

    /// `address` is empty except for a miner.
    fn push_snapshot(&mut self, name: &'static str, address: &str, value: &Arc<Version>) {
        match &mut self.compactor {
            Some(compactor) => compactor.offer(name, address, value),
            None => self.push(Some(self.position), name, value.json()),
        }
    }

    fn push_due_snapshots(&mut self) {
        for (name, data) in self.compactor.iter_mut().flat_map(Compactor::take_due) {
            write_event(&mut self.pending, Some(self.position), name, &data);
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
                None => change.value.json().into(),
            };
            let items: Vec<Arc<str>> = run.iter().map(encode).collect();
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
        write_event(&mut self.pending, id, name, data);
    }
}

/// `data` is compact JSON, which has no line breaks.
fn write_event(text: &mut String, id: Option<u64>, name: &str, data: &str) {
    text.reserve(data.len() + EVENT_FRAME_BYTES);
    text.extend(["event: ", name, "\ndata: ", data, "\n"]);
    if let Some(id) = id {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "id: {id}");
    }
    text.push('\n');
}

fn json(value: &impl Serialize) -> String {
    // Serialization cannot fail: all map keys are strings and all values are representable in JSON.
    to_text(value).unwrap_or_default()
}
