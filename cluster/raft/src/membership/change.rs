//! Validates and executes membership changes.

mod checks;

mod transfer;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;

use openraft::ChangeMembers;
use openraft::raft::Precondition;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use raftpool_ledger::COMMAND_FORMAT;
use raftpool_store::{PoolNode, StoredMembership};
use tokio::time::Instant;

use self::checks::{
    check_caught_up, check_majority, check_may_vote, check_not_two_voters, has_own_log,
};
use crate::membership::{Change, Member};
use crate::monitor::every;
use crate::network::outdated::outdated_reason;
use crate::network::{PeerAddress, PeerClient, peer};
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, HOPS_MAX, Route, rejected};

/// Timeout for a whole change, including retries.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// Timeout for the admission request to a node that is being added.
const ADMIT_TIMEOUT: Duration = Duration::from_secs(3);
/// Interval between the checks for an unfinished change.
const RESUME_INTERVAL: Duration = Duration::from_secs(1);

type Result = std::result::Result<(), ChangeError>;

/// Finishes each change of the voters that was interrupted between its two entries, until the node is
/// dropped. Until then, the cluster needs a majority of both the old and the new voters.
///
/// Any change begins with that step, so every voter requests an empty one. A leader that is still
/// making the change, or that has no such task, therefore does the right thing too.
pub(crate) async fn resume_changes(node: Weak<RaftNode>) {
    let mut interval = every(RESUME_INTERVAL);
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        let stored = node.stored_membership();
        let is_voter = stored.voter_ids().any(|id| id == node.config.identity.node_id);
        if is_voter
            && stored.get_joint_config().len() > 1
            && let Err(error) = node.promote(&[], false).await
        {
            tracing::debug!(%error, "cannot finish the change of voters yet");
        }
    }
}

impl RaftNode {
    /// Executes a change locally if this node is the leader, or else forwards it to the leader.
    pub(crate) async fn change(&self, change: Change) -> Result {
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        let route = Route::begin(self.config.identity.node_id);
        self.retry_until_accepted(deadline, || self.change_for_peer(change.clone(), route)).await
    }

    /// Handles a change that the peer `caller` has sent.
    pub(crate) async fn change_from_peer(
        &self,
        change: Change,
        route: Route,
        caller: u64,
    ) -> Result {
        let sender = self.mining_sender(route, caller);
        let _turn = sender.map(|node_id| self.admit_change(&change, node_id)).transpose()?;
        self.change_for_peer(change, route).await
    }

    /// Like `change`, but without retries.
    pub(crate) async fn change_for_peer(&self, change: Change, route: Route) -> Result {
        if let Some(reason) = self.stop_reason() {
            return rejected(format!("the node has stopped: {reason}"));
        }
        if self.is_leader() {
            // Boxed to keep the futures of callers within the compiler's depth limit.
            let changing = Box::pin(self.change_here(change));
            let changed = tokio::time::timeout(CHANGE_TIMEOUT, changing).await;
            let timed_out = || ChangeError::Unknown("not committed in time".to_owned());
            return changed.unwrap_or_else(|_| Err(timed_out()));
        }
        match self.remote_leader() {
            Some((leader, address)) if route.hops < HOPS_MAX => {
                self.forward_change(&change, (leader, &address), route.next()).await
            }
            Some((leader, _)) => {
                Err(ChangeError::NotLeader(format!("node {leader} is the leader")))
            }
            None => Err(ChangeError::NotLeader("no leader is known".to_owned())),
        }
    }

    /// Forwards a change to a node that is the leader or knows the leader.
    pub(crate) async fn forward_change(
        &self,
        change: &Change,
        leader: (u64, &str),
        route: Route,
    ) -> Result {
        use peer::change_members_response::Result as Changed;
        let message = peer::ChangeMembersRequest {
            change: Some(change.clone()),
            hops: route.hops,
            origin: route.origin,
        };
        let call = self.forward(leader, CHANGE_TIMEOUT, message, PeerClient::change_members);
        match call.await?.result {
            Some(Changed::Done(_)) => Ok(()),
            Some(Changed::NotLeader(reason)) => Err(ChangeError::NotLeader(reason)),
            Some(Changed::Refused(reason)) => Err(ChangeError::Rejected(reason)),
            Some(Changed::Unknown(reason)) => Err(ChangeError::Unknown(reason)),
            None => Err(ChangeError::Unknown("the response has no result".to_owned())),
        }
    }

