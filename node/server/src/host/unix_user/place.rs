//! Paths that no other user can redirect while root writes to them.
//!
//! A user who may write to a directory can replace any entry with a link, also between a check and a
//! write. Root therefore resolves a path one entry at a time, rejects such links, and then addresses
//! the directory through its open descriptor. Other users cannot gain anything this way, and use
//! their paths as they are.

use std::ffi::OsString;
use std::fs::{self, DirBuilder, File, Metadata};
use std::io::{self, ErrorKind};
use std::ops::Deref;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

use raftpool_base::durable::parent;
use rustix::fs::{CWD, Dir, Mode, OFlags, mkdirat, openat, readlinkat};
use rustix::io::Errno;
use rustix::process::geteuid;

/// The kernel's limit.
const LINKS_MAX: usize = 40;
const WRITABLE_BY_OTHERS: u32 = 0o022;
const STICKY: u32 = 0o1000;

/// A path that leads into the same directory for as long as this value exists.
#[derive(Debug)]
pub struct Place {
    path: PathBuf,
    /// The directory that `path` starts from, if another user could have redirected the original.
    pinned: Option<File>,
}

impl Place {
    /// Returns an existing directory.
    ///
    /// # Errors
    /// Like every constructor, fails under root if the path has a link that another user created.
    pub fn directory(path: &Path) -> io::Result<Self> {
        match Walk::if_exposed(path)? {
            None => Ok(Self::plain(path)),
            Some(walk) if walk.rest.is_empty() => Ok(Self::pin(walk.directory)),
            Some(_) => Err(Errno::NOENT.into()),
        }
    }

    /// Returns a directory, after creating it and its parents if necessary.
    pub fn create_directory(path: &Path) -> io::Result<Self> {
        Self::create_directory_with(path, 0o777, |_| Ok(()))
    }

    /// Like [`Self::create_directory`]. Under root, passes each new directory to `prepare`.
    pub(crate) fn create_directory_with(
        path: &Path,
        mode: u32,
        prepare: impl Fn(&File) -> io::Result<()>,
    ) -> io::Result<Self> {
        if !geteuid().is_root() {
            DirBuilder::new().recursive(true).mode(mode).create(path)?;
            return Ok(Self::plain(path));
        }
        let Walk { mut directory, rest, exposed, .. } = Walk::along(path)?.without_link()?;
        for name in rest.iter().rev() {
            mkdirat(&directory, name, Mode::from_raw_mode(mode))?;
            directory = open(&directory, name, OFlags::DIRECTORY)?;
            // Another directory may have been renamed to take its place.
            ensure_unused(&directory)?;
            prepare(&directory)?;
        }
        Ok(if exposed.is_some() { Self::pin(directory) } else { Self::plain(path) })
    }

    /// Returns the entry that `path` names, which may be missing, or be a link.
    pub(crate) fn entry(path: &Path) -> io::Result<Self> {
        match (Self::directory(parent(path))?, path.file_name()) {
            (Self { path, pinned: Some(pinned) }, Some(name)) => {
                Ok(Self { path: path.join(name), pinned: Some(pinned) })
            }
            _ => Ok(Self::plain(path)),
        }
    }

    /// Returns the file to which `path` leads, which may be missing.
    pub(crate) fn file(path: &Path) -> io::Result<Self> {
        let Some(walk) = Walk::if_exposed(path)? else {
            return Ok(Self::plain(&fs::canonicalize(path).unwrap_or_else(|_| path.to_owned())));
        };
        let Self { path, pinned } = Self::pin(walk.directory);
        match walk.rest.as_slice() {
            [] => Err(Errno::ISDIR.into()),
            [name] => Ok(Self { path: path.join(name), pinned }),
            _ => Err(Errno::NOENT.into()),
        }
    }

    /// Returns whether only root can change where `path` leads.
    pub fn is_fixed(path: &Path) -> bool {
        Walk::along(path).is_ok_and(|walk| walk.exposed.is_none())
    }

    /// Opens a file or an entry, but not a link that has taken its place.
    pub(crate) fn open(&self, flags: OFlags) -> io::Result<File> {
        let flags = if self.pinned.is_some() { flags | OFlags::NOFOLLOW } else { flags };
        Ok(openat(CWD, &self.path, flags | OFlags::CLOEXEC, Mode::empty())?.into())
    }

