//! `raftpool pool show` and `raftpool pool apply`: formats settings in configuration file syntax,
//! and computes diffs between them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;
use raftpool_api::settings::admin_types::{SettingsInForce, SettingsRequest};
use raftpool_api::settings::types::AdminSettings;
use raftpool_api::{At, paths};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::Settings;
use raftpool_server::config::{Config, environment};
use raftpool_server::system::user_name;
use serde_json::{Value, json};

use super::units::{fiat_of, meaning};
use super::{forecast, review};
use crate::arguments::{ConfigArgs, OptionalReason};
use crate::contract::{Report, UsageError};

/// A setting that may be unset. TOML cannot express a key without a value, so a diff shows
/// [`NEVER`] instead.
const APPROVAL_KEY: &str = "payout_approval_above_atomic";
const NEVER: &str = "never";

pub(super) const DRY_RUN: &str = "nothing was changed: this is a dry run";

#[derive(Debug, Args)]
pub(crate) struct ApplyArgs {
    /// Configuration file of the node, containing the new settings
    config: PathBuf,
    #[command(flatten)]
    confirmation: Confirmation,
}

/// The options of every command that changes settings.
#[derive(Debug, Default, Args)]
pub(super) struct Confirmation {
    #[command(flatten)]
    reason: OptionalReason,
    /// Skip the confirmation prompt
    #[arg(long, short = 'y')]
    yes: bool,
    /// Accept, without a prompt, a change that raises the reserve's risk of ruin to 100%
    #[arg(long)]
    accept_ruin: bool,
    /// Show the changes, warnings and the estimated cost of incentives without applying anything
    #[arg(long)]
    pub(super) dry_run: bool,
}

impl Confirmation {
    /// Prompts unless `--yes` was given. Returns `false` for a dry run, and fails if the operator
    /// declines. Certain ruin has a prompt of its own, which `--yes` does not answer.
    pub(super) fn confirm(&self, is_ruin_certain: bool) -> anyhow::Result<bool> {
        if self.dry_run {
            return Ok(false);
        }
        if is_ruin_certain && !self.accept_ruin {
            let question = "The risk of ruin becomes 100%. Type \"ruin\" to accept that:";
            let response = if self.yes { None } else { crate::confirmation::ask(question)? };
            let problem = "nothing was changed: the risk of ruin would be 100%; fund the reserve or \
                           raise the fee first, or pass --accept-ruin";
            let response = response.ok_or_else(|| UsageError(problem.to_owned()))?;
            ensure!(response == "ruin", problem);
        }
        crate::confirmation::confirm("Apply these settings to the whole pool?", self.yes)?;
        Ok(true)
    }

    /// Returns a request that takes effect only while the settings are still `current`.
    pub(super) fn request(&self, current: AdminSettings, new: AdminSettings) -> SettingsRequest {
        SettingsRequest {
            author: user_name(),
            reason: self.reason.text("settings changed"),
            settings: new,
            replaces: Some(current),
        }
    }
}

pub(super) async fn show(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    let response = client.get(paths::SETTINGS).await?;
    let json = json!(response);
    Ok(Report::new(describe_current(response, client.coin())?, json).about(&client))
}

pub(super) async fn apply(args: &ApplyArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let file = args.config.display();
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let client = AdminClient::new(&config, &args.config)?;
    let client = client.select(option, Access::financial_if(!args.confirmation.dry_run)).await?;
    let coin = client.coin();
    let current = require_settings(client.get(paths::SETTINGS).await?.value)?;
    let configured = config.coin(Some(&coin.name))?.settings_replacing(&current)?;
    let has_incentives = configured.incentives.is_some();
    // Settings that only a newer node knows keep their values.
    let proposed = AdminSettings::from(configured).completed_from(&current);
    let changes = difference(&current, &proposed, coin);
    print!("{changes}");
    let incentives_changed = proposed.0.get("incentives") != current.0.get("incentives");
    if has_incentives && (incentives_changed || args.confirmation.dry_run) {
        forecast::print_estimate(&client, proposed.clone()).await?;
    }
    let details = details(&current, &proposed);
    if changes.is_empty() {
        let state = format!("the settings in {file} are already in effect");
        return Ok(Report::unchanged(&state, details));
    }
    let is_ruin_certain = review::check(&client, &proposed).await?;
    if !args.confirmation.confirm(is_ruin_certain)? {
        return Ok(Report::preview(DRY_RUN, details));
    }
    let request = args.confirmation.request(current, proposed);
    let index = client.post(paths::CHANGE_SETTINGS, &request).await?.index;
    let text = format!("applied the settings from {file} at log index {index}");
    Ok(Report::changed(text, details).with_field("index", index))
}

