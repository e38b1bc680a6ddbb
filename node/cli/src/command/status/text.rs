//! Formats the result of `raftpool status` for one screen.

use raftpool_api::dto::Decimal;
use raftpool_api::dto::enums::NextPayoutState;
use raftpool_api::dto::open_enum::OpenEnum;
use raftpool_api::gateways::queue::SaleGroup;
use raftpool_api::pool::types::PayoutState;
use raftpool_health::outcomes::RecentBlocks;
use raftpool_health::{Problem, Severity};
use raftpool_ledger::sales::provider_title;
use raftpool_server::terminal::formatting::{ago, duration, pluralize, sanitize};

use super::report::{CoinReport, NodeLoad, NodeReport, PoolReport, ShareFigures};
use crate::wording::hashrate;

const COLUMNS: usize = 80;
const LABEL_COLUMNS: usize = 13;

pub(super) fn describe(report: &PoolReport, now_ms: u64) -> String {
    if let Some(error) = &report.error {
        return format!("The pool's state is unknown.\n\n{}", row("Problem", error));
    }
    let mut text = String::from_iter(report.coins.iter().map(verdict));
    // The ledger of a node that is cut off is outdated, and its totals omit other nodes.
    for coin in report.coins.iter().filter(|coin| !coin.service.is_cut_off && !is_finished(coin)) {
        text += "\n";
        if coin.coin.is_one_of_several {
            text += &row("Coin", &coin.coin.name);
        }
        text += &figures(coin, report.nodes.len(), now_ms);
    }
    text += "\n";
    text += &row("Nodes", &nodes(report));
    text += &row("Last backup", &backup(report, now_ms));
    text += "\n";
    if report.problems.is_empty() {
        text += "No problems.\n";
    }
    text + &String::from_iter(report.problems.iter().map(problem))
}

fn is_finished(coin: &CoinReport) -> bool {
    coin.closure.as_ref().is_some_and(|closure| closure.outstanding.is_none())
}

fn verdict(CoinReport { coin, service, serving_node_ids, closure, .. }: &CoinReport) -> String {
    let outstanding = closure.as_ref().map(|closure| &closure.outstanding);
    let delayed = if service.delays(None) {
        "PAYOUTS ARE DELAYED".to_owned()
    } else {
        let names = Vec::from_iter(service.delayed_methods.names().iter().map(ToString::to_string));
        format!("{} PAYOUTS ARE DELAYED", names.join(" and ").to_uppercase())
    };
    let verdict = match (service.is_mining_stopped, service.are_payouts_delayed) {
        _ if service.is_cut_off && serving_node_ids.is_empty() => {
            "THIS NODE IS CUT OFF, and cannot tell whether the pool works. Try another node."
        }
        _ if service.is_cut_off => "THIS NODE IS CUT OFF, but miners can mine on other nodes.",
        _ if outstanding == Some(&None) => {
            "Closed, with nothing outstanding. It needs no daemon or wallet."
        }
        (_, false) if closure.is_some() => "Closed, and the last payouts are running.",
        (_, true) if closure.is_some() => &format!("Closed, but {delayed}."),
        (false, false) => "Miners can mine, and payouts are running.",
        (false, true) => &format!("Miners can mine, but {delayed}."),
        (true, false) => "MINERS CANNOT MINE, but payouts are running.",
        (true, true) => &format!("MINERS CANNOT MINE, and {delayed}."),
    };
    if coin.is_one_of_several { row(&coin.name, verdict) } else { format!("{verdict}\n") }
}

fn figures(coin: &CoinReport, nodes: usize, now_ms: u64) -> String {
    let mining = match coin.serving_node_ids.len() {
        0 => "no node admits miners".to_owned(),
        serving => {
            let connections = pluralize(coin.connections, "connection");
            format!("on {serving} of {}, with {connections}", pluralize(nodes, "node"))
        }
    };
    let mining = row("Mining", &mining) + &workers(&coin.nodes);
    let wallet = wallet(coin, now_ms);
    if let Some(outstanding) = coin.closure.as_ref().and_then(|it| it.outstanding.as_ref()) {
        let payouts = coin.ledger.as_ref().map(|it| payout_rows(coin, &it.payouts, now_ms));
        return row("Outstanding", outstanding)
            + &payouts.unwrap_or_default()
            + &row("Wallet", &wallet);
    }
    let Some(ledger) = &coin.ledger else {
        let unknown = "unknown: the node cannot read its ledger";
        return [mining, row("Wallet", &wallet), row("Ledger", unknown)].concat();
    };
    [
        mining,
        row("Hashrate", &hashrate(ledger.hashrate)),
        row("Shares", &coin.shares.as_ref().map_or("unknown".to_owned(), shares)),
        row("Last block", &blocks(coin, ledger.last_block_found_at_ms, now_ms)),
        payout_rows(coin, &ledger.payouts, now_ms),
        row("Wallet", &wallet),
    ]
    .concat()
}

