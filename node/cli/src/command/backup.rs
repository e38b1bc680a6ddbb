//! `raftpool backup`

mod choice;
mod download_dir;
mod list;
mod passphrase;
mod source;

use std::collections::BTreeSet;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, bail, ensure};
use clap::{Args, Subcommand};
use raftpool_api::ledger::archive_types::Verified;
use raftpool_api::{CreatedBackup, paths};
use raftpool_client::admin_client::{AdminClient, is_not_running};
use raftpool_ledger::StateRead;
use raftpool_ledger::archive::Segment;
use raftpool_ledger::view::LedgerView;
use raftpool_server::backup::{attachments, missing_archive_files, verify_remote_archive};
use raftpool_server::config::{Config, environment};
use raftpool_server::host::disk::shared_disk;
use raftpool_server::host::unix_user::{is_safe_to_write_in, leave_root_to_read};
use raftpool_server::ledger_verifier::pruned_segments;
use raftpool_server::recovery::{
    bootstrap, identity_mismatch, identity_of, new_identity, print_next_steps, restore_as_owner,
    store_options, write_as_owner,
};
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{duration, pluralize};
use raftpool_server::terminal::progress::Progress;
use raftpool_store::{
    BackupInfo, BackupRequest, Bootstrap, Checks, Store, StoreOptions, backup_files, ensure_empty,
    restore_backup, verify_backup_ledger, verify_backup_with,
};
use serde_json::json;

use self::choice::Choice;
use self::passphrase::PassphraseCommand;
use self::source::{Location, Purpose, Source};
use super::examples;
use crate::arguments::ConfigArgs;
use crate::confirmation::confirm;
use crate::contract::{Exit, Report};
use crate::own_address;

/// Create, list, verify and restore ledger backups
///
/// A running node also creates backups automatically. A restore needs an empty data directory and
/// starts a new cluster.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Create a backup of a node's ledger
    ///
    /// Sends the request to the running node. If the node is stopped, reads its data directory as
    /// the directory's owner, even when run by root. The backup stays in the backup directory for
    /// two weeks, unless it shares the ledger's disk and that runs low. Removes this node's backups
    /// that have expired.
    #[command(after_help = examples::BACKUP_CREATE)]
    Create(ConfigArgs),
    /// List local and remote backups, oldest first
    List(ConfigArgs),
    /// Verify the files of a backup and check the invariants of its ledger
    ///
    /// Without `--full`, skips unchanged files that the node has verified within the last day, or
    /// within the last week for a remote backup. The remote copy of the archive is always read.
    ///
    /// Exit codes: 0 if the backup is intact; 1 otherwise.
    Verify(VerifyArgs),
    /// Restore a backup into the empty data directory of a new cluster's first node
    ///
    /// Verifies the backup, and makes the node the only member of a cluster with a new ID. If the
    /// old cluster has used `node.id`, the command changes it in the configuration. For a cluster
    /// member, it also creates a CA and the node's certificate, unless you have provided them.
    /// Payouts stay paused; start the node, and continue with `raftpool payout recover`. No node of
    /// the old cluster may still be running.
    ///
    /// A download outlasts an outage of ten minutes, and a repeated command keeps the files that it
    /// has verified. The node fetches the archive of a remote backup while it runs.
    #[command(after_help = examples::BACKUP_RESTORE)]
    Restore(RestoreArgs),
    #[command(subcommand)]
    Passphrase(PassphraseCommand),
}

#[derive(Debug, Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Name of a backup in the configured directory or remote location, or path to a backup;
    /// defaults to the newest one in either place, and asks if it is unclear which ledger is the pool's
    backup: Option<PathBuf>,
    /// Use the copy in the remote location even if there is a local one
    #[arg(long)]
    remote: bool,
    /// Restore the named backup without asking, even if it is an unencrypted remote one, which
    /// anybody who can write to the location may have planted
    #[arg(long, short = 'y')]
    yes: bool,
}

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Name of a backup in the configured directory or remote location, or path to a backup;
    /// defaults to the newest local one or, with --remote or if there is none, the newest remote one
    backup: Option<PathBuf>,
    /// Use the copy in the remote location even if there is a local one
    #[arg(long)]
    remote: bool,
    /// Read every file, including those that were verified recently
    #[arg(long)]
    full: bool,
}

pub(super) async fn execute(command: &BackupCommand) -> anyhow::Result<Report> {
    match command {
        BackupCommand::Create(args) => create(&args.config).await,
        BackupCommand::List(args) => list::execute(&load(&args.config)?).await,
        BackupCommand::Verify(args) => verify(args).await,
        BackupCommand::Restore(args) => restore(args).await,
        BackupCommand::Passphrase(command) => passphrase::execute(command).await,
    }
}

fn load(config: &Path) -> anyhow::Result<Config> {
    Ok(Config::load_without_secrets(config, environment()?)?)
}

