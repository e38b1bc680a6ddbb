//! Decides whether a node without a ledger may create a pool (guarantee P20).
//!
//! A missing volume or a reinstalled host looks like a first start, and may have lost its backups
//! too. A pool is therefore created only with a permit: an empty file in the data directory, which
//! the node removes once it has a pool, and which is lost with the volume.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::Context;
use raftpool_adapter::WalletUse;
use raftpool_store::PERMIT_PREFIX;

use crate::config::{CoinConfig, Config};
use crate::host::files;
use crate::host::unix_user::NodeUser;
use crate::terminal::formatting::error_chain;

/// The wallets with which one pool may be created.
#[derive(Debug, Clone, Copy)]
pub enum Permit {
    /// Only wallets that have never earned a block or paid anybody. An operator who rebuilds a host
    /// also writes a new configuration, so that alone shows no wish for an empty pool.
    NewWallet,
    AnyWallet,
}

/// The reason why no pool is created.
#[derive(Debug, thiserror::Error)]
pub enum Blocker {
    /// No operator has requested a pool in this directory.
    #[error("{data_directory} has no pool, and no permit to create one")]
    NoPermit { data_directory: String },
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
            Self::NoPermit { .. } | Self::UsedWallet { .. } => {
                "a new pool would forget what the miners of a former one are owed"
            }
            Self::Unknown { .. } => "start the daemon and the wallet, and let them sync",
        };
        format!(
            "{first}. To continue a former pool, mount the data directory's volume, join the \
             cluster if other nodes still run, or else restore the pool (see `raftpool help \
             RestoreFromBackup`). To start a new pool, run `raftpool pool create`"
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
    if Permit::AnyWallet.path(directory).exists() {
        return Ok(());
    }
    if !Permit::NewWallet.path(directory).exists() {
        return Err(Blocker::NoPermit { data_directory: directory.display().to_string() });
    }
    let mut result = Ok(());
    for config in config.coins() {
        let data_directory = directory.display().to_string();
        let coin = config.kind.coin().name.clone();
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

impl Permit {
    /// Permits one new pool in the data directory, and creates that for the node's user.
    ///
    /// # Errors
    ///
    /// Fails if the directory cannot be created or written.
    pub fn give(self, data_directory: &Path) -> anyhow::Result<()> {
        let place = NodeUser::of(data_directory)?.create_own_directory(data_directory)?;
        match files::write_new(&self.path(&place), b"") {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            result => result
                .with_context(|| format!("cannot write {}", self.path(data_directory).display())),
        }
    }

    /// Returns whether the data directory has this permit.
    pub fn is_given(self, data_directory: &Path) -> bool {
        self.path(data_directory).exists()
    }

    fn path(self, data_directory: &Path) -> PathBuf {
        let suffix = match self {
            Self::NewWallet => "-on-new-wallet",
            Self::AnyWallet => "",
        };
        data_directory.join(format!("{PERMIT_PREFIX}{suffix}"))
    }
}

/// Removes the permits, if there are any.
pub(crate) fn end_permits(data_directory: &Path) -> anyhow::Result<()> {
    for path in [Permit::NewWallet, Permit::AnyWallet].map(|permit| permit.path(data_directory)) {
        match std::fs::remove_file(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            result => result.with_context(|| format!("cannot remove {}", path.display()))?,
        }
    }
    Ok(())
}
