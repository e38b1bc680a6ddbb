//! `raftpool pool`

mod accounts;
mod create;
mod forecast;
mod history;
mod review;
mod set;
mod settings;
mod statement;
mod units;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, ensure};
use clap::{Args, Subcommand};
use raftpool_api::dto::Decimal;
use raftpool_api::finance::admin::WithdrawRequest;
use raftpool_api::finance::wallet::{LeftBehind, MoveWalletRequest};
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::StopKind;
use raftpool_server::coins;
use raftpool_server::config::{Config, environment};
use raftpool_server::system::user_name;

use super::examples;
use crate::amount::AmountInput;
use crate::arguments::{ConfigArgs, QueryArgs, RequiredReason};
use crate::confirmation::ask;
use accounts::{MoveArgs, MoveIndexArgs};
use create::CreateArgs;
use history::ChangesArgs;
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
    Show(QueryArgs),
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
    Accounts(QueryArgs),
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
    Reverse(MoveIndexArgs),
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
    /// funds and maturing blocks that stay in the current wallet, and in a terminal, asks whether to
    /// continue. The network can change only while the coin has no miners, blocks or funds.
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

#[derive(Debug, Args)]
pub(crate) struct WithdrawArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Address that receives the fees
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Amount, in atomic units or with the coin's symbol, such as "2.5 XEL"; the default is all
    /// available fees
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: Option<AmountInput>,
    #[command(flatten)]
    reason: RequiredReason,
}

#[derive(Debug, Args)]
pub(crate) struct MoveWalletArgs {
    /// Configuration file of the node, containing the new address and wallet
    config: PathBuf,
    #[command(flatten)]
    reason: RequiredReason,
}

pub(super) async fn execute(
    command: &PoolCommand,
    option: &CoinOption,
) -> anyhow::Result<ExitCode> {
    match command {
        PoolCommand::Show(args) => settings::show(args, option).await?,
        PoolCommand::Set(args) => set::execute(args, option).await?,
        PoolCommand::Apply(args) => settings::apply(args, option).await?,
        PoolCommand::History(args) => history::execute(args, option).await?,
        PoolCommand::Accounts(args) => accounts::show(args, option).await?,
        PoolCommand::Move(args) => accounts::move_funds(args, option).await?,
        PoolCommand::WithdrawFees(args) => withdraw_fees(args, option).await?,
        PoolCommand::MoveWallet(args) => move_wallet(args, option).await?,
        PoolCommand::Create(args) => create::execute(args).await?,
        PoolCommand::Reverse(args) => accounts::reverse(args, option).await?,
        PoolCommand::Confirm(args) => accounts::confirm(args, option).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn withdraw_fees(args: &WithdrawArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let amount = args.amount.as_ref().map(|it| it.atomic(coin.currency));
    let amount = amount.transpose()?;
    let fees = client.get(paths::POOL_FEES).await?.value;
    ensure!(
        fees.available_atomic.0 > 0,
        "cannot withdraw fees: none are available ({} retained)",
        coin.amount(fees.retained_atomic)
    );
    let request = WithdrawRequest {
        author: user_name(),
        reason: args.reason.text(),
        address: args.address.clone(),
        amount_atomic: amount.map_or(fees.available_atomic, Decimal::from),
        number: fees.next_withdrawal,
    };
    let changed = client.post(paths::WITHDRAW_FEES, &request).await?;
    println!(
        "{} of fees credited to {} at log index {}",
        coin.amount(request.amount_atomic),
        args.address,
        changed.index
    );
    Ok(())
}

async fn move_wallet(args: &MoveWalletArgs, option: &CoinOption) -> anyhow::Result<()> {
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let client = AdminClient::new(&config, &args.config)?;
    let client = client.select(option, Access::Financial).await?;
    let coin = client.coin();
    let mut configured = config.coin(Some(&coin.name))?;
    configured.wallet_password = configured.chain().read_wallet_password()?;
    let stored = client.settings().await?;
    ensure!(
        configured.identity_mismatch(&stored).is_some(),
        "nothing was changed: the ledger already has the network and address in {}",
        args.config.display()
    );
    let confirmed = coins::confirm_identity(&configured).await;
    confirmed.context("nothing was changed")?;
    let pool = configured.sections.pool;
    let request = MoveWalletRequest {
        author: user_name(),
        reason: args.reason.text(),
        network: pool.network,
        address: pool.address,
    };
    let remainders = describe_remainders(&client.get(paths::LEFT_BEHIND).await?.value, coin);
    if !remainders.is_empty() {
        println!("{}", remainders.join("\n"));
        println!(
            "payouts stop while the new wallet lacks what the pool owes: send these funds to it"
        );
        // Scripts have no terminal, and continue.
        let response = ask("Move anyway? [y/N]")?;
        let is_agreed = response.is_none_or(|it| matches!(it.as_str(), "y" | "Y" | "yes"));
        ensure!(is_agreed, "nothing was changed");
    }
    let held_before = held_addresses(&client).await?;
    let changed = client.post(paths::MOVE_WALLET, &request).await?;
    println!(
        "moved {} to {} on {} at log index {}",
        coin.name, request.address, request.network, changed.index
    );
    println!("no node mines it now: update each node's configuration, and restart one at a time");
    println!(
        "if payouts are paused, run {} and {}",
        coin.command("payout reconcile --apply --reason TEXT"),
        coin.command("payout resume --pause wallet-move")
    );
    println!("then create a backup with `raftpool backup create`");
    for address in held_addresses(&client).await?.difference(&held_before) {
        println!("put {address} on hold, because it belongs to the former wallet");
    }
    Ok(())
}

/// Returns a line for the funds and for each block that a move leaves in the current wallet.
fn describe_remainders(left: &LeftBehind, coin: &PoolCoin) -> Vec<String> {
    let address = &left.address;
    let funds = match left.funds_atomic {
        Some(Decimal(0)) => None,
        Some(funds) => Some(format!("{} remain in the wallet {address}", coin.amount(funds))),
        None if left.expected_atomic.0 == 0 => None,
        None => Some(format!(
            "up to {} remain in the wallet {address}, which cannot be read",
            coin.amount(left.expected_atomic)
        )),
    };
    let blocks = left.maturing_blocks.iter().map(|block| {
        let reward = match block.expected_atomic {
            Decimal(0) => "its reward".to_owned(),
            expected => format!("about {}", coin.amount(expected)),
        };
        format!(
            "maturing block {} at height {} pays {reward} to the wallet {address}",
            block.hash, block.height
        )
    });
    funds.into_iter().chain(blocks).collect()
}

/// Returns the addresses that wallet moves have put on hold.
async fn held_addresses(client: &AdminClient) -> anyhow::Result<BTreeSet<String>> {
    let mut addresses = BTreeSet::new();
    let mut page = client.get(paths::HOLDS).await?.value.holds;
    loop {
        for hold in page.items {
            if hold.stops().any(|stop| stop.kind == StopKind::WalletMove) {
                addresses.insert(hold.address);
            }
        }
        let Some(after) = &page.next_after else {
            return Ok(addresses);
        };
        page = client.get(paths::HOLDS.with("after", after)).await?.value.holds;
    }
}
