//! Fits a node's connections into its open file limit, so that clients cannot take the descriptors
//! that the ledger and the peers need.

use raftpool_stratum::StratumSection;

use crate::config::RawConfig;
use crate::system::raise_open_file_limit;

/// File descriptors needed besides miner connections: for the store, peers and the API.
pub const OTHER_FILES: u64 = 2_048;

/// The file descriptors that a node needs and has.
#[derive(Debug, Clone, Copy)]
pub struct OpenFiles {
    /// The configured miner connections of all coins.
    pub connections: u64,
    /// The system's limit, if it is too low.
    pub low_limit: Option<u64>,
}

impl OpenFiles {
    /// Raises the process's limit as far as the configuration needs and the system allows.
    pub fn raise(config: &RawConfig) -> Self {
        let coins = config.coin_configs().into_iter();
        let limits = coins.map(|coin| coin.sections.stratum.connections_max as u64);
        let files = Self { connections: limits.fold(0, u64::saturating_add), low_limit: None };
        Self { low_limit: raise_open_file_limit(files.needed()).err(), ..files }
    }

    /// Returns the limit that the configuration needs.
    pub fn needed(self) -> u64 {
        self.connections.saturating_add(OTHER_FILES)
    }

    /// Returns the number of miner connections that fit.
    pub fn connections_allowed(self) -> u64 {
        let available = |limit: u64| limit - OTHER_FILES.min(limit / 2);
        self.low_limit.map_or(u64::MAX, available).min(self.connections)
    }

    /// Lowers the connection limits to what fits, for each coin in proportion.
    pub fn fit(self, config: &mut RawConfig) {
        let Some(limit) = self.low_limit else {
            return;
        };
        let allowed = self.connections_allowed();
        let lower = |stratum: &mut StratumSection| {
            let share = (stratum.connections_max as u64).saturating_mul(allowed) / self.connections;
            stratum.connections_max = share.max(1) as usize;
        };
        lower(&mut config.stratum);
        config.coins.values_mut().for_each(|coin| lower(&mut coin.stratum));
        config.api.files_max = Some(((limit - allowed) / 4).max(1) as usize);
        tracing::warn!(
            limit,
            needed = self.needed(),
            connections_max = allowed,
            "the open file limit is too low; accepting fewer connections"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn miners_leave_files_for_the_ledger() {
        for (connections, low_limit, allowed) in [
            (20_000, None, 20_000),
            (20_000, Some(20_000), 17_952),
            (20_000, Some(1_024), 512),
            (100, Some(1_024), 100),
        ] {
            assert_eq!(OpenFiles { connections, low_limit }.connections_allowed(), allowed);
        }
    }
}
