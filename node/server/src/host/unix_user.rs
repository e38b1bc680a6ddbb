//! The node's user: only it writes to the data directory, and it can read the files that root
//! creates for it.
//!
//! Files that root leaves there lock the node's user out of the ledger, immediately or at the next
//! snapshot. Read-only commands need no check, because they create no files.
//!
//! That user may be compromised, so root writes nothing where its links point. Root either becomes
//! the user first, or writes to a [`Place`].

mod place;

use std::fs::{self, File, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, bail, ensure};
use rustix::fs::{Access, OFlags, access};
use rustix::process::geteuid;

pub use self::place::Place;
use self::place::Walk;
pub(crate) use self::place::ensure_unused;
use crate::host::files::{AtomicFile, PRIVATE};

/// Path to this binary that works even if another user cannot traverse its real path.
const CURRENT_EXE: &str = "/proc/self/exe";
/// Set for a command that root has re-executed as the node's user.
const LEFT_ROOT_VARIABLE: &str = "RAFTPOOL_LEFT_ROOT";
/// The file that marks a data directory.
const HEADER: &str = "FORMAT";

/// The data directory belongs to another user.
#[derive(Debug, thiserror::Error)]
#[error("{} is owned by {owner}: {advice}", path.display())]
pub struct NotOwner {
    /// The path whose owner was checked.
    path: PathBuf,
    /// The owner's user name, or the user ID if it has none.
    owner: String,
    pub advice: String,
}

/// Whose files a command can read after root has switched to the node's user.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ReadAccess {
    Owner,
    Root,
}

/// The user and group that own `path`.
struct Owner {
    user: u32,
    group: u32,
    path: PathBuf,
}

impl Owner {
    /// Returns the owner of the ledger in `directory`. Falls back to the directory itself, and then
    /// to its nearest existing ancestor. For root, a link that another user has planted on the way
    /// makes that user the owner.
    fn of(directory: &Path) -> anyhow::Result<Self> {
        let header = directory.join(HEADER);
        if geteuid().is_root() {
            let (path, found) = walk_to(&header)?.last;
            return Ok(Self { user: found.uid(), group: found.gid(), path });
        }
        let mut candidates = std::iter::once(header.as_path()).chain(directory.ancestors());
        let found = candidates.find_map(|path| {
            // The last ancestor of a relative path is empty, and means the current directory.
            let path = if path.as_os_str().is_empty() { Path::new(".") } else { path };
            Some((path, fs::metadata(path).ok()?))
        });
        let (path, found) =
            found.with_context(|| format!("cannot inspect {}", directory.display()))?;
        Ok(Self { user: found.uid(), group: found.gid(), path: path.to_owned() })
    }

    fn not_owner(self) -> NotOwner {
        let owner = user_name(self.user).unwrap_or_else(|| format!("#{}", self.user));
        let advice = if self.user == 0 {
            "mount the data directory's volume and give it to the node's user, or correct \
             node.data_directory"
                .to_owned()
        } else {
            format!(
                "run this command as that user, for example with `runuser -u {owner} -- raftpool \
                 ...`, or the node will lose access to its ledger"
            )
        };
        NotOwner { path: self.path, owner, advice }
    }

    /// Returns a command that runs its arguments as this user.
    fn setpriv(&self) -> Command {
        let mut command = Command::new("setpriv");
        command.args([format!("--reuid={}", self.user), format!("--regid={}", self.group)]);
        command.arg(user_name(self.user).map_or("--clear-groups", |_| "--init-groups"));
        command
    }

    /// Returns a command that runs this binary as this user, who can then read what root can.
    /// Returns `None` if root lacks the capability, as it usually does in a container.
    fn with_root_read_access(&self) -> Option<Command> {
        let reader = || {
            let mut command = self.setpriv();
            command.args(["--inh-caps", "+dac_read_search", "--ambient-caps", "+dac_read_search"]);
            // Otherwise access(2), with which RocksDB finds its files, ignores the capability.
            command.args(["--securebits", "+no_setuid_fixup"]);
            command
        };
        reader().arg("true").output().ok().filter(|output| output.status.success())?;
        let mut command = reader();
        command.arg(std::env::current_exe().ok()?);
        Some(command)
    }
}

