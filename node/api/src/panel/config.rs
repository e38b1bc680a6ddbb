//! Configuration of the admin panel's listener.

use std::net::{Ipv6Addr, SocketAddr};

use axum::http::uri::Authority;
use ipnet::IpNet;

use crate::input::{shorten, trimmed};

const LOOPBACK_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

/// The panel's listen address and access restrictions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PanelConfig {
    /// Listen address. Port 0 picks a free port.
    pub listen: SocketAddr,
    /// Host names that browsers may use, on any port. If empty, only loopback names are allowed.
    pub hosts: Vec<String>,
    /// Networks that operators may connect from. If empty, all are allowed.
    pub allowed_from: Vec<IpNet>,
    /// Networks of trusted proxies, which report the client's address and whether it used TLS.
    pub proxied_from: Vec<IpNet>,
}

/// An error while starting the panel.
#[derive(Debug, thiserror::Error)]
pub enum PanelError {
    /// Passwords would be sent over the network unencrypted.
    #[error(
        "panel.listen: {0} is not a loopback address, so the admin panel requires TLS; configure \
         [api.tls], or list the proxy that terminates TLS in panel.proxied_from"
    )]
    NoTls(SocketAddr),
    /// Every request would fail the host check.
    #[error("panel.hosts: list the host names that browsers use to reach {0}")]
    NoHosts(SocketAddr),
    #[error("panel.hosts: invalid host name \"{0}\": expected a name such as panel.pool.example")]
    BadHost(String),
    #[error("the admin panel requires accounts; set accounts.key_file")]
    AccountsOff,
    /// The crypto provider does not support the required TLS versions.
    #[error("cannot set up TLS for the admin panel")]
    Tls(#[source] tokio_rustls::rustls::Error),
    #[error("cannot listen on {address} for the admin panel")]
    Listen {
        address: SocketAddr,
        #[source]
        source: std::io::Error,
    },
}

impl PanelConfig {
    /// Validates the configuration.
    ///
    /// # Errors
    ///
    /// Fails if a non-loopback listener lacks TLS or host names, or if a host name is invalid.
    pub fn check(&self, has_tls: bool) -> Result<(), PanelError> {
        if !self.listen.ip().to_canonical().is_loopback() {
            if !has_tls && self.proxied_from.is_empty() {
                return Err(PanelError::NoTls(self.listen));
            }
            if self.hosts.is_empty() {
                return Err(PanelError::NoHosts(self.listen));
            }
        }
        self.host_names().map(drop)
    }

    /// Returns the hosts as normalized by [`normalize_host`]. They may be configured as URLs copied
    /// from the address bar.
    pub(super) fn host_names(&self) -> Result<Vec<String>, PanelError> {
        if self.hosts.is_empty() {
            return Ok(LOOPBACK_HOSTS.map(str::to_owned).into());
        }
        let names = self.hosts.iter().map(|input| {
            let text = trimmed(input).trim_end_matches('/');
            let text = text.split_once("://").map_or(text, |(_, rest)| rest);
            match text.parse::<Ipv6Addr>() {
                Ok(ip) => Ok(format!("[{ip}]")),
                Err(_) => normalize_host(text).ok_or_else(|| PanelError::BadHost(shorten(input))),
            }
        });
        names.collect()
    }

    /// Returns the networks that may connect. An empty list allows all.
    pub(super) fn peers(&self) -> Vec<IpNet> {
        match self.allowed_from.is_empty() {
            true => Vec::new(),
            false => [&self.allowed_from[..], &self.proxied_from].concat(),
        }
    }
}

/// Returns the normalized host of `HOST[:PORT]`.
pub(super) fn normalize_host(text: &str) -> Option<String> {
    let authority: Authority = text.parse().ok()?;
    let host = authority.host().trim_end_matches('.');
    (!host.is_empty() && !text.contains(['@', '*', ','])).then(|| host.to_ascii_lowercase())
}
