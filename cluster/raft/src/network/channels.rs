//! Maintains one gRPC channel per peer and purpose, and makes calls with deadlines over them.

mod connector;

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::io::ErrorKind;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use raftpool_ledger::COMMAND_VERSION_MIN;
use tokio::runtime::Handle;
use tokio::time::Instant;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_util::sync::CancellationToken;
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

use self::connector::{Connector, endpoint};
use super::dial::{DialError, Dialer};
use super::envelope::ANY_NODE;
use super::peer::peer_client::PeerClient;
use super::progress::Progress;
use super::{MESSAGE_BYTES_MAX, envelope};
use crate::Identity;
use crate::error::chain;
use crate::failover::peers::Peers;
use crate::failover::timing::{Timeouts, Timing};
use crate::membership::member_registry::MemberRegistry;
use crate::trust::certificates::{CertificateStore, PeerName};

/// Timeout for establishing a connection, including DNS, TCP and TLS.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_millis(3_500);
/// After a missed deadline, a channel is discarded if it has been idle this long. A shorter time
/// would cut off connections that are still being established or are waiting for a slow disk.
const IDLE_MAX: Duration = Duration::from_millis(500);

/// The kind of traffic on a channel. Each kind has its own channel, so that large messages do not
/// delay small ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// Log entries.
    Replication,
    /// Heartbeats, votes and leadership transfers.
    Control,
    Snapshot,
    /// Requests forwarded to the leader, and status queries.
    Forward,
    /// Application requests from other crates.
    Service,
    /// Padded pings. On a link that loses large packets, they block their connection.
    Probe,
}

impl Purpose {
    /// Returns whether to connect before sending, because the caller must know whether the request
    /// was sent at all.
    fn connects_first(self) -> bool {
        matches!(self, Self::Forward | Self::Service)
    }

    /// Returns whether the channel carries commands. Snapshots are already compressed, and
    /// application requests carry private keys, about which compressed sizes must reveal nothing.
    fn is_compressed(self) -> bool {
        matches!(self, Self::Replication | Self::Forward)
    }
}

/// A failed call to another node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PeerRpcError {
    /// The request was not sent.
    #[error("{0}")]
    NotSent(String),
    /// The node rejected the request.
    #[error("{0}")]
    Rejected(String),
    /// No response arrived. The request may have been executed.
    #[error("{0}")]
    NoResponse(String),
}

impl PeerRpcError {
    /// Creates a [`Self::NoResponse`] error for a peer.
    pub(super) fn unresponsive((target, address): (u64, &str), reason: &str) -> Self {
        Self::NoResponse(format!("no response from {}: {reason}", describe_peer(target, address)))
    }
}

fn describe_peer(target: u64, address: &str) -> String {
    match target {
        ANY_NODE => format!("the node at {address}"),
        _ => format!("node {target} at {address}"),
    }
}

/// A method of the generated client, such as `PeerClient::status`.
pub(crate) trait Method<Q, A>:
    AsyncFnOnce(&mut PeerClient<Channel>, Request<Q>) -> RpcResult<A>
{
}

impl<Q, A, M: AsyncFnOnce(&mut PeerClient<Channel>, Request<Q>) -> RpcResult<A>> Method<Q, A>
    for M
{
}

pub(super) type RpcResult<A> = Result<Response<A>, Status>;

/// A node's channels to its peers.
pub(crate) struct Channels {
    identity: Identity,
    /// Distinguishes this process from others with the same identity.
    instance: u64,
    certificates: Arc<CertificateStore>,
    registry: Arc<MemberRegistry>,
    dialer: Arc<Dialer>,
    /// Runs every channel. The runtime of the caller that opens one may be busy with miners.
    runtime: Handle,
    entries: Mutex<BTreeMap<(u64, Purpose), Entry>>,
    /// Keeps a slow reconnection from replacing the channels of a later one.
    reconnecting: tokio::sync::Mutex<()>,
    /// Ends every connection, and with it the calls for which openraft's tasks keep the store open.
    pub(crate) closing: CancellationToken,
    pub(crate) peers: Arc<Peers>,
    /// The lowest command version that a peer may advertise.
    pub(crate) peer_version_min: u32,
    pub(crate) timing: Timing,
}

struct Entry {
    channel: Channel,
    address: String,
    /// The fingerprint of this node's certificate when the channel was created.
    certificate: [u8; 32],
    /// When the channel was created or last received a response.
    last_active_at: Instant,
    /// Whether the channel has ever received a response. Until then, it may still be connecting.
    has_responded: bool,
    progress: Arc<Progress>,
}

impl Entry {
    fn link(&self, target: u64, purpose: Purpose) -> Link {
        let client = PeerClient::new(self.channel.clone())
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        Link {
            client,
            target,
            purpose,
            address: self.address.clone(),
            certificate: self.certificate,
            progress: self.progress.clone(),
        }
    }
}