/// Checks that this process may write to `directory`.
///
/// # Errors
/// Returns [`NotOwner`] if another user owns the directory and this process either runs as root or
/// lacks write access.
pub fn ensure_owner(directory: &Path) -> anyhow::Result<()> {
    let owner = Owner::of(directory)?;
    let user = geteuid();
    // A volume that is shared through a group may have an arbitrary owner.
    let may_write = !user.is_root() && access(&owner.path, Access::WRITE_OK).is_ok();
    if user.as_raw() == owner.user || may_write { Ok(()) } else { Err(owner.not_owner().into()) }
}

/// Ensures that the command runs as the owner of `directory`. Under root, re-executes it as that
/// user. Returns only if this process may continue, or on error.
///
/// # Errors
/// Fails like [`ensure_owner`], if root cannot switch to the user, or if root would create a ledger
/// in a place that another user can redirect.
pub fn become_owner(directory: &Path, access: ReadAccess) -> anyhow::Result<()> {
    leave_root(directory, access)?;
    if geteuid().is_root() {
        let Walk { directory: parent, last: (path, last), exposed, .. } =
            walk_to(&directory.join(HEADER))?;
        // No other user can forge this evidence that the node itself runs as root.
        let is_own_ledger =
            path.ends_with(HEADER) && last.uid() == 0 && parent.metadata()?.uid() == 0;
        if let Some(exposed) = exposed.filter(|_| !is_own_ledger) {
            bail!(
                "cannot write to {} as root, because another user may change {}: create the data \
                 directory for the node's user",
                directory.display(),
                exposed.display()
            );
        }
    }
    ensure_owner(directory)
}

/// Re-executes a command of root as the owner of `data_directory`, who can then still read what root
/// can. Returns if the process is not root's, or if root is the owner.
pub fn leave_root_to_read(data_directory: &Path) -> anyhow::Result<()> {
    leave_root(data_directory, ReadAccess::Root)
}

/// Returns whether this process can write below `directory` without a [`Place`]: it is not root's,
/// or no other user can interfere there.
pub fn is_safe_to_write_in(directory: &Path) -> bool {
    !geteuid().is_root() || Place::is_fixed(&directory.join(HEADER))
}

/// Returns whether root has already run this command up to its switch of users.
pub(crate) fn has_left_root() -> bool {
    std::env::var_os(LEFT_ROOT_VARIABLE).is_some()
}

fn leave_root(directory: &Path, access: ReadAccess) -> anyhow::Result<()> {
    if !geteuid().is_root() {
        return Ok(());
    }
    let owner = Owner::of(directory)?;
    if owner.user == 0 {
        return Ok(());
    }
    let mut arguments = std::env::args_os();
    let name = arguments.next().unwrap_or_else(|| "raftpool".into());
    let privileged = (access == ReadAccess::Root).then(|| owner.with_root_read_access());
    let mut command = privileged.flatten().unwrap_or_else(|| {
        let mut command = Command::new(CURRENT_EXE);
        command.arg0(name).uid(owner.user).gid(owner.group);
        command
    });
    let not_owner = owner.not_owner();
    eprintln!(
        "raftpool: {} is owned by {}; continuing as that user",
        not_owner.path.display(),
        not_owner.owner
    );
    // `exec` returns only on failure.
    let error = command.args(arguments).env(LEFT_ROOT_VARIABLE, "1").exec();
    Err(anyhow::Error::new(error).context(not_owner))
}

fn walk_to(path: &Path) -> anyhow::Result<Walk> {
    Walk::along(path).with_context(|| format!("cannot inspect {}", path.display()))
}

/// The user that the node runs as, for commands that root runs on its behalf.
pub struct NodeUser(
    /// `None` if that is the current user, or if the current user is not root.
    Option<Owner>,
);

