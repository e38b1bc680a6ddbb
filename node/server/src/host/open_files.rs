//! Fits a node's connections into its open file limit. The store and the peers come first, then the
//! miners, and visitors get what is left.

use raftpool_stratum::StratumSection;

use crate::config::RawConfig;
use crate::system::raise_open_file_limit;

/// File descriptors that no miner may take: for the store, peers, daemons and operators. A quarter
/// is for the API if the limit leaves it nothing else.
pub const OTHER_FILES: u64 = 2_048;

/// The file descriptors that a node needs and has.
#[derive(Debug, Clone, Copy)]
pub struct OpenFiles {
    /// The configured miner connections of all coins.
    pub connections: u64,
    /// The configured connections of the API, including its event streams.
    pub api_connections: u64,
    /// The system's limit, if it is too low.
    pub low_limit: Option<u64>,
}

impl OpenFiles {
    /// Raises the process's limit as far as the configuration needs and the system allows.
    pub fn raise(config: &RawConfig) -> Self {
        let coins = config.coin_configs().into_iter();
        let limits = coins.map(|coin| coin.sections.stratum.connections_max as u64);
        let files = Self {
            connections: limits.fold(0, u64::saturating_add),
            api_connections: config.api.to_config().connections_max as u64,
            low_limit: None,
        };
        Self { low_limit: raise_open_file_limit(files.needed()).err(), ..files }
    }

    /// Returns the limit that the configuration needs.
    pub fn needed(self) -> u64 {
        self.connections.saturating_add(self.api_connections).saturating_add(OTHER_FILES)
    }

    /// Returns the number of miner connections that fit.
    pub fn connections_allowed(self) -> u64 {
        self.low_limit.map_or(u64::MAX, |limit| limit - reserved(limit)).min(self.connections)
    }

    /// Returns the number of API connections that fit beside the miners.
    pub fn api_connections_allowed(self) -> u64 {
        let available = |limit: u64| {
            let left = limit - reserved(limit) - self.connections_allowed();
            left.max(reserved(limit) / 4).max(1)
        };
        self.low_limit.map_or(u64::MAX, available).min(self.api_connections)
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
        config.api.files_max = Some(self.api_connections_allowed() as usize);
        let api = config.api.to_config();
        tracing::warn!(
            limit,
            needed = self.needed(),
            connections_max = allowed,
            api_connections_max = api.connections_max,
            event_streams_max = api.event_streams_max,
            "the open file limit is too low; accepting fewer connections"
        );
    }
}

fn reserved(limit: u64) -> u64 {
    OTHER_FILES.min(limit / 2)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::ApiSection;

    #[test]
    fn ledger_comes_before_miners_and_miners_before_visitors() {
        for (connections, low_limit, expected) in [
            (20_000, None, (20_000, 7_024, 6_000)),
            (20_000, Some(29_071), (20_000, 7_023, 5_999)),
            (20_000, Some(25_000), (20_000, 2_952, 1_928)),
            (20_000, Some(20_000), (17_952, 512, 256)),
            (20_000, Some(1_024), (512, 128, 64)),
            (200, Some(4_096), (200, 1_848, 924)),
            (100, Some(1_024), (100, 412, 206)),
        ] {
            let files = OpenFiles { connections, api_connections: 7_024, low_limit };
            assert_eq!(files.needed(), connections + 9_072);
            let files_max = Some(files.api_connections_allowed() as usize);
            let api = ApiSection { files_max, ..ApiSection::default() }.to_config();
            let allowed = (files.connections_allowed(), api.connections_max, api.event_streams_max);
            assert_eq!(allowed, expected, "{low_limit:?}");
            assert!(2 * api.connections_per_ip_max < api.connections_max, "{low_limit:?}");
        }
    }
}
