//! An index of connections by miner address. It is queried for every view of a miner's page, so
//! scanning all connections would be too expensive.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::client::Client;

/// Keyed by connection number.
type Connections = BTreeMap<u64, Arc<Client>>;

/// The connections that receive jobs, by miner address.
#[derive(Default)]
pub(crate) struct ConnectedWorkers(Mutex<HashMap<Arc<str>, Connections>>);

impl ConnectedWorkers {
    /// Lists an authorized connection until the returned guard is dropped.
    pub(crate) fn register(self: &Arc<Self>, client: &Arc<Client>) -> ListingGuard {
        if let Some(account) = client.account.get() {
            let mut connected_workers = self.0.lock();
            let of_address = connected_workers.entry(account.address.clone()).or_default();
            of_address.insert(client.id, client.clone());
        }
        ListingGuard { connected_workers: self.clone(), client: client.clone() }
    }

    /// Returns the connections of a miner, in connection order.
    pub(crate) fn of(&self, address: &str) -> Vec<Arc<Client>> {
        let connected_workers = self.0.lock();
        let of_address = connected_workers.get(address).into_iter().flatten();
        of_address.map(|(_, client)| client.clone()).collect()
    }
}

/// Removes a connection from the index on drop.
pub(crate) struct ListingGuard {
    connected_workers: Arc<ConnectedWorkers>,
    client: Arc<Client>,
}

impl Drop for ListingGuard {
    fn drop(&mut self) {
        let Some(account) = self.client.account.get() else {
            return;
        };
        let mut connected_workers = self.connected_workers.0.lock();
        if let Some(of_address) = connected_workers.get_mut(&account.address) {
            of_address.remove(&self.client.id);
            if of_address.is_empty() {
                connected_workers.remove(&account.address);
            }
        }
    }
}
