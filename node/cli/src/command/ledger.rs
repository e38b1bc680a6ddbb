//! `raftpool ledger`

mod export;
mod replay;
mod verify;

use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use clap::Subcommand;
use raftpool_archive::ArchiveDirectory;
use raftpool_client::coin_option::CoinOption;
use raftpool_ledger::StateError;
use raftpool_ledger::archive::ArchivedState;
use raftpool_ledger::view::LedgerView;
use raftpool_server::config::{Config, environment};
use raftpool_server::recovery;
use raftpool_store::{OfflineLedger, skip_entry};
use serde_json::json;

use super::examples;
use crate::contract::Report;
use export::ExportArgs;

/// Verify, export and replay the ledger
#[derive(Debug, Subcommand)]
pub(crate) enum LedgerCommand {
    /// Check every invariant of every coin; the exit code is 1 if one is violated
    ///
    /// Skips the journal entries that an earlier run on this node has verified, and checks that the
    /// archive files exist. Queries the node if it is running. Otherwise, reads its data directory
    /// without modifying it.
    #[command(after_help = examples::LEDGER_VERIFY)]
    Verify {
        /// Configuration file of the node
        config: PathBuf,
        /// Read the whole journal, and compare every archive file and its rows with their hashes
        #[arg(long)]
        full: bool,
    },
    /// List the archived months of every coin; the exit code is 1 if this node lacks a file
    Archive {
        /// Configuration file of the node
        config: PathBuf,
    },
    /// Export one coin's journal and the balance of every account and miner
    ///
    /// The export is a consistent snapshot. With a filter by account, miner, block, payout or time,
    /// it contains only the entries that match all filters, and no balances. Queries the node if it
    /// is running; otherwise, reads its data directory.
    #[command(after_help = examples::LEDGER_EXPORT)]
    Export(ExportArgs),
    /// Replay a JSON Lines export and compare the result with its closing balances
    ///
    /// Also recomputes rebates, commissions and bonuses. The exit code is 1 if there is any
    /// discrepancy. Needs no node or configuration file.
    Replay {
        /// Export file; defaults to standard input
        file: Option<PathBuf>,
    },
    /// Skip a log entry that stops every node; the node must be stopped
    ///
    /// Run the command on every node with the same index. It fails if the entry can be applied on
    /// this node. All other entries are kept, and the skipped entry is saved to a file.
    Skip {
        /// Configuration file of the node
        config: PathBuf,
        /// Index of the entry, from the node's "cannot apply entry INDEX" error
        index: u64,
    },
}

pub(super) async fn execute(
    command: &LedgerCommand,
    option: &CoinOption,
) -> anyhow::Result<Report> {
    match command {
        LedgerCommand::Verify { config, full } => verify::verify(config, *full).await,
        LedgerCommand::Archive { config } => verify::archive(config).await,
        LedgerCommand::Export(args) => export::execute(args, option).await,
        LedgerCommand::Replay { file } => replay::execute(file.as_deref()),
        LedgerCommand::Skip { config, index } => skip(config, *index),
    }
}

fn skip(config_file: &Path, index: u64) -> anyhow::Result<Report> {
    let config = load(config_file)?;
    let directory = &config.raw.node.data_directory;
    let identity = recovery::identity_of(directory)?;
    recovery::write_as_owner(directory)?;
    let Some(skipped) = skip_entry(&recovery::store_options(directory, identity), index)? else {
        let state = format!("entry {index} is empty or not in this node's log");
        return Ok(Report::unchanged(&state, json!({"index": index})));
    };
    let (command, failure, copy) = (skipped.command, skipped.failure, skipped.copy.display());
    Ok(Report::changed(
        format!("skipped entry {index} ({command}): {failure}\nthe original is saved in {copy}"),
        json!({"index": index, "command": command, "failure": failure, "file": copy.to_string()}),
    ))
}

/// Reads the whole configuration, which a command needs only while the node is stopped.
fn load(config_file: &Path) -> anyhow::Result<Config> {
    Ok(Config::load_without_secrets(config_file, environment()?)?)
}

/// Reads the ledger of a stopped node. Modifies none of its files, because the caller may be root.
pub(super) fn read_stopped<T>(
    config: &Config,
    query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError>,
) -> anyhow::Result<T> {
    let directory = &config.raw.node.data_directory;
    let ledger = OfflineLedger::open(directory).with_context(|| {
        format!("cannot open {} (the node must be stopped)", directory.display())
    })?;
    let Some(ledger) = ledger else {
        bail!("{} contains no data; check node.data_directory", directory.display());
    };
    let archive = ArchiveDirectory::new(config.archive_directory());
    Ok(ledger.read(|state| query(&LedgerView::new(&ArchivedState::new(state, &archive))))?)
}
