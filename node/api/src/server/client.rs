//! Attributes connections to clients for the connection limits.

use std::net::SocketAddr;
use std::sync::Arc;

use ipnet::IpNet;

use super::connections::{Connections, Slot};
use crate::visitor::is_among;

/// Admits clients while connection slots are available.
#[derive(Clone)]
pub(super) struct Gate {
    places: Connections,
    /// Networks of proxies, which are exempt from the per-IP limit.
    proxies: Arc<[IpNet]>,
}

/// The client of a connection. Holds a connection slot until dropped.
pub(super) struct Client {
    /// The remote address, or the original client's address if a PROXY protocol header supplied it.
    pub(super) peer: SocketAddr,
    /// Whether the peer is a trusted proxy.
    pub(super) is_proxy: bool,
    /// Whether the address came from a PROXY protocol header.
    pub(super) is_brought: bool,
    place: Slot,
    gate: Gate,
}

impl Gate {
    pub(super) fn new(places: Connections, proxies: &[IpNet]) -> Self {
        Self { places, proxies: proxies.into() }
    }

    /// Admits a new connection unless a limit is reached.
    pub(super) fn admit(&self, peer: SocketAddr) -> Option<Client> {
        let is_proxy = is_among(&self.proxies, peer.ip());
        Some(Client {
            peer,
            is_proxy,
            is_brought: false,
            place: self.place(peer, is_proxy)?,
            gate: self.clone(),
        })
    }

    fn place(&self, peer: SocketAddr, is_proxy: bool) -> Option<Slot> {
        match is_proxy {
            true => self.places.admit_proxy(peer.ip()),
            false => self.places.admit(peer.ip()),
        }
    }
}

impl Client {
    /// Reassigns a load balancer's connection to the original client. Returns `None` if that client
    /// has reached its limit.
    pub(super) fn bring(self, visitor: SocketAddr) -> Option<Self> {
        let Self { place, gate, .. } = self;
        drop(place);
        let client = gate.admit(visitor)?;
        Some(Self { is_brought: true, ..client })
    }

    /// Acquires another slot for this client unless a limit is reached.
    pub(super) fn further_place(&self) -> Option<Slot> {
        self.gate.place(self.peer, self.is_proxy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whom_a_balancer_brings_counts_for_himself() {
        let [balancer, alice, bob] = [[10, 0, 0, 1], [203, 0, 113, 7], [203, 0, 113, 8]]
            .map(|ip| SocketAddr::from((ip, 4_711)));
        let proxies = ["10.0.0.0/8".parse().unwrap()];
        let gate = Gate::new(Connections::new(3, 1), &proxies);
        let bring = |visitor| gate.admit(balancer).and_then(|client| client.bring(visitor));
        let first = bring(alice).unwrap();
        assert!(first.is_brought && !first.is_proxy && first.peer == alice);
        assert!(bring(alice).is_none(), "one of an address");
        assert!(first.further_place().is_none());
        let _second = bring(bob).unwrap();
        let _health_check = gate.admit(balancer).unwrap();
        assert!(gate.admit(balancer).is_none(), "three in all");
        drop(first);
        assert!(bring(alice).is_some(), "nothing is kept of those refused");
    }
}