    fn plain(path: &Path) -> Self {
        Self { path: path.to_owned(), pinned: None }
    }

    fn pin(directory: File) -> Self {
        let path = format!("/proc/self/fd/{}", directory.as_raw_fd()).into();
        Self { path, pinned: Some(directory) }
    }
}

impl Deref for Place {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.path
    }
}

/// The part of a path that exists, up to the first link that a user other than root has planted.
pub(super) struct Walk {
    /// The last directory.
    pub(super) directory: File,
    /// The names below it, in reverse order.
    rest: Vec<OsString>,
    /// The last entry that exists: that directory, a file in it, or a planted link.
    pub(super) last: (PathBuf, Metadata),
    /// The first directory in which another user can replace the next entry.
    pub(super) exposed: Option<PathBuf>,
}

impl Walk {
    pub(super) fn along(path: &Path) -> io::Result<Self> {
        let directory = File::open("/")?;
        let last = (PathBuf::from("/"), directory.metadata()?);
        let mut walk = Self { directory, rest: Vec::new(), last, exposed: None };
        walk.prepend(&std::path::absolute(path)?);
        let mut links = 0;
        while let Some(name) = walk.rest.last().cloned() {
            let entry = walk.look_up(&name)?;
            let found = entry.as_ref().map(File::metadata).transpose()?;
            let is_exposed = is_replaceable(&walk.last.1, found.as_ref());
            if is_exposed && walk.exposed.is_none() {
                walk.exposed = Some(walk.last.0.clone());
            }
            let Some((entry, found)) = entry.zip(found) else {
                break;
            };
            if found.is_symlink() && !(is_exposed && found.uid() != 0) {
                links += 1;
                if links > LINKS_MAX {
                    return Err(Errno::LOOP.into());
                }
                let target = readlinkat(&entry, "", Vec::new())?.into_bytes();
                walk.rest.pop();
                walk.prepend(Path::new(&OsString::from_vec(target)));
                continue;
            }
            let is_directory = found.is_dir();
            walk.last = (walk.last.0.join(&name), found);
            if !is_directory {
                break;
            }
            walk.directory = entry;
            walk.rest.pop();
        }
        Ok(walk)
    }

    /// Returns `None` if this process can use `path` as it is.
    fn if_exposed(path: &Path) -> io::Result<Option<Self>> {
        if !geteuid().is_root() {
            return Ok(None);
        }
        let walk = Self::along(path)?.without_link()?;
        Ok(walk.exposed.is_some().then_some(walk))
    }

    fn without_link(self) -> io::Result<Self> {
        if !self.last.1.is_symlink() {
            return Ok(self);
        }
        let link = self.last.0.display();
        let problem = format!("{link} is another user's link, which root does not follow");
        Err(io::Error::new(ErrorKind::PermissionDenied, problem))
    }

    /// An absolute path starts with the name `/`, which leads to the root from any directory.
    fn prepend(&mut self, path: &Path) {
        self.rest.extend(path.iter().rev().map(OsString::from));
    }

    fn look_up(&self, name: &OsString) -> io::Result<Option<File>> {
        // Only a request for a directory triggers an automatic mount.
        let opened = match open(&self.directory, name, OFlags::PATH | OFlags::DIRECTORY) {
            Err(Errno::NOTDIR) => open(&self.directory, name, OFlags::PATH),
            opened => opened,
        };
        match opened {
            // A network file system may keep root out of the directory of another user.
            Err(Errno::NOENT | Errno::ACCESS) => Ok(None),
            opened => Ok(Some(opened?)),
        }
    }
}

/// Fails unless `directory` has no entries besides `.` and `..`.
pub(crate) fn ensure_unused(directory: &File) -> io::Result<()> {
    if Dir::read_from(directory)?.count() > 2 { Err(Errno::NOTEMPTY.into()) } else { Ok(()) }
}

fn open(directory: &File, name: &OsString, flags: OFlags) -> rustix::io::Result<File> {
    let flags = flags | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    openat(directory, name, flags, Mode::empty()).map(File::from)
}

/// Returns whether a user other than root can put something else in the place of `entry`.
fn is_replaceable(directory: &Metadata, entry: Option<&Metadata>) -> bool {
    let is_protected = directory.mode() & STICKY != 0 && entry.is_some_and(|it| it.uid() == 0);
    directory.uid() != 0 || (directory.mode() & WRITABLE_BY_OTHERS != 0 && !is_protected)
}
