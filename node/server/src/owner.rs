//! The node's user: only it writes to the data directory, and it can read the files that root
//! creates for it.
//!
//! Files that root leaves there lock the node's user out of the ledger, immediately or at the next
//! snapshot. Read-only commands need no check, because they create no files.

use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, ensure};
use rustix::fs::{Access, access};
use rustix::process::geteuid;

use crate::files::AtomicFile;

/// Path to this binary that works even if another user cannot traverse its real path.
const CURRENT_EXE: &str = "/proc/self/exe";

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
pub(crate) enum ReadAccess {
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
    /// to its nearest existing ancestor.
    fn of(directory: &Path) -> anyhow::Result<Self> {
        let header = directory.join("FORMAT");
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
    fn with_root_read_access(&self) -> Option<Command> {
        let keeping = |capability: &str| {
            let mut command = self.setpriv();
            command.args(["--inh-caps", capability, "--ambient-caps", capability]);
            // Otherwise access(2), with which RocksDB finds its files, ignores the capability.
            command.args(["--securebits", "+no_setuid_fixup"]);
            command
        };
        // In a container, root usually has only the second.
        let capability = ["+dac_read_search", "+dac_override"].into_iter().find(|capability| {
            keeping(capability).arg("true").output().is_ok_and(|output| output.status.success())
        })?;
        let mut command = keeping(capability);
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
/// Fails like [`ensure_owner`], or if root cannot switch to the user.
pub(crate) fn become_owner(directory: &Path, access: ReadAccess) -> anyhow::Result<()> {
    let owner = Owner::of(directory)?;
    if !geteuid().is_root() || owner.user == 0 {
        return ensure_owner(directory);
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
    let error = command.args(arguments).exec();
    Err(anyhow::Error::new(error).context(not_owner))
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
    pub fn create_directory(&self, path: &Path) -> anyhow::Result<()> {
        if path.is_dir() {
            return Ok(());
        }
        if let Some(parent) = path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
            self.create_directory(parent)?;
        }
        let created = fs::create_dir(path).and_then(|()| self.grant(path, 0o700, 0o050));
        created.with_context(|| format!("cannot create {}", path.display()))
    }

    /// Writes a file that only this user and root can read.
    pub fn write(&self, path: &Path, content: &[u8]) -> anyhow::Result<()> {
        let written = AtomicFile::private(path).and_then(|mut file| {
            file.write_all(content)?;
            file.finish()?;
            self.grant(path, crate::files::PRIVATE, 0o040)
        });
        written.with_context(|| format!("cannot write {}", path.display()))
    }

    /// Writes a configuration file, and keeps an existing one as `FILE.old`.
    pub fn replace_config(&self, path: &Path, text: &str) -> anyhow::Result<()> {
        if let Ok(existing) = fs::read(path) {
            self.write(&path.with_added_extension("old"), &existing)?;
        }
        self.write(path, text.as_bytes())
    }

    /// Root stays the owner, so that a compromised node cannot change its own configuration.
    fn grant(&self, path: &Path, mode: u32, group_mode: u32) -> std::io::Result<()> {
        let Some(owner) = &self.0 else {
            return fs::set_permissions(path, Permissions::from_mode(mode));
        };
        chown(path, None, Some(owner.group))?;
        fs::set_permissions(path, Permissions::from_mode(mode | group_mode))
    }
}

/// Looks up a user name in `/etc/passwd`.
fn user_name(user: u32) -> Option<String> {
    let users = fs::read_to_string("/etc/passwd").ok()?;
    let mut names = users.lines().filter_map(|line| {
        let mut fields = line.split(':');
        let (name, number) = (fields.next()?, fields.nth(1)?);
        (number.parse() == Ok(user)).then(|| name.to_owned())
    });
    names.next()
}
