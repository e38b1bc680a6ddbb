//! The directories to which a node writes, and their creation for the service's user.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use anyhow::Context;

use super::{STATE_DIRECTORY, output_of};
use crate::config::Config;
use crate::formatting::error_chain;

/// A joining node receives its paths from another host, which must not gain a directory from which
/// the system reads programs or settings.
const SYSTEM_DIRECTORIES: [&str; 15] = [
    "/bin", "/boot", "/dev", "/etc", "/home", "/lib", "/lib64", "/proc", "/root", "/run", "/sbin",
    "/sys", "/tmp", "/usr", "/var",
];

/// A directory to which the node writes.
pub struct Directory {
    pub key: &'static str,
    pub path: PathBuf,
    /// False where an empty directory would hide the loss of a volume.
    pub is_created_at_start: bool,
}

pub fn directories(config: &Config) -> Vec<Directory> {
    let raw = &config.raw;
    let backup = raw.backup.as_ref();
    let remote_backups = backup.and_then(|it| it.remote.as_ref()?.directory.as_ref());
    let remote_archive = raw.archive.remote.as_ref().and_then(|it| it.directory.as_ref());
    let all = [
        ("node.data_directory", Some(&raw.node.data_directory), false),
        ("backup.directory", backup.map(|it| &it.directory), true),
        ("archive.directory", raw.archive.directory.as_ref(), true),
        ("backup.remote.directory", remote_backups, false),
        ("archive.remote.directory", remote_archive, false),
    ];
    let configured = all.into_iter().filter_map(|(key, path, is_created_at_start)| {
        Some(Directory { key, path: std::path::absolute(path?).ok()?, is_created_at_start })
    });
    configured.collect()
}

/// Creates the directories for backups and the archive. A failure is only printed, because the node
/// can run without its backup disk.
pub fn create_directories(config: &Config) {
    for Directory { key, path, is_created_at_start } in directories(config) {
        if is_created_at_start
            && !path.starts_with(&config.raw.node.data_directory)
            && let Err(error) = create_directory(&path)
        {
            eprintln!("warning: {key}: {}", error_chain(&error));
        }
    }
}

/// Gives the service's user a directory at `path`, if [`can_create_directory`] allows it.
pub fn create_directory(path: &Path) -> anyhow::Result<()> {
    // The node creates these itself, and then owns their parents too.
    let is_left_to_node = path.starts_with(STATE_DIRECTORY) && !path.exists();
    if is_left_to_node || !can_create_directory(path) {
        return Ok(());
    }
    let state = fs::metadata(STATE_DIRECTORY);
    let state = state.with_context(|| format!("cannot inspect {STATE_DIRECTORY}"))?;
    let mut install = Command::new("install");
    install.args(["--directory", "--mode=0700"]);
    install.args([format!("--owner={}", state.uid()), format!("--group={}", state.gid())]);
    output_of(install.arg(path)).map(drop)
}

/// Returns whether `path` is missing, or is root's and empty, in a place that is meant for data and
/// whose file system is mounted.
pub fn can_create_directory(path: &Path) -> bool {
    let is_unused = fs::symlink_metadata(path).map_or(true, |found| {
        found.uid() == 0 && fs::read_dir(path).is_ok_and(|mut entries| entries.next().is_none())
    });
    // The node could have planted a link.
    let is_direct = !path.ancestors().any(Path::is_symlink);
    is_unused && is_direct && is_meant_for_data(path) && !path.ancestors().any(awaits_mount)
}

fn is_meant_for_data(path: &Path) -> bool {
    let is_below = |parent: &&str| path.parent().is_some_and(|it| it.starts_with(parent));
    let is_system = SYSTEM_DIRECTORIES.iter().any(|it| path.starts_with(it))
        && ![STATE_DIRECTORY, "/var/backups"].iter().any(is_below);
    path.is_absolute() && !is_system && !path.components().any(|it| it == Component::ParentDir)
}

fn awaits_mount(path: &Path) -> bool {
    let is_in = |table| output_of(Command::new("findmnt").args([table, "--mountpoint"]).arg(path));
    is_in("--fstab").is_ok() && is_in("--kernel").is_err()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_directories_are_never_given_to_the_node() {
        for path in ["/backup/pool", "/mnt/a", "/var/backups/pool", "/var/lib/raftpool/new"] {
            assert!(is_meant_for_data(Path::new(path)), "{path}");
        }
        for path in ["/etc/a.d", "/mnt/../etc/a.d", "/var/backups", "/var/spool/a", "/tmp/a", "a"] {
            assert!(!is_meant_for_data(Path::new(path)), "{path}");
        }
    }
}
