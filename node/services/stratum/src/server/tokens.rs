//! Closes connections whose required token is no longer valid. Every connection is rechecked after a
//! token change.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::cluster;
use raftpool_ledger::view::{LedgerView, TokenError};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::client::{Account, Client};
use crate::server::disconnect::DisconnectReason;
use crate::shared::Shared;

/// How often the ledger is polled for token changes.
const CHANGE_INTERVAL: Duration = Duration::from_millis(500);
/// How often all connections are checked even without a change. Tokens expire, and a login may be
/// authorized just before a change and take effect just after it.
const RECHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Closes connections whose token is no longer valid, until the server drains.
pub(super) async fn watch(shared: Arc<Shared>, drain: CancellationToken) {
    let mut interval = tokio::time::interval(CHANGE_INTERVAL);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut known_index = None;
    let mut next_check = Instant::now();
    loop {
        tokio::select! {
            () = drain.cancelled() => return,
            _ = interval.tick() => {}
        }
        // An unreadable ledger stops the node elsewhere, so it needs no handling here.
        let Some(index) = changed_index(&shared) else {
            continue;
        };
        if known_index == Some(index) && Instant::now() < next_check {
            continue;
        }
        let task_shared = shared.clone();
        let task = tokio::task::spawn_blocking(move || check_all(&task_shared, index));
        if let Err(error) = task.await {
            tracing::error!(%error, "cannot check for expired or revoked tokens");
            continue;
        }
        known_index = Some(index);
        next_check = Instant::now() + RECHECK_INTERVAL;
    }
}

fn changed_index(shared: &Shared) -> Option<u64> {
    let cluster = &*shared.cluster;
    cluster::read(cluster, |state| LedgerView::new(state).tokens_changed_index()).ok()
}

/// Checks every connection once. Tokens were last changed at `index` or later.
fn check_all(shared: &Shared, index: u64) {
    let now_ms = shared.clock.now_ms();
    let mut outdated: HashMap<Arc<str>, Vec<Arc<Client>>> = HashMap::new();
    for client in shared.clients.lock().values() {
        let (Some(account), Some(credentials)) = (client.account.get(), client.credentials.get())
        else {
            continue;
        };
        if credentials.need_check(index, now_ms) {
            let address = account.address.clone();
            outdated.entry(address).or_default().push(client.clone());
        }
    }
    for (address, clients) in &outdated {
        check(shared, address, clients, now_ms);
    }
}

/// Rechecks the tokens of the connections that mine to `address`.
fn check(shared: &Shared, address: &str, clients: &[Arc<Client>], now_ms: u64) {
    let cluster = &*shared.cluster;
    let query = cluster::read(cluster, |state| {
        let view = LedgerView::new(state);
        Ok((view.token_policy(address)?, view.tokens_changed_index()?))
    });
    let Ok((gate, index)) = query else {
        // The connections remain outdated, so the next pass checks them again.
        return;
    };
    for client in clients {
        let (Some(account), Some(credentials)) = (client.account.get(), client.credentials.get())
        else {
            continue;
        };
        let worker = credentials.former_worker.as_deref().unwrap_or(account.worker.expose());
        match gate.admit(worker, credentials.token_hash.as_ref(), now_ms) {
            Ok(admission) => credentials.record(admission, index),
            Err(problem) => disconnect(client, &problem),
        }
    }
}

fn disconnect(client: &Client, problem: &TokenError) {
    let account = client.account.get();
    tracing::info!(
        connection = client.id, remote = %client.info.remote, reason = problem.name(),
        miner = account.map(|account| &*account.address),
        worker = account.map(Account::public_name),
        "a miner's token is no longer valid"
    );
    client.disconnect_signal().trigger(DisconnectReason::Token, problem.to_string());
}
