//! Test fixture: nodes with one daemon each, and the links between them. All of these tests pause
//! time, so waiting is free.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use prost::Message;
use raftpool_adapter::{PeerRpc, PeerRpcError};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{DaemonRequest, NodeRequest, NodeResponse};
use raftpool_xelis_chain::{BoxFuture, DaemonSet, HealthSettings, Network};
use tokio::time;

use super::fakes::FakeDaemon;
use crate::daemons::call_kind::CallKind;
use crate::daemons::{ClusterDaemons, DaemonServer};

const DEADLINE: Duration = Duration::from_secs(120);

/// The behaviour of the link to a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Link {
    Works,
    /// The request is not sent.
    Down,
    /// The request is rejected without being executed.
    Rejects,
    /// The request is executed, and the response is lost immediately.
    ResponseLost,
    /// No response arrives before the timeout.
    Hangs,
    /// These bytes are returned instead of a response.
    Returns(Bytes),
}

pub(super) struct DaemonFixture {
    pub(super) daemons: BTreeMap<u64, Arc<FakeDaemon>>,
    pub(super) sets: BTreeMap<u64, Arc<DaemonSet>>,
    pub(super) servers: BTreeMap<u64, DaemonServer>,
    /// The IDs of the cluster's members.
    pub(super) members: Mutex<Vec<u64>>,
    links: Mutex<BTreeMap<u64, Link>>,
    /// The sender, target and method of each request.
    requests: Mutex<Vec<(u64, u64, &'static str)>>,
}

/// One node's transport to the other nodes.
struct FakePeers {
    me: u64,
    fixture: Arc<DaemonFixture>,
}

impl DaemonFixture {
    /// Starts nodes 1 to `nodes`. Each node's chain height is 100 times its ID.
    pub(super) fn start(nodes: u64) -> Arc<Self> {
        let ids = 1..=nodes;
        let daemons: BTreeMap<u64, Arc<FakeDaemon>> =
            ids.clone().map(|id| (id, FakeDaemon::new(100 * id))).collect();
        let settings = HealthSettings {
            interval: Duration::from_millis(100),
            // The heights identify the nodes, and must not count as lag.
            behind_max: 1_000,
            ..HealthSettings::default()
        };
        let sets: BTreeMap<u64, Arc<DaemonSet>> = daemons
            .iter()
            .map(|(id, daemon)| {
                let set = DaemonSet::start_with(vec![daemon.clone()], Network::Devnet, settings);
                (*id, set)
            })
            .collect();
        let server = |set: &Arc<DaemonSet>| DaemonServer::new(set.clone(), Network::Devnet);
        let servers = sets.iter().map(|(id, set)| (*id, server(set))).collect();
        Arc::new(Self {
            daemons,
            sets,
            servers,
            members: Mutex::new(ids.collect()),
            links: Mutex::default(),
            requests: Mutex::default(),
        })
    }

    pub(super) fn peers(self: &Arc<Self>, me: u64) -> Arc<dyn PeerRpc> {
        let fixture = self.clone();
        Arc::new(FakePeers { me, fixture })
    }

    /// Returns the combined daemon that the components of node `me` would use.
    pub(super) fn cluster_daemons(self: &Arc<Self>, me: u64) -> Arc<ClusterDaemons> {
        ClusterDaemons::start(self.sets[&me].clone(), self.peers(me), Network::Devnet)
    }

    /// Switches a node's daemon on or off, and waits until the node has detected it.
    pub(super) async fn set_daemon_online(&self, node_id: u64, is_on: bool) {
        self.daemons[&node_id].set(|state| state.is_off = !is_on);
        let set = &self.sets[&node_id];
        eventually("the node knows how its daemon is", || set.health()[0].healthy == is_on).await;
    }

    pub(super) fn link(&self, to: u64, link: Link) {
        self.links.lock().insert(to, link);
    }

    /// Returns the nodes to which `from` sent `method` requests, in order.
    pub(super) fn request_targets(&self, from: u64, method: &str) -> Vec<u64> {
        let requests = self.requests.lock();
        let matching =
            requests.iter().filter(|(sender, _, label)| *sender == from && *label == method);
        matching.map(|(_, target, _)| *target).collect()
    }

    async fn deliver(&self, from: u64, to: u64, request: Bytes) -> Result<Bytes, PeerRpcError> {
        let request = read_request(request);
        let kind = CallKind::from(request.call.as_ref().expect("a call"));
        self.requests.lock().push((from, to, kind.method));
        let link = self.links.lock().get(&to).cloned().unwrap_or(Link::Works);
        match &link {
            Link::Down => return Err(PeerRpcError::NotSent("the link is down".into())),
            Link::Rejects => return Err(PeerRpcError::Rejected("not today".into())),
            Link::Hangs => std::future::pending().await,
            Link::Returns(bytes) => return Ok(bytes.clone()),
            Link::Works | Link::ResponseLost => {}
        }
        let result = self.servers[&to].reply(from, request).await;
        if link == Link::ResponseLost {
            return Err(PeerRpcError::NoResponse("the link broke".into()));
        }
        let response = NodeResponse {
            response: Some(Response::Daemon(result.map_err(PeerRpcError::Rejected)?)),
        };
        Ok(response.encode_to_vec().into())
    }
}

fn read_request(request: Bytes) -> DaemonRequest {
    let request = NodeRequest::decode(request).expect("our requests are readable");
    match request.request {
        Some(Request::Daemon(request)) => request,
        other => panic!("not a question for daemons: {other:?}"),
    }
}

impl PeerRpc for FakePeers {
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
        Box::pin(async move {
            let delivery = self.fixture.deliver(self.me, node_id, request);
            let result = time::timeout(timeout, delivery).await;
            result.unwrap_or_else(|_| Err(PeerRpcError::NoResponse("the deadline passed".into())))
        })
    }

    fn other_members(&self) -> Vec<u64> {
        let members = self.fixture.members.lock();
        members.iter().copied().filter(|id| *id != self.me).collect()
    }
}

/// Awaits a future with a timeout, so that a test fails instead of hanging.
pub(super) async fn with_timeout<T>(label: &str, future: impl Future<Output = T>) -> T {
    time::timeout(DEADLINE, future).await.unwrap_or_else(|_| panic!("took too long: {label}"))
}

/// Waits until the condition holds.
pub(super) async fn eventually(label: &str, condition: impl Fn() -> bool) {
    let waiting = async {
        while !condition() {
            time::sleep(Duration::from_millis(10)).await;
        }
    };
    time::timeout(DEADLINE, waiting).await.unwrap_or_else(|_| panic!("never happened: {label}"));
}
