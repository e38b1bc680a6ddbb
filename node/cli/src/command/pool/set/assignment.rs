//! Parses a setting's key and a value with its unit, and applies them to the settings.

use anyhow::{Context, bail, ensure};
use raftpool_api::input::{ParsedNumber, number, trimmed};
use raftpool_api::settings::types::{AdminSettings, keep_omitted};
use raftpool_base::decimal::Decimal;
use raftpool_base::time::DAY_MS;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::sales::fiat_decimals;
use serde_json::{Map, Value, json};

use crate::arguments::{DURATION, duration};
use crate::command::pool::units::{fiat_of, suffix_of, without_suffix};

const TOO_LARGE: &str = "the number is too large";

/// Words that other pools use for parts of the keys.
const SYNONYMS: [(&str, &str); 4] =
    [("min", "threshold"), ("minimum", "threshold"), ("payment", "payout"), ("pool", "pplns")];

/// A new value for one setting.
#[derive(Debug)]
pub(super) struct Assignment {
    /// The enclosing tables, outermost first, and the key.
    path: Vec<String>,
    /// In the format of the configuration file. Null unsets the setting.
    value: Value,
}

impl Assignment {
    pub(super) fn parse(
        key: &str,
        text: &str,
        current: &AdminSettings,
        coin: &PoolCoin,
    ) -> anyhow::Result<Self> {
        let (key, text) = (trimmed(key).replace('-', "_").replace('"', ""), trimmed(text));
        let key = key.strip_prefix(&coin.key("")).unwrap_or(&key);
        let key = key.strip_prefix("settings.").unwrap_or(key);
        ensure!(
            !["network", "pool_address"].contains(&key.trim_start_matches("pool."))
                && key != "pool.address",
            "cannot set {key}: use {}",
            coin.command("pool move-wallet")
        );
        let settings = as_table(current);
        let (path, old) = resolve(key, &settings)?;
        let full_key = path.join(".");
        let unit = path.iter().rev().find_map(|name| suffix_of(name));
        let value = match (text.to_lowercase().as_str(), unit, old) {
            ("none", Some(_), Value::Object(_)) => Ok(json!({})),
            // A section at the top level always exists, and its defaults turn it off.
            ("none" | "off", None, Value::Object(_)) if path.len() == 1 => Ok(json!({})),
            ("off", None, Value::Object(_) | Value::Null) | ("none" | "never", ..) => {
                Ok(Value::Null)
            }
            _ if text.starts_with(['[', '{']) => parse_toml(text),
            (_, Some(suffix), _) => {
                let is_suffix_given = key.to_lowercase().contains(suffix);
                let fiat = fiat_of(current);
                let parse = |text: &str| parse_quantity(text, suffix, is_suffix_given, coin, fiat);
                if old.is_object() {
                    parse_entries(text, parse)
                } else {
                    parse(text).map(Value::from)
                }
            }
            _ if full_key.contains("days") && text.contains(char::is_alphabetic) => {
                parse_days(text).map(Value::from)
            }
            ("true" | "yes" | "on", _, Value::Bool(_)) => Ok(true.into()),
            ("false" | "no" | "off", _, Value::Bool(_)) => Ok(false.into()),
            (_, _, Value::Number(_) | Value::Null) if text.starts_with(char::is_numeric) => {
                scaled(text, 0).map(Value::from)
            }
            _ => Ok(text.trim_matches('"').into()),
        };
        Ok(Self { value: value.with_context(|| format!("invalid value for {full_key}"))?, path })
    }

    pub(super) fn key(&self) -> String {
        self.path.join(".")
    }

    pub(super) fn value_in(&self, settings: &AdminSettings) -> Value {
        self.path.iter().fold(&as_table(settings), |table, name| &table[name]).clone()
    }

