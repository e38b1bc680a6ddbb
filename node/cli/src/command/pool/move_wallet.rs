//! `raftpool pool move-wallet`

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use raftpool_api::dto::Decimal;
use raftpool_api::finance::wallet::{LeftBehind, MoveWalletRequest};
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::StopKind;
use raftpool_server::coins;
use raftpool_server::config::{Config, environment};
use raftpool_server::system::user_name;
use serde_json::json;

use crate::arguments::RequiredReason;
use crate::confirmation::confirm;
use crate::contract::Report;

#[derive(Debug, Args)]
pub(crate) struct MoveWalletArgs {
    /// Configuration file of the node, containing the new address and wallet
    config: PathBuf,
    #[command(flatten)]
    reason: RequiredReason,
    /// Move without a prompt, although funds or maturing blocks stay in the current wallet
    #[arg(long, short = 'y')]
    yes: bool,
    /// Check the new wallet and list what stays in the current one, but change nothing
    #[arg(long)]
    dry_run: bool,
}

pub(super) async fn execute(args: &MoveWalletArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let client = AdminClient::new(&config, &args.config)?;
    let client = client.select(option, Access::financial_if(!args.dry_run)).await?;
    let coin = client.coin();
    let mut configured = config.coin(Some(&coin.name))?;
    let pool = &configured.sections.pool;
    let request = MoveWalletRequest {
        author: user_name(),
        reason: args.reason.text(),
        network: pool.network.clone(),
        address: pool.address.clone(),
    };
    let mut details = json!({"network": request.network, "address": request.address});
    if configured.identity_mismatch(&client.settings().await?).is_none() {
        let file = args.config.display();
        let state = format!("the ledger already has the network and address in {file}");
        return Ok(Report::unchanged(&state, details));
    }
    configured.wallet_password = configured.chain().read_wallet_password()?;
    coins::confirm_identity(&configured).await.context("nothing was changed")?;
    let left = client.get(paths::LEFT_BEHIND).await?.value;
    details["left_behind"] = json!(left);
    let remainders = describe_remainders(&left, coin);
    if !remainders.is_empty() {
        println!("{}", remainders.join("\n"));
        println!("payouts stop while the new wallet lacks what the pool owes: send it these funds");
        confirm("Move anyway?", args.yes || args.dry_run)?;
    }
    if args.dry_run {
        return Ok(Report::preview("nothing was changed: this is a dry run", details));
    }
    let held_before = held_addresses(&client).await?;
    let index = client.post(paths::MOVE_WALLET, &request).await?.index;
    let mut text = format!(
        "moved {} to {} on {} at log index {index}\n\
         no node mines it now: update each node's configuration, and restart one at a time\n\
         if payouts are paused, run {} and {}\n\
         then create a backup with `raftpool backup create`\n",
        coin.name,
        request.address,
        request.network,
        coin.command("payout reconcile --apply --reason TEXT"),
        coin.command("payout resume --pause wallet-move")
    );
    // The move is applied, so a failed read must not fail the command.
    match held_addresses(&client).await {
        Ok(held) => text.extend(held.difference(&held_before).map(|address| {
            format!("put {address} on hold, because it belongs to the former wallet\n")
        })),
        Err(error) => eprintln!("warning: cannot list the addresses that are now on hold: {error}"),
    }
    Ok(Report::changed(text, details).with_field("index", index))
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
