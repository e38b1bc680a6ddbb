//! The directories to which a node writes, and their creation for the service's user.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use anyhow::{Context, bail};

use super::{STATE_DIRECTORY, output_of};
use crate::config::Config;
use crate::host::unix_user::{Place, ensure_unused};
use crate::terminal::formatting::error_chain;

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
    let backups = config.backup_directory().to_owned();
    let remote_backups = raw.backup.remote.as_ref().and_then(|it| it.directory.as_ref());
    let remote_archive = raw.archive.remote.as_ref().and_then(|it| it.directory.as_ref());
    let all = [
        ("node.data_directory", Some(&raw.node.data_directory), false),
        ("backup.directory", Some(&backups), true),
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
    hand_over(path, state.uid(), state.gid())
        .with_context(|| format!("cannot create {}", path.display()))
}

/// A running node can change the path at any time, so what counts is the directory that was opened.
fn hand_over(path: &Path, user: u32, group: u32) -> io::Result<()> {
    // The user must be able to pass through new parents, whatever the umask.
    let open_to_all = |it: &fs::File| it.set_permissions(Permissions::from_mode(0o755));
    let place = Place::create_directory_with(path, 0o700, open_to_all)?;
    let directory = fs::File::open(&*place)?;
    if directory.metadata()?.uid() != 0 {
        return Err(io::Error::other("it belongs to another user"));
    }
    ensure_unused(&directory)?;
    directory.set_permissions(Permissions::from_mode(0o700))?;
    fchown(&directory, Some(user), Some(group))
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

/// Fails if `path` is on a volume that `/etc/fstab` lists, and that is not mounted. A file that is
/// written there would disappear under the volume, and return whenever that is missing.
pub fn ensure_mounted(path: &Path) -> anyhow::Result<()> {
    match std::path::absolute(path)?.ancestors().find(|it| awaits_mount(it)) {
        Some(volume) => bail!("{} is not mounted", volume.display()),
        None => Ok(()),
    }
}

fn awaits_mount(path: &Path) -> bool {
    let is_in = |table| output_of(Command::new("findmnt").args([table, "--mountpoint"]).arg(path));
    is_in("--fstab").is_ok() && is_in("--kernel").is_err()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{lchown, symlink};

    use super::*;

    const USER: u32 = 54_321;

    mod external {
        use super::*;

        #[test]
        #[ignore = "needs root"]
        fn path_that_was_swapped_after_the_check_is_not_given_to_the_node() {
            assert!(rustix::process::geteuid().is_root(), "this test could not run: it needs root");
            let root = tempfile::tempdir().unwrap();
            let at = |name: &str| root.path().join(name);
            for name in ["node", "private", "node/full", "node/full/content"] {
                fs::create_dir(at(name)).unwrap();
            }
            symlink(at("private"), at("node/link")).unwrap();
            for name in ["node", "node/link"] {
                lchown(at(name), Some(USER), Some(USER)).unwrap();
            }
            for name in ["node/link", "node/link/backups", "node/full"] {
                assert!(hand_over(&at(name), USER, USER).is_err(), "{name}");
            }
            let access =
                |name| fs::metadata(at(name)).map(|it| (it.uid(), it.mode() & 0o777)).unwrap();
            assert_eq!((access("private").0, access("node/full").0), (0, 0));
            assert_eq!(fs::read_dir(at("private")).unwrap().count(), 0);

            hand_over(&at("node/new/backups"), USER, USER).unwrap();
            assert_eq!(
                (access("node/new"), access("node/new/backups")),
                ((0, 0o755), (USER, 0o700))
            );
        }
    }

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
