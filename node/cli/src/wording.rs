//! Text that several commands share, such as today's terms for the API's released names.

use raftpool_api::Undone;
use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::gateways::types::ApprovedSale;
use raftpool_api::payouts::admin_types::Stop;
use raftpool_api::payouts::types::PayoutSummary;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::StopKind;
use raftpool_server::terminal::formatting::{ago, date_time, sanitize};

/// Maximum number of facts in the line of a change.
const FACTS_MAX: usize = 8;

/// Formats a hashrate in the largest unit that fits: "1.50 kH/s".
pub(crate) fn hashrate(hashes_per_second: u64) -> String {
    let prefixes = ["k", "M", "G", "T", "P"].into_iter().zip(1..);
    let units = prefixes.map(|(prefix, power)| (prefix, 1_000_u64.pow(power)));
    match units.take_while(|(_, unit)| hashes_per_second >= *unit).last() {
        None => format!("{hashes_per_second} H/s"),
        Some((prefix, unit)) => {
            let hundredths = hashes_per_second / (unit / 100);
            format!("{}.{:02} {prefix}H/s", hundredths / 100, hundredths % 100)
        }
    }
}

pub(crate) fn payout_status(payout: &PayoutSummary) -> &str {
    match payout.status.as_str() {
        "released" => "cancelled",
        status => status,
    }
}

/// Describes a change in the audit log's words, to stand in the middle of a line.
pub(crate) fn describe_change(change: &ChangeByHand) -> String {
    let mut text = sanitize(&change.title);
    // An abbreviation, as in "IP address banned", keeps its capitals.
    if text.chars().nth(1).is_some_and(char::is_lowercase)
        && let Some(initial) = text.get_mut(..1)
    {
        initial.make_ascii_lowercase();
    }
    let mut facts: Vec<String> = change.address.iter().chain(&change.details).cloned().collect();
    // The first settings have dozens of values, and `pool history` lists each below this line.
    if facts.len() > FACTS_MAX {
        let more = facts.split_off(FACTS_MAX - 1).len();
        facts.push(format!("and {more} more"));
    }
    match sanitize(&facts.join("; ")).as_str() {
        "" => text,
        facts => format!("{text} ({facts})"),
    }
}

/// Formats what a reversal, debit or hold has stopped and what it came too late for, a line each.
pub(crate) fn undone_lines(undone: Option<Undone>, coin: &PoolCoin) -> String {
    let Some(Undone { stopped_atomic, too_late_atomic }) = undone else {
        return String::new();
    };
    let mut lines = String::new();
    if stopped_atomic.0 > 0 {
        let stopped = coin.amount(stopped_atomic);
        lines += &format!("stopped {stopped} that was waiting to be paid\n");
    }
    if too_late_atomic.0 > 0 {
        let too_late = coin.amount(too_late_atomic);
        lines += &format!("TOO LATE for {too_late}, which has already been signed or sent\n");
    }
    lines
}

/// Describes an approval that can still pay, and how to end it.
pub(crate) fn approval_line(approved: &ApprovedSale, coin: &PoolCoin) -> String {
    let (sale, approvals) = (&approved.sale.receipt, &approved.sale.approvals);
    let approvers = Vec::from_iter(approvals.iter().map(|approval| sanitize(&approval.author)));
    format!(
        "sale {}, approved by {}, can pay {} {} for {} until {}; {} stops it",
        sale.id,
        approvers.join(" and "),
        sale.net,
        sanitize(&sale.currency),
        coin.amount(sale.amount_atomic),
        date_time(approved.until_ms),
        coin.command(&format!("gateway reject {}", sale.id)),
    )
}

/// Describes a hold or a pause, as `noun` says, with the ID by which a command ends it.
pub(crate) fn stop_line(stop: &Stop, noun: &str, now_ms: u64) -> String {
    let by = match sanitize(&stop.author) {
        _ if stop.kind != StopKind::Operator => format!("by the {} ", stop.kind).replace('_', " "),
        author if author.is_empty() => String::new(),
        author => format!("by {author} "),
    };
    let id = stop.id.map(|id| format!(" ({noun} {id})")).unwrap_or_default();
    format!("{by}{}{id}: {}", ago(stop.since_ms, now_ms), sanitize(&stop.reason))
}
