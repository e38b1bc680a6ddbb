//! Configuration of the admin panel's listener.

use std::net::{Ipv6Addr, SocketAddr};

use axum::http::uri::Authority;
use ipnet::IpNet;
use raftpool_config::forms;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::foundation::input::{shorten, trimmed};

const LOOPBACK_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

/// The `[panel]` section: the listen address and access restrictions.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PanelConfig {
    /// Address to listen on. A non-loopback address requires `hosts`, and either `[api.tls]` (the
    /// panel uses the same certificate) or `proxied_from`.
    #[serde(deserialize_with = "forms::address")]
    #[schemars(with = "String")]
    pub listen: SocketAddr,
    /// Host names that browsers can use to open the panel. If empty, only localhost and loopback
    /// addresses are accepted.
    #[serde(deserialize_with = "forms::texts")]
    pub hosts: Vec<String>,
    /// Client networks that can access the panel. If empty, all networks are allowed.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub allowed_from: Vec<IpNet>,
    /// Networks of trusted reverse proxies, as in `[api]`.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub proxied_from: Vec<IpNet>,
}

impl Default for PanelConfig {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 8002)),
            hosts: Vec::new(),
            allowed_from: Vec::new(),
            proxied_from: Vec::new(),
        }
    }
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
        if self.allowed_from.is_empty() {
            Vec::new()
        } else {
            [&self.allowed_from[..], &self.proxied_from].concat()
        }
    }
}

/// Returns the normalized host of `HOST[:PORT]`.
pub(super) fn normalize_host(text: &str) -> Option<String> {
    let authority: Authority = text.parse().ok()?;
    let host = authority.host().trim_end_matches('.');
    (!host.is_empty() && !text.contains(['@', '*', ','])).then(|| host.to_ascii_lowercase())
}