    /// Returns `current` with only this setting changed. Fails if the value has the wrong type; the
    /// ledger checks its range.
    pub(super) fn applied_to(&self, current: &AdminSettings) -> anyhow::Result<AdminSettings> {
        let mut settings = current.to_table();
        let (key, tables) = self.path.split_last().context("the key is empty")?;
        let table = tables.iter().fold(&mut settings, |table, name| &mut table[name]);
        match table {
            Value::Object(table) if self.value.is_null() && !tables.is_empty() => {
                table.remove(key);
            }
            _ => table[key] = self.value.clone(),
        }
        // An empty table turns its section off.
        if self.value.as_object().is_some_and(|table| !table.is_empty()) {
            keep_omitted(&mut settings, &current.to_table());
        }
        let name = &self.path[0];
        Ok(current.clone().with(name, settings[name].take())?)
    }
}

fn as_table(settings: &AdminSettings) -> Value {
    settings.entries().into_iter().collect()
}

/// Returns the full path of a key whose unit suffix may be omitted, and its current value. Only a
/// key in a nested table may be new, such as an address.
fn resolve<'a>(key: &str, settings: &'a Value) -> anyhow::Result<(Vec<String>, &'a Value)> {
    let (mut path, mut value, empty) = (Vec::new(), settings, Map::new());
    for part in key.split('.') {
        let table = match value {
            Value::Object(table) => table,
            Value::Null => &empty,
            _ => bail!("unknown setting `{key}`: {} is not a table", path.join(".")),
        };
        let is_named = |name: &&String| {
            [name.as_str(), without_suffix(name)].iter().any(|it| it.eq_ignore_ascii_case(part))
        };
        let name = table.keys().find(is_named);
        if name.is_none() && path.is_empty() {
            bail!("unknown setting `{key}`; did you mean `{}`?", nearest(part, table));
        }
        let name = name.map_or(part, String::as_str);
        value = &value[name];
        path.push(name.to_owned());
    }
    Ok((path, value))
}

/// Returns the key that shares the most words with `unknown`, and then the most similar one.
fn nearest<'a>(unknown: &str, table: &'a Map<String, Value>) -> &'a str {
    let mut unknown = unknown.to_lowercase();
    // "The fee" is the one that most miners pay.
    if let ("fee" | "fees", Some(Value::String(scheme))) =
        (without_suffix(&unknown), table.get("default_scheme"))
    {
        unknown = format!("{scheme}_fee");
    }
    let translate = |word| SYNONYMS.iter().find(|it| it.0 == word).map_or(word, |it| it.1);
    let words: Vec<_> = unknown.split('_').map(translate).collect();
    let shared = |name: &str| name.split('_').filter(|word| words.contains(word)).count();
    let similarity = |name: &str| strsim::jaro_winkler(name, &unknown);
    let names = table.keys().map(|name| without_suffix(name));
    names
        .max_by(|a, b| shared(a).cmp(&shared(b)).then(similarity(a).total_cmp(&similarity(b))))
        .unwrap_or_default()
}

fn parse_toml(text: &str) -> anyhow::Result<Value> {
    let table: toml::Table = toml::from_str(&format!("value = {text}"))?;
    Ok(json!(table.get("value")))
}

/// Parses a number with its unit, and returns it in the unit that `suffix` names. A plain number is
/// accepted only if the operator wrote that suffix, because `2` could mean 2% or 0.02%.
fn parse_quantity(
    text: &str,
    suffix: &str,
    is_suffix_given: bool,
    coin: &PoolCoin,
    fiat: &str,
) -> anyhow::Result<u64> {
    let is_unit = |character: char| character.is_alphabetic() || character == '%';
    let (digits, unit) = text.split_at(text.find(is_unit).unwrap_or(text.len()));
    let (unit, symbol) = (unit.to_lowercase(), coin.currency.symbol());
    let places_if = |name: &str, places: u32| name.eq_ignore_ascii_case(&unit).then_some(places);
    let (places, example) = match suffix {
        "_bps" => (places_if("%", 2), "a percentage such as 1.5%".into()),
        "_per_million" => (places_if("%", 4), "a percentage such as 0.1%".into()),
        "_atomic" => (
            places_if(symbol, coin.currency.decimals()),
            format!("an amount such as \"0.5 {symbol}\""),
        ),
        "_minor" => {
            (places_if(fiat, fiat_decimals(fiat)), format!("an amount such as \"5 {fiat}\""))
        }
        "_ms" if !unit.is_empty() => return parse_duration_ms(text),
        "_ms" => (None, DURATION.into()),
        _ => (
            places_if("block", 3).or(places_if("blocks", 3)),
            "a length such as \"2.5 blocks\"".to_owned(),
        ),
    };
    match places {
        Some(places) if !unit.is_empty() => scaled(digits, places),
        _ => {
            let plain = scaled(text, 0).ok().filter(|plain| is_suffix_given || *plain == 0);
            plain.with_context(|| format!("expected {example}"))
        }
    }
}

