//! Collects the source addresses and mining programs of workers from all nodes, for operators.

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
use raftpool_stratum::clean_agent;

use super::{ClusterAdmin, REPORT_TIMEOUT};
use crate::coins::{CoinPeers, PeerRpc};
use crate::node::coin::NodeCoin;

/// Maximum number of rows in a response: twice the workers that a miner may have.
const ROWS_MAX: usize = 20_000;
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
            more_miners: query.more_addresses,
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
            if query.workers_max == usize::MAX && !response.is_complete {
                all.unavailable_node_ids.push(node_id);
            }
            let rows_max = query.workers_max.saturating_mul(SOURCES_MAX).min(ROWS_MAX);
            let rows = response.rows.into_iter().take(rows_max);
            for row in rows.filter(|row| row.ip.parse::<IpAddr>().is_ok()) {
                let WorkerConnections { miner_position, worker, ip, connections, agent } = row;
                let user_agent = Some(clean_agent(&agent)).filter(|agent| !agent.is_empty());
                let source = WorkerSource { node_id, ip, connections, user_agent };
                all.by_worker.entry((miner_position, worker)).or_default().push(source);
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
    let miners = std::iter::once(&request.miner).chain(&request.more_miners);
    let sessions = miners.zip(0..).flat_map(|(miner, position)| {
        let sessions = coin.serving.inspect_mining(|mining| mining.stratum.sessions_of(miner));
        let sessions = sessions.unwrap_or_default().into_iter();
        sessions.map(move |it| (position, it.worker, it.remote.ip(), it.agent))
    });
    summarize(sessions, request)
}

async fn query_member(peers: &CoinPeers, node_id: u64, request: Bytes) -> Option<Response> {
    let response = peers.request(node_id, request, REPORT_TIMEOUT).await.ok()?;
    NodeResponse::decode(response).ok()?.response
}

/// Each session, oldest first, has its miner's position, its worker, its IP address and its agent.
fn summarize(
    sessions: impl Iterator<Item = (u64, String, IpAddr, String)>,
    request: &ConnectionsRequest,
) -> ConnectionsResponse {
    let mut workers: BTreeMap<(u64, String), BTreeMap<IpAddr, WorkerConnections>> = BTreeMap::new();
    for (miner_position, worker, ip, agent) in sessions {
        if Some(&worker) > request.after_worker.as_ref()
            && worker.to_lowercase().contains(&request.worker_text)
        {
            let ip = ip.to_canonical();
            let sources = workers.entry((miner_position, worker.clone())).or_default();
            let connections = sources.get(&ip).map_or(0, |row| row.connections) + 1;
            let row = WorkerConnections {
                miner_position,
                worker,
                ip: ip.to_string(),
                connections,
                agent,
            };
            sources.insert(ip, row);
        }
    }
    let wanted = usize::try_from(request.workers_max).unwrap_or(usize::MAX);
    let has_all_workers = workers.len() <= wanted;
    let selected = workers.into_values().take(wanted);
    let mut all = selected.flat_map(|sources| sources.into_values().take(SOURCES_MAX));
    let rows = all.by_ref().take(ROWS_MAX).collect();
    ConnectionsResponse { rows, is_complete: has_all_workers && all.next().is_none() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_are_grouped_by_worker_and_ip_within_limits() {
        let session = |worker: &str, ip: &str| {
            (0, worker.to_owned(), ip.parse::<IpAddr>().unwrap(), ip.to_owned())
        };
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
            ..ConnectionsRequest::default()
        };
        let rows = summarize(sessions.into_iter(), &request).rows;
        let first = (&*rows[0].worker, &*rows[0].ip, rows[0].connections);
        assert_eq!(first, ("b", "192.0.2.1", 2));
        assert_eq!(rows[0].agent, "::ffff:192.0.2.1");
        assert_eq!(rows.len(), 1 + SOURCES_MAX);
        assert!(rows[1..].iter().all(|row| row.worker == "c"));
    }

    #[test]
    fn response_over_the_limit_is_cut_and_says_so() {
        let ip = IpAddr::from([192, 0, 2, 1]);
        let request = ConnectionsRequest { workers_max: u64::MAX, ..ConnectionsRequest::default() };
        for (miners, is_complete) in [(ROWS_MAX, true), (ROWS_MAX + 1, false)] {
            let sessions = (0..miners as u64).map(|miner| (miner, "rig".into(), ip, String::new()));
            let response = summarize(sessions, &request);
            assert_eq!((response.rows.len(), response.is_complete), (ROWS_MAX, is_complete));
        }
    }
}
