//! Attributes connections to clients for the connection limits.

use std::net::SocketAddr;
use std::sync::Arc;

use ipnet::IpNet;
use raftpool_net::limit::{ConnectionLimiter, Permit, source_of};

use super::idle::{IdleConnections, Slot};
use crate::foundation::client_ip::is_in_networks;

/// Admits clients while connection permits are available, or an idle connection can be evicted.
#[derive(Clone)]
pub(super) struct Gate {
    connections: ConnectionLimiter,
    idle: Arc<IdleConnections>,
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
    pub(super) slot: Arc<Slot>,
    gate: Gate,
}

impl Gate {
    pub(super) fn new(open_max: usize, per_ip_max: usize, proxies: &[IpNet]) -> Self {
        let connections = ConnectionLimiter::new(open_max, per_ip_max);
        Self { connections, idle: Arc::default(), proxies: proxies.into() }
    }

    /// Admits a new connection unless a limit is reached.
    pub(super) fn admit(&self, peer: SocketAddr) -> Option<Client> {
        let is_proxy = is_in_networks(&self.proxies, peer.ip());
        Some(Client {
            peer,
            is_proxy,
            is_forwarded: false,
            slot: Arc::new(Slot::new(Arc::clone(&self.idle), self.permit(peer, is_proxy)?)),
            gate: self.clone(),
        })
    }

    fn permit(&self, peer: SocketAddr, is_proxy: bool) -> Option<Permit> {
        if !is_proxy && self.connections.is_full_for(peer.ip()) {
            // Strangers can share an address, so idle connections must not keep them out.
            self.idle.evict_of(source_of(peer.ip()));
        } else if self.connections.is_full() {
            let held = self.connections.open_of(peer.ip());
            // A client with many requests in progress must not evict a miner that is about to send
            // its only one.
            self.idle.evict(|client| self.connections.open_of(client) >= held);
        }
        if is_proxy {
            self.connections.admit_exempt(peer.ip())
        } else {
            self.connections.admit(peer.ip())
        }
    }
}

impl Client {
    /// Reassigns a load balancer's connection to the original client. Returns `None` if that client
    /// has reached its limit.
    pub(super) fn forward(self, source: SocketAddr) -> Option<Self> {
        let is_proxy = is_in_networks(&self.gate.proxies, source.ip());
        self.slot.exchange_permit(|| self.gate.permit(source, is_proxy))?;
        Some(Self { peer: source, is_proxy, is_forwarded: true, ..self })
    }

    /// Acquires another permit for this client unless a limit is reached.
    pub(super) fn extra_permit(&self) -> Option<Permit> {
        self.gate.permit(self.peer, self.is_proxy)
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    fn connect(gate: &Gate, host: u8) -> Option<Client> {
        let client = gate.admit(SocketAddr::from(([192, 0, 2, host], 4_711)))?;
        is_open(&client).then_some(client)
    }

    /// Lets the connection run until it waits.
    fn is_open(client: &Client) -> bool {
        client.slot.run(pin!(pending::<()>())).now_or_never().is_none()
    }

    #[test]
    fn newcomer_evicts_the_oldest_idle_connection_of_the_client_with_the_most() {
        let gate = Gate::new(4, 3, &[]);
        let clients = [1, 2, 2, 2].map(|host| connect(&gate, host).unwrap());
        let _request = clients[1].slot.open.begin();
        assert!(is_open(&clients[1]));
        let newcomer = connect(&gate, 3).unwrap();
        assert_eq!(clients.each_ref().map(is_open), [true, true, false, true]);
        drop((clients, newcomer));
        assert_eq!(gate.connections.open(), 0);
    }

    #[test]
    fn address_at_its_limit_evicts_only_its_own_idle_connection() {
        let gate = Gate::new(9, 2, &[]);
        let clients = [1, 2, 2].map(|host| connect(&gate, host).unwrap());
        let neighbour = connect(&gate, 2).unwrap();
        assert_eq!(clients.each_ref().map(is_open), [true, false, true]);
        let _requests = [&clients[2], &neighbour].map(|client| client.slot.open.begin());
        assert!(is_open(&clients[2]) && is_open(&neighbour));
        assert!(connect(&gate, 2).is_none(), "all of its connections are busy");
        assert!(is_open(&clients[0]));
    }

    #[test]
    fn busy_client_evicts_no_client_that_has_fewer_connections() {
        let gate = Gate::new(3, 3, &[]);
        let clients = [1, 2, 2].map(|host| connect(&gate, host).unwrap());
        let _requests = [1, 2].map(|position| clients[position].slot.open.begin());
        assert!(clients.iter().all(is_open));
        assert!(connect(&gate, 2).is_none());
        assert!(clients.iter().all(is_open));
    }

    #[test]
    fn forwarded_client_counts_against_its_own_address() {
        let [balancer, alice, bob] = [[10, 0, 0, 1], [203, 0, 113, 7], [203, 0, 113, 8]]
            .map(|ip| SocketAddr::from((ip, 4_711)));
        let proxies = ["10.0.0.0/8".parse().unwrap()];
        let gate = Gate::new(3, 1, &proxies);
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
