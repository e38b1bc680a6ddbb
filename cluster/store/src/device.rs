//! Reads files as the device has them, and tells a persistent read error from a passing one.
//!
//! The page cache hides damage for as long as it holds a file. Direct reads bypass it, and also leave
//! in it what the node needs.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::time::Duration;

use crate::error::StoreError;
use crate::files;

/// Linux's flag, which the standard library does not name.
const O_DIRECT: i32 = if cfg!(target_arch = "aarch64") { 0o200_000 } else { 0o40_000 };
/// `EIO`, and the `EBADMSG` and `EUCLEAN` with which ext4 and XFS report their own corruption.
const MEDIA_ERRORS: [i32; 3] = [5, 74, 117];
/// Direct reads need a buffer that is aligned to the device's blocks.
const ALIGNMENT: usize = 4 << 10;
const CHUNK_BYTES: usize = 1 << 20;
/// A read error counts as damage once it has occurred this often in a row.
const ATTEMPTS: u32 = 3;
/// Pause before a failed read is repeated.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Returns whether the disk or the file system has failed to deliver stored data.
pub(crate) fn is_media_error(error: &io::Error) -> bool {
    error.raw_os_error().is_some_and(|code| MEDIA_ERRORS.contains(&code))
}

/// Runs `read`, and repeats it after a media error or [`ErrorKind::InvalidData`]. Returns
/// [`StoreError::Damaged`] if that persists, and `None` if the file does not exist.
pub(crate) fn read_persistently<T>(
    path: &Path,
    mut read: impl FnMut() -> io::Result<T>,
) -> Result<Option<T>, StoreError> {
    let mut attempts = 1;
    loop {
        match read() {
            Ok(value) => return Ok(Some(value)),
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) if !is_media_error(&error) && error.kind() != ErrorKind::InvalidData => {
                return Err(StoreError::file("read", path)(error));
            }
            Err(error) if attempts == ATTEMPTS => {
                let problem = format!("cannot read {}: {error}", path.display());
                return Err(StoreError::damaged("file", problem));
            }
            Err(_) => std::thread::sleep(RETRY_DELAY),
        }
        attempts += 1;
    }
}

/// Reads a small file, through the cache.
pub(crate) fn read(path: &Path) -> Result<Option<Vec<u8>>, StoreError> {
    read_persistently(path, || fs::read(path))
}

/// Returns the size and the hash of a file on the device.
pub(crate) fn digest(path: &Path) -> Result<Option<(u64, String)>, StoreError> {
    read_persistently(path, || {
        let mut hasher = blake3::Hasher::new();
        read_directly(path, |_, chunk| {
            hasher.update(chunk);
            Ok(())
        })?;
        Ok((hasher.count(), hasher.finalize().to_hex().to_string()))
    })
}

/// Checks that the device can deliver each file that RocksDB needs, and agrees with the page cache.
/// What RocksDB verifies through the cache then holds for the device too.
pub(crate) fn verify_database(database: &Path) -> Result<(), StoreError> {
    let mut cached = Vec::new();
    for name in files::names(database)?.iter().filter(|name| files::is_database_file(name)) {
        let path = database.join(name);
        read_persistently(&path, || {
            let file = File::open(&path)?;
            read_directly(&path, |offset, chunk| {
                cached.resize(chunk.len(), 0);
                let length = file.read_at(&mut cached, offset)?;
                if cached[..length] == chunk[..length] {
                    return Ok(());
                }
                Err(io::Error::new(ErrorKind::InvalidData, "the device returns changed data"))
            })
        })?;
    }
    Ok(())
}

/// Passes the file to `visit` in chunks, each with its offset. Ignores what is appended meanwhile.
fn read_directly(
    path: &Path,
    mut visit: impl FnMut(u64, &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    let file = match File::options().read(true).custom_flags(O_DIRECT).open(path) {
        // The file system has no direct reads.
        Err(error) if error.kind() == ErrorKind::InvalidInput => File::open(path)?,
        opened => opened?,
    };
    let size = file.metadata()?.len();
    let mut memory = vec![0; CHUNK_BYTES + ALIGNMENT];
    let address = memory.as_ptr().addr();
    let buffer = &mut memory[address.next_multiple_of(ALIGNMENT) - address..][..CHUNK_BYTES];
    let mut offset = 0;
    while offset < size {
        let remaining = usize::try_from(size - offset).unwrap_or(usize::MAX);
        let length = file.read_at(buffer, offset)?.min(remaining);
        if length == 0 {
            break;
        }
        visit(offset, &buffer[..length])?;
        offset += length as u64;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constants_agree_with_the_c_library() {
        assert_eq!(O_DIRECT, libc::O_DIRECT);
        assert_eq!(MEDIA_ERRORS, [libc::EIO, libc::EBADMSG, libc::EUCLEAN]);
    }

    #[test]
    fn file_of_any_size_is_read_completely() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("1.sst");
        for size in [0, 1, ALIGNMENT, CHUNK_BYTES, CHUNK_BYTES + 1] {
            let content = Vec::from_iter((0..size).map(|number| (number % 251) as u8));
            fs::write(&path, &content).unwrap();
            let expected = (size as u64, blake3::hash(&content).to_string());
            assert_eq!(digest(&path).unwrap(), Some(expected));
            verify_database(directory.path()).unwrap();
        }
    }

    #[test]
    fn only_a_persistent_media_error_is_damage() {
        let failing = |code, times: u32| {
            let mut errors = (0..times).map(|_| io::Error::from_raw_os_error(code));
            read_persistently(Path::new("file"), || errors.next().map_or(Ok(()), Err))
        };
        failing(libc::EIO, ATTEMPTS - 1).unwrap();
        assert!(matches!(failing(libc::EIO, ATTEMPTS), Err(StoreError::Damaged { .. })));
        for code in [libc::EMFILE, libc::ENOMEM, libc::EACCES, libc::ENOSPC] {
            assert!(matches!(failing(code, ATTEMPTS), Err(StoreError::File { .. })));
        }
    }
}
