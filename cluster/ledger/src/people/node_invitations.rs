//! Single-use invitations with which new nodes join the cluster.
//!
//! The ledger stores only the hash of an invitation's secret. A redeemed invitation stays on record,
//! so that any leader can finish adding its node.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{CancelNodeInvitation, InviteNode, RedeemNodeInvitation};
use raftpool_proto::ledger::audit::Change;
use raftpool_proto::ledger::{NodeInvitation, NodeInvitationAudit, NodeInvitations};

use crate::accounting::audits::audit;
use crate::accounting::check::{check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// Maximum lifetime of an invitation.
pub const NODE_INVITATION_MS_MAX: u64 = DAY_MS;
/// Maximum number of recorded invitations. The oldest expired one makes room for a new one.
pub const NODE_INVITATIONS_MAX: usize = 32;
const ADDRESS_BYTES_MAX: usize = 300;
const UNKNOWN: &str = "not known to this cluster";

pub(crate) fn invite(draft: &mut Draft<'_>, command: &InviteNode) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    check_hash("hash", &command.hash)?;
    if !(1..=NODE_INVITATION_MS_MAX).contains(&command.lifetime_ms) {
        return Err(invalid("lifetime_ms", "must be positive and at most 24 hours").into());
    }
    if command.is_mining_only && command.replaces_node_id != 0 {
        return Err(invalid("invitation", "a mining-only node cannot replace a voter").into());
    }
    let mut invitations = draft.view().node_invitations()?;
    if invitations.iter().any(|known| known.hash == command.hash) {
        return Ok(Outcome::Done);
    }
    if invitations.len() >= NODE_INVITATIONS_MAX {
        let expired = invitations.iter().position(|known| known.expires_at_ms <= draft.time_ms);
        let full = || invalid("invitation", "too many recent invitations; wait until one expires");
        invitations.remove(expired.ok_or_else(full)?);
    }
    let invitation = NodeInvitation {
        hash: command.hash.clone(),
        created_at_ms: draft.time_ms,
        expires_at_ms: draft.time_ms.saturating_add(command.lifetime_ms),
        replaces_node_id: command.replaces_node_id,
        is_mining_only: command.is_mining_only,
        ..NodeInvitation::default()
    };
    audit(draft, &command.reason, audit_of(&invitation))?;
    invitations.push(invitation);
    draft.put(key::node_invitations(), &NodeInvitations { invitations });
    Ok(Outcome::Done)
}

pub(crate) fn redeem(
    draft: &mut Draft<'_>,
    command: &RedeemNodeInvitation,
) -> Result<Outcome, CommandError> {
    check_hash("claim", &command.claim)?;
    if !(1..=ADDRESS_BYTES_MAX).contains(&command.address.len()) {
        return Err(invalid("address", "must be 1 to 300 bytes long").into());
    }
    let mut invitations = draft.view().node_invitations()?;
    let position = find_redeemable(&invitations, &command.hash, &command.claim, draft.time_ms)?;
    let assigned_max = invitations.iter().map(|known| known.node_id).max().unwrap_or(0);
    let invitation = &mut invitations[position];
    if invitation.node_id != 0 {
        return Ok(Outcome::Done);
    }
    invitation.node_id = assigned_max.max(command.node_ids_up_to).saturating_add(1);
    invitation.claim.clone_from(&command.claim);
    invitation.address.clone_from(&command.address);
    audit(draft, "redeemed an invitation", audit_of(invitation))?;
    draft.put(key::node_invitations(), &NodeInvitations { invitations });
    Ok(Outcome::Done)
}

pub(crate) fn cancel(
    draft: &mut Draft<'_>,
    command: &CancelNodeInvitation,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut invitations = draft.view().node_invitations()?;
    let invitation = invitations.iter_mut().find(|known| known.hash == command.hash);
    let invitation = invitation.ok_or_else(|| invalid("invitation", UNKNOWN))?;
    if invitation.is_cancelled {
        return Ok(Outcome::Done);
    }
    invitation.is_cancelled = true;
    // An expired invitation makes room for a new one.
    invitation.expires_at_ms = invitation.expires_at_ms.min(draft.time_ms);
    audit(draft, &command.reason, audit_of(invitation))?;
    draft.put(key::node_invitations(), &NodeInvitations { invitations });
    Ok(Outcome::Done)
}

/// Returns the ID under which operators see the invitation with this hash.
pub fn invitation_id(hash: &[u8]) -> String {
    hex::encode(hash).chars().take(8).collect()
}

/// Returns the position of the invitation with this hash. Until it expires, a redeemed invitation
/// can be redeemed again with the same claim, because the first response may have been lost.
///
/// # Errors
///
/// Fails if the invitation is unknown, was redeemed with another claim, was cancelled or has
/// expired.
pub fn find_redeemable(
    invitations: &[NodeInvitation],
    hash: &[u8],
    claim: &[u8],
    now_ms: u64,
) -> Result<usize, Rejection> {
    let reject = |problem: String| Err(invalid("invitation", problem));
    let Some(position) = invitations.iter().position(|known| known.hash == hash) else {
        return reject(UNKNOWN.into());
    };
    let invitation = &invitations[position];
    if invitation.node_id != 0 && invitation.claim != claim {
        return reject(format!("already used by node {}", invitation.node_id));
    }
    if invitation.is_cancelled {
        return reject("cancelled".into());
    }
    if now_ms < invitation.expires_at_ms { Ok(position) } else { reject("expired".into()) }
}

/// Drops all invitations after a restore, which could otherwise make a used one valid again.
pub(crate) fn drop_all(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    if draft.get(&key::node_invitations())?.is_some() {
        draft.delete(key::node_invitations());
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the recorded invitations for nodes, oldest first.
    pub fn node_invitations(&self) -> ViewResult<Vec<NodeInvitation>> {
        Ok(self.load(key::node_invitations())?.unwrap_or_default().invitations)
    }
}

fn audit_of(invitation: &NodeInvitation) -> Change {
    Change::NodeInvitation(NodeInvitationAudit {
        id: invitation_id(&invitation.hash),
        replaces_node_id: invitation.replaces_node_id,
        node_id: invitation.node_id,
        address: invitation.address.clone(),
        is_cancelled: invitation.is_cancelled,
        is_mining_only: invitation.is_mining_only,
    })
}
