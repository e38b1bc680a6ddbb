//! Filling the directory of a new backup.
//!
//! An immutable file that the previous backup already has becomes a hard link to it. Every backup is
//! therefore a complete directory, and the file system frees a file when the last backup that needs
//! it is removed. Where hard links are not supported, the file is copied.

mod attachments;

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

pub(super) use self::attachments::Attached;
use raftpool_base::durable;
use raftpool_base::error::chain;

use super::Progress;
use super::checks::Checks;
use super::contents::{Attachment, BackupFile, Contents};
use super::recorded::RecordedFile;
use crate::error::StoreError;
use crate::files;
use crate::snapshot::SnapshotFiles;

pub(super) struct Filler<'a> {
    target: &'a Path,
    /// This node's backups, oldest first.
    earlier: Vec<PathBuf>,
    /// The newest readable backup.
    previous: Option<PathBuf>,
    /// The previous backup's snapshot files, by hash.
    reusable: BTreeMap<String, PathBuf>,
    /// The previous backup's attachments, by name.
    attached_before: BTreeMap<String, BackupFile>,
    checks: &'a mut Checks,
}

impl<'a> Filler<'a> {
    pub(super) fn new(target: &'a Path, earlier: Vec<PathBuf>, checks: &'a mut Checks) -> Self {
        let mut reusable = BTreeMap::new();
        let mut attached_before = BTreeMap::new();
        let readable = |path: &PathBuf| Some((path.clone(), Contents::read(path).ok()?));
        let mut previous = None;
        if let Some((path, contents)) = earlier.iter().rev().find_map(readable) {
            for file in BackupFile::of_snapshot(&contents.snapshot) {
                reusable.insert(file.blake3, path.join(file.name));
            }
            for file in contents.attached {
                attached_before.insert(file.name.clone(), file);
            }
            previous = Some(path);
        }
        Self { target, earlier, previous, reusable, attached_before, checks }
    }

    /// Adds and verifies the snapshot files and the attachments, and returns the attachments.
    pub(super) fn fill(
        mut self,
        snapshot: &SnapshotFiles,
        attachments: &[Attachment],
        recorded: BTreeMap<String, RecordedFile>,
        progress: Progress<'_>,
    ) -> Result<Attached, StoreError> {
        let plan = self.plan(attachments, recorded);
        let attached_bytes: u64 = plan.values().map(|wanted| wanted.size_bytes).sum();
        let mut done_bytes = 0;
        let total_bytes = snapshot.size_bytes() + attached_bytes;
        let mut advance = |size_bytes: u64| {
            done_bytes += size_bytes;
            progress(done_bytes, total_bytes);
        };
        for file in BackupFile::of_snapshot(snapshot) {
            // Link only tables: RocksDB appends to its other files if the backup is opened as a
            // database.
            if !(file.name.ends_with(".sst") && self.link(&file)) {
                let copy = self.target.join(&file.name);
                self.checks.copy(&snapshot.path().join(&file.name), &copy, &file)?;
                if let Some(previous) = self.reusable.get(&file.blake3).cloned() {
                    self.repair_earlier(&previous, &file);
                }
            }
            advance(file.size_bytes);
        }
        self.attach_all(attachments, plan, &mut advance)
    }

    /// Links to the previous backup's copy of `file`, if it has one that is intact.
    fn link(&mut self, file: &BackupFile) -> bool {
        let Some(previous) = self.reusable.get(&file.blake3) else {
            return false;
        };
        if let Err(error) = self.checks.verify(previous, file) {
            tracing::warn!(error = chain(&error), "a backup file is damaged");
            return false;
        }
        fs::hard_link(previous, self.target.join(&file.name)).is_ok()
    }

    /// If the previous backup's copy of `file` is damaged, replaces it with the new copy in every
    /// backup that shares it. A failure does not affect the new backup.
    fn repair_earlier(&mut self, previous: &Path, file: &BackupFile) {
        if self.checks.verify(previous, file).is_ok() {
            return;
        }
        let inode = |path: &Path| fs::metadata(path).ok().map(|found| found.ino());
        let Some(damaged) = inode(previous) else {
            return;
        };
        let good = self.target.join(&file.name);
        let link = self.target.join(".repair");
        let paths = self.earlier.iter().map(|backup| backup.join(&file.name));
        for path in paths.filter(|path| inode(path) == Some(damaged)) {
            let repaired = files::link_or_copy(&good, &link)
                .and_then(|()| fs::rename(&link, &path).map_err(StoreError::file("replace", &path)))
                .and_then(|()| Ok(durable::sync_parent(&path)?));
            if let Err(error) = repaired {
                tracing::warn!(error = chain(&error), "cannot repair a backup file");
                // Copying onto a leftover link would truncate the good file, so stop here.
                let _ = fs::remove_file(&link);
                return;
            }
            tracing::info!(path = %path.display(), "backup file repaired");
        }
    }
}
