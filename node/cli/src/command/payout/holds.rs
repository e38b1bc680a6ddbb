//! `raftpool payout hold`, `unhold` and `holds`

use anyhow::Context;
use clap::Args;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::{Hold, HoldRequest};
use raftpool_client::admin_client::{AdminClient, encode_path_segment};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::{now_ms, user_name};
use serde_json::json;

use crate::arguments::{ConfigArgs, OptionalReason, OutputFormat, QueryArgs};
use crate::wording::{stop_line, undone_lines};

#[derive(Debug, Args)]
pub(crate) struct HoldArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Args)]
pub(crate) struct UnholdArgs {
    #[command(flatten)]
    target: HoldArgs,
    /// ID of the hold to remove instead of your own
    #[arg(long, value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
    hold: Option<u64>,
}

pub(super) async fn hold(args: &HoldArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request = HoldRequest {
        author: user_name(),
        reason: args.reason.text("hold placed"),
        address: args.address.clone(),
        is_held: true,
        hold_id: None,
    };
    let changed = client.post(paths::HOLD, &request).await?;
    let held = holds_on(&client, &args.address).await;
    let held = held.context("hold placed, but the address's holds cannot be read")?;
    println!("payouts to {} are on hold; the address continues to earn", args.address);
    if let Some(hold) = held.filter(|hold| !hold.queued.is_empty()) {
        print!("{}", hold_list(&[hold], now_ms()));
    }
    print!("{}", undone_lines(changed.undone, client.coin()));
    Ok(())
}

pub(super) async fn unhold(args: &UnholdArgs, option: &CoinOption) -> anyhow::Result<()> {
    let HoldArgs { node, address, reason } = &args.target;
    let client = node.coin_client(option, Access::Financial).await?;
    let is_meant = |id| args.hold.is_none() || args.hold == id;
    let before = holds_on(&client, address).await?;
    let was_held = before.is_some_and(|hold| hold.stops().any(|stop| is_meant(stop.id)));
    let request = HoldRequest {
        author: user_name(),
        reason: reason.text("hold removed"),
        address: address.clone(),
        is_held: false,
        hold_id: args.hold,
    };
    client.post(paths::HOLD, &request).await?;
    let remaining = holds_on(&client, address).await;
    let remaining = remaining.context("hold removed, but the address's holds cannot be read")?;
    match &remaining {
        _ if !was_held => println!("nothing to change: {address} has no such hold"),
        None => println!("removed the hold on {address}"),
        Some(_) => println!("removed one hold on {address}, which is still on hold"),
    }
    if let Some(hold) = remaining {
        print!("{}", hold_list(&[hold], now_ms()));
    }
    Ok(())
}

async fn holds_on(client: &AdminClient, address: &str) -> anyhow::Result<Option<Hold>> {
    let path = paths::MINER_TERMS.with_segment(&encode_path_segment(address));
    Ok(client.get(path).await?.value.hold)
}

pub(super) async fn show(args: &QueryArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let mut response = client.get(paths::HOLDS).await?;
    let mut all = std::mem::take(&mut response.value.holds.items);
    while let Some(after) = &response.value.holds.next_after {
        response = client.get(paths::HOLDS.with("after", after)).await?;
        all.append(&mut response.value.holds.items);
    }
    response.value.holds.items = all;
    match args.output {
        OutputFormat::Text => {
            client.print_report(&hold_list(&response.value.holds.items, now_ms()))
        }
        OutputFormat::Json => println!("{:#}", json!(response)),
    }
    Ok(())
}

fn hold_list(holds: &[Hold], now_ms: u64) -> String {
    if holds.is_empty() {
        return "no address is on hold\n".into();
    }
    let lines = holds.iter().flat_map(|hold| {
        hold.stops().map(|it| format!("{}: held {}\n", hold.address, stop_line(it, "hold", now_ms)))
    });
    lines.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hold_list_shows_author_id_and_reason() {
        let hold = json!({
            "address": "xel:a", "id": 7, "reason": "looked\u{7}at", "since_ms": 0, "author": "eve",
            "queued": [
                {"id": 9, "kind": "wallet_move", "reason": "ours", "since_ms": 0, "author": "sam"},
            ],
        });
        assert_eq!(
            hold_list(&[serde_json::from_value(hold).unwrap()], 60_000),
            "xel:a: held by eve 1 minute ago (hold 7): looked at\n\
             xel:a: held by the wallet move 1 minute ago (hold 9): ours\n"
        );
        assert_eq!(hold_list(&[], 0), "no address is on hold\n");
    }
}