/// Parses `ADDRESS=60% ADDRESS=40%`. The entries may also be separated by commas.
fn parse_entries(
    text: &str,
    parse_value: impl Fn(&str) -> anyhow::Result<u64>,
) -> anyhow::Result<Value> {
    const EXPECTED: &str = "expected entries such as ADDRESS=100%, or none";
    let is_separator = |character: char| character.is_whitespace() || character == ',';
    let mut table = Map::new();
    let (mut name, mut rest) = text.split_once('=').context(EXPECTED)?;
    loop {
        // A value can contain separators, so the next name is found from its equals sign.
        let (value, next) = match rest.split_once('=') {
            Some((head, tail)) => {
                let (value, next) = head.trim_end().rsplit_once(is_separator).context(EXPECTED)?;
                (value, Some((next, tail)))
            }
            None => (rest, None),
        };
        let (key, value) = (trimmed(name), parse_value(value.trim_matches(is_separator))?);
        ensure!(!key.is_empty(), EXPECTED);
        ensure!(table.insert(key.into(), value.into()).is_none(), "{key} is listed twice");
        match next {
            Some(next) => (name, rest) = next,
            None => return Ok(table.into()),
        }
    }
}

fn parse_duration_ms(text: &str) -> anyhow::Result<u64> {
    let duration = duration(text).map_err(anyhow::Error::msg)?;
    ensure!(duration.subsec_nanos().is_multiple_of(1_000_000), "expected whole milliseconds");
    u64::try_from(duration.as_millis()).ok().context(TOO_LARGE)
}

fn parse_days(text: &str) -> anyhow::Result<u64> {
    let duration_ms = parse_duration_ms(text)?;
    ensure!(duration_ms.is_multiple_of(DAY_MS), "expected whole days, such as 365 or 365d");
    Ok(duration_ms / DAY_MS)
}

