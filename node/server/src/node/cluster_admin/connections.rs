//! Collects the source addresses of a miner's workers from all nodes, for the admin panel.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use prost::Message;
use raftpool_api::control::{Connections, ConnectionsQuery};
use raftpool_api::node::types::WorkerSource;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{
    ConnectionsRequest, ConnectionsResponse, NodeRequest, NodeResponse, WorkerConnections,
};
use raftpool_raft::{PeerRpcError, RaftNode};

use super::{ClusterAdmin, REPORT_TIMEOUT};
use crate::coins::{CoinPeers, PeerRpc};
use crate::node::coin::NodeCoin;

/// Maximum number of workers in a response, regardless of the request.
const WORKERS_MAX: usize = 200;
/// Maximum number of IP addresses per worker in a response.
const SOURCES_MAX: usize = 10;

impl ClusterAdmin {
    pub(super) async fn collect_connections(
        &self,
        coin: &NodeCoin,
        query: ConnectionsQuery,
    ) -> Connections {
        let request = ConnectionsRequest {
            miner: query.address,
            after_worker: query.after,
            workers_max: query.workers_max as u64,
            worker_text: query.worker_text,
        };
        let own = Response::Connections(own_connections(coin, &request));
        let responses = self.query_members(coin, Request::Connections(request), own).await;

        let mut all = Connections::default();
        for (node_id, response) in responses {
            let Some(Response::Connections(response)) = response else {
                all.unavailable_node_ids.push(node_id);
                continue;
            };
            let rows = response.rows.into_iter().take(WORKERS_MAX * SOURCES_MAX);
            for row in rows.filter(|row| row.ip.parse::<IpAddr>().is_ok()) {
                let source = WorkerSource { node_id, ip: row.ip, connections: row.connections };
                all.by_worker.entry(row.worker).or_default().push(source);
            }
        }
        all
    }

    /// Returns every member's response in order of ID, with `own` as this node's. It is `None` for
    /// a node that is unreachable or does not support the request.
    pub(super) async fn query_members(
        &self,
        coin: &NodeCoin,
        request: Request,
        own: Response,
    ) -> Vec<(u64, Option<Response>)> {
        let request = Bytes::from(NodeRequest { request: Some(request) }.encode_to_vec());
        let peers = CoinPeers::new(Arc::new(AllMembers(self.raft.clone())), coin.id);
        let others = peers.other_members();
        let requests = others.iter().map(|id| query_member(&peers, *id, request.clone()));
        let received = join_all(requests).await;
        let mut responses = vec![(self.raft.leadership().node_id, Some(own))];
        responses.extend(others.iter().copied().zip(received));
        responses.sort_by_key(|(node_id, _)| *node_id);
        responses
    }
}

/// Includes the mining-only nodes, whose connections are only displayed.
struct AllMembers(Arc<RaftNode>);

impl PeerRpc for AllMembers {
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
        Box::pin(self.0.call_untrusted_peer(node_id, request, timeout))
    }

    fn other_members(&self) -> Vec<u64> {
        self.0.other_members()
    }
}

pub(super) fn own_connections(
    coin: &NodeCoin,
    request: &ConnectionsRequest,
) -> ConnectionsResponse {
    let serving = &coin.serving;
    let sessions = serving.inspect_mining(|mining| mining.stratum.sessions_of(&request.miner));
    let sessions = sessions.unwrap_or_default().into_iter();
    summarize(sessions.map(|it| (it.worker, it.remote.ip())), request)
}

async fn query_member(peers: &CoinPeers, node_id: u64, request: Bytes) -> Option<Response> {
    let response = peers.request(node_id, request, REPORT_TIMEOUT).await.ok()?;
    NodeResponse::decode(response).ok()?.response
}

fn summarize(
    sessions: impl Iterator<Item = (String, IpAddr)>,
    request: &ConnectionsRequest,
) -> ConnectionsResponse {
    let mut workers: BTreeMap<String, BTreeMap<IpAddr, u64>> = BTreeMap::new();
    for (worker, ip) in sessions {
        if Some(&worker) > request.after_worker.as_ref()
            && worker.to_lowercase().contains(&request.worker_text)
        {
            let sources = workers.entry(worker).or_default();
            *sources.entry(ip.to_canonical()).or_default() += 1;
        }
    }
    let wanted = usize::try_from(request.workers_max).unwrap_or(usize::MAX);
    let mut rows = Vec::new();
    for (worker, sources) in workers.into_iter().take(wanted.min(WORKERS_MAX)) {
        for (ip, connections) in sources.into_iter().take(SOURCES_MAX) {
            rows.push(WorkerConnections {
                worker: worker.clone(),
                ip: ip.to_string(),
                connections,
            });
        }
    }
    ConnectionsResponse { rows }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_are_grouped_by_worker_and_ip_within_limits() {
        let session = |worker: &str, ip: &str| (worker.to_owned(), ip.parse::<IpAddr>().unwrap());
        let mut sessions = vec![
            session("d", "192.0.2.1"),
            session("b", "192.0.2.1"),
            session("b", "::ffff:192.0.2.1"),
            session("a", "192.0.2.1"),
        ];
        sessions.extend((0..20).map(|host| session("c", &format!("198.51.100.{host}"))));
        let request = ConnectionsRequest {
            miner: "xet:a".into(),
            after_worker: Some("a".into()),
            workers_max: 2,
            worker_text: String::new(),
        };
        let rows = summarize(sessions.into_iter(), &request).rows;
        let first = (&*rows[0].worker, &*rows[0].ip, rows[0].connections);
        assert_eq!(first, ("b", "192.0.2.1", 2));
        assert_eq!(rows.len(), 1 + SOURCES_MAX);
        assert!(rows[1..].iter().all(|row| row.worker == "c"));
    }

    #[test]
    fn request_cannot_raise_the_limit_on_workers() {
        let ip = IpAddr::from([192, 0, 2, 1]);
        let sessions = (0..=WORKERS_MAX).map(|number| (format!("rig{number}"), ip));
        let request = ConnectionsRequest { workers_max: u64::MAX, ..ConnectionsRequest::default() };
        assert_eq!(summarize(sessions, &request).rows.len(), WORKERS_MAX);
    }
}
