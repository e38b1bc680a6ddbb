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
const REPORT_DURATION: Duration = Duration::from_secs(600);

/// When and where another process with this node's identity was last seen.
#[derive(Debug, Default)]
pub(crate) struct DuplicateDetector {
    last_seen: Mutex<Option<(Instant, Option<String>)>>,
}

impl RaftNode {
    /// Records another process with this node's identity, and its address if known.
    pub(crate) fn record_duplicate(&self, instance: u64, address: Option<&str>) {
        if instance == self.config.instance {
            return;
        }
        let mut last_seen = self.duplicate_detector.last_seen.lock();
        let is_new = last_seen.as_ref().is_none_or(|(at, _)| at.elapsed() > REPORT_DURATION);
        let known = last_seen.take().and_then(|(_, address)| address);
        *last_seen = Some((Instant::now(), address.map(str::to_owned).or(known)));
        drop(last_seen);
        if is_new {
            let id = self.config.identity.node_id;
            tracing::error!(node = id, address, "another process has this node's identity");
        }
    }

    /// Returns a warning if another process with this node's identity was seen recently.
    pub(crate) fn duplicate_warning(&self) -> Option<String> {
        let last_seen = self.duplicate_detector.last_seen.lock();
        let (at, address) = last_seen.as_ref().filter(|(at, _)| at.elapsed() <= REPORT_DURATION)?;
        let id = self.config.identity.node_id;
        let location = address.as_ref();
        let location = location.map_or_else(String::new, |address| format!(" at {address}"));
        Some(format!(
            "node {id} is running twice: another process with its identity was detected{location} {} \
             s ago; stop the copy and give it an empty data directory, a new ID and its own \
             certificates",
            at.elapsed().as_secs()
        ))
    }

    /// Calls this node at the addresses that its peers use. Stops the node if an older process
    /// responds.
    pub(crate) async fn check_for_duplicate(&self) {
        let own_id = self.config.identity.node_id;
        let known = self.registry.address_of(own_id);
        let mut addresses = vec![self.address.clone()];
        addresses.extend(known.filter(|known| *known != self.address));
        for address in addresses.iter().filter(|address| !address.is_empty()) {
            let Ok(status) = self.query_status((own_id, address)).await else {
                continue;
            };
            if status.instance == self.config.instance {
                continue;
            }
            self.record_duplicate(status.instance, Some(address));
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