fn workers(nodes: &[NodeLoad]) -> String {
    if nodes.len() < 2 {
        return String::new();
    }
    let describe = |node: &NodeLoad| match (node.connections, node.is_offered) {
        (None, _) => format!("unknown on node {}", node.id),
        (Some(count), true) => format!("{count} on node {}", node.id),
        (Some(count), false) => format!("{count} on node {} (not offered)", node.id),
    };
    row("Workers", &Vec::from_iter(nodes.iter().map(describe)).join(", "))
}

fn shares(&ShareFigures { accepted, rejected, response_ms }: &ShareFigures) -> String {
    if accepted == 0 {
        return "none accepted in the last 5 minutes".to_owned();
    }
    let per_mille = accepted.saturating_mul(1_000) / accepted.saturating_add(rejected);
    let percent = tenths(per_mille);
    format!("{percent} % accepted in the last 5 minutes; responses take {response_ms} ms")
}

fn blocks(coin: &CoinReport, last_at_ms: Option<u64>, now_ms: u64) -> String {
    let last = last_at_ms.map_or("none yet".to_owned(), |at_ms| ago(at_ms, now_ms));
    let Some(RecentBlocks { found, orphaned, expected_milli, .. }) = &coin.blocks else {
        return last;
    };
    let expected = tenths(expected_milli / 100);
    format!("{last}; recently {found} found, {orphaned} orphaned, {expected} expected")
}

fn tenths(count: u64) -> String {
    format!("{}.{}", count / 10, count % 10)
}

/// A balance beside the liabilities of another moment can make a solvent pool look insolvent.
fn wallet(coin: &CoinReport, now_ms: u64) -> String {
    let audit = coin.wallet_atomic.zip(coin.wallet_at_ms);
    let mut text = audit.map_or("not read yet".to_owned(), |(balance, at_ms)| {
        let owed =
            coin.wallet_owed_atomic.map(|it| format!(", and the pool owes {}", amount(coin, it)));
        format!(
            "{}{} (checked {})",
            amount(coin, balance),
            owed.unwrap_or_default(),
            ago(at_ms, now_ms)
        )
    });
    let liabilities = coin.ledger.as_ref().and_then(|ledger| ledger.liabilities_atomic);
    if let (None, Some(liabilities)) = (audit, liabilities) {
        text += &format!("; the pool owes {}", amount(coin, liabilities));
    }
    if coin.has_wallet_check_failed {
        text += "; THE LAST CHECK FAILED";
    }
    text
}

fn payout_rows(coin: &CoinReport, payouts: &PayoutState, now_ms: u64) -> String {
    let has_wallet_payees = payouts.queue.miners > 0 || !payouts.open_payouts.is_empty();
    (has_wallet_payees || payouts.sales.is_empty())
        .then(|| next_payout(coin, payouts, now_ms))
        .into_iter()
        .chain(payouts.sales.iter().map(|group| next_sales(coin, group)))
        .enumerate()
        .map(|(position, text)| row(if position == 0 { "Next payout" } else { "" }, &text))
        .collect()
}

fn next_sales(coin: &CoinReport, group: &SaleGroup) -> String {
    let (provider, is_delayed) = match group.provider {
        OpenEnum::Known(provider) => {
            (provider_title(provider), coin.service.delays(Some(provider)))
        }
        OpenEnum::Unknown(_) => (group.provider.as_str(), false),
    };
    let when = match group.state {
        OpenEnum::Known(NextPayoutState::Paused) => "paused",
        OpenEnum::Known(NextPayoutState::Held) => "on hold",
        OpenEnum::Known(NextPayoutState::Approval) => "awaits approval",
        OpenEnum::Known(NextPayoutState::DailyLimit) => "waits for the daily limit",
        _ if is_delayed => "delayed",
        OpenEnum::Known(NextPayoutState::Sending) => "on its way",
        OpenEnum::Known(NextPayoutState::Due) => "due now",
        OpenEnum::Known(NextPayoutState::Scheduled) => "scheduled",
        _ => "waiting",
    };
    let miners = pluralize(group.miners, "miner");
    format!("{when}: {} to {miners} through {provider}", amount(coin, group.amount_atomic))
}

