//! Limits on the number and rate of connections: in total, per IP address and per network.
//!
//! The limits apply before a miner has sent anything, so only its address is known. After a
//! failover, a farm behind one address reconnects all at once. The allowed burst therefore equals
//! the limit on open connections, and only repeated reconnects are throttled.
//!
//! Strangers can share an address, so one that has reached its limit makes room like a full node. A
//! private address may stand for all miners, and only the total limit applies to it.

use std::hash::Hash;
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use governor::{DefaultKeyedRateLimiter, Quota, RateLimiter};
use ipnet::IpNet;
use parking_lot::Mutex;
use raftpool_net::ip::is_private;
use raftpool_net::limit::{ConnectionLimiter, Permit, subnet_of};

use crate::abuse::eviction::{ConnectionsByRank, Rank, Ticket};
use crate::availability::Availability;
use crate::config::StratumConfig;
use crate::metrics::ByLabel;
use crate::server::disconnect::DisconnectReason;

/// Prefix length of one network. Hosts are assigned such prefixes as a whole.
const NETWORK_BITS_V4: u8 = 24;
const NETWORK_BITS_V6: u8 = 64;
/// Connection rate limit of a network, as a multiple of the limit of one address.
const NETWORK_RATE_FACTOR: u32 = 4;

/// One in this many permits is reserved for connections that have not authorized yet.
const UNAUTHORIZED_RESERVE_DIVISOR: usize = 100;
/// Maximum number of evicted connections that are still closing. Each holds a socket without a
/// permit.
const CLOSING_MAX: usize = 1_024;

/// Error message for a connection that is evicted in favour of one from its address or network.
const CROWDED: &str =
    "too many connections from this IP address or network, and this one has no accepted shares";

/// Error message for the miners of a node that is being drained.
pub(crate) const DRAINED: &str = "this node is being drained, use another node";

/// Tracks open connections and the rate of new ones.
pub(crate) struct ConnectionLimits {
    total_max: usize,
    /// Above this many authorized connections, only known workers are admitted.
    unreserved_max: usize,
    /// Number of permits reserved for connections that have not authorized yet.
    unauthorized_reserve: usize,
    by_ip: ConnectionLimiter,
    by_network: ConnectionLimiter,
    rate_of_ip: DefaultKeyedRateLimiter<IpAddr>,
    rate_of_network: DefaultKeyedRateLimiter<IpNet>,
    /// Whether all new connections are rejected.
    is_drained: AtomicBool,
    availability: Availability,
    /// Evicted connections, by rank.
    shed: ByLabel,
    open: Mutex<OpenConnections>,
}

#[derive(Default)]
struct OpenConnections {
    next: u64,
    connections: ConnectionsByRank,
}

/// The reason why a connection is rejected; also used as a metric label.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ConnectionRejection {
    NodeFull,
    /// The node is being drained.
    Drained,
    /// The node cannot serve the coin, for the reason in this message.
    Unavailable(Arc<str>),
    AddressFull,
    NetworkFull,
    TooFast,
}

impl ConnectionRejection {
    pub(crate) fn label(&self) -> &'static str {
        match self {
            Self::NodeFull => "too_many",
            Self::Drained => "drained",
            Self::Unavailable(_) => "unavailable",
            Self::AddressFull => "too_many_of_address",
            Self::NetworkFull => "too_many_of_network",
            Self::TooFast => "too_fast",
        }
    }

    pub(crate) fn message(&self) -> String {
        let message = match self {
            Self::NodeFull => "this node has reached its connection limit, use another node",
            Self::Drained => DRAINED,
            Self::Unavailable(message) => &**message,
            Self::AddressFull => "too many connections from this IP address",
            Self::NetworkFull => "too many connections from this network",
            Self::TooFast => {
                "too many new connections from this IP address or network, try again in a minute"
            }
        };
        message.to_owned()
    }
}

/// The permit of one open connection, released on drop.
pub struct ConnectionPermit {
    limits: Arc<ConnectionLimits>,
    ticket: Arc<Ticket>,
    /// The permits of the client's address and network; `None` until a proxy has reported them.
    permits: Option<[Permit; 2]>,
}

