//! Detects a node that runs twice, for example after its disk was copied.
//!
//! Two processes with the same identity could vote twice, or acknowledge entries that only one of
//! them has. Each process has a unique instance number and calls its own cluster address. If a
//! different instance responds, there is a duplicate. The newer process exits, and the older one
//! reports the duplicate for a while.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::node::RaftNode;

/// How long a duplicate is reported after it was last seen.
const TOLD: Duration = Duration::from_secs(600);

/// When and where another process with this node's identity was last seen.
#[derive(Debug, Default)]
pub(crate) struct Twin {
    met: Mutex<Option<(Instant, Option<String>)>>,
}

impl RaftNode {
    /// Records another process with this node's identity, and its address if known.
    pub(crate) fn meet_twin(&self, instance: u64, address: Option<&str>) {
        if instance == self.config.instance {
            return;
        }
        let mut met = self.twin.met.lock();
        let is_news = met.as_ref().is_none_or(|(at, _)| at.elapsed() > TOLD);
        let known = met.take().and_then(|(_, address)| address);
        *met = Some((Instant::now(), address.map(str::to_owned).or(known)));
        drop(met);
        if is_news {
            let id = self.config.identity.node_id;
            tracing::error!(node = id, address, "another process has this node's identity");
        }
    }

    /// Returns a warning if another process with this node's identity was seen recently.
    pub(crate) fn twin_met(&self) -> Option<String> {
        let met = self.twin.met.lock();
        let (at, address) = met.as_ref().filter(|(at, _)| at.elapsed() <= TOLD)?;
        let id = self.config.identity.node_id;
        let place = address.as_ref();
        let place = place.map_or_else(String::new, |address| format!(" at {address}"));
        Some(format!(
            "node {id} is running twice: another process with its identity was detected{place} {} \
             s ago; stop the copy and give it an empty data directory, a new ID and its own \
             certificates",
            at.elapsed().as_secs()
        ))
    }

    /// Calls this node at the addresses that its peers use. Stops the node if an older process
    /// responds.
    pub(crate) async fn look_for_twin(&self) {
        let own_id = self.config.identity.node_id;
        let known = self.roster.address_of(own_id);
        let mut addresses = vec![self.address.clone()];
        addresses.extend(known.filter(|known| *known != self.address));
        for address in addresses.iter().filter(|address| !address.is_empty()) {
            let Ok(status) = self.ask_node((own_id, address)).await else {
                continue;
            };
            if status.instance == self.config.instance {
                continue;
            }
            self.meet_twin(status.instance, Some(address));
            if Duration::from_millis(status.uptime_ms) > self.started_at.elapsed() {
                return self.fail_stop.trip(&format!(
                    "node {own_id} is already running at {address}: two processes with the same \
                     identity would corrupt the ledger, so this process is exiting. If it is a \
                     copy, give it an empty data directory, a new ID and its own certificates \
                     (`raftpool cluster add`)"
                ));
            }
        }
    }
}
