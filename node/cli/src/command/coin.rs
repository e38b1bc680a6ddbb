//! `raftpool coin`

use std::process::ExitCode;

use clap::Subcommand;
use raftpool_api::coins::types::{CoinList, CoinSummary};
use raftpool_server::terminal::formatting::table;
use serde_json::json;

use super::examples;
use crate::arguments::{OutputFormat, QueryArgs};

/// List the pool's coins
///
/// Commands about payouts, blocks, miners, settings, prices, bans and tokens apply to one coin, which
/// --coin selects. See `raftpool help coins`.
#[derive(Debug, Subcommand)]
pub(crate) enum CoinCommand {
    /// List the coins that the node serves, with their symbols and decimal places
    #[command(after_help = examples::COIN_LIST)]
    List(QueryArgs),
}

pub(super) async fn execute(command: &CoinCommand) -> anyhow::Result<ExitCode> {
    let CoinCommand::List(args) = command;
    let coins = args.node.client()?.coin_summaries().await?;
    match args.output {
        OutputFormat::Text => print!("{}", listing(&coins)),
        OutputFormat::Json => println!("{:#}", json!(CoinList { coins })),
    }
    Ok(ExitCode::SUCCESS)
}

fn listing(coins: &[CoinSummary]) -> String {
    let mut rows = vec![["NAME", "SYMBOL", "DECIMALS", "DEFAULT"].map(str::to_owned)];
    rows.extend(coins.iter().map(|coin| {
        [
            coin.name.clone(),
            coin.symbol.clone(),
            coin.decimals.to_string(),
            if coin.is_default { "yes" } else { "no" }.to_owned(),
        ]
    }));
    table(&rows)
}
