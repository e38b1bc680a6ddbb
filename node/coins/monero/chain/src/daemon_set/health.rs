//! Daemon health: whether a daemon's view of the chain is usable.

use std::{collections::BTreeMap, fmt, mem::discriminant, time::Duration};

use tokio::time::Instant;

use super::tip::Tip;
use crate::{ChainError, Daemon, Failure, Network, daemon::Info};

/// Maximum number of blocks that a daemon may be behind the others without counting as lagging.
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
    /// The daemon is still downloading the chain, and meanwhile passes calls on to another node.
    Bootstrapping,
    /// The daemon can neither receive nor relay blocks.
    NoPeers,
    /// The daemon's newest block is the given number of minutes old.
    Stuck(u64),
    /// The daemon is the given number of blocks behind the others.
    Lagging(u64),
    /// Another node's daemon is the given number of blocks ahead, and no second node confirms it.
    Unconfirmed(u64),
}

/// A member of a [`crate::DaemonSet`].
#[derive(Debug, Clone)]
pub struct MemberStatus {
    pub daemon: Daemon,
    pub health: Health,
    /// The response to the last poll.
    pub info: Option<Info>,
    pub(super) polled_at: Option<Instant>,
    /// When the daemon's lender last announced it.
    pub(super) announced_at: Option<Instant>,
    /// The value of `announced_at` when the last poll began.
    pub(super) polled_announcement: Option<Instant>,
    /// The number of blocks that the daemon lacked at its last poll, although another had reported
    /// them before that poll began. The age of a poll therefore cannot make a daemon seem behind.
    pub(super) missing_blocks: u64,
    /// The tip that the peers of an own daemon claim. Read only while that daemon lacks blocks.
    pub(super) peers_height: Option<u64>,
    /// `None` unless the set checks the age of blocks.
    pub(super) tip: Option<Tip>,
}

impl Health {
    /// Evaluates a poll result without considering the other members.
    pub(super) fn from_poll(
        poll: &Result<Info, ChainError>,
        tip: Option<Tip>,
        age_max: Duration,
        network: Network,
    ) -> Self {
        let age = tip.map(Tip::age).unwrap_or_default();
        match poll {
            Err(error) if error.failure == Failure::Bootstrapping => Self::Bootstrapping,
            Err(error) => Self::Unreachable(error.clone()),
            Ok(info) if info.network != network => Self::WrongNetwork(info.network),
            Ok(info) if !info.is_synchronized => Self::NotSynchronized,
            Ok(info) if info.peers == Some(0) && network != Network::Regtest => Self::NoPeers,
            Ok(_) if age > age_max => Self::Stuck(age.as_secs() / 60),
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
            Self::Bootstrapping => {
                f.write_str("is not synchronized, and passes on the responses of a bootstrap node")
            }
            Self::NoPeers => f.write_str("has no peers"),
            Self::Lagging(blocks) => write!(f, "is {blocks} blocks behind"),
            Self::Stuck(minutes) => {
                write!(f, "is stuck: its newest block is {minutes} minutes old")
            }
            Self::Unconfirmed(blocks) => {
                write!(f, "is {blocks} blocks ahead, which no other node confirms")
            }
        }
    }
}

impl MemberStatus {
    /// Returns by how many blocks this daemon trails another, if it is one of the node's own and they
    /// exceed [`LAG_BLOCKS_MAX`]. The other daemon may be the wrong one.
    pub fn own_lag_blocks(&self) -> Option<u64> {
        self.comparable_height()?;
        (self.is_own() && self.missing_blocks > LAG_BLOCKS_MAX).then_some(self.missing_blocks)
    }

    /// Returns whether the daemon is this node's own, and not borrowed.
    pub fn is_own(&self) -> bool {
        self.daemon.lender().is_none()
    }

    pub(super) fn log_change_from(&self, old: &Health) {
        let (daemon, health) = (self.daemon.name(), &self.health);
        match health {
            _ if discriminant(health) == discriminant(old) => {}
            Health::Healthy => tracing::info!(daemon, "a Monero daemon {health}"),
            _ => tracing::warn!(daemon, "a Monero daemon {health}"),
        }
    }

    /// Returns the tip's height if the daemon is healthy, apart from that height.
    pub(super) fn comparable_height(&self) -> Option<u64> {
        let is_sound =
            matches!(self.health, Health::Healthy | Health::Lagging(_) | Health::Unconfirmed(_));
        self.info.as_ref().filter(|_| is_sound).map(|info| info.tip_height)
    }
}

/// Returns the height that the chain is known to have reached: that of the node's best own daemon,
/// or a greater one with two witnesses, because one alone may be lying. They are two other nodes, or
/// one and the peers of an own daemon. Without a sound daemon of its own, the node has to believe the
/// highest.
pub(super) fn confirmed_height(members: &[MemberStatus]) -> Option<u64> {
    let mut by_lender = BTreeMap::new();
    for member in members {
        let highest = by_lender.entry(member.daemon.lender()).or_insert(None);
        *highest = member.comparable_height().max(*highest);
    }
    let own = by_lender.remove(&None).flatten();
    let mut borrowed: Vec<u64> = by_lender.into_values().flatten().collect();
    borrowed.sort_unstable();
    let highest = borrowed.pop();
    if own.is_none() {
        return highest;
    }
    let sound = members.iter().filter(|member| member.comparable_height().is_some());
    let peers = sound.filter_map(|member| member.peers_height).max().filter(|it| Some(*it) > own);
    // Peers announce their heights once a minute, so their claim may be a block or two old.
    let by_peers = highest.zip(peers).map(|(highest, peers)| {
        if highest.saturating_sub(peers) <= LAG_BLOCKS_MAX { highest } else { peers }
    });
    own.max(borrowed.pop()).max(by_peers)
}

/// Compares the otherwise healthy members with the confirmed height.
pub(super) fn compare_heights(members: &mut [MemberStatus]) {
    let confirmed = confirmed_height(members);
    for member in members {
        if let (Some(confirmed), Some(height)) = (confirmed, member.comparable_height()) {
            member.health = match confirmed.abs_diff(height) {
                0..=LAG_BLOCKS_MAX => Health::Healthy,
                blocks if height < confirmed => Health::Lagging(blocks),
                blocks => Health::Unconfirmed(blocks),
            };
        }
    }
}
