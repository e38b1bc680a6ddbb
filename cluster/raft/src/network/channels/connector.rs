//! Opens and authenticates a channel's connections, and decides when they end.

use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use hyper_util::rt::TokioIo;
use tokio::time::Instant;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_util::sync::CancellationToken;
use tonic::codegen::http::Uri;
use tonic::transport::Endpoint;
use tower::Service;

use super::{CONNECT_TIMEOUT, Channels, Purpose};
use crate::failover::peers::Peers;
use crate::failover::timing::Timing;
use crate::membership::member_registry::MemberRegistry;
use crate::membership::mining_only::{denial, is_certified_for_mining};
use crate::network::progress::{KEEP_ALIVE_INTERVAL, Progress, TRANSFER_TIMEOUT};
use crate::network::stream::PeerStream;
use crate::network::{ANY_NODE, Dialer, compression};
use crate::trust::certificates::{CertificateStore, PeerCertificate, extra_names};

/// HTTP/2's own timeout for a ping, which leaves the decision to [`Progress`].
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(3_600);

type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Dials `address`, and requires a certificate for `server`.
pub(super) struct Connector {
    target: u64,
    address: String,
    server: ServerName<'static>,
    purpose: Purpose,
    progress: Arc<Progress>,
    timing: Timing,
    dialer: Arc<Dialer>,
    registry: Arc<MemberRegistry>,
    certificates: Arc<CertificateStore>,
    peers: Arc<Peers>,
    closing: CancellationToken,
}

impl Connector {
    pub(super) fn new(
        channels: &Channels,
        (target, address): (u64, &str),
        server: ServerName<'static>,
        purpose: Purpose,
        progress: Arc<Progress>,
    ) -> Self {
        Self {
            target,
            address: address.to_owned(),
            server,
            purpose,
            progress,
            timing: channels.timing,
            dialer: channels.dialer.clone(),
            registry: channels.registry.clone(),
            certificates: channels.certificates.clone(),
            peers: channels.peers.clone(),
            closing: channels.closing.clone(),
        }
    }

    /// Returns the connector in the form that tonic takes. It ignores the URI.
    pub(super) fn into_service(
        self,
    ) -> impl Service<Uri, Response = TokioIo<PeerStream<()>>, Error = BoxError, Future: Send> + Send
    {
        let connector = Arc::new(self);
        tower::service_fn(move |_| connector.clone().connect())
    }

    /// Revoked certificates are rejected too, because an attacker who stole one could also take
    /// over the node's address. So is a mining-only node at a seed address, which is asked about the
    /// cluster.
    async fn connect(self: Arc<Self>) -> Result<TokioIo<PeerStream<()>>, BoxError> {
        let stream = self.progress.observe(self.dialer.open(&self.address).await?);
        let material = self.certificates.current();
        let tls = TlsConnector::from(if self.purpose.is_compressed() {
            compression::offer(&material.client)
        } else {
            material.client.clone()
        });
        let stream = tls.connect(self.server.clone(), stream).await;
        let stream = stream.map_err(|error| material.explain_handshake(error))?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
        let certificate = PeerCertificate::from_chain(Some(&chain));
        let certificate = certificate.ok_or("its certificate does not identify a node")?;
        let node_id = certificate.name.node_id;
        self.registry.check_certificate(node_id, certificate.from_ms)?;
        if self.target == ANY_NODE
            && (self.registry.is_mining_only(node_id)
                || is_certified_for_mining(&extra_names(&chain[0])))
        {
            return Err(denial(node_id, "describe the cluster").into());
        }
        self.peers.record(node_id, |peer| peer.connected_at = Some(Instant::now()));
        let distrusted = self.certificates.clone().until_distrusted(chain, material.generation);
        let closing = async move {
            let stalled = self.progress.until_stalled(|at| self.keep_alive_timeout(at));
            tokio::select! {
                _ = self.closing.run_until_cancelled(distrusted) => ErrorKind::ConnectionAborted,
                () = stalled => ErrorKind::TimedOut,
            }
        };
        let stream = compression::as_negotiated(stream.into())?;
        Ok(TokioIo::new(PeerStream::new(stream, (), closing)))
    }

    /// Returns how long the response to a ping may take.
    fn keep_alive_timeout(&self, pinged_at: Instant) -> Duration {
        // A peer that has since accepted another connection is not pausing, whatever pauses the
        // configuration allows. This connection only waits for TCP's growing retransmission timer.
        let connected_at = self.peers.read(self.target, |peer| peer.connected_at).flatten();
        let timing = if connected_at > Some(pinged_at) { Timing::default() } else { self.timing };
        let timeout = timing.at(self.registry.round_trip(self.target)).keep_alive;
        // No failover waits for a snapshot's channel.
        if self.purpose == Purpose::Snapshot { timeout.max(TRANSFER_TIMEOUT) } else { timeout }
    }
}

pub(super) fn endpoint(name: &str) -> Result<Endpoint, tonic::transport::Error> {
    // The scheme is `http` because the connector provides TLS.
    Ok(Endpoint::from_shared(format!("http://{name}"))?
        .connect_timeout(CONNECT_TIMEOUT)
        .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
        .keep_alive_timeout(KEEP_ALIVE_TIMEOUT)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(1 << 20)
        .initial_connection_window_size(8 << 20))
}
