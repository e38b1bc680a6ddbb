//! The systemd service that the Debian package and `ops/setup/install.sh` install.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, ensure};

pub const UNIT: &str = "raftpool";
const CONFIG_FILE: &str = "/etc/raftpool/raftpool.toml";
/// The only directory to which the service may write.
pub const STATE_DIRECTORY: &str = "/var/lib/raftpool";
pub(crate) const DATA_DIRECTORY: &str = "/var/lib/raftpool/data";
/// The one credential that the supplied unit loads.
pub const WALLET_PASSWORD: &str = "/run/credentials/raftpool.service/wallet-password";
/// Where systemd puts copies of the secrets while the service runs.
const CREDENTIALS: &str = "/run/credentials/raftpool.service";
/// The originals, which only root can read.
const SECRETS: &str = "/etc/raftpool/secrets";

/// Returns whether `file` is the service's configuration. Containers use the same path without
/// systemd.
pub fn is_config(file: &Path) -> bool {
    std::path::absolute(file).is_ok_and(|file| file == Path::new(CONFIG_FILE))
        && Path::new("/run/systemd/system").is_dir()
}

/// Returns the original of one of the service's credentials, or `None` for any other path.
pub fn secret_behind(path: &Path) -> Option<PathBuf> {
    Some(Path::new(SECRETS).join(path.strip_prefix(CREDENTIALS).ok()?))
}

/// Lets commands read a credential while the service is stopped.
pub(crate) fn locate(path: PathBuf) -> PathBuf {
    secret_behind(&path).filter(|_| !Path::new(CREDENTIALS).exists()).unwrap_or(path)
}

/// Runs `systemctl ARGUMENTS raftpool`, which waits until the node listens.
pub fn systemctl(arguments: &[&str]) -> anyhow::Result<()> {
    let status = Command::new("systemctl").args(arguments).arg(UNIT).status();
    ensure!(
        status.context("cannot run systemctl")?.success(),
        "`systemctl {} {UNIT}` failed; see `journalctl --unit {UNIT}`",
        arguments.join(" ")
    );
    Ok(())
}
