//! Detects daemons that are isolated from their network.

use std::time::Duration;

use tokio::time::Instant;

use crate::{daemon::SyncStatus, network::Network};

/// Whether a daemon needs peers to be trusted.
///
/// A daemon without peers always appears synced. Peers reject a daemon that has missed a fork, and
/// its chain then continues with the pool as the only miner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum PeersNeeded {
    /// Peers are not required.
    #[default]
    Never,
    /// Peers are required if P2P is enabled. A daemon with P2P disabled is meant to run alone.
    WithP2p,
    /// Peers are required.
    Always,
}

impl PeersNeeded {
    /// Returns the default for a network.
    pub fn on(network: Network) -> Self {
        match network {
            Network::Mainnet => Self::Always,
            Network::Testnet => Self::WithP2p,
            Network::Stagenet | Network::Devnet => Self::Never,
        }
    }

    /// Returns whether a daemon with this status has the required peers.
    pub fn are_met_by(self, status: &SyncStatus) -> bool {
        let has_p2p = status.best_topoheight.is_some();
        match self {
            Self::Never => true,
            Self::WithP2p => status.peers > 0 || !has_p2p,
            Self::Always => status.peers > 0,
        }
    }
}

/// Tracks how long a daemon has been without the required peers.
pub(super) struct PeerMonitor {
    needed: PeersNeeded,
    isolation_grace: Duration,
    peerless_since: Option<Instant>,
}

impl PeerMonitor {
    pub(super) fn new(needed: PeersNeeded, isolation_grace: Duration) -> Self {
        Self { needed, isolation_grace, peerless_since: None }
    }

    /// Records a new status, and returns whether the daemon has lacked peers for too long.
    pub(super) fn is_isolated(&mut self, status: &SyncStatus) -> bool {
        if self.needed.are_met_by(status) {
            self.peerless_since = None;
            return false;
        }
        let since = *self.peerless_since.get_or_insert_with(Instant::now);
        since.elapsed() >= self.isolation_grace
    }
}
