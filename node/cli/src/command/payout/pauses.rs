//! `raftpool payout pause` and `resume`

use anyhow::Context;
use clap::Args;
use raftpool_api::ledger::account_types::AccountsAndReserve;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::{PauseRequest, ResumeRequest, Stop};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::StopKind;
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::sanitize;

use crate::arguments::{ChangeArgs, ConfigArgs, OptionalReason};
use crate::wording::stop_line;

#[derive(Debug, Args)]
pub(crate) struct ResumeArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The pause to end instead of your own: its ID, or audit, restore or wallet-move
    #[arg(long, value_parser = pause_name)]
    pause: Option<PauseName>,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Clone, Copy)]
enum PauseName {
    Id(u64),
    Kind(StopKind),
}

pub(super) async fn pause(args: &ChangeArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request = PauseRequest { author: user_name(), reason: args.reason.text("payouts paused") };
    let paused = client.post(paths::PAUSE, &request).await?;
    println!("payouts paused at log index {}", paused.index);
    println!(
        "a transaction that was already sent may still execute, and is tracked until it is final"
    );
    // The change is applied, so a failure here must not change the exit code.
    match client.get(paths::STATUS).await {
        Ok(status) if status.value.pauses.len() > 1 => {
            print_pauses(&status.value.pauses, client.coin());
        }
        Ok(_) => {}
        Err(error) => eprintln!("cannot check for other pauses: {error:#}"),
    }
    Ok(())
}

pub(super) async fn resume(args: &ResumeArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let before = client.get(paths::STATUS).await?.value;
    let named = before.pauses.iter().find(|pause| match args.pause {
        Some(PauseName::Id(id)) => pause.id == Some(id),
        Some(PauseName::Kind(kind)) => pause.kind == kind,
        None => false,
    });
    if args.pause.is_some() && named.is_none() {
        anyhow::ensure!(before.source.is_current, "cannot list the pauses: the node is behind");
        println!("nothing to change: there is no such pause");
        print_pauses(&before.pauses, client.coin());
        return Ok(());
    }
    let request = ResumeRequest {
        author: user_name(),
        reason: args.reason.text("payouts resumed"),
        pause_id: named.and_then(|pause| pause.id),
    };
    let index = client.post(paths::RESUME, &request).await?.index;
    if before.source.is_current && before.payouts_paused_reason.is_none() {
        println!("nothing to change: payouts are not paused");
    } else if let Err(error) = report_ending(&client, index).await {
        // The change is applied, so this must not change the exit code.
        eprintln!("ended a pause at log index {index}, but {error:#}");
    }
    Ok(())
}

/// Returns the command that ends one of these pauses.
pub(super) fn resume_command(pauses: &[Stop], coin: &PoolCoin) -> String {
    match pauses {
        [Stop { id: None, .. }] | [] => coin.command("payout resume"),
        [Stop { id: Some(id), .. }] => coin.command(&format!("payout resume --pause {id}")),
        _ => coin.command("payout resume --pause ID"),
    }
}

async fn report_ending(client: &AdminClient, index: u64) -> anyhow::Result<()> {
    let pauses = client.get(paths::STATUS).await.context("cannot list the others")?.value.pauses;
    if pauses.is_empty() {
        println!("payouts resumed at log index {index}");
    } else {
        println!("ended one pause at log index {index}");
        print_pauses(&pauses, client.coin());
    }
    let accounts = client.get(paths::ACCOUNTS).await;
    let accounts = accounts.context("cannot check for unrecorded differences")?;
    print_unrecorded(&accounts.value, client.coin());
    Ok(())
}

fn print_pauses(pauses: &[Stop], coin: &PoolCoin) {
    for pause in pauses {
        let line = coin.qualify_commands(&stop_line(pause, "pause", now_ms()));
        println!("payouts remain paused {line}");
    }
    if !pauses.is_empty() {
        println!("once a cause is resolved, end its pause with {}", resume_command(pauses, coin));
    }
}

fn print_unrecorded(accounts: &AccountsAndReserve, coin: &PoolCoin) {
    for difference in &accounts.differences {
        println!("still unrecorded: {}", sanitize(&difference.detail));
    }
    if !accounts.differences.is_empty() {
        println!("run {} to record each difference", coin.command("payout reconcile"));
    }
}

fn pause_name(input: &str) -> Result<PauseName, String> {
    Ok(match input {
        "audit" => PauseName::Kind(StopKind::Audit),
        "restore" => PauseName::Kind(StopKind::Restore),
        "wallet-move" | "wallet_move" => PauseName::Kind(StopKind::WalletMove),
        id => PauseName::Id(id.parse().or(Err("expected an ID, audit, restore or wallet-move"))?),
    })
}
