//! A record of which stored files matched their hashes recently, so that they are not read again.
//!
//! The record is only a cache: if it is lost or damaged, every file is read. Entries expire, because
//! a disk can corrupt a file without changing its metadata.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use raftpool_base::error::chain;

use super::contents::BackupFile;
use super::damaged;
use crate::error::StoreError;
use crate::files;

/// How long a file in the backup directory counts as verified.
const LOCAL_LIFETIME_MS: u64 = 86_400_000;
const COPY_BUFFER_BYTES: usize = 1 << 20;

/// Recent successful checks. The default value is empty and is never saved.
#[derive(Debug, Default)]
pub struct Checks {
    file: Option<PathBuf>,
    now_ms: u64,
    checked_at_ms: BTreeMap<String, u64>,
}

impl Checks {
    /// Loads the checks in `file` that are less than `lifetime_ms` old.
    pub fn load(file: PathBuf, now_ms: u64, lifetime_ms: u64) -> Self {
        let bytes = std::fs::read(&file).unwrap_or_default();
        let mut checked_at_ms: BTreeMap<String, u64> =
            serde_json::from_slice(&bytes).unwrap_or_default();
        checked_at_ms.retain(|_, at_ms| *at_ms <= now_ms && now_ms - *at_ms < lifetime_ms);
        Self { file: Some(file), now_ms, checked_at_ms }
    }

    /// Loads the checks of the node that created the backup at `path`, from the parent directory.
    pub fn of_backup(path: &Path, now_ms: u64) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let node = name.rsplit_once("-node-");
        let node = node.and_then(|(_, node)| node.parse().ok());
        match path.parent().zip(node) {
            Some((directory, node)) => Self::of_node(directory, node, now_ms),
            None => Self::default(),
        }
    }

    pub(super) fn of_node(directory: &Path, node: u64, now_ms: u64) -> Self {
        let file = directory.join(format!(".verified-node-{node}.json"));
        Self::load(file, now_ms, LOCAL_LIFETIME_MS)
    }

    /// Returns whether `subject`, which identifies one version of a stored file, was checked
    /// recently.
    pub fn contains(&self, subject: &str) -> bool {
        self.checked_at_ms.contains_key(subject)
    }

    /// Records a successful check.
    pub fn record(&mut self, subject: String) {
        self.checked_at_ms.insert(subject, self.now_ms);
    }

    /// Saves the checks. A failure is only logged, because it merely causes more reads.
    pub fn save(&self) {
        let (Some(file), Ok(text)) = (&self.file, serde_json::to_vec(&self.checked_at_ms)) else {
            return;
        };
        if let Err(error) = files::write_atomically(file, &text) {
            tracing::warn!(error = chain(&error), "cannot record verified backup files");
        }
    }

    /// Deletes the saved checks after damage was found, so that the node reads every file again and
    /// repairs it where possible.
    pub fn discard(&self) {
        if let Some(file) = &self.file {
            // If this user may not delete it, the checks still expire.
            let _ = std::fs::remove_file(file);
        }
    }

    /// Checks that the file at `path` has the size and hash of `file`. Returns whether it was read.
    pub(super) fn verify(&mut self, path: &Path, file: &BackupFile) -> Result<bool, StoreError> {
        let subject = subject_of(path, file)?;
        if self.contains(&subject) {
            return Ok(false);
        }
        file.verify(path)?;
        self.record(subject);
        Ok(true)
    }

    /// Durably copies `file`, and checks its hash in the same pass. Reading the copy back would only
    /// reach the page cache, so that is left to the check that follows when this one expires.
    pub(super) fn copy(
        &mut self,
        from: &Path,
        to: &Path,
        file: &BackupFile,
    ) -> Result<(), StoreError> {
        let mut source = File::open(from).map_err(StoreError::file("open", from))?;
        let mut target = files::create(to)?;
        let mut hasher = blake3::Hasher::new();
        let mut buffer = vec![0; COPY_BUFFER_BYTES];
        loop {
            let count = source.read(&mut buffer).map_err(StoreError::file("read", from))?;
            if count == 0 {
                break;
            }
            hasher.update(&buffer[..count]);
            target.write_all(&buffer[..count]).map_err(StoreError::file("copy to", to))?;
        }
        if hasher.finalize().to_hex().as_str() != file.blake3 {
            return Err(damaged(from, format!("`{}` does not match the manifest", file.name)));
        }
        target.sync_all().map_err(StoreError::file("sync", to))?;
        // A network file system may set the modification time when the file is closed.
        drop(target);
        self.record(subject_of(to, file)?);
        Ok(())
    }
}

/// Returns a key that is the same for all hard links to a file, and changes when the file is
/// written or replaced.
fn subject_of(path: &Path, file: &BackupFile) -> Result<String, StoreError> {
    let found = std::fs::metadata(path).map_err(StoreError::file("open", path))?;
    Ok(format!(
        "{} {} {} {} {}.{}",
        file.blake3,
        found.dev(),
        found.ino(),
        found.len(),
        found.mtime(),
        found.mtime_nsec()
    ))
}
