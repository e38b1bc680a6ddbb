//! `raftpool backup list`

use raftpool_object_storage::StorageError;
use raftpool_server::backup::list_remote;
use raftpool_server::config::Config;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{duration, error_chain, pluralize};
use raftpool_store::{BackupInfo, list_backups};
use serde_json::{Value, json};

use crate::contract::{Listing, Report};

/// Where a backup is stored.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Local,
    Remote { is_encrypted: bool },
}

struct BackupList {
    listing: Listing,
    /// What the backups since the last heading have in common.
    heading: String,
}

pub(super) async fn execute(config: &Config) -> anyhow::Result<Report> {
    let found = list_backups(config.backup_directory())?;
    if found.is_empty() {
        println!("no backups in {}", config.backup_directory().display());
    }
    let mut list = BackupList { listing: Listing::begin(), heading: String::new() };
    for backup in found {
        list.add(&backup.name(), Place::Local, backup.info.map_err(|it| error_chain(&it.into())));
    }
    let Some(vault) = config.open_backup_remote()? else {
        return Ok(Report::none());
    };
    let found = list_remote(&vault).await?;
    if found.is_empty() {
        println!("no backups in {vault}");
    }
    // An index in cold storage must not hide the backups after it.
    let mut denial = None;
    for backup in found {
        let info = match backup.index().await {
            Ok(index) => index.map(|index| index.info).map_err(|error| error_chain(&error)),
            // The node that owns the backup deleted it after it was listed.
            Err(error) if error.downcast_ref().is_some_and(StorageError::is_missing) => continue,
            Err(error) if matches!(error.downcast_ref(), Some(StorageError::Denied { .. })) => {
                Err(error_chain(denial.insert(error)))
            }
            Err(error) => return Err(error),
        };
        list.add(&backup.name, Place::Remote { is_encrypted: backup.is_encrypted() }, info);
    }
    denial.map_or_else(|| Ok(Report::none()), Err)
}

/// Returns the fields that describe a backup in the JSON of every command.
pub(super) fn to_json(name: &str, info: &BackupInfo) -> Value {
    json!({
        "name": name,
        "cluster_id": info.cluster,
        "node_id": info.node,
        "index": info.index,
        "created_at_ms": info.made_at_ms,
        "ledger_time_ms": info.ledger_time_ms,
        "version": info.program,
        "digest": info.digest,
        "size_bytes": info.size_bytes,
        "missing": Vec::from_iter(info.missing.iter().map(|file| &file.name)),
    })
}

impl BackupList {
    fn add(&mut self, name: &str, place: Place, info: Result<BackupInfo, String>) {
        let remote = if place == Place::Local { "" } else { "remote, " };
        let is_exposed = place == Place::Remote { is_encrypted: false };
        let (mut item, text) = match info {
            Ok(info) => {
                let mark = if is_exposed { ", NOT ENCRYPTED" } else { "" };
                let heading = self.heading_for(&info);
                (to_json(name, &info), format!("{heading}{name}: {remote}{}{mark}\n", state(&info)))
            }
            Err(problem) => {
                let text = format!("{name}: {remote}NOT USABLE, {problem}\n");
                (json!({"name": name, "problem": problem}), text)
            }
        };
        item["is_usable"] = item.get("problem").is_none().into();
        item["is_remote"] = (place != Place::Local).into();
        item["is_encrypted"] = (place == Place::Remote { is_encrypted: true }).into();
        self.listing.page(&[item], |_| text);
    }

    /// Returns a heading if the backup's cluster or release differs from the previous backup's.
    fn heading_for(&mut self, info: &BackupInfo) -> String {
        let heading = format!("cluster {}, created by version {}\n", info.cluster, info.program);
        if heading == self.heading {
            return String::new();
        }
        self.heading.clone_from(&heading);
        heading
    }
}

fn state(info: &BackupInfo) -> String {
    let completeness = match info.missing.len() {
        0 => "complete".to_owned(),
        count => format!("lacks {}", pluralize(count, "archive file")),
    };
    let age = duration(now_ms().saturating_sub(info.made_at_ms));
    // "2 hours 5 minutes" becomes "2h", because the name takes most of the line.
    let (number, unit) = age.split_once(' ').unwrap_or((age.as_str(), ""));
    format!("{completeness}, {number}{unit:.1} old")
}
