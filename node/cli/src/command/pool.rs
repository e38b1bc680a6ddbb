//! `raftpool pool`

mod accounts;
mod create;
mod forecast;
mod history;
mod income;
mod move_wallet;
mod review;
mod set;
mod settings;
mod statement;
mod units;

use clap::Subcommand;
use raftpool_client::coin_option::CoinOption;

use super::examples;
use crate::arguments::ConfigArgs;
use crate::contract::Report;
use accounts::{MoveArgs, MoveIndexArgs, ReverseArgs, WithdrawArgs};
use create::CreateArgs;
use history::ChangesArgs;
use income::IncomeArgs;
use move_wallet::MoveWalletArgs;
use set::SetArgs;
use settings::ApplyArgs;
pub(super) use units::is_setting;

/// Show and change the pool's settings and accounts
///
/// Fees, payout schemes, windows and thresholds are stored in the ledger and are identical on all
/// nodes. Each coin has its own; in a pool with several coins, every change requires --coin.
///
/// Except for `create`, these commands connect to the running node that the configuration file
/// describes, through the admin socket (`admin.sock` in its data directory). Only the node's user
/// and root have access.
#[derive(Debug, Subcommand)]
pub(crate) enum PoolCommand {
    /// Show the current settings in configuration file syntax, with their meaning in comments
    Show(ConfigArgs),
    /// Change one setting
    ///
    /// Shows the change and applies it after confirmation. All other settings keep their values,
    /// even if someone changes them at the same time. If someone changes the same setting, the
    /// command fails. No configuration file is modified.
    #[command(after_help = examples::POOL_SET)]
    Set(SetArgs),
    /// Apply the settings from a configuration file
    ///
    /// Reads the `[settings]` section, or `[coins.NAME.settings]` for another coin, shows the changes
    /// line by line, and applies them after confirmation. An omitted setting keeps its value. New
    /// fees apply to jobs issued after the change. Only `raftpool pool move-wallet` changes the
    /// network and the wallet address. For new incentives, the command estimates what they would
    /// have cost over the last 30 days.
    #[command(after_help = examples::POOL_APPLY)]
    Apply(ApplyArgs),
    /// List manual changes with their author, time and reason, newest first
    ///
    /// A settings change is shown line by line, with the log index at which it took effect.
    History(ChangesArgs),
    /// Show the wallet, what the pool owes, its available fees, its reserve and the ledger accounts
    Accounts(ConfigArgs),
    /// Show what the pool has earned, by day or month
    ///
    /// Days and months are in UTC. The net income is the change in the pool's own funds, apart from
    /// deposits and withdrawals.
    Income(IncomeArgs),
    /// Move funds between accounts: fund the reserve or the bonus pool, withdraw bought coins, or donate
    ///
    /// The following moves are allowed: from deposits to the reserve, after you have sent coins to
    /// the pool wallet address; from the reserve to fees_pps or fees_fpps; from a fee account to the
    /// reserve, donations or a miner's balance, which the next payout then pays; from rounding to
    /// the reserve or a miner; and from donations to a miner.
    ///
    /// The bonus pool (account bonus) can be funded from deposits, a fee account or rounding. While
    /// no bonus is announced, its funds can move to fees_pplns or the reserve.
    ///
    /// Coins that the pool has bought through a payment gateway (account bought) can move to a
    /// miner's balance, which withdraws them, to a fee account or to the reserve.
    ///
    /// Deposits are checked against the wallet. For corrections, move funds from any pool account
    /// to deposits or reconciled, or between those accounts and a miner.
    #[command(after_help = examples::POOL_MOVE)]
    Move(MoveArgs),
    /// Withdraw the pool's fees to an address
    ///
    /// Credits fees of all schemes to the address's balance, which an ordinary payout then sends. A
    /// pool that pays network fees retains enough for them. `raftpool pool reverse` undoes a
    /// withdrawal. To pay out fees daily, set `fee_recipients` with `raftpool pool set` instead.
    WithdrawFees(WithdrawArgs),
    /// Reverse a move or a balance adjustment
    ///
    /// Moves the same amount back. A move can be reversed only once, and both entries stay in the
    /// history. A payment that has not been signed or sent is planned again without the amount.
    /// The command reports what has already left, which becomes a debt that is withheld from later
    /// earnings. If a move to the bonus pool was already distributed, each miner returns their part
    /// of it.
    Reverse(ReverseArgs),
    /// End the 48-hour wait of a change that one operator made in the admin panel
    ///
    /// Funds that are moved or withdrawn in the panel, and credits under new fee recipients or
    /// bonus rules, wait so that a stolen login cannot empty the wallet. `raftpool payout status`
    /// lists what waits. Ask the author before you confirm, because a payment cannot be undone.
    Confirm(MoveIndexArgs),
    /// Move a coin to a new wallet, or correct its address or network
    ///
    /// Stores the file's address in the ledger, after the file's daemon and wallet have confirmed
    /// it. Balances, accounts and history are kept; no funds are sent. The command first lists the
    /// funds and maturing blocks that stay in the current wallet, and asks whether to continue if
    /// there are any. The network can change only while the coin has no miners, blocks or funds.
    ///
    /// Every node stops mining the coin until it is restarted with the new address, and payouts are
    /// paused until you reconcile and resume them. The command is rejected while a payout of the
    /// current wallet can still execute. See `raftpool help coins`.
    MoveWallet(MoveWalletArgs),
    /// Permit a node to create an empty pool
    ///
    /// A node without a ledger creates a pool only with a permit, because the new pool would not
    /// know what a former one owes. `raftpool config init --output` gives one that is valid only
    /// for a new wallet. This command gives one for any wallet, as in a container or a migration.
    /// Then start the node, or run `raftpool cluster init` in a cluster. A permit applies once. If
    /// the node has lost its data, see `raftpool help RestoreFromBackup` instead.
    Create(CreateArgs),
}

pub(super) async fn execute(command: &PoolCommand, option: &CoinOption) -> anyhow::Result<Report> {
    match command {
        PoolCommand::Show(args) => settings::show(args, option).await,
        PoolCommand::Set(args) => set::execute(args, option).await,
        PoolCommand::Apply(args) => settings::apply(args, option).await,
        PoolCommand::History(args) => history::execute(args, option).await,
        PoolCommand::Accounts(args) => accounts::show(args, option).await,
        PoolCommand::Income(args) => income::execute(args, option).await,
        PoolCommand::Move(args) => accounts::move_funds(args, option).await,
        PoolCommand::WithdrawFees(args) => accounts::withdraw(args, option).await,
        PoolCommand::MoveWallet(args) => move_wallet::execute(args, option).await,
        PoolCommand::Create(args) => create::execute(args).await,
        PoolCommand::Reverse(args) => accounts::reverse(args, option).await,
        PoolCommand::Confirm(args) => accounts::confirm(args, option).await,
    }
}
