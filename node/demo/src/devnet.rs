//! `raftpool devnet`

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use raftpool_server::process::{DevnetAddresses, write_addresses};
use raftpool_server::shutdown;
use raftpool_server::system::now_ms;
use raftpool_xelis_devnet::{
    DEFAULT_WALLET_SEED, Devnet, DevnetConfig, Dialect, DifficultyRule, ListenConfig,
};
use raftpool_xelis_pow::Algorithm;

/// Like the real network, the simulated one rejects a block whose timestamp is further ahead.
const MAX_CLOCK_AHEAD_MS: u64 = 2_000;

/// The wallet's password if no file is given. Acceptable on loopback, for coins that have no value.
const DEFAULT_PASSWORD: &str = "pool";

/// Run a simulated XELIS network: daemon, wallet and control interface
///
/// Serves the official daemon's JSON-RPC, events and getwork WebSocket and the official wallet's
/// JSON-RPC, with real proof of work at a configurable difficulty. It is intended for evaluation
/// and testing; its coins have no value.
#[derive(Debug, Args)]
pub struct DevnetArgs {
    /// IP address on which all servers listen
    #[arg(long, default_value = "127.0.0.1")]
    host: std::net::IpAddr,
    /// Port of the daemon's RPC server; for any of the ports, 0 selects a free one
    #[arg(long, default_value_t = 18080)]
    daemon_port: u16,
    /// Port of the wallet's RPC server
    #[arg(long, default_value_t = 18081)]
    wallet_port: u16,
    /// Port of the control interface
    #[arg(long, default_value_t = 18082)]
    control_port: u16,
    /// Number of daemons, each with a wallet that has the same key; additional ones use consecutive
    /// ports
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=16))]
    backends: u8,
    /// Fill each block with up to this many bytes of third-party transactions, which affects the
    /// base fee
    #[arg(long, value_name = "BYTES", default_value_t = 0)]
    traffic_bytes: u64,
    /// Network difficulty
    #[arg(long, default_value_t = 10_000)]
    difficulty: u64,
    /// Proof-of-work algorithm version
    #[arg(long, value_enum, default_value_t = AlgorithmName::V3)]
    algorithm: AlgorithmName,
    /// Interval between blocks from a simulated external miner, in milliseconds; 0 disables them
    #[arg(long, value_name = "MS", default_value_t = 5_000)]
    foreign_block_every_ms: u64,
    /// How far the external miner's clock runs ahead, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=MAX_CLOCK_AHEAD_MS))]
    foreign_clock_ahead_ms: u64,
    /// Depth at which a block becomes stable
    #[arg(long, default_value_t = 24)]
    stable_depth: u64,
    /// How far a new chain's topoheight is above its height; the daemon reports the gap as pruned
    #[arg(long, value_name = "BLOCKS", default_value_t = 0)]
    topoheight_gap: u32,
    /// Response format of the daemon and wallet: that of release 1.25, or one with every error
    /// message replaced and most error kinds removed
    #[arg(long, default_value_t, value_parser = dialect(), ignore_case = true)]
    dialect: Dialect,
    /// Username for the wallet's RPC server
    #[arg(long, default_value = "pool")]
    wallet_username: String,
    /// File containing the password for the wallet's RPC server; the default password is `pool`
    #[arg(long, value_name = "FILE")]
    wallet_password_file: Option<PathBuf>,
    /// Text from which the wallet's key is derived; use another one for another address
    #[arg(long, value_name = "TEXT", default_value = DEFAULT_WALLET_SEED)]
    wallet_seed: String,
    /// Save the network state to this file, and resume from it
    #[arg(long, value_name = "FILE")]
    state_file: Option<PathBuf>,
    /// Write the listen addresses and the wallet's address to this file as JSON
    #[arg(long, value_name = "FILE")]
    addresses_file: Option<PathBuf>,
    /// Stop when standard input is closed
    #[arg(long)]
    exit_on_stdin_close: bool,
}

/// A version of XelisHash.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum AlgorithmName {
    /// Used for the first blocks of older test networks
    V1,
    /// Used until the switch to 5-second blocks
    V2,
    /// The current version
    V3,
}

