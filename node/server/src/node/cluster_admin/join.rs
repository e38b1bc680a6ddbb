//! Adds nodes that hold an invitation.
//!
//! The node that created an invitation redeems it and adds the new node as a learner. From there,
//! whichever node leads admits and promotes the new node, based only on the ledger and the
//! membership.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use raftpool_api::MemberChangeStatus;
use raftpool_ledger::cluster::{ProposeError, read};
use raftpool_ledger::command::RedeemNodeInvitation;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::node_invitations::find_redeemable;
use raftpool_ledger::view::{LedgerView, NodeInvitation};
use raftpool_ledger::{COMMAND_VERSION_MIN, Cluster, Outcome, compose};
use raftpool_raft::certificates::AUTHORITY_KEY;
use raftpool_raft::{CertificateAuthority, ChangeError, MINING_ONLY_NAME, Member, expect_greeting};

use super::ClusterAdmin;
use crate::config::SharedConfig;
use crate::invitation::{Admission, JoinError, JoinRequest, JoinResponse, hash_of};
use crate::system::now_ms;
use crate::terminal::formatting::error_chain;

/// Interval at which the leader checks on joining nodes.
const INTERVAL: Duration = Duration::from_millis(500);

/// The membership change that makes joining nodes voters.
#[derive(Debug, PartialEq, Eq)]
enum Promotion {
    Swap { old: u64, new: u64 },
    Promote(Vec<u64>),
}

impl ClusterAdmin {
    /// Handles an anonymous host's request, and returns the encoded [`JoinResponse`].
    pub(super) async fn handle_join(&self, request: &[u8]) -> Option<Vec<u8>> {
        let response: JoinResponse = self.redeem(request).await.map_err(|error| {
            tracing::info!(%error, "cannot admit a joining node");
            match error {
                ChangeError::Rejected(reason) => JoinError::Rejected(reason),
                error => JoinError::Unavailable(error.to_string()),
            }
        });
        serde_json::to_vec(&response).ok()
    }

    async fn redeem(&self, bytes: &[u8]) -> Result<Admission, ChangeError> {
        let request: JoinRequest = serde_json::from_slice(bytes)
            .map_err(|_| rejected("invalid request: run the same version on both hosts"))?;
        let (hash, claim) = (hash_of(&request.secret), *blake3::hash(bytes).as_bytes());
        let unusable = |rejection| {
            rejected(format!("{rejection}; create another with `raftpool cluster invite`"))
        };
        let find = || {
            let mut invitations = self.invitations()?;
            let position = find_redeemable(&invitations, &hash, &claim, now_ms());
            Ok::<_, ChangeError>(invitations.swap_remove(position.map_err(unusable)?))
        };
        // This check authenticates the caller, who must not cause any other work before it.
        let invitation = find()?;
        // Node IDs must enter the membership in ascending order.
        let _redeeming = self.redeeming.lock().await;
        self.raft.linearize().await.map_err(unavailable)?;
        let members = self.raft.members().await;
        self.check_candidate(&request, &invitation, &members).await?;
        let authority = self.raft.authority().map_err(rejected)?;
        let authority = authority.ok_or_else(|| rejected("the inviting node has no CA key"))?;
        let NodeInvitation { replaces_node_id, is_mining_only, .. } = invitation;
        let admission = self.shared_files(&authority, is_mining_only).map_err(|error| {
            rejected(format!("the inviting node's configuration: {}", error_chain(&error)))
        })?;

        let redeem = RedeemNodeInvitation {
            hash: hash.to_vec(),
            claim: claim.to_vec(),
            node_ids_up_to: self.raft.ids_up_to(),
            address: request.address.clone(),
        };
        let author = format!("node {}", self.raft.identity().node_id);
        self.commit(author, Body::RedeemNodeInvitation(redeem), ChangeError::NotLeader).await?;
        let node_id = find()?.node_id;
        // An interrupted join leaves a learner behind, whose address this host has shown to hold.
        for member in &members {
            if !member.is_voter && member.address == request.address && member.node_id < node_id {
                self.raft.remove(member.node_id, false).await?;
            }
        }
        self.raft.add_invited(node_id, &request.address, replaces_node_id, is_mining_only).await?;
        let names = Vec::from_iter(is_mining_only.then(|| MINING_ONLY_NAME.to_owned()));
        let certificate = authority.renew(node_id, &request.public_key, names, now_ms());
        tracing::info!(node = node_id, address = request.address, "invitation redeemed");
        let others = members.into_iter().filter(|member| {
            !member.is_mining_only
                && member.node_id != replaces_node_id
                && member.address != request.address
        });
        Ok(Admission {
            node_id,
            certificate: certificate.map_err(rejected)?,
            peers: others.map(|member| member.address).collect(),
            ..admission
        })
    }