/// Multiplies a decimal number by 10^`places`. Fails instead of rounding.
fn scaled(text: &str, places: u32) -> anyhow::Result<u64> {
    let ParsedNumber { whole, fraction } = number(text)?;
    let is_exact = fraction.trim_end_matches('0').len() <= places as usize;
    ensure!(is_exact, "`{}` has too many decimal places", trimmed(text));
    Decimal::from_parts(&whole, &fraction).and_then(|it| it.exact(places)).context(TOO_LARGE)
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::{GatewaySettings, Settings};
    use raftpool_ledger::testing::{sample_gateway, sample_settings};

    use super::*;
    use crate::command::pool::settings::difference;

    /// Returns the added lines of the difference.
    fn set(key: &str, text: &str) -> Result<String, String> {
        let approval = Settings { payout_approval_above_atomic: Some(1), ..sample_settings() };
        let (mut current, coin) = (AdminSettings::from(approval), PoolCoin::default());
        current.0.insert("of_a_newer_node".into(), json!(7));
        let assignment = Assignment::parse(key, text, &current, &coin);
        let proposed = assignment.and_then(|assignment| assignment.applied_to(&current));
        let proposed = proposed.map_err(|error| format!("{error:#}"))?;
        assert_eq!(proposed.0["of_a_newer_node"], 7);
        let changes = difference(&current, &proposed, &coin);
        let added = changes.lines().filter_map(|line| line.strip_prefix("+ settings."));
        Ok(added.filter_map(|line| line.split("  #").next()).collect())
    }

    #[test]
    fn values_are_read_as_people_write_them() {
        for (key, text, expected) in [
            ("pplns_fee", "1.5%", "pplns_fee_bps = 150"),
            ("PPLNS-fee", " 0,75 % ", "pplns_fee_bps = 75"),
            ("settings.pplns_fee_bps", "250", "pplns_fee_bps = 250"),
            ("pplns_fee", "0", "pplns_fee_bps = 0"),
            ("reserve_ruin", "0.05%", "reserve_ruin_per_million = 500"),
            ("payout_threshold", "0.5 XEL", "payout_threshold_atomic = 50000000"),
            ("payout_threshold_atomic", "1 000xel", "payout_threshold_atomic = 100000000000"),
            ("payout_threshold_atomic", "12,000,000", "payout_threshold_atomic = 12000000"),
            ("payout_interval", "1.5 hours", "payout_interval_ms = 5400000"),
            ("payout_interval", "1h30m", "payout_interval_ms = 5400000"),
            ("payout_interval", "1 hour 30 Mins", "payout_interval_ms = 5400000"),
            ("payout_interval", "2hrs", "payout_interval_ms = 7200000"),
            ("payout_interval", "2D", "payout_interval_ms = 172800000"),
            ("history_days", "365d", "history_days = 365"),
            ("history_days", "52 weeks", "history_days = 364"),
            ("pplns_window", "2.5 blocks", "pplns_window_milli = 2500"),
            ("payout_payees_max", "17", "payout_payees_max = 17"),
            ("payout_approval_above", "None", "payout_approval_above_atomic = never"),
            ("history_forever", "yes", "history_forever = true"),
            ("schemes", "Solo, pps", r#"schemes = ["pps", "solo"]"#),
            ("schemes", r#"["pps"]"#, r#"schemes = ["pps"]"#),
            ("network_fee_payer", "Pool", r#"network_fee_payer = "pool""#),
            ("gateway.min", "7.50 usd", "gateway.min_minor = 750"),
            ("incentives.referral", "10%", "incentives.referral_bps = 1000"),
            ("fee_recipients.xet:a", "100%", r#"fee_recipients_bps."xet:a" = 10000"#),
            ("fee_recipients", "xet:a=100%", r#"fee_recipients_bps."xet:a" = 10000"#),
            ("fee_recipients", "none", ""),
        ] {
            assert_eq!(set(key, text).as_deref(), Ok(expected), "{key} {text}");
        }
        let both = r#"fee_recipients_bps."xet:a" = 6050fee_recipients_bps."xet:b" = 3950"#;
        for text in ["xet:a=60.5%,xet:b=39.5%", "xet:a = 60,5 %, xet:b = 39,5 %"] {
            assert_eq!(set("fee_recipients", text).as_deref(), Ok(both), "{text}");
        }
        let tiers = set("incentives.tiers", "[{hashrate_min = 5, rebate_bps = 100}]");
        assert!(tiers.unwrap().contains("hashrate_min = 5"));
    }

    #[test]
    fn turning_a_section_off_changes_nothing_else() {
        let plain = AdminSettings::from(sample_settings());
        let apply = |key: &str, text: &str, current: &AdminSettings| {
            Assignment::parse(key, text, current, &PoolCoin::default())
                .unwrap()
                .applied_to(current)
                .unwrap()
        };
        for (key, value, section) in [
            ("incentives.referral", "5%", "incentives"),
            ("incentives.bonus.period", "week", "incentives.bonus"),
            ("gateway.providers", "paypal", "gateway"),
        ] {
            let enabled = apply(key, value, &plain);
            assert_ne!(enabled, plain);
            for (word, current) in [("none", &enabled), ("Off", &enabled), ("off", &plain)] {
                assert_eq!(apply(section, word, current), plain, "{section} {word}");
            }
        }
    }

    #[test]
    fn ambiguous_or_invalid_input_is_rejected_with_the_cause() {
        for (key, text, expected) in [
            ("pplns_fee", "2", "a percentage such as 1.5%"),
            ("pplns_fee_bps", "1.5", "a percentage such as 1.5%"),
            ("pplns_fee", "0.125%", "too many decimal places"),
            ("pplns_fee", "-1%", "invalid number"),
            ("pplns_fee", "none", "pplns_fee_bps: invalid type"),
            ("pplns_fee", "", "a percentage"),
            ("payout_threshold", "5", "\"0.5 XEL\""),
            ("payout_threshold", "5 XMR", "\"0.5 XEL\""),
            ("payout_threshold", "1,000 XEL", "ambiguous"),
            ("payout_threshold", "999999999999 XEL", "too large"),
            ("payout_interval", "30", "a duration"),
            ("payout_interval", "1h30", "a duration"),
            ("payout_interval", "1M", "ambiguous"),
            ("payout_interval", "1500us", "whole milliseconds"),
            ("payout_interval", "999999999 years", "too large"),
            ("history_days", "1M", "ambiguous"),
            ("history_days", "36h", "whole days"),
            ("pplns_fee", "1 5%", "invalid"),
            ("fee", "0.9%", "did you mean `pplns_fee`"),
            ("fee_recipients", "xet:a", "such as ADDRESS=100%"),
            ("fee_recipients", "xet:a=100", "a percentage"),
            ("fee_recipients", "xet:a=50% xet:a=50%", "xet:a is listed twice"),
            ("pool_fee", "1%", "did you mean `pplns_fee`"),
            ("min_payout", "1 XEL", "did you mean `payout_threshold`"),
            ("default_scheme", "prop", "expected pplns"),
            ("ppnls_fee", "1%", "did you mean `pplns_fee`"),
            ("", "1%", "unknown setting"),
            ("pplns_fee.x", "1%", "not a table"),
            ("gateway.typo", "1", "unknown field `typo`"),
            ("pool.address", "xet:other", "move-wallet"),
            ("network", "mainnet", "move-wallet"),
        ] {
            let error = set(key, text).unwrap_err();
            assert!(error.contains(expected), "{key} {text}: {error}");
        }
    }

    /// Returns the terms after `pool set` with each "KEY VALUE".
    fn terms_after<'a>(
        stored: Option<GatewaySettings>,
        commands: impl IntoIterator<Item = &'a str>,
    ) -> GatewaySettings {
        let mut settings =
            AdminSettings::from(Settings { gateway: stored.map(Box::new), ..sample_settings() });
        for (key, value) in commands.into_iter().map(|it| it.split_once(' ').unwrap()) {
            let assignment =
                Assignment::parse(key, value, &settings, &PoolCoin::default()).unwrap();
            settings = assignment.applied_to(&settings).unwrap();
        }
        *Settings::try_from(settings).unwrap().gateway.unwrap()
    }

    #[test]
    fn only_first_terms_get_the_default_minimum() {
        assert_eq!(terms_after(None, ["gateway.providers paypal"]).min_minor, 2_000);
        assert_eq!(terms_after(None, ["gateway.first_max 10USD"]).min_minor, 1_000);
        assert_eq!(terms_after(Some(sample_gateway()), ["gateway.spread 3%"]).min_minor, 500);
    }

    #[test]
    fn a_table_keeps_the_keys_that_it_omits() {
        let terms = terms_after(Some(sample_gateway()), ["gateway {spread_bps = 300}"]);
        assert_eq!(terms, GatewaySettings { spread_bps: 300, ..sample_gateway() });
    }

    #[test]
    fn default_and_advised_terms_cover_the_providers_fees() {
        let guide = &raftpool_testkit::repository_file("docs/features/gateway-operations.md");
        let advised = |text: &str| {
            terms_after(
                None,
                text.lines().filter_map(|line| line.strip_prefix("raftpool pool set ")),
            )
        };
        let paypal: fn(u64) -> u64 = |net_minor| net_minor.div_ceil(50).max(25);
        // At worst, the sale is the account's only one in its month.
        let stripe: fn(u64) -> u64 = |net_minor| 200 + 25 + net_minor.div_ceil(400);
        for (terms, provider_fee) in [
            (terms_after(None, ["gateway.providers paypal"]), paypal),
            (advised(guide.split_once("For Stripe").unwrap().0), paypal),
            (advised(guide), paypal),
            (advised(guide), stripe),
        ] {
            for gross_minor in terms.min_minor..=terms.max_minor {
                let worth_minor =
                    (gross_minor * 10_000).div_ceil(10_000 - u64::from(terms.spread_bps));
                let net_minor = gross_minor - terms.fee_minor;
                assert!(
                    net_minor + provider_fee(net_minor) <= worth_minor,
                    "{gross_minor}: {terms:?}"
                );
            }
        }
    }
}
