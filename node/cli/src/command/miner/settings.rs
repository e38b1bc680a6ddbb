//! `raftpool miner show` and `raftpool miner set`

use std::fmt::Write;

use anyhow::bail;
use clap::Args;
use raftpool_api::blocks::effort_types::Luck;
use raftpool_api::dto::Decimal;
use raftpool_api::miners::admin_types::{MinerFunds, MinerTerms, PreferencesRequest};
use raftpool_api::payouts::types::MinerPayout;
use raftpool_api::{At, paths};
use raftpool_client::admin_client::{AdminClient, encode_path_segment};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::{ago, date_time, sanitize, table};
use serde_json::json;

use crate::amount::{AmountError, AmountInput};
use crate::arguments::{ConfigArgs, OptionalReason};
use crate::contract::{Listing, Report, UsageError};
use crate::wording::{approval_line, payout_status, stop_line};

#[derive(Debug, Args)]
pub(crate) struct ShowMinerArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
}

#[derive(Debug, Args)]
pub(crate) struct SetMinerArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address, or `all` with `--threshold 0` to clear every miner's own threshold
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Payout threshold with its unit, such as "2.5 XEL"; 0 uses the pool's threshold
    #[arg(long, value_name = "AMOUNT", value_parser = threshold)]
    threshold: Option<AmountInput>,
    /// The same in atomic units
    #[arg(long, value_name = "NUMBER", value_parser = atomic, conflicts_with = "threshold")]
    threshold_atomic: Option<AmountInput>,
    /// Payout scheme for shares that do not specify one; `default` uses the pool's default scheme
    #[arg(long, value_name = "SCHEME")]
    scheme: Option<String>,
    #[command(flatten)]
    reason: OptionalReason,
}

pub(super) async fn show(args: &ShowMinerArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let request = paths::MINER_TERMS.with_segment(&encode_path_segment(&args.address));
    let text = |terms: &At<MinerTerms>| describe(&terms.value, now_ms(), client.coin());
    Report::fetch(&client, request, text).await
}

pub(super) async fn set(args: &SetMinerArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let threshold = args.threshold.as_ref().or(args.threshold_atomic.as_ref());
    let threshold = threshold.map(|amount| amount.atomic(coin.currency));
    let threshold = threshold.transpose()?.map(Decimal::from);
    if args.address.eq_ignore_ascii_case("all") {
        if threshold != Some(Decimal(0)) || args.scheme.is_some() {
            let rule = "`all` only clears the miners' own thresholds";
            bail!(UsageError(format!("{rule}: use --threshold 0, without --scheme")));
        }
        return clear_thresholds(&client, args).await;
    }
    let terms = read_terms(&client, &args.address).await?;
    let (address, own) = (&terms.address, &terms.preferences);
    let own_scheme = own.own_scheme.as_ref().map_or("default", |scheme| scheme.as_str());
    if terms.source.is_current
        && threshold.is_none_or(|wanted| wanted == own.own_threshold_atomic.unwrap_or_default())
        && args.scheme.as_ref().is_none_or(|wanted| wanted.trim().eq_ignore_ascii_case(own_scheme))
    {
        let state = format!("{address} has these settings");
        return Ok(Report::unchanged(&state, json!({"address": address})));
    }
    let changed = client.post(paths::SET_PREFERENCES, &request(args, address, threshold)).await?;
    let text = match read_terms(&client, address).await {
        Ok(terms) => describe(&terms, now_ms(), coin),
        Err(_) => format!("changed the settings of {address} at log index {}", changed.index),
    };
    Ok(Report::changed(text, changed).with_field("address", address))
}

/// Prints each threshold as it is cleared, so that the operator can restore it.
async fn clear_thresholds(client: &AdminClient, args: &SetMinerArgs) -> anyhow::Result<Report> {
    let mut cleared = Listing::begin();
    let mut next_page = Some(paths::MINERS);
    while let Some(path) = next_page {
        let page = client.get(path).await?.value.miners;
        for address in page.items.iter().map(|miner| &miner.address) {
            let terms = read_terms(client, address).await?;
            let Some(threshold) = terms.preferences.own_threshold_atomic else {
                continue;
            };
            client.post(paths::SET_PREFERENCES, &request(args, address, Some(Decimal(0)))).await?;
            let amount = client.coin().amount(threshold);
            let item = json!({"address": address, "former_threshold_atomic": threshold});
            cleared.page(&[item], |_| format!("{address} had a threshold of {amount}\n"));
        }
        next_page = page.next_after.map(|after| paths::MINERS.with("after", after));
    }
    let state = "the pool's threshold applies to every miner";
    Ok(match cleared.count() {
        0 => Report::unchanged(state, ()),
        count => Report::changed(format!("thresholds cleared: {count}; {state}"), ()),
    })
}

