//! Operators' consent to a rotation without the CA key.
//!
//! A consent exists only in the memory of the node on which an operator gave it, because any voter
//! can write the ledger. Each member asks the voters itself, so the coordinator cannot forge their
//! responses. The operator's command on the coordinator counts as that voter's consent.

use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::Instant;

use crate::network::peer;
use crate::node::RaftNode;

/// How long a consent can be used.
pub const CONSENT_LIFETIME: Duration = Duration::from_secs(600);

pub(crate) struct Consent {
    coordinator: u64,
    expires_at: Instant,
    /// The hash of the new CA of the one rotation that may use it, once that has reached this node.
    used_for: Option<blake3::Hash>,
}

impl Consent {
    fn message(&self, now: Instant) -> Option<peer::RotationConsent> {
        let hash = self.used_for.map(|hash| hash.as_bytes().to_vec());
        (now < self.expires_at).then(|| peer::RotationConsent {
            coordinator_id: self.coordinator,
            authority_hash: hash.unwrap_or_default().into(),
        })
    }
}

impl RaftNode {
    /// Consents to one rotation by `coordinator` within [`CONSENT_LIFETIME`], and withdraws any
    /// earlier consent. Only an operator of this host may cause this call.
    pub fn allow_rotation(&self, coordinator: u64) {
        let expires_at = Instant::now() + CONSENT_LIFETIME;
        *self.renewal.consent.lock() = Some(Consent { coordinator, expires_at, used_for: None });
    }

    pub(crate) fn consent_message(&self) -> Option<peer::RotationConsent> {
        self.renewal.consent.lock().as_ref()?.message(Instant::now())
    }

    pub(super) fn use_consent(&self, coordinator: u64, authority: &str) {
        let mut consent = self.renewal.consent.lock();
        if let Some(consent) = consent.as_mut().filter(|it| it.coordinator == coordinator) {
            consent.used_for.get_or_insert(blake3::hash(authority.as_bytes()));
        }
    }

    /// Checks that each of `node_ids` has enough consent to trust the new CA `authority`.
    pub(super) async fn check_consent(
        &self,
        node_ids: &[u64],
        coordinator: u64,
        authority: &str,
    ) -> Result<(), String> {
        let mut members = self.members_here();
        members.retain(|member| member.is_voter || node_ids.contains(&member.node_id));
        let statuses = join_all(members.iter().map(|member| self.status_of(member))).await;
        let hash = blake3::hash(authority.as_bytes());
        let mut consenting = vec![coordinator];
        for (member, status) in members.iter().zip(statuses) {
            if let Some(consent) = status.ok().and_then(|status| status.rotation_consent)
                && consent.coordinator_id == coordinator
                && (consent.authority_hash.is_empty() || hash == consent.authority_hash[..])
            {
                consenting.push(member.node_id);
            }
        }
        let voters = members.iter().filter(|member| member.is_voter);
        let voters: Vec<_> = voters.map(|member| member.node_id).collect();
        let Some(place) = node_ids.iter().find_map(|id| missing_consent(*id, &voters, &consenting))
        else {
            return Ok(());
        };
        Err(format!(
            "node {coordinator} does not have the CA key: rotate on a voter that has it, or add `--ca \
             DIRECTORY`; if the key is lost, run `raftpool cluster ca allow-rotation \
             {coordinator}` on {place}, and repeat this command"
        ))
    }
}

/// Describes where the consent is missing that the member `node_id` needs.
fn missing_consent(node_id: u64, voters: &[u64], consenting: &[u64]) -> Option<String> {
    let (given, others): (Vec<u64>, Vec<u64>) =
        voters.iter().partition(|voter| consenting.contains(voter));
    let missing = (voters.len() / 2 + 1).saturating_sub(given.len());
    if missing > 0 {
        let others: Vec<_> = others.iter().map(ToString::to_string).collect();
        return Some(format!("{missing} of nodes {}", others.join(", ")));
    }
    // A voter can make itself the only one, so its own word convinces no other member.
    (given.len() == 1 && !consenting.contains(&node_id)).then(|| "every other member".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consent_expires() {
        let expires_at = Instant::now() + CONSENT_LIFETIME;
        let consent = Consent { coordinator: 3, expires_at, used_for: None };
        assert!(consent.message(expires_at - Duration::from_millis(1)).is_some());
        assert!(consent.message(expires_at).is_none());
    }

    #[test]
    fn member_needs_a_majority_of_the_voters_and_more_than_the_coordinators_word() {
        let five = [1, 2, 3, 4, 5];
        assert_eq!(missing_consent(1, &five, &[3, 1]).unwrap(), "1 of nodes 2, 4, 5");
        assert!(missing_consent(6, &five, &[3, 1, 6, 3]).is_some(), "a learner does not count");
        assert_eq!(missing_consent(2, &five, &[3, 1, 5]), None);
        assert_eq!(missing_consent(3, &[3], &[3]), None);
        assert!(missing_consent(1, &[3], &[3, 2]).is_some());
        assert_eq!(missing_consent(1, &[3], &[3, 1]), None);
    }
}