    async fn change_here(&self, change: Change) -> Result {
        let _changing = self.changing.lock().await;
        self.confirm_members().await?;
        self.finish_joint().await?;
        match change {
            Change::AddLearner(add) => self.add_here(add).await,
            Change::Promote(promote) => {
                self.promote_here(&promote.node_ids, promote.is_forced).await
            }
            Change::Remove(remove) => self.remove_here(remove.node_id, remove.is_forced).await,
            Change::Transfer(transfer) => self.transfer_here(transfer.node_id).await,
            Change::Swap(swap) => self.swap_here(swap.old_node_id, swap.new_node_id).await,
            Change::Finalize(finalize) => self.finalize_here(finalize).await,
            Change::Move(moved) => self.move_here(moved.node_id, moved.address).await,
            Change::Revoke(revoke) => self.revoke_here(revoke.node_id).await,
            Change::Restrict(restrict) => self.restrict_here(restrict.node_id).await,
        }
    }

    /// Confirms that this node is the leader and that its membership is committed.
    ///
    /// Otherwise, a partitioned leader could treat a change as complete that it only started and
    /// that the next leader discards. Afterwards all committed entries are applied, so the
    /// finalized version is current too.
    async fn confirm_members(&self) -> Result {
        let confirmed = self.read_index_here().await?;
        let index = confirmed.max(self.members_index());
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        if self.wait_applied(index, deadline).await {
            Ok(())
        } else {
            Err(ChangeError::NotLeader(format!(
                "the previous change is not committed: entry {index} is not applied yet"
            )))
        }
    }

    /// Completes a change of the voters that was interrupted. Only a removal or a swap takes a vote
    /// away, so a node that loses its vote leaves the cluster.
    async fn finish_joint(&self) -> Result {
        let stored = self.stored_membership();
        let configs = stored.membership().get_joint_config();
        match configs.last() {
            Some(last) if configs.len() > 1 => {
                tracing::info!(voters = ?last, "finishing an interrupted change of voters");
                let change = ChangeMembers::ReplaceAllVoters(last.clone());
                self.write_membership(&stored, change, false).await
            }
            _ => Ok(()),
        }
    }

    async fn add_here(&self, add: peer::AddLearner) -> Result {
        let peer::AddLearner { node_id, address, is_invited, replaces_node_id, is_mining_only } =
            add;
        if let Err(error) = address.parse::<PeerAddress>() {
            return rejected(error.to_string());
        }
        if self.channels.is_none() {
            return rejected(
                "this node is standalone: add a [cluster] section to its configuration and restart \
                 it first",
            );
        }
        let stored = self.stored_membership();
        let members = self.members_here();
        if let Some(known) = members.iter().find(|member| member.node_id == node_id) {
            // A node that was restricted after it joined must not redeem its invitation again.
            if is_invited && known.is_mining_only != is_mining_only {
                return rejected(format!("node {node_id} is already a member, in another role"));
            }
            return if is_invited && known.address == address {
                Ok(())
            } else {
                self.add_existing(known, &address).await
            };
        }
        if let Some(other) = members.iter().find(|it| it.holds_address(&address, replaces_node_id))
        {
            let other = other.node_id;
            return rejected(format!("node {other} already uses address {address}"));
        }
        let ids_up_to = self.ids_up_to();
        if node_id <= ids_up_to {
            return rejected(format!(
                "node IDs are never reused, and the cluster has seen IDs up to {ids_up_to}: use {} \
                 or higher",
                ids_up_to + 1
            ));
        }
        if !is_invited {
            let status = self.new_member_status((node_id, &address)).await?;
            if has_own_log(node_id, &status) {
                return rejected(format!(
                    "node {node_id} already has its own log: start it with an empty data directory"
                ));
            }
            self.request_admission((node_id, &address)).await?;
        }
        let node = PoolNode { peer_address: address, is_mining_only, ..PoolNode::default() };
        let change = ChangeMembers::AddNodes(BTreeMap::from([(node_id, node)]));
        self.write_membership(&stored, change, true).await
    }