impl ConnectionLimits {
    pub(crate) fn new(
        config: &StratumConfig,
        availability: Availability,
        shed: ByLabel,
    ) -> Arc<Self> {
        let per_ip = config.section.connections_per_ip_max;
        let per_network = config.section.connections_per_network_max;
        let rate = config.section.connects_per_minute_per_ip_max;
        let network_rate = rate.saturating_mul(NETWORK_RATE_FACTOR);
        Arc::new(Self {
            total_max: config.section.connections_max,
            unreserved_max: config.section.unreserved_connections(),
            unauthorized_reserve: (config.section.connections_max / UNAUTHORIZED_RESERVE_DIVISOR)
                .max(1),
            by_ip: ConnectionLimiter::per_group(per_ip, |ip| ip),
            by_network: ConnectionLimiter::per_group(per_network, |ip| network_of(ip).addr()),
            rate_of_ip: limiter(rate, per_ip),
            rate_of_network: limiter(network_rate, per_network),
            is_drained: AtomicBool::new(false),
            availability,
            shed,
            open: Mutex::new(OpenConnections::default()),
        })
    }

    /// Admits a connection whose address is not known yet, evicting another one if necessary.
    ///
    /// # Errors
    ///
    /// Fails if the node is full and no connection can be evicted.
    pub(crate) fn admit(self: &Arc<Self>) -> Result<ConnectionPermit, ConnectionRejection> {
        self.acquire_permit(&mut self.open.lock())
    }

    /// Admits a connection from a known address.
    ///
    /// # Errors
    ///
    /// Fails if the node is full and no connection can be evicted, if the address or its network
    /// exceeds a connection or rate limit.
    pub(crate) fn admit_from(
        self: &Arc<Self>,
        ip: IpAddr,
    ) -> Result<ConnectionPermit, ConnectionRejection> {
        let mut open = self.open.lock();
        // Check first, so that a rejected connection causes no eviction.
        let permits = self.acquire_permits(&mut open, ip)?;
        let mut permit = self.acquire_permit(&mut open)?;
        permit.assign(ip, permits);
        Ok(permit)
    }

    fn acquire_permit(
        self: &Arc<Self>,
        open: &mut OpenConnections,
    ) -> Result<ConnectionPermit, ConnectionRejection> {
        if open.connections.taken() >= self.total_max {
            if open.connections.closing() >= CLOSING_MAX {
                return Err(ConnectionRejection::NodeFull);
            }
            let (rank, ticket) = open
                .connections
                .evict(self.unauthorized_reserve)
                .ok_or(ConnectionRejection::NodeFull)?;
            self.close_evicted(rank, &ticket, rank.eviction_message());
        }
        open.next += 1;
        let ticket = Ticket::new(open.next, self.clone());
        open.connections.insert(ticket.clone());
        Ok(ConnectionPermit { limits: self.clone(), ticket, permits: None })
    }

    /// Counts a new connection from `ip` against its address and network, if it is allowed.
    fn acquire_permits(
        &self,
        open: &mut OpenConnections,
        ip: IpAddr,
    ) -> Result<[Permit; 2], ConnectionRejection> {
        // A host that reaches a dual-stack socket over both IPv4 and IPv6 must count as one.
        let ip = ip.to_canonical();
        if self.is_drained.load(Ordering::Relaxed) {
            return Err(ConnectionRejection::Drained);
        }
        // Before the rate limits, so that retries during an outage do not count against a miner.
        if let Err(reason) = self.availability.admission() {
            return Err(ConnectionRejection::Unavailable(reason.message()));
        }
        let network = network_of(ip);
        let is_within_rate = is_private(ip)
            || (self.rate_of_ip.check_key(&ip).is_ok()
                && self.rate_of_network.check_key(&network).is_ok());
        if !is_within_rate {
            return Err(ConnectionRejection::TooFast);
        }
        // Room at the address is room in its network too.
        if self.by_ip.is_full_for(ip) {
            self.make_room(open, ip.into(), ConnectionRejection::AddressFull)?;
        } else if self.by_network.is_full_for(ip) {
            self.make_room(open, network, ConnectionRejection::NetworkFull)?;
        }
        // An evicted connection keeps its permits until it has closed.
        let permits = self.by_ip.admit_exempt(ip).zip(self.by_network.admit_exempt(ip));
        permits.map(Into::into).ok_or(ConnectionRejection::NodeFull)
    }

