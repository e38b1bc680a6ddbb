//! Restoring the attachments of a backup.
//!
//! Their directory may hold the only intact copy of a file, so a file there is replaced only when the
//! ledger's hash shows that it is damaged and that the replacement is intact.

use std::collections::BTreeMap;
use std::path::Path;

use raftpool_base::durable;

use super::contents::{Attachment, BackupFile, location_of};
use super::recorded::RecordedFile;
use crate::error::StoreError;
use crate::files;

/// A file that was not restored, because it is missing or damaged in the backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkippedFile {
    /// Path relative to the backup's directory.
    pub name: String,
    /// Whether the attachment's directory already has an intact copy.
    pub is_present: bool,
}

/// Restores the files that the backup or its ledger lists; `advance` receives each one's size.
pub(super) fn restore_attachments(
    backup: &Path,
    attached: &[BackupFile],
    recorded: &BTreeMap<String, RecordedFile>,
    attachments: &[Attachment],
    advance: &mut dyn FnMut(u64),
) -> Result<Vec<SkippedFile>, StoreError> {
    let listed = BTreeMap::from_iter(attached.iter().map(|file| (&file.name, file)));
    let mut expected = listed.clone();
    expected.extend(recorded.iter().map(|(name, it)| (name, &it.file)));
    let mut skipped = Vec::new();
    for (name, file) in expected {
        let Some(target) = location_of(attachments, name) else {
            continue;
        };
        let source = backup.join(name);
        let record = recorded.get(name);
        let is_present = file.verify(&target).is_ok();
        if file.verify(&source).is_err() {
            if listed.contains_key(name) || record.is_some_and(|it| it.is_needed) {
                let name = name.clone();
                skipped.push(SkippedFile { name, is_present });
            }
        } else if !is_present && (record.is_some() || !target.exists()) {
            replace(&source, &target, file)?;
        }
        advance(listed.get(name).map_or(0, |it| it.size_bytes));
    }
    Ok(skipped)
}

fn replace(source: &Path, target: &Path, file: &BackupFile) -> Result<(), StoreError> {
    let is_absent = |parent: &&Path| !parent.as_os_str().is_empty() && !parent.is_dir();
    let absent = Vec::from_iter(target.ancestors().skip(1).take_while(is_absent));
    for directory in absent.into_iter().rev() {
        files::create_directory(directory)?;
    }
    let temporary = target.with_file_name(".restoring");
    files::copy(source, &temporary)?;
    file.verify(&temporary)?;
    Ok(durable::rename(&temporary, target)?)
}
