//! Runs the notification service while this node's keys match the ledger, and provides it with
//! node-level information.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use raftpool_api::ClusterControl;
use raftpool_api::notifications::unsubscribe_url;
use raftpool_health::ClusterStatus;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_notify::{Host, Metrics, Mining, NotifiedContacts, Service};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::NodeAccounts;
use super::keys::KeyStatus;
use crate::host::files;
use crate::node::floor;
use crate::system::SystemClock;

/// The file in the data directory that lists the contacts who know of the current loss of quorum.
const NOTIFIED_FILE: &str = "quorum-alarm.json";
/// A stalled disk may be the reason for the alarm.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// The dependencies of the notification service.
pub(in crate::node) struct Notifier {
    pub(in crate::node) accounts: NodeAccounts,
    pub(in crate::node) cluster: Arc<dyn Cluster>,
    /// One entry per coin, starting with the default coin.
    pub(in crate::node) controls: Vec<(CoinId, Arc<dyn ClusterControl>)>,
    pub(in crate::node) metrics: Metrics,
    pub(in crate::node) data_directory: PathBuf,
}

impl Notifier {
    /// Runs until `stop` is cancelled. While the keys do not match, due notifications stay in the
    /// ledger for a leader whose keys do.
    pub(in crate::node) async fn run(
        self,
        mut key_status: watch::Receiver<KeyStatus>,
        stop: CancellationToken,
    ) {
        if stop.run_until_cancelled(floor::until_reached(&*self.cluster)).await.is_none() {
            return;
        }
        let notifier = Arc::new(self);
        while wait_for_may_send(&mut key_status, true, &stop).await {
            let pause = stop.child_token();
            let watching = async {
                wait_for_may_send(&mut key_status, false, &stop).await;
                pause.cancel();
            };
            tokio::join!(notifier.service().run(pause.clone()), watching);
        }
    }

    fn control(&self, coin: CoinId) -> Option<&Arc<dyn ClusterControl>> {
        let found = self.controls.iter().find(|(id, _)| *id == coin);
        found.map(|(_, control)| control)
    }

    fn service(self: &Arc<Self>) -> Service {
        Service {
            cluster: self.cluster.clone(),
            clock: Arc::new(SystemClock),
            transports: self.accounts.transports.clone(),
            keys: self.accounts.keys.clone(),
            host: self.clone(),
            url: self.accounts.site_url.clone(),
            metrics: self.metrics.clone(),
        }
    }
}

/// Waits until the key status equals `may_send`. Returns `false` if the node stops first.
async fn wait_for_may_send(
    key_status: &mut watch::Receiver<KeyStatus>,
    may_send: bool,
    stop: &CancellationToken,
) -> bool {
    let waiting =
        async { key_status.wait_for(|key_status| key_status.may_send == may_send).await.is_ok() };
    let is_reached = stop.run_until_cancelled(waiting).await == Some(true);
    // The channel keeps its last value after the sender is dropped, so check that it is still open.
    is_reached && key_status.has_changed().is_ok()
}

impl Host for Notifier {
    fn status(&self, coin: CoinId) -> BoxFuture<'_, Option<ClusterStatus>> {
        Box::pin(async move { Some(self.control(coin)?.status().await) })
    }

    fn load_notified(&self) -> NotifiedContacts {
        let text = std::fs::read(self.data_directory.join(NOTIFIED_FILE)).unwrap_or_default();
        serde_json::from_slice(&text).unwrap_or_default()
    }

    fn store_notified(&self, contacts: NotifiedContacts) -> BoxFuture<'_, ()> {
        let path = self.data_directory.join(NOTIFIED_FILE);
        let write = move || files::write(&path, &serde_json::to_vec(&contacts)?);
        Box::pin(async move {
            let result = timeout(WRITE_TIMEOUT, spawn_blocking(write)).await;
            if !matches!(result, Ok(Ok(Ok(())))) {
                tracing::warn!(?result, "cannot record who was notified of the lost quorum");
            }
        })
    }

    fn mining(&self, coin: CoinId) -> BoxFuture<'_, Mining> {
        Box::pin(async move {
            match self.control(coin) {
                Some(control) => Mining::of(&control.status().await),
                // Otherwise a leader that is not configured for the coin would report no worker.
                None => Mining::Works,
            }
        })
    }

    fn share_interval_ms(&self, coin: CoinId) -> u64 {
        self.control(coin).map_or(0, |control| control.share_interval_ms())
    }

    fn transaction_url(&self, coin: &Coin, hash: &str) -> Option<String> {
        let template = self.accounts.transaction_urls.get(&coin.name)?;
        Some(template.replace("{hash}", hash))
    }

    fn unsubscribe_url(&self, user: u64, contact: u64) -> Option<String> {
        let NodeAccounts { keys, site_url, .. } = &self.accounts;
        Some(unsubscribe_url(keys, site_url.as_deref()?, user, contact))
    }
}
