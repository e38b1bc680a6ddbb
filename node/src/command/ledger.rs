//! `raftpool ledger`

mod export;
mod replay;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, bail};
use clap::Subcommand;
use raftpool_api::dto::admin::Verified;
use raftpool_api::{At, paths};
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use raftpool_store::StillBooks;

use crate::admin_client::{AdminClient, is_not_running};
use crate::config::{Config, environment};
use export::ExportArgs;

/// Check the books, export them, and add an export up
#[derive(Debug, Subcommand)]
pub(crate) enum LedgerCommand {
    /// Check every invariant of the books; exit code 1 when one is broken
    ///
    /// Asks the node if it runs, and otherwise reads its data directory, of which it changes nothing.
    Verify {
        /// Configuration file of the node
        config: PathBuf,
    },
    /// Write the whole journal, and what every account and every miner holds
    ///
    /// All of it is of one moment. With an account, a miner, a block, a payout or a time, only the
    /// entries that all of this holds for are written, without balances. Asks the node if it runs,
    /// and otherwise reads its data directory.
    Export(ExportArgs),
    /// Add up an export in JSON lines, and compare it with the balances at its end
    ///
    /// Rebates, commissions and bonuses are computed again. Exit code 1 when anything does not add up.
    /// Needs no node and no configuration.
    Replay {
        /// The export; standard input when not given
        file: Option<PathBuf>,
    },
}

pub(super) async fn execute(command: &LedgerCommand) -> anyhow::Result<ExitCode> {
    match command {
        LedgerCommand::Verify { config } => verify(config).await,
        LedgerCommand::Export(args) => export::execute(args).await,
        LedgerCommand::Replay { file } => replay::execute(file.as_deref()),
    }
}

async fn verify(config_file: &Path) -> anyhow::Result<ExitCode> {
    let config = Config::load_without_secrets(config_file, environment()?)?;
    let client = AdminClient::new(&config, config_file)?;
    let (index, verified) = match client.get_slowly(paths::VERIFY).await {
        Ok(At { index, value, .. }) => (index, value),
        Err(error) if is_not_running(&error) => {
            read_stopped(&config, |view| Ok((view.index()?, Verified::read(view)?)))?
        }
        Err(error) => return Err(error),
    };
    let Verified { digest, violations } = verified;
    println!("index {index}, digest {digest}");
    for violation in &violations {
        println!("broken {violation}");
    }
    match violations.is_empty() {
        true => {
            println!("every invariant holds");
            Ok(ExitCode::SUCCESS)
        }
        false => Ok(ExitCode::FAILURE),
    }
}

/// Reads the books of a node that does not run, and changes none of its files: whoever looks may be
/// root.
fn read_stopped<T>(
    config: &Config,
    query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError>,
) -> anyhow::Result<T> {
    let directory = &config.raw.node.data_directory;
    let books = StillBooks::open(directory)
        .with_context(|| format!("open {} (the node must be stopped)", directory.display()))?;
    let Some(books) = books else {
        bail!(
            "{} holds no data; is node.data_directory right?",
            directory.display()
        );
    };
    Ok(books.read(|state| query(&LedgerView::new(state)))?)
}
