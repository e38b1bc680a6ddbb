//! The units of settings, and their values as people write them.

use raftpool_api::settings::types::AdminSettings;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::archive::HISTORY_DAYS_DEFAULT;
use raftpool_ledger::command::Settings;
use raftpool_ledger::sales::fiat_decimals;
use raftpool_server::terminal::formatting::pluralize;
use serde_json::Value;

/// The suffixes of keys that have a unit.
const SUFFIXES: [&str; 6] = ["_bps", "_per_million", "_atomic", "_minor", "_ms", "_milli"];

/// Returns whether `pool set` would take `text` for a setting, or for a key in one.
pub(in crate::command) fn is_setting(text: &str) -> bool {
    let text = text.to_lowercase().replace('-', "_");
    let key = text.split_once("settings.").map_or(text.as_str(), |(_, key)| key);
    let first = key.split('.').next().unwrap_or_default();
    let settings = AdminSettings::from(Settings::default());
    settings.0.keys().any(|name| name == first || without_suffix(name) == first)
}

pub(super) fn suffix_of(name: &str) -> Option<&'static str> {
    SUFFIXES.into_iter().find(|suffix| name.ends_with(suffix))
}

pub(super) fn without_suffix(name: &str) -> &str {
    suffix_of(name).and_then(|suffix| name.strip_suffix(suffix)).unwrap_or(name)
}

/// Returns the currency of the keys that end in `_minor`.
pub(super) fn fiat_of(settings: &AdminSettings) -> &str {
    let gateway = settings.0.get("gateway");
    gateway.and_then(|gateway| gateway["currency"].as_str()).unwrap_or_default()
}

/// Returns what a stored value means, unless it is plain. `name` is the setting's dotted path.
pub(super) fn meaning(name: &str, value: &Value, coin: &PoolCoin, fiat: &str) -> Option<String> {
    if let Value::Array(rows) = value {
        let fields = rows.iter().filter_map(Value::as_object).flatten();
        let parts = Vec::from_iter(fields.filter_map(|(key, it)| meaning(key, it, coin, fiat)));
        return (!parts.is_empty()).then(|| parts.join(", "));
    }
    Some(match (name, value.as_u64()?) {
        ("history_days", 0) => format!("{}, the default", pluralize(HISTORY_DAYS_DEFAULT, "day")),
        ("payout_daily_limit_atomic", 0) => "no limit".into(),
        ("mining_only_hashrate_max", 0) => "the hashrate of the trusted nodes".into(),
        ("payout_approval_above_atomic", 0) => "every payout needs approval".into(),
        ("gateway.approval_above_minor", 0) => "every sale needs approval".into(),
        (_, number) => format_quantity(number, name.rsplit('.').find_map(suffix_of)?, coin, fiat),
    })
}

/// Formats a value in the way that `pool set` reads it.
fn format_quantity(value: u64, suffix: &str, coin: &PoolCoin, fiat: &str) -> String {
    let decimal = |places: u32| {
        let one = 10_u64.pow(places);
        let text = format!("{}.{:0width$}", value / one, value % one, width = places as usize);
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    };
    match suffix {
        "_bps" => format!("{}%", decimal(2)),
        "_per_million" => format!("{}%", decimal(4)),
        "_atomic" => format!("{} {}", decimal(coin.currency.decimals()), coin.currency.symbol()),
        "_minor" => format!("{} {fiat}", decimal(fiat_decimals(fiat))),
        "_ms" => humantime::format_duration(std::time::Duration::from_millis(value)).to_string(),
        _ => pluralize(decimal(3), "block"),
    }
}
