//! Makes room on a full listener by evicting an idle connection (guarantee P9).
//!
//! An idle connection leaves its permit here while it waits, and takes it back before it runs again.
//! One whose permit is gone closes. A request therefore never begins on an evicted connection, and
//! one that has begun is never evicted. A getwork miner leaves the listener with its upgrade.

use std::collections::{BTreeMap, HashMap};
use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use raftpool_net::limit::Permit;

use super::requests::OpenRequests;

/// The connections of a listener that have no request in progress.
#[derive(Default)]
pub(super) struct IdleConnections {
    next_number: AtomicU64,
    by_client: Mutex<ByClient>,
}

/// Each client's idle connections by number, which is their order of arrival.
type ByClient = HashMap<IpAddr, BTreeMap<u64, (Permit, Waker)>>;

/// A connection's place on the listener.
pub(super) struct Slot {
    pub(super) open: OpenRequests,
    idle: Arc<IdleConnections>,
    number: u64,
    holder: Mutex<Holder>,
}

struct Holder {
    client: IpAddr,
    /// `None` while the connection is idle, and once it is evicted.
    permit: Option<Permit>,
}

impl IdleConnections {
    /// Evicts the oldest idle connection of the client that has the most, if `may_evict` agrees for
    /// that client.
    pub(super) fn evict(&self, may_evict: impl FnOnce(IpAddr) -> bool) {
        let mut by_client = lock(&self.by_client);
        let largest = by_client.iter().max_by_key(|(_, connections)| connections.len());
        let oldest = largest.and_then(|(client, it)| Some((*client, *it.keys().next()?)));
        if let Some((client, number)) = oldest
            && may_evict(client)
            && let Some((_permit, waker)) = remove(&mut by_client, client, number)
        {
            waker.wake();
        }
    }

    /// Evicts the oldest idle connection of `client`.
    pub(super) fn evict_of(&self, client: IpAddr) {
        let mut by_client = lock(&self.by_client);
        if let Some(number) = by_client.get(&client).and_then(|it| it.keys().next().copied())
            && let Some((_permit, waker)) = remove(&mut by_client, client, number)
        {
            waker.wake();
        }
    }

    fn take(&self, client: IpAddr, number: u64) -> Option<Permit> {
        remove(&mut lock(&self.by_client), client, number).map(|(permit, _)| permit)
    }
}

impl Slot {
    pub(super) fn new(idle: Arc<IdleConnections>, permit: Permit) -> Self {
        Self {
            open: OpenRequests::default(),
            number: idle.next_number.fetch_add(1, Ordering::Relaxed),
            idle,
            holder: Mutex::new(Holder { client: permit.group(), permit: Some(permit) }),
        }
    }

    /// Drives the connection until it ends or is evicted.
    pub(super) async fn run(&self, mut connection: Pin<&mut impl Future<Output = ()>>) {
        poll_fn(|context| {
            if !self.resume() || connection.as_mut().poll(context).is_ready() {
                return Poll::Ready(());
            }
            if self.open.is_empty() {
                self.rest(context.waker());
            }
            Poll::Pending
        })
        .await;
    }

    /// Gives up the permit for the one that `acquire` then returns, if any.
    pub(super) fn exchange_permit(&self, acquire: impl FnOnce() -> Option<Permit>) -> Option<()> {
        lock(&self.holder).permit = None;
        let permit = acquire()?;
        *lock(&self.holder) = Holder { client: permit.group(), permit: Some(permit) };
        Some(())
    }

    /// Returns whether the connection still has its permit.
    fn resume(&self) -> bool {
        let mut holder = lock(&self.holder);
        if holder.permit.is_none() {
            holder.permit = self.idle.take(holder.client, self.number);
        }
        holder.permit.is_some()
    }

    fn rest(&self, waker: &Waker) {
        let mut holder = lock(&self.holder);
        if let Some(permit) = holder.permit.take() {
            let mut by_client = lock(&self.idle.by_client);
            let connections = by_client.entry(holder.client).or_default();
            connections.insert(self.number, (permit, waker.clone()));
        }
    }
}

impl Drop for Slot {
    /// A connection may be aborted while it is idle.
    fn drop(&mut self) {
        self.resume();
    }
}

fn remove(by_client: &mut ByClient, client: IpAddr, number: u64) -> Option<(Permit, Waker)> {
    let connections = by_client.get_mut(&client)?;
    let removed = connections.remove(&number);
    if connections.is_empty() {
        by_client.remove(&client);
    }
    removed
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
