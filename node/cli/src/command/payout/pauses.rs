//! `raftpool payout pause` and `resume`

use clap::Args;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::{PauseRequest, ResumeRequest, Stop};
use raftpool_api::payouts::reconcile::Difference;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::StopKind;
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::sanitize;
use serde_json::json;

use crate::arguments::{ChangeArgs, ConfigArgs, OptionalReason};
use crate::contract::Report;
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

pub(super) async fn pause(args: &ChangeArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request = PauseRequest { author: user_name(), reason: args.reason.text("payouts paused") };
    let is_same = |pause: &Stop| {
        // Until pauses have IDs, there is only one, and it has no author.
        let is_own = pause.id.is_none() || pause.author == request.author;
        is_own && pause.kind == StopKind::Operator && pause.reason == request.reason
    };
    // A failed read must not keep payouts from being paused.
    if let Ok(before) = client.get(paths::STATUS).await
        && before.value.source.is_current
        && before.value.pauses.iter().any(is_same)
    {
        let state = "payouts are already paused for this reason";
        return Ok(Report::unchanged(state, json!({"pauses": before.value.pauses})));
    }
    let changed = client.post(paths::PAUSE, &request).await?;
    let mut text = format!(
        "payouts paused at log index {}\na transaction that was already sent may still execute, and \
         is tracked until it is final\n",
        changed.index
    );
    let pauses = pauses_after_change(&client).await;
    if let Some(pauses) = pauses.as_ref().filter(|pauses| pauses.len() > 1) {
        text += &pause_list(pauses, client.coin());
    }
    Ok(Report::changed(text, changed).with_field("pauses", pauses))
}

pub(super) async fn resume(args: &ResumeArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let before = client.get(paths::STATUS).await?.value;
    let named = before.pauses.iter().find(|pause| match args.pause {
        Some(PauseName::Id(id)) => pause.id == Some(id),
        Some(PauseName::Kind(kind)) => pause.kind == kind,
        None => false,
    });
    if args.pause.is_some() && named.is_none() {
        anyhow::ensure!(before.source.is_current, "cannot list the pauses: the node is behind");
        let others = pause_list(&before.pauses, client.coin());
        let state = format!("there is no such pause\n{others}");
        return Ok(Report::unchanged(&state, json!({"pauses": before.pauses})));
    }
    if before.source.is_current && before.payouts_paused_reason.is_none() {
        return Ok(Report::unchanged("payouts are not paused", json!({"pauses": []})));
    }
    let request = ResumeRequest {
        author: user_name(),
        reason: args.reason.text("payouts resumed"),
        pause_id: named.and_then(|pause| pause.id),
    };
    let changed = client.post(paths::RESUME, &request).await?;
    let (index, coin) = (changed.index, client.coin());
    let pauses = pauses_after_change(&client).await;
    let mut text = match pauses.as_deref() {
        Some([]) => format!("payouts resumed at log index {index}\n"),
        others => {
            let others = pause_list(others.unwrap_or_default(), coin);
            format!("ended one pause at log index {index}\n{others}")
        }
    };
    let differences = match client.get(paths::ACCOUNTS).await {
        Ok(accounts) => Some(accounts.value.differences),
        Err(error) => {
            eprintln!("cannot check for unrecorded differences: {error:#}");
            None
        }
    };
    text += &unrecorded_list(differences.as_deref().unwrap_or_default(), coin);
    let report = Report::changed(text, changed).with_field("pauses", pauses);
    Ok(report.with_field("differences", differences))
}

/// Returns the command that ends one of these pauses.
pub(super) fn resume_command(pauses: &[Stop], coin: &PoolCoin) -> String {
    match pauses {
        [Stop { id: None, .. }] | [] => coin.command("payout resume"),
        [Stop { id: Some(id), .. }] => coin.command(&format!("payout resume --pause {id}")),
        _ => coin.command("payout resume --pause ID"),
    }
}

/// Returns `None` after a failed read, which must not hide that the change was applied.
async fn pauses_after_change(client: &AdminClient) -> Option<Vec<Stop>> {
    let status = client.get(paths::STATUS).await;
    let status = status.inspect_err(|error| eprintln!("cannot list the pauses: {error:#}"));
    status.ok().map(|status| status.value.pauses)
}

fn pause_list(pauses: &[Stop], coin: &PoolCoin) -> String {
    let mut text = String::new();
    for pause in pauses {
        let line = coin.qualify_commands(&stop_line(pause, "pause", now_ms()));
        text += &format!("payouts remain paused {line}\n");
    }
    if !pauses.is_empty() {
        let command = resume_command(pauses, coin);
        text += &format!("once a cause is resolved, end its pause with {command}\n");
    }
    text
}

fn unrecorded_list(differences: &[Difference], coin: &PoolCoin) -> String {
    let mut text = String::new();
    for difference in differences {
        text += &format!("still unrecorded: {}\n", sanitize(&difference.detail));
    }
    if !differences.is_empty() {
        text += &format!("run {} to record each difference\n", coin.command("payout reconcile"));
    }
    text
}

fn pause_name(input: &str) -> Result<PauseName, String> {
    Ok(match input {
        "audit" => PauseName::Kind(StopKind::Audit),
        "restore" => PauseName::Kind(StopKind::Restore),
        "wallet-move" | "wallet_move" => PauseName::Kind(StopKind::WalletMove),
        id => PauseName::Id(id.parse().or(Err("expected an ID, audit, restore or wallet-move"))?),
    })
}
