//! Replaces the cluster's CA while the cluster runs.
//!
//! One voter creates a CA and takes every member through four steps: trust the new CA too, present
//! a certificate from it, reconnect, and trust only it. All members finish a step before any begins
//! the next, so they trust each other at every moment, and a rotation may stop anywhere. The next one
//! starts over with another CA, and retires all earlier ones.
//!
//! The last step closes every connection that was opened with an old certificate. Without the third,
//! it would interrupt heartbeats and other calls.
//!
//! A member takes the first step only if the coordinator proves that it has the key of a CA that the
//! member trusts, or if operators have given their [`consent`]. The new key is stored in the second
//! step, when every member trusts it and none has dropped the old one. Wherever a rotation stops,
//! every member therefore accepts the key that a node holds, and the rotation can be repeated.
//!
//! A member follows only the rotation that reached it last, and every step visits the members in
//! the same order. Of two concurrent rotations, one therefore fails before it can split the cluster.
//!
//! Certificates and the key are only ever sent to the members' addresses. They cannot be requested,
//! because a holder of the old key can pose as any caller.

mod consent;
mod exposure;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Cluster;

use crate::Identity;
use crate::error::chain;
use crate::network::peer::rotate_authority_request::{Authorization, Step};
use crate::network::peer::{RotateAuthorityRequest, RotateAuthorityResponse};
use crate::network::{PeerClient, Purpose};
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, rejected};
use crate::trust::certificates::{
    AuthorityKey, CertificateAuthority, CertificateStore, Claim, NodeKey, Trust,
};

pub use consent::CONSENT_LIFETIME;
pub(crate) use consent::Consent;

const STEP_TIMEOUT: Duration = Duration::from_secs(10);

/// The rotation that a member follows.
pub(crate) struct Pending {
    coordinator: u64,
    authority: String,
    key: NodeKey,
}

/// A rotation that this node coordinates.
pub struct Rotation {
    node: Arc<RaftNode>,
    authority: CertificateAuthority,
    authorization: Authorization,
    node_ids: Vec<u64>,
    /// The responses to the first step, in the order of `node_ids`.
    responses: Vec<RotateAuthorityResponse>,
    calls: usize,
    /// Every node ID and address that a step was sent to.
    recipients: BTreeSet<(u64, String)>,
}

impl RaftNode {
    /// Prepares a rotation, and changes nothing yet. `offline_key` is the current CA's key as PEM,
    /// for a node that does not hold it.
    ///
    /// # Errors
    ///
    /// Fails unless this node is a voter, every member responds, and the node has the key or the
    /// operators' consent.
    pub async fn prepare_rotation(
        self: &Arc<Self>,
        offline_key: Option<&str>,
    ) -> Result<Rotation, ChangeError> {
        self.check_coordinator(self.config.identity.node_id).or_else(rejected)?;
        let statuses = self.member_statuses().await;
        let voters = statuses.iter().filter(|(member, _)| member.is_voter).count();
        for (member, status) in statuses {
            if let Err(reason) = status {
                let id = member.node_id;
                let (force, then) = if member.is_voter && voters == 3 {
                    (" --force", ", and add a third voter with `raftpool cluster invite`")
                } else {
                    ("", "")
                };
                return rejected(format!(
                    "a new CA would lock out node {id}: {reason}; start that node, or run \
                     `raftpool cluster remove {id}{force}`; then repeat this command{then}"
                ));
            }
        }
        Rotation::new(self.clone(), offline_key).await.or_else(rejected)
    }

    /// Checks that a node may coordinate a rotation. It obtains the new key, which a learner may not
    /// be meant to have.
    ///
    /// # Errors
    ///
    /// Fails unless the node is a voter of a cluster with a CA.
    pub fn check_coordinator(&self, node_id: u64) -> Result<(), String> {
        self.certificate_store()?;
        if self.raft.voter_ids().any(|voter| voter == node_id) {
            return Ok(());
        }
        Err(format!("node {node_id} is not a voter: rotate the CA on a voter"))
    }

    /// Returns whether this node has the key of a CA that it trusts, with which it can rotate.
    pub fn has_authority_key(&self) -> bool {
        self.authority_key().is_some()
    }

    /// Takes one step of a rotation on this node.
    pub(crate) async fn follow_rotation(
        self: Arc<Self>,
        coordinator: u64,
        request: RotateAuthorityRequest,
    ) -> Result<RotateAuthorityResponse, String> {
        self.check_coordinator(coordinator)?;
        if matches!(request.step, Some(Step::Trust(_))) {
            self.check_authorization(coordinator, &request).await.inspect_err(|reason| {
                tracing::warn!(by_node = coordinator, reason, "CA rotation rejected");
            })?;
        }
        if let (Some(Step::Reconnect(_)), Some(channels)) = (&request.step, &self.channels) {
            // A broken link between two members must not stop the rotation.
            let _ = tokio::time::timeout(STEP_TIMEOUT / 2, channels.reconnect(|_| true)).await;
        }
        let taken = tokio::task::spawn_blocking(move || self.take_step(coordinator, request)).await;
        taken.map_err(|error| error.to_string())?.map_err(|error| chain(&*error))
    }

