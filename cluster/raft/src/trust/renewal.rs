//! Automatic renewal and revocation of node certificates.
//!
//! A member that holds the cluster's CA signs new certificates for all members. Each node generates
//! its own private key, which never leaves the node. Revocations are stored in the membership, so
//! that nodes that were offline learn of them too. They apply to lineages, which a renewal continues.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::time::Duration;

use openraft::ChangeMembers;
use parking_lot::Mutex;
use raftpool_base::backoff::Backoff;
use raftpool_store::PoolNode;

use crate::network::{PeerClient, Purpose, peer};
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, rejected};
use crate::trust::certificates::{CertificateAuthority, CertificateStore, NodeKey};
use crate::trust::rotation::{Consent, Pending};

/// Interval between checks of the certificate's age.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum delay after a failed renewal. The delay doubles on each failure.
const BACKOFF_MAX: Duration = Duration::from_secs(600);
/// Timeout of a certificate request to one member.
const RENEW_TIMEOUT: Duration = Duration::from_secs(3);

const MISPLACED_KEY: &str = "this mining-only node has the CA key, with which its host can pose as \
                             a voter: run `raftpool cluster ca rotate` on a voter";
const EXPOSED_KEY: &str = "the host of a removed or restricted node may still have the CA key, with \
                           which it can pose as a voter: a leader with that key rotates the CA once \
                           every member runs and no invitation is open, or run `raftpool cluster ca \
                           rotate` on a voter; remove a member that stays down";

#[derive(Default)]
pub(crate) struct Renewal {
    /// The rotation whose steps this node accepts. It is locked while certificate files are written.
    pub(crate) rotation: Mutex<Option<Pending>>,
    pub(crate) consent: Mutex<Option<Consent>>,
    /// Error of the latest renewal attempt, if it failed.
    problem: Mutex<Option<String>>,
    /// Why this node cannot use, or must not have, the CA that it holds.
    pub(crate) authority_problem: Mutex<Option<String>>,
}

/// Renews the node's certificate once a third of its lifetime has passed. Runs until the node
/// stops.
pub(crate) async fn run_renewal(node: Weak<RaftNode>) {
    let mut backoff = Backoff::new(CHECK_INTERVAL, BACKOFF_MAX);
    loop {
        tokio::time::sleep(backoff.next_delay()).await;
        let Some(node) = node.upgrade().filter(|node| node.stop_reason().is_none()) else {
            return;
        };
        let problem = match &node.certificates {
            Some(store) if node.is_renewal_due(store) => node.renew(store).await.err(),
            _ => None,
        };
        if problem.is_none() {
            backoff.reset();
        }
        *node.renewal.problem.lock() = problem;
        *node.renewal.authority_problem.lock() = node.check_authority().err();
    }
}

impl RaftNode {
    /// Returns the reason why a due renewal failed.
    pub(crate) fn renewal_problem(&self) -> Option<String> {
        self.renewal.problem.lock().clone()
    }

    /// Returns why this node cannot use the CA that it holds, which is known long before a renewal
    /// is due, or that it holds the CA although it is mining-only. A key that a former member may
    /// have is reported by the leader, and by each node that is in the middle of a rotation.
    pub fn authority_problem(&self) -> Option<String> {
        let is_rotating =
            self.certificates.as_ref().is_some_and(|it| it.current().trust.is_rotating());
        if is_rotating && self.is_authority_exposed() {
            return Some(EXPOSED_KEY.into());
        }
        let own = self.renewal.authority_problem.lock().clone();
        own.or_else(|| {
            (self.is_leader() && self.is_authority_exposed()).then(|| EXPOSED_KEY.into())
        })
    }

    /// Returns why this node ignores the certificate that an operator has provisioned.
    pub fn ignored_certificate(&self) -> Option<String> {
        self.certificates.as_ref()?.ignored_problem()
    }

    /// Loads the cluster's CA, or returns `None` if this node does not hold it.
    ///
    /// # Errors
    ///
    /// Fails if the CA cannot be read, is being rotated or belongs to another cluster.
    pub fn authority(&self) -> Result<Option<CertificateAuthority>, String> {
        let (Some(certificates), Some(peers)) = (&self.certificates, &self.config.peers) else {
            return Ok(None);
        };
        let id = self.config.identity.node_id;
        let failed = |reason: &str| format!("node {id} cannot use the CA: {reason}");
        match certificates.authority(peers.authority.as_deref()) {
            Ok(Some(other)) if other.cluster_id() != self.config.identity.cluster_id => {
                Err(failed("it belongs to another cluster"))
            }
            loaded => loaded.map_err(|error| failed(&crate::error::chain(&error))),
        }
    }

    /// Returns the certificates of the trusted CAs as PEM, or `None` on a standalone node.
    pub fn trusted_authorities(&self) -> Option<String> {
        Some(self.certificates.as_ref()?.current().trust.pem.clone())
    }

    fn check_authority(&self) -> Result<(), String> {
        if let (Some(certificates), Some(peers)) = (&self.certificates, &self.config.peers)
            && self.is_mining_only(self.config.identity.node_id)
            && certificates.authority_key(peers.authority.as_deref()).is_some()
        {
            return Err(MISPLACED_KEY.to_owned());
        }
        self.authority().map(drop)
    }

