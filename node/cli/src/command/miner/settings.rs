//! `raftpool miner show` and `raftpool miner set`

use std::fmt::Write;

use clap::Args;
use raftpool_api::dto::Decimal;
use raftpool_api::dto::effort::Luck;
use raftpool_api::dto::payout_rules::{MinerTerms, PreferencesRequest};
use raftpool_api::{At, paths};
use raftpool_client::admin_client::encode_path_segment;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::formatting::{ago, sanitize};
use raftpool_server::system::{now_ms, user_name};

use crate::amount::AmountInput;
use crate::arguments::{ConfigArgs, OptionalReason, OutputFormat};

#[derive(Debug, Args)]
pub(crate) struct ShowMinerArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

#[derive(Debug, Args)]
pub(crate) struct SetMinerArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Payout threshold, in atomic units or with the coin's symbol; 0 uses the pool's threshold
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    threshold_atomic: Option<AmountInput>,
    /// Payout scheme for shares that do not specify one; `default` uses the pool's default scheme
    #[arg(long, value_name = "SCHEME")]
    scheme: Option<String>,
    #[command(flatten)]
    reason: OptionalReason,
}

pub(super) async fn show(args: &ShowMinerArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    let request = paths::MINER_TERMS.with_segment(&encode_path_segment(&args.address));
    let text = |terms: &At<MinerTerms>| describe_settings(&terms.value, now_ms(), coin);
    client.show(request, args.output, text).await
}

/// Updates the specified preferences and keeps the others.
pub(super) async fn set(args: &SetMinerArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let terms = || client.get(paths::MINER_TERMS.with_segment(&encode_path_segment(&args.address)));
    let own = terms().await?.value.preferences;
    let threshold = args.threshold_atomic.as_ref();
    let threshold = threshold.map(|amount| amount.atomic(coin.currency));
    let threshold = threshold.transpose()?.map(Decimal::from);
    let request = PreferencesRequest {
        author: user_name(),
        reason: args.reason.text("preferences changed"),
        address: args.address.clone(),
        payout_threshold_atomic: threshold.or(own.own_threshold_atomic).unwrap_or_default(),
        scheme: match args.scheme.as_deref() {
            Some("default") => None,
            Some(scheme) => Some(scheme.to_owned()),
            None => own.own_scheme.map(|scheme| scheme.to_string()),
        },
    };
    client.post(paths::SET_PREFERENCES, &request).await?;
    print!("{}", describe_settings(&terms().await?.value, now_ms(), coin));
    Ok(())
}

/// Formats a miner's balance and payout settings for display.
fn describe_settings(terms: &MinerTerms, now_ms: u64, coin: &PoolCoin) -> String {
    let preferences = &terms.preferences;
    let mut lines = format!(
        "miner     {}\nbalance   {}, plus {} in flight\n",
        terms.address,
        coin.amount(terms.balance_atomic),
        coin.amount(terms.in_flight_atomic),
    );
    if terms.debt_atomic.0 > 0 {
        let debt = coin.amount(terms.debt_atomic);
        let _ = writeln!(lines, "debt      {debt}, withheld from future earnings");
    }
    let effective = coin.amount(preferences.threshold_atomic);
    let threshold = match preferences.own_threshold_atomic {
        None => format!("{effective} (pool default)"),
        Some(own) if own == preferences.threshold_atomic => {
            format!("{effective} (set for this miner)")
        }
        Some(own) => {
            format!("{effective} (pool default; the miner's setting is {})", coin.amount(own))
        }
    };
    let _ = writeln!(lines, "threshold {threshold}");
    let effective = &preferences.scheme;
    let scheme = match &preferences.own_scheme {
        None => format!("{effective} (pool default)"),
        Some(own) if own == effective => format!("{effective} (set for this miner)"),
        Some(own) => {
            format!("{effective} (pool default; the miner's choice, {own}, is not offered)")
        }
    };
    let _ = writeln!(lines, "scheme    {scheme}");
    if let Some(mined) = terms.scheme.as_ref().filter(|mined| *mined != effective) {
        let _ = writeln!(lines, "mining    {mined}, the scheme in effect for its latest shares");
    }
    if let Some(chosen) = &terms.fallback_from {
        let _ = writeln!(lines, "fallback  pplns replaces {chosen} while the reserve is exhausted");
    }
    if let Some(author) = &terms.preferred_by {
        let when = ago(terms.preferred_at_ms.unwrap_or(now_ms), now_ms);
        let _ = writeln!(lines, "set       by {} {when}", sanitize(author));
    }
    if let Some(Luck { expected_blocks, found_blocks, probability }) = &terms.luck {
        let _ = writeln!(
            lines,
            "blocks    {found_blocks} found, {expected_blocks} expected (probability of at most \
             this many: {probability})"
        );
    }
    if let Some(hold) = &terms.hold {
        let (author, reason) = (sanitize(&hold.author), sanitize(&hold.reason));
        let when = ago(hold.since_ms, now_ms);
        let _ = writeln!(lines, "held      by {author} {when}: {reason}");
    }
    if let Some(destination) = &terms.destination {
        let account = destination.account.as_deref();
        let account = sanitize(account.unwrap_or("an account that this node cannot decrypt"));
        let state = match (destination.awaits_signature, destination.effective_at_ms) {
            (true, _) => "awaits the wallet's signature",
            (false, Some(_)) => "in its waiting period",
            (false, None) => "in effect",
        };
        let provider = &destination.provider;
        let _ = writeln!(lines, "gateway   {provider} to {account} ({state})");
    }
    lines
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn miner_settings_show_effective_threshold_and_its_source() {
        let response = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true,
            "address": "xel:a", "balance_atomic": "7", "in_flight_atomic": "0",
            "preferences": {
                "own_threshold_atomic": "50", "threshold_atomic": "90",
                "own_scheme": "solo", "scheme": "solo",
            },
            "preferred_by": "eve", "preferred_at_ms": 0,
            "hold": {"address": "xel:a", "reason": "r", "author": "eve", "since_ms": 0},
            "destination": {"provider": "paypal", "account": "a@b.example", "awaits_signature": true},
        });
        let mut response = serde_json::from_value(response).unwrap();
        assert_eq!(
            describe_settings(&response, 60_000, &PoolCoin::default()),
            "miner     xel:a\n\
             balance   0.00000007 XEL, plus 0.00000000 XEL in flight\n\
             threshold 0.00000090 XEL (pool default; the miner's setting is 0.00000050 XEL)\n\
             scheme    solo (set for this miner)\n\
             set       by eve 1 minute ago\n\
             held      by eve 1 minute ago: r\n\
             gateway   paypal to a@b.example (awaits the wallet's signature)\n"
        );
        response.scheme = serde_json::from_value(json!("pplns")).unwrap();
        response.fallback_from = serde_json::from_value(json!("pps")).unwrap();
        let text = describe_settings(&response, 60_000, &PoolCoin::default());
        assert!(text.contains("mining    pplns, the scheme in effect"), "{text}");
        assert!(text.contains("pplns replaces pps"), "{text}");
    }
}
