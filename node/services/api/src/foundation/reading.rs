//! One consistent ledger read per request, with limits on time and concurrency.
//!
//! Each read needs a permit, and each lane has its own permits, so that slow public queries cannot
//! keep an owner from signing in. A read is cancelled with its request: once the caller stops
//! waiting, the next ledger access fails. A public read also has a budget of archive rows.

use std::any::Any;
use std::borrow::Cow;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use raftpool_ledger::archive::{
    Archive, ArchiveError, ArchiveFile, Projection, ReserveRows, Row, Value,
};
use raftpool_ledger::cluster::{BoxStream, ClusterEvent, ReadError};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::state::{Direction, ScanVisitor};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, StateError, StateRead};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use utoipa::ToSchema;

use super::json;
use super::problem::{self, INDEX_HEADER, Problem};
use super::throttle::{TURN_RECORDS, Throttle};

/// How long a request waits for a permit before it fails as busy.
const PERMIT_TIMEOUT: Duration = Duration::from_millis(500);

/// Maximum number of archive rows that one public read decodes.
pub(crate) const ARCHIVE_ROWS_MAX: usize = 500_000;
/// The same for a download or an account, which cover years of history.
pub(crate) const DOWNLOAD_ARCHIVE_ROWS_MAX: usize = 4_000_000;

/// A result with its type erased, so that the steps of a read and the runtime's task are compiled
/// once instead of once per query.
type AnyValue = Box<dyn Any + Send>;
type AnyQuery = Box<dyn FnOnce(&dyn StateRead) -> Result<AnyValue, StateError> + Send>;

/// Reads the ledger for handlers.
///
/// Reads access the disk, so they run on blocking threads. Their concurrency is limited, so that
/// API clients cannot starve miners of disk access.
#[derive(Clone)]
pub(crate) struct Reader {
    cluster: Arc<dyn Cluster>,
    permits: Arc<Semaphore>,
    min_index_timeout: Duration,
    archive_rows_max: usize,
    throttle: Option<Arc<Throttle>>,
}

/// A value, with the log index and ledger time at which it was read.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct At<T> {
    /// Log index at which the value was read.
    pub index: u64,
    /// Ledger time at that log index.
    pub ledger_time_ms: u64,
    /// The value.
    #[serde(flatten)]
    pub value: T,
}

impl<T> At<T> {
    /// Maps the value, keeping the log index and ledger time.
    pub(crate) fn map<U>(self, change: impl FnOnce(T) -> U) -> At<U> {
        let Self { index, ledger_time_ms, value } = self;
        At { index, ledger_time_ms, value: change(value) }
    }
}

impl<T> At<Option<T>> {
    /// Returns the value, or a "not found" error with the log index of the read.
    pub(crate) fn or_not_found(self, detail: impl FnOnce() -> String) -> Result<At<T>, Problem> {
        let Self { index, ledger_time_ms, value } = self;
        match value {
            Some(value) => Ok(At { index, ledger_time_ms, value }),
            None => Err(Problem::new(problem::NOT_FOUND, detail()).at_index(index)),
        }
    }
}

impl<T: Serialize> IntoResponse for At<T> {
    fn into_response(self) -> Response {
        match json::to_text(&self.value) {
            Ok(value) => json_response(self.index, self.ledger_time_ms, &value),
            Err(error) => serialization_failure(&error),
        }
    }
}

fn serialization_failure(error: &serde_json::Error) -> Response {
    tracing::error!(%error, "cannot serialize an API response");
    Problem::new(problem::LEDGER_UNREADABLE, "cannot serialize the response").into_response()
}

/// Builds a response whose ETag covers only the value. The index rises every second while shares
/// arrive, and that alone should not invalidate an unchanged list.
fn json_response(index: u64, ledger_time_ms: u64, value: &str) -> Response {
    let tag = entity_tag(value.as_bytes());
    let fields = value.strip_prefix('{').unwrap_or("}");
    let comma = if fields == "}" { "" } else { "," };
    let body = format!("{{\"index\":{index},\"ledger_time_ms\":{ledger_time_ms}{comma}{fields}");
    let headers = [
        (INDEX_HEADER, HeaderValue::from(index)),
        (header::CONTENT_TYPE, HeaderValue::from_static("application/json")),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-cache")),
        (header::ETAG, tag),
    ];
    (headers, body).into_response()
}

