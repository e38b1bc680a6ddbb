//! `raftpool pool`

mod accounts;
mod forecast;
mod history;
mod settings;

use std::process::ExitCode;

use clap::Subcommand;

use crate::arguments::LookArgs;
use accounts::MoveArgs;
use history::ChangesArgs;
use settings::ApplyArgs;

/// Look at the pool's settings, and change them
///
/// Fees, schemes, windows and thresholds are part of the pool's books, the same on all nodes.
/// These commands ask the running node that the configuration file describes, through the
/// socket `admin.sock` in its data directory; only the node's user and root may.
#[derive(Debug, Subcommand)]
pub(crate) enum PoolCommand {
    /// Show the settings in force, as lines of a configuration file
    Show(LookArgs),
    /// Put the settings of a configuration file in force
    ///
    /// Reads the `[settings]` section (a key that is left out has its default), shows line by
    /// line what would change, asks, and changes it. New fees hold for the blocks found from then
    /// on. The network and the pool's address can never be changed. Of new incentives it tells
    /// what they would have cost in the last 30 days.
    Apply(ApplyArgs),
    /// Show what was changed by hand, newest first: by whom, when and why
    ///
    /// A change of settings is shown line by line, with the log index it is in force since.
    History(ChangesArgs),
    /// Show the accounts and how safe the reserve of PPS and FPPS is
    Accounts(LookArgs),
    /// Move money between accounts: fill the reserve or the bonus, take fees out, give some away
    ///
    /// From deposits to the reserve after you have sent coins to the pool's address; from the
    /// reserve to fees_pps or fees_fpps; from fees to the reserve, to the donations or to a miner's
    /// balance, which the next payout pays; from rounding to the reserve or a miner; from donations
    /// to a miner. To the bonus from deposits, fees or rounding; from it to fees_pplns or the reserve
    /// while no bonus is announced.
    Move(MoveArgs),
}

pub(super) async fn execute(command: &PoolCommand) -> anyhow::Result<ExitCode> {
    match command {
        PoolCommand::Show(args) => settings::show(args).await?,
        PoolCommand::Apply(args) => settings::apply(args).await?,
        PoolCommand::History(args) => history::execute(args).await?,
        PoolCommand::Accounts(args) => accounts::show(args).await?,
        PoolCommand::Move(args) => accounts::move_funds(args).await?,
    }
    Ok(ExitCode::SUCCESS)
}