/// Zero is the same in every unit.
fn threshold(input: &str) -> Result<AmountInput, AmountError> {
    if input.trim() == "0" { atomic(input) } else { AmountInput::parse(input) }
}

/// The option's name is the unit of a bare number.
fn atomic(input: &str) -> Result<AmountInput, AmountError> {
    AmountInput::parse(input).or_else(|_| AmountInput::parse(&format!("{input} atomic")))
}

async fn read_terms(client: &AdminClient, address: &str) -> anyhow::Result<MinerTerms> {
    let path = paths::MINER_TERMS.with_segment(&encode_path_segment(address));
    Ok(client.get(path).await?.value)
}

/// Builds a request that changes the specified preferences and keeps the others.
fn request(args: &SetMinerArgs, address: &str, threshold: Option<Decimal>) -> PreferencesRequest {
    PreferencesRequest {
        author: user_name(),
        reason: args.reason.text("preferences changed"),
        address: address.to_owned(),
        payout_threshold_atomic: threshold.unwrap_or_default(),
        scheme: args.scheme.clone().map(|scheme| (scheme != "default").then_some(scheme)),
        keeps_threshold: threshold.is_none(),
        keeps_scheme: args.scheme.is_none(),
    }
}

/// Formats a miner's funds under the site's names, then its settings and its recent payouts.
fn describe(terms: &MinerTerms, now_ms: u64, coin: &PoolCoin) -> String {
    let funds = &terms.funds;
    let next = coin.qualify_commands(&sanitize(&funds.next_payout.text));
    let mut lines = format!("miner       {}\nnext payout {next}\n", terms.address);
    let figures = [
        ("confirming", funds.confirming_atomic),
        ("ready", funds.ready_atomic),
        ("sending", funds.sending_atomic),
        ("total paid", funds.total_paid_atomic),
    ];
    for (name, amount) in figures {
        // Writing to a string cannot fail.
        let _ = writeln!(lines, "{name:<11} {}", coin.amount(amount));
    }
    if terms.debt_atomic.0 > 0 {
        let debt = coin.amount(terms.debt_atomic);
        let _ = writeln!(lines, "debt        {debt}, withheld from future earnings");
    }
    format!("{lines}\n{}{}", describe_settings(terms, now_ms, coin), recent_payouts(funds, coin))
}

fn recent_payouts(funds: &MinerFunds, coin: &PoolCoin) -> String {
    if funds.recent_payouts.is_empty() {
        return "\nno payouts yet\n".into();
    }
    let row = |MinerPayout { payout, transfer_atomic, .. }: &MinerPayout| {
        [
            payout.id.to_string(),
            date_time(payout.confirmed_at_ms.unwrap_or(payout.reserved_at_ms)),
            coin.amount(*transfer_atomic),
            payout_status(payout).to_owned(),
            payout.tx_hash.map_or_else(|| "-".to_owned(), |hash| hash.to_string()),
        ]
    };
    let mut rows = vec![["PAYOUT", "DATE", "AMOUNT", "STATUS", "TRANSACTION"].map(str::to_owned)];
    rows.extend(funds.recent_payouts.iter().map(row));
    format!("\n{}", table(&rows))
}