/// Returns a weak ETag: responses with equal tags are semantically equivalent.
pub(crate) fn entity_tag(bytes: &[u8]) -> HeaderValue {
    let digest = Sha256::digest(bytes);
    let tag = format!("W/\"{}\"", hex::encode(&digest[..16]));
    HeaderValue::try_from(tag).unwrap_or(HeaderValue::from_static("W/\"\""))
}

impl Reader {
    /// Creates a reader that runs at most `reads_max` reads at once.
    pub(crate) fn new(
        cluster: Arc<dyn Cluster>,
        reads_max: usize,
        min_index_timeout: Duration,
    ) -> Self {
        let permits = Arc::new(Semaphore::new(reads_max));
        Self { cluster, permits, min_index_timeout, archive_rows_max: usize::MAX, throttle: None }
    }

    /// Subjects the reads, including those of lanes created afterwards, to `throttle`.
    pub(crate) fn with_throttle(self, throttle: Arc<Throttle>) -> Self {
        Self { throttle: Some(throttle), ..self }
    }

    /// Limits the number of archive rows that each read decodes.
    pub(crate) fn with_archive_budget(self, archive_rows_max: usize) -> Self {
        Self { archive_rows_max, ..self }
    }

    /// Returns a reader of the same ledger with its own permits.
    pub(crate) fn lane(&self, reads_max: usize) -> Self {
        Self { permits: Arc::new(Semaphore::new(reads_max)), ..self.clone() }
    }

    /// Returns a reader of another coin's ledger that shares this reader's permits.
    pub(crate) fn for_cluster(&self, cluster: &Arc<dyn Cluster>) -> Self {
        Self { cluster: Arc::clone(cluster), ..self.clone() }
    }

