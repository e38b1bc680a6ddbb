//! A node that runs twice, as after its disk was copied.
//!
//! Two processes with one identity may vote twice and acknowledge what only one of them has. Each
//! process has a number of its own, and calls itself where the cluster finds it: when another one
//! answers there, there are two. The one that came later ends; the other one says for a while that
//! there was another.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::node::RaftNode;

/// How long it is told that there was another one.
const TOLD: Duration = Duration::from_secs(600);

/// What is known of another process with this node's identity.
#[derive(Debug, Default)]
pub(crate) struct Twin {
    met: Mutex<Option<(Instant, Option<String>)>>,
}

impl RaftNode {
    /// Remembers another process with this node's identity, and where it is, if that is known.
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

    /// That there is, or was a moment ago, another process with this node's identity.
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

    /// Calls this node where others do. Ends it when one that was there before answers.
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