#[derive(Clone, Copy)]
pub enum Permission {
    Read,
    Write,
}

impl NodeUser {
    pub fn of(data_directory: &Path) -> anyhow::Result<Self> {
        let owner = Owner::of(data_directory)?;
        Ok(Self((geteuid().is_root() && owner.user != 0).then_some(owner)))
    }

    pub fn name(&self) -> String {
        let user = self.0.as_ref().map_or(geteuid().as_raw(), |owner| owner.user);
        format!("user {}", user_name(user).unwrap_or_else(|| user.to_string()))
    }

    /// Returns the ID of the user's group.
    pub fn group(&self) -> u32 {
        self.0.as_ref().map_or(rustix::process::getegid().as_raw(), |owner| owner.group)
    }

    /// Asks the kernel, so that supplementary groups and ACLs count.
    pub fn can(&self, permission: Permission, path: &Path) -> anyhow::Result<bool> {
        let (wanted, test) = match permission {
            Permission::Read => (Access::READ_OK, "-r"),
            Permission::Write => (Access::WRITE_OK, "-w"),
        };
        let Some(owner) = &self.0 else {
            return Ok(access(path, wanted).is_ok());
        };
        let output = owner
            .setpriv()
            .args(["test", test])
            .arg(std::path::absolute(path)?)
            .output()
            .context("cannot run setpriv")?;
        ensure!(output.stderr.is_empty(), "{}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(output.status.success())
    }

    /// Creates a directory that only this user and root can read, and its parents, unless it exists.
    pub fn create_directory(&self, path: &Path) -> anyhow::Result<Place> {
        let created = Place::create_directory_with(path, 0o700, |it| self.grant(it, 0o750));
        created.with_context(|| format!("cannot create {}", path.display()))
    }

    /// Creates a private directory that belongs to this user, and its parents, unless it exists.
    pub(crate) fn create_own_directory(&self, path: &Path) -> anyhow::Result<Place> {
        let (user, group) = self.0.as_ref().map(|owner| (owner.user, owner.group)).unzip();
        let created = Place::create_directory_with(path, 0o700, |it| fchown(it, user, group));
        created.with_context(|| format!("cannot create {}", path.display()))
    }

    /// Writes a file that only this user and root can read.
    pub fn write(&self, path: &Path, content: &[u8]) -> anyhow::Result<()> {
        let written = AtomicFile::private(path).and_then(|mut file| {
            file.write_all(content)?;
            self.grant(file.as_file(), PRIVATE | 0o040)?;
            file.finish()
        });
        written.with_context(|| format!("cannot write {}", path.display()))
    }

    /// Writes a configuration file, and keeps an existing one as `FILE.old`.
    pub fn replace_config(&self, path: &Path, text: &str) -> anyhow::Result<()> {
        let mut existing = Vec::new();
        let opened = Place::file(path).and_then(|file| file.open(OFlags::RDONLY));
        if opened.and_then(|mut file| file.read_to_end(&mut existing)).is_ok() {
            self.write(&path.with_added_extension("old"), &existing)?;
        }
        self.write(path, text.as_bytes())
    }

    /// Shares a private file with the user's group. Root stays the owner, so that a compromised node
    /// cannot change its own configuration.
    fn grant(&self, file: &File, mode: u32) -> io::Result<()> {
        let Some(owner) = &self.0 else {
            return Ok(());
        };
        fchown(file, None, Some(owner.group))?;
        file.set_permissions(Permissions::from_mode(mode))
    }
}

/// Looks up a user name in `/etc/passwd`.
pub(crate) fn user_name(user: u32) -> Option<String> {
    let users = fs::read_to_string("/etc/passwd").ok()?;
    let mut names = users.lines().filter_map(|line| {
        let mut fields = line.split(':');
        let (name, number) = (fields.next()?, fields.nth(1)?);
        (number.parse() == Ok(user)).then(|| name.to_owned())
    });
    names.next()
}
