//! Ensures that only the ledger's owner writes to a data directory.
//!
//! Files that root leaves there lock the node's user out of the ledger, immediately or at the next
//! snapshot. Read-only commands need no check, because they create no files.

use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use rustix::fs::{Access, access};
use rustix::process::geteuid;

/// Path to this binary that works even if another user cannot traverse its real path.
const CURRENT_EXE: &str = "/proc/self/exe";

/// The data directory belongs to another user.
#[derive(Debug, thiserror::Error)]
#[error(
    "{} is owned by {owner}: run this command as that user, for example with `runuser -u {owner} \
     -- raftpool ...`, or the node will lose access to its ledger", path.display()
)]
pub struct NotOwner {
    /// The path whose owner was checked.
    path: PathBuf,
    /// The owner's user name, or the user ID if it has none.
    owner: String,
}

/// The user and group that own `path`.
struct Owner {
    user: u32,
    group: u32,
    path: PathBuf,
}

impl Owner {
    /// Returns the owner of the ledger in `directory`. Falls back to the directory itself, and then
    /// to its nearest existing ancestor.
    fn of(directory: &Path) -> anyhow::Result<Self> {
        let header = directory.join("FORMAT");
        let mut candidates = std::iter::once(header.as_path()).chain(directory.ancestors());
        let found = candidates.find_map(|path| {
            // The last ancestor of a relative path is empty, and means the current directory.
            let path = match path.as_os_str().is_empty() {
                true => Path::new("."),
                false => path,
            };
            Some((path, std::fs::metadata(path).ok()?))
        });
        let (path, found) =
            found.with_context(|| format!("cannot inspect {}", directory.display()))?;
        Ok(Self { user: found.uid(), group: found.gid(), path: path.to_owned() })
    }

    fn not_owner(self) -> NotOwner {
        NotOwner {
            owner: user_name(self.user).unwrap_or_else(|| format!("#{}", self.user)),
            path: self.path,
        }
    }
}

/// Checks that this process may write to `directory`.
///
/// # Errors
/// Returns [`NotOwner`] if another user owns the directory and this process either runs as root or
/// lacks write access.
pub(crate) fn ensure_owner(directory: &Path) -> anyhow::Result<()> {
    let owner = Owner::of(directory)?;
    let user = geteuid();
    // A volume that is shared through a group may have an arbitrary owner.
    let may_write = !user.is_root() && access(&owner.path, Access::WRITE_OK).is_ok();
    match user.as_raw() == owner.user || may_write {
        true => Ok(()),
        false => Err(owner.not_owner().into()),
    }
}

/// Ensures that the command runs as the owner of `directory`. Under root, re-executes it as that
/// user. Returns only if this process may continue, or on error.
///
/// # Errors
/// Fails like [`ensure_owner`], or if root cannot switch to the user.
pub(crate) fn become_owner(directory: &Path) -> anyhow::Result<()> {
    let owner = Owner::of(directory)?;
    if !geteuid().is_root() || owner.user == 0 {
        return ensure_owner(directory);
    }
    let (user, group) = (owner.user, owner.group);
    let not_owner = owner.not_owner();
    eprintln!(
        "raftpool: {} is owned by {}; continuing as that user",
        not_owner.path.display(),
        not_owner.owner
    );
    let mut arguments = std::env::args_os();
    let name = arguments.next().unwrap_or_else(|| "raftpool".into());
    // `exec` returns only on failure.
    let error = Command::new(CURRENT_EXE).arg0(name).args(arguments).uid(user).gid(group).exec();
    Err(anyhow::Error::new(error).context(not_owner))
}

/// Looks up a user name in `/etc/passwd`.
fn user_name(user: u32) -> Option<String> {
    let users = std::fs::read_to_string("/etc/passwd").ok()?;
    let mut names = users.lines().filter_map(|line| {
        let mut fields = line.split(':');
        let (name, number) = (fields.next()?, fields.nth(1)?);
        (number.parse() == Ok(user)).then(|| name.to_owned())
    });
    names.next()
}