/// A handle to a channel, for one call.
pub(crate) struct Link {
    pub(crate) client: PeerClient<Channel>,
    target: u64,
    purpose: Purpose,
    address: String,
    certificate: [u8; 32],
    progress: Arc<Progress>,
}

impl Link {
    /// Waits until `deadline`. Entries have no caller that waits, so they may take as long as they
    /// keep advancing.
    pub(super) async fn until_overdue(&self, deadline: Instant) {
        match self.purpose {
            Purpose::Replication => self.progress.until_overdue(deadline).await,
            _ => tokio::time::sleep_until(deadline).await,
        }
    }
}

impl Channels {
    /// The channels will run on the current runtime.
    pub(crate) fn new(
        identity: Identity,
        instance: u64,
        certificates: Arc<CertificateStore>,
        registry: Arc<MemberRegistry>,
        dialer: Dialer,
    ) -> Self {
        Self {
            identity,
            instance,
            certificates,
            registry,
            dialer: Arc::new(dialer),
            runtime: Handle::current(),
            entries: Mutex::default(),
            reconnecting: tokio::sync::Mutex::default(),
            closing: CancellationToken::new(),
            peers: Arc::default(),
            peer_version_min: COMMAND_VERSION_MIN,
            timing: Timing::default(),
        }
    }

    /// Calls a peer, waiting at most `deadline`.
    pub(crate) async fn call<Q, A>(
        &self,
        (target, address): (u64, &str),
        purpose: Purpose,
        deadline: Duration,
        message: Q,
        method: impl Method<Q, A>,
    ) -> Result<A, PeerRpcError> {
        let until = Instant::now() + deadline;
        let link = self.link((target, address), purpose, until).await?;
        let request = self.request(target, message);
        let mut client = link.client.clone();
        let response = tokio::select! {
            biased;
            response = method(&mut client, request) => response,
            () = link.until_overdue(until) => return Err(self.on_timeout(&link, deadline)),
        };
        let response = response.map_err(|status| self.on_error(&link, &status))?;
        self.record_response(&link);
        Ok(response.into_inner())
    }

    /// Wraps a message in the envelope for `target`.
    pub(super) fn request<Q>(&self, target: u64, message: Q) -> Request<Q> {
        let mut request = Request::new(message);
        envelope::set_route(&mut request, self.identity, target);
        envelope::set_instance(&mut request, self.instance);
        request
    }

    pub(crate) fn close(&self, target: u64, purpose: Purpose) {
        self.entries.lock().remove(&(target, purpose));
    }

    pub(crate) fn is_mining_only(&self, node_id: u64) -> bool {
        self.registry.is_mining_only(node_id)
    }

    /// Returns the timeouts for the distance to a peer.
    pub(crate) fn timeouts(&self, target: u64) -> Timeouts {
        self.timing.at(self.registry.round_trip(target))
    }

    /// Returns the channel for a peer and purpose, creating it if necessary.
    ///
    /// A new channel is connected before this returns if the caller must know whether a request was
    /// sent. Other channels connect lazily.
    pub(crate) async fn link(
        &self,
        (target, address): (u64, &str),
        purpose: Purpose,
        until: Instant,
    ) -> Result<Link, PeerRpcError> {
        if let Some(entry) = self.entries.lock().get(&(target, purpose))
            && entry.address == address
            && (purpose == Purpose::Control || entry.certificate == self.own_certificate())
        {
            return Ok(entry.link(target, purpose));
        }
        self.open((target, address), purpose, purpose.connects_first().then_some(until)).await
    }

    /// Reconnects the control channels whenever this node's certificate changes.
    ///
    /// Other channels are replaced on their next use, but a heartbeat that waited for the handshakes
    /// could cost the leader its lease.
    pub(crate) async fn follow_certificates(self: Arc<Self>) {
        let mut known = self.certificates.current();
        loop {
            known = self.certificates.next_after(known.generation).await;
            let is_outdated = |link: &Link| link.certificate != known.node_certificate;
            self.reconnect(|link| link.purpose == Purpose::Control && is_outdated(link)).await;
        }
    }

    /// Replaces the selected channels with ones that use both ends' current certificates. Each stays
    /// in use until its replacement has connected.
    pub(crate) async fn reconnect(&self, is_selected: impl Fn(&Link) -> bool) {
        let _reconnecting = self.reconnecting.lock().await;
        let mut links = Vec::new();
        for (&(target, purpose), entry) in self.entries.lock().iter() {
            links.push(entry.link(target, purpose));
        }
        links.retain(is_selected);
        let until = Instant::now() + CONNECT_TIMEOUT;
        join_all(links.into_iter().map(|link| async move {
            if self.open((link.target, &link.address), link.purpose, Some(until)).await.is_err() {
                self.discard(&link, Duration::ZERO);
            }
        }))
        .await;
    }

