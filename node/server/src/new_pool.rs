//! Decides whether a node without a ledger may create a pool (guarantee P20).
//!
//! A missing volume or a reinstalled host looks like a first start, and may have lost its backups
//! too. The wallet is what the two have in common, so a pool is created without the operator's
//! permission only if its wallets have never earned a block or paid anybody.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::Context;
use raftpool_adapter::WalletUse;

use crate::config::{CoinConfig, Config};
use crate::terminal::formatting::error_chain;

/// The file in the data directory that permits one new pool. It is lost with the ledger, so it never
/// permits a second one.
const PERMIT_FILE: &str = "new-pool";

/// The reason why no pool is created.
#[derive(Debug, thiserror::Error)]
pub enum Blocker {
    /// The wallet may belong to a pool that owes money.
    #[error("{data_directory} has no pool, but the {coin} wallet {evidence}")]
    UsedWallet { data_directory: String, coin: String, evidence: WalletUse },
    /// A daemon or wallet cannot tell yet.
    #[error(
        "{data_directory} has no pool, and it is unknown whether the {coin} wallet is new: {cause}"
    )]
    Unknown { data_directory: String, coin: String, cause: String },
}

impl Blocker {
    /// Returns the operator's next step.
    pub fn advice(&self) -> String {
        let first = match self {
            Self::UsedWallet { .. } => "a new pool would forget what miners are owed",
            Self::Unknown { .. } => "start the daemon and the wallet, and let them sync",
        };
        format!(
            "{first}. To continue a former pool, mount the data directory's volume, join the \
             cluster if other nodes still run, or else restore the pool (see `raftpool help \
             RestoreFromBackup`). To start a new pool on purpose, as in a migration, run `raftpool \
             pool create`"
        )
    }
}

/// Checks once whether a pool may be created. It reads the wallets' passwords itself.
///
/// # Errors
///
/// Returns a used wallet in preference to one whose use is unknown.
pub async fn check(config: &Config) -> Result<(), Blocker> {
    let directory = &config.raw.node.data_directory;
    if permit_path(directory).exists() {
        return Ok(());
    }
    let mut result = Ok(());
    for config in config.coins() {
        let coin = config.kind.coin();
        // Only a node with its wallet adds another coin to the ledger.
        if !coin.params.id.is_default() && config.sections.wallet.is_none() {
            continue;
        }
        let (data_directory, coin) = (directory.display().to_string(), coin.name.clone());
        match wallet_use(&config).await {
            Ok(None) => {}
            Ok(Some(evidence)) => {
                return Err(Blocker::UsedWallet { data_directory, coin, evidence });
            }
            Err(error) => {
                let cause = error_chain(&error);
                result = result.and(Err(Blocker::Unknown { data_directory, coin, cause }));
            }
        }
    }
    result
}

async fn wallet_use(config: &CoinConfig) -> anyhow::Result<Option<WalletUse>> {
    let mut chain = config.chain();
    chain.wallet_password = chain.read_wallet_password()?;
    config.kind.wallet_use(&chain).await
}

/// Permits one new pool in the data directory, whatever its wallets have done.
///
/// # Errors
///
/// Fails if the directory cannot be created or written.
pub fn permit(data_directory: &Path) -> anyhow::Result<()> {
    let path = permit_path(data_directory);
    std::fs::create_dir_all(data_directory)
        .and_then(|()| std::fs::write(&path, ""))
        .with_context(|| format!("cannot write {}", path.display()))
}

/// Ends the permission, if there is one.
pub(crate) fn end_permit(data_directory: &Path) -> anyhow::Result<()> {
    let path = permit_path(data_directory);
    match std::fs::remove_file(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result.with_context(|| format!("cannot remove {}", path.display())),
    }
}

fn permit_path(data_directory: &Path) -> PathBuf {
    data_directory.join(PERMIT_FILE)
}
