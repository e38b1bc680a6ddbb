//! `raftpool payout hold`, `unhold` and `holds`

use anyhow::Context;
use clap::Args;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::{Hold, HoldRequest};
use raftpool_client::admin_client::encode_path_segment;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::{now_ms, user_name};
use serde_json::json;

use crate::arguments::{ConfigArgs, OptionalReason, OutputFormat, QueryArgs};
use crate::wording::{hold_lines, undone_lines};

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

pub(super) async fn hold(
    args: &HoldArgs,
    is_held: bool,
    option: &CoinOption,
) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let action = if is_held { "hold placed" } else { "hold removed" };
    let request = HoldRequest {
        author: user_name(),
        reason: args.reason.text(action),
        address: args.address.clone(),
        is_held,
    };
    let changed = client.post(paths::HOLD, &request).await?;
    let path = paths::MINER_TERMS.with_segment(&encode_path_segment(&args.address));
    let terms = client.get(path).await;
    let terms =
        terms.with_context(|| format!("{action}, but the address's holds cannot be read"))?;
    let remaining = terms.value.hold;
    match (is_held, &remaining) {
        (true, _) => {
            println!("payouts to {} are on hold; the address continues to earn", args.address)
        }
        (false, None) => println!("removed the hold on {}", args.address),
        (false, Some(_)) => {
            println!("removed one hold on {}, which is still on hold", args.address)
        }
    }
    if let Some(hold) = remaining.filter(|hold| !is_held || !hold.queued.is_empty()) {
        print!("{}", hold_list(&[hold], now_ms()));
    }
    print!("{}", undone_lines(changed.undone, client.coin()));
    Ok(())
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
        hold_lines(hold, now_ms).into_iter().map(|line| format!("{}: held {line}\n", hold.address))
    });
    lines.collect()
}

#[cfg(test)]
mod tests {
    use raftpool_api::payouts::admin_types::QueuedHold;

    use super::*;

    #[test]
    fn hold_list_shows_author_and_reason() {
        let hold = Hold {
            address: "xel:a".into(),
            reason: "looked\u{7}at".into(),
            since_ms: 0,
            author: "eve".into(),
            is_by_support: false,
            queued: vec![QueuedHold { reason: "theft".into(), since_ms: 0, author: "sam".into() }],
        };
        assert_eq!(
            hold_list(&[hold], 60_000),
            "xel:a: held by eve 1 minute ago: looked at\nxel:a: held by sam 1 minute ago: theft\n"
        );
        assert_eq!(hold_list(&[], 0), "no address is on hold\n");
    }
}
