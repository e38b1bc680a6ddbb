//! Chooses which connection to evict when the node, an IP address or a network is full.
//!
//! A connection's rank rises as it logs in, logs in as a worker that the ledger knows, and gets a
//! share accepted. When all permits are taken, a new connection evicts the oldest unauthorized one.
//! Every connection starts unauthorized, so some permits are reserved for that rank. While the
//! reserve is not filled, a worker without an accepted share is evicted instead: new workers before
//! known ones, and the oldest first. A connection with an accepted share is never evicted.
//!
//! Real miners can therefore connect even if unauthorized connections fill the node. A known name
//! ranks below an accepted share because names are public.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use ipnet::IpNet;

use crate::abuse::connection_limits::ConnectionLimits;
use crate::server::disconnect::DisconnectSignal;

/// A connection's priority when the node is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// Not logged in yet.
    Unauthorized,
    /// Logged in as a worker that has no work in the ledger.
    New,
    /// Logged in as a worker that the ledger knows.
    Known,
    /// Has an accepted share.
    Working,
}

const RANKS: usize = 4;

impl Rank {
    /// Returns the metric label.
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Unauthorized => "unauthorized",
            Self::New => "new",
            Self::Known => "known",
            Self::Working => "working",
        }
    }

    /// Returns the error message for an evicted connection of this rank.
    pub(crate) fn eviction_message(self) -> &'static str {
        match self {
            Self::Unauthorized => {
                "the node is full and is closing its oldest unauthorized connection"
            }
            Self::New => {
                "the node is full and reserves its connections for known workers, use another node"
            }
            Self::Known | Self::Working => {
                "the node is full and this connection has no accepted shares, use another node"
            }
        }
    }
}

/// A connection's handle for raising its rank and for being evicted.
pub(crate) struct Ticket {
    pub(crate) number: u64,
    /// The client's address; unset until a proxy has reported it.
    pub(super) ip: OnceLock<IpAddr>,
    limits: Arc<ConnectionLimits>,
    /// Signals the connection to close.
    pub(crate) disconnect: DisconnectSignal,
}

impl Ticket {
    pub(crate) fn new(number: u64, limits: Arc<ConnectionLimits>) -> Arc<Self> {
        Arc::new(Self {
            number,
            ip: OnceLock::new(),
            limits,
            disconnect: DisconnectSignal::default(),
        })
    }

    /// Marks the connection as authorized. Returns `false` if the worker is new and the remaining
    /// permits are reserved for known workers.
    pub(crate) fn try_authorize(&self, is_known: bool) -> bool {
        self.limits.try_authorize(self.number, is_known)
    }

    /// Records that the connection has an accepted share.
    pub(crate) fn note_work(&self) {
        self.limits.raise(self.number, Rank::Working);
    }
}

/// All open connections by rank and age.
#[derive(Default)]
pub(crate) struct ConnectionsByRank {
    by_rank: [BTreeMap<u64, Arc<Ticket>>; RANKS],
    /// Number of evicted connections that have not closed yet.
    closing: usize,
}

impl ConnectionsByRank {
    /// Returns the number of permits in use.
    pub(crate) fn taken(&self) -> usize {
        self.by_rank.iter().map(BTreeMap::len).sum()
    }

    pub(crate) fn closing(&self) -> usize {
        self.closing
    }

    /// Returns the number of permits held by authorized connections.
    pub(crate) fn authorized(&self) -> usize {
        self.taken() - self.count(Rank::Unauthorized)
    }

    pub(crate) fn count(&self, rank: Rank) -> usize {
        self.by_rank[rank as usize].len()
    }

    /// Adds a new connection at the lowest rank.
    pub(crate) fn insert(&mut self, ticket: Arc<Ticket>) {
        self.by_rank[Rank::Unauthorized as usize].insert(ticket.number, ticket);
    }

    /// Removes a closed connection.
    pub(crate) fn remove(&mut self, number: u64) {
        let had_permit = self.by_rank.iter_mut().any(|rank| rank.remove(&number).is_some());
        if !had_permit {
            self.closing = self.closing.saturating_sub(1);
        }
    }

    /// Raises a connection to `rank`, unless it already has that rank or a higher one.
    pub(crate) fn raise(&mut self, number: u64, rank: Rank) {
        let (lower, higher) = self.by_rank.split_at_mut(rank as usize);
        let found = lower.iter_mut().find_map(|rank| rank.remove(&number));
        if let (Some(ticket), Some(target)) = (found, higher.first_mut()) {
            target.insert(number, ticket);
        }
    }

    /// Evicts the oldest connection of the lowest rank, if any can be evicted. Unauthorized
    /// connections are evicted last while there are fewer than `unauthorized_reserve` of them.
    pub(crate) fn evict(&mut self, unauthorized_reserve: usize) -> Option<(Rank, Arc<Ticket>)> {
        let is_crowded = self.count(Rank::Unauthorized) >= unauthorized_reserve;
        let ranks = if is_crowded {
            [Rank::Unauthorized, Rank::New, Rank::Known]
        } else {
            [Rank::New, Rank::Known, Rank::Unauthorized]
        };
        let evicted = ranks.into_iter().find_map(|rank| {
            let (_, ticket) = self.by_rank[rank as usize].pop_first()?;
            Some((rank, ticket))
        });
        self.closing += usize::from(evicted.is_some());
        evicted
    }

    /// Evicts the oldest connection from `network` that has no accepted share. Its rank does not
    /// matter, or idle logins under known names would outlast every new rig beside them.
    pub(crate) fn evict_from(&mut self, network: IpNet) -> Option<(Rank, Arc<Ticket>)> {
        let is_inside = |ticket: &Ticket| ticket.ip.get().is_some_and(|ip| network.contains(ip));
        let (number, rank) = [Rank::Unauthorized, Rank::New, Rank::Known]
            .into_iter()
            .filter_map(|rank| {
                let oldest = self.by_rank[rank as usize].values().find(|it| is_inside(it))?;
                Some((oldest.number, rank))
            })
            .min()?;
        let ticket = self.by_rank[rank as usize].remove(&number)?;
        self.closing += 1;
        Some((rank, ticket))
    }
}
