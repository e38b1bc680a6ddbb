//! Adding the attachments to a new backup.
//!
//! The directory may already hold the files of an expired backup, so only the differences are
//! written and synced. A file with no intact copy is left out, and never fails the backup.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use raftpool_base::durable;
use raftpool_base::error::chain;

use super::Filler;
use crate::backup::contents::{Attachment, BackupFile, is_valid_segment, location_of};
use crate::backup::recorded::RecordedFile;
use crate::error::StoreError;
use crate::files;

/// The attachments of a new backup.
#[derive(Default)]
pub(in crate::backup) struct Attached {
    pub(in crate::backup) files: Vec<BackupFile>,
    /// Files that the ledger records but that have no intact copy.
    pub(in crate::backup) missing: Vec<BackupFile>,
}

/// The files that belong in the backup, by name.
pub(super) type Plan = BTreeMap<String, PlannedFile>;

#[derive(Default)]
pub(super) struct PlannedFile {
    /// Size and hash according to the ledger, or else the previous backup.
    expected: Option<BackupFile>,
    pub(super) size_bytes: u64,
    is_recorded: bool,
    is_needed: bool,
    is_on_node: bool,
    is_in_target: bool,
}

impl PlannedFile {
    fn of(file: BackupFile) -> Self {
        Self { size_bytes: file.size_bytes, expected: Some(file), ..Self::default() }
    }
}

