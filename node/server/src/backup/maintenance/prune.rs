//! Applies the retention to the remote location (guarantee P19).
//!
//! An index is deleted before its files, so an interruption leaves only unreferenced files, which
//! the next run deletes.

use std::collections::BTreeSet;

use anyhow::anyhow;
use raftpool_object_storage::StorageError;

use super::{ListedBackup, Maintenance, Survey};

/// A run continues after this many failed deletions, so that a locked object holds back no others.
const FAILURES_MAX: usize = 10;

impl Maintenance {
    /// Deletes the expired backups and the files that no other backup needs.
    ///
    /// # Errors
    ///
    /// Fails if something that has expired may remain.
    pub(crate) async fn prune(&mut self, survey: &mut Survey) -> anyhow::Result<()> {
        let mut failures = Vec::new();
        let (mut spared, mut has_fallback) = (Vec::new(), false);
        for name in std::mem::take(&mut survey.expired) {
            let key = self.own.backup(&survey.storage, &name).index_key();
            let is_superseded = self.is_superseded(survey, &spared, &name).await;
            if is_superseded && self.delete(survey, &key, &mut failures).await? {
                self.indexes.remove(&name);
                continue;
            }
            let listed = self.load(survey, &name).await;
            if is_superseded || has_fallback {
                spared.push(listed);
            } else {
                // It may be the newest intact backup. Once it is checked, the older ones can go.
                survey.retained.push(listed);
                has_fallback = true;
            }
        }
        let remaining = Vec::from_iter(survey.retained.iter().chain(&spared));
        let needed = needed_files(&remaining)?;
        for key in survey.files.keys().filter(|key| !needed.contains(*key)) {
            self.delete(survey, key, &mut failures).await?;
        }
        failures.pop().map_or(Ok(()), |failure| Err(failure.into()))
    }

    /// Returns whether a backup that stays is certain to be intact if the expired one is: each of
    /// its files is either verified, or a file of the expired backup too.
    async fn is_superseded(
        &mut self,
        survey: &Survey,
        spared: &[ListedBackup],
        name: &str,
    ) -> bool {
        let has_successor = |shared: &BTreeSet<&String>| {
            survey.retained.iter().chain(spared).any(|it| is_intact_but_for(survey, it, shared))
        };
        if has_successor(&BTreeSet::new()) {
            return true;
        }
        let expired = self.load(survey, name).await.index;
        expired.is_ok_and(|it| has_successor(&it.ledger_files().map(|it| &it.blake3).collect()))
    }

    /// Returns whether the object was deleted, and fails only after too many `failures`.
    async fn delete(
        &self,
        survey: &Survey,
        key: &str,
        failures: &mut Vec<StorageError>,
    ) -> Result<bool, StorageError> {
        match self.own.delete(&survey.storage, key).await {
            Err(error) if failures.len() < FAILURES_MAX => {
                failures.push(error);
                Ok(false)
            }
            result => result,
        }
    }
}

/// Returns whether a backup is verified, apart from the files with these hashes.
pub(super) fn is_intact_but_for(
    survey: &Survey,
    listed: &ListedBackup,
    hashes: &BTreeSet<&String>,
) -> bool {
    let (Ok(index), true) = (&listed.index, listed.is_index_intact) else {
        return false;
    };
    index
        .ledger_files()
        .all(|it| survey.is_verified(&listed.backup, it) || hashes.contains(&it.blake3))
}

/// Returns the keys of the files that these backups need.
fn needed_files(backups: &[&ListedBackup]) -> anyhow::Result<BTreeSet<String>> {
    let mut needed = BTreeSet::new();
    for ListedBackup { backup, index, .. } in backups {
        let index = index.as_ref().map_err(|error| anyhow!("{error}; it may need any file"))?;
        needed.extend(index.files.iter().map(|file| backup.file_key(file)));
    }
    Ok(needed)
}
