//! Detects addresses in the configuration that lead to another host, as they do in a copy of a lost
//! host's file. Behind NAT they are correct, so they are only warnings.

use std::net::{IpAddr, SocketAddr};

use raftpool_raft::resolve_peer;
use raftpool_server::config::Config;
use raftpool_server::dns::delegation_advice;
use raftpool_server::host::addresses::is_own;

pub(crate) const ADVICE: &str =
    "unless that address is forwarded to this host, correct the key or its DNS record";

/// Describes a host and port that resolve only to other hosts.
pub(crate) async fn mismatch(address: &str) -> Option<String> {
    let resolved = resolve_peer(address).await.ok()?;
    let first = resolved.first()?.ip();
    let is_foreign = !resolved.iter().map(SocketAddr::ip).any(is_own);
    is_foreign.then(|| format!("leads to {first}, which is not an address of this host"))
}

/// Prints what may still keep other nodes from reaching this host.
pub(crate) async fn advise_for_peers(config: &Config) {
    if let Some(cluster) = &config.raw.cluster {
        warn("cluster.address", &cluster.address).await;
    }
}

/// Prints what may still keep miners from reaching this host.
pub(crate) async fn advise_for_miners(config: &Config) {
    if let Some(host) = &config.raw.public.miner_host {
        let address = match host.parse::<IpAddr>() {
            Ok(ip) => SocketAddr::new(ip, 0).to_string(),
            Err(_) => format!("{host}:0"),
        };
        warn("public.miner_host", &address).await;
    }
    if let Some(advice) = delegation_advice(config).await {
        println!("{advice}");
    }
}

async fn warn(key: &str, address: &str) {
    if let Some(mismatch) = mismatch(address).await {
        eprintln!("warning: {key} {mismatch}; {ADVICE}");
    }
}
