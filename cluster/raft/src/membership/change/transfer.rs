//! Leadership transfer.

use std::time::Duration;

use tokio::time::Instant;

use super::checks::check_may_vote;
use super::{Result, rejected};
use crate::node::RaftNode;
use crate::requests::leader::ChangeError;

/// Time allowed for the new leader to take over, in addition to an ordinary election.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);
/// Time allowed for a target to catch up, or to report that its fault has ended.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
const CATCH_UP_POLL_INTERVAL: Duration = Duration::from_millis(20);

impl RaftNode {
    /// Transfers leadership to the most suitable voter, if this node is the leader.
    ///
    /// Returns `false` if there is no such voter or the transfer fails. The other nodes then elect
    /// a leader after their usual timeout.
    pub async fn hand_over(&self) -> bool {
        if !self.is_leader() {
            return true;
        }
        match self.successor() {
            Some(successor) => {
                self.transfer_here(successor).await.is_ok() || self.remote_leader().is_some()
            }
            None => false,
        }
    }

    /// If this node is the one leaving, transfers leadership and returns a retryable error, so that
    /// the new leader completes the change.
    pub(super) async fn hand_over_before_leaving(&self, leaving: u64) -> Result {
        if leaving != self.config.identity.node_id {
            return Ok(());
        }
        let Some(successor) = self.successor() else {
            return rejected("no other voter can take over");
        };
        self.transfer_here(successor).await?;
        let reason = format!("leadership was transferred to node {successor}");
        Err(ChangeError::NotLeader(reason))
    }

    /// Transfers leadership to the voter `to`.
    pub(super) async fn transfer_here(&self, to: u64) -> Result {
        let own_id = self.config.identity.node_id;
        if to == own_id && self.is_leader() {
            return Ok(());
        }
        self.wait_for_successor(to).await?;
        let term = self.leadership.borrow().term;
        let triggered = self.raft.trigger().transfer_leader(to).await;
        triggered.map_err(|fatal| ChangeError::Unknown(fatal.to_string()))?;
        let mut leadership = self.leadership.clone();
        let taken = leadership.wait_for(|known| known.term > term && known.leader_id.is_some());
        // If the target's election fails, the election timers decide.
        let timeout = TRANSFER_TIMEOUT + self.timeouts().leader_loss;
        match tokio::time::timeout(timeout, taken).await {
            Ok(Ok(known)) if known.leader_id == Some(to) => Ok(()),
            // The caller repeats the request with the new leader.
            Ok(Ok(_)) => {
                Err(ChangeError::NotLeader(format!("another node was elected before node {to}")))
            }
            _ => Err(ChangeError::Unknown(format!(
                "leadership transfer to node {to} was requested but has not completed"
            ))),
        }
    }

    /// Waits until `to` has nearly caught up. Once a transfer starts, the cluster has no leader
    /// until the target has the whole log.
    async fn wait_for_successor(&self, to: u64) -> Result {
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        loop {
            let members = self.members_here();
            let Some(member) = members.iter().find(|member| member.node_id == to) else {
                return rejected(format!("node {to} is not a member"));
            };
            check_may_vote(member)?;
            if !member.is_voter {
                return rejected(format!("node {to} is not a voter: promote it first"));
            }
            if !member.is_responsive() {
                return rejected(format!("node {to} is not responding"));
            }
            let blocker = if !member.can_take_over() {
                let lag = member.lag.map_or("an unknown number of".to_owned(), |it| it.to_string());
                format!(
                    "node {to} is {lag} entries behind, and the cluster would have no leader until \
                     it catches up: wait and try again"
                )
            } else if self.peers.report_of(to).is_some_and(|report| report.is_faulty())
                && !self.peers.decision().report.is_faulty()
            {
                format!("node {to} cannot lead: check its disk and its links to the other voters")
            } else {
                return Ok(());
            };
            if Instant::now() >= deadline {
                return rejected(blocker);
            }
            tokio::time::sleep(CATCH_UP_POLL_INTERVAL).await;
        }
    }

    /// Returns the fittest and then most up-to-date responsive voter, excluding this node and those
    /// that store no entries.
    fn successor(&self) -> Option<u64> {
        let own_id = self.config.identity.node_id;
        self.members_here()
            .into_iter()
            .filter(|member| member.is_voter && member.node_id != own_id && member.is_responsive())
            .filter(|member| !member.is_stalled)
            .max_by_key(|member| {
                let report = self.peers.report_of(member.node_id).unwrap_or_default();
                let is_ready = member.can_take_over() && !report.is_faulty();
                (is_ready, !report.is_draining, !report.has_resigned, member.matched_index)
            })
            .map(|member| member.node_id)
    }
}
