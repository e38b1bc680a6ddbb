//! Lists and prunes the backups in a directory.

use std::path::{Path, PathBuf};

use raftpool_base::durable;

use super::{Attachment, BackupInfo, PREFIX, REMOVING, STAGING, expired_backups};
use crate::error::StoreError;
use crate::files;
use crate::header::Identity;

/// A directory whose name marks it as a backup.
#[derive(Debug)]
pub struct FoundBackup {
    pub path: PathBuf,
    /// The metadata, or the error from reading it. The other files are not checked.
    pub info: Result<BackupInfo, StoreError>,
}

impl FoundBackup {
    /// Returns the name of the backup's directory.
    pub fn name(&self) -> String {
        let name = self.path.file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    }
}

/// Lists the backups of all nodes in a directory, ordered by log index and skipping unfinished
/// ones. Returns an empty list if the directory does not exist.
pub fn list_backups(directory: &Path) -> Result<Vec<FoundBackup>, StoreError> {
    if !directory.exists() {
        return Ok(Vec::new());
    }
    let names = files::names(directory)?;
    let names = names.iter().filter(|name| name.starts_with(PREFIX));
    let found = names.map(|name| {
        let path = directory.join(name);
        let info = BackupInfo::read(&path);
        FoundBackup { path, info }
    });
    Ok(found.collect())
}

/// Restricts a node's backups to their owner, because older versions left them accessible to
/// others. The parent directory may be shared, so its mode is unchanged.
pub(super) fn restrict_permissions(directory: &Path, node: u64) -> Result<(), StoreError> {
    for name in names_of(directory, node)? {
        files::restrict_permissions(&directory.join(name));
    }
    Ok(())
}

/// Removes this node's partially created or partially removed backups.
pub(super) fn remove_leftovers(directory: &Path, node: u64) -> Result<(), StoreError> {
    for name in files::names(directory)? {
        let is_leftover = name.starts_with(STAGING) || name.starts_with(REMOVING);
        if is_leftover && name.ends_with(&suffix(node)) {
            files::remove_directory(&directory.join(&name))?;
        }
    }
    Ok(())
}

/// Removes the expired backups of a node. A backup is never removed unless its
/// metadata shows that it belongs to the node's ledger.
///
/// Each is renamed first, so that a partially removed directory is not mistaken for a backup. Its
/// attachment directories become the node's spares.
pub(super) fn prune(
    directory: &Path,
    identity: Identity,
    kept_max: usize,
    attachments: &[Attachment],
) -> Result<(), StoreError> {
    let node = identity.node_id;
    let mut own = names_of(directory, node)?;
    own.retain(|name| BackupInfo::read(&directory.join(name)).is_ok_and(|it| it.is_of(identity)));
    for name in expired_backups(&Vec::from_iter(own.iter().map(String::as_str)), kept_max) {
        let path = directory.join(name);
        let removing = directory.join(format!("{REMOVING}{name}"));
        std::fs::rename(&path, &removing).map_err(StoreError::file("rename", &path))?;
        durable::sync(directory)?;
        for attachment in attachments {
            let spare = spare_of(directory, node, attachment);
            move_directory(&removing.join(&attachment.name), &spare);
        }
        files::remove_directory(&removing)?;
    }
    Ok(())
}

/// Moves the node's spares into the new backup. A spare has nearly all the links that the backup
/// needs, and the cost of creating, syncing and deleting them every time would grow with the
/// archive.
pub(super) fn use_spares(directory: &Path, node: u64, attachments: &[Attachment], staging: &Path) {
    for attachment in attachments {
        let spare = spare_of(directory, node, attachment);
        move_directory(&spare, &staging.join(&attachment.name));
    }
}

fn spare_of(directory: &Path, node: u64, attachment: &Attachment) -> PathBuf {
    directory.join(format!(".spare-{}{}", attachment.name, suffix(node)))
}

/// Moves a directory but never a symbolic link, because a backup deletes surplus files in its
/// spare.
fn move_directory(from: &Path, to: &Path) {
    if std::fs::symlink_metadata(from).is_ok_and(|found| found.is_dir()) {
        // Without a spare, the next backup only takes longer.
        let _ = std::fs::rename(from, to);
    }
}

/// Returns the names of a node's backups, oldest first.
pub(super) fn names_of(directory: &Path, node: u64) -> Result<Vec<String>, StoreError> {
    let mut names = files::names(directory)?;
    names.retain(|name| name.starts_with(PREFIX) && name.ends_with(&suffix(node)));
    Ok(names)
}

fn suffix(node: u64) -> String {
    format!("-node-{node}")
}
