//! URLs of daemons and wallets.

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::header::HeaderValue;
use percent_encoding::percent_decode_str;
use raftpool_net::http::Client;
use url::Url;

use crate::error::ChainError;

/// Path of JSON-RPC on daemon and wallet, over HTTP and WebSocket alike.
const RPC_PATH: &str = "json_rpc";

/// The parsed URL of a daemon or wallet.
#[derive(Clone)]
pub(crate) struct Endpoint {
    /// An `http` or `https` URL without credentials.
    pub(crate) url: Url,
    /// The `Authorization` header for the credentials in the original URL.
    pub(crate) authorization: Option<HeaderValue>,
}

impl Endpoint {
    /// Parses a URL. Also accepts `ws://` and `wss://`, the form in which daemon addresses are
    /// often published.
    pub(crate) fn parse(input: &str) -> Result<Self, ChainError> {
        let invalid = |problem: &str| ChainError::InvalidUrl {
            url: without_credentials(input),
            problem: problem.to_owned(),
        };
        let mut url = Url::parse(input)
            .map_err(|error| invalid(&format!("{error}; expected http://host:port")))?;
        let scheme = match url.scheme() {
            "http" | "ws" => "http",
            "https" | "wss" => "https",
            _ => return Err(invalid("expected http:// or https://host:port")),
        };
        if url.query().is_some() || url.fragment().is_some() {
            return Err(invalid("it must not have a query or fragment"));
        }
        let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let (user, password) = (decoded(url.username()), url.password().map(decoded));
        let has_credentials = !user.is_empty() || password.is_some();
        let authorization =
            has_credentials.then(|| basic_auth(&user, &password.unwrap_or_default()));
        url.set_scheme(scheme)
            .and_then(|()| url.set_username(""))
            .and_then(|()| url.set_password(None))
            .map_err(|()| invalid("it has no host"))?;
        let path = url.path().trim_end_matches('/').to_owned();
        if !path.ends_with(RPC_PATH) {
            url.set_path(&format!("{path}/{RPC_PATH}"));
        }
        Ok(Self { url, authorization })
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        self.url.scheme() == "https"
    }

    /// Returns the URL for the daemon's events.
    pub(crate) fn websocket_url(&self) -> String {
        self.url.as_str().replacen("http", "ws", 1)
    }

    /// Returns a client that trusts the system's root certificates. They are loaded once, and only
    /// for an encrypted endpoint.
    pub(crate) fn client(&self) -> Client {
        static ENCRYPTED: LazyLock<Client> = LazyLock::new(Client::with_system_ca_certs);
        if self.is_encrypted() { ENCRYPTED.clone() } else { Client::without_ca_certs() }
    }
}

/// Returns the header value for HTTP Basic authentication.
pub(crate) fn basic_auth(user: &str, password: &str) -> HeaderValue {
    let encoded = BASE64_STANDARD.encode(format!("{user}:{password}"));
    let mut value = HeaderValue::try_from(format!("Basic {encoded}")).expect("base64 is ASCII");
    value.set_sensitive(true);
    value
}

/// Returns the host and port.
pub(crate) fn authority(url: &Url) -> String {
    let host = url.host_str().unwrap_or_default();
    match url.port_or_known_default() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_owned(),
    }
}

/// Redacts the credentials in a URL for display.
pub fn without_credentials(url: &str) -> String {
    match url.rsplit_once('@') {
        None => url.to_owned(),
        Some((before, host)) => {
            let scheme = before.split_once("://").map_or("", |(scheme, _)| scheme);
            format!("{scheme}://***@{host}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_get_the_rpc_path() -> anyhow::Result<()> {
        for (input, full, authority_text) in [
            ("http://127.0.0.1:8080", "http://127.0.0.1:8080/json_rpc", "127.0.0.1:8080"),
            ("http://node.example/", "http://node.example/json_rpc", "node.example:80"),
            ("http://[::1]:1/json_rpc", "http://[::1]:1/json_rpc", "[::1]:1"),
            ("http://node:2/xelis/", "http://node:2/xelis/json_rpc", "node:2"),
            ("ws://node:2/json_rpc", "http://node:2/json_rpc", "node:2"),
            ("wss://node", "https://node/json_rpc", "node:443"),
        ] {
            let endpoint = Endpoint::parse(input)?;
            assert_eq!(endpoint.url.as_str(), full);
            assert_eq!(authority(&endpoint.url), authority_text);
            assert_eq!(endpoint.websocket_url(), full.replacen("http", "ws", 1));
        }
        Ok(())
    }

    #[test]
    fn credentials_move_from_the_url_into_a_header() -> anyhow::Result<()> {
        // The example of RFC 7617.
        let endpoint = Endpoint::parse("https://Aladdin:open%20sesame@node")?;
        assert_eq!(endpoint.url.as_str(), "https://node/json_rpc");
        let header = endpoint.authorization.expect("credentials");
        assert_eq!(header, "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
        Ok(())
    }

    #[test]
    fn invalid_urls_are_rejected_without_leaking_passwords() {
        for url in [
            "",
            "127.0.0.1:8080",
            "localhost:8080",
            "ftp://node",
            "http://",
            "http://node/?a=1",
            "http://pool:secret@node:80800",
            "http//pool:secret@node:8080",
            "pool:secret@node:8080",
        ] {
            let error = Endpoint::parse(url).map(drop).expect_err(url);
            assert!(!format!("{error} {error:?}").contains("secret"), "{error:?}");
        }
    }
}
