//! A real daemon and wallet, without which a node does not add Monero.

use anyhow::Result;
use raftpool_monero_chain::regtest::{RegtestDaemon, RegtestWallet};
use tempfile::TempDir;

pub(crate) struct MoneroServers {
    wallet: RegtestWallet,
    daemon: RegtestDaemon,
    directory: TempDir,
}

impl MoneroServers {
    pub(crate) async fn start() -> Result<Self> {
        let directory = tempfile::tempdir()?;
        let daemon = RegtestDaemon::start(&directory.path().join("daemon")).await?;
        let wallet = RegtestWallet::start(&directory.path().join("wallet"), &daemon).await?;
        Ok(Self { wallet, daemon, directory })
    }

    /// Writes the password files, and returns a node's `[coins.monero]` section.
    pub(crate) fn section(&self) -> Result<String> {
        let Self { wallet, daemon, directory } = self;
        let daemon_password = directory.path().join("daemon-password");
        let wallet_password = directory.path().join("wallet-password");
        std::fs::write(&daemon_password, &daemon.login().password)?;
        std::fs::write(&wallet_password, &wallet.login().password)?;
        Ok(format!(
            r#"[coins.monero]
pool = {{ network = "regtest", address = "{address}" }}
daemon = {{ urls = ["{daemon_url}"] }}
wallet = {{ url = "{wallet_url}", username = "{wallet_user}", password_file = {wallet_password:?} }}
options = {{ randomx_mode = "light", daemon_username = "{daemon_user}", daemon_password_file = {daemon_password:?} }}
stratum = {{ listen = ["127.0.0.1:0"], verifier_threads = 1 }}
"#,
            address = wallet.address(),
            daemon_url = daemon.url(),
            daemon_user = daemon.login().username,
            wallet_url = wallet.url(),
            wallet_user = wallet.login().username,
        ))
    }
}