    async fn check_authorization(
        &self,
        coordinator: u64,
        request: &RotateAuthorityRequest,
    ) -> Result<(), String> {
        match &request.authorization {
            Some(Authorization::Proof(proof)) => {
                if self.is_key_proven(coordinator, &request.authority, proof) {
                    return Ok(());
                }
                Err(format!("node {coordinator} has not proven that it has the current CA key"))
            }
            Some(Authorization::ByConsent(_)) => {
                let own_id = self.config.identity.node_id;
                self.check_consent(&[own_id], coordinator, &request.authority).await
            }
            None => Err(format!("node {coordinator} sent no proof of the CA key")),
        }
    }

    fn take_step(
        &self,
        coordinator: u64,
        request: RotateAuthorityRequest,
    ) -> Result<RotateAuthorityResponse, Box<dyn std::error::Error + Send + Sync>> {
        let RotateAuthorityRequest { authority, step, key: authority_key, .. } = request;
        let certificates = self.certificate_store()?;
        let data_directory = &self.config.data_directory;
        let mut response = RotateAuthorityResponse::default();
        let mut pending = self.renewal.rotation.lock();
        let followed = pending
            .as_ref()
            .filter(|it| it.coordinator == coordinator && it.authority == authority);
        let followed = followed.ok_or("the node has restarted or follows another rotation");
        match step.ok_or("unknown step")? {
            Step::Trust(_) => {
                let key = NodeKey::generate()?;
                response.public_key = key.public_key().into();
                response.dns_names = certificates.dns_names();
                if let Some(held) = self.authority_key() {
                    let claim = Claim { holder: self.config.identity, new_authority: &authority };
                    response.proof = held.prove(&claim)?.into();
                }
                self.use_consent(coordinator, &authority);
                certificates.current().trust.store_with(data_directory, &authority)?;
                *pending = Some(Pending { coordinator, authority, key });
            }
            Step::Present(certificate) => {
                let key = followed?.key.pem();
                let from_ms = certificates.verify(&certificate, self.clock_ms()?);
                let from_ms =
                    from_ms.ok_or("the new certificate is not valid: check the clocks")?;
                self.registry.check_certificate(self.config.identity.node_id, from_ms)?;
                let authority_key = Some(authority_key.as_str()).filter(|key| !key.is_empty());
                Trust::store_key(data_directory, authority_key)?;
                certificates.save_renewed(&certificate, &key)?;
            }
            Step::Reconnect(_) => {
                followed?;
            }
            Step::Retire(_) => {
                Trust::store_only(data_directory, &followed?.authority)?;
                *pending = None;
                *self.renewal.consent.lock() = None;
                tracing::info!(by_node = coordinator, "the cluster's CA was rotated");
            }
        }
        certificates.reload()?;
        *self.renewal.authority_problem.lock() = self.authority().err();
        Ok(response)
    }

    fn is_key_proven(&self, node_id: u64, new_authority: &str, proof: &[u8]) -> bool {
        let claim = Claim { holder: Identity { node_id, ..self.config.identity }, new_authority };
        self.certificates.as_ref().is_some_and(|it| claim.is_proven(proof, &it.current().trust))
    }

    fn authority_key(&self) -> Option<AuthorityKey> {
        let configured = self.config.peers.as_ref()?.authority.as_deref();
        self.certificates.as_ref()?.authority_key(configured)
    }

    fn certificate_store(&self) -> Result<&CertificateStore, &'static str> {
        self.certificates.as_deref().ok_or("this node is standalone and has no CA")
    }

    fn clock_ms(&self) -> Result<u64, &'static str> {
        Ok(self.config.clock.as_ref().ok_or("this node has no clock")?.now_ms())
    }

    /// Returns the IDs of the current members in ascending order.
    async fn confirmed_members(&self) -> Result<Vec<u64>, String> {
        self.linearize().await.map_err(|error| error.to_string())?;
        Ok(self.members_here().iter().map(|member| member.node_id).collect())
    }
}

impl Rotation {
    const STEPS: usize = 4;