    fn is_renewal_due(&self, certificates: &CertificateStore) -> bool {
        let Some(clock) = &self.config.clock else {
            return false;
        };
        let from_ms = certificates.node_from_ms();
        let until_ms = certificates.node_expires_at_ms();
        clock.now_ms() >= from_ms + until_ms.saturating_sub(from_ms) / 3
    }

    async fn renew(&self, certificates: &CertificateStore) -> Result<(), String> {
        let generation = certificates.generation();
        let key = NodeKey::generate().map_err(|error| error.to_string())?;
        let public_key = key.public_key();
        let own_id = self.config.identity.node_id;
        let names = certificates.dns_names();
        let lineage_from_ms = certificates.lineage_from_ms();
        let certificate = match self.sign_certificate(own_id, &public_key, names, lineage_from_ms) {
            Ok(certificate) => certificate,
            Err(reason) => self.request_certificate(public_key, reason).await?,
        };
        let _writing = self.renewal.rotation.lock();
        // A rotation may have replaced the certificate in the meantime.
        if certificates.generation() != generation {
            return Ok(());
        }
        let saved = certificates.save_renewed(&certificate, &key.pem());
        let saved = saved.and_then(|()| certificates.reload());
        saved.map_err(|error| crate::error::chain(&error))?;
        if self.is_renewal_due(certificates) {
            return Err("the new certificate is not signed by a CA in `ca.pem`".into());
        }
        tracing::info!("node certificate renewed");
        Ok(())
    }

    /// Requests a certificate from each other member in turn. Some may not hold the CA key.
    async fn request_certificate(
        &self,
        public_key: Vec<u8>,
        mut problem: String,
    ) -> Result<String, String> {
        use peer::renew_response::Result as Renewed;
        let request = peer::RenewRequest { public_key: public_key.into() };
        let channels = self.channels().map_err(|error| error.to_string())?;
        for other in self.trusted_members() {
            let address = self.registry.dial_address(other, "");
            let call = channels.call(
                (other, &address),
                Purpose::Service,
                RENEW_TIMEOUT,
                request.clone(),
                PeerClient::renew,
            );
            match call.await.map(|response| response.result) {
                Ok(Some(Renewed::Certificate(certificate))) => return Ok(certificate),
                Ok(Some(Renewed::Refused(reason))) => problem = reason,
                // The member is outdated or unreachable, but another one may hold the CA.
                Ok(None) | Err(_) => {}
            }
        }
        Err(problem)
    }

    /// Signs a certificate for a member if this node holds the CA. `dns_names` and
    /// `lineage_from_ms` are those of the member's previous certificate.
    pub(crate) fn sign_certificate(
        &self,
        node_id: u64,
        public_key: &[u8],
        dns_names: Vec<String>,
        lineage_from_ms: u64,
    ) -> Result<String, String> {
        let (Some(authority), Some(clock)) = (self.authority()?, &self.config.clock) else {
            return Err("no reachable voter holds the certificate authority".to_owned());
        };
        let dns_names = self.certificate_names(node_id, dns_names);
        let lineage = Some(lineage_from_ms);
        let signed =
            authority.renew_in_lineage(node_id, public_key, dns_names, lineage, clock.now_ms());
        let certificate = signed.map_err(|error| crate::error::chain(&error))?;
        tracing::info!(for_node = node_id, "signed a certificate");
        Ok(certificate)
    }

    /// Revokes all certificates of a member whose lineage is older than its current certificate.
    pub(crate) async fn revoke_here(&self, node_id: u64) -> Result<(), ChangeError> {
        let stored = self.stored_membership();
        let Some(node) = stored.membership().get_node(&node_id) else {
            return rejected(format!(
                "node {node_id} is not a member: its certificates are already rejected"
            ));
        };
        let status = if node_id == self.config.identity.node_id {
            self.status_message()
        } else {
            let address = self.registry.dial_address(node_id, &node.peer_address);
            let status = self.query_status((node_id, &address)).await;
            status.map_err(|error| ChangeError::Rejected(error.to_string()))?
        };
        if !status.certificate_problem.is_empty() {
            let problem = status.certificate_problem;
            return rejected(format!("node {node_id} has not loaded a new certificate: {problem}"));
        }
        if status.is_certificate_renewed {
            return rejected(format!(
                "the certificate of node {node_id} was renewed from earlier ones, which would stay \
                 valid: install a new one with `raftpool cluster issue`, and repeat this command"
            ));
        }
        let certificates_from_ms = status.certificate_from_ms;
        if certificates_from_ms <= node.certificates_from_ms {
            return Ok(());
        }
        let node = PoolNode { certificates_from_ms, ..node.clone() };
        let change = ChangeMembers::SetNodes(BTreeMap::from([(node_id, node)]));
        self.write_membership(&stored, change, true).await?;
        tracing::info!(node = node_id, "revoked a member's older certificates");
        Ok(())
    }
}