    /// Handles adding a node that is already a member. The leader that added it may have failed
    /// before admitting it.
    async fn add_existing(&self, known: &Member, address: &str) -> Result {
        let node_id = known.node_id;
        if known.address != address {
            let known = &known.address;
            return rejected(format!("node {node_id} is already a member, at {known}"));
        }
        let status = self.new_member_status((node_id, address)).await?;
        match (status.is_initialized, known.is_voter, known.matched_index) {
            (true, _, _) => Ok(()),
            // The node has never been a voter and is not known to have stored anything.
            (false, false, None) => self.request_admission((node_id, address)).await,
            (false, _, _) => rejected(format!(
                "node {node_id} is a member that has lost its data, including its vote and log: \
                 remove node {node_id} and add the machine with a new ID"
            )),
        }
    }

    async fn promote_here(&self, node_ids: &[u64], is_forced: bool) -> Result {
        let stored = self.stored_membership();
        let members = self.members_here();
        let mut voters = voters(&members);
        let mut new = BTreeSet::new();
        for node_id in node_ids {
            let Some(member) = members.iter().find(|member| member.node_id == *node_id) else {
                return rejected(format!("node {node_id} is not a member: add it first"));
            };
            if voters.contains(node_id) {
                continue;
            }
            check_may_vote(member)?;
            check_caught_up(member)?;
            new.insert(*node_id);
        }
        if new.is_empty() {
            return Ok(());
        }
        voters.extend(&new);
        check_not_two_voters(&voters, is_forced)?;
        check_majority(&members, &voters)?;
        self.check_links(&voters, &new).await?;
        self.write_membership(&stored, ChangeMembers::AddVoterIds(new), true).await
    }

    async fn remove_here(&self, node_id: u64, is_forced: bool) -> Result {
        let members = self.members_here();
        let Some(member) = members.iter().find(|member| member.node_id == node_id) else {
            return Ok(());
        };
        let ids = BTreeSet::from([node_id]);
        let change = if member.is_voter {
            let mut voters = voters(&members);
            voters.remove(&node_id);
            if voters.is_empty() {
                return rejected(format!("node {node_id} is the only voter"));
            }
            check_not_two_voters(&voters, is_forced)?;
            check_majority(&members, &voters)?;
            ChangeMembers::RemoveVoters(ids)
        } else {
            ChangeMembers::RemoveNodes(ids)
        };
        self.hand_over_before_leaving(node_id).await?;
        self.preserve_max_id(node_id).await?;
        let stored = self.stored_membership();
        let change = self.with_exposure(&stored, node_id, change);
        self.write_membership(&stored, change, false).await
    }

    /// Replaces the voter `old` with `new`, which must have caught up.
    async fn swap_here(&self, old: u64, new: u64) -> Result {
        let members = self.members_here();
        let find = |node_id| members.iter().find(|member| member.node_id == node_id);
        let Some(replacement) = find(new) else {
            return rejected(format!("node {new} is not a member: add it first"));
        };
        let Some(leaving) = find(old) else {
            return if replacement.is_voter {
                Ok(())
            } else {
                rejected(format!("node {old} is not a member"))
            };
        };
        if !leaving.is_voter {
            return rejected(format!("node {old} is not a voter: remove it instead"));
        }
        check_may_vote(replacement)?;
        check_caught_up(replacement)?;
        let mut voters = voters(&members);
        voters.remove(&old);
        voters.insert(new);
        check_majority(&members, &voters)?;
        self.check_links(&voters, &BTreeSet::from([new])).await?;
        self.hand_over_before_leaving(old).await?;
        self.preserve_max_id(old).await?;
        let stored = self.stored_membership();
        let change = self.with_exposure(&stored, old, ChangeMembers::ReplaceAllVoters(voters));
        self.write_membership(&stored, change, false).await
    }

