//! `raftpool coin`

use clap::{Args, Subcommand};
use raftpool_api::coins::types::{ClosureRequest, CoinList, CoinSummary};
use raftpool_api::paths;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::table;

use super::examples;
use crate::arguments::{ConfigArgs, RequiredReason};
use crate::change;
use crate::confirmation::confirm;
use crate::contract::Report;

/// List the pool's coins, or close one
///
/// Commands about payouts, blocks, miners, settings, prices, bans and tokens apply to one coin, which
/// --coin selects. See `raftpool help coins`.
#[derive(Debug, Subcommand)]
pub(crate) enum CoinCommand {
    /// List the coins that the node serves, with their symbols and decimal places
    #[command(after_help = examples::COIN_LIST)]
    List(ConfigArgs),
    /// Stop mining a coin and pay every balance, or reopen it
    ///
    /// Every node disconnects the coin's miners and rejects logins with the reason, which the site
    /// shows too. Maturing blocks settle. Thresholds and fee recipients are suspended, and the pool
    /// pays the network fees. Once `raftpool status` shows nothing outstanding, the coin needs no
    /// daemon or wallet. Its history stays readable. See `raftpool help coins`.
    #[command(after_help = examples::COIN_CLOSE)]
    Close(CloseArgs),
}

#[derive(Debug, Args)]
pub(crate) struct CloseArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Reopen the coin, so that its thresholds and fee recipients apply again
    #[arg(long)]
    undo: bool,
    /// Do not prompt for confirmation
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    reason: RequiredReason,
}

pub(super) async fn execute(command: &CoinCommand, option: &CoinOption) -> anyhow::Result<Report> {
    match command {
        CoinCommand::List(args) => list(args).await,
        CoinCommand::Close(args) => close(args, option).await,
    }
}

async fn close(args: &CloseArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let name = &client.coin().name;
    let request =
        ClosureRequest { author: user_name(), reason: args.reason.text(), is_closed: !args.undo };
    if request.is_closed {
        let question = format!("Disconnect all {name} miners, and publish the reason?");
        confirm(&question, args.yes)?;
    }
    let Some(changed) = change::apply(&client, paths::CLOSE_COIN, &request).await? else {
        let state = if args.undo { "open" } else { "already closed for this reason" };
        return Ok(Report::unchanged(&format!("{name} is {state}"), ()));
    };
    let (action, next_step) = if args.undo {
        ("reopened", "nodes with its daemon admit miners again; check them with `raftpool status`")
    } else {
        ("closed", "keep its daemon and wallet until `raftpool status` shows nothing outstanding")
    };
    let text = format!("{action} {name} at log index {}\n{next_step}", changed.index);
    Ok(Report::changed(text, changed))
}

async fn list(args: &ConfigArgs) -> anyhow::Result<Report> {
    let coins = args.client()?.coin_summaries().await?;
    Ok(Report::new(listing(&coins), CoinList { coins }))
}

fn listing(coins: &[CoinSummary]) -> String {
    let mut rows = vec![["NAME", "SYMBOL", "DECIMALS", "DEFAULT", "STATE"].map(str::to_owned)];
    rows.extend(coins.iter().map(|coin| {
        [
            coin.name.clone(),
            coin.symbol.clone(),
            coin.decimals.to_string(),
            if coin.is_default { "yes" } else { "no" }.to_owned(),
            match &coin.closure {
                None => "open",
                Some(closure) if closure.is_finished => "closed",
                Some(_) => "closing",
            }
            .to_owned(),
        ]
    }));
    table(&rows)
}
