//! `raftpool pool accounts`, `move` and `reverse`

use std::fmt::Write;

use clap::Args;
use raftpool_api::dto::admin::{MoveRequest, ReverseRequest};
use raftpool_api::dto::ledger_accounts::AccountsAndReserve;
use raftpool_api::{At, paths};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::user_name;

use crate::amount::AmountInput;
use crate::arguments::{ConfigArgs, QueryArgs, RequiredReason};

#[derive(Debug, Args)]
pub(crate) struct MoveArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Source account: deposits, reserve, fees_pplns, fees_solo, fees_pps, fees_fpps, rounding,
    /// donations, bonus, bought, or mature for a miner's balance
    #[arg(long, value_name = "ACCOUNT")]
    from: String,
    /// Destination account: reserve, bonus, fees_pplns, fees_pps, fees_fpps, donations, deposits,
    /// reconciled, or mature for a miner's balance
    #[arg(long, value_name = "ACCOUNT")]
    to: String,
    /// Address of the miner whose balance is the source or destination
    #[arg(long, value_name = "ADDRESS", value_parser = crate::arguments::address)]
    miner: Option<String>,
    /// Amount, in atomic units or with the coin's symbol, such as "2.5 XEL"
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: AmountInput,
    #[command(flatten)]
    reason: RequiredReason,
    /// Accept a deposit that the wallet does not show, or a debit above the miner's balance
    #[arg(long)]
    force: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ReverseArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Log index of the move, as shown by `raftpool pool history`
    index: u64,
    #[command(flatten)]
    reason: RequiredReason,
}

pub(super) async fn show(args: &QueryArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    let text = |response: &At<AccountsAndReserve>| account_listing(&response.value, coin);
    client.show(paths::ACCOUNTS, args.output, text).await
}

pub(super) async fn move_funds(args: &MoveArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let amount_atomic = args.amount.atomic(coin.currency)?;
    let request = MoveRequest {
        author: user_name(),
        reason: args.reason.text(),
        from: args.from.clone(),
        to: args.to.clone(),
        miner: args.miner.clone(),
        amount_atomic: amount_atomic.into(),
        is_forced: args.force,
    };
    let changed = client.post(paths::MOVE_FUNDS, &request).await?;
    let label = |account: &str| match &args.miner {
        Some(miner) if account == "mature" => miner.clone(),
        _ => account.to_owned(),
    };
    println!(
        "{} moved from {} to {} at log index {}",
        coin.amount(amount_atomic),
        label(&args.from),
        label(&args.to),
        changed.index
    );
    Ok(())
}

pub(super) async fn reverse(args: &ReverseArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request =
        ReverseRequest { author: user_name(), reason: args.reason.text(), index: args.index };
    let changed = client.post(paths::REVERSE_MOVE, &request).await?;
    println!("move {} was reversed at log index {}", args.index, changed.index);
    Ok(())
}

/// Formats one line per account, followed by the reserve's risk of depletion and the audit's
/// differences.
fn account_listing(response: &AccountsAndReserve, coin: &PoolCoin) -> String {
    let mut text = String::new();
    for account in &response.accounts {
        let name = account.account.as_str();
        let amount = account.amount_atomic.parse::<i128>();
        let amount = amount.map_or_else(|_| coin.unknown_amount(), |it| coin.signed_amount(it));
        // Writing to a string cannot fail.
        let _ = writeln!(text, "{name:<18} {amount:>26}");
    }
    if let Some(reserve) = &response.reserve {
        let required = match reserve.required_atomic {
            None => "no reserve is sufficient because a scheme has no fee".to_owned(),
            Some(required) => format!("{} required", coin.amount(required)),
        };
        let _ = writeln!(
            text,
            "\nPPS and FPPS reserve: {}, {required}; probability of depletion {}.{:04} %",
            reserve.level,
            reserve.ruin_per_million / 10_000,
            reserve.ruin_per_million % 10_000
        );
    }
    if !response.differences.is_empty() {
        let _ = writeln!(
            text,
            "\ndifferences; to repair them, run {}:",
            coin.command("payout reconcile")
        );
    }
    for difference in &response.differences {
        let _ = writeln!(text, "  {}", difference.detail);
    }
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn listing_shows_signed_amounts_and_ruin_probability_in_percent() {
        let response = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true,
            "accounts": [
                {"account": "income", "amount_atomic": "-150000001"},
                {"account": "reserve", "amount_atomic": "150000001"},
            ],
            "reserve": {
                "level": "low", "held_atomic": "1", "required_atomic": "200000000",
                "ruin_per_million": 1234, "expected_income_atomic": "1", "blocks": 20,
            },
        });
        let response = serde_json::from_value(response).unwrap();
        let text = account_listing(&response, &PoolCoin::default());
        assert!(text.contains("-1.50000001 XEL"), "{text}");
        assert!(text.contains("low, 2.00000000 XEL required"), "{text}");
        assert!(text.contains("0.1234 %"), "{text}");
    }
}