    /// Rejects a node that could not take part, before its invitation is used.
    async fn check_candidate(
        &self,
        request: &JoinRequest,
        invitation: &NodeInvitation,
        members: &[Member],
    ) -> Result<(), ChangeError> {
        let finalized = self.raft.finalized_version().map_err(unavailable)?.version;
        let needed = finalized.max(COMMAND_VERSION_MIN);
        if request.command_version < needed {
            return Err(rejected(format!(
                "this host's release is too old for the cluster, which needs command version \
                 {needed}: install the release that the inviting node runs"
            )));
        }
        let address = &request.address;
        let mut holders = members
            .iter()
            .filter(|member| member.address == *address && member.node_id != invitation.node_id);
        let stays = |it: &&Member| it.is_voter && it.node_id != invitation.replaces_node_id;
        if let Some(Member { node_id, .. }) = holders.clone().find(stays) {
            return Err(rejected(format!(
                "node {node_id} already uses address {address}; to replace that node, stop it and \
                 create the invitation with `--replace {node_id}`"
            )));
        }
        expect_greeting(address, &request.greeting).await.map_err(|error| {
            rejected(format!(
                "the cluster cannot reach this host at {address}: {error}; check `--address` and \
                 the firewall, and add `--listen` if the port is forwarded to another"
            ))
        })?;
        // The leader needs a moment to notice that a node has stopped.
        holders.find(|member| member.is_responsive()).map_or(Ok(()), |member| {
            Err(unavailable(format!("node {} still responds at {address}", member.node_id)))
        })
    }

    /// Returns the part of an admission that is the same for every node in a role.
    fn shared_files(
        &self,
        authority: &CertificateAuthority,
        is_mining_only: bool,
    ) -> anyhow::Result<Admission> {
        let directory = self.certificates.as_ref().context("no [cluster] section")?;
        // A key that the operator keeps in `cluster.ca_directory` stays on this host.
        let shares_key = !is_mining_only && directory.join(AUTHORITY_KEY).exists();
        let pending = self.coins[1..].iter().filter(|coin| !coin.is_added());
        let pending: Vec<_> = pending.map(|coin| coin.name().to_owned()).collect();
        Ok(Admission {
            node_id: 0,
            certificate: String::new(),
            peers: Vec::new(),
            authority: self.raft.trusted_authorities().context("no [cluster] section")?,
            authority_key: shares_key.then(|| authority.key_pem().to_owned()),
            config: if is_mining_only {
                SharedConfig::for_mining_node(&self.config.file)?
            } else {
                SharedConfig::read(&self.config.file, &pending)?
            },
        })
    }

    /// Admits and promotes joining nodes while this node leads. Never returns.
    pub(in crate::node) async fn finish_joins(self: Arc<Self>) {
        loop {
            tokio::time::sleep(INTERVAL).await;
            if self.raft.leadership().is_leader()
                && let Err(error) = self.advance_joins().await
            {
                tracing::debug!(%error, "cannot promote the joining nodes yet");
            }
        }
    }

    async fn advance_joins(&self) -> Result<(), ChangeError> {
        let invitations = self.invitations()?;
        let members = self.raft.members().await;
        for (member, _) in joining(&members, &invitations) {
            if member.matched_index.is_none()
                && let Err(error) = self.raft.add_learner(member.node_id, &member.address).await
            {
                tracing::debug!(node = member.node_id, %error, "cannot admit a joining node yet");
            }
        }
        let Some(promotion) = plan(&members, &self.ready(&members, &invitations).await) else {
            return Ok(());
        };
        match &promotion {
            Promotion::Swap { old, new } => self.raft.swap(*old, *new).await?,
            Promotion::Promote(node_ids) => self.raft.promote(node_ids, false).await?,
        }
        tracing::info!(?promotion, "joining nodes are now voters");
        Ok(())
    }

