//! A real daemon and wallet, without which a node does not add Monero.

use std::path::Path;

use anyhow::Result;
use raftpool_monero_chain::regtest::{RegtestDaemon, RegtestWallet};
use tempfile::TempDir;

pub(crate) const STRATUM_SECTION: &str =
    "[coins.monero.stratum]\nlisten = [\"127.0.0.1:0\"]\nverifier_threads = 1\n";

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

    /// Returns the least configuration with which a node adds Monero.
    pub(crate) fn section(&self) -> Result<String> {
        let servers = sections(self.directory.path(), &self.daemon, &self.wallet, true)?;
        Ok(servers + STRATUM_SECTION)
    }
}

/// Writes the password files into `directory`, and returns the sections that name the servers. The
/// last one is `[coins.monero.options]`.
pub(crate) fn sections(
    directory: &Path,
    daemon: &RegtestDaemon,
    wallet: &RegtestWallet,
    has_wallet: bool,
) -> Result<String> {
    let daemon_password = directory.join("monerod-password");
    let wallet_password = directory.join("monero-password");
    std::fs::write(&daemon_password, &daemon.login().password)?;
    std::fs::write(&wallet_password, &wallet.login().password)?;
    let wallet_section = format!(
        "[coins.monero.wallet]\nurl = {:?}\nusername = {:?}\npassword_file = {wallet_password:?}",
        wallet.url(),
        wallet.login().username
    );
    Ok(format!(
        r#"
[coins.monero.pool]
network = "regtest"
address = "{address}"
[coins.monero.daemon]
urls = ["{url}"]
{wallet_section}
[coins.monero.options]
randomx_mode = "light"
daemon_username = "{username}"
daemon_password_file = {daemon_password:?}
"#,
        address = wallet.address(),
        url = daemon.url(),
        username = daemon.login().username,
        wallet_section = if has_wallet { wallet_section.as_str() } else { "" },
    ))
}