/// Returns the JSON of a change: each setting that differs, with both values.
pub(super) fn details(current: &AdminSettings, proposed: &AdminSettings) -> Value {
    let changed = proposed.0.iter().filter(|(key, after)| current.0.get(*key) != Some(*after));
    let items = changed
        .map(|(key, after)| json!({"key": key, "before": current.0.get(key), "after": after}));
    json!({"items": Vec::from_iter(items)})
}

pub(super) fn require_settings(response: SettingsInForce) -> anyhow::Result<AdminSettings> {
    response.settings.context("the pool has no settings yet")
}

/// Formats the current settings for display.
fn describe_current(response: At<SettingsInForce>, coin: &PoolCoin) -> anyhow::Result<String> {
    let settings = listing(&require_settings(response.value)?, coin);
    Ok(format!("# in effect at log index {}\n{settings}", response.index))
}

/// Formats the settings, one configuration key per line. A gateway section that was never changed
/// is omitted, which leaves the meaning of the text as a configuration unchanged.
pub(super) fn listing(settings: &AdminSettings, coin: &PoolCoin) -> String {
    let line = |(name, value): (String, Value)| match (key(&name, coin), value.is_null()) {
        (_, false) => assignment(&name, &value, settings, coin),
        (key, true) if name == APPROVAL_KEY => {
            format!("# {key} is not set: no payout needs approval\n")
        }
        (key, true) => format!("# {key} is not set\n"),
    };
    let mut shown = settings.clone();
    let defaults = AdminSettings::from(Settings::default());
    let mut note = "";
    if shown.0.get("gateway") == defaults.0.get("gateway") {
        shown.0.remove("gateway");
        note = "# no payment gateway is offered; see `raftpool help gateways`\n";
    }
    String::from_iter(flat_entries(&shown).into_iter().map(line)) + note
}

/// Returns a line-by-line diff, which is empty if nothing would change.
pub(super) fn difference(
    current: &AdminSettings,
    proposed: &AdminSettings,
    coin: &PoolCoin,
) -> String {
    let removal = |name: &str, old: &Value| format!("- {}", assignment(name, old, current, coin));
    let mut old_values = BTreeMap::from_iter(flat_entries(current));
    let mut text = String::new();
    for (name, new) in flat_entries(proposed) {
        let old = old_values.remove(&name);
        if old.as_ref() != Some(&new) {
            text.extend(old.map(|old| removal(&name, &old)));
            text.push_str(&format!("+ {}", assignment(&name, &new, proposed, coin)));
        }
    }
    text.extend(old_values.iter().map(|(name, old)| removal(name, old)));
    text
}

/// Formats one of `settings` as a line of the configuration, with its meaning in a comment.
fn assignment(name: &str, value: &Value, settings: &AdminSettings, coin: &PoolCoin) -> String {
    let comment = meaning(name, value, coin, fiat_of(settings)).map(|it| format!("  # {it}"));
    let value = to_toml(value).unwrap_or_else(|| NEVER.into());
    format!("{} = {value}{}\n", key(name, coin), comment.unwrap_or_default())
}

/// Returns every value with its name. Tables are flattened into dotted names, so that each value
/// gets its own line.
fn flat_entries(settings: &AdminSettings) -> Vec<(String, Value)> {
    let entries = settings.entries().into_iter();
    entries.flat_map(|(name, value)| flatten(name.into(), value)).collect()
}

fn flatten(name: String, value: Value) -> Vec<(String, Value)> {
    let Value::Object(table) = value else {
        return vec![(name, value)];
    };
    let is_bare = |key: &str| key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    let set_values = table.into_iter().filter(|(_, value)| !value.is_null());
    let inner = set_values.flat_map(|(key, value)| {
        if is_bare(&key) {
            flatten(format!("{name}.{key}"), value)
        } else {
            flatten(format!("{name}.{}", json!(key)), value)
        }
    });
    inner.collect()
}

/// Formats a value as TOML, or returns `None` if it is unset.
fn to_toml(value: &Value) -> Option<String> {
    let text = toml::Value::try_from(value).map_or_else(|_| value.to_string(), |it| it.to_string());
    (!value.is_null()).then_some(text)
}

