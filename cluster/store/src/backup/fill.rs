//! Filling the directory of a new backup.
//!
//! An immutable file that the previous backup already has becomes a hard link to it. Every backup is
//! therefore a complete directory, and the file system frees a file when the last backup that needs
//! it is removed. Where hard links are not supported, the file is copied.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::Progress;
use super::checks::{Checks, subject_of};
use super::contents::{Attached, Attachment, BackupFile, Contents, is_plain};
use crate::error::StoreError;
use crate::files;
use crate::snapshot::SnapshotFiles;

pub(super) struct Filler<'a> {
    target: &'a Path,
    /// This node's backups, oldest first.
    earlier: Vec<PathBuf>,
    /// The files of the newest readable one, by hash.
    reusable: BTreeMap<String, PathBuf>,
    /// Its attachments, by name.
    attached_before: BTreeMap<String, Attached>,
    checks: &'a mut Checks,
}

/// A file below the directory of an [`Attachment`].
struct Source {
    name: String,
    path: PathBuf,
    metadata: Metadata,
}

impl<'a> Filler<'a> {
    pub(super) fn new(target: &'a Path, earlier: Vec<PathBuf>, checks: &'a mut Checks) -> Self {
        let (mut reusable, mut attached_before) = (BTreeMap::new(), BTreeMap::new());
        let readable = |path: &PathBuf| Some((path.clone(), Contents::read(path).ok()?));
        if let Some((path, contents)) = earlier.iter().rev().find_map(readable) {
            for file in contents.files() {
                reusable.insert(file.blake3, path.join(file.name));
            }
            for attached in contents.attached {
                attached_before.insert(attached.file.name.clone(), attached);
            }
        }
        Self {
            target,
            earlier,
            reusable,
            attached_before,
            checks,
        }
    }

    /// Adds and verifies the files of the snapshot and the attachments; returns the latter.
    pub(super) fn fill(
        mut self,
        snapshot: &SnapshotFiles,
        attachments: &[Attachment],
        progress: Progress<'_>,
    ) -> Result<Vec<Attached>, StoreError> {
        let mut sources = Vec::new();
        for attachment in attachments.iter().filter(|it| it.directory.exists()) {
            find_sources(&attachment.name, &attachment.directory, &mut sources)?;
        }
        let attached_bytes: u64 = sources.iter().map(|source| source.metadata.len()).sum();
        let (mut done_bytes, total_bytes) = (0, snapshot.size_bytes() + attached_bytes);
        for file in BackupFile::of_snapshot(snapshot) {
            // RocksDB appends to its other files if somebody opens the backup as a database.
            if !(file.name.ends_with(".sst") && self.link(&file)) {
                let copy = self.target.join(&file.name);
                files::copy(&snapshot.path().join(&file.name), &copy)?;
                self.checks.verify(&copy, &file)?;
                self.repair_earlier(&file);
            }
            done_bytes += file.size_bytes;
            progress(done_bytes, total_bytes);
        }
        let mut directories = BTreeSet::new();
        for source in &sources {
            let parents = Path::new(&source.name).ancestors().skip(1);
            directories.extend(parents.map(|parent| self.target.join(parent)));
        }
        for directory in &directories {
            files::create_directory(directory)?;
        }
        let mut attached = Vec::new();
        for source in &sources {
            attached.push(self.attach(source)?);
            done_bytes += source.metadata.len();
            progress(done_bytes, total_bytes);
        }
        for directory in &directories {
            files::sync(directory)?;
        }
        self.keep_lost(&mut attached)?;
        Ok(attached)
    }

    /// Adds the previous backup's attachments that the node no longer has, because retention would
    /// otherwise delete what may be their last copy. A file with a new extension is not lost.
    fn keep_lost(&mut self, attached: &mut Vec<Attached>) -> Result<(), StoreError> {
        let stem = |name: &str| Path::new(name).with_extension("");
        let present: BTreeSet<PathBuf> = attached.iter().map(|it| stem(&it.file.name)).collect();
        for (name, before) in std::mem::take(&mut self.attached_before) {
            let Some(previous) = self.reusable.get(&before.file.blake3) else {
                continue;
            };
            let is_lost = !present.contains(&stem(&name));
            if !is_lost || self.checks.verify(previous, &before.file).is_err() {
                continue;
            }
            let copy = self.target.join(&name);
            files::create_directory(copy.parent().unwrap_or(self.target))?;
            files::link_or_copy(previous, &copy)?;
            for parent in Path::new(&name).ancestors().skip(1) {
                files::sync(&self.target.join(parent))?;
            }
            attached.push(before);
        }
        Ok(())
    }

    fn attach(&mut self, source: &Source) -> Result<Attached, StoreError> {
        let found = &source.metadata;
        let source_version = format!("{} {}.{}", found.len(), found.mtime(), found.mtime_nsec());
        let before = self.attached_before.remove(&source.name);
        if let Some(before) = before.filter(|before| before.source_version == source_version)
            && self.link(&before.file)
        {
            return Ok(before);
        }
        let copy = self.target.join(&source.name);
        files::copy(&source.path, &copy)?;
        let file = BackupFile::read(&source.name, &copy)?;
        self.checks.record(subject_of(&copy, &file)?);
        self.repair_earlier(&file);
        Ok(Attached {
            file,
            source_version,
        })
    }

    /// Links to the previous backup's copy of `file`, if it has one that is intact.
    fn link(&mut self, file: &BackupFile) -> bool {
        let Some(previous) = self.reusable.get(&file.blake3) else {
            return false;
        };
        if let Err(error) = self.checks.verify(previous, file) {
            tracing::warn!(error = error.chain(), "a backup file is damaged");
            return false;
        }
        fs::hard_link(previous, self.target.join(&file.name)).is_ok()
    }

    /// If the previous backup's copy of `file` is damaged, replaces it with the new copy in every
    /// backup that shares it. A failure does not affect the new backup.
    fn repair_earlier(&mut self, file: &BackupFile) {
        let Some(previous) = self.reusable.get(&file.blake3) else {
            return;
        };
        if self.checks.verify(previous, file).is_ok() {
            return;
        }
        let inode = |path: &Path| fs::metadata(path).ok().map(|found| found.ino());
        let Some(damaged) = inode(previous) else {
            return;
        };
        let (good, link) = (self.target.join(&file.name), self.target.join(".repair"));
        let paths = self.earlier.iter().map(|backup| backup.join(&file.name));
        for path in paths.filter(|path| inode(path) == Some(damaged)) {
            let repaired = files::link_or_copy(&good, &link)
                .and_then(|()| fs::rename(&link, &path).map_err(StoreError::file("replace", &path)))
                .and_then(|()| files::sync_parent(&path));
            if let Err(error) = repaired {
                tracing::warn!(error = error.chain(), "cannot repair a backup file");
                // Copying onto a leftover link would truncate the good file, so stop here.
                let _ = fs::remove_file(&link);
                return;
            }
            tracing::info!(path = %path.display(), "backup file repaired");
        }
    }
}

fn find_sources(name: &str, directory: &Path, found: &mut Vec<Source>) -> Result<(), StoreError> {
    for entry in files::names(directory)?.iter().filter(|it| is_plain(it)) {
        let (name, path) = (format!("{name}/{entry}"), directory.join(entry));
        let metadata = match fs::symlink_metadata(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            metadata => metadata.map_err(StoreError::file("open", &path))?,
        };
        if metadata.is_dir() {
            find_sources(&name, &path, found)?;
        } else if metadata.is_file() {
            found.push(Source {
                name,
                path,
                metadata,
            });
        }
    }
    Ok(())
}