async fn create(config_file: &Path) -> anyhow::Result<Report> {
    let client = AdminClient::from_config_file(config_file)?;
    let progress = Progress::waiting("creating a backup");
    let backup = client.post(paths::BACK_UP, &()).await;
    drop(progress);
    let (backup, note) = match backup {
        Err(error) if is_not_running(&error) => (
            create_stopped(&load(config_file)?).await?,
            "the node is stopped, so the backup may not include its latest log entries",
        ),
        backup => (backup?, ""),
    };
    let CreatedBackup { name, index, size_bytes, missing, .. } = &backup;
    for name in missing {
        eprintln!("warning: the backup lacks {name}, which is missing or damaged on the node");
    }
    Ok(Report::changed(format!("{name}: log index {index}, {size_bytes} bytes\n{note}"), &backup))
}

/// Creates a backup directly from the data directory of a stopped node.
async fn create_stopped(config: &Config) -> anyhow::Result<CreatedBackup> {
    let directory = &config.raw.node.data_directory;
    write_as_owner(directory)?;
    let identity = identity_of(directory)?;
    let store = Store::open(&store_options(directory, identity)).with_context(|| {
        format!("cannot open {} (the node must be stopped)", directory.display())
    })?;
    let request = BackupRequest {
        directory: config.backup_directory().to_owned(),
        created_at_ms: now_ms(),
        program: env!("CARGO_PKG_VERSION").to_owned(),
        kept_max: config.raw.backup.keep as usize,
        attachments: attachments(config),
        is_manual: true,
        shared_disk: shared_disk(directory, config.backup_directory(), 0),
    };
    let progress = Progress::bytes("copying", 0);
    let report = |done: u64, total: u64| progress.set(done, total);
    let backup = store.state().back_up_with(&request, &report);
    drop(progress);
    store.close().await?;
    let backup = backup?;
    let (name, path) = (backup.name(), backup.path.display().to_string());
    let info = backup.info?;
    let missing = info.missing.into_iter().map(|file| file.name).collect();
    Ok(CreatedBackup { name, path, index: info.index, size_bytes: info.size_bytes, missing })
}

fn describe(info: &BackupInfo) -> String {
    let age = duration(now_ms().saturating_sub(info.made_at_ms));
    let ledger_age = duration(now_ms().saturating_sub(info.ledger_time_ms));
    format!(
        "log index {}, {age} old, {} bytes, node {} of cluster {}, created by version {}, ledger \
         last changed {ledger_age} ago",
        info.index, info.size_bytes, info.node, info.cluster, info.program
    )
}

async fn verify(args: &VerifyArgs) -> anyhow::Result<Report> {
    // A backup that is given by its path needs no configuration.
    if let Ok(config) = load(&args.node.config) {
        leave_root_to_read(&config.raw.node.data_directory)?;
    }
    let purpose = Purpose::Verify { is_full: args.full };
    let location = match &args.backup {
        Some(name) => Location::named(&args.node.config, name, args.remote, purpose).await?,
        None => Location::latest(&load(&args.node.config)?, args.remote, purpose).await?,
    };
    if let Some(warning) = location.forgery_warning() {
        eprintln!("warning: {warning}");
    }
    let source = location.fetch(&args.node.config, purpose).await?;
    let (info, skipped, (verified, segments)) = verify_files(&source, args.full)?;
    let name = source.path.file_name().unwrap_or_default().to_string_lossy();
    println!("{name}: {}\ndigest {}", describe(&info), info.digest);
    let archive_problems = if source.is_remote() {
        verify_remote_archive(&load(&args.node.config)?.open_remotes()?, &segments).await
    } else {
        let missing = missing_archive_files(&segments, &backup_files(&source.path)?.1).into_iter();
        missing
            .map(|it| format!("archive file {it} is missing from the backup or damaged"))
            .collect()
    };
    let violations = verified.violations.iter().map(|it| format!("invariant violated: {it}"));
    let problems = Vec::from_iter(violations.chain(archive_problems));
    let (skipped, mut lines) = (skipped + source.skipped, problems.clone());
    if problems.is_empty() {
        if skipped > 0 {
            let files = pluralize(skipped, "file");
            lines.push(format!(
                "verified recently and not read again: {files}; use --full to read every file"
            ));
        }
        lines.push("every file is intact, and every invariant holds".into());
    }
    Ok(Report::new(lines.join("\n"), list::to_json(&name, &info))
        .with_field("is_remote", source.is_remote())
        .with_field("skipped_files", skipped)
        .with_field("problems", &problems)
        .with_exit(if problems.is_empty() { Exit::Success } else { Exit::Failure }))
}

/// Returns the backup's metadata, the number of skipped files, and its ledger's invariants and pruned
/// segments.
fn verify_files(
    source: &Source,
    is_full: bool,
) -> anyhow::Result<(BackupInfo, usize, (Verified, Vec<Segment>))> {
    let path = &source.path;
    let recorded = Checks::of_backup(path, now_ms());
    let mut checks = if is_full { Checks::default() } else { Checks::of_backup(path, now_ms()) };
    let progress = Progress::bytes("verifying", 0);
    let report = |done: u64, total: u64| progress.set(done, total);
    let query = |state: &dyn StateRead| {
        let view = LedgerView::new(state);
        Ok((Verified::read(&view)?, pruned_segments(&view)?))
    };
    let verified = if source.is_remote() {
        verify_backup_ledger(path, &mut checks, &report, query).map(|(info, it)| (info, 0, it))
    } else {
        verify_backup_with(path, &mut checks, &report, query)
    };
    Ok(verified.inspect_err(|_| {
        if is_safe_to_write_in(raftpool_base::durable::parent(path)) {
            recorded.discard();
        }
    })?)
}

