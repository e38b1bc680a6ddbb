//! Configuration of a simulated network.
//!
//! The network does not read its environment. The clock and the random seed are part of the
//! configuration.

use std::{net::IpAddr, net::Ipv4Addr, path::PathBuf, sync::Arc};

use raftpool_xelis_chain::Network;
use raftpool_xelis_pow::Algorithm;

use crate::dialect::Dialect;

/// How far the topoheight of XELIS's mainnet has been seen above its height.
pub const MAINNET_TOPOHEIGHT_GAP: u32 = 1_344_610;

/// Returns the caller's time in milliseconds since the Unix epoch.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// Determines the network difficulty of the next block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DifficultyRule {
    /// Constant, unless a control call changes it.
    Fixed(u128),
    /// Adjusts by at most 10% per block, toward one block per `block_time_ms`.
    Retarget { start: u128, minimum: u128 },
}

/// Listen addresses of the servers. Port 0 selects a free port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListenConfig {
    /// Interface of every listener.
    pub host: IpAddr,
    /// Port of the first daemon. Further daemons use consecutive ports, unless it is 0.
    pub daemon_port: u16,
    /// Port of the first wallet. Further wallets use consecutive ports, unless it is 0.
    pub wallet_port: u16,
    pub control_port: u16,
}

/// Configuration of a simulated network.
#[derive(Clone)]
pub struct DevnetConfig {
    /// Network used to encode addresses. The chain itself is always private.
    pub network: Network,
    /// Proof-of-work algorithm of all blocks.
    pub algorithm: Algorithm,
    pub difficulty: DifficultyRule,
    /// Target block time. It is reported to clients and used for difficulty adjustment.
    pub block_time_ms: u64,
    /// Depth in heights at which a block becomes stable (24 on the real network).
    pub stable_depth: u64,
    /// Maximum distance below the best tip at which a template still merges another tip, in
    /// heights.
    pub merge_depth: u64,
    /// Topoheight of the block at height 0. Daemons report all lower ones as pruned. A saved chain
    /// keeps its own gap.
    pub topoheight_gap: u32,
    /// Number of daemons that share the chain.
    pub daemons: usize,
    /// Number of wallets. They share one key, but each has its own cache.
    pub wallets: usize,
    /// Peer count reported by `p2p_status`. With `None`, peer-to-peer is disabled and the call
    /// fails.
    pub p2p_peers: Option<u64>,
    /// Response dialect of all daemons and wallets.
    pub dialect: Dialect,
    /// Interval at which a foreign miner produces blocks. `None` disables it.
    pub auto_mine_every_ms: Option<u64>,
    /// How far that miner's clock is ahead.
    pub auto_mine_ahead_ms: u64,
    /// Minimum interval between getwork jobs on one connection.
    pub getwork_rate_limit_ms: u64,
    /// Seed from which the wallet's key is derived.
    pub wallet_seed: String,
    /// Seed of a second key, which gets as many wallets as the first, numbered after them.
    pub spare_wallet_seed: Option<String>,
    /// User name for the wallet's Basic authentication.
    pub wallet_username: String,
    /// Password for the wallet's Basic authentication.
    pub wallet_password: String,
    pub listen: ListenConfig,
    /// Whether to open no sockets. Daemons and wallets are then reached through
    /// [`Control::call`](crate::Control::call), and the ports of `listen` only name them.
    pub is_in_process: bool,
    /// File that persists the state. With `None`, the state is kept in memory only.
    pub state_file: Option<PathBuf>,
    pub clock: Clock,
    /// Seed for proofs, extra nonces and foreign miners.
    pub seed: u64,
}

impl DevnetConfig {
    /// Creates a configuration with the official daemon's defaults, one daemon and one wallet, on
    /// free loopback ports.
    ///
    /// The difficulty is 10, the block time is 5 seconds, and a block is stable after 24 heights.
    #[must_use]
    pub fn new(clock: Clock, seed: u64) -> Self {
        Self {
            network: Network::Devnet,
            algorithm: Algorithm::V3,
            difficulty: DifficultyRule::Fixed(10),
            block_time_ms: 5_000,
            stable_depth: 24,
            merge_depth: 6,
            topoheight_gap: 0,
            daemons: 1,
            wallets: 1,
            p2p_peers: Some(8),
            dialect: Dialect::default(),
            auto_mine_every_ms: None,
            auto_mine_ahead_ms: 0,
            getwork_rate_limit_ms: 500,
            wallet_seed: crate::DEFAULT_WALLET_SEED.to_owned(),
            spare_wallet_seed: None,
            wallet_username: "wallet".to_owned(),
            wallet_password: "wallet".to_owned(),
            listen: ListenConfig {
                host: IpAddr::V4(Ipv4Addr::LOCALHOST),
                daemon_port: 0,
                wallet_port: 0,
                control_port: 0,
            },
            is_in_process: false,
            state_file: None,
            clock,
            seed,
        }
    }
}
