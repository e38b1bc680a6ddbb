//! Detects a data directory that is empty although its node has had a ledger, as when a volume is
//! not mounted.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Context;
use raftpool_base::backoff::Backoff;
use raftpool_raft::certified_name;
use raftpool_store::{FoundBackup, Identity, list_backups, stored_identity};

use super::{RemoteBackup, list_remote, owner_name};
use crate::config::Config;
use crate::terminal::formatting::error_chain;

/// Timeout for listing the remote location.
const REMOTE_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(30));

/// The data directory is empty, but backups show that it should not be.
#[derive(Debug, thiserror::Error)]
#[error("{data_directory} has no ledger, but {location} has backups of one")]
pub struct LostLedger {
    data_directory: String,
    location: String,
}

impl LostLedger {
    pub const ADVICE: &str = "mount the data directory's volume, or correct \
        node.data_directory. If the data is lost, use `raftpool cluster replace` in a cluster, and \
        otherwise see `raftpool help RestoreFromBackup`. To create a new pool, move the \
        backups away or configure other locations in [backup], and run `raftpool pool create`";
}

/// The context of an error that leaves open whether a standalone node has had a ledger.
#[derive(Debug, thiserror::Error)]
#[error("the data directory has no ledger, and backup.remote cannot be checked for backups of one")]
pub struct UnreadableRemote;

impl UnreadableRemote {
    pub const ADVICE: &str = "restore access to [backup.remote]; a pool can be created only if \
        that location has no backups. If you correct the section, restart the node";
}

/// Like [`find_lost_ledger`], but waits for as long as the remote location cannot be read.
pub(crate) async fn wait_for_lost_ledger_check(
    config: &Config,
) -> anyhow::Result<Option<LostLedger>> {
    let mut backoff = RETRY_BACKOFF;
    loop {
        match find_lost_ledger(config).await {
            Err(error) if error.is::<UnreadableRemote>() => {
                let (error, advice) = (error_chain(&error), UnreadableRemote::ADVICE);
                tracing::error!(error, advice, "waiting before a new pool is created");
            }
            result => return result,
        }
        tokio::time::sleep(backoff.next_delay()).await;
    }
}

/// Looks for backups that contradict an empty data directory.
///
/// Any backup counts for a standalone node, which creates a pool as it starts. A member waits to
/// be added, so only its own backups count: its ID must not return without its data.
///
/// # Errors
///
/// Fails if the data directory, the certificate or the backup directory cannot be read. For a
/// standalone node, also fails with [`UnreadableRemote`] (guarantee P19).
pub async fn find_lost_ledger(config: &Config) -> anyhow::Result<Option<LostLedger>> {
    let data_directory = &config.raw.node.data_directory;
    let directory = config.backup_directory();
    let stored = stored_identity(data_directory)
        .with_context(|| format!("cannot read the header of {}", data_directory.display()))?;
    if stored.is_some() {
        return Ok(None);
    }
    let mut member = None;
    if let Some(cluster) = &config.raw.cluster {
        let name = certified_name(&cluster.certificates).context("cluster.certificates")?;
        member = Some(Identity { cluster_id: name.cluster_id, node_id: config.raw.node.id });
    }
    let local = list_backups(directory)
        .with_context(|| format!("cannot inspect {}", directory.display()))?;
    let counts = |backup: &FoundBackup| {
        member.is_none_or(|member| backup.info.as_ref().is_ok_and(|info| info.is_of(member)))
    };
    let location = if local.iter().any(counts) {
        Some(directory.display().to_string())
    } else if member.is_none() {
        find_remote(config, None).await.context(UnreadableRemote)?
    } else {
        // A member creates no pool, so an outage of the provider need not keep it from starting.
        find_remote(config, member).await.unwrap_or_else(|error| {
            let error = error_chain(&error);
            tracing::warn!(error, "cannot check backup.remote for backups of an earlier ledger");
            None
        })
    };
    let data_directory = data_directory.display().to_string();
    Ok(location.map(|location| LostLedger { data_directory, location }))
}

/// Returns the name of the remote location if it has backups that count.
async fn find_remote(config: &Config, member: Option<Identity>) -> anyhow::Result<Option<String>> {
    let Some((location, backups)) = remote_backups(config).await? else {
        return Ok(None);
    };
    let owner = member.map(owner_name);
    let is_found = backups.iter().any(|it| owner.as_ref().is_none_or(|owner| it.owner == *owner));
    Ok(is_found.then_some(location))
}

/// Adds the IDs of the clusters that have backups. After an error, some may be missing.
pub(crate) async fn add_clusters_with_backups(
    config: &Config,
    clusters: &mut BTreeSet<String>,
) -> anyhow::Result<()> {
    let local = list_backups(config.backup_directory())?;
    clusters.extend(local.into_iter().filter_map(|it| Some(it.info.ok()?.cluster)));
    if let Some((_, backups)) = remote_backups(config).await? {
        clusters.extend(backups.iter().map(|it| it.cluster().to_owned()));
    }
    Ok(())
}

/// Returns the name of the remote location and its backups.
async fn remote_backups(config: &Config) -> anyhow::Result<Option<(String, Vec<RemoteBackup>)>> {
    let Some(vault) = config.open_backup_remote()? else {
        return Ok(None);
    };
    let listed = tokio::time::timeout(REMOTE_TIMEOUT, list_remote(&vault)).await;
    let backups = listed.with_context(|| format!("{vault} does not respond"))??;
    Ok(Some((vault.to_string(), backups)))
}