    /// Describes how far this node has joined. It is done once nothing more happens by itself.
    pub(super) async fn join_status(&self) -> Result<MemberChangeStatus, ChangeError> {
        let id = self.raft.identity().node_id;
        let members = self.raft.members().await;
        let waiting = |text: String| Ok(MemberChangeStatus::InProgress(text));
        let Some(own) = members.iter().find(|member| member.node_id == id) else {
            return waiting(format!("node {id} is waiting for the leader's log"));
        };
        if own.is_voter {
            let text = format!("node {id} has joined and is a voter");
            return Ok(MemberChangeStatus::Done(self.with_rotation(text).await));
        }
        if let Some(lag) = own.lag.filter(|_| !own.has_caught_up()) {
            return waiting(format!("node {id} is {lag} entries behind"));
        }
        let report = self.reporter.report();
        if !report.serving {
            return waiting(format!("node {id} is not serving yet: {}", report.waiting_reason));
        }
        if own.is_mining_only {
            let text = format!("node {id} has joined for mining only, and serves miners");
            return Ok(MemberChangeStatus::Done(text));
        }
        let ready = self.ready(&members, &self.invitations()?).await;
        let promotion = plan(&members, &ready);
        if ready.iter().all(|it| it.node_id != id) || promotion.is_some() {
            return waiting(match self.promotion_blocker(own, promotion).await {
                Some(blocker) => format!("node {id} is waiting to be promoted, but {blocker}"),
                None => format!("node {id} is waiting for the leader to promote it"),
            });
        }
        Ok(MemberChangeStatus::Done(format!(
            "node {id} has joined and serves miners; it becomes a voter together with the next \
             node that joins, because an even number of voters tolerates no more failures"
        )))
    }

    /// Returns why this node is not ready, or why the leader withholds the next `promotion`.
    async fn promotion_blocker(
        &self,
        own: &Member,
        promotion: Option<Promotion>,
    ) -> Option<String> {
        let statuses = self.statuses().await;
        if let Some(links) = statuses.values().find_map(|it| it.missing_links(|_, _| true)) {
            return Some(links);
        }
        if let Some(blocker) = replication_blocker(own) {
            return Some(blocker.to_owned());
        }
        match promotion? {
            Promotion::Swap { old, new } => self.raft.promotion_blocker(&[new], Some(old)).await,
            Promotion::Promote(node_ids) => self.raft.promotion_blocker(&node_ids, None).await,
        }
    }

    /// Returns the invitations of the learners that can become voters. A node must also serve
    /// miners, because one with an unusable configuration exits right after it has caught up, and
    /// would take the quorum with it.
    async fn ready(
        &self,
        members: &[Member],
        invitations: &[NodeInvitation],
    ) -> Vec<NodeInvitation> {
        let mut ready = Vec::new();
        for (member, invitation) in joining(members, invitations) {
            if !member.is_mining_only
                && replication_blocker(member).is_none()
                && self.report_of(member).await.is_ok_and(|report| report.serving)
            {
                ready.push(invitation.clone());
            }
        }
        ready
    }

    pub(super) fn invitations(&self) -> Result<Vec<NodeInvitation>, ChangeError> {
        read(&*self.raft, |state| LedgerView::new(state).node_invitations()).map_err(unavailable)
    }

    pub(super) async fn commit(
        &self,
        author: String,
        body: Body,
        not_accepted: fn(String) -> ChangeError,
    ) -> Result<(), ChangeError> {
        match self.raft.propose(compose(author, now_ms(), body)).await.map(|done| done.outcome) {
            Ok(Outcome::Rejected(rejection)) => Err(rejected(rejection)),
            Ok(_) => Ok(()),
            Err(ProposeError::NotAccepted(reason)) => Err(not_accepted(reason)),
            Err(ProposeError::Unknown(reason) | ProposeError::Stopped(reason)) => {
                Err(ChangeError::Unknown(reason))
            }
        }
    }
}

