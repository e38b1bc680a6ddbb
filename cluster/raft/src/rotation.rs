//! Replaces the cluster's CA while the cluster runs.
//!
//! One voter creates a CA and takes every member through three steps: trust the new CA too, present
//! a certificate from it, and trust only it. All members finish a step before any begins the next,
//! so they trust each other at every moment, and a rotation may stop anywhere. The next one starts
//! over with another CA, and retires all earlier ones.
//!
//! A member follows only the rotation that reached it last, and every step visits the members in
//! the same order. Of two concurrent rotations, one therefore fails before it can split the cluster.
//!
//! Certificates and the key are only ever sent to the members' addresses. They cannot be requested,
//! because a holder of the old key can pose as any caller.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::{Cluster, Rule};

use crate::certificates::{CertificateAuthority, NodeKey, Trust};
use crate::error::chain;
use crate::leader::{ChangeError, rejected};
use crate::network::peer::rotate_authority_request::Step;
use crate::network::peer::{RotateAuthorityRequest, RotateAuthorityResponse};
use crate::network::{PeerClient, Purpose};
use crate::node::RaftNode;

const STEP_TIMEOUT: Duration = Duration::from_secs(10);

/// The rotation that a member follows.
pub(crate) struct Pending {
    authority: String,
    key: NodeKey,
}

/// A rotation that this node coordinates.
pub(crate) struct Rotation {
    node: Arc<RaftNode>,
    authority: CertificateAuthority,
    node_ids: Vec<u64>,
    /// The responses to the first step, in the order of `node_ids`.
    responses: Vec<RotateAuthorityResponse>,
    calls: usize,
    /// Every node ID and address that a step was sent to.
    recipients: BTreeSet<(u64, String)>,
}

impl RaftNode {
    /// Checks that this node can rotate the CA now.
    ///
    /// # Errors
    ///
    /// Fails unless it is a voter, the upgrade is finalized and every member responds.
    pub async fn check_rotation(&self) -> Result<(), ChangeError> {
        if self.certificates.is_none() {
            return rejected("this node is standalone and has no CA");
        }
        self.check_coordinator(self.config.identity.node_id).or_else(rejected)?;
        // Older binaries ignore a rotated CA, so no member may run or return to one.
        self.require_rule(Rule::CaRotation)?;
        for (member, status) in self.member_statuses().await {
            if let Err(reason) = status {
                let id = member.node_id;
                return rejected(format!(
                    "a new CA would lock out node {id}: {reason}; start that node, or run \
                     `raftpool cluster remove CONFIG {id}`"
                ));
            }
        }
        Ok(())
    }

    /// Replaces the CA and every member's certificate, after [`Self::check_rotation`]. This node and
    /// those that held the old CA's key hold the new one.
    ///
    /// Returns the node IDs and addresses that took part. The operator must check them, because a
    /// holder of the old key can add or move a member.
    ///
    /// # Errors
    ///
    /// Fails if a member does not take a step. The cluster keeps working, and may trust both CAs.
    pub async fn rotate_authority(
        self: &Arc<Self>,
    ) -> Result<BTreeSet<(u64, String)>, ChangeError> {
        let unfinished = |reason| {
            ChangeError::Rejected(format!(
                "cannot finish the rotation: {reason}; the old CA may still be trusted, so repeat \
                 this command"
            ))
        };
        let mut rotation = Rotation::new(self.clone()).await.map_err(unfinished)?;
        while !rotation.is_done() {
            rotation.advance().await.map_err(unfinished)?;
        }
        Ok(rotation.recipients)
    }

    /// Takes one step of a rotation on this node.
    pub(crate) async fn follow_rotation(
        self: Arc<Self>,
        coordinator: u64,
        request: RotateAuthorityRequest,
    ) -> Result<RotateAuthorityResponse, String> {
        self.check_coordinator(coordinator)?;
        let taken = tokio::task::spawn_blocking(move || self.take_step(request)).await;
        taken.map_err(|error| error.to_string())?.map_err(|error| chain(&*error))
    }