async fn restore(args: &RestoreArgs) -> anyhow::Result<Report> {
    let mut config = load(&args.node.config)?;
    ensure_empty(&config.raw.node.data_directory)?;
    let (location, replaced) = match &args.backup {
        Some(name) => {
            (Location::named(&config.file, name, args.remote, Purpose::Restore).await?, 0)
        }
        None => {
            let choice = choice::newest(&config, args.remote).await;
            match choice.context("cannot choose the newest backup")? {
                Choice::Newest { location, replaced } => (location, replaced),
                Choice::Named(name) => return Err(restart_with(&name)),
            }
        }
    };
    if let Some(warning) = location.forgery_warning() {
        eprintln!("warning: {warning}");
        if !args.yes {
            confirm("Restore it?", false)?;
            return Err(restart_with("--yes"));
        }
    }
    let origin = location.origin().await?;
    restore_as_owner(&mut config, &origin).await?;
    if replaced > 0 {
        let others = pluralize(replaced, "earlier cluster");
        println!("chose the ledger of cluster {}, which has replaced {others}", origin.cluster);
    }
    let source = location.fetch(&config.file, Purpose::Restore).await?;
    let report = restore_from(&config, &source)?;
    source.remove_download();
    own_address::advise_for_peers(&config).await;
    own_address::advise_for_miners(&config).await;
    Ok(report)
}

/// Replaces the process with this command and the operator's response as a further `argument`, so that
/// root's switch to the node's user, which repeats the command, does not ask again. Returns only on
/// failure.
fn restart_with(argument: &str) -> anyhow::Error {
    let restart =
        |binary| Command::new(binary).args(std::env::args_os().skip(1)).arg(argument).exec();
    let error = std::env::current_exe().map_or_else(|error| error, restart);
    anyhow::Error::new(error).context(format!("cannot repeat the command with `{argument}`"))
}

fn restore_from(config: &Config, source: &Source) -> anyhow::Result<Report> {
    let path = &source.path;
    let progress = Progress::bytes("verifying", 0);
    let report = |done: u64, total: u64| progress.set(done, total);
    // Reusing earlier checks is safe, because `restore_backup` reads every file anyway.
    let mut checks = Checks::of_backup(path, now_ms());
    let (info, (mismatch, violations, segments)) =
        verify_backup_ledger(path, &mut checks, &report, |state| {
            let view = LedgerView::new(state);
            let violations = Verified::read(&view)?.violations;
            Ok((identity_mismatch(config, &view)?, violations, pruned_segments(&view)?))
        })?;
    drop(progress);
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
    let reason =
        format!("restored from the backup at log index {} of cluster {}", info.index, info.cluster);
    restore_files(
        config,
        source,
        &store_options(directory, identity),
        &bootstrap(config, info.cluster_id(path)?, &reason),
    )?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    println!("{name}: {}", describe(&info));
    println!("restored the ledger into {} up to log index {}", directory.display(), info.index);
    if source.is_remote() && !segments.is_empty() {
        println!(
            "the node fetches the archive in the background: keep the remote location configured, \
             and delete nothing there until `raftpool ledger archive` succeeds"
        );
    }
    print_next_steps(config, identity);
    let (cluster_id, backup) = (hex::encode(identity.cluster_id), list::to_json(&name, &info));
    let details = json!({"cluster_id": cluster_id, "node_id": identity.node_id, "backup": backup});
    Ok(Report::changed("", details))
}

fn restore_files(
    config: &Config,
    source: &Source,
    options: &StoreOptions,
    membership: &Bootstrap,
) -> anyhow::Result<()> {
    let (path, attachments) = (&source.path, attachments(config));
    let copied = if source.is_remote() { &[] } else { attachments.as_slice() };
    let progress = Progress::bytes("restoring", 0);
    let report = |done: u64, total: u64| progress.set(done, total);
    let skipped = restore_backup(path, options, membership, copied, &report)?;
    drop(progress);
    // Balances do not depend on the archive, and the node can fetch the files later.
    for file in skipped {
        let outcome =
            if file.is_present { "the node's intact copy was kept" } else { "it was not restored" };
        let name = file.name;
        println!("{name} is missing from the backup or damaged: {outcome}");
    }
    let (_, files) = backup_files(path)?;
    let attached = files.iter().filter_map(|file| file.name.split_once('/'));
    let mut unconfigured: BTreeSet<&str> = attached.map(|(name, _)| name).collect();
    unconfigured.retain(|name| attachments.iter().all(|known| known.name != *name));
    for name in unconfigured {
        println!(
            "the backup's `{name}` files were not restored: no directory is configured for them"
        );
    }
    Ok(())
}
