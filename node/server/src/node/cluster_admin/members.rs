//! Changes the members and their roles.
//!
//! A change whose state seems to hold is requested anyway, because only the leader can confirm that,
//! and it may have to finish an interrupted one.

use raftpool_api::MemberChangeStatus;
use raftpool_raft::ChangeError;
use tokio::time::Instant;

use super::join::{is_voter, rejected};
use super::{CATCH_UP_POLL_INTERVAL, CATCH_UP_TIMEOUT, ClusterAdmin};

impl ClusterAdmin {
    pub(super) async fn init(&self) -> Result<MemberChangeStatus, ChangeError> {
        let is_new = !self.raft.status().joined;
        if is_new && let Err(blocker) = crate::new_pool::check(&self.config).await {
            return Err(rejected(format!("{blocker}; {}", blocker.advice())));
        }
        self.raft.bootstrap_cluster().await?;
        let text = format!("node {} is a member of a cluster", self.raft.identity().node_id);
        Ok(MemberChangeStatus::finished(is_new, text))
    }

    pub(super) async fn add(
        &self,
        node_id: u64,
        address: &str,
    ) -> Result<MemberChangeStatus, ChangeError> {
        let was_member = self.is_member(node_id).await;
        self.raft.add_learner(node_id, address).await?;
        let role = if was_member { "a member" } else { "a learner (non-voting member)" };
        Ok(MemberChangeStatus::finished(!was_member, format!("node {node_id} is {role}")))
    }

    pub(super) async fn promote(
        &self,
        node_ids: &[u64],
        is_forced: bool,
    ) -> Result<MemberChangeStatus, ChangeError> {
        let members = self.raft.members().await;
        let is_changed = node_ids.iter().any(|id| !is_voter(&members, *id));
        if is_changed {
            self.wait_for_catch_up(node_ids).await;
        }
        self.raft.promote(node_ids, is_forced).await?;
        let ids: Vec<_> = node_ids.iter().map(ToString::to_string).collect();
        let text = match ids.as_slice() {
            [id] => format!("node {id} is a voter"),
            _ => format!("nodes {} are voters", ids.join(", ")),
        };
        Ok(MemberChangeStatus::finished(is_changed, text))
    }

    pub(super) async fn transfer(&self, node_id: u64) -> Result<MemberChangeStatus, ChangeError> {
        let was_leader =
            self.raft.members().await.iter().any(|it| it.node_id == node_id && it.is_leader);
        self.raft.transfer(node_id).await?;
        Ok(MemberChangeStatus::finished(!was_leader, format!("node {node_id} is the leader")))
    }

    pub(super) async fn remove(
        &self,
        node_id: u64,
        is_forced: bool,
    ) -> Result<MemberChangeStatus, ChangeError> {
        let was_member = self.is_member(node_id).await;
        if !was_member {
            self.check_former_member(node_id).await?;
        }
        self.raft.remove(node_id, is_forced).await?;
        let outcome = if was_member { "was removed" } else { "is not a member" };
        let text = format!("node {node_id} {outcome}");
        Ok(MemberChangeStatus::finished(was_member, self.after_removal(node_id, text).await))
    }

    async fn is_member(&self, node_id: u64) -> bool {
        self.raft.members().await.iter().any(|member| member.node_id == node_id)
    }

    /// Rejects a mistyped ID, which would look like a node that has already left.
    async fn check_former_member(&self, node_id: u64) -> Result<(), ChangeError> {
        self.require_quorum().await?;
        if (1..=self.raft.ids_up_to()).contains(&node_id) {
            return Ok(());
        }
        Err(rejected(format!("the cluster has never had a node {node_id}")))
    }

    /// Gives newly added nodes time to respond and catch up, so that a promotion can directly
    /// follow the addition. Does not decide whether they are promoted.
    async fn wait_for_catch_up(&self, node_ids: &[u64]) {
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        while Instant::now() < deadline {
            let members = self.raft.members().await;
            let mut candidates = members.iter().filter(|member| node_ids.contains(&member.node_id));
            if candidates.all(|member| member.has_caught_up() && member.is_responsive()) {
                return;
            }
            tokio::time::sleep(CATCH_UP_POLL_INTERVAL).await;
        }
    }

    /// Adds the new node, and swaps the two once it has caught up.
    pub(super) async fn replace(
        &self,
        old: u64,
        new: u64,
        address: &str,
    ) -> Result<MemberChangeStatus, ChangeError> {
        let members = self.raft.members().await;
        let find = |node_id| members.iter().find(|member| member.node_id == node_id);
        let was_member = find(old).is_some();
        if !was_member {
            self.check_former_member(old).await?;
        }
        match find(new) {
            None => {
                self.raft.add_learner(new, address).await?;
                let text = format!("node {new} was added and is catching up");
                return Ok(MemberChangeStatus::InProgress(text));
            }
            Some(member) if was_member && !(member.has_caught_up() && member.is_responsive()) => {
                let lag = member.lag.map_or("an unknown number of".into(), |lag| lag.to_string());
                let text = format!("node {new} is {lag} entries behind");
                return Ok(MemberChangeStatus::InProgress(text));
            }
            Some(_) => {}
        }
        self.raft.swap(old, new).await?;
        let text = format!("node {new} has replaced node {old}");
        Ok(MemberChangeStatus::finished(was_member, self.after_removal(old, text).await))
    }
}
