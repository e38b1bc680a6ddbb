//! `raftpool payout hold`, `unhold` and `holds`

use clap::Args;
use raftpool_api::miners::admin_types::MinerTerms;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::{Hold, HoldRequest, Stop};
use raftpool_client::admin_client::{AdminClient, encode_path_segment};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::{now_ms, user_name};
use serde_json::json;

use crate::arguments::{ConfigArgs, OptionalReason};
use crate::contract::{Listing, Report};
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

pub(super) async fn hold(args: &HoldArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let (address, coin) = (&args.address, client.coin());
    let request = HoldRequest {
        author: user_name(),
        reason: args.reason.text("hold placed"),
        address: address.clone(),
        is_held: true,
        hold_id: None,
    };
    let is_same = |stop: &Stop| stop.author == request.author && stop.reason == request.reason;
    // A failed read must not keep the hold from being placed.
    let before = miner(&client, address).await.ok().filter(|miner| miner.source.is_current);
    if let Some(hold) = before.and_then(|it| it.hold).filter(|hold| hold.stops().any(is_same)) {
        // The first run's response may have been lost, and with it the warning that it was too late.
        let undone = client.get(paths::UNDO_PREVIEW.with("address", address)).await?.value.undone;
        let state = format!("you already hold {address} for this reason\n");
        let details = json!({"hold": hold, "undone": undone});
        return Ok(Report::unchanged(&(state + &undone_lines(undone, coin)), details));
    }
    let changed = client.post(paths::HOLD, &request).await?;
    let mut text = format!("payouts to {address} are on hold; the address continues to earn\n");
    let held = holds_after_change(&client, address).await.flatten();
    if held.as_ref().is_some_and(|hold| !hold.queued.is_empty()) {
        text += &hold_list(held.as_slice(), now_ms());
    }
    text += &undone_lines(changed.undone, coin);
    Ok(Report::changed(text, changed).with_field("hold", held))
}

pub(super) async fn unhold(args: &UnholdArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let HoldArgs { node, address, reason } = &args.target;
    let client = node.coin_client(option, Access::Financial).await?;
    let MinerTerms { source, hold, .. } = miner(&client, address).await?;
    let is_meant = |stop: &Stop| args.hold.is_none() || args.hold == stop.id;
    if source.is_current && !hold.iter().flat_map(Hold::stops).any(is_meant) {
        let others = hold_list(hold.as_slice(), now_ms());
        let state = format!("{address} has no such hold\n{others}");
        return Ok(Report::unchanged(&state, json!({"hold": hold})));
    }
    let request = HoldRequest {
        author: user_name(),
        reason: reason.text("hold removed"),
        address: address.clone(),
        is_held: false,
        hold_id: args.hold,
    };
    let changed = client.post(paths::HOLD, &request).await?;
    let Some(remaining) = holds_after_change(&client, address).await else {
        return Ok(Report::changed(format!("removed one hold on {address}"), changed));
    };
    let text = if remaining.is_some() {
        let others = hold_list(remaining.as_slice(), now_ms());
        format!("removed one hold on {address}, which is still on hold\n{others}")
    } else {
        format!("removed the hold on {address}")
    };
    Ok(Report::changed(text, changed).with_field("hold", remaining))
}

pub(super) async fn show(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    let mut response = client.get(paths::HOLDS).await?;
    let mut listing = Listing::begin();
    loop {
        let page = &response.value.holds;
        let is_read = listing.page(&page.items, |is_first| {
            let heading = if is_first { client.coin().heading() } else { String::new() };
            heading + &hold_list(&page.items, now_ms())
        });
        let Some(after) = page.next_after.as_ref().filter(|_| is_read) else {
            break;
        };
        response = client.get(paths::HOLDS.with("after", after)).await?;
    }
    let fields = super::without_items(response);
    Ok(match listing.count() {
        0 => Report::new("no address is on hold", fields).about(&client),
        _ => Report::new("", fields),
    })
}

async fn miner(client: &AdminClient, address: &str) -> anyhow::Result<MinerTerms> {
    let path = paths::MINER_TERMS.with_segment(&encode_path_segment(address));
    Ok(client.get(path).await?.value)
}

/// Returns `None` after a failed read, which must not hide that the change was applied.
async fn holds_after_change(client: &AdminClient, address: &str) -> Option<Option<Hold>> {
    let miner = miner(client, address).await;
    let miner = miner.inspect_err(|error| eprintln!("cannot list the address's holds: {error:#}"));
    miner.ok().map(|miner| miner.hold)
}

fn hold_list(holds: &[Hold], now_ms: u64) -> String {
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
    }
}
