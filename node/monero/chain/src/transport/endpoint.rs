//! The URL and login of a daemon or wallet.

use std::{fmt, sync::Arc};

use percent_encoding::percent_decode_str;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore, pki_types::ServerName};
use url::Url;

/// The user name and password of `--rpc-login`.
#[derive(Clone, PartialEq, Eq)]
pub struct Login {
    pub username: String,
    pub password: String,
}

impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:***", self.username)
    }
}

/// An invalid URL or login. The message omits the URL, which may contain a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid daemon or wallet URL: {0}")]
pub struct InvalidEndpoint(String);

/// A parsed daemon or wallet URL with its credentials.
pub(super) struct Endpoint {
    /// Host and port.
    pub(super) authority: String,
    /// Path prefix required by a reverse proxy; usually empty.
    pub(super) base_path: String,
    pub(super) tls: Option<(TlsConnector, ServerName<'static>)>,
    pub(super) login: Option<Login>,
}

impl Endpoint {
    pub(super) fn parse(raw_url: &str, login: Option<Login>) -> Result<Self, InvalidEndpoint> {
        let invalid = |problem: &str| InvalidEndpoint(problem.to_owned());
        let malformed = || invalid("expected http://host:port or https://host:port");
        let url = Url::parse(raw_url.trim()).map_err(|_| malformed())?;
        let (Some(host), Some(port), "http" | "https") =
            (url.host_str(), url.port_or_known_default(), url.scheme())
        else {
            return Err(malformed());
        };
        if url.query().is_some() || url.fragment().is_some() {
            return Err(invalid("it must not have a query or fragment"));
        }
        let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let in_url = (!url.username().is_empty() || url.password().is_some()).then(|| Login {
            username: decoded(url.username()),
            password: decoded(url.password().unwrap_or_default()),
        });
        if in_url.is_some() && login.is_some() {
            return Err(invalid("a login is set both in the URL and separately"));
        }
        let login = login.or(in_url);
        let needs_quoting = |c: char| c.is_control() || c == '"' || c == '\\';
        if login.iter().any(|login| login.username.contains(needs_quoting)) {
            return Err(invalid("the user name must not contain quotes or backslashes"));
        }
        let path = url.path().trim_end_matches('/');
        Ok(Self {
            authority: format!("{host}:{port}"),
            base_path: path.trim_end_matches("/json_rpc").to_owned(),
            tls: (url.scheme() == "https").then(|| tls(host)).transpose()?,
            login,
        })
    }
}

/// Creates a TLS connector that trusts the system's certificate authorities, or those in
/// `SSL_CERT_FILE`.
fn tls(host: &str) -> Result<(TlsConnector, ServerName<'static>), InvalidEndpoint> {
    let name = ServerName::try_from(host.trim_matches(['[', ']']).to_owned())
        .map_err(|error| InvalidEndpoint(error.to_string()))?;
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    #[expect(deprecated, reason = "ring is the only provider that is built")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| InvalidEndpoint(format!("cannot set up TLS: {error}")))?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok((TlsConnector::from(Arc::new(config)), name))
}