impl Filler<'_> {
    /// Lists the ledger's files, the node's other files, and those that the node has lost.
    pub(super) fn plan(
        &self,
        attachments: &[Attachment],
        recorded: BTreeMap<String, RecordedFile>,
    ) -> Plan {
        let mut plan = Plan::new();
        for (name, RecordedFile { file, is_needed }) in recorded {
            let planned = PlannedFile { is_recorded: true, is_needed, ..PlannedFile::of(file) };
            plan.insert(name, planned);
        }
        let mut found = Vec::new();
        for attachment in attachments.iter().filter(|it| it.directory.exists()) {
            if let Err(error) = walk(&attachment.name, &attachment.directory, &mut found) {
                let path = attachment.directory.display();
                tracing::warn!(%path, %error, "cannot list the files to back up");
            }
        }
        for (name, is_file) in found {
            if let Some(planned) = plan.get_mut(&name) {
                planned.is_on_node = true;
            } else if is_file && let Some(path) = location_of(attachments, &name) {
                // The files are immutable, so a name that was backed up keeps its first content.
                let planned = PlannedFile {
                    expected: self.attached_before.get(&name).cloned(),
                    size_bytes: fs::metadata(path).map_or(0, |it| it.len()),
                    is_on_node: true,
                    ..PlannedFile::default()
                };
                plan.insert(name, planned);
            }
        }
        self.plan_lost(&mut plan);
        plan
    }

    /// Adds attachments of the previous backup that the node no longer has, because retention could
    /// otherwise delete their last copy. A file whose extension changed does not count as lost.
    fn plan_lost(&self, plan: &mut Plan) {
        let before = self.attached_before.values();
        let absent = Vec::from_iter(before.filter(|file| !plan.contains_key(&file.name)));
        if absent.is_empty() {
            return;
        }
        let stem = |name: &str| Path::new(name).with_extension("");
        let on_node = plan.iter().filter(|(_, planned)| planned.is_on_node);
        let present: BTreeSet<PathBuf> = on_node.map(|(name, _)| stem(name)).collect();
        for file in absent {
            if !present.contains(&stem(&file.name)) {
                plan.insert(file.name.clone(), PlannedFile::of(file.clone()));
            }
        }
    }

    /// Durably updates the target to hold exactly the planned files that have an intact copy.
    pub(super) fn attach_all(
        &mut self,
        attachments: &[Attachment],
        mut plan: Plan,
        advance: &mut dyn FnMut(u64),
    ) -> Result<Attached, StoreError> {
        let mut changed = self.remove_unplanned(attachments, &mut plan)?;
        let mut attached = Attached::default();
        for (name, planned) in plan {
            let path = self.target.join(&name);
            let is_kept = match &planned.expected {
                Some(file) if planned.is_in_target => self.checks.verify(&path, file).is_ok(),
                _ => false,
            };
            advance(planned.size_bytes);
            if is_kept {
                attached.files.extend(planned.expected);
                continue;
            }
            // Other backups share the file, so it must not be overwritten in place.
            if planned.is_in_target {
                fs::remove_file(&path).map_err(StoreError::file("remove", &path))?;
            }
            files::create_directory_unsynced(path.parent().unwrap_or(self.target))?;
            let source = location_of(attachments, &name);
            if let Some(file) = self.attach(&name, &planned, source.as_deref())? {
                attached.files.push(file);
            } else if planned.is_recorded && (planned.is_needed || planned.is_on_node) {
                tracing::warn!(file = name, "the backup lacks an archive file");
                attached.missing.extend(planned.expected);
            }
            changed.push(name);
        }
        let parents = changed.iter().flat_map(|name| Path::new(name).ancestors().skip(1));
        for parent in BTreeSet::from_iter(parents) {
            durable::sync(&self.target.join(parent))?;
        }
        Ok(attached)
    }

    /// Marks the planned files that the target already has, removes all others, and returns the
    /// removed names.
    fn remove_unplanned(
        &self,
        attachments: &[Attachment],
        plan: &mut Plan,
    ) -> Result<Vec<String>, StoreError> {
        let mut found = Vec::new();
        let mut removed = Vec::new();
        for attachment in attachments {
            let directory = self.target.join(&attachment.name);
            if directory.exists() {
                walk(&attachment.name, &directory, &mut found)
                    .map_err(StoreError::file("list", &directory))?;
            }
        }
        for (name, is_file) in found {
            if is_file && let Some(planned) = plan.get_mut(&name) {
                planned.is_in_target = true;
            } else {
                let path = self.target.join(&name);
                fs::remove_file(&path).map_err(StoreError::file("remove", &path))?;
                removed.push(name);
            }
        }
        Ok(removed)
    }

    /// Takes a file from an earlier backup, or else from the node. Returns `None` if neither has an
    /// intact copy.
    fn attach(
        &mut self,
        name: &str,
        planned: &PlannedFile,
        source: Option<&Path>,
    ) -> Result<Option<BackupFile>, StoreError> {
        let path = self.target.join(name);
        let file = if let Some(file) = &planned.expected
            && let Some(earlier) = self.find_intact(file)
        {
            files::link_or_copy(&earlier, &path)?;
            file.clone()
        } else if let Some(source) = source
            && let Some(file) = read_source(name, source, planned)
        {
            self.checks.copy(source, &path, &file)?;
            file
        } else {
            return Ok(None);
        };
        self.checks.verify(&path, &file)?;
        if self.attached_before.get(name) == Some(&file)
            && let Some(previous) = self.previous.as_ref().map(|backup| backup.join(name))
        {
            self.repair_earlier(&previous, &file);
        }
        Ok(Some(file))
    }

    /// Returns the newest intact copy in this node's backups. A copy shared by several backups is
    /// read once.
    fn find_intact(&mut self, file: &BackupFile) -> Option<PathBuf> {
        let mut tried = BTreeSet::new();
        for backup in self.earlier.iter().rev() {
            let path = backup.join(&file.name);
            if !fs::metadata(&path).is_ok_and(|found| tried.insert(found.ino())) {
                continue;
            }
            match self.checks.verify(&path, file) {
                Ok(_) => return Some(path),
                Err(error) => tracing::warn!(error = chain(&error), "a backup file is damaged"),
            }
        }
        None
    }
}

/// Hashes the node's file. Returns `None` if it is unreadable or differs from the ledger's record.
fn read_source(name: &str, source: &Path, planned: &PlannedFile) -> Option<BackupFile> {
    match BackupFile::read(name, source) {
        Ok(file) if !planned.is_recorded || planned.expected.as_ref() == Some(&file) => {
            return Some(file);
        }
        Ok(_) => tracing::warn!(file = name, "the node's copy does not match the ledger"),
        Err(error) if planned.is_on_node => {
            tracing::warn!(error = chain(&error), "cannot read a file to back up");
        }
        Err(_) => {}
    }
    None
}

/// Recursively collects the names of all non-directories under `directory`, and whether each is a
/// regular file.
fn walk(name: &str, directory: &Path, found: &mut Vec<(String, bool)>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let (Ok(part), Ok(kind)) = (entry.file_name().into_string(), entry.file_type()) else {
            continue;
        };
        let name = format!("{name}/{part}");
        if !kind.is_dir() {
            found.push((name, kind.is_file()));
        } else if is_valid_segment(&part) {
            walk(&name, &entry.path(), found)?;
        }
    }
    Ok(())
}
