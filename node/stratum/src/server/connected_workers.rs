//! Which connections work for which miner: asked for whenever somebody looks at a miner's page, so
//! that going through all connections would cost too much.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::client::Client;

/// By the number of the connection.
type Connections = BTreeMap<u64, Arc<Client>>;

/// The connections of each miner that gets jobs.
#[derive(Default)]
pub(crate) struct ConnectedWorkers(Mutex<HashMap<Arc<str>, Connections>>);

impl ConnectedWorkers {
    /// Lists a connection, which has an account, until the answer is dropped.
    pub(crate) fn enter(self: &Arc<Self>, client: &Arc<Client>) -> Listed {
        if let Some(account) = client.account.get() {
            let mut connected_workers = self.0.lock();
            let of_address = connected_workers.entry(account.address.clone()).or_default();
            of_address.insert(client.id, client.clone());
        }
        Listed { connected_workers: self.clone(), client: client.clone() }
    }

    /// The connections of a miner, in order of connecting.
    pub(crate) fn of(&self, address: &str) -> Vec<Arc<Client>> {
        let connected_workers = self.0.lock();
        let of_address = connected_workers.get(address).into_iter().flatten();
        of_address.map(|(_, client)| client.clone()).collect()
    }
}

/// A connection that is listed, until this is dropped.
pub(crate) struct Listed {
    connected_workers: Arc<ConnectedWorkers>,
    client: Arc<Client>,
}

impl Drop for Listed {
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
