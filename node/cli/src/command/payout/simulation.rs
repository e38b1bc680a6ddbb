//! `raftpool payout simulate`

use std::fmt::Write;

use raftpool_api::dto::Decimal;
use raftpool_api::dto::enums::LeftOutReason;
use raftpool_api::payouts::admin_types::{LeftOut, Simulation};
use raftpool_api::{At, paths};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::{pluralize, sanitize};

use crate::arguments::ConfigArgs;
use crate::contract::Report;

pub(super) async fn execute(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    let text = |response: &At<Simulation>| simulation(&response.value, coin);
    Report::fetch(&client, paths::SIMULATION, text).await
}

/// Formats a simulated payout run for display.
fn simulation(response: &Simulation, coin: &PoolCoin) -> String {
    let mut lines = match response.payees.len() {
        0 => "no miner would be paid\n".to_owned(),
        count => format!(
            "{} would be paid, with {} debited in total\n",
            pluralize(count, "payee"),
            coin.amount(response.debit_atomic)
        ),
    };
    for blocker in &response.obstacles {
        // Writing to a string cannot fail.
        let _ = writeln!(lines, "blocked: {}", sanitize(blocker));
    }
    if response.needs_approval {
        lines += "the payout would wait for an operator's approval\n";
    }
    let budget = response.pool_fee_budget_atomic;
    if budget != Decimal(0) {
        let _ =
            writeln!(lines, "the pool would set {} aside for the network fee", coin.amount(budget));
    }
    for payee in &response.payees {
        let _ = writeln!(
            lines,
            "  pay {}: {} ({} debited)",
            payee.address,
            coin.amount(payee.transfer_atomic),
            coin.amount(payee.debit_atomic),
        );
    }
    for skipped in &response.left_out {
        let balance = coin.amount(skipped.balance_atomic);
        let _ = writeln!(
            lines,
            "  skip {}: {balance}, {}",
            skipped.address,
            skip_reason(skipped, coin)
        );
    }
    for (reason, count) in &response.left_out_counts {
        let _ = writeln!(lines, "{count} skipped: {}", reason.replace('_', " "));
    }
    if !response.is_complete {
        lines += "the result is incomplete: there are too many miners to check them all\n";
    }
    if !response.is_leading {
        lines += "this node is not the leader, so it does not know which payees the wallet \
                  rejected recently\n";
    }
    lines
}

fn skip_reason(skipped: &LeftOut, coin: &PoolCoin) -> String {
    let reason = skipped.reason.as_str().replace('_', " ");
    match &skipped.detail {
        Some(detail) if skipped.reason == LeftOutReason::BelowThreshold => {
            let threshold = detail.parse::<u128>();
            let threshold = threshold.map_or_else(|_| coin.unknown_amount(), |it| coin.amount(it));
            format!("{reason} of {threshold}")
        }
        Some(detail) => format!("{reason}: {}", sanitize(detail)),
        None => reason,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn simulation_lists_payees_and_skipped_miners_with_reasons() {
        let response = json!({
            "obstacles": ["payouts are paused: r"], "needs_approval": true,
            "debit_atomic": "500", "pool_fee_budget_atomic": "9",
            "payees": [{"address": "xel:a", "debit_atomic": "500", "transfer_atomic": "490"}],
            "left_out": [
                {"address": "xel:b", "balance_atomic": "5", "reason": "below_threshold", "detail": "100"},
                {"address": "xel:c", "balance_atomic": "4", "reason": "held", "detail": "looked at"},
                {"address": "xel:d", "balance_atomic": "3", "reason": "no_room", "detail": null},
            ],
            "left_out_counts": {"held": 1}, "is_complete": true, "is_leading": false,
        });
        let response = serde_json::from_value(response).unwrap();
        assert_eq!(
            simulation(&response, &PoolCoin::default()),
            "1 payee would be paid, with 0.00000500 XEL debited in total\n\
             blocked: payouts are paused: r\n\
             the payout would wait for an operator's approval\n\
             the pool would set 0.00000009 XEL aside for the network fee\n\
             \x20 pay xel:a: 0.00000490 XEL (0.00000500 XEL debited)\n\
             \x20 skip xel:b: 0.00000005 XEL, below threshold of 0.00000100 XEL\n\
             \x20 skip xel:c: 0.00000004 XEL, held: looked at\n\
             \x20 skip xel:d: 0.00000003 XEL, no room\n\
             1 skipped: held\n\
             this node is not the leader, so it does not know which payees the wallet rejected recently\n"
        );
    }
}
