//! Creates and cancels invitations for nodes.

use raftpool_api::MemberChangeStatus;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CancelNodeInvitation, InviteNode};
use raftpool_ledger::node_invitations::invitation_id;
use raftpool_ledger::view::NodeInvitation;
use raftpool_raft::ChangeError;

use super::ClusterAdmin;
use super::join::{is_voter, rejected};
use crate::system::now_ms;

impl ClusterAdmin {
    pub(super) async fn invite(
        &self,
        invite: InviteNode,
        author: String,
    ) -> Result<MemberChangeStatus, ChangeError> {
        self.require_quorum().await?;
        let replaced = invite.replaces_node_id;
        if replaced != 0 && !is_voter(&self.raft.members().await, replaced) {
            return Err(rejected(format!(
                "node {replaced} is not a voter: omit `--replace`; a new node replaces a stopped \
                 learner at its address by itself"
            )));
        }
        // Retrying cannot help while the command version is not finalized.
        self.commit(author, Body::InviteNode(invite), ChangeError::Rejected).await?;
        Ok(MemberChangeStatus::Done("the invitation is recorded".into()))
    }

    pub(super) async fn cancel(
        &self,
        id: &str,
        reason: String,
        author: String,
    ) -> Result<MemberChangeStatus, ChangeError> {
        self.require_quorum().await?;
        let find_unused = || {
            let found = self.invitations()?.into_iter().find(|it| invitation_id(&it.hash) == id);
            let unknown = || rejected("unknown invitation: see `raftpool cluster invitation list`");
            let invitation = found.ok_or_else(unknown)?;
            match invitation.node_id {
                0 => Ok(invitation),
                node_id => Err(rejected(format!(
                    "node {node_id} has already used invitation {id}: to undo that, run `raftpool \
                     cluster remove {node_id}`"
                ))),
            }
        };
        let (invitation, text) = (find_unused()?, format!("invitation {id} is cancelled"));
        if invitation.is_cancelled {
            return Ok(MemberChangeStatus::Unchanged(text));
        }
        let cancel = CancelNodeInvitation { hash: invitation.hash, reason };
        self.commit(author, Body::CancelNodeInvitation(cancel), ChangeError::Rejected).await?;
        // A node may have been faster.
        find_unused()?;
        Ok(MemberChangeStatus::Done(text))
    }

    /// Returns the invitations that can still add a member.
    pub(super) fn open_invitations(&self) -> Result<Vec<NodeInvitation>, ChangeError> {
        let mut invitations = self.invitations()?;
        invitations.retain(|invitation| {
            let has_added = (1..=self.raft.ids_up_to()).contains(&invitation.node_id);
            !has_added && !invitation.is_cancelled && invitation.expires_at_ms > now_ms()
        });
        Ok(invitations)
    }

    pub(super) async fn cancel_all(&self, author: &str) -> Result<(), ChangeError> {
        self.require_quorum().await?;
        for invitation in self.open_invitations()? {
            let cancel =
                CancelNodeInvitation { hash: invitation.hash, reason: "CA rotation".into() };
            let body = Body::CancelNodeInvitation(cancel);
            self.commit(author.to_owned(), body, ChangeError::NotLeader).await?;
        }
        Ok(())
    }
}
