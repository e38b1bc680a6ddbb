//! Tracks which other nodes' daemons have responded recently.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// A response older than this is stale: two consecutive probes have gone unanswered.
const RESPONSE_AGE_MAX: Duration = Duration::from_secs(12);

/// The health of the other nodes' daemons, shared by all of their clients.
#[derive(Default)]
pub(super) struct PeerHealth {
    state: Mutex<HealthState>,
}

#[derive(Default)]
struct HealthState {
    responded_at: BTreeMap<u64, Instant>,
    /// The node whose view of the chain was used last.
    preferred: Option<u64>,
}

impl PeerHealth {
    pub(super) fn record_response(&self, node_id: u64) {
        let now = Instant::now();
        self.state.lock().responded_at.insert(node_id, now);
    }

    /// Marks the node as untrusted until it responds again.
    pub(super) fn record_failure(&self, node_id: u64) {
        self.state.lock().responded_at.remove(&node_id);
    }

    /// Makes subsequent reads start with this node, so that consecutive results come from the same
    /// view of the chain.
    pub(super) fn prefer(&self, node_id: u64) {
        self.state.lock().preferred = Some(node_id);
    }

    pub(super) fn is_responsive(&self, node_id: u64) -> bool {
        self.state.lock().is_responsive(node_id)
    }

    /// Sorts members into query order: responsive ones first, starting with the preferred one.
    pub(super) fn in_order(&self, mut members: Vec<u64>) -> Vec<u64> {
        let state = self.state.lock();
        members.sort_by_key(|id| {
            let is_other = state.preferred != Some(*id);
            (!state.is_responsive(*id), is_other, *id)
        });
        members
    }

    /// Drops the state of all nodes except `members`.
    pub(super) fn retain(&self, members: &[u64]) {
        let mut state = self.state.lock();
        state.responded_at.retain(|id, _| members.contains(id));
    }
}

impl HealthState {
    fn is_responsive(&self, node_id: u64) -> bool {
        let responded_at = self.responded_at.get(&node_id);
        responded_at.is_some_and(|instant| instant.elapsed() < RESPONSE_AGE_MAX)
    }
}
