//! Receives a snapshot from another node or a backup.
//!
//! Files arrive in `snapshots/received` under their hashes, and outlast an interruption or a restart.
//! A later transfer continues with them, also if it is of a newer snapshot, and takes any other file
//! from the node's own newest snapshot if that has it.
//!
//! The snapshot is fully verified before it is passed on. Until then, this node's state is unaffected.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use raftpool_base::durable;
use raftpool_base::error::chain;

use super::files::SnapshotFiles;
use super::manifest::{FileEntry, Manifest};
use super::meta_of;
use crate::error::StoreError;
use crate::files;
use crate::scrub::verify_checkpoint;
use crate::state::StateCore;
use crate::types::LogId;

/// How many bytes of a file a node has, by the file's hash.
pub type HeldFiles = BTreeMap<String, u64>;

/// Receives a snapshot's files. Only one may exist at a time.
pub struct SnapshotReceiver {
    core: Arc<StateCore>,
    manifest: Manifest,
    directory: PathBuf,
    /// The node's own snapshot, whose files need not be sent.
    own: Option<Arc<SnapshotFiles>>,
}

/// Returns what a sender may omit.
pub(crate) fn held_files(core: &StateCore) -> HeldFiles {
    let directory = core.snapshots.received_directory();
    let names = files::names(&directory).unwrap_or_default().into_iter();
    let mut held: HeldFiles =
        names.filter_map(|name| size_of(&directory.join(&name)).map(|size| (name, size))).collect();
    if let Some(own) = reusable_snapshot(core) {
        held.extend(own.entries().iter().map(|file| (file.blake3.clone(), file.size)));
    }
    held
}

/// Returns the log position that a manifest covers.
///
/// # Errors
///
/// Fails if the manifest is corrupt or of a newer version.
pub fn manifest_position(manifest: &[u8]) -> Result<Option<LogId>, StoreError> {
    let name = Path::new("of a peer");
    Ok(Manifest::parse(name, manifest)?.meta(name)?.last_log_id)
}

fn reusable_snapshot(core: &StateCore) -> Option<Arc<SnapshotFiles>> {
    core.snapshots.newest().filter(|_| !core.is_stateless && core.fail_stop.damage().is_none())
}

fn size_of(file: &Path) -> Option<u64> {
    fs::metadata(file).ok().map(|found| found.len())
}

impl SnapshotReceiver {
    pub(crate) fn begin(core: Arc<StateCore>, manifest: &[u8]) -> Result<Self, StoreError> {
        let directory = core.snapshots.received_directory();
        let manifest = Manifest::parse(&directory, manifest)?;
        manifest.check_cluster(&directory, core.options.identity.cluster_id)?;
        let hashes: BTreeSet<_> = manifest.entries().iter().map(|it| it.blake3.as_str()).collect();
        if hashes.iter().any(|hash| blake3::Hash::from_hex(hash).is_err()) {
            return Err(StoreError::snapshot(&directory, "invalid hash in the manifest"));
        }
        files::create_directory(&directory)?;
        for name in files::names(&directory)?.iter().filter(|it| !hashes.contains(it.as_str())) {
            files::remove_file(&directory.join(name))?;
        }
        let held = held_files(&core);
        let lacking = |it: &FileEntry| it.size.saturating_sub(*held.get(&it.blake3).unwrap_or(&0));
        let needed_bytes = manifest.entries().iter().map(lacking).fold(0, u64::saturating_add);
        core.options.check_space(needed_bytes)?;
        core.snapshots.count_transfer();
        Ok(Self { own: reusable_snapshot(&core), core, manifest, directory })
    }

    /// Writes bytes of the file at `position` in the manifest, which either begin or continue it. An
    /// empty file takes one call with no bytes.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are out of order, exceed the announced size, or cannot be written.
    pub fn write(&mut self, position: usize, offset: u64, data: &[u8]) -> Result<(), StoreError> {
        let invalid = |problem: String| StoreError::snapshot(&self.directory, problem);
        let entry = self.manifest.entries().get(position);
        let entry = entry.ok_or_else(|| invalid(format!("file {position} does not exist")))?;
        let end = offset.saturating_add(data.len() as u64);
        if end > entry.size {
            return Err(invalid(format!("`{}` is larger than announced", entry.name)));
        }
        let path = self.directory.join(&entry.blake3);
        let mut file = if offset == 0 {
            // After a power failure, it may be a link to a table that is in use.
            files::remove_file(&path)?;
            files::create(&path)?
        } else if size_of(&path) == Some(offset) {
            File::options().append(true).open(&path).map_err(StoreError::file("open", &path))?
        } else {
            return Err(invalid(format!("`{}` does not continue at byte {offset}", entry.name)));
        };
        file.write_all(data).map_err(StoreError::file("write", &path))?;
        if end == entry.size {
            // Otherwise unwritten data would pile up, and delay the log's syncs.
            file.sync_all().map_err(StoreError::file("sync", &path))?;
        }
        Ok(())
    }

    /// Verifies that all files are present and match the manifest. They are removed when the result is
    /// dropped.
    pub fn finish(self) -> Result<SnapshotFiles, StoreError> {
        let staged = StagedDirectory(self.core.snapshots.staging_directory());
        let path = staged.path();
        files::remove_directory(path)?;
        files::create_directory(path)?;
        for entry in self.manifest.entries() {
            files::link_or_copy(&self.verified_source(entry)?, &path.join(&entry.name))?;
        }
        self.manifest.write(path)?;
        // The sender may have hashed a table that was already damaged.
        verify_checkpoint(path)?;
        let meta = self.manifest.meta(path)?;
        if meta_of(path)? != meta {
            return Err(StoreError::snapshot(path, "content does not match its metadata"));
        }
        files::remove_directory(&self.directory)?;
        Ok(SnapshotFiles::staged(staged, self.manifest, meta))
    }

    /// Returns a durable file with the entry's content.
    fn verified_source(&self, entry: &FileEntry) -> Result<PathBuf, StoreError> {
        let invalid =
            |problem| StoreError::snapshot(&self.directory, format!("`{}` {problem}", entry.name));
        let received = self.directory.join(&entry.blake3);
        if size_of(&received) == Some(entry.size) {
            // An earlier process may have written it.
            durable::sync(&received)?;
            return match entry.verify(&received) {
                Err(StoreError::Damaged { .. }) => {
                    files::remove_file(&received)?;
                    Err(invalid("does not match the manifest"))
                }
                verified => verified.map(|()| received),
            };
        }
        let own = self.own.as_ref().and_then(|own| {
            let is_same = |it: &&FileEntry| it.blake3 == entry.blake3 && it.size == entry.size;
            Some(own.path().join(&own.entries().iter().find(is_same)?.name))
        });
        let own = own.ok_or_else(|| invalid("is incomplete"))?;
        entry.verify(&own).inspect_err(|error| self.core.fail_stop.observe(error))?;
        Ok(own)
    }
}

/// A directory that is removed on drop.
#[derive(Debug)]
pub(super) struct StagedDirectory(PathBuf);

impl StagedDirectory {
    pub(super) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for StagedDirectory {
    fn drop(&mut self) {
        if let Err(error) = files::remove_directory(&self.0) {
            // It is removed at the next start.
            tracing::warn!(error = chain(&error), "cannot remove a received snapshot from disk");
        }
    }
}
