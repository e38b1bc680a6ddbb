//! The URL and login of a daemon or wallet.

use std::fmt;

use percent_encoding::percent_decode_str;
use raftpool_net::tls::server_name;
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
pub struct InvalidEndpoint(&'static str);

/// A parsed daemon or wallet URL with its credentials.
pub(super) struct Endpoint {
    /// Host and port.
    pub(super) authority: String,
    /// Path prefix required by a reverse proxy; usually empty.
    pub(super) base_path: String,
    pub(super) has_tls: bool,
    pub(super) has_login_in_url: bool,
    pub(super) login: Option<Login>,
}

impl Endpoint {
    pub(super) fn parse(raw_url: &str, login: Option<Login>) -> Result<Self, InvalidEndpoint> {
        let malformed = || InvalidEndpoint("expected http://host:port or https://host:port");
        let url = Url::parse(raw_url.trim()).map_err(|_| malformed())?;
        let (Some(host), Some(port), "http" | "https") =
            (url.host_str(), url.port_or_known_default(), url.scheme())
        else {
            return Err(malformed());
        };
        if url.query().is_some() || url.fragment().is_some() {
            return Err(InvalidEndpoint("it must not have a query or fragment"));
        }
        let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let in_url = (!url.username().is_empty() || url.password().is_some()).then(|| Login {
            username: decoded(url.username()),
            password: decoded(url.password().unwrap_or_default()),
        });
        let has_login_in_url = in_url.is_some();
        if has_login_in_url && login.is_some() {
            return Err(InvalidEndpoint("a login is set both in the URL and separately"));
        }
        let login = login.or(in_url);
        let needs_quoting = |c: char| c.is_control() || c == '"' || c == '\\';
        if login.iter().any(|login| login.username.contains(needs_quoting)) {
            return Err(InvalidEndpoint("the user name must not contain quotes or backslashes"));
        }
        let has_tls = url.scheme() == "https";
        if has_tls && server_name(host).is_none() {
            return Err(InvalidEndpoint("invalid dns name"));
        }
        let path = url.path().trim_end_matches('/');
        Ok(Self {
            authority: format!("{host}:{port}"),
            base_path: path.trim_end_matches("/json_rpc").to_owned(),
            has_tls,
            has_login_in_url,
            login,
        })
    }
}