    /// Runs `query` on a consistent snapshot of the ledger at `min_index` or later.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        min_index: Option<u64>,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send + 'static,
    ) -> Result<At<T>, Problem> {
        self.read_state(min_index, |state| query(&LedgerView::new(state))).await
    }

    /// Like [`Self::read`], for a query that tries commands on the state.
    pub(crate) async fn read_state<T: Send + 'static>(
        &self,
        min_index: Option<u64>,
        query: impl FnOnce(&dyn StateRead) -> Result<T, StateError> + Send + 'static,
    ) -> Result<At<T>, Problem> {
        let query: AnyQuery = Box::new(|state| Ok(Box::new(query(state)?)));
        let read = self.read_any(min_index, query).await?;
        Ok(read.map(|value| *value.downcast().expect("the query has boxed this type")))
    }

    async fn read_any(
        &self,
        min_index: Option<u64>,
        query: AnyQuery,
    ) -> Result<At<AnyValue>, Problem> {
        if let Some(min_index) = min_index {
            self.wait_for(min_index).await?;
        }
        let cluster = Arc::clone(&self.cluster);
        let budget = Arc::new(Budget::new(self.archive_rows_max, self.throttle.clone()));
        // Dropped with this future, whether it ends by a timeout or a client disconnect.
        let cancel_guard = CancelOnDrop(Arc::clone(&budget));
        let result = self.run(move || read_within(&*cluster, &budget, query)).await?;
        result.map_err(|error| {
            if cancel_guard.0.is_exceeded() {
                let detail = "the request covers too much archived history; request fewer items \
                              or a shorter period";
                return Problem::new(problem::TOO_SLOW, detail);
            }
            tracing::error!(
                error = &error as &dyn std::error::Error,
                "cannot read the ledger for an API request"
            );
            let detail = match error {
                ReadError::State(StateError::Archive { .. }) => {
                    "cannot read the archived history; try another node"
                }
                _ => "try another node",
            };
            Problem::new(problem::LEDGER_UNREADABLE, detail)
        })
    }

    /// Runs blocking work once a permit is available.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let permit = self.permit().await?;
        // Hold the permit until the work ends, which may be after the request is cancelled.
        let done = tokio::task::spawn_blocking(move || {
            let value = work();
            drop(permit);
            value
        });
        done.await.map_err(|error| {
            tracing::error!(%error, "internal error while handling an API request");
            Problem::new(problem::LEDGER_UNREADABLE, "cannot compute the response")
        })
    }

    async fn permit(&self) -> Result<OwnedSemaphorePermit, Problem> {
        let permit = Arc::clone(&self.permits).acquire_owned();
        match tokio::time::timeout(PERMIT_TIMEOUT, permit).await {
            Ok(Ok(permit)) => Ok(permit),
            _ => Err(Problem::new(problem::BUSY, "retry in a second, or try another node")),
        }
    }

    /// Subscribes to cluster events, starting with the current state.
    pub(crate) fn events(&self) -> BoxStream<ClusterEvent> {
        self.cluster.watch()
    }

    /// Waits briefly for this node to apply `min_index`.
    pub(crate) async fn wait_for(&self, min_index: u64) -> Result<(), Problem> {
        let mut events = self.events();
        let mut newest = 0;
        let reached = async {
            while let Some(event) = events.next().await {
                if let ClusterEvent::Applied { index } = event {
                    newest = newest.max(index);
                    if newest >= min_index {
                        return true;
                    }
                }
            }
            false
        };
        let is_reached = tokio::time::timeout(self.min_index_timeout, reached).await;
        if is_reached.unwrap_or(false) {
            return Ok(());
        }
        let detail = format!(
            "min_index={min_index} was requested, but this node has applied only {newest}; retry, \
             try another node, or omit min_index"
        );
        Err(Problem::new(problem::INDEX_NOT_REACHED, detail).at_index(newest))
    }
}

/// What one read may still do.
struct Budget {
    is_cancelled: AtomicBool,
    archive_rows: AtomicUsize,
    archive_rows_max: usize,
    records: AtomicUsize,
    throttle: Option<Arc<Throttle>>,
}

impl Budget {
    fn new(archive_rows_max: usize, throttle: Option<Arc<Throttle>>) -> Self {
        Self {
            is_cancelled: false.into(),
            archive_rows: 0.into(),
            archive_rows_max,
            records: 0.into(),
            throttle,
        }
    }

    /// Counts an access to a record, which may have to wait for its turn.
    fn pace(&self) {
        if let Some(throttle) = &self.throttle
            && self.records.fetch_add(1, Ordering::Relaxed).is_multiple_of(TURN_RECORDS)
        {
            throttle.wait_for_turn();
        }
    }

    fn is_exceeded(&self) -> bool {
        self.archive_rows.load(Ordering::Relaxed) > self.archive_rows_max
    }

    fn check(&self) -> Result<(), StateError> {
        self.pace();
        if self.is_cancelled.load(Ordering::Relaxed) || self.is_exceeded() {
            Err(StateError::Read("the request was cancelled".into()))
        } else {
            Ok(())
        }
    }
}

/// Cancels a read when dropped.
struct CancelOnDrop(Arc<Budget>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.is_cancelled.store(true, Ordering::Relaxed);
    }
}

/// An archive whose scans are charged to a budget.
struct BudgetedArchive<'a> {
    archive: &'a dyn Archive,
    budget: &'a Budget,
}

impl Archive for BudgetedArchive<'_> {
    fn scan(
        &self,
        file: &ArchiveFile,
        projection: Projection,
        start: &[Value],
        reserve: ReserveRows<'_>,
        visit: &mut dyn FnMut(Row) -> ControlFlow<()>,
    ) -> Result<(), ArchiveError> {
        let charge = |rows| {
            self.budget.archive_rows.fetch_add(rows, Ordering::Relaxed);
            self.budget.check()?;
            reserve(rows)
        };
        self.archive.scan(file, projection, start, &charge, &mut |row| {
            self.budget.pace();
            visit(row)
        })
    }
}