fn describe_settings(terms: &MinerTerms, now_ms: u64, coin: &PoolCoin) -> String {
    let (preferences, mut lines) = (&terms.preferences, String::new());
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
    let _ = writeln!(lines, "min. payout {threshold}");
    let effective = &preferences.scheme;
    let scheme = match &preferences.own_scheme {
        None => format!("{effective} (pool default)"),
        Some(own) if own == effective => format!("{effective} (set for this miner)"),
        Some(own) => {
            format!("{effective} (pool default; the miner's choice, {own}, is not offered)")
        }
    };
    let _ = writeln!(lines, "scheme      {scheme}");
    if let Some(mined) = terms.scheme.as_ref().filter(|mined| *mined != effective) {
        let _ = writeln!(lines, "mining      {mined}, the scheme in effect for its latest shares");
    }
    if let Some(chosen) = &terms.fallback_from {
        let _ =
            writeln!(lines, "fallback    pplns replaces {chosen} while the reserve is exhausted");
    }
    if let Some(author) = &terms.preferred_by {
        let when = ago(terms.preferred_at_ms.unwrap_or(now_ms), now_ms);
        let _ = writeln!(lines, "set         by {} {when}", sanitize(author));
    }
    if let Some(Luck { expected_blocks, found_blocks, probability }) = &terms.luck {
        let _ = writeln!(
            lines,
            "blocks      {found_blocks} found, {expected_blocks} expected (probability of at most \
             this many: {probability})"
        );
    }
    for hold in
        terms.hold.iter().flat_map(|hold| hold.stops()).map(|it| stop_line(it, "hold", now_ms))
    {
        let _ = writeln!(lines, "held        {hold}");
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
        let _ = writeln!(lines, "gateway     {provider} to {account} ({state})");
    }
    if let Some(approved) = &terms.approved_sale {
        let _ = writeln!(lines, "approval    {}", approval_line(approved, coin));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_zero_and_the_atomic_option_need_no_unit() {
        let value = |amount: Result<AmountInput, AmountError>| {
            amount.and_then(|amount| amount.atomic(PoolCoin::default().currency)).ok()
        };
        let inputs = ["0", "25", "0.5 XEL", "0.5"];
        assert_eq!(inputs.map(threshold).map(value), [Some(0), None, Some(50_000_000), None]);
        assert_eq!(inputs.map(atomic).map(value), [Some(0), Some(25), Some(50_000_000), None]);
    }

    #[test]
    fn next_payout_comes_first_and_payouts_have_dates_and_transactions() {
        let hash = "ab".repeat(32);
        let payout = json!({
            "id": 2, "status": "confirmed", "nonce": 7, "payees": 9, "tx_hash": hash,
            "debit_atomic": "2000000000", "transfer_atomic": "1900000000", "reserved_at_ms": 0,
            "confirmed_at_ms": 1_798_474_380_000_u64, "awaits_approval": false,
            "pool_fee_budget_atomic": "0",
        });
        let funds = json!({
            "confirming_atomic": "1", "ready_atomic": "2", "sending_atomic": "3",
            "total_paid_atomic": "905034239",
            "next_payout": {"state": "paused", "text": "All payouts are paused: a\u{1b}b."},
            "recent_payouts": [
                {"payout": payout, "debit_atomic": "905035000", "transfer_atomic": "905034239"},
            ],
        });
        let response = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true, "funds": funds,
            "address": "xel:a", "balance_atomic": "2", "in_flight_atomic": "3", "debt_atomic": "0",
            "preferences": {"threshold_atomic": "10000000", "scheme": "pplns"},
        });
        assert_eq!(
            describe(&serde_json::from_value(response).unwrap(), 0, &PoolCoin::default()),
            format!(
                "miner       xel:a\n\
                 next payout All payouts are paused: a b.\n\
                 confirming  0.00000001 XEL\n\
                 ready       0.00000002 XEL\n\
                 sending     0.00000003 XEL\n\
                 total paid  9.05034239 XEL\n\n\
                 min. payout 0.10000000 XEL (pool default)\n\
                 scheme      pplns (pool default)\n\n\
                 PAYOUT  DATE                  AMOUNT          STATUS     TRANSACTION\n\
                 2       2026-12-28 16:13 UTC  9.05034239 XEL  confirmed  {hash}\n"
            )
        );
    }

    #[test]
    fn miner_settings_show_effective_threshold_and_its_source() {
        let response = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true,
            "address": "xel:a", "balance_atomic": "7", "in_flight_atomic": "0", "debt_atomic": "0",
            "funds": {
                "confirming_atomic": "0", "ready_atomic": "7", "sending_atomic": "0",
                "total_paid_atomic": "0", "next_payout": {"state": "held", "text": ""},
                "recent_payouts": [],
            },
            "preferences": {
                "own_threshold_atomic": "50", "threshold_atomic": "90",
                "own_scheme": "solo", "scheme": "solo",
            },
            "preferred_by": "eve", "preferred_at_ms": 0,
            "hold": {
                "address": "xel:a", "reason": "r", "author": "eve", "since_ms": 0,
                "is_by_support": false,
            },
            "destination": {"provider": "paypal", "account": "a@b.example", "awaits_signature": true},
        });
        let mut response = serde_json::from_value(response).unwrap();
        assert_eq!(
            describe_settings(&response, 60_000, &PoolCoin::default()),
            "min. payout 0.00000090 XEL (pool default; the miner's setting is 0.00000050 XEL)\n\
             scheme      solo (set for this miner)\n\
             set         by eve 1 minute ago\n\
             held        by eve 1 minute ago: r\n\
             gateway     paypal to a@b.example (awaits the wallet's signature)\n"
        );
        response.scheme = serde_json::from_value(json!("pplns")).unwrap();
        response.fallback_from = serde_json::from_value(json!("pps")).unwrap();
        let text = describe_settings(&response, 60_000, &PoolCoin::default());
        assert!(text.contains("mining      pplns, the scheme in effect"), "{text}");
        assert!(text.contains("pplns replaces pps"), "{text}");
    }
}
