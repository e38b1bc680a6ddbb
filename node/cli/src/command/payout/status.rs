//! `raftpool payout status`

use std::fmt::Write;

use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::payouts::admin_types::{Approval, MovedFunds, NonceStatus};
use raftpool_api::payouts::types::{PayoutDetail, PayoutSummary, Variant};
use raftpool_api::status::types::{OpenPayout, Status, WaitingMove};
use raftpool_api::{At, ManualCredit, paths};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{ago, date_time, duration, pluralize, sanitize};

use super::pauses::resume_command;
use crate::arguments::ConfigArgs;
use crate::contract::Report;
use crate::wording::{describe_change, stop_line};

pub(super) async fn execute(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    let text = |status: &At<Status>| describe(status, now_ms(), coin);
    Report::fetch(&client, paths::STATUS, text).await
}

/// Formats the payout status for display.
fn describe(response: &At<Status>, now_ms: u64, coin: &PoolCoin) -> String {
    let status = &response.value;
    let message = |text: &str| coin.qualify_commands(&sanitize(text));
    let mut lines = Vec::new();
    lines.push(match &status.payouts_paused_reason {
        Some(reason) => ("payouts", format!("paused: {}", message(reason))),
        None => ("payouts", "running".to_owned()),
    });
    if status.pauses.iter().any(|pause| pause.id.is_some()) {
        let pauses = status.pauses.iter();
        lines.extend(pauses.map(|it| ("paused", message(&stop_line(it, "pause", now_ms)))));
    }
    if !status.pauses.is_empty() {
        let command = || resume_command(&status.pauses, coin);
        lines.push(("resume", status.resume_blocker.as_deref().map_or_else(command, message)));
    }
    if let Some(step) = &status.payout_step {
        lines.push(("now", message(step)));
    }
    let alarms = status.leader_errors.iter();
    lines.extend(alarms.map(|error| ("ALARM", message(error))));
    lines.extend(describe_open(status, now_ms, coin));
    lines.extend(status.waiting_moves.iter().flat_map(|it| describe_wait(it, now_ms, coin)));
    let strays = status.stray_blocks.unacknowledged;
    if strays > 0 {
        let blocks = pluralize(strays, "unacknowledged stray block");
        let advice = format!("{blocks}: see {}", coin.command("block list-stray"));
        lines.push(("strays", advice));
    }
    if let Some(settings) = &status.settings {
        let settings = settings.known();
        lines.push((
            "rules",
            format!(
                "threshold {}, minimum interval {}, up to {} per payout",
                coin.amount(settings.payout_threshold_atomic),
                duration(settings.payout_interval_ms),
                pluralize(coin.payees_max(settings.payout_payees_max), "payee"),
            ),
        ));
    }
    lines.push(("as of", describe_source(response)));
    let changes = status.changes.iter();
    lines.extend(changes.map(|change| ("changed", change_line(change, now_ms))));
    lines.iter().fold(String::new(), |mut text, (name, value)| {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "{name:<9} {value}");
        text
    })
}

