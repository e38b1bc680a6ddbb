//! Locks out the host of a removed or restricted member, which keeps the CA key.
//!
//! The membership says that a rotation is due, and the audit log that one is unfinished. Whichever
//! node leads therefore performs it, and the commands only wait for the result.

use std::sync::Arc;
use std::time::Duration;

use raftpool_base::backoff::Backoff;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::record_trust_change::Kind;
use raftpool_ledger::view::{Audit, Change, LedgerView};
use tokio::time::{Instant, sleep};

use super::{CATCH_UP_POLL_INTERVAL, ClusterAdmin};
use crate::system::now_ms;

const INTERVAL: Duration = Duration::from_secs(1);
/// How long the members and the CAs must be unchanged before a rotation. A removed node learns of its
/// removal only while its certificate works, and an operator's rotation must not be overtaken.
const QUIET_PERIOD: Duration = Duration::from_secs(4);
/// Maximum delay after a failed rotation, each of which adds a CA that the members trust.
const BACKOFF_MAX: Duration = Duration::from_secs(86_400);
/// How long a command waits for the rotation.
const WAIT_TIMEOUT: Duration = Duration::from_secs(20);
/// Time per member after which an unfinished rotation counts as interrupted. Until then it may still
/// be running on another node, and a second one would make it fail.
const INTERRUPTED_AFTER_MS: u64 = 10_000;
/// Number of the newest audit entries among which a change of trust is sought.
pub(super) const AUDITS_MAX: usize = 1_024;

/// Finds an unfinished rotation in the audit log, which it searches again only after a new entry.
#[derive(Default)]
struct RotationWatch {
    newest_index: Option<u64>,
    started_at_ms: Option<u64>,
}

impl ClusterAdmin {
    /// Rotates an exposed CA, and repeats an interrupted rotation, while this node leads. Never
    /// returns.
    pub(in crate::node) async fn finish_removals(self: Arc<Self>) {
        let mut backoff = Backoff::new(INTERVAL, BACKOFF_MAX);
        let (mut seen, mut due_at) = (None, Instant::now());
        let mut watch = RotationWatch::default();
        loop {
            sleep(INTERVAL).await;
            // This node may have retired the exposed CA while others still trust it.
            let started_at_ms = watch.unfinished_since_ms(&*self.raft);
            let is_exposed = self.raft.is_authority_exposed();
            let is_needed = is_exposed || started_at_ms.is_some();
            if !self.raft.leadership().is_leader() || !is_needed {
                backoff.reset();
                seen = None;
                continue;
            }
            let current = Some(self.trust_state());
            if seen != current {
                (seen, due_at) = (current, Instant::now() + QUIET_PERIOD);
            }
            let is_due = is_exposed || started_at_ms.is_some_and(|it| self.is_interrupted(it));
            if !is_due || Instant::now() < due_at || self.check_rotation().await.is_err() {
                continue;
            }
            let author = format!("node {}", self.raft.identity().node_id);
            if let Err(error) = self.rotate_authority(None, &author).await {
                tracing::warn!(%error, "cannot rotate the CA");
                seen = Some(self.trust_state());
                due_at = Instant::now() + QUIET_PERIOD + backoff.next_delay();
            }
        }
    }

    /// Like [`with_rotation`](Self::with_rotation), after the removal of `node_id`. If that is this
    /// node, it exits before the rotation begins.
    pub(super) async fn after_removal(&self, node_id: u64, text: String) -> String {
        if node_id == self.raft.identity().node_id {
            return format!(
                "{text}\n`raftpool status` on a member shows whether its CA key still works"
            );
        }
        self.with_rotation(text).await
    }

    /// Waits for the rotation that a change of the membership has made due, and adds its result to
    /// the change's `text`.
    pub(super) async fn with_rotation(&self, text: String) -> String {
        // The change has succeeded, and the status reports a rotation that this node misses.
        let _ = self.raft.linearize().await;
        if !self.raft.is_authority_exposed() {
            return text;
        }
        match self.wait_for_rotation().await {
            Ok(()) => {
                format!("{text}\nrotated the CA: the old key and its certificates are rejected")
            }
            Err(reason) => format!(
                "{text}\nthe old CA key still works, because {reason}; `raftpool status` reports \
                 that until the leader or `raftpool cluster ca rotate` has replaced it"
            ),
        }
    }