    /// Creates a channel in place of any earlier one. Without `connect_by`, it connects lazily.
    async fn open(
        &self,
        (target, address): (u64, &str),
        purpose: Purpose,
        connect_by: Option<Instant>,
    ) -> Result<Link, PeerRpcError> {
        let certificate = self.own_certificate();
        let not_sent = |reason: String| {
            PeerRpcError::NotSent(format!(
                "{} is unreachable: {reason}",
                describe_peer(target, address)
            ))
        };
        if address.is_empty() {
            return Err(not_sent("its address is unknown".to_owned()));
        }
        let name = self.name_of(target);
        let endpoint = endpoint(&name).map_err(|error| not_sent(chain(&error)))?;
        let server = ServerName::try_from(name).map_err(|error| not_sent(error.to_string()))?;
        let progress = Progress::new();
        let connector = Connector::new(self, (target, address), server, purpose, progress.clone());
        let connector = connector.into_service();
        let channel = if let Some(until) = connect_by {
            let mut connecting = pin!(endpoint.connect_with_connector(connector));
            // Sockets and tasks belong to the runtime in whose context they are created.
            let connected = poll_fn(|context| {
                let _runtime = self.runtime.enter();
                connecting.as_mut().poll(context)
            });
            match tokio::time::timeout_at(until, connected).await {
                Ok(connected) => connected.map_err(|error| not_sent(chain(&error)))?,
                Err(_) => return Err(not_sent("connection timed out".to_owned())),
            }
        } else {
            let _runtime = self.runtime.enter();
            endpoint.connect_with_connector_lazy(connector)
        };
        let entry = Entry {
            channel,
            address: address.to_owned(),
            certificate,
            last_active_at: Instant::now(),
            has_responded: false,
            progress,
        };
        let link = entry.link(target, purpose);
        // Later calls address a seed by its ID.
        if target != ANY_NODE {
            self.entries.lock().insert((target, purpose), entry);
        }
        Ok(link)
    }

    /// Returns whether `address` refuses connections, which means that the host is up but nothing
    /// is listening.
    pub(crate) async fn is_connection_refused(&self, address: &str) -> bool {
        matches!(
            self.dialer.open(address).await,
            Err(DialError::Connect { source, .. }) if source.kind() == ErrorKind::ConnectionRefused
        )
    }

    fn own_certificate(&self) -> [u8; 32] {
        self.certificates.current().node_certificate
    }

    /// Returns the name that the target's certificate must have.
    fn name_of(&self, target: u64) -> String {
        let cluster_id = self.identity.cluster_id;
        match target {
            ANY_NODE => PeerName::any_node(cluster_id),
            node_id => PeerName { cluster_id, node_id }.to_string(),
        }
    }

    pub(crate) fn record_response(&self, link: &Link) {
        if let Some(entry) = self.entries.lock().get_mut(&(link.target, link.purpose)) {
            entry.last_active_at = Instant::now();
            entry.has_responded = true;
        }
    }

    /// Converts a failed call's status into an error, and discards the channel if the transport
    /// failed.
    pub(crate) fn on_error(&self, link: &Link, status: &Status) -> PeerRpcError {
        let peer = (link.target, link.address.as_str());
        if let Some(source) = std::error::Error::source(status) {
            if matches!(link.purpose, Purpose::Replication | Purpose::Forward) {
                self.peers.record(link.target, |peer| peer.broken.insert(link.purpose));
            }
            self.discard(link, Duration::ZERO);
            return PeerRpcError::unresponsive(peer, &chain(source));
        }
        self.record_response(link);
        let reason = status.message();
        match status.code() {
            Code::FailedPrecondition | Code::InvalidArgument | Code::PermissionDenied => {
                PeerRpcError::Rejected(format!(
                    "node {} rejected the request: {reason}",
                    link.target
                ))
            }
            _ => PeerRpcError::unresponsive(peer, reason),
        }
    }

    /// Returns the error for a missed deadline, and discards the channel if it is idle.
    pub(crate) fn on_timeout(&self, link: &Link, deadline: Duration) -> PeerRpcError {
        self.discard(link, IDLE_MAX);
        let reason = format!("timed out after {} ms", deadline.as_millis());
        PeerRpcError::unresponsive((link.target, &link.address), &reason)
    }

    /// Discards the channel if it has been idle for the given time. The next call creates a new
    /// one.
    fn discard(&self, link: &Link, unresponsive: Duration) {
        let mut entries = self.entries.lock();
        let key = (link.target, link.purpose);
        let is_same = |entry: &Entry| {
            // Over a high-latency link, connecting can take several heartbeat deadlines.
            let unresponsive = if entry.has_responded || unresponsive.is_zero() {
                unresponsive
            } else {
                CONNECT_TIMEOUT
            };
            entry.address == link.address
                && entry.certificate == link.certificate
                && entry.last_active_at.elapsed() >= unresponsive
        };
        if entries.get(&key).is_some_and(is_same) {
            entries.remove(&key);
        }
    }
}
