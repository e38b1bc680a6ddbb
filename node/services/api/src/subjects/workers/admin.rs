//! Lists a miner's workers with their connections on all nodes.

use std::collections::BTreeMap;

use axum::extract::Path;
use axum::extract::rejection::PathRejection;
use raftpool_ledger::StateError;
use raftpool_ledger::view::{self, LedgerView};

use super::types::{OfflineAfter, WorkerHealth};
use crate::foundation::admin::{Admin, AdminResult, path_address};
use crate::foundation::dto::Page;
use crate::foundation::input::trimmed;
use crate::foundation::node::control::{Connections, ConnectionsQuery};
use crate::foundation::{At, QueryParams, Rows, query_params};
use crate::workers::admin_types::{MinerWorker, MinerWorkers, WorkerSummary};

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
    path: Result<Path<String>, PathRejection>,
    params: QueryParams<WorkersPage>,
) -> AdminResult<At<MinerWorkers>> {
    let WorkersPage { search, after, limit } = params.params;
    let query = ConnectionsQuery {
        address: path_address(&admin, path)?,
        after,
        // Request one extra row to detect whether another page follows.
        workers_max: limit + 1,
        worker_text: trimmed(search.as_deref().unwrap_or_default()).to_lowercase(),
    };
    let connections = admin.control.connections(query.clone()).await;
    let offline = OfflineAfter::at_interval(admin.control.share_interval_ms());
    let now_ms = admin.now_ms();
    admin
        .reader
        .read(params.min_index, move |view| read_page(view, &query, connections, now_ms, offline))
        .await
}

fn read_page(
    view: &LedgerView<'_>,
    query: &ConnectionsQuery,
    mut connections: Connections,
    now_ms: u64,
    offline: OfflineAfter,
) -> Result<MinerWorkers, StateError> {
    let (address, limit) = (query.address.as_str(), query.workers_max - 1);
    // The ledger limits the workers per miner, so the filter and the summary may read them all.
    let recorded = view.workers(address, query.after.as_deref(), usize::MAX)?;
    let mut workers: BTreeMap<String, view::Worker> =
        recorded.into_iter().map(|worker| (worker.name.clone(), worker)).collect();
    // The ledger has no record of a worker before its first accepted share.
    for name in connections.by_worker.keys() {
        workers
            .entry(name.clone())
            .or_insert_with(|| view::Worker { name: name.clone(), ..view::Worker::default() });
    }
    let workers: Vec<view::Worker> = workers
        .into_values()
        .filter(|worker| worker.name.to_lowercase().contains(&query.worker_text))
        .collect();
    let summary = query.after.is_none().then(|| WorkerSummary {
        workers: workers.len() as u64,
        hashrate: workers.iter().map(|worker| worker.hashrate).fold(0, u64::saturating_add),
    });
    let page = Page::new(workers, limit, |worker| worker.name.clone(), |row| row);
    let mut items = Vec::new();
    for worker in page.items {
        let sources = connections.by_worker.remove(&worker.name);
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
