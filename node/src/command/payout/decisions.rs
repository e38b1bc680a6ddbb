//! The commands of `raftpool payout` that decide about all payouts or the open one.

use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use raftpool_api::dto::admin::{PauseRequest, ReleaseRequest};
use raftpool_api::dto::rules::{AbandonRequest, DecisionRequest};
use raftpool_api::paths;

use crate::admin_client::AdminClient;
use crate::amount::xel;
use crate::arguments::{ChangeArgs, reason};
use crate::system::user_name;

/// Which payout is decided about, and why.
#[derive(Debug, Args)]
pub(crate) struct DecideArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// Number of the payout; the open one when not given
    payout: Option<u64>,
    /// Why: one line, kept in the books for ever
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
}

/// Which payout is given up, and why.
#[derive(Debug, Args)]
pub(crate) struct AbandonArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// Number of the payout; the open one when not given
    payout: Option<u64>,
    /// Why: one line, kept in the books for ever
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Do it though the node does not know that the nonce is gone: you answer for it
    #[arg(long)]
    force: bool,
}

pub(super) async fn pause(args: &ChangeArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let paused = client.post(paths::PAUSE, &request(args, "pause")).await?;
    println!("payouts are paused since log index {}", paused.index);
    println!("what was sent before may still execute, and is followed to its end");
    Ok(())
}

pub(super) async fn resume(args: &ChangeArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let resumed = client.post(paths::RESUME, &request(args, "resume")).await?;
    println!("payouts are resumed since log index {}", resumed.index);
    Ok(())
}

fn request(args: &ChangeArgs, action: &str) -> PauseRequest {
    PauseRequest {
        author: user_name(),
        reason: reason(args.reason.as_deref(), action),
    }
}

pub(super) async fn release(args: &ChangeArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let status = client.get(paths::STATUS).await?.value;
    let open = status.open_payout.map(|payout| payout.summary);
    let open = open.context("no payout is open, so there is nothing to release")?;
    let request = ReleaseRequest {
        author: user_name(),
        reason: reason(args.reason.as_deref(), "release"),
        payout_id: Some(open.id),
    };
    client.post(paths::RELEASE, &request).await?;
    println!(
        "payout {} is released: {} XEL are back in the balances of {} payees",
        open.id,
        xel(open.debit_atomic),
        open.payees,
    );
    if status.payouts_paused_reason.is_none() {
        println!("payouts are not paused, so the next one may take the same balances at once");
    }
    Ok(())
}

pub(super) async fn approve(args: &DecideArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let payout_id = payout_of(&client, args.payout).await?;
    let request = DecisionRequest {
        author: user_name(),
        reason: reason(args.reason.as_deref(), "approved"),
        payout_id,
    };
    client.post(paths::APPROVE, &request).await?;
    let status = client.get(paths::STATUS).await;
    let status = status.context("your approval is in the books, but not known to be enough")?;
    let open = status.value.open_payout.map(|payout| payout.summary);
    match open.is_some_and(|open| open.id == payout_id && open.awaits_approval) {
        true => println!("payout {payout_id} has your approval, and waits for a second operator's"),
        false => println!("payout {payout_id} is approved and will be signed and sent"),
    }
    Ok(())
}

pub(super) async fn reject(args: &DecideArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let payout_id = payout_of(&client, args.payout).await?;
    let request = DecisionRequest {
        author: user_name(),
        reason: reason(args.reason.as_deref(), "rejected"),
        payout_id,
    };
    client.post(paths::REJECT, &request).await?;
    println!("payout {payout_id} is rejected: its amounts are back, and payouts are paused");
    println!("hold who shall not be paid, or change the settings, and resume");
    Ok(())
}

pub(super) async fn abandon(args: &AbandonArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let payout_id = payout_of(&client, args.payout).await?;
    let request = AbandonRequest {
        author: user_name(),
        reason: reason(args.reason.as_deref(), "abandoned"),
        payout_id,
        is_forced: args.force,
    };
    client.post(paths::ABANDON, &request).await?;
    println!("payout {payout_id} is given up: its amounts are back in the balances");
    println!("payouts are still paused; resume them when it is known where the money went");
    Ok(())
}

/// The payout that is meant: the one named, or the open one.
async fn payout_of(client: &AdminClient, named: Option<u64>) -> anyhow::Result<u64> {
    if let Some(id) = named {
        return Ok(id);
    }
    let status = client.get(paths::STATUS).await?.value;
    let open = status.open_payout.context("no payout is open")?;
    Ok(open.summary.id)
}
