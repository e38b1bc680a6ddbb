//! Locks out the host of a removed or restricted member, which keeps the CA key.
//!
//! The membership says that a rotation is due, so whichever node leads performs it, and the commands
//! only wait for the result.

use std::sync::Arc;
use std::time::Duration;

use raftpool_base::backoff::Backoff;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::record_trust_change::Kind;
use raftpool_ledger::view::{Change, LedgerView};
use tokio::time::{Instant, sleep};

use super::{CATCH_UP_POLL_INTERVAL, ClusterAdmin};

const INTERVAL: Duration = Duration::from_secs(1);
/// How long the members and the CAs must be unchanged before a rotation. A removed node learns of its
/// removal only while its certificate works, and an operator's rotation must not be overtaken.
const QUIET_PERIOD: Duration = Duration::from_secs(4);
/// Maximum delay after a failed rotation, each of which adds a CA that the members trust.
const BACKOFF_MAX: Duration = Duration::from_secs(86_400);
/// How long a command waits for the rotation.
const WAIT_TIMEOUT: Duration = Duration::from_secs(20);
/// Number of the newest audit entries among which a rotation's are sought.
const AUDITS_MAX: usize = 16;

impl ClusterAdmin {
    /// Rotates an exposed CA while this node leads. Never returns.
    pub(in crate::node) async fn finish_removals(self: Arc<Self>) {
        let mut backoff = Backoff::new(INTERVAL, BACKOFF_MAX);
        let (mut seen, mut due_at) = (None, Instant::now());
        loop {
            sleep(INTERVAL).await;
            if !self.raft.leadership().is_leader() || !self.raft.is_authority_exposed() {
                backoff.reset();
                seen = None;
                continue;
            }
            let current = Some(self.trust_state());
            if seen != current {
                (seen, due_at) = (current, Instant::now() + QUIET_PERIOD);
            }
            if Instant::now() < due_at || self.check_rotation().await.is_err() {
                continue;
            }
            let author = format!("node {}", self.raft.identity().node_id);
            if let Err(error) = self.rotate_authority(None, &author).await {
                tracing::warn!(%error, "cannot rotate the CA after a removal");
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
        while self.raft.is_authority_exposed() || self.is_rotation_unfinished() {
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
            Some((member, _)) => Err(format!("node {} does not respond", member.node_id)),
            None => Ok(()),
        }
    }

    /// Until its last audit entry, a rotation would cancel an invitation that follows the command.
    fn is_rotation_unfinished(&self) -> bool {
        let audits = read(&*self.raft, |state| LedgerView::new(state).audits(None, AUDITS_MAX));
        let newest = audits.into_iter().flatten().find_map(|audit| match audit.change {
            Change::TrustChanged(change) => Some(change.kind()),
            _ => None,
        });
        newest == Some(Kind::RotationStarted)
    }

    /// Returns a value that changes with the trusted members and with the CAs.
    fn trust_state(&self) -> (Vec<u64>, Option<String>) {
        (self.raft.trusted_members(), self.raft.trusted_authorities())
    }
}
