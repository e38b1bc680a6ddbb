//! Tracks which other nodes' daemons have responded recently.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// A response older than this is stale: two consecutive probes have gone unanswered.
const LATELY: Duration = Duration::from_secs(12);

/// The health of the other nodes' daemons, shared by all of their clients.
#[derive(Default)]
pub(super) struct Standing {
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    answered_at: BTreeMap<u64, Instant>,
    /// The node whose view of the chain was used last.
    preferred: Option<u64>,
}

impl Standing {
    pub(super) fn note_answer(&self, node_id: u64) {
        let now = Instant::now();
        self.seen.lock().answered_at.insert(node_id, now);
    }

    /// Marks the node as untrusted until it responds again.
    pub(super) fn note_failure(&self, node_id: u64) {
        self.seen.lock().answered_at.remove(&node_id);
    }

    /// Makes subsequent reads start with this node, so that consecutive results come from the same
    /// view of the chain.
    pub(super) fn prefer(&self, node_id: u64) {
        self.seen.lock().preferred = Some(node_id);
    }

    pub(super) fn has_answered_lately(&self, node_id: u64) -> bool {
        self.seen.lock().has_answered_lately(node_id)
    }

    /// Sorts members into query order: responsive ones first, starting with the preferred one.
    pub(super) fn in_order(&self, mut members: Vec<u64>) -> Vec<u64> {
        let seen = self.seen.lock();
        members.sort_by_key(|id| {
            let is_other = seen.preferred != Some(*id);
            (!seen.has_answered_lately(*id), is_other, *id)
        });
        members
    }

    /// Drops the state of all nodes except `members`.
    pub(super) fn retain(&self, members: &[u64]) {
        let mut seen = self.seen.lock();
        seen.answered_at.retain(|id, _| members.contains(id));
    }
}

impl Seen {
    fn has_answered_lately(&self, node_id: u64) -> bool {
        let answered_at = self.answered_at.get(&node_id);
        answered_at.is_some_and(|instant| instant.elapsed() < LATELY)
    }
}
