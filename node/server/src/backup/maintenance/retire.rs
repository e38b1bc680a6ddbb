//! Applies the retention to a node's backups in an *earlier storage*, to which it no longer writes:
//! the unencrypted part of the location, or a folder that was created together with the current one.
//!
//! Nothing is read there, because anybody may have written an unencrypted object. The files therefore
//! stay until the last index has gone.

use std::collections::BTreeSet;

use raftpool_archive::Locations;
use raftpool_object_storage::Storage;
use raftpool_store::expired_backups;

use super::prune::is_intact_but_for;
use super::{ListedBackup, Maintenance, Survey};
use crate::backup::{Index, RemoteBackup, absent_from_archive};

impl Maintenance {
    /// Deletes the backups in `earlier` that have expired, and that a verified one in the current
    /// storage replaces. `locations` has the archive's remote copy, if it can be opened.
    pub(crate) async fn retire(
        &mut self,
        survey: &Survey,
        earlier: &Storage,
        locations: Option<&Locations>,
    ) -> anyhow::Result<()> {
        let intact =
            survey.retained.iter().find(|it| is_intact_but_for(survey, it, &BTreeSet::new()));
        let Some(ListedBackup { backup: successor, index: Ok(index), .. }) = intact else {
            return Ok(());
        };
        if self.retired.contains(&earlier.to_string()) {
            return Ok(());
        }
        let backups = RemoteBackup::list(earlier, &self.own.indexes_prefix()).await?;
        let mut names = BTreeSet::from_iter(backups.iter().map(|it| it.name.as_str()));
        names.extend(survey.retained.iter().map(|it| it.backup.name.as_str()));
        let expired = expired_backups(&Vec::from_iter(names), self.own.keep);
        let mut is_empty = true;
        for backup in &backups {
            let is_replaced =
                backup.name < successor.name && expired.contains(&backup.name.as_str());
            is_empty &= is_replaced && self.own.delete(earlier, &backup.index_key()).await?;
        }
        if is_empty && self.delete_files(earlier, index, locations).await? {
            self.retired.insert(earlier.to_string());
        }
        Ok(())
    }

    /// Returns whether no file is left. An archive file of `index` that a release up to 0.9 has
    /// uploaded stays until the archive's own copy is known to have it.
    async fn delete_files(
        &self,
        earlier: &Storage,
        index: &Index,
        locations: Option<&Locations>,
    ) -> anyhow::Result<bool> {
        let (prefix, backup) = (self.own.files_prefix(), self.own.backup(earlier, ""));
        let keys = BTreeSet::from_iter(earlier.list(&prefix).await?.into_iter().map(|it| it.key));
        let mut needed = index.archive_files().to_vec();
        needed.retain(|file| keys.contains(&backup.file_key(file)));
        if let Some(locations) = locations
            && !needed.is_empty()
            && let Ok(absent) = absent_from_archive(locations, &needed).await
        {
            needed = absent;
        }
        let needed = BTreeSet::from_iter(needed.iter().map(|file| backup.file_key(file)));
        let mut is_empty = true;
        for key in &keys {
            is_empty &= !needed.contains(key) && self.own.delete(earlier, key).await?;
        }
        Ok(is_empty)
    }
}
