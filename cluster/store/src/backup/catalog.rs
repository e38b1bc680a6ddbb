//! The backups in a directory.

use std::path::{Path, PathBuf};

use super::{Attachment, BackupInfo, MAKING, PREFIX, REMOVING};
use crate::error::StoreError;
use crate::files;

/// A directory that has a backup's name.
#[derive(Debug)]
pub struct FoundBackup {
    /// Where it is.
    pub path: PathBuf,
    /// What it holds, or what is wrong with it. Its files are not looked at.
    pub info: Result<BackupInfo, StoreError>,
}

impl FoundBackup {
    /// Its name: that of its directory.
    pub fn name(&self) -> String {
        let name = self.path.file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    }
}

/// The backups of all nodes in a directory, oldest first by what they hold; none when there is no
/// such directory. What was not finished is none.
///
/// # Errors
/// When the directory cannot be read.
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

/// Takes the backups of a node away from everybody but their owner: an older program left them open.
/// The directory that they are in may be there for others as well, and keeps its mode.
pub(super) fn keep_private(directory: &Path, node: u64) -> Result<(), StoreError> {
    for name in names_of(directory, node)? {
        files::keep_private(&directory.join(name));
    }
    Ok(())
}

/// Removes what this node did not finish making or removing.
pub(super) fn remove_leftovers(directory: &Path, node: u64) -> Result<(), StoreError> {
    for name in files::names(directory)? {
        let is_leftover = name.starts_with(MAKING) || name.starts_with(REMOVING);
        if is_leftover && name.ends_with(&suffix(node)) {
            files::remove_directory(&directory.join(&name))?;
        }
    }
    Ok(())
}

/// Removes all backups of a node but the newest ones. Each is renamed first, so that one that is
/// half gone is no backup any more. The directories of its attachments become the node's spares.
pub(super) fn prune(
    directory: &Path,
    node: u64,
    kept_max: usize,
    attachments: &[Attachment],
) -> Result<(), StoreError> {
    let own = names_of(directory, node)?;
    for name in own.iter().take(own.len().saturating_sub(kept_max)) {
        let path = directory.join(name);
        let removing = directory.join(format!("{REMOVING}{name}"));
        std::fs::rename(&path, &removing).map_err(StoreError::file("rename", &path))?;
        files::sync(directory)?;
        for attachment in attachments {
            let spare = spare_of(directory, node, attachment);
            move_directory(&removing.join(&attachment.name), &spare);
        }
        files::remove_directory(&removing)?;
    }
    Ok(())
}

/// Moves the node's spares into the backup that is being made. A spare has nearly all the links that
/// the backup needs, and creating, syncing and deleting them every time would grow with the archive.
pub(super) fn use_spares(directory: &Path, node: u64, attachments: &[Attachment], making: &Path) {
    for attachment in attachments {
        let spare = spare_of(directory, node, attachment);
        move_directory(&spare, &making.join(&attachment.name));
    }
}

fn spare_of(directory: &Path, node: u64, attachment: &Attachment) -> PathBuf {
    directory.join(format!(".spare-{}{}", attachment.name, suffix(node)))
}

/// A symbolic link is not moved, because a backup deletes surplus files in its spare.
fn move_directory(from: &Path, to: &Path) {
    if std::fs::symlink_metadata(from).is_ok_and(|found| found.is_dir()) {
        // Without a spare, the next backup only takes longer.
        let _ = std::fs::rename(from, to);
    }
}

/// The backups of one node, oldest first.
pub(super) fn names_of(directory: &Path, node: u64) -> Result<Vec<String>, StoreError> {
    let mut names = files::names(directory)?;
    names.retain(|name| name.starts_with(PREFIX) && name.ends_with(&suffix(node)));
    Ok(names)
}

fn suffix(node: u64) -> String {
    format!("-node-{node}")
}
