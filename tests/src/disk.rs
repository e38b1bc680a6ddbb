//! A size-limited disk: a small tmpfs that can be filled with a ballast file.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use rustix::fs::{FallocateFlags, fallocate, statvfs};
use rustix::io::Errno;
use rustix::mount::{MountFlags, UnmountFlags, mount, unmount};

/// Enough for the space that RocksDB preallocates for two write-ahead logs, plus some data.
const SIZE: &std::ffi::CStr = c"size=512m,mode=0700";
/// The file that takes up the remaining space.
const BALLAST: &str = "ballast";
const CHUNK_BYTES: usize = 1 << 20;

/// A mounted disk of limited size. Dropping it unmounts it and discards its contents.
#[derive(Debug)]
pub struct LimitedDisk {
    directory: PathBuf,
}

impl LimitedDisk {
    /// Mounts a disk at `directory`. Returns `None` if this user is not permitted to mount.
    pub fn mount(directory: &Path) -> Result<Option<Self>> {
        std::fs::create_dir_all(directory).context("make the directory of the disk")?;
        match mount("tmpfs", directory, "tmpfs", MountFlags::empty(), SIZE) {
            Ok(()) => Ok(Some(Self { directory: directory.into() })),
            Err(Errno::PERM | Errno::ACCESS | Errno::NODEV | Errno::NOSYS) => Ok(None),
            Err(error) => Err(error).context("mount a small disk"),
        }
    }

    /// Takes up all remaining space. More can become free later, because RocksDB preallocates and
    /// then truncates its files.
    pub fn fill(&self) -> io::Result<()> {
        let mut ballast = File::options().create(true).append(true).open(self.ballast())?;
        let mut bytes = CHUNK_BYTES;
        let chunk = vec![0; CHUNK_BYTES];
        while bytes > 0 {
            match ballast.write(&chunk[..bytes]) {
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::StorageFull => bytes /= 2,
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Takes up all but `bytes` of the remaining space.
    pub fn leave_free(&self, bytes: u64) -> io::Result<()> {
        let ballast = File::options().create(true).append(true).open(self.ballast())?;
        let space = statvfs(&self.directory)?;
        let length = ballast.metadata()?.len() + space.f_bavail * space.f_frsize - bytes;
        Ok(fallocate(&ballast, FallocateFlags::empty(), 0, length)?)
    }

    /// Removes the ballast.
    pub fn free_space(&self) -> io::Result<()> {
        match std::fs::remove_file(self.ballast()) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn ballast(&self) -> PathBuf {
        self.directory.join(BALLAST)
    }
}

impl Drop for LimitedDisk {
    fn drop(&mut self) {
        // Lazy unmount: a process with open files keeps them until it exits.
        if let Err(error) = unmount(&self.directory, UnmountFlags::DETACH) {
            eprintln!("unmount {}: {error}", self.directory.display());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_fail_while_disk_is_full() -> Result<()> {
        let directory = tempfile::tempdir()?;
        let Some(disk) = LimitedDisk::mount(directory.path())? else {
            return crate::environment::skip("this user may not mount a file system");
        };
        let file = directory.path().join("file");
        disk.fill()?;
        let result = std::fs::write(&file, [1; 10_000]).map_err(|error| error.kind());
        assert_eq!(result, Err(ErrorKind::StorageFull));
        disk.free_space()?;
        std::fs::write(&file, [1; 10_000])?;
        drop(disk);
        assert!(!file.exists(), "still mounted");
        Ok(())
    }
}
