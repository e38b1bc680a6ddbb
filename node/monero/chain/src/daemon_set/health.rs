//! Daemon health: whether a daemon's view of the chain is usable.

use std::{fmt, mem::discriminant};

use crate::{ChainError, Daemon, Network, daemon::Info};

/// Maximum number of blocks that a daemon may be behind another member without counting as lagging.
pub const LAG_BLOCKS_MAX: u64 = 2;

/// The result of a daemon's last poll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Health {
    /// Not polled yet.
    Unchecked,
    Healthy,
    /// The poll failed.
    Unreachable(ChainError),
    /// The daemon is on the given network instead of the expected one.
    WrongNetwork(Network),
    /// The daemon is still downloading the chain.
    NotSynchronized,
    /// The daemon can neither receive nor relay blocks.
    NoPeers,
    /// The daemon is the given number of blocks behind another member.
    Lagging(u64),
}

/// A member of a [`crate::DaemonSet`].
#[derive(Debug, Clone)]
pub struct MemberStatus {
    pub daemon: Daemon,
    pub health: Health,
    /// The response to the last poll.
    pub info: Option<Info>,
}

impl Health {
    /// Evaluates a poll result without considering the other members.
    pub(super) fn from_poll(poll: &Result<Info, ChainError>, network: Network) -> Self {
        match poll {
            Err(error) => Self::Unreachable(error.clone()),
            Ok(info) if info.network != network => Self::WrongNetwork(info.network),
            Ok(info) if !info.is_synchronized => Self::NotSynchronized,
            Ok(info) if info.peers == Some(0) && network != Network::Regtest => Self::NoPeers,
            Ok(_) => Self::Healthy,
        }
    }
}

/// Completes a sentence that begins with the daemon's name.
impl fmt::Display for Health {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unchecked => f.write_str("has not been checked yet"),
            Self::Healthy => f.write_str("is healthy"),
            Self::Unreachable(error) => write!(f, "is unreachable: {}", error.failure),
            Self::WrongNetwork(network) => write!(f, "is on the wrong network ({network})"),
            Self::NotSynchronized => f.write_str("is not synchronized"),
            Self::NoPeers => f.write_str("has no peers"),
            Self::Lagging(blocks) => write!(f, "is {blocks} blocks behind"),
        }
    }
}

impl MemberStatus {
    pub(super) fn log_change_from(&self, old: &Health) {
        let (daemon, health) = (self.daemon.name(), &self.health);
        match health {
            _ if discriminant(health) == discriminant(old) => {}
            Health::Healthy => tracing::info!(daemon, "a Monero daemon {health}"),
            _ => tracing::warn!(daemon, "a Monero daemon {health}"),
        }
    }

    /// Returns the tip's height if the daemon is healthy or only lagging.
    fn comparable_height(&self) -> Option<u64> {
        let is_sound = matches!(self.health, Health::Healthy | Health::Lagging(_));
        self.info.as_ref().filter(|_| is_sound).map(|info| info.tip_height)
    }
}

/// Marks otherwise healthy members as lagging or healthy, relative to the highest tip among them.
pub(super) fn mark_lagging(members: &mut [MemberStatus]) {
    let highest = members.iter().filter_map(MemberStatus::comparable_height).max();
    for member in members {
        if let (Some(highest), Some(height)) = (highest, member.comparable_height()) {
            member.health = match highest - height {
                0..=LAG_BLOCKS_MAX => Health::Healthy,
                blocks => Health::Lagging(blocks),
            };
        }
    }
}
