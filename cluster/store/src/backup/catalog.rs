//! Lists and prunes the backups in a directory.

use std::path::{Path, PathBuf};

use raftpool_base::durable;
use raftpool_base::time::DAY_MS;

use super::{
    Attachment, BackupInfo, BackupRequest, MANUAL_NAME, PREFIX, REMOVING, STAGING, expired_backups,
};
use crate::error::StoreError;
use crate::files;
use crate::header::Identity;

/// How long a manual backup stays, unless the disk is low.
const MANUAL_LIFETIME_MS: u64 = 14 * DAY_MS;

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
/// ones. Returns an empty list if the directory does not exist, and fails if that is unknown.
pub fn list_backups(directory: &Path) -> Result<Vec<FoundBackup>, StoreError> {
    if !directory.try_exists().map_err(StoreError::file("list", directory))? {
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

/// Removes the expired backups of a node. The last one of another release counts as manual, because
/// it has the ledger from before an upgrade, whether or not that release marks its backups.
pub(super) fn prune(request: &BackupRequest, identity: Identity) -> Result<(), StoreError> {
    let own = own_backups(&request.directory, identity)?;
    let names = Vec::from_iter(own.iter().map(|(name, _)| name.as_str()));
    let expired = expired_backups(&names, request.kept_max);
    let before_upgrade = own.iter().rposition(|(_, info)| info.program != request.program);
    for (position, (name, info)) in own.iter().enumerate() {
        let is_manual = before_upgrade == Some(position)
            || request.directory.join(name).join(MANUAL_NAME).exists();
        let is_recent = request.created_at_ms.saturating_sub(info.made_at_ms) < MANUAL_LIFETIME_MS;
        if expired.contains(&name.as_str()) && !(is_manual && is_recent) {
            remove(request, identity.node_id, name)?;
        }
    }
    Ok(())
}

/// Returns the backups that a node may remove, oldest first: those whose metadata shows that they
/// belong to its ledger.
pub(super) fn own_backups(
    directory: &Path,
    identity: Identity,
) -> Result<Vec<(String, BackupInfo)>, StoreError> {
    let own = names_of(directory, identity.node_id)?.into_iter().filter_map(|name| {
        let info = BackupInfo::read(&directory.join(&name)).ok()?;
        info.is_of(identity).then_some((name, info))
    });
    Ok(own.collect())
}

/// Removes a backup. It is renamed first, so that a partially removed directory is not mistaken for
/// a backup. Its attachment directories become the node's spares.
pub(super) fn remove(request: &BackupRequest, node: u64, name: &str) -> Result<(), StoreError> {
    let directory = &request.directory;
    let path = directory.join(name);
    let removing = directory.join(format!("{REMOVING}{name}"));
    std::fs::rename(&path, &removing).map_err(StoreError::file("rename", &path))?;
    durable::sync(directory)?;
    for attachment in &request.attachments {
        let spare = spare_of(directory, node, attachment);
        move_directory(&removing.join(&attachment.name), &spare);
    }
    files::remove_directory(&removing)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directory_that_cannot_be_inspected_is_not_taken_for_an_empty_one() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("backups");
        assert!(list_backups(&directory).unwrap().is_empty());
        // Unlike a lack of permissions, a loop also stops root.
        std::os::unix::fs::symlink(&directory, &directory).unwrap();
        assert!(list_backups(&directory).is_err());
    }
}
