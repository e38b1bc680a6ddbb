//! `raftpool backup`

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, bail, ensure};
use clap::{Args, Subcommand};
use raftpool_api::dto::admin::Verified;
use raftpool_api::{BackupMade, paths};
use raftpool_ledger::view::LedgerView;
use raftpool_store::{
    BackupInfo, BackupRequest, Store, list_backups, restore_backup, verify_backup,
};

use super::examples;
use crate::admin_client::{AdminClient, is_not_running};
use crate::config::{BackupSection, Config, environment};
use crate::recovery::{
    founding, identity_of, new_identity, options, other_pool, tell_what_comes_next, write_as_owner,
};
use crate::system::now_ms;
use crate::words::{chain_of, duration};

/// Create, list, verify and restore ledger backups
///
/// A node with a `[backup]` section also creates backups automatically. A restore needs an empty
/// data directory and starts a new cluster.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Create a backup of a node's ledger
    ///
    /// Sends the request to the running node. If the node is stopped, reads its data directory as
    /// the directory's owner, even when run by root. Removes this node's oldest backups in excess
    /// of `backup.keep`.
    #[command(after_help = examples::BACKUP_CREATE)]
    Create(BackupArgs),
    /// List backups, oldest first
    List(BackupArgs),
    /// Verify every file of a backup and check the invariants of its ledger
    Verify(OneBackupArgs),
    /// Restore a backup into the empty data directory of a new cluster's first node
    ///
    /// The node becomes the only member of a cluster with a new ID. With a `[cluster]` section,
    /// that is the cluster ID in the node's certificate. `node.id` must be greater than every node
    /// ID that the old cluster used. Payouts stay paused until `raftpool payout reconcile` has
    /// reconciled the ledger with the chain. No node of the old cluster may still be running.
    #[command(after_help = examples::BACKUP_RESTORE)]
    Restore(OneBackupArgs),
}

/// Which node.
#[derive(Debug, Args)]
pub(crate) struct BackupArgs {
    /// Configuration file of the node
    config: PathBuf,
}

/// Which backup.
#[derive(Debug, Args)]
pub(crate) struct OneBackupArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// Name of a backup in the configured directory, or path to a backup
    backup: PathBuf,
}

pub(super) async fn execute(command: &BackupCommand) -> anyhow::Result<ExitCode> {
    match command {
        BackupCommand::Create(args) => create(&args.config).await?,
        BackupCommand::List(args) => list(&load(&args.config)?)?,
        BackupCommand::Verify(args) => return verify(&path_of(&args.config, &args.backup)?),
        BackupCommand::Restore(args) => {
            let path = path_of(&args.config, &args.backup)?;
            restore(&load(&args.config)?, &path)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn load(config: &Path) -> anyhow::Result<Config> {
    Ok(Config::load_without_secrets(config, environment()?)?)
}

fn section(config: &Config) -> anyhow::Result<&BackupSection> {
    let section = config.raw.backup.as_ref();
    section.context("cannot find the backup directory: the configuration has no [backup] section")
}

/// A name is one in the configured directory; everything else is a path.
fn path_of(config: &Path, backup: &Path) -> anyhow::Result<PathBuf> {
    if backup.components().count() > 1 {
        return Ok(backup.to_owned());
    }
    Ok(section(&load(config)?)?.directory.join(backup))
}

async fn create(config_file: &Path) -> anyhow::Result<()> {
    let config = load(config_file)?;
    let client = AdminClient::new(&config, config_file)?;
    match client.post(paths::BACK_UP, &()).await {
        Ok(BackupMade {
            name,
            index,
            size_bytes,
            ..
        }) => println!("{name}: log index {index}, {size_bytes} bytes"),
        Err(error) if is_not_running(&error) => create_stopped(&config).await?,
        Err(error) => return Err(error),
    }
    Ok(())
}

/// Reads the data directory of a node that does not run.
async fn create_stopped(config: &Config) -> anyhow::Result<()> {
    let section = section(config)?;
    let directory = &config.raw.node.data_directory;
    write_as_owner(directory)?;
    let identity = identity_of(directory)?;
    let store = Store::open(&options(directory, identity)).with_context(|| {
        format!(
            "cannot open {} (the node must be stopped)",
            directory.display()
        )
    })?;
    let made = store.state().back_up(&BackupRequest {
        directory: section.directory.clone(),
        made_at_ms: now_ms(),
        program: env!("CARGO_PKG_VERSION").to_owned(),
        kept_max: section.keep as usize,
    });
    store.close().await?;
    let made = made?;
    let name = made.name();
    let info = made.info?;
    println!(
        "{name}: log index {}, {} bytes",
        info.index, info.size_bytes
    );
    println!("the node is stopped, so the backup may not include its latest log entries");
    Ok(())
}

fn list(config: &Config) -> anyhow::Result<()> {
    let section = section(config)?;
    let found = list_backups(&section.directory)?;
    if found.is_empty() {
        println!("no backups in {}", section.directory.display());
    }
    for backup in found {
        let name = backup.name();
        match backup.info {
            Ok(info) => println!("{name}: complete, {}", described(&info)),
            Err(error) => println!("{name}: NOT USABLE, {}", chain_of(&error.into())),
        }
    }
    Ok(())
}

fn described(info: &BackupInfo) -> String {
    let age = duration(now_ms().saturating_sub(info.made_at_ms));
    format!(
        "log index {}, {age} old, {} bytes, node {} of cluster {}, created by version {}",
        info.index, info.size_bytes, info.node, info.cluster, info.program
    )
}

fn verify(path: &Path) -> anyhow::Result<ExitCode> {
    let (info, verified) = verify_backup(path, |state| Verified::read(&LedgerView::new(state)))?;
    println!("{}", described(&info));
    println!("digest {}", info.digest);
    for violation in &verified.violations {
        println!("invariant violated: {violation}");
    }
    match verified.violations.is_empty() {
        true => {
            println!("every file is intact, and every invariant holds");
            Ok(ExitCode::SUCCESS)
        }
        false => Ok(ExitCode::FAILURE),
    }
}

fn restore(config: &Config, path: &Path) -> anyhow::Result<()> {
    write_as_owner(&config.raw.node.data_directory)?;
    let (info, (mismatch, violations)) = verify_backup(path, |state| {
        let view = LedgerView::new(state);
        Ok((
            other_pool(config, &view)?,
            Verified::read(&view)?.violations,
        ))
    })?;
    ensure!(
        violations.is_empty(),
        "cannot restore {}: its ledger violates invariants: {}",
        path.display(),
        violations.join("; ")
    );
    if let Some(mismatch) = mismatch {
        bail!("cannot restore {}: {mismatch}", path.display());
    }
    let identity = new_identity(config, &info.cluster)?;
    let directory = &config.raw.node.data_directory;
    let founding = founding(
        config,
        &format!("restored from the backup at log index {}", info.index),
    );
    restore_backup(path, &options(directory, identity), &founding)?;
    println!(
        "restored the ledger into {} up to log index {}",
        directory.display(),
        info.index
    );
    tell_what_comes_next(config, identity);
    Ok(())
}
