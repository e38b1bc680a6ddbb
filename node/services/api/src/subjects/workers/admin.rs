//! Lists the workers of a miner or of the pool, with their connections on all nodes.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use raftpool_ledger::StateError;
use raftpool_ledger::view::{self, LedgerView};

use super::types::{OfflineAfter, WorkerHealth};
use crate::foundation::admin::{Admin, AdminResult, body_address, path_address};
use crate::foundation::dto::Page;
use crate::foundation::dto::number::time_ms;
use crate::foundation::input::trimmed;
use crate::foundation::node::control::{Connections, ConnectionsQuery};
use crate::foundation::{At, QueryParams, Rows, query_params};
use crate::workers::admin_types::{
    MinerWorker, MinerWorkers, PoolWorker, PoolWorkers, WorkerSummary,
};
use crate::workers::totals::{FarmCache, TotalsReader};

/// A page of the pool's workers ends with the miner that reaches this number of workers or miners.
const POOL_PAGE_ROWS: usize = 1_000;

query_params! {
    /// A page of a miner's workers.
    WorkersPage {
        /// Return only workers whose name contains this text (case-insensitive).
        search: Option<String>,
        /// Continue after this row: the value of `next_after`.
        after: Option<String>,
        /// Maximum number of rows.
        limit: Rows,
    }
}

pub(crate) async fn list(
    admin: Admin,
    State(cache): State<Arc<FarmCache>>,
    path: Result<Path<String>, PathRejection>,
    params: QueryParams<WorkersPage>,
) -> AdminResult<At<MinerWorkers>> {
    let WorkersPage { search, after, limit } = params.params;
    let query = ConnectionsQuery {
        address: path_address(&admin, path)?,
        more_addresses: Vec::new(),
        after,
        // Request one extra row to detect whether another page follows.
        workers_max: limit + 1,
        worker_text: trimmed(search.as_deref().unwrap_or_default()).to_lowercase(),
    };
    let connections = admin.control.connections(query.clone()).await;
    let offline = OfflineAfter::at_interval(admin.control.share_interval_ms());
    let (now_ms, farms) = (admin.now_ms(), TotalsReader { cache, offline });
    let found = admin.reader.read(params.min_index, move |view| {
        read_page(view, &farms, &query, connections, now_ms, offline)
    });
    found.await
}

fn read_page(
    view: &LedgerView<'_>,
    farms: &TotalsReader,
    query: &ConnectionsQuery,
    mut connections: Connections,
    now_ms: u64,
    offline: OfflineAfter,
) -> Result<MinerWorkers, StateError> {
    let (address, limit) = (query.address.as_str(), query.workers_max - 1);
    // The ledger limits the workers per miner, so a search may read them all.
    let is_search = !query.worker_text.is_empty();
    let count = if is_search { usize::MAX } else { query.workers_max };
    let recorded = farms.page(view, address, query.after.as_deref(), count)?;
    let mut workers: BTreeMap<String, view::Worker> =
        recorded.into_iter().map(|worker| (worker.name.clone(), worker)).collect();
    // The ledger has no record of a worker before its first accepted share.
    let mut unrecorded = 0;
    for (_, name) in connections.by_worker.keys() {
        if !workers.contains_key(name) {
            let current = view.worker(address, name)?.filter(|worker| !worker.is_retired);
            unrecorded += u64::from(current.is_none());
            let new = || view::Worker { name: name.clone(), ..view::Worker::default() };
            workers.insert(name.clone(), current.unwrap_or_else(new));
        }
    }
    let workers: Vec<view::Worker> = workers
        .into_values()
        .filter(|worker| worker.name.to_lowercase().contains(&query.worker_text))
        .collect();
    let summary = if query.after.is_some() {
        None
    } else if is_search {
        let hashrate = workers.iter().map(|worker| worker.hashrate).fold(0, u64::saturating_add);
        Some(WorkerSummary { workers: workers.len() as u64, hashrate })
    } else {
        let hashrate = farms.read(view, address)?.sums.hashrate;
        Some(WorkerSummary { workers: view.worker_count(address)? + unrecorded, hashrate })
    };
    let page = Page::new(workers, limit, |worker| worker.name.clone(), |row| row);
    let mut items = Vec::new();
    for worker in page.items {
        let sources = connections.by_worker.remove(&(0, worker.name.clone()));
        let health = WorkerHealth::read(view, address, worker, now_ms, offline)?;
        items.push(MinerWorker {
            name: health.worker.name,
            state: health.state,
            state_detail: health.state_detail,
            hashrate: health.worker.hashrate,
            last_share_at_ms: health.worker.last_share_at_ms,
            sources: sources.unwrap_or_default(),
        });
    }
    Ok(MinerWorkers {
        items,
        summary,
        next_after: page.next_after,
        unavailable_node_ids: connections.unavailable_node_ids,
    })
}

