//! The systemd service that the Debian package and `ops/setup/install.sh` install.

mod directories;
mod sandbox;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, ensure};

pub use directories::{
    Directory, can_create_directory, create_directories, create_directory, directories,
    ensure_mounted,
};
pub use sandbox::{Sandbox, privileged_listeners};

pub const UNIT: &str = "raftpool";
pub const CONFIG_FILE: &str = "/etc/raftpool/raftpool.toml";
/// The service may always write here, and its user is the owner.
pub const STATE_DIRECTORY: &str = "/var/lib/raftpool";
pub(crate) const DATA_DIRECTORY: &str = "/var/lib/raftpool/data";
/// The credential that the supplied unit loads whatever the configuration.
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

/// Returns whether this process is the service.
pub fn is_this_process() -> bool {
    std::env::var_os("CREDENTIALS_DIRECTORY").is_some_and(|directory| directory == CREDENTIALS)
}

/// Returns whether the service has stopped with an error, or waits to be restarted after one.
pub fn has_failed() -> bool {
    property("SubState").is_ok_and(|state| state == "failed" || state.starts_with("auto-restart"))
}

/// Returns the command that starts the node of this configuration file.
pub fn start_command(file: &Path) -> String {
    if is_config(file) {
        format!("systemctl enable --now {UNIT}")
    } else {
        format!("raftpool run {}", file.display())
    }
}

/// Returns the original of one of the service's secrets, given the path of the original or of the
/// service's copy. Returns `None` for any other path.
pub fn secret_behind(path: &Path) -> Option<PathBuf> {
    let path = std::path::absolute(path).ok()?;
    let original = Path::new(SECRETS).join(path.file_name()?);
    [SECRETS, CREDENTIALS].map(Path::new).contains(&path.parent()?).then_some(original)
}

/// Returns the path at which this process can read a file. The service has only its copies of the
/// secrets, and those exist only once it has started with them.
pub(crate) fn locate(path: PathBuf) -> PathBuf {
    let Some(original) = secret_behind(&path) else {
        return path;
    };
    let copy = Path::new(CREDENTIALS).join(original.file_name().unwrap_or_default());
    [path, copy].into_iter().find(|path| File::open(path).is_ok()).unwrap_or(original)
}

/// Returns the paths of the secrets that differ from the running service's copies. Only root can
/// compare them.
pub fn replaced_secrets() -> Vec<String> {
    let copies = std::fs::read_dir(CREDENTIALS).into_iter().flatten().flatten();
    let replaced = copies.filter_map(|copy| {
        let original = Path::new(SECRETS).join(copy.file_name());
        let differs = std::fs::read(&original).ok()? != std::fs::read(copy.path()).ok()?;
        differs.then(|| original.display().to_string())
    });
    replaced.collect()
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

fn property(name: &str) -> anyhow::Result<String> {
    output_of(Command::new("systemctl").args(["show", "--value", "--property", name, UNIT]))
}

/// Runs a command that must succeed.
fn output_of(command: &mut Command) -> anyhow::Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.output().with_context(|| format!("cannot run {program}"))?;
    let complaint = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{program} failed: {}", complaint.trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
