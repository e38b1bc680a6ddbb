//! The mining endpoints that this node advertises.

use std::net::SocketAddr;

use raftpool_ledger::view::scheme_name;
use raftpool_proto::node::MinerEndpoint;
use raftpool_stratum::{Encryption, Listener};

use crate::config::{CoinConfig, ConfigError, mining_listeners};

/// Returns the distinct endpoints of the mining listeners, in configuration order. Fails if a
/// listener names an unknown scheme.
pub(super) fn advertised(
    config: &CoinConfig,
    addresses: &[SocketAddr],
) -> Result<Vec<MinerEndpoint>, ConfigError> {
    let host = config.sections.public.miner_host.as_deref();
    let starting_difficulty = config.sections.stratum.starting_difficulty;
    let listeners = mining_listeners(&config.sections.stratum)?.into_iter();
    let endpoint = |(listener, address): (Listener, &SocketAddr)| MinerEndpoint {
        protocol: listener.protocol.name().into(),
        host: advertised_host(host, address),
        port: address.port().into(),
        encryption: match listener.encryption {
            Encryption::Plain => "plain",
            Encryption::Tls => "tls",
            Encryption::Both => "both",
        }
        .into(),
        starting_difficulty: listener.starting_difficulty.unwrap_or(starting_difficulty),
        default_scheme: listener.default_scheme.map_or("", scheme_name).into(),
    };
    let mut endpoints = Vec::new();
    for endpoint in listeners.zip(addresses).map(endpoint) {
        // Listeners on several interfaces can share a port, and then have the same public address.
        if !endpoints.contains(&endpoint) {
            endpoints.push(endpoint);
        }
    }
    Ok(endpoints)
}

/// Returns the configured host, or else the listen address. A wildcard address cannot be connected
/// to, so it yields an empty string.
fn advertised_host(host: Option<&str>, address: &SocketAddr) -> String {
    match host {
        Some(host) => host.to_owned(),
        None if address.ip().is_unspecified() => String::new(),
        None => address.ip().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_address_is_not_advertised() {
        let everywhere = "0.0.0.0:5077".parse().unwrap();
        let one = "192.0.2.7:5077".parse().unwrap();
        assert_eq!(advertised_host(None, &everywhere), "");
        assert_eq!(advertised_host(None, &one), "192.0.2.7");
        assert_eq!(advertised_host(Some("eu.pool.example"), &one), "eu.pool.example");
    }
}
