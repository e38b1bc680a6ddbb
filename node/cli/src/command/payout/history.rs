//! `raftpool payout history`

use std::fmt::Write;
use std::ops::Range;

use clap::Args;
use raftpool_api::At;
use raftpool_api::dto::PageBack;
use raftpool_api::paths::{self, Get};
use raftpool_api::payouts::admin_types::{History, HistoryEntry};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::{date_time, pluralize, sanitize};

use crate::arguments::ConfigArgs;
use crate::contract::{Listing, Report};
use crate::period::Period;

const DEFAULT_LIMIT: usize = 20;
/// The largest page that the API returns.
const PAGE_MAX: usize = 100;

#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// List only payouts with a lower ID; by default, the list starts with the newest payout
    #[arg(long, value_name = "PAYOUT")]
    before: Option<u64>,
    #[command(flatten)]
    period: Period,
    /// Maximum number of payouts to list; defaults to 20, or with --since to all
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u8).range(1..=100))]
    limit: Option<u8>,
    /// Show the amount that each payee received
    #[arg(long)]
    payees: bool,
}

pub(super) async fn execute(args: &HistoryArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let period = args.period.range_ms()?;
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let (coin, limit) = (client.coin(), args.limit());
    let (mut listing, mut before) = (Listing::begin(), args.before);
    let last = loop {
        let mut response = client.get(args.request(before)).await?;
        let page = &mut response.value.payouts;
        select(page, &period, limit - listing.count());
        let is_read = listing.page(&page.items, |is_first| {
            let heading = if is_first { coin.heading() } else { String::new() };
            heading + &history(&page.items, coin)
        });
        before = page.next_before;
        if before.is_none() || !is_read || listing.count() == limit {
            break response;
        }
    };
    let text = match before {
        Some(before) => format!("for older payouts, use --before {before}"),
        None if listing.count() == 0 => coin.heading() + "no payouts",
        None => String::new(),
    };
    Ok(Report::new(text, super::without_items(last)))
}

impl HistoryArgs {
    fn limit(&self) -> usize {
        let default = if self.period.since.is_some() { usize::MAX } else { DEFAULT_LIMIT };
        self.limit.map_or(default, usize::from)
    }

    fn request(&self, before: Option<u64>) -> Get<At<History>> {
        let rows = if self.period.until.is_some() { PAGE_MAX } else { self.limit().min(PAGE_MAX) };
        let request = paths::PAYOUTS.with("limit", rows).with("payees", u8::from(self.payees));
        match before {
            Some(before) => request.with("before", before),
            None => request,
        }
    }
}

/// Reduces a page to at most `count` payouts of the period, and points it to the next ones.
fn select(page: &mut PageBack<HistoryEntry>, period: &Range<u64>, count: usize) {
    // A single older payout does not end the list, because the ledger's time can be rewound.
    if page.items.iter().all(|payout| payout.summary.reserved_at_ms < period.start) {
        page.next_before = None;
    }
    page.items.retain(|payout| period.contains(&payout.summary.reserved_at_ms));
    if page.items.len() > count {
        page.items.truncate(count);
        page.next_before = page.items.last().map(|payout| payout.summary.id);
    }
}

fn history(payouts: &[HistoryEntry], coin: &PoolCoin) -> String {
    let mut lines = String::new();
    for payout in payouts {
        let summary = &payout.summary;
        // Writing to a string cannot fail.
        let _ = writeln!(
            lines,
            "{}, {}, {}, reserved {}",
            super::headline(summary, coin),
            pluralize(summary.payees, "payee"),
            coin.optional_amount(summary.transfer_atomic),
            date_time(summary.reserved_at_ms),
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

    fn payouts(items: &Value) -> Vec<HistoryEntry> {
        serde_json::from_value(items.clone()).unwrap()
    }

    #[test]
    fn page_is_reduced_to_the_period_and_the_limit() {
        let selected = |period: Range<u64>, count: usize| {
            let items = Value::from_iter([5, 4, 3, 2].map(|id| {
                json!({
                    "id": id, "status": "confirmed", "nonce": id, "payees": 1,
                    "reserved_at_ms": id * 10, "awaits_approval": false,
                    "pool_fee_budget_atomic": "0",
                })
            }));
            let mut page = PageBack { items: payouts(&items), next_before: Some(2) };
            select(&mut page, &period, count);
            (Vec::from_iter(page.items.iter().map(|it| it.summary.id)), page.next_before)
        };
        assert_eq!(selected(30..50, 9), (vec![4, 3], Some(2)));
        assert_eq!(selected(0..50, 2), (vec![4, 3], Some(3)));
        assert_eq!(selected(0..20, 9), (vec![], Some(2)));
        assert_eq!(selected(51..99, 9), (vec![], None));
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
            history(&payouts(&items), &PoolCoin::default()),
            format!(
                "payout 2, confirmed, nonce 7, 1 payee, 1.50000000 XEL, reserved 1970-01-01 00:06 UTC\n\
                 \x20 {hash}, fee 0.00000800 XEL, 12 stable confirmations\n\
                 \x20 approved by eve\n\
                 \x20 to xel:a: 1.50000000 XEL (1.50001000 XEL debited)\n\
                 payout 1, abandoned, nonce 6, 1 payee, 0.00000001 XEL, reserved 1970-01-01 00:06 UTC\n\
                 \x20 reason: stolen [2J\n"
            )
        );
    }
}