    /// Evicts a connection from `network`, or fails with `rejection`.
    fn make_room(
        &self,
        open: &mut OpenConnections,
        network: IpNet,
        rejection: ConnectionRejection,
    ) -> Result<(), ConnectionRejection> {
        if open.connections.closing() >= CLOSING_MAX {
            return Err(rejection);
        }
        let (rank, ticket) = open.connections.evict_from(network).ok_or(rejection)?;
        self.close_evicted(rank, &ticket, CROWDED);
        Ok(())
    }

    fn close_evicted(&self, rank: Rank, ticket: &Ticket, message: &str) {
        self.shed.of(rank.label()).inc();
        ticket.disconnect.trigger(DisconnectReason::Shed, message.to_owned());
    }

    /// Sets whether all new connections are rejected.
    pub(crate) fn set_drained(&self, is_drained: bool) {
        self.is_drained.store(is_drained, Ordering::Relaxed);
    }

    /// Returns the number of connections that hold a permit.
    pub(crate) fn open(&self) -> usize {
        self.open.lock().connections.taken()
    }

    /// Returns whether only known workers are admitted.
    pub(crate) fn is_full(&self) -> bool {
        self.open.lock().connections.authorized() >= self.unreserved_max
    }

    /// See [`Ticket::try_authorize`]. An evicted connection is unaffected, because it is about to
    /// close.
    pub(crate) fn try_authorize(&self, number: u64, is_known: bool) -> bool {
        let connections = &mut self.open.lock().connections;
        let may_stay = is_known || connections.authorized() < self.unreserved_max;
        if may_stay {
            let rank = if is_known { Rank::Known } else { Rank::New };
            connections.raise(number, rank);
        }
        may_stay
    }

    pub(crate) fn raise(&self, number: u64, rank: Rank) {
        self.open.lock().connections.raise(number, rank);
    }

    /// Removes the state of addresses that have been idle for a long time. Call it periodically.
    pub(crate) fn prune_idle(&self) {
        self.rate_of_ip.retain_recent();
        self.rate_of_network.retain_recent();
    }
}

impl ConnectionPermit {
    /// Assigns the permit to `ip`. Only the first call has an effect.
    ///
    /// # Errors
    ///
    /// Fails if the address or its network exceeds a connection or rate limit.
    pub(crate) fn claim(&mut self, ip: IpAddr) -> Result<(), ConnectionRejection> {
        if self.permits.is_none() {
            let permits = self.limits.acquire_permits(&mut self.limits.open.lock(), ip)?;
            self.assign(ip, permits);
        }
        Ok(())
    }

    fn assign(&mut self, ip: IpAddr, permits: [Permit; 2]) {
        self.ticket.ip.get_or_init(|| ip.to_canonical());
        self.permits = Some(permits);
    }

    pub(crate) fn ticket(&self) -> &Arc<Ticket> {
        &self.ticket
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut open = self.limits.open.lock();
        open.connections.remove(self.ticket.number);
        // Under the lock, so that a permit and its permits become free together.
        self.permits = None;
    }
}

fn network_of(ip: IpAddr) -> IpNet {
    subnet_of(ip, NETWORK_BITS_V4, NETWORK_BITS_V6)
}

/// Creates a limiter that allows a burst of `open_max` and then `per_minute`.
fn limiter<K>(per_minute: u32, open_max: usize) -> DefaultKeyedRateLimiter<K>
where
    K: Hash + Eq + Clone,
{
    let burst = u32::try_from(open_max).unwrap_or(u32::MAX).max(per_minute);
    let positive = |count| NonZeroU32::new(count).unwrap_or(NonZeroU32::MIN);
    RateLimiter::keyed(Quota::per_minute(positive(per_minute)).allow_burst(positive(burst)))
}

#[cfg(test)]
mod tests;
