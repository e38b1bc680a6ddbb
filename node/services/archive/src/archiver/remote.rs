//! Keeps the remote storage complete. Remote files are never deleted.

use raftpool_ledger::archive::{Segment, Stage};
use raftpool_ledger::command::ArchiveFile;
use raftpool_object_storage::Storage;
use tokio::time::Instant;

use super::{Archiver, Step};
use crate::error::{ArchiverError, blocking};

impl Archiver {
    /// Checks one pruned segment, if one is due.
    ///
    /// A new leader compares only sizes on its first pass, so that elections and restarts do not
    /// download the whole archive.
    pub(super) async fn scrub_remote(&mut self, held: &[Segment]) -> Result<(), ArchiverError> {
        let checked_at = |segment: &Segment| self.scrubbed_remotely.get(&segment.hash).copied();
        let pruned = held.iter().filter(|it| it.stage >= Stage::Pruning);
        let Some(oldest) = pruned.min_by_key(|it| checked_at(it)) else {
            return Ok(());
        };
        match checked_at(oldest) {
            Some(at) if at.elapsed() < self.deps.scrub_interval => Ok(()),
            at => self.copy_to_remote(oldest, at.is_some()).await,
        }
    }

    /// Uploads the files that are missing or damaged in remote storage, and verifies each by
    /// reading it back.
    pub(super) async fn copy_to_remote(
        &mut self,
        segment: &Segment,
        reads_content: bool,
    ) -> Result<(), ArchiverError> {
        let Some(remote) = &self.deps.remote else {
            return Ok(());
        };
        for file in &segment.files {
            if has_copy(remote, file, reads_content).await? {
                continue;
            }
            let (directory, own) = (self.deps.holdings.directory.clone(), file.clone());
            let path = blocking(move || {
                directory.check(&own)?;
                directory.path(&own.name)
            })
            .await?;
            remote.put_file(&file.name, &path).await?;
            self.run_step_hook(Step::Uploaded);
            if !has_copy(remote, file, true).await? {
                let problem = "the remote storage returns other bytes than it was sent";
                return Err(ArchiverError::damaged(&file.name, problem));
            }
        }
        self.scrubbed_remotely.insert(segment.hash.clone(), Instant::now());
        Ok(())
    }
}

async fn has_copy(
    remote: &Storage,
    file: &ArchiveFile,
    reads_content: bool,
) -> Result<bool, ArchiverError> {
    match remote.head(&file.name).await {
        Ok(object) if object.size_bytes == file.size_bytes => {}
        Err(error) if !error.is_missing() => return Err(error.into()),
        _ => return Ok(false),
    }
    if !reads_content {
        return Ok(true);
    }
    let mut hasher = blake3::Hasher::new();
    let add = |bytes: &[u8]| {
        hasher.update(bytes);
    };
    remote.read(&file.name, add).await?;
    Ok(file.hash == *hasher.finalize().as_bytes())
}
