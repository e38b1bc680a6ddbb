//! Checks that the backups have space, and that their and the archive's remote storage can be used.

use std::time::Duration;

use raftpool_object_storage::{Storage, StorageError, Vault};
use raftpool_server::config::{Config, ConfigError};
use raftpool_server::finding::{Finding, error_chain};
use raftpool_server::host::unix_user::Place;

use super::host::{nearest_existing, space};

const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn examine(config: &Config) -> Vec<Finding> {
    let name = format!("node-{}", config.raw.node.id);
    // Only backups are ever deleted.
    let (backups, archive) = tokio::join!(
        probe("backup.remote", config.open_backup_remote(), &name, true),
        probe("archive.remote", config.open_archive_remote(), &name, false),
    );
    let space = space(&nearest_existing(config.backup_directory()));
    let space = Finding { subject: "backup space".into(), ..space };
    [space].into_iter().chain(backups).chain(archive).collect()
}

async fn probe(
    section: &str,
    opened: Result<Option<Vault>, ConfigError>,
    name: &str,
    needs_delete: bool,
) -> Option<Finding> {
    let vault = match opened {
        Ok(vault) => vault?,
        Err(error) => {
            let advice = format!("correct [{section}], or run this command as root");
            return Some(Finding::problem(section, error_chain(error), &advice));
        }
    };
    let storage = vault.plain();
    let advice = match (storage.local_directory(), needs_delete) {
        (Some(_), _) => "mount the file system, and let the node's user write to the directory",
        (None, true) => "check the key, and allow it to list, read, write and delete objects",
        (None, false) => "check the key, and allow it to list, read and write objects",
    };
    let unreachable_advice = match storage.local_directory() {
        Some(_) => advice,
        None => {
            "check the URL, the region and that the bucket exists; some buckets need \
             `virtual_hosted` or `object_lock`"
        }
    };
    let place = match storage.local_directory().map(Place::directory).transpose() {
        Ok(place) => place,
        Err(error) => {
            return Some(Finding::problem(section, format!("{storage}: {error}"), advice));
        }
    };
    let pinned = place.as_deref().map(Storage::directory);
    let probed = async {
        pinned.as_ref().unwrap_or(storage).probe(name, needs_delete).await?;
        vault.folders().await.map(drop)
    };
    Some(match tokio::time::timeout(TIMEOUT, probed).await {
        Ok(Ok(())) => Finding::fine(section, format!("{storage} is writable")),
        Ok(Err(error @ (StorageError::Locked { .. } | StorageError::Damaged { .. }))) => {
            Finding::problem(section, error_chain(error), "see `raftpool help BackupNotCopied`")
        }
        Ok(Err(error @ StorageError::Denied { .. })) => {
            Finding::problem(section, error_chain(error), advice)
        }
        Ok(Err(error)) => Finding::problem(section, error_chain(error), unreachable_advice),
        Err(_) => {
            let seen = format!("{storage} did not respond within {TIMEOUT:?}");
            Finding::problem(section, seen, unreachable_advice)
        }
    })
}