    /// Ensures that the highest node ID ever used is still recorded after `leaving` is removed.
    async fn preserve_max_id(&self, leaving: u64) -> Result {
        let stored = self.stored_membership();
        let all = ids_up_to(stored.membership().nodes());
        let staying = stored.membership().nodes();
        let kept = ids_up_to(staying.filter(|(node_id, _)| **node_id != leaving));
        let own_id = self.config.identity.node_id;
        let Some(own) = stored.membership().get_node(&own_id) else {
            return rejected("the leader is not a member");
        };
        if kept >= all {
            return Ok(());
        }
        let node = PoolNode { ids_up_to: all, ..own.clone() };
        let change = ChangeMembers::SetNodes(BTreeMap::from([(own_id, node)]));
        self.write_membership(&stored, change, true).await
    }

    pub(crate) fn stored_membership(&self) -> StoredMembership {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.as_ref().clone()
    }

    /// Writes a change, unless the membership is no longer `seen`, on which the change was based.
    pub(crate) async fn write_membership(
        &self,
        seen: &StoredMembership,
        change: ChangeMembers<u64, PoolNode>,
        retain: bool,
    ) -> Result {
        let unchanged =
            Precondition::LastMembershipLogId { last_membership_log_id: *seen.log_id() };
        let written = self.raft.change_membership_if(change, retain, [unchanged]).await;
        written.map(drop).map_err(ChangeError::from_write)
    }

    /// Fetches the status of a node that is being added, and checks that it is compatible.
    async fn new_member_status(
        &self,
        peer: (u64, &str),
    ) -> std::result::Result<peer::StatusResponse, ChangeError> {
        let status = self.query_status(peer).await;
        let status = status.or_else(|error| rejected(error.to_string()))?;
        if status.command_format != COMMAND_FORMAT {
            return rejected(format!(
                "node {} uses command format {}, but the cluster uses {COMMAND_FORMAT}: run \
                 compatible versions",
                peer.0, status.command_format
            ));
        }
        outdated_reason(peer.0, status.command_version, self.config.peer_version_min)
            .map_or(Ok(()), rejected)?;
        self.check_joining_version(&status)?;
        Ok(status)
    }

    async fn request_admission(&self, peer: (u64, &str)) -> Result {
        let call = self.forward(peer, ADMIT_TIMEOUT, peer::AdmitRequest {}, PeerClient::admit);
        call.await.map(drop).or_else(|error| rejected(error.to_string()))
    }

    /// Returns why the leader would not make the caught-up learners `new` voters, in place of the
    /// voter `old` if there is one. It works on any member, and changes nothing.
    pub async fn promotion_blocker(&self, new: &[u64], old: Option<u64>) -> Option<String> {
        let members = self.members().await;
        let new: BTreeSet<u64> = new.iter().copied().collect();
        let mut voters = &voters(&members) | &new;
        voters.retain(|node_id| Some(*node_id) != old);
        if let Err(error) = check_majority(&members, &voters) {
            return Some(error.into_reason());
        }
        self.query_links(members, &voters, &new).await.err()
    }

    /// Returns the highest node ID that the cluster has ever used, as far as this node knows.
    pub fn ids_up_to(&self) -> u64 {
        ids_up_to(self.stored_membership().membership().nodes())
    }
}

/// Returns the highest node ID ever used, according to these members' records.
pub(crate) fn ids_up_to<'a>(nodes: impl Iterator<Item = (&'a u64, &'a PoolNode)>) -> u64 {
    nodes.map(|(node_id, node)| node.ids_up_to.max(*node_id)).max().unwrap_or(0)
}

fn voters(members: &[Member]) -> BTreeSet<u64> {
    let voters = members.iter().filter(|member| member.is_voter);
    voters.map(|member| member.node_id).collect()
}