/// Returns the learners that joined with an invitation.
fn joining<'a>(
    members: &'a [Member],
    invitations: &'a [NodeInvitation],
) -> Vec<(&'a Member, &'a NodeInvitation)> {
    let learners = members.iter().filter(|member| !member.is_voter);
    let invitation_of = |node_id| invitations.iter().find(|it| it.node_id == node_id);
    learners.filter_map(|member| Some((member, invitation_of(member.node_id)?))).collect()
}

/// Returns why the cluster would have to wait for a learner if it were a voter.
fn replication_blocker(learner: &Member) -> Option<&'static str> {
    if !learner.is_responsive() {
        Some("the leader receives no timely response from it: check the network between them")
    } else if learner.is_stalled {
        Some("it is not storing the leader's entries: check its disk and its link to the leader")
    } else if !learner.has_caught_up() {
        Some("it has not caught up with the leader")
    } else {
        None
    }
}

/// Chooses the next change. The number of voters never becomes even.
fn plan(members: &[Member], ready: &[NodeInvitation]) -> Option<Promotion> {
    if let Some(it) = ready.iter().find(|it| is_voter(members, it.replaces_node_id)) {
        return Some(Promotion::Swap { old: it.replaces_node_id, new: it.node_id });
    }
    let voters = members.iter().filter(|member| member.is_voter).count();
    let mut node_ids: Vec<_> = ready.iter().map(|it| it.node_id).collect();
    if (voters + node_ids.len()).is_multiple_of(2) {
        node_ids.pop();
    }
    (!node_ids.is_empty()).then_some(Promotion::Promote(node_ids))
}

pub(super) fn is_voter(members: &[Member], node_id: u64) -> bool {
    members.iter().any(|member| member.node_id == node_id && member.is_voter)
}

pub(super) fn rejected(reason: impl ToString) -> ChangeError {
    ChangeError::Rejected(reason.to_string())
}

fn unavailable(reason: impl ToString) -> ChangeError {
    ChangeError::NotLeader(reason.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voter(node_id: u64) -> Member {
        Member {
            node_id,
            address: String::new(),
            is_voter: true,
            is_mining_only: false,
            is_stalled: false,
            is_leader: false,
            matched_index: None,
            lag: None,
            since_contact_ms: None,
        }
    }

    /// `ready` holds each ready learner's ID and the ID that it replaces.
    fn plan_for(voters: u64, ready: &[(u64, u64)]) -> Option<Promotion> {
        let invitation = |&(node_id, replaces_node_id): &(u64, u64)| NodeInvitation {
            node_id,
            replaces_node_id,
            ..NodeInvitation::default()
        };
        plan(
            &Vec::from_iter((1..=voters).map(voter)),
            &Vec::from_iter(ready.iter().map(invitation)),
        )
    }

    #[test]
    fn learner_that_is_not_ready_has_a_reason() {
        let ready = Member { is_voter: false, lag: Some(0), since_contact_ms: Some(0), ..voter(2) };
        assert_eq!(replication_blocker(&ready), None);
        for (learner, reason) in [
            (Member { since_contact_ms: Some(60_000), ..ready.clone() }, "no timely response"),
            (Member { is_stalled: true, ..ready.clone() }, "not storing"),
            (Member { lag: None, ..ready }, "not caught up"),
        ] {
            assert!(replication_blocker(&learner).unwrap().contains(reason), "{learner:?}");
        }
    }

    #[test]
    fn promotion_never_leaves_an_even_number_of_voters() {
        let promote = |node_ids: &[u64]| Some(Promotion::Promote(node_ids.to_vec()));
        assert_eq!(plan_for(1, &[(2, 0)]), None);
        assert_eq!(plan_for(1, &[(2, 0), (3, 0)]), promote(&[2, 3]));
        assert_eq!(plan_for(1, &[(2, 0), (3, 0), (4, 0)]), promote(&[2, 3]));
        assert_eq!(plan_for(2, &[]), None);
        assert_eq!(plan_for(3, &[(4, 0)]), None);
        assert_eq!(plan_for(3, &[(4, 0), (5, 3)]), Some(Promotion::Swap { old: 3, new: 5 }));
        // The node that it was to replace has been removed in the meantime.
        assert_eq!(plan_for(2, &[(4, 3)]), promote(&[4]));
    }
}
