//! TLS configuration for connections between nodes.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Clock;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::time_provider::{DefaultTimeProvider, TimeProvider};
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};

use crate::network::COMPRESSED_PROTOCOL;

/// Builds the server and client configurations. Both require TLS 1.3 and a peer certificate from a
/// trusted CA.
pub(super) fn tls_configs(
    chain: &[CertificateDer<'static>],
    key: &PrivateKeyDer<'static>,
    trusted: Vec<CertificateDer<'static>>,
    clock: Option<Arc<dyn Clock>>,
) -> Result<(ServerConfig, ClientConfig), Box<dyn std::error::Error + Send + Sync>> {
    #[expect(deprecated, reason = "ring is the only provider that is built")]
    let provider = Arc::new(ring::default_provider());
    let mut roots = RootCertStore::empty();
    for authority in trusted {
        roots.add(authority)?;
    }
    let roots = Arc::new(roots);
    let verifier =
        WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone()).build()?;
    let time: Arc<dyn TimeProvider> = match clock {
        Some(clock) => Arc::new(ClockTime(clock)),
        None => Arc::new(DefaultTimeProvider),
    };
    let mut server = ServerConfig::builder_with_details(provider.clone(), time.clone())
        .with_protocol_versions(&[&TLS13])?
        .with_client_cert_verifier(verifier)
        .with_single_cert(chain.to_vec(), key.clone_key())?;
    server.alpn_protocols = vec![COMPRESSED_PROTOCOL.to_vec(), b"h2".to_vec()];
    let mut client = ClientConfig::builder_with_details(provider, time)
        .with_protocol_versions(&[&TLS13])?
        .with_root_certificates(roots)
        .with_client_auth_cert(chain.to_vec(), key.clone_key())?;
    client.alpn_protocols = vec![b"h2".to_vec()];
    Ok((server, client))
}

/// Supplies the time for certificate validation from a [`Clock`]. Otherwise, a host whose clock
/// jumps would consider every peer's certificate expired.
struct ClockTime(Arc<dyn Clock>);

impl TimeProvider for ClockTime {
    fn current_time(&self) -> Option<UnixTime> {
        let since = Duration::from_millis(self.0.now_ms());
        Some(UnixTime::since_unix_epoch(since))
    }
}

impl fmt::Debug for ClockTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClockTime")
    }
}
