//! Keeps backups from taking the space that the ledger needs, because a failed write stops the node.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::recorded::RecordedFile;
use super::{
    BackupFile, BackupRequest, Checks, backup_files, catalog, damaged, verify_backup_with,
};
use crate::error::StoreError;
use crate::header::Identity;
use crate::snapshot::SnapshotFiles;

/// A disk that holds both the ledger and its backups.
#[derive(Debug, Clone, Copy)]
pub struct SharedDisk {
    /// With less free space, only the newest intact backup stays.
    pub low_bytes: u64,
    /// No backup is created that would leave less free space.
    pub full_bytes: u64,
    /// Returns the free space at a directory, if it is known.
    pub free_bytes: fn(&Path) -> Option<u64>,
}

impl SharedDisk {
    fn lacks(self, directory: &Path, wanted_bytes: u64) -> bool {
        (self.free_bytes)(directory).is_some_and(|free_bytes| free_bytes < wanted_bytes)
    }
}

/// Shrinks the backups if the next one would leave the disk low, and fails if it would still fill it.
pub(super) fn make_room(
    request: &BackupRequest,
    identity: Identity,
    snapshot: &SnapshotFiles,
    recorded: &BTreeMap<String, RecordedFile>,
) -> Result<(), StoreError> {
    let Some(disk) = request.shared_disk else {
        return Ok(());
    };
    let directory = &request.directory;
    let names = catalog::names_of(directory, identity.node_id)?;
    let previous = names.iter().rev().find_map(|name| backup_files(&directory.join(name)).ok());
    let stored = previous.into_iter().flat_map(|(_, files)| files).map(|file| file.blake3);
    let stored = BTreeSet::from_iter(stored);
    let needed_bytes: u64 = BackupFile::of_snapshot(snapshot)
        .iter()
        .chain(recorded.values().map(|it| &it.file))
        .filter(|file| !stored.contains(&file.blake3))
        .map(|file| file.size_bytes)
        .sum();
    shrink(request, identity, needed_bytes)?;
    if disk.lacks(directory, disk.full_bytes.saturating_add(needed_bytes)) {
        let problem = format!(
            "its {needed_bytes} new bytes would fill the ledger's disk: free up space, or set \
             backup.directory to another disk"
        );
        return Err(damaged(directory, problem));
    }
    Ok(())
}

/// Removes all of a node's backups but the newest intact one, if the disk would be low after
/// `needed_bytes` more. If none is intact, all stay, because together they may have every file.
pub(super) fn shrink(
    request: &BackupRequest,
    identity: Identity,
    needed_bytes: u64,
) -> Result<(), StoreError> {
    let directory = &request.directory;
    let is_low = |it: SharedDisk| it.lacks(directory, it.low_bytes.saturating_add(needed_bytes));
    if !request.shared_disk.is_some_and(is_low) {
        return Ok(());
    }
    let own = catalog::own_backups(directory, identity)?;
    if own.len() < 2 {
        return Ok(());
    }
    let mut checks = Checks::of_node(directory, identity.node_id, request.created_at_ms);
    let intact = own.iter().rev().find(|(name, _)| {
        verify_backup_with(&directory.join(name), &mut checks, &|_, _| {}, |_| Ok(())).is_ok()
    });
    let Some((kept, _)) = intact else {
        return Ok(());
    };
    tracing::warn!(name = kept.as_str(), "the disk is low, so only the newest intact backup stays");
    for (name, _) in own.iter().filter(|(name, _)| name != kept) {
        catalog::remove(request, identity.node_id, name)?;
    }
    Ok(())
}
