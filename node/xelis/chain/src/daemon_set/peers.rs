//! Whether a daemon is in touch with its network.

use std::time::Duration;

use tokio::time::Instant;

use crate::{daemon::SyncStatus, network::Network};

/// Whether a daemon needs peers to be believed. One without any looks synced, whatever the network
/// does: peers turn away whoever missed a fork, and its own chain goes on with nobody but the pool.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum PeersNeeded {
    /// It may stand alone.
    #[default]
    Never,
    /// Where it looks for peers: one that was told not to is meant to stand alone.
    WithP2p,
    /// It is no use without peers.
    Always,
}

impl PeersNeeded {
    /// What holds on a network unless somebody knows better.
    pub fn on(network: Network) -> Self {
        match network {
            Network::Mainnet => Self::Always,
            Network::Testnet => Self::WithP2p,
            Network::Stagenet | Network::Devnet => Self::Never,
        }
    }

    /// Whether a daemon of this status has what it needs.
    pub fn are_met_by(self, status: &SyncStatus) -> bool {
        let has_p2p = status.best_topoheight.is_some();
        match self {
            Self::Never => true,
            Self::WithP2p => status.peers > 0 || !has_p2p,
            Self::Always => status.peers > 0,
        }
    }
}

/// Since when a daemon is without the peers it needs.
pub(super) struct Company {
    needed: PeersNeeded,
    alone_max: Duration,
    alone_since: Option<Instant>,
}

impl Company {
    pub(super) fn new(needed: PeersNeeded, alone_max: Duration) -> Self {
        Self { needed, alone_max, alone_since: None }
    }

    /// Takes note of a new status; true when it has been alone for too long.
    pub(super) fn is_cut_off(&mut self, status: &SyncStatus) -> bool {
        if self.needed.are_met_by(status) {
            self.alone_since = None;
            return false;
        }
        let since = *self.alone_since.get_or_insert_with(Instant::now);
        since.elapsed() >= self.alone_max
    }
}
