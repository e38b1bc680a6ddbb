//! Monero in the demo: the real daemon and wallet on a private chain, and a miner.
//!
//! One task alternates between third-party blocks and the miner's shares. Blocks arrive a hundred
//! times as often as on mainnet, so an independently running miner would lose many of its blocks in
//! races.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use raftpool_monero_chain::Address;
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_monero_mining::miner::Miner;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::network::{NODES, reserve_port, write};

/// The coin's name, which is also the name of its subdirectory in the demo directory.
pub(super) const NAME: &str = "monero";
/// Display name of the miner.
pub(super) const MINER_NAME: &str = "carol";

const PROGRAMS: [&str; 3] = ["monerod", "monero-wallet-rpc", "setpriv"];
/// Shares have difficulty 1, so one in eight is a block. Generating a block takes about eight
/// hashes.
const NETWORK_DIFFICULTY: u64 = 8;
const BLOCKS_PER_TURN: u32 = 3;
/// Enough for more than 1 H/s. The API rounds hashrates down, and estimates earnings from them.
const SHARES_PER_TURN: u32 = 8;
/// Gives a block-finding share time to reach the daemon before anything else is mined at its
/// height.
const SHARE_PAUSE: Duration = Duration::from_millis(200);
/// Delay before retrying after a daemon or node failure.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const SHARE_TIMEOUT: Duration = Duration::from_secs(10);
/// Consecutive failures of the daemon after which the demo stops.
const FAILURES_MAX: u32 = 10;
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// The running chain. Dropping it kills the programs.
pub(super) struct DemoMonero {
    programs: Arc<Programs>,
    /// Each node's stratum address.
    pub(super) stratum: Vec<SocketAddr>,
    driver: JoinSet<anyhow::Error>,
}

struct Programs {
    daemon: RegtestDaemon,
    wallet: RegtestWallet,
    directory: PathBuf,
}

pub(super) fn miner_address() -> Address {
    regtest::address(1)
}

/// Fails with installation instructions if a required program is missing.
pub(super) fn check_programs() -> anyhow::Result<()> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    for program in PROGRAMS {
        ensure!(
            std::env::split_paths(&path).any(|directory| directory.join(program).is_file()),
            "cannot run Monero in the demo: {program} is not on the PATH; install the packages \
             monero and util-linux, or run `make demo COINS=xelis,monero`"
        );
    }
    Ok(())
}

impl DemoMonero {
    /// Starts or resumes the chain and the wallet in the demo's directory.
    pub(super) async fn start(demo_directory: &Path) -> anyhow::Result<Self> {
        let directory = demo_directory.join(NAME);
        let mut daemon = RegtestDaemon::start(&directory.join("daemon")).await?;
        let missing =
            regtest::BLOCKS_BEFORE_MINING.saturating_sub(daemon.client().info().await?.tip_height);
        let (wallet_directory, others) = (directory.join("wallet"), regtest::address(0));
        let (wallet, _) = tokio::try_join!(
            RegtestWallet::start(&wallet_directory, &daemon),
            daemon.generate(missing, &others)
        )?;
        daemon.restart_with_difficulty(NETWORK_DIFFICULTY).await?;
        write(&directory.join("daemon-password"), &daemon.login().password)?;
        write(&directory.join("wallet-password"), &wallet.login().password)?;
        let mut stratum = Vec::new();
        for _ in NODES {
            let port = reserve_port(0).context("cannot find free ports")?;
            stratum.push(SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
        }
        Ok(Self {
            programs: Arc::new(Programs { daemon, wallet, directory }),
            stratum,
            driver: JoinSet::new(),
        })
    }

    /// Returns the coin's configuration sections for the node at this position in [`NODES`]. All
    /// nodes share one daemon and one wallet.
    pub(super) fn sections(&self, position: usize) -> String {
        let Programs { daemon, wallet, .. } = &*self.programs;
        format!(
            r#"
[coins.monero.pool]
network = "regtest"
address = "{address}"
[coins.monero.daemon]
urls = ["{daemon_url}"]
[coins.monero.wallet]
url = "{wallet_url}"
username = "{wallet_username}"
password_file = "../{NAME}/wallet-password"
[coins.monero.options]
randomx_mode = "light"
daemon_username = "{daemon_username}"
daemon_password_file = "../{NAME}/daemon-password"
[coins.monero.stratum]
listen = ["{stratum}"]
starting_difficulty = 1
minimum_difficulty = 1
maximum_difficulty = 1
verifier_threads = 1
[coins.monero.payout]
step_interval_ms = 1000
resend_interval_ms = 5000
retry_interval_ms = 3000
[coins.monero.settings]
payout_threshold_atomic = 1000000000000
payout_interval_ms = 20000
"#,
            address = wallet.address(),
            daemon_url = daemon.url(),
            daemon_username = daemon.login().username,
            wallet_url = wallet.url(),
            wallet_username = wallet.login().username,
            stratum = self.stratum[position],
        )
    }

    pub(super) fn start_mining(&mut self) {
        let (programs, pools) = (self.programs.clone(), self.stratum.clone());
        self.driver.spawn(drive(programs, pools));
    }

    /// Returns an error if the task that drives the chain has stopped.
    pub(super) fn check(&mut self) -> anyhow::Result<()> {
        match self.driver.try_join_next() {
            Some(ended) => Err(ended?),
            None => Ok(()),
        }
    }

    pub(super) async fn stop(mut self) {
        self.driver.shutdown().await;
        // If this fails, the wallet scans the chain again at its next start.
        let _ = timeout(STORE_TIMEOUT, self.programs.wallet.client().store()).await;
    }
}

/// Runs until the daemon fails.
async fn drive(programs: Arc<Programs>, pools: Vec<SocketAddr>) -> anyhow::Error {
    let (mut miner, mut turn, mut failures) = (None, 0_usize, 0);
    loop {
        match advance(&programs).await {
            Ok(()) => failures = 0,
            Err(error) if failures >= FAILURES_MAX => {
                let logs = programs.directory.display();
                return error.context(format!("the Monero daemon failed; see its logs in {logs}"));
            }
            Err(_) => failures += 1,
        }
        for _ in 0..SHARES_PER_TURN {
            let mining = mine_share(miner.take(), pools[turn % pools.len()], &programs.daemon);
            let Ok(Ok(connected)) = timeout(SHARE_TIMEOUT, mining).await else {
                // The node is starting, or was killed.
                turn += 1;
                sleep(RETRY_PAUSE).await;
                break;
            };
            miner = Some(connected);
            sleep(SHARE_PAUSE).await;
        }
    }
}

/// Generates third-party blocks.
async fn advance(programs: &Programs) -> anyhow::Result<()> {
    let others = regtest::address(0);
    for _ in 0..BLOCKS_PER_TURN {
        programs.daemon.generate(1, &others).await?;
    }
    // Without this, the wallet scans only every 20 seconds. Errors are ignored, because the pool
    // reports wallet failures.
    let _ = programs.wallet.client().refresh().await;
    Ok(())
}

/// Every nonce is a share at difficulty 1, so only the node needs RandomX.
async fn mine_share(
    miner: Option<Miner>,
    pool: SocketAddr,
    daemon: &RegtestDaemon,
) -> anyhow::Result<Miner> {
    let height = daemon.client().tip().await?.height + 1;
    let login = format!("{}.laptop", miner_address());
    let mut miner = match miner {
        Some(miner) => miner,
        None => Miner::connect(pool, &login, None).await?,
    };
    while miner.job().height < height {
        miner.next_job().await?;
    }
    miner.mine_share().await?;
    Ok(miner)
}