    async fn wait_for_rotation(&self) -> Result<(), String> {
        self.check_rotation().await?;
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let mut watch = RotationWatch::default();
        // Until its last audit entry, a rotation would cancel an invitation that follows the command.
        while self.raft.is_authority_exposed() || watch.unfinished_since_ms(&*self.raft).is_some() {
            if Instant::now() >= deadline {
                return Err("this node has not seen the rotation end".to_owned());
            }
            sleep(CATCH_UP_POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Fails while a rotation without an operator is impossible, or would undo an operator's work.
    async fn check_rotation(&self) -> Result<(), String> {
        if !self.raft.has_authority_key() {
            return Err("this node does not have that key".to_owned());
        }
        if !self.open_invitations().map_err(|error| error.to_string())?.is_empty() {
            return Err("a rotation would cancel the open invitations".to_owned());
        }
        match self.raft.member_statuses().await.iter().find(|(_, status)| status.is_err()) {
            Some((member, _)) => {
                Err(format!("node {} does not respond (start it or remove it)", member.node_id))
            }
            None => Ok(()),
        }
    }

    fn is_interrupted(&self, started_at_ms: u64) -> bool {
        let members = self.raft.trusted_members().len() as u64 + 1;
        // The start is in the future after the ledger's time was rewound.
        now_ms().abs_diff(started_at_ms) >= INTERRUPTED_AFTER_MS * members
    }

    /// Returns a value that changes with the trusted members and with the CAs.
    fn trust_state(&self) -> (Vec<u64>, Option<String>) {
        (self.raft.trusted_members(), self.raft.trusted_authorities())
    }
}

impl RotationWatch {
    /// Returns the ledger time at which the latest rotation began, unless it has finished. While
    /// the ledger is unreadable, the previous result stands.
    fn unfinished_since_ms(&mut self, cluster: &dyn Cluster) -> Option<u64> {
        let audits = |limit| read(cluster, |state| LedgerView::new(state).audits(None, limit)).ok();
        let newest_index = |audits: &[Audit]| audits.first().map(|audit| audit.index);
        if audits(1).is_some_and(|audits| newest_index(&audits) != self.newest_index)
            && let Some(audits) = audits(AUDITS_MAX)
        {
            self.newest_index = newest_index(&audits);
            self.started_at_ms = unfinished_start_ms(&audits);
        }
        self.started_at_ms
    }
}

/// `audits` are ordered from the newest to the oldest.
fn unfinished_start_ms(audits: &[Audit]) -> Option<u64> {
    for audit in audits {
        if let Change::TrustChanged(change) = &audit.change {
            match change.kind() {
                Kind::RotationStarted => return Some(audit.time_ms),
                Kind::RotationFinished => return None,
                _ => {}
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::RecordTrustChange;
    use raftpool_ledger::command::command::Body;
    use raftpool_ledger::testing::{self, MemoryCluster};
    use raftpool_ledger::{Outcome, compose};

    use super::*;

    #[test]
    fn rotation_is_unfinished_until_its_last_entry_whatever_is_audited_meanwhile() {
        let cluster = MemoryCluster::new();
        let apply = |time_ms, body| {
            let outcome = cluster.propose_now(compose("test", time_ms, body)).unwrap().outcome;
            assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        };
        let record = |time_ms, kind: Kind| {
            let change = RecordTrustChange {
                kind: kind.into(),
                node_id: 1,
                authority_fingerprint: Vec::new(),
                reason: "test".to_owned(),
            };
            apply(time_ms, Body::RecordTrustChange(change));
        };
        apply(1_000, testing::change_settings(testing::sample_settings()));
        apply(1_000, testing::finalize_version(1));
        let mut watch = RotationWatch::default();
        assert_eq!(watch.unfinished_since_ms(&cluster), None);
        record(2_000, Kind::RotationStarted);
        for _ in 0..20 {
            record(3_000, Kind::CertificatesRevoked);
        }
        assert_eq!(watch.unfinished_since_ms(&cluster), Some(2_000));
        record(4_000, Kind::RotationFinished);
        assert_eq!(watch.unfinished_since_ms(&cluster), None);
    }
}
