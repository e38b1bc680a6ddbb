//! Rotates the CA and revokes certificates, and records both in the audit log.

use raftpool_api::MemberChangeStatus;
use raftpool_api::node::types::PrivateKey;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::RecordTrustChange;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::record_trust_change::Kind;
use raftpool_ledger::view::{Change, LedgerView};
use raftpool_raft::{CONSENT_LIFETIME, ChangeError};

use super::ClusterAdmin;
use super::join::rejected;
use super::removal::AUDITS_MAX;

impl ClusterAdmin {
    pub(super) async fn rotate_authority(
        &self,
        key: Option<PrivateKey>,
        author: &str,
    ) -> Result<MemberChangeStatus, ChangeError> {
        self.require_quorum().await?;
        let rotation = self.raft.prepare_rotation(key.as_ref().map(|key| key.0.as_str())).await?;
        let basis = if rotation.is_by_consent() { "by consent" } else { "with the CA key" };
        let reason = format!("CA rotation {basis}");
        let (id, authority) = (self.raft.identity().node_id, rotation.fingerprint());
        // Before, so that no node joins meanwhile, and after, because until then a holder of the old
        // key can create invitations.
        self.cancel_all(author).await?;
        self.audit_certificates(author, Kind::RotationStarted, id, &authority, &reason).await?;
        let recipients = rotation.run().await?;
        let finish = async {
            self.cancel_all(author).await?;
            self.audit_certificates(author, Kind::RotationFinished, id, &authority, &reason).await
        };
        finish.await.map_err(|error| incomplete("the CA was rotated", &error))?;
        let lines = recipients.iter().map(|(id, address)| format!("\n- node {id} at {address}"));
        Ok(MemberChangeStatus::Done(format!(
            "rotated the CA: the old CA's certificates and invitations are now rejected\n\
             These nodes received the new CA; if one is not yours, remove it and rotate again:{}",
            lines.collect::<String>()
        )))
    }

    pub(super) async fn allow_rotation(
        &self,
        coordinator: u64,
        author: &str,
    ) -> Result<MemberChangeStatus, ChangeError> {
        self.require_quorum().await?;
        self.raft.check_coordinator(coordinator).map_err(rejected)?;
        let id = self.raft.identity().node_id;
        if id == coordinator {
            return Err(rejected(format!("this is node {id}: run this command on another voter")));
        }
        let allowed = format!("node {coordinator} may rotate the CA once without its key");
        self.audit_certificates(author, Kind::RotationAllowed, id, &[], &allowed).await?;
        self.raft.allow_rotation(coordinator);
        let minutes = CONSENT_LIFETIME.as_secs() / 60;
        Ok(MemberChangeStatus::Done(format!("node {id} consents for {minutes} minutes: {allowed}")))
    }

    pub(super) async fn revoke(
        &self,
        node_id: u64,
        author: &str,
    ) -> Result<MemberChangeStatus, ChangeError> {
        self.require_quorum().await?;
        let members_index = self.raft.members_index();
        self.raft.revoke(node_id).await?;
        let revoked = format!(
            "certificates of node {node_id} that are older than its current one are now rejected"
        );
        let kind = Kind::CertificatesRevoked;
        if self.is_repeated(members_index, kind, node_id).await {
            return Ok(MemberChangeStatus::Unchanged(revoked));
        }
        let audited = self.audit_certificates(author, kind, node_id, &[], "revocation").await;
        audited.map_err(|error| incomplete(&revoked, &error))?;
        Ok(MemberChangeStatus::Done(format!("{revoked}, and so are those renewed from them")))
    }

    /// Returns whether a request has left the membership at `members_index`, and the audit log already
    /// has the change. Its entry is lacking if an earlier request failed between the two steps.
    pub(super) async fn is_repeated(&self, members_index: u64, kind: Kind, node_id: u64) -> bool {
        if self.raft.linearize().await.is_err() || self.raft.members_index() != members_index {
            return false;
        }
        let audits = read(&*self.raft, |state| LedgerView::new(state).audits(None, AUDITS_MAX));
        audits.unwrap_or_default().iter().any(|audit| match &audit.change {
            Change::TrustChanged(it) => it.kind() == kind && it.node_id == node_id,
            Change::NodeInvitation(it) => {
                kind == Kind::NodeRestricted && it.is_mining_only && it.node_id == node_id
            }
            _ => false,
        })
    }

    async fn audit_certificates(
        &self,
        author: &str,
        kind: Kind,
        node_id: u64,
        authority_fingerprint: &[u8],
        reason: &str,
    ) -> Result<(), ChangeError> {
        let change = RecordTrustChange {
            kind: kind.into(),
            node_id,
            authority_fingerprint: authority_fingerprint.to_vec(),
            reason: reason.to_owned(),
        };
        self.commit(author.to_owned(), Body::RecordTrustChange(change), ChangeError::Rejected).await
    }
}

/// Describes a failure after a change has taken effect.
fn incomplete(effect: &str, error: &ChangeError) -> ChangeError {
    rejected(format!("{effect}, but the ledger was not updated: {error}; repeat this command"))
}
