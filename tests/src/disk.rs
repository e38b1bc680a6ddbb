//! Disks that fail: a small tmpfs that can be filled, and a loop device that can be damaged.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use rustix::fs::{FallocateFlags, fallocate, statvfs};
use rustix::io::Errno;
use rustix::mount::{MountFlags, UnmountFlags, mount, unmount};

/// Enough for the space that RocksDB preallocates for two write-ahead logs, plus some data.
const SIZE: &std::ffi::CStr = c"size=512m,mode=0700";
/// The file that takes up the remaining space.
const BALLAST: &str = "ballast";
const CHUNK_BYTES: usize = 1 << 20;
const IMAGE_BYTES: u64 = 512 << 20;
const BLOCK_BYTES: usize = 4 << 10;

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
        detach(&self.directory);
    }
}

/// An ext4 file system on a loop device. Dropping it unmounts it, which frees the device.
#[derive(Debug)]
pub struct LoopDisk {
    directory: PathBuf,
    image: File,
}

impl LoopDisk {
    /// Mounts a new file system at `directory`. Returns `None` if this machine or user cannot.
    pub fn mount(directory: &Path) -> Result<Option<Self>> {
        std::fs::create_dir_all(directory)?;
        let path = directory.with_extension("image");
        let image = File::create_new(&path)?;
        image.set_len(IMAGE_BYTES)?;
        let succeeds = |command: &mut Command| command.status().is_ok_and(|it| it.success());
        let is_mounted = succeeds(Command::new("/sbin/mkfs.ext4").arg("-qb4096").arg(&path))
            && succeeds(Command::new("mount").args(["-o", "loop"]).arg(&path).arg(directory));
        Ok(is_mounted.then(|| Self { directory: directory.into(), image }))
    }

    /// Flips a bit on the device, in the first block of every synced file with this content.
    pub fn flip_beneath_cache(&self, content: &[u8]) -> Result<()> {
        let start = &content[..content.len().min(BLOCK_BYTES)];
        let mut block = [0; BLOCK_BYTES];
        let mut is_found = false;
        for offset in (0..IMAGE_BYTES).step_by(BLOCK_BYTES) {
            self.image.read_exact_at(&mut block, offset)?;
            if block.starts_with(start) {
                self.image.write_all_at(&[block[0] ^ 1], offset)?;
                is_found = true;
            }
        }
        ensure!(is_found, "the device does not have the file");
        Ok(())
    }
}

impl Drop for LoopDisk {
    fn drop(&mut self) {
        detach(&self.directory);
    }
}

/// Unmounts lazily: a process with open files keeps them until it exits.
fn detach(directory: &Path) {
    if let Err(error) = unmount(directory, UnmountFlags::DETACH) {
        eprintln!("unmount {}: {error}", directory.display());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    mod external {
        use super::*;

        #[test]
        fn writes_fail_while_disk_is_full() -> Result<()> {
            let directory = tempfile::tempdir()?;
            let Some(disk) = LimitedDisk::mount(directory.path())? else {
                return crate::environment::cannot_run("this user may not mount a file system");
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
}