impl From<AlgorithmName> for Algorithm {
    fn from(name: AlgorithmName) -> Self {
        match name {
            AlgorithmName::V1 => Self::V1,
            AlgorithmName::V2 => Self::V2,
            AlgorithmName::V3 => Self::V3,
        }
    }
}

/// Returns a parser for response formats that lists them in the help.
pub(crate) fn dialect() -> impl TypedValueParser<Value = Dialect> {
    PossibleValuesParser::new(Dialect::ALL.map(Dialect::as_str))
        .try_map(|name| name.parse::<Dialect>())
}

pub(crate) fn addresses_of(devnet: &Devnet) -> DevnetAddresses {
    DevnetAddresses {
        daemons: devnet.daemon_urls(),
        wallets: devnet.wallet_urls(),
        daemon: devnet.daemon_url(),
        wallet: devnet.wallet_url(),
        control: devnet.control_url(),
        pool_address: devnet.control().wallet_address(),
    }
}

pub async fn execute(args: &DevnetArgs) -> anyhow::Result<()> {
    raftpool_server::system::log_to_stderr("info");
    let devnet =
        Devnet::start(configuration(args)?).await.context("cannot start the simulated network")?;
    devnet.control().set_traffic(0, args.traffic_bytes);
    let addresses = addresses_of(&devnet);
    for (daemon, wallet) in addresses.daemons.iter().zip(&addresses.wallets) {
        println!("daemon   {daemon}");
        println!("wallet   {wallet}");
    }
    println!("control  {}", addresses.control);
    println!("address  {}", addresses.pool_address);
    print!("{}", next_steps(args, &addresses));
    if let Some(file) = &args.addresses_file {
        write_addresses(file, &addresses)
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    let reason = shutdown::requested(args.exit_on_stdin_close).await?;
    tracing::info!(reason, "stopping");
    devnet.shutdown().await.context("cannot save the network state")
}

/// Returns the wallet's login, and the command that configures a pool for this network.
fn next_steps(args: &DevnetArgs, addresses: &DevnetAddresses) -> String {
    let DevnetAddresses { daemon, wallet, pool_address, .. } = addresses;
    let user = &args.wallet_username;
    let password = match &args.wallet_password_file {
        Some(file) => format!("the password in {}", file.display()),
        None => format!("password {DEFAULT_PASSWORD}"),
    };
    format!(
        "login    user {user}, {password}\n\n\
         To configure a pool for this network, run this in another terminal:\n  \
         raftpool config init single --network devnet --pool-address {pool_address} \
         --daemon {daemon} --wallet {wallet} --wallet-user {user} --output raftpool.toml\n"
    )
}

fn configuration(args: &DevnetArgs) -> anyhow::Result<DevnetConfig> {
    let wallet_password = match &args.wallet_password_file {
        Some(file) => raftpool_base::text::read(file)
            .with_context(|| format!("cannot read {}", file.display()))?
            .trim_end()
            .to_owned(),
        None => DEFAULT_PASSWORD.to_owned(),
    };
    Ok(DevnetConfig {
        difficulty: DifficultyRule::Fixed(args.difficulty.into()),
        algorithm: args.algorithm.into(),
        daemons: args.backends.into(),
        wallets: args.backends.into(),
        stable_depth: args.stable_depth,
        topoheight_gap: args.topoheight_gap,
        dialect: args.dialect,
        auto_mine_every_ms: (args.foreign_block_every_ms > 0)
            .then_some(args.foreign_block_every_ms),
        auto_mine_ahead_ms: args.foreign_clock_ahead_ms,
        wallet_username: args.wallet_username.clone(),
        wallet_password,
        wallet_seed: args.wallet_seed.clone(),
        listen: ListenConfig {
            host: args.host,
            daemon_port: args.daemon_port,
            wallet_port: args.wallet_port,
            control_port: args.control_port,
        },
        state_file: args.state_file.clone(),
        ..DevnetConfig::new(Arc::new(now_ms), rand::random())
    })
}
