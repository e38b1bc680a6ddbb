//! The leader's exchange of the account, the certificate and the schedule with the trusted members.

use std::sync::Arc;
use std::time::Duration;

use anyhow::bail;
use futures_util::future::join_all;
use prost::Message;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{AcmeMember, NodeRequest, NodeResponse, SiteCertificateResponse};
use raftpool_raft::RaftNode;

use super::store::AcmeStore;

/// Timeout for one member's response.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) struct Members {
    pub(super) raft: Arc<RaftNode>,
    pub(super) store: Arc<AcmeStore>,
}

impl Members {
    /// Adopts whatever a member has that is newer, passes the result on, and publishes the pending
    /// order's TXT records on every name server. Returns the other members' configurations, or `None`
    /// for each unknown one.
    pub(super) async fn sync(&self) -> Vec<Option<AcmeMember>> {
        self.store.update_texts();
        let exchanges = self.raft.trusted_members().into_iter().map(|node_id| async move {
            self.exchange(node_id).await.unwrap_or_else(|error| {
                let error = format!("{error:#}");
                tracing::debug!(node_id, error, "cannot synchronize the API certificate");
                None
            })
        });
        join_all(exchanges).await
    }

    async fn exchange(&self, node_id: u64) -> anyhow::Result<Option<AcmeMember>> {
        let SiteCertificateResponse { other, schedule, member } =
            self.request(node_id, false).await?;
        self.store.blocking(move |store| store.merge_schedule(&schedule)).await?;
        if let Some(other) = other {
            self.store.blocking(move |store| store.merge(&other, false)).await?;
            self.request(node_id, true).await?;
        }
        Ok(member)
    }

    async fn request(
        &self,
        node_id: u64,
        is_offered: bool,
    ) -> anyhow::Result<SiteCertificateResponse> {
        let request = self.store.blocking(move |store| store.sync_request(is_offered)).await?;
        let request = NodeRequest { request: Some(Request::SiteCertificate(request)) };
        let reply = self.raft.call_peer(node_id, request.encode_to_vec().into(), PEER_TIMEOUT);
        match NodeResponse::decode(reply.await?)?.response {
            Some(Response::SiteCertificate(response)) => Ok(response),
            _ => bail!("cannot decode the node's response; the versions may be incompatible"),
        }
    }
}