    pub(crate) async fn new(
        node: Arc<RaftNode>,
        offline_key: Option<&str>,
    ) -> Result<Self, String> {
        let holder = node.config.identity;
        let authority = CertificateAuthority::generate(holder.cluster_id, node.clock_ms()?);
        let authority = authority.map_err(|error| chain(&error))?;
        let new_authority = authority.certificate_pem();
        let node_ids = node.confirmed_members().await?;
        // The node's own key comes first, because an interrupted rotation may have retired the other.
        let key = match (node.authority_key(), offline_key) {
            (None, Some(pem)) => {
                let material = node.certificate_store()?.current();
                let key = AuthorityKey::parse_trusted(pem, &material.trust);
                Some(key.ok_or("the key in `--ca` does not belong to the cluster's current CA")?)
            }
            (key, _) => key,
        };
        let authorization = if let Some(key) = key {
            let proof = key.prove(&Claim { holder, new_authority });
            Authorization::Proof(proof.map_err(|error| chain(&error))?.into())
        } else {
            node.check_consent(&node_ids, holder.node_id, new_authority).await?;
            Authorization::ByConsent(true)
        };
        Ok(Self {
            authority,
            authorization,
            node_ids,
            responses: Vec::new(),
            calls: 0,
            recipients: BTreeSet::new(),
            node,
        })
    }

    /// Returns the fingerprint of the new CA.
    pub fn fingerprint(&self) -> [u8; 32] {
        self.authority.fingerprint()
    }

    /// Returns whether the rotation rests on the operators' consent instead of the CA key.
    pub fn is_by_consent(&self) -> bool {
        matches!(self.authorization, Authorization::ByConsent(_))
    }

    /// Replaces the CA and every member's certificate.
    ///
    /// Returns the node IDs and addresses that took part. The operator must check them, because a
    /// holder of the old key can add or move a member.
    ///
    /// # Errors
    ///
    /// Fails if a member does not take a step. The cluster keeps working, and may trust both CAs.
    pub async fn run(mut self) -> Result<BTreeSet<(u64, String)>, ChangeError> {
        while !self.is_done() {
            self.advance().await.or_else(|reason| {
                rejected(format!(
                    "cannot finish the rotation: {reason}; the old CA may still be trusted, so \
                     repeat this command"
                ))
            })?;
        }
        Ok(self.recipients)
    }

    pub(crate) fn is_done(&self) -> bool {
        self.calls == Self::STEPS * self.node_ids.len()
    }

    /// Takes the next member through its next step.
    pub(crate) async fn advance(&mut self) -> Result<(), String> {
        let position = self.calls % self.node_ids.len();
        let node_id = self.node_ids[position];
        if position == 0 && self.node.confirmed_members().await? != self.node_ids {
            return Err("the membership has changed".to_owned());
        }
        let authority = self.authority.certificate_pem().to_owned();
        let mut request = RotateAuthorityRequest { authority, ..RotateAuthorityRequest::default() };
        match self.calls / self.node_ids.len() {
            0 => {
                request.step = Some(Step::Trust(true));
                request.authorization = Some(self.authorization.clone());
                let response = self.call(node_id, request).await?;
                self.responses.push(response);
            }
            1 => {
                let RotateAuthorityResponse { public_key, dns_names, proof, .. } =
                    &self.responses[position];
                let now_ms = self.node.clock_ms()?;
                let dns_names = self.node.certificate_names(node_id, dns_names.clone());
                let signed = self.authority.renew(node_id, public_key, dns_names, now_ms);
                request.step = Some(Step::Present(signed.map_err(|error| chain(&error))?));
                if self.receives_key(node_id, proof) {
                    self.authority.key_pem().clone_into(&mut request.key);
                }
                self.call(node_id, request).await?;
            }
            2 => {
                request.step = Some(Step::Reconnect(true));
                self.call(node_id, request).await?;
            }
            _ => {
                request.step = Some(Step::Retire(String::new()));
                self.call(node_id, request).await?;
            }
        }
        self.calls += 1;
        Ok(())
    }

    /// Decides who receives the new key: the coordinator, and the members that prove the old one.
    /// A learner that was restricted to mining may still have the old one, and must lose it.
    fn receives_key(&self, node_id: u64, proof: &[u8]) -> bool {
        if self.node.is_mining_only(node_id) {
            return false;
        }
        node_id == self.node.config.identity.node_id
            || self.node.is_key_proven(node_id, self.authority.certificate_pem(), proof)
    }

    async fn call(
        &mut self,
        node_id: u64,
        request: RotateAuthorityRequest,
    ) -> Result<RotateAuthorityResponse, String> {
        let address = self.node.registry.dial_address(node_id, "");
        self.recipients.insert((node_id, address.clone()));
        if node_id == self.node.config.identity.node_id {
            return self.node.clone().follow_rotation(node_id, request).await;
        }
        let channels = self.node.channels().map_err(|error| error.to_string())?;
        let method = PeerClient::rotate_authority;
        let call =
            channels.call((node_id, &address), Purpose::Service, STEP_TIMEOUT, request, method);
        call.await.map_err(|error| error.to_string())
    }
}
