//! `raftpool pool accounts` and `raftpool pool move`

use std::fmt::Write;
use std::path::PathBuf;

use clap::Args;
use raftpool_api::dto::admin::MoveRequest;
use raftpool_api::dto::books::AccountsAndReserve;
use raftpool_api::{At, paths};

use crate::admin_client::AdminClient;
use crate::amount::{atomic, xel};
use crate::arguments::LookArgs;
use crate::system::user_name;

/// Money to move, and why.
#[derive(Debug, Args)]
pub(crate) struct MoveArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// Account it comes from: deposits, reserve, fees_pplns, fees_solo, fees_pps, fees_fpps,
    /// rounding, donations or bonus
    #[arg(long, value_name = "ACCOUNT")]
    from: String,
    /// Account it goes to: reserve, bonus, fees_pplns, fees_pps, fees_fpps, donations, or mature for a
    /// miner's balance
    #[arg(long, value_name = "ACCOUNT")]
    to: String,
    /// Whose balance it goes to
    #[arg(long, value_name = "ADDRESS", value_parser = crate::arguments::address)]
    miner: Option<String>,
    /// How much: in atomic units, of which 1 XEL has 100000000, or with its unit, as "2.5 XEL"
    #[arg(long, value_name = "AMOUNT", value_parser = atomic)]
    amount: u64,
    /// Why: one line, kept in the books for ever
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(super) async fn show(args: &LookArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let text = |answer: &At<AccountsAndReserve>| account_listing(&answer.value);
    client.show(paths::ACCOUNTS, args.output, text).await
}

pub(super) async fn move_funds(args: &MoveArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let request = MoveRequest {
        author: user_name(),
        reason: args.reason.clone(),
        from: args.from.clone(),
        to: args.to.clone(),
        miner: args.miner.clone(),
        amount_atomic: args.amount.into(),
    };
    let changed = client.post(paths::MOVE_FUNDS, &request).await?;
    println!(
        "{} XEL moved from {} to {} at log index {}",
        xel(args.amount),
        args.from,
        args.miner.as_deref().unwrap_or(&args.to),
        changed.index
    );
    Ok(())
}

/// One account a line, then how safe the reserve is.
fn account_listing(answer: &AccountsAndReserve) -> String {
    let mut text = String::new();
    for account in &answer.accounts {
        let (name, amount) = (account.account.as_str(), signed_xel(&account.amount_atomic));
        // Writing to a string never fails.
        let _ = writeln!(text, "{name:<18} {amount:>22} XEL");
    }
    if let Some(reserve) = &answer.reserve {
        let required = match reserve.required_atomic {
            None => "no reserve is enough, because a scheme has no fee".to_owned(),
            Some(required) => format!("{} XEL required", xel(required)),
        };
        let _ = writeln!(
            text,
            "\nreserve of PPS and FPPS: {}, {required}; used up with a probability of {}.{:04} %",
            reserve.level,
            reserve.ruin_per_million / 10_000,
            reserve.ruin_per_million % 10_000
        );
    }
    text
}

/// What an account holds, which may be below zero; a question mark for what is no amount.
fn signed_xel(atomic: &str) -> String {
    let sign = if atomic.starts_with('-') { "-" } else { "" };
    let amount = atomic.parse::<i128>().map(i128::unsigned_abs);
    amount.map_or_else(|_| "?".into(), |amount| format!("{sign}{}", xel(amount)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn amounts_keep_their_sign_and_ruin_is_in_percent() {
        let answer = json!({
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
        let answer = serde_json::from_value(answer).unwrap();
        let text = account_listing(&answer);
        assert!(text.contains("-1.50000001 XEL"), "{text}");
        assert!(text.contains("low, 2.00000000 XEL required"), "{text}");
        assert!(text.contains("0.1234 %"), "{text}");
    }
}
