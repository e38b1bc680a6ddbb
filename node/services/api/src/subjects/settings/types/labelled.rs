//! The settings under the labels and in the units of the panel's form, for the audit log.

use raftpool_ledger::coin::{CoinParams, Currency};
use raftpool_ledger::command::{Incentives, Settings};
use raftpool_ledger::sales::format_fiat;
use serde_json::{Value, json};

use super::values::Input;
use super::{AdminSettings, fields};
use crate::foundation::dto::open_enum::ApiEnum;

/// Returns the label and the value of each setting that is set.
pub(crate) fn labelled_values(params: &CoinParams, settings: &Settings) -> Vec<(String, String)> {
    let all = json!(AdminSettings::from(settings.clone()));
    let fiat = all["gateway"]["currency"].as_str().unwrap_or_default();
    let mut values = Vec::new();
    for field in fields(params) {
        let value = field.key.split('.').fold(&all, |table, key| &table[key]);
        let text = match field.input {
            Input::Incentives => {
                let rules = settings.incentives.iter();
                values.extend(rules.flat_map(|rules| incentive_values(params.currency, rules)));
                continue;
            }
            Input::Recipients => {
                values.extend(
                    settings
                        .fee_recipients_bps
                        .iter()
                        .map(|(address, bps)| (format!("Fee recipient {address}"), percent(*bps))),
                );
                continue;
            }
            _ if value.is_null() => continue,
            Input::Number(decimals) => scaled(number(value), decimals.into()),
            Input::Amount | Input::AmountOrNone => params.currency.amount(number(value)).number(),
            Input::Money => format_fiat(number(value), fiat),
            Input::Switch(choices) | Input::OneOf(choices) | Input::SomeOf(choices) => {
                chosen(choices, value)
            }
            Input::Text | Input::Fixed => plain(value),
        };
        values.push((field.label, text));
    }
    values
}

fn incentive_values(currency: Currency, rules: &Incentives) -> Vec<(String, String)> {
    let mut values = Vec::new();
    for (tier, position) in rules.tiers.iter().zip(1_usize..) {
        let terms = format!(
            "{} rebate at {} kH/s and {} active days",
            percent(tier.rebate_bps),
            scaled(tier.hashrate_min, 3),
            tier.days_min
        );
        values.push((format!("Tier {position}"), terms));
    }
    for (address, bps) in &rules.address_rebates_bps {
        values.push((format!("Rebate of {address}"), percent(*bps)));
    }
    if rules.referral_bps > 0 {
        values.push(("Referral commission".to_owned(), percent(rules.referral_bps)));
    }
    if let Some(bonus) = &rules.bonus {
        let bonus = [
            ("Bonus period", bonus.period().wire_name().to_owned()),
            ("Fees added to bonus pool", percent(bonus.fee_part_bps)),
            ("Minimum work for bonus", percent(bonus.mark_bps)),
            ("Minimum days for bonus", bonus.days_min.to_string()),
            ("Minimum bonus pool", currency.amount(bonus.pot_min_atomic).to_string()),
        ];
        values.extend(bonus.map(|(label, value)| (label.to_owned(), value)));
    }
    values
}

/// Returns the labels of one choice, or of a list of them.
fn chosen(choices: &[(&str, &'static str)], value: &Value) -> String {
    let names: Vec<String> = match value {
        Value::Array(names) => names.iter().map(plain).collect(),
        name => vec![plain(name)],
    };
    let labels: Vec<&str> = choices
        .iter()
        .filter(|(name, _)| names.iter().any(|chosen| chosen == name))
        .map(|(_, label)| *label)
        .collect();
    if labels.is_empty() { "none".to_owned() } else { labels.join(", ") }
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Amounts are strings, and the other numbers are not.
fn number(value: &Value) -> u64 {
    plain(value).parse().unwrap_or_default()
}

fn percent(bps: u32) -> String {
    format!("{}%", scaled(bps.into(), 2))
}

/// Formats an integer that has `decimals` implied decimal places, without trailing zeros.
fn scaled(number: u64, decimals: u32) -> String {
    let (one, width) = (10_u64.pow(decimals), decimals as usize);
    let text = format!("{}.{:0width$}", number / one, number % one);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