/// A label and its text.
type Line = (&'static str, String);

/// Describes the open payouts and their progress.
fn describe_open(status: &Status, now_ms: u64, coin: &PoolCoin) -> Vec<Line> {
    if status.open_payouts.is_empty() {
        return vec![("open", "no payout".into())];
    }
    let mut lines = Vec::new();
    for payout in &status.open_payouts {
        let OpenPayout { payout: open, approvals, approvals_needed, moved, manual_credits } =
            payout;
        let id = open.summary.id;
        lines.push(("open", describe_payout(&open.summary, now_ms, coin)));
        lines.extend(moved.iter().map(|moved| ("  MOVED", describe_moved(moved, coin))));
        lines.extend(manual_credits.iter().map(|it| ("  credit", describe_credit(it, coin))));
        if open.summary.awaits_approval {
            let required = match (approvals_needed, approvals.len()) {
                (0 | 1, _) => "an operator's approval",
                (_, 0) => "approval by two operators",
                _ => "a second operator's approval",
            };
            let commands = coin.approve_or_reject(id, status.open_payouts.len());
            lines.push(("  needs", format!("{required}: {commands}")));
        }
        lines.extend(describe_progress(open, approvals, now_ms, coin));
        let nonce = status.nonce.as_ref().filter(|nonce| nonce.payout_id == id);
        lines.extend(nonce.and_then(|nonce| describe_nonce(nonce, now_ms, coin)));
    }
    lines
}

fn describe_wait(moved: &WaitingMove, now_ms: u64, coin: &PoolCoin) -> [Line; 3] {
    let confirm = coin.command(&format!("pool confirm {}", moved.entry.index));
    [
        ("WAITING", format!("{}, until {}", sanitize(&moved.text), date_time(moved.until_ms))),
        ("  after", change_line(&moved.entry, now_ms)),
        ("  next", format!("if it is genuine, run {confirm}; otherwise see `raftpool help panel`")),
    ]
}

fn describe_moved(moved: &MovedFunds, coin: &PoolCoin) -> String {
    let from = moved.from_address.as_ref().or(moved.from_account.as_ref());
    let origin = match moved.author.as_ref().zip(from) {
        Some((author, from)) => format!("by {} from {from}", sanitize(author)),
        None => "by an operator".to_owned(),
    };
    format!("{} {origin} to {}", coin.amount(moved.amount_atomic), moved.address)
}

fn describe_credit(credit: &ManualCredit, coin: &PoolCoin) -> String {
    format!(
        "{} to {} by {}: {}; to take it back, run {}",
        coin.amount(credit.part_atomic),
        credit.address,
        sanitize(&credit.author),
        sanitize(&credit.reason),
        coin.command(&format!("pool reverse {}", credit.index))
    )
}

fn describe_payout(payout: &PayoutSummary, now_ms: u64, coin: &PoolCoin) -> String {
    format!(
        "{}, {}, {}, reserved {}",
        super::headline(payout, coin),
        pluralize(payout.payees, "payee"),
        coin.optional_amount(payout.debit_atomic),
        ago(payout.reserved_at_ms, now_ms),
    )
}

/// Describes a payout's approvals and signed transactions.
fn describe_progress(
    open: &PayoutDetail,
    approvals: &[Approval],
    now_ms: u64,
    coin: &PoolCoin,
) -> Vec<Line> {
    let mut lines = Vec::new();
    for approval in approvals {
        let (author, reason) = (sanitize(&approval.author), sanitize(&approval.reason));
        let when = ago(approval.approved_at_ms, now_ms);
        lines.push(("  review", format!("approved by {author} {when}: {reason}")));
    }
    let variants = open.variants.iter();
    lines.extend(variants.map(|variant| ("  signed", describe_variant(variant, coin))));
    lines
}

/// Describes the leader's observations of transactions that conflict with the payout's own.
fn describe_nonce(nonce: &NonceStatus, now_ms: u64, coin: &PoolCoin) -> Option<Line> {
    let (abandon, when) = (coin.command("payout abandon"), ago(nonce.at_ms, now_ms));
    if !coin.shows_nonces() {
        let text = format!("permanently superseded by another transaction: see {abandon}");
        return nonce.is_used_by_another.then_some(("  chain", text));
    }
    let usage = if nonce.is_used_by_another {
        format!("permanently used by another transaction: see {abandon}")
    } else {
        "not known to be used by another transaction".to_owned()
    };
    let (top, stable) = (nonce.top_nonce, nonce.stable_nonce);
    let text = format!("{usage} (next {top}, stable {stable}, seen {when})");
    Some(("  nonce", text))
}

fn describe_variant(variant: &Variant, coin: &PoolCoin) -> String {
    let text = format!("{}, fee {}", variant.tx_hash, coin.amount(variant.fee_atomic));
    if coin.shows_nonces() {
        format!("{text}, reference topoheight {}", variant.reference_topoheight)
    } else {
        text
    }
}

fn describe_source(response: &At<Status>) -> String {
    let source = &response.value.source;
    let certainty = if source.is_current {
        "confirmed by the leader"
    } else {
        "NOT confirmed by a leader: the data may be stale, and changes are not possible"
    };
    let (index, node) = (response.index, source.node_id);
    format!("log index {index} on node {node}, {certainty}")
}

fn change_line(change: &ChangeByHand, now_ms: u64) -> String {
    format!(
        "{} by {} {}: {}",
        describe_change(change),
        sanitize(&change.author),
        ago(change.time_ms, now_ms),
        sanitize(&change.reason),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn status(is_current: bool, rest: &Value) -> At<Status> {
        let mut response = json!({
            "index": 17, "ledger_time_ms": 1, "node_id": 1, "leader_id": 1, "term": 1,
            "is_current": is_current, "stray_blocks": {"kept": 3, "unacknowledged": 2},
            "changes": [], "leader_errors": [], "open_payouts": [],
        });
        let fields = rest.as_object().unwrap().clone();
        response.as_object_mut().unwrap().extend(fields);
        serde_json::from_value(response).unwrap()
    }

    #[test]
    fn status_shows_pause_reason_open_payout_and_changes() {
        let hash = "ab".repeat(32);
        let status = status(
            true,
            &json!({
                "payouts_paused_reason": "nonce 4 is used\u{1b}[2J up",
                "payout_step": "waiting: the wallet did not answer",
                "leader_errors": ["standstill: payouts do not move: the wallet did not answer"],
                "open_payouts": [{
                    "id": 3, "status": "signed", "nonce": 4, "payees": 2,
                    "debit_atomic": "150000000", "transfer_atomic": "149999000",
                    "reserved_at_ms": 400_000, "awaits_approval": false,
                    "pool_fee_budget_atomic": "0", "transfers": [],
                    "variants": [{"tx_hash": hash, "fee_atomic": "800", "reference_topoheight": 9}],
                    "approvals": [{"author": "eve", "reason": "looked at", "approved_at_ms": 880_000}],
                    "approvals_needed": 1, "moved": [],
                }],
                "nonce": {
                    "payout_id": 3, "nonce": 4, "stable_nonce": 4, "top_nonce": 5,
                    "stable_topoheight": 90, "is_used_by_another": false, "at_ms": 990_000,
                },
                "settings": {
                    "network": "testnet", "pool_address": "xet:pool", "pplns_fee_bps": 100,
                    "solo_fee_bps": 90, "pplns_window_milli": 2000, "schemes": ["pplns"],
                    "default_scheme": "pplns", "payout_threshold_atomic": "1",
                    "payout_interval_ms": 60_000, "payout_payees_max": 255, "pps_fee_bps": 200,
                    "fpps_fee_bps": 300, "reserve_ruin_per_million": 1000,
                    "reserve_floor_atomic": "0", "donation_bps": 0,
                },
                "changes": [{
                    "index": 9, "time_ms": 0, "author": "node 1", "reason": "r",
                    "change": "payouts_paused", "title": "Payouts paused", "details": [],
                }],
            }),
        );
        assert_eq!(
            describe(&status, 1_000_000, &PoolCoin::default()),
            format!(
                "payouts   paused: nonce 4 is used [2J up\n\
                 now       waiting: the wallet did not answer\n\
                 ALARM     standstill: payouts do not move: the wallet did not answer\n\
                 open      payout 3, signed, nonce 4, 2 payees, 1.50000000 XEL, reserved 10 minutes ago\n\
                 \x20 review  approved by eve 2 minutes ago: looked at\n\
                 \x20 signed  {hash}, fee 0.00000800 XEL, reference topoheight 9\n\
                 \x20 nonce   not known to be used by another transaction (next 5, stable 4, seen 10 seconds ago)\n\
                 strays    2 unacknowledged stray blocks: see `raftpool block list-stray`\n\
                 rules     threshold 0.00000001 XEL, minimum interval 1 minute, up to 255 payees per payout\n\
                 as of     log index 17 on node 1, confirmed by the leader\n\
                 changed   payouts paused by node 1 16 minutes ago: r\n"
            )
        );
    }

    #[test]
    fn monero_status_uses_monero_payee_limit_units_and_commands() {
        let fields = json!({
            "leader_errors": ["foreign_spend: run `raftpool payout reconcile` to record it"],
            "settings": {
                "network": "mainnet", "pool_address": "4pool", "pplns_fee_bps": 100,
                "solo_fee_bps": 90, "pplns_window_milli": 2000, "schemes": ["pplns"],
                "default_scheme": "pplns", "payout_threshold_atomic": "1",
                "payout_interval_ms": 60_000, "payout_payees_max": 15, "pps_fee_bps": 200,
                "fpps_fee_bps": 300, "reserve_ruin_per_million": 1000,
                "reserve_floor_atomic": "0", "donation_bps": 0,
            },
            "changes": [{
                "index": 9, "time_ms": 0, "author": "eve", "reason": "r", "change": "funds_moved",
                "title": "Funds moved", "details": ["25 XMR from Deposits to Reserve"],
            }],
        });
        let text = describe(&status(true, &fields), 0, &PoolCoin::sample());
        for expected in [
            "run `raftpool payout reconcile --coin monero` to record it",
            "up to 14 payees per payout",
            "funds moved (25 XMR from Deposits to Reserve) by eve",
        ] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
    }

    #[test]
    fn status_without_leader_warns_of_stale_data() {
        let text = describe(&status(false, &json!({})), 0, &PoolCoin::default());
        assert!(text.contains("NOT confirmed by a leader"), "{text}");
        assert!(text.contains("open      no payout\n"), "{text}");
    }

    #[test]
    fn non_default_coin_status_lists_all_open_payouts_without_nonces() {
        let hash = "ab".repeat(32);
        let payout = |id: u64, variants: Value| {
            json!({
                "id": id, "status": if id == 3 { "signed" } else { "reserved" }, "nonce": 0,
                "payees": 1, "debit_atomic": "150000000", "transfer_atomic": "149999000",
                "reserved_at_ms": 0, "awaits_approval": id == 4, "pool_fee_budget_atomic": "0",
                "transfers": [], "variants": variants, "approvals": [], "approvals_needed": 2,
                "moved": [],
            })
        };
        let variant = json!({"tx_hash": hash, "fee_atomic": "800", "reference_topoheight": 9});
        let (first, second) = (payout(3, json!([variant])), payout(4, json!([])));
        let open = json!({"open_payouts": [first, second]});
        let text = describe(&status(true, &open), 60_000, &PoolCoin::sample());
        let expected = format!(
            "open      payout 3, signed, 1 payee, 0.000150000000 XMR, reserved 1 minute ago\n\
             \x20 signed  {hash}, fee 0.000000000800 XMR\n\
             open      payout 4, reserved, 1 payee, 0.000150000000 XMR, reserved 1 minute ago\n\
             \x20 needs   approval by two operators: `raftpool payout approve 4 --coin monero` or "
        );
        assert!(text.contains(&expected), "{text}");
    }
}
