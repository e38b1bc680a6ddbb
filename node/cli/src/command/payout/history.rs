//! `raftpool payout history`

use std::fmt::Write;

use clap::Args;
use raftpool_api::payouts::admin_types::{History, HistoryEntry};
use raftpool_api::{At, paths};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{ago, pluralize, sanitize};

use crate::arguments::{ConfigArgs, OutputFormat};

#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// List only payouts with a lower ID; by default, the list starts with the newest payout
    #[arg(long, value_name = "PAYOUT")]
    before: Option<u64>,
    /// Maximum number of payouts to list
    #[arg(long, value_name = "COUNT", default_value_t = 20, value_parser = clap::value_parser!(u8).range(1..=100))]
    limit: u8,
    /// Show the amount that each payee received
    #[arg(long)]
    payees: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

pub(super) async fn execute(args: &HistoryArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    let mut request = paths::PAYOUTS.with("limit", args.limit);
    if let Some(before) = args.before {
        request = request.with("before", before);
    }
    if args.payees {
        request = request.with("payees", 1);
    }
    let text = |response: &At<History>| history(&response.value, now_ms(), coin);
    client.show(request, args.output, text).await
}

/// Formats the payout history for display.
fn history(response: &History, now_ms: u64, coin: &PoolCoin) -> String {
    let mut lines = String::new();
    if response.payouts.items.is_empty() {
        lines += "no payouts\n";
    }
    for payout in &response.payouts.items {
        let summary = &payout.summary;
        // Writing to a string cannot fail.
        let _ = writeln!(
            lines,
            "{}, {}, {}, reserved {}",
            super::headline(summary, coin),
            pluralize(summary.payees, "payee"),
            coin.optional_amount(summary.transfer_atomic),
            ago(summary.reserved_at_ms, now_ms),
        );
        lines += &details(payout, coin);
        for payee in payout.transfers.iter().flatten() {
            let _ = writeln!(
                lines,
                "  to {}: {} ({} debited)",
                payee.address,
                coin.amount(payee.transfer_atomic),
                coin.amount(payee.debit_atomic),
            );
        }
    }
    if let Some(before) = response.payouts.next_before {
        let _ = writeln!(lines, "for older payouts, use --before {before}");
    }
    lines
}

fn details(payout: &HistoryEntry, coin: &PoolCoin) -> String {
    let mut lines = String::new();
    let summary = &payout.summary;
    if let Some(tx_hash) = summary.tx_hash {
        let depth = match payout.confirmations {
            Some(count) => pluralize(count, "stable confirmation"),
            None => "confirmations unknown, no daemon is responding".into(),
        };
        let fee = summary.fee_atomic.map(|fee| coin.amount(fee));
        let fee = fee.unwrap_or_else(|| coin.unknown_amount());
        let _ = writeln!(lines, "  {tx_hash}, fee {fee}, {depth}");
    }
    if let Some(author) = &payout.approved_by {
        let _ = writeln!(lines, "  approved by {}", sanitize(author));
    }
    if let Some(author) = &payout.stopped_by {
        let verb = if payout.is_rejected { "rejected" } else { "stopped" };
        let _ = writeln!(lines, "  {verb} by {}", sanitize(author));
    }
    if summary.awaits_approval {
        lines += "  waiting for an operator's approval\n";
    }
    if let Some(reason) = &summary.release_reason {
        let _ = writeln!(lines, "  reason: {}", sanitize(reason));
    }
    lines
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn payouts(items: &Value, next_before: Option<u64>) -> History {
        let response = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true, "stable_topoheight": 90,
            "items": items, "next_before": next_before,
        });
        serde_json::from_value(response).unwrap()
    }

    #[test]
    fn history_shows_transaction_fee_confirmations_and_payees() {
        let hash = "ab".repeat(32);
        let items = json!([{
            "id": 2, "status": "confirmed", "nonce": 7, "payees": 1, "tx_hash": hash,
            "debit_atomic": "150001000", "transfer_atomic": "150000000", "fee_atomic": "800",
            "confirmations": 12, "reserved_at_ms": 400_000, "approved_by": "eve",
            "awaits_approval": false, "pool_fee_budget_atomic": "0",
            "transfers": [{"address": "xel:a", "debit_atomic": "150001000", "transfer_atomic": "150000000"}],
        }, {
            "id": 1, "status": "abandoned", "nonce": 6, "payees": 1, "tx_hash": null,
            "debit_atomic": "1", "transfer_atomic": "1", "reserved_at_ms": 400_000,
            "release_reason": "stolen\u{1b}[2J", "awaits_approval": false,
            "pool_fee_budget_atomic": "0", "transfers": null,
        }]);
        assert_eq!(
            history(&payouts(&items, Some(1)), 1_000_000, &PoolCoin::default()),
            format!(
                "payout 2, confirmed, nonce 7, 1 payee, 1.50000000 XEL, reserved 10 minutes ago\n\
                 \x20 {hash}, fee 0.00000800 XEL, 12 stable confirmations\n\
                 \x20 approved by eve\n\
                 \x20 to xel:a: 1.50000000 XEL (1.50001000 XEL debited)\n\
                 payout 1, abandoned, nonce 6, 1 payee, 0.00000001 XEL, reserved 10 minutes ago\n\
                 \x20 reason: stolen [2J\n\
                 for older payouts, use --before 1\n"
            )
        );
        assert_eq!(history(&payouts(&json!([]), None), 0, &PoolCoin::default()), "no payouts\n");
    }
}
