//! Who may write into a data directory: the user whose books they are.
//!
//! Files that root leaves there keep the node's own user from its books, at once or at the next
//! snapshot. Whoever only looks needs none of this: looking makes no files.

use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use rustix::fs::{Access, access};
use rustix::process::geteuid;

/// This very program, also where its path cannot be walked by another user.
const THIS_PROGRAM: &str = "/proc/self/exe";

/// The data belongs to somebody else.
#[derive(Debug, thiserror::Error)]
#[error(
    "{} is owned by {owner}: run this command as that user, for example with `runuser -u {owner} \
     -- raftpool ...`, or the node will lose access to its ledger", path.display()
)]
pub struct NotOwner {
    /// What belongs to him.
    path: PathBuf,
    /// His name, or his number where he has none.
    owner: String,
}

/// The user and group of somebody, and where that was found.
struct Owner {
    user: u32,
    group: u32,
    path: PathBuf,
}

impl Owner {
    /// Whose books are in a directory; of one without books, whose it is; of one that is yet to be
    /// made, whose the place is.
    fn of(directory: &Path) -> anyhow::Result<Self> {
        let header = directory.join("FORMAT");
        let mut places = std::iter::once(header.as_path()).chain(directory.ancestors());
        let found = places.find_map(|path| {
            // A relative path ends in nothing, which stands for the present directory.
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

    fn refusal(self) -> NotOwner {
        NotOwner {
            owner: name_of(self.user).unwrap_or_else(|| format!("#{}", self.user)),
            path: self.path,
        }
    }
}

/// Refuses to go on where this process would write into the directory of somebody else.
///
/// # Errors
/// [`NotOwner`], when this process is root's and the directory is not, or may not write there.
pub(crate) fn must_own(directory: &Path) -> anyhow::Result<()> {
    let owner = Owner::of(directory)?;
    let user = geteuid();
    // Of a volume that a group shares, the owner may be nobody in particular.
    let may_write = !user.is_root() && access(&owner.path, Access::WRITE_OK).is_ok();
    match user.as_raw() == owner.user || may_write {
        true => Ok(()),
        false => Err(owner.refusal().into()),
    }
}

/// Has this command done by the user whose directory it writes into: root becomes him, and begins anew.
/// Returns when this process may go on.
///
/// # Errors
/// As [`must_own`], and when root cannot become that user.
pub(crate) fn become_owner(directory: &Path) -> anyhow::Result<()> {
    let owner = Owner::of(directory)?;
    if !geteuid().is_root() || owner.user == 0 {
        return must_own(directory);
    }
    let (user, group) = (owner.user, owner.group);
    let refusal = owner.refusal();
    eprintln!(
        "raftpool: {} is owned by {}; continuing as that user",
        refusal.path.display(),
        refusal.owner
    );
    let mut words = std::env::args_os();
    let name = words.next().unwrap_or_else(|| "raftpool".into());
    // Only comes back when it fails.
    let error = Command::new(THIS_PROGRAM).arg0(name).args(words).uid(user).gid(group).exec();
    Err(anyhow::Error::new(error).context(refusal))
}

/// The name of a user, from the machine's own list.
fn name_of(user: u32) -> Option<String> {
    let users = std::fs::read_to_string("/etc/passwd").ok()?;
    let mut names = users.lines().filter_map(|line| {
        let mut fields = line.split(':');
        let (name, number) = (fields.next()?, fields.nth(1)?);
        (number.parse() == Ok(user)).then(|| name.to_owned())
    });
    names.next()
}