/// Returns a setting's key in the configuration file.
fn key(name: &str, coin: &PoolCoin) -> String {
    match name {
        "network" => coin.key("pool.network"),
        "pool_address" => coin.key("pool.address"),
        name => coin.key(&format!("settings.{name}")),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use raftpool_ledger::testing::sample_gateway;
    use raftpool_server::config::Config;

    use super::*;
    use crate::testing::{MINER, config_text};

    fn example(change: impl FnOnce(&mut Settings)) -> AdminSettings {
        let config = Config::parse(Path::new("raftpool.toml"), &config_text(), []).unwrap();
        let mut settings = config.raw.ledger_settings().unwrap();
        change(&mut settings);
        settings.into()
    }

    #[test]
    fn settings_are_shown_as_lines_of_the_configuration() {
        let response = json!({
            "index": 9, "ledger_time_ms": 1, "node_id": 1, "leader_id": 1, "term": 1,
            "is_current": true,
            "settings": {
                "network": "testnet", "pool_address": "xet:pool", "pplns_fee_bps": 100,
                "solo_fee_bps": 90, "pplns_window_milli": 2000, "schemes": ["pplns", "solo"],
                "default_scheme": "pplns", "payout_threshold_atomic": "10000000",
                "payout_interval_ms": 3_600_000, "payout_payees_max": 255, "pps_fee_bps": 200,
                "fpps_fee_bps": 300, "reserve_ruin_per_million": 1000, "reserve_floor_atomic": "0",
                "donation_bps": 0, "payout_daily_limit_atomic": "0",
                "payout_approval_above_atomic": null, "network_fee_payer": "miners",
            },
        });
        let shown =
            describe_current(serde_json::from_value(response).unwrap(), &PoolCoin::default())
                .unwrap();
        assert_eq!(
            shown,
            "# in effect at log index 9\n\
             pool.network = \"testnet\"\n\
             pool.address = \"xet:pool\"\n\
             settings.schemes = [\"pplns\", \"solo\"]\n\
             settings.default_scheme = \"pplns\"\n\
             settings.pplns_window_milli = 2000  # 2 blocks\n\
             settings.pplns_fee_bps = 100  # 1%\n\
             settings.solo_fee_bps = 90  # 0.9%\n\
             settings.pps_fee_bps = 200  # 2%\n\
             settings.fpps_fee_bps = 300  # 3%\n\
             settings.donation_bps = 0  # 0%\n\
             settings.payout_threshold_atomic = 10000000  # 0.1 XEL\n\
             settings.payout_interval_ms = 3600000  # 1h\n\
             settings.payout_payees_max = 255\n\
             settings.payout_daily_limit_atomic = 0  # no limit\n\
             # settings.payout_approval_above_atomic is not set: no payout needs approval\n\
             settings.network_fee_payer = \"miners\"\n\
             settings.reserve_ruin_per_million = 1000  # 0.1%\n\
             settings.reserve_floor_atomic = 0  # 0 XEL\n",
        );
    }

    #[test]
    fn defaults_are_explained_and_an_unused_gateway_takes_one_line() {
        let shown = listing(&example(|_| {}), &PoolCoin::default());
        assert!(shown.contains("history_days = 0  # 120 days, the default\n"), "{shown}");
        assert_eq!(shown.lines().filter(|line| line.contains("gateway")).count(), 1, "{shown}");
        let offered = example(|it| it.gateway = Some(Box::new(sample_gateway())));
        let shown = listing(&offered, &PoolCoin::default());
        let minimum = shown.lines().find(|line| line.starts_with("settings.gateway.min_minor"));
        assert!(minimum.is_some_and(|line| line.ends_with(" USD")), "{shown}");
    }

    #[test]
    fn diff_contains_only_changed_keys() {
        let (current, proposed) = (
            example(|_| {}),
            example(|settings| {
                settings.pplns_fee_bps = 250;
                settings.solo_offered = false;
            }),
        );
        assert_eq!(difference(&current, &current, &PoolCoin::default()), "");
        assert_eq!(
            difference(&current, &proposed, &PoolCoin::default()),
            "- settings.schemes = [\"pplns\", \"solo\"]\n\
             + settings.schemes = [\"pplns\"]\n\
             - settings.pplns_fee_bps = 100  # 1%\n\
             + settings.pplns_fee_bps = 250  # 2.5%\n"
        );
    }

    #[test]
    fn listing_round_trips_through_config_parser() {
        let text = format!(
            "{}\n[settings.incentives]\ntiers = [{{ hashrate_min = 1000, rebate_bps = 2500 }}]\n\
             address_rebates_bps.\"{MINER}\" = 5000\nbonus.mark_bps = 100\n",
            config_text()
        );
        let config = Config::parse(Path::new("raftpool.toml"), &text, []).unwrap();
        let settings = example(|settings| {
            settings.incentives = config.raw.ledger_settings().unwrap().incentives;
            assert!(settings.incentives.is_some());
            settings.solo_fee_bps = 7;
            settings.payout_threshold_atomic = 123_456_789;
        });
        let rest = "node.data_directory = \"data\"\ndaemon.urls = [\"http://127.0.0.1:8080\"]\n";
        let text = listing(&settings, &PoolCoin::default()) + rest;
        let config = Config::parse(Path::new("raftpool.toml"), &text, []).unwrap();
        let read = config.raw.ledger_settings().unwrap();
        assert_eq!(AdminSettings::from(read), settings);
    }
}
