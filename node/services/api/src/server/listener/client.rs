//! Attributes connections to clients for the connection limits.

use std::net::SocketAddr;
use std::sync::Arc;

use ipnet::IpNet;
use raftpool_net::limit::{ConnectionLimiter, Permit};

use crate::foundation::client_ip::is_in_networks;

/// Admits clients while connection permits are available.
#[derive(Clone)]
pub(super) struct Gate {
    connections: ConnectionLimiter,
    /// Networks of proxies, which are exempt from the per-IP limit.
    proxies: Arc<[IpNet]>,
}

/// The client of a connection. Holds a connection permit until dropped.
pub(super) struct Client {
    /// The remote address, or the original client's address if a PROXY protocol header supplied it.
    pub(super) peer: SocketAddr,
    /// Whether the peer is a trusted proxy.
    pub(super) is_proxy: bool,
    /// Whether the address came from a PROXY protocol header.
    pub(super) is_forwarded: bool,
    permit: Permit,
    gate: Gate,
}

impl Gate {
    pub(super) fn new(connections: ConnectionLimiter, proxies: &[IpNet]) -> Self {
        Self { connections, proxies: proxies.into() }
    }

    /// Admits a new connection unless a limit is reached.
    pub(super) fn admit(&self, peer: SocketAddr) -> Option<Client> {
        let is_proxy = is_in_networks(&self.proxies, peer.ip());
        Some(Client {
            peer,
            is_proxy,
            is_forwarded: false,
            permit: self.permit(peer, is_proxy)?,
            gate: self.clone(),
        })
    }

    fn permit(&self, peer: SocketAddr, is_proxy: bool) -> Option<Permit> {
        if is_proxy {
            self.connections.admit_proxy(peer.ip())
        } else {
            self.connections.admit(peer.ip())
        }
    }
}

impl Client {
    /// Reassigns a load balancer's connection to the original client. Returns `None` if that client
    /// has reached its limit.
    pub(super) fn forward(self, source: SocketAddr) -> Option<Self> {
        let Self { permit, gate, .. } = self;
        drop(permit);
        let client = gate.admit(source)?;
        Some(Self { is_forwarded: true, ..client })
    }

    /// Acquires another permit for this client unless a limit is reached.
    pub(super) fn extra_permit(&self) -> Option<Permit> {
        self.gate.permit(self.peer, self.is_proxy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forwarded_client_counts_against_its_own_address() {
        let [balancer, alice, bob] = [[10, 0, 0, 1], [203, 0, 113, 7], [203, 0, 113, 8]]
            .map(|ip| SocketAddr::from((ip, 4_711)));
        let proxies = ["10.0.0.0/8".parse().unwrap()];
        let gate = Gate::new(ConnectionLimiter::new(3, 1), &proxies);
        let forward = |source| gate.admit(balancer).and_then(|client| client.forward(source));
        let first = forward(alice).unwrap();
        assert!(first.is_forwarded && !first.is_proxy && first.peer == alice);
        assert!(forward(alice).is_none(), "one of an address");
        assert!(first.extra_permit().is_none());
        let _second = forward(bob).unwrap();
        let _health_check = gate.admit(balancer).unwrap();
        assert!(gate.admit(balancer).is_none(), "three in all");
        drop(first);
        assert!(forward(alice).is_some(), "nothing is kept of those refused");
    }
}