    fn take_step(
        &self,
        request: RotateAuthorityRequest,
    ) -> Result<RotateAuthorityResponse, Box<dyn std::error::Error + Send + Sync>> {
        let RotateAuthorityRequest { authority, step } = request;
        let certificates = self.certificates.as_ref().ok_or("this node is standalone")?;
        let data_directory = &self.config.data_directory;
        let mut response = RotateAuthorityResponse::default();
        let mut pending = self.renewal.rotation.lock();
        let followed = pending.as_ref().filter(|pending| pending.authority == authority);
        let followed = followed.ok_or("the node has restarted or follows another rotation");
        match step.ok_or("unknown step")? {
            Step::Trust(_) => {
                let key = NodeKey::generate()?;
                response.public_key = key.public_key().into();
                response.dns_names = certificates.dns_names();
                response.has_authority_key = certificates.has_authority_key()
                    || self.config.peers.as_ref().is_some_and(|peers| peers.authority.is_some());
                certificates.current().trust.store_with(data_directory, &authority)?;
                *pending = Some(Pending { authority, key });
            }
            Step::Present(certificate) => {
                let key = followed?.key.pem();
                let from_ms = certificates.verify(&certificate, self.clock_ms()?);
                let from_ms =
                    from_ms.ok_or("the new certificate is not valid: check the clocks")?;
                self.registry.check_certificate(self.config.identity.node_id, from_ms)?;
                certificates.save_renewed(&certificate, &key)?;
            }
            Step::Retire(key) => {
                let key = Some(key.as_str()).filter(|key| !key.is_empty());
                Trust::store_only(data_directory, &followed?.authority, key)?;
                *pending = None;
                tracing::info!("the cluster's CA was rotated");
            }
        }
        certificates.reload()?;
        *self.renewal.authority_problem.lock() = self.authority().err();
        Ok(response)
    }

    /// The coordinator obtains the new key, which a learner may not be meant to have.
    fn check_coordinator(&self, node_id: u64) -> Result<(), String> {
        if self.raft.voter_ids().any(|voter| voter == node_id) {
            return Ok(());
        }
        Err(format!("node {node_id} is not a voter: rotate the CA on a voter"))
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
    const STEPS: usize = 3;

    pub(crate) async fn new(node: Arc<RaftNode>) -> Result<Self, String> {
        let cluster_id = node.config.identity.cluster_id;
        let authority = CertificateAuthority::generate(cluster_id, node.clock_ms()?);
        Ok(Self {
            authority: authority.map_err(|error| chain(&error))?,
            node_ids: node.confirmed_members().await?,
            responses: Vec::new(),
            calls: 0,
            recipients: BTreeSet::new(),
            node,
        })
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
        match self.calls / self.node_ids.len() {
            0 => {
                let response = self.call(node_id, Step::Trust(true)).await?;
                self.responses.push(response);
            }
            1 => {
                let RotateAuthorityResponse { public_key, dns_names, .. } =
                    &self.responses[position];
                let now_ms = self.node.clock_ms()?;
                let signed = self.authority.renew(node_id, public_key, dns_names.clone(), now_ms);
                self.call(node_id, Step::Present(signed.map_err(|error| chain(&error))?)).await?;
            }
            _ => {
                let is_holder = self.responses[position].has_authority_key
                    || node_id == self.node.config.identity.node_id;
                let key = if is_holder { self.authority.key_pem() } else { "" };
                self.call(node_id, Step::Retire(key.to_owned())).await?;
            }
        }
        self.calls += 1;
        Ok(())
    }

    async fn call(&mut self, node_id: u64, step: Step) -> Result<RotateAuthorityResponse, String> {
        let authority = self.authority.certificate_pem().to_owned();
        let request = RotateAuthorityRequest { authority, step: Some(step) };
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