/// A state whose reads fail once the request is cancelled or has exceeded its budget.
struct BudgetedState<'a> {
    state: &'a dyn StateRead,
    archive: Option<BudgetedArchive<'a>>,
    budget: &'a Budget,
}

impl StateRead for BudgetedState<'_> {
    fn coin(&self) -> CoinId {
        self.state.coin()
    }

    fn archive(&self) -> Option<&dyn Archive> {
        self.archive.as_ref().map(|archive| archive as &dyn Archive)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        self.budget.check()?;
        self.state.get(key)
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError> {
        self.budget.check()?;
        self.state.scan(start, end, direction, &mut |key, value| match self.budget.check() {
            Ok(()) => visit(key, value),
            Err(_) => ControlFlow::Break(()),
        })?;
        self.budget.check()
    }
}

/// Runs `query` on a consistent snapshot of the ledger.
pub(crate) fn read_at<T: Send>(
    cluster: &dyn Cluster,
    query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
) -> Result<At<T>, ReadError> {
    read_within(cluster, &Budget::new(usize::MAX, None), |state| query(&LedgerView::new(state)))
}

fn read_within<T: Send>(
    cluster: &dyn Cluster,
    budget: &Budget,
    query: impl FnOnce(&dyn StateRead) -> Result<T, StateError> + Send,
) -> Result<At<T>, ReadError> {
    let mut query = Some(query);
    let mut result = None;
    let index = cluster.read(&mut |state| {
        if let Some(query) = query.take() {
            let archive = state.archive().map(|archive| BudgetedArchive { archive, budget });
            let budgeted = BudgetedState { state, archive, budget };
            result = Some((LedgerView::new(&budgeted).time_ms()?, query(&budgeted)?));
        }
        Ok(())
    })?;
    let (ledger_time_ms, value) =
        result.ok_or_else(|| ReadError::NotCurrent("the query was not run".into()))?;
    Ok(At { index, ledger_time_ms, value })
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::archive::ArchivedCluster;
    use raftpool_ledger::testing::MemoryCluster;
    use raftpool_ledger::view::JournalQuery;

    use super::*;
    use crate::blocks::weights::tests::pruned_pool;

    #[tokio::test]
    async fn read_stops_at_its_budget_of_archive_rows() {
        let (cluster, archive) = pruned_pool();
        let cluster = ArchivedCluster::wrap(Arc::new(cluster), archive.clone());
        let reader = Reader::new(cluster, 1, Duration::ZERO).with_archive_budget(50);
        let journal =
            |limit| reader.read(None, move |view| view.journal(JournalQuery::After(None), limit));
        let problem = journal(51).await.unwrap_err();
        assert!(format!("{problem:?}").contains("too_slow"), "{problem:?}");
        assert_eq!(archive.take_rows_read(), 50);
        assert_eq!(journal(50).await.unwrap().value.len(), 50);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn cancelled_read_stops_and_releases_its_permit() {
        let cluster = Arc::new(MemoryCluster::new());
        let reader = Reader::new(cluster, 1, Duration::ZERO);
        let endless = reader.read(None, |view| -> Result<(), StateError> {
            loop {
                view.index()?;
            }
        });
        let timed_out = tokio::time::timeout(Duration::from_millis(50), endless).await;
        assert!(timed_out.is_err());
        let next = reader.read(None, |view| view.index()).await;
        assert_eq!(next.unwrap().value, 0);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn lanes_do_not_wait_for_each_other() {
        let cluster = Arc::new(MemoryCluster::new());
        let reader = Reader::new(cluster, 1, Duration::ZERO);
        let _permit = reader.permit().await.unwrap();
        assert!(reader.read(None, |view| view.index()).await.is_err());
        assert!(reader.lane(1).read(None, |view| view.index()).await.is_ok());
    }
}
