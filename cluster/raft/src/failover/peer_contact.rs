//! Keeps connections to the other members open, tests and times them, and logs when a member goes and
//! when it returns.
//!
//! Opening a connection takes two round trips. Between regions, a vote that had to wait for them
//! would miss its deadline.
//!
//! Pings are small, so that an idle cluster sends little. While a channel to a running voter fails,
//! padded pings show which links lose large packets or accept no new connections.

use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::failover::rules::PING_INTERVAL;
use crate::membership::member_registry::MemberRegistry;
use crate::network::peer::{PingRequest, PingResponse};
use crate::network::{CONNECT_TIMEOUT, Channels, PeerClient, Purpose};
use crate::node::RaftNode;

/// Fills at least two packets of the usual size.
const PADDING: &[u8] = &[0; 4 << 10];

/// Pings a member until the result is dropped. Between voters, it uses every channel that a leader
/// change needs.
pub(crate) fn keep_in_contact(
    node_id: u64,
    are_voters: bool,
    channels: Arc<Channels>,
    registry: Arc<MemberRegistry>,
) -> JoinSet<()> {
    let contact = Arc::new(Contact { node_id, channels, registry });
    let mut tasks = JoinSet::new();
    tasks.spawn(contact.clone().keep_open(Purpose::Forward));
    tasks.spawn(contact.clone().wait_for_supported_version());
    if are_voters {
        tasks.spawn(contact.clone().keep_open(Purpose::Replication));
        tasks.spawn(contact.clone().exchange_reports());
        tasks.spawn(contact.probe());
    }
    tasks
}

impl RaftNode {
    pub(crate) fn respond_to_ping(&self, caller: u64, request: PingRequest) -> PingResponse {
        let mut response = PingResponse::default();
        if let Some(report) = request.report {
            self.peers.record_report(caller, report);
            response.report = Some(self.peers.decision().report);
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
}

impl Contact {
    async fn keep_open(self: Arc<Self>, purpose: Purpose) {
        loop {
            // One channel is enough to notice that a member has returned.
            if purpose != Purpose::Forward {
                self.channels.peers.until_reachable(self.node_id).await;
            }
            tokio::join!(self.ping(purpose, PingRequest::default()), sleep(PING_INTERVAL));
        }
    }

    /// Queries the member until it reports a version that this node works with.
    async fn wait_for_supported_version(self: Arc<Self>) {
        let peers = &self.channels.peers;
        loop {
            peers.until_reachable(self.node_id).await;
            let address = self.registry.dial_address(self.node_id, "");
            let status = self.channels.query_status((self.node_id, &address)).await;
            if status.is_ok_and(|status| status.command_version >= self.channels.peer_version_min) {
                return;
            }
            sleep(PING_INTERVAL).await;
        }
    }

    async fn exchange_reports(self: Arc<Self>) {
        let peers = &self.channels.peers;
        loop {
            peers.until_reachable(self.node_id).await;
            let own = peers.decision().report;
            let pause = timeout(PING_INTERVAL, peers.until_decided(|it| it.report != own));
            let request = PingRequest { report: Some(own.clone()), padding: Bytes::new() };
            let response = self.ping(Purpose::Control, request).await;
            if let Some(report) = response.and_then(|response| response.report) {
                peers.record_report(self.node_id, report);
            }
            // A change and the timeout both call for the next ping.
            let _ = pause.await;
        }
    }

    async fn probe(self: Arc<Self>) {
        let peers = &self.channels.peers;
        loop {
            peers.until_decided(|it| it.probed_ids.contains(&self.node_id)).await;
            let request = PingRequest { report: None, padding: Bytes::from_static(PADDING) };
            tokio::join!(self.ping(Purpose::Probe, request), sleep(PING_INTERVAL));
            if !peers.decision().probed_ids.contains(&self.node_id) {
                self.channels.close(self.node_id, Purpose::Probe);
                peers.record(self.node_id, |peer| peer.pings.remove(&Purpose::Probe));
            }
        }
    }

    /// Tests a channel, connects it if necessary, and records the result.
    async fn ping(&self, purpose: Purpose, request: PingRequest) -> Option<PingResponse> {
        let node = self.node_id;
        let address = self.registry.dial_address(node, "");
        let peer = (node, address.as_str());
        let call = self.channels.call(peer, purpose, CONNECT_TIMEOUT, request, PeerClient::ping);
        let (mut call, sent_at) = (pin!(call), Instant::now());
        let suspect_after = PING_INTERVAL + 3 * self.channels.timeouts(node).round_trip;
        let result = match timeout(suspect_after, &mut call).await {
            Ok(result) => result,
            Err(_) => {
                self.channels.peers.record(node, |peer| peer.suspect.insert(purpose));
                call.await
            }
        };
        if purpose == Purpose::Forward && result.is_ok() {
            self.registry.record_round_trip(node, sent_at.elapsed());
        }
        let round_trip = self.registry.round_trips().remove(&node);
        let has_changed = self.channels.peers.record(node, |peer| {
            peer.is_too_slow = round_trip > Some(self.channels.timing.round_trip_max());
            peer.suspect.remove(&purpose);
            peer.pings.insert(purpose, result.is_ok());
        });
        if has_changed {
            match &result {
                Err(error) => tracing::warn!(node, %error, "peer is unreachable"),
                Ok(_) => tracing::info!(node, "peer is reachable again"),
            }
        }
        result.ok()
    }
}