fn next_payout(coin: &CoinReport, payouts: &PayoutState, now_ms: u64) -> String {
    let (open, queue) = (&payouts.open_payouts, &payouts.queue);
    let (atomic, miners) = if open.is_empty() {
        (queue.amount_atomic, queue.miners)
    } else {
        let total: Option<u128> = open.iter().map(|it| Some(it.transfer_atomic?.0)).sum();
        (total.map(Decimal), open.iter().map(|payout| payout.payees).sum())
    };
    let sum = atomic.map(|atomic| format!("{} to ", amount(coin, atomic)));
    let due = format!("{}{}", sum.unwrap_or_default(), pluralize(miners, "miner"));
    let wait_ms = payouts.next_earliest_at_ms.unwrap_or(0).saturating_sub(now_ms);
    let when = if payouts.paused_reason.is_some() {
        "paused".to_owned()
    } else if open.iter().any(|payout| payout.awaits_approval) {
        "awaits approval".to_owned()
    } else if coin.service.delays(None) {
        "delayed".to_owned()
    } else if !open.is_empty() {
        "on its way".to_owned()
    } else if miners == 0 {
        "once a balance reaches the payout threshold".to_owned()
    } else if wait_ms >= 1_000 {
        format!("in {}", duration(wait_ms))
    } else if let Some(step) = &coin.payout_step {
        // Only the leader knows what keeps due balances from being paid.
        return format!("{due}; {}", coin.coin.qualify_commands(step));
    } else {
        "due now".to_owned()
    };
    if miners == 0 { when } else { format!("{when}: {due}") }
}

fn nodes(report: &PoolReport) -> String {
    if report.nodes.is_empty() {
        return "this node is not a member of a cluster yet".to_owned();
    }
    let count = |has: fn(&NodeReport) -> bool| report.nodes.iter().filter(|it| has(it)).count();
    let is_cut_off = report.coins.iter().any(|coin| coin.service.is_cut_off);
    let state = if is_cut_off { "reachable from this node" } else { "online" };
    let mut text = format!("{} of {} {state}", count(|it| it.is_reachable), report.nodes.len());
    let drained = count(|it| it.is_under_maintenance);
    if drained > 0 {
        text += &format!(", {drained} under maintenance");
    }
    match report.leader_id {
        _ if report.nodes.len() == 1 => text,
        Some(id) => format!("{text}; node {id} is the leader"),
        None => format!("{text}; no leader is known"),
    }
}

fn backup(report: &PoolReport, now_ms: u64) -> String {
    let Some(at_ms) = report.backup_at_ms else {
        return "none".to_owned();
    };
    let copy = report.backup_copied_at_ms.map_or("none".to_owned(), |at_ms| ago(at_ms, now_ms));
    format!("{}; last copy off the node: {copy}", ago(at_ms, now_ms))
}

fn problem(problem: &Problem) -> String {
    let label = match problem.severity {
        Severity::Critical => "CRITICAL",
        Severity::Warning => "Warning",
        Severity::Info => "Note",
    };
    row(label, &problem.line()) + &row("", &format!("-> {}", problem.next_step))
}

fn amount(coin: &CoinReport, Decimal(atomic): Decimal) -> String {
    coin.coin.currency.amount(atomic).to_string()
}

/// Formats a label and its text, which wraps between words and may come from a daemon or wallet.
fn row(label: &str, text: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    // A command stays on one line, so that it can be pasted.
    let (text, mut is_code) = (sanitize(text), false);
    let words = text.split(|character: char| {
        is_code ^= character == '`';
        character.is_whitespace() && !is_code
    });
    for word in words.filter(|word| !word.is_empty()) {
        match lines.last_mut() {
            Some(line) if LABEL_COLUMNS + line.len() + word.len() < COLUMNS => {
                *line = format!("{line} {word}");
            }
            _ => lines.push(word.to_owned()),
        }
    }
    let lines = lines.join(&format!("\n{:LABEL_COLUMNS$}", ""));
    format!("{label:<LABEL_COLUMNS$}{lines}\n")
}