query_params! {
    /// A page of the pool's workers.
    PoolWorkersPage {
        /// Return only this miner's workers.
        address: Option<String>,
        /// Pagination cursor: the `next_after` value of the previous page.
        after: Option<String>,
    }
}

/// A page has whole miners, so that no node goes through a farm's workers twice.
pub(crate) async fn list_pool(
    admin: Admin,
    params: QueryParams<PoolWorkersPage>,
) -> AdminResult<At<PoolWorkers>> {
    let PoolWorkersPage { address, after } = params.params;
    let only = address.map(|address| body_address(&admin, &address)).transpose()?;
    let read = admin.reader.read(params.min_index, move |view| match only {
        Some(address) => {
            let workers = view.workers(&address, None, usize::MAX)?;
            Ok(Page::with_cursor(vec![(address, workers)], None))
        }
        None => read_miners(view, after.as_deref()),
    });
    let page = read.await?;
    let mut addresses = page.value.items.iter().map(|(address, _)| address.clone());
    let query = ConnectionsQuery {
        address: addresses.next().unwrap_or_default(),
        more_addresses: addresses.collect(),
        workers_max: usize::MAX,
        ..ConnectionsQuery::default()
    };
    let connections = admin.control.connections(query).await;
    Ok(page.map(|miners| with_connections(miners, connections)))
}

/// A miner's address and workers.
type Miner = (String, Vec<view::Worker>);

fn read_miners(view: &LedgerView<'_>, after: Option<&str>) -> Result<Page<Miner>, StateError> {
    let (mut miners, mut rows) = (Vec::new(), 0);
    for (address, _) in view.balances(after, POOL_PAGE_ROWS)? {
        // The ledger limits the workers per miner, so this read is bounded.
        let workers = view.workers(&address, None, usize::MAX)?;
        rows += workers.len().max(1);
        miners.push((address.clone(), workers));
        if rows >= POOL_PAGE_ROWS {
            return Ok(Page::with_cursor(miners, Some(address)));
        }
    }
    Ok(Page::with_cursor(miners, None))
}

fn with_connections(miners: Page<Miner>, mut connections: Connections) -> PoolWorkers {
    let mut items = Vec::new();
    for ((address, recorded), position) in miners.items.into_iter().zip(0..) {
        let later = connections.by_worker.split_off(&(position + 1, String::new()));
        let connected = std::mem::replace(&mut connections.by_worker, later);
        // The ledger has no record of a worker before its first accepted share.
        let mut workers = BTreeMap::from_iter(
            connected.into_iter().map(|((_, name), sources)| (name, (0, 0, sources))),
        );
        for worker in recorded {
            let (hashrate, last_share_ms, _) = workers.entry(worker.name).or_default();
            (*hashrate, *last_share_ms) = (worker.hashrate, worker.last_share_ms);
        }
        items.extend(workers.into_iter().map(|(name, (hashrate, last_share_ms, sources))| {
            let (address, last_share_at_ms) = (address.clone(), time_ms(last_share_ms));
            PoolWorker { address, name, hashrate, last_share_at_ms, sources }
        }));
    }
    let workers = Page::with_cursor(items, miners.next_after);
    PoolWorkers { workers, unavailable_node_ids: connections.unavailable_node_ids }
}
