//! Keeps connections to the other members open, tests them, and logs when one goes and when it returns.
//!
//! Opening a connection takes two round trips. Between regions, a vote that had to wait for them
//! would miss its deadline.
//!
//! Pings are small, so that an idle cluster sends little. While a channel to a running voter fails,
//! padded pings show which links lose large packets or accept no new connections.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

use crate::fitness::Fitness;
use crate::member_registry::MemberRegistry;
use crate::monitor::every;
use crate::network::peer::{PingRequest, PingResponse};
use crate::network::{Channels, PeerClient, PeerRpcError, Purpose};
use crate::node::RaftNode;

const PING_INTERVAL: Duration = Duration::from_secs(1);
/// A ping counts as failed from this age until its response arrives.
const OVERDUE_AFTER: Duration = Duration::from_secs(1);
/// Fills at least two packets of the usual size.
const PADDING: &[u8] = &[0; 4 << 10];
/// How soon a new member, a new voter or a failing link is noticed.
const MEMBERS_INTERVAL: Duration = Duration::from_millis(250);

/// Runs the tasks for each other member until the node is dropped.
pub(crate) async fn keep_in_contact(node: Weak<RaftNode>, channels: Arc<Channels>) {
    let mut interval = every(MEMBERS_INTERVAL);
    let mut tasks = BTreeMap::new();
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        node.refresh_members();
        let voters: Vec<_> = node.raft.voter_ids().collect();
        let own_id = node.config.identity.node_id;
        let others = node.other_members();
        let mut fellow_voters = others.clone();
        fellow_voters.retain(|id| voters.contains(&own_id) && voters.contains(id));
        for (node_id, purpose) in channels.take_broken() {
            node.fitness.record_broken_channel(node_id, purpose);
        }
        node.fitness.assess_links(own_id, &fellow_voters);
        let peers: Vec<_> = others.iter().map(|id| (*id, fellow_voters.contains(id))).collect();
        tasks.retain(|peer, _| peers.contains(peer));
        for (node_id, are_voters) in peers {
            tasks.entry((node_id, are_voters)).or_insert_with(|| {
                let contact = Contact {
                    node_id,
                    channels: channels.clone(),
                    registry: node.registry.clone(),
                    fitness: node.fitness.clone(),
                    working: Mutex::default(),
                };
                Arc::new(contact).spawn(are_voters)
            });
        }
    }
}

impl RaftNode {
    pub(crate) fn respond_to_ping(&self, caller: u64, request: PingRequest) -> PingResponse {
        let mut response = PingResponse::default();
        if request.report.is_some() {
            self.fitness.record_report(caller, request.report);
            response.report = Some(self.fitness.own());
        }
        if !request.padding.is_empty() {
            response.padding = Bytes::from_static(PADDING);
        }
        response
    }
}

/// The pings to one member. Each channel has its own task, so that a blocked one delays no other.
struct Contact {
    node_id: u64,
    channels: Arc<Channels>,
    registry: Arc<MemberRegistry>,
    fitness: Arc<Fitness>,
    /// The channels whose latest small ping has passed.
    working: Mutex<BTreeSet<Purpose>>,
}

impl Contact {
    /// Between voters, it uses every channel that a leader change needs.
    fn spawn(self: Arc<Self>, are_voters: bool) -> JoinSet<()> {
        let mut tasks = JoinSet::new();
        tasks.spawn(self.clone().keep_open(Purpose::Forward));
        if are_voters {
            tasks.spawn(self.clone().keep_open(Purpose::Replication));
            tasks.spawn(self.clone().exchange_reports());
            tasks.spawn(self.probe());
        }
        tasks
    }

    async fn keep_open(self: Arc<Self>, purpose: Purpose) {
        loop {
            // One channel is enough to notice that a member has returned.
            if purpose != Purpose::Forward {
                self.channels.wait_reachable(self.node_id).await;
            }
            let pause = sleep(PING_INTERVAL);
            let result = self.ping(purpose, PingRequest::default()).await;
            self.record_reachability(purpose, result.as_ref().err());
            pause.await;
        }
    }

    async fn exchange_reports(self: Arc<Self>) {
        loop {
            self.channels.wait_reachable(self.node_id).await;
            let own = self.fitness.own();
            let pause = timeout(PING_INTERVAL, self.fitness.until_own_differs(&own));
            let request = PingRequest { report: Some(own.clone()), padding: Bytes::new() };
            let result = self.ping(Purpose::Control, request).await;
            self.record_reachability(Purpose::Control, result.as_ref().err());
            if let Ok(response) = result {
                self.fitness.record_report(self.node_id, response.report);
            }
            // A change and the timeout both call for the next ping.
            let _ = pause.await;
        }
    }

    async fn probe(self: Arc<Self>) {
        loop {
            self.fitness.until_probe_is_needed(self.node_id).await;
            let request = PingRequest { report: None, padding: Bytes::from_static(PADDING) };
            let _ = tokio::join!(self.ping(Purpose::Probe, request), sleep(PING_INTERVAL));
            if !self.fitness.needs_probe(self.node_id) {
                self.channels.close(self.node_id, Purpose::Probe);
                self.fitness.record_ping(self.node_id, Purpose::Probe, true);
            }
        }
    }

    /// Tests a channel, connects it if necessary, and records the result.
    async fn ping(
        &self,
        purpose: Purpose,
        request: PingRequest,
    ) -> Result<PingResponse, PeerRpcError> {
        let address = self.registry.dial_address(self.node_id, "");
        let peer = (self.node_id, address.as_str());
        let deadline = self.channels.connect_timeout();
        let mut call = pin!(self.channels.call(peer, purpose, deadline, request, send_ping));
        let result = match timeout(OVERDUE_AFTER, &mut call).await {
            Ok(result) => result,
            Err(_) => {
                self.fitness.record_broken_channel(self.node_id, purpose);
                call.await
            }
        };
        self.fitness.record_ping(self.node_id, purpose, result.is_ok());
        result
    }

    fn record_reachability(&self, purpose: Purpose, error: Option<&PeerRpcError>) {
        let node = self.node_id;
        let mut working = self.working.lock();
        if error.is_none() {
            working.insert(purpose);
        } else {
            working.remove(&purpose);
        }
        if self.channels.set_reachable(node, !working.is_empty()) {
            match error {
                Some(error) => tracing::warn!(node, %error, "peer is unreachable"),
                None => tracing::info!(node, "peer is reachable again"),
            }
        }
    }
}

async fn send_ping(
    client: &mut PeerClient<Channel>,
    request: Request<PingRequest>,
) -> Result<Response<PingResponse>, Status> {
    match client.ping(request).await {
        Err(status) if status.code() == Code::Unimplemented => {
            Ok(Response::new(PingResponse::default()))
        }
        response => response,
    }
}
