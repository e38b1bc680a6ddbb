//! `raftpool pool show` and `raftpool pool apply`: formats settings in configuration file syntax,
//! and computes diffs between them.

use std::collections::BTreeMap;
use std::io::{BufRead, IsTerminal, Write};
use std::path::PathBuf;

use anyhow::{Context, bail};
use clap::Args;
use raftpool_api::dto::admin::{AdminSettings, SettingsInForce, SettingsRequest};
use raftpool_api::{At, paths};
use raftpool_ledger::command::Settings;
use serde_json::{Value, json};

use super::{forecast, review};
use crate::admin_client::AdminClient;
use crate::arguments::{LookArgs, OutputFormat, reason};
use crate::coin_option::{Access, CoinOption};
use crate::config::{Config, environment};
use crate::pool_coin::PoolCoin;
use crate::system::user_name;

/// A setting that may be unset. TOML cannot express a key without a value, so a diff shows
/// [`NEVER`] instead.
const APPROVAL: &str = "payout_approval_above_atomic";
const NEVER: &str = "never";

/// Which settings, and why.
#[derive(Debug, Args)]
pub(crate) struct ApplyArgs {
    /// Configuration file of the node, containing the new settings
    config: PathBuf,
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Skip the confirmation prompt
    #[arg(long)]
    yes: bool,
    /// Show the changes, warnings and the estimated cost of incentives without applying anything
    #[arg(long)]
    dry_run: bool,
}

pub(super) async fn show(args: &LookArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let client = client.select(option, Access::Ordinary).await?;
    let coin = client.coin();
    let answer = client.get(paths::SETTINGS).await?;
    match args.output {
        OutputFormat::Text => print!("{}", settings_in_force(answer, coin)?),
        OutputFormat::Json => println!("{:#}", json!(answer)),
    }
    Ok(())
}

pub(super) async fn apply(args: &ApplyArgs, option: &CoinOption) -> anyhow::Result<()> {
    let file = args.config.display();
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let client = AdminClient::new(&config, &args.config)?;
    let client = client.select(option, Access::financial_if(!args.dry_run)).await?;
    let coin = client.coin();
    let present = in_force(client.get(paths::SETTINGS).await?.value)?;
    let configured = config.coin(Some(&coin.name))?.ledger_settings()?;
    let has_incentives = configured.incentives.is_some();
    let wanted = for_node(configured.into(), &present)?;
    let changes = difference(&present, &wanted, coin);
    print!("{changes}");
    let are_new = wanted.0.get("incentives") != present.0.get("incentives");
    if has_incentives && (are_new || args.dry_run) {
        forecast::tell(&client, wanted.clone()).await?;
    }
    if changes.is_empty() {
        println!("nothing to change: the settings in {file} are already in effect");
        return Ok(());
    }
    review::warn(&client, &wanted).await;
    if args.dry_run {
        println!("nothing was changed: this is a dry run");
        return Ok(());
    }
    if !args.yes && !is_confirmed()? {
        bail!("nothing was changed");
    }
    let request = SettingsRequest {
        author: user_name(),
        reason: reason(args.reason.as_deref(), "settings changed"),
        settings: wanted,
        replaces: Some(present),
    };
    let changed = client.post(paths::CHANGE_SETTINGS, &request).await?;
    println!("applied the settings from {file} at log index {}", changed.index);
    Ok(())
}

/// Adapts the settings to a node that may run another version. Settings that only the node supports
/// keep their current values.
fn for_node(mut wanted: AdminSettings, present: &AdminSettings) -> anyhow::Result<AdminSettings> {
    for (name, unset) in AdminSettings::from(Settings::default()).0 {
        if !present.0.contains_key(&name) && wanted.0.remove(&name) != Some(unset) {
            bail!("the node does not support settings.{name}: upgrade it first");
        }
    }
    Ok(wanted.keeping(present))
}

fn in_force(answer: SettingsInForce) -> anyhow::Result<AdminSettings> {
    answer.settings.context("the pool has no settings yet")
}

fn is_confirmed() -> anyhow::Result<bool> {
    let stdin = std::io::stdin();
    if !stdin.is_terminal() {
        bail!("nothing was changed: cannot prompt for confirmation without a terminal; pass --yes");
    }
    print!("Apply these settings to the whole pool? [y/N] ");
    std::io::stdout().flush().context("cannot show the prompt")?;
    let mut answer = String::new();
    stdin.lock().read_line(&mut answer).context("cannot read the confirmation")?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

/// Formats the current settings for display.
fn settings_in_force(answer: At<SettingsInForce>, coin: &PoolCoin) -> anyhow::Result<String> {
    let settings = listing(&in_force(answer.value)?, coin);
    Ok(format!("# in effect at log index {}\n{settings}", answer.index))
}

/// Formats all settings, one configuration key per line.
pub(super) fn listing(settings: &AdminSettings, coin: &PoolCoin) -> String {
    let line = |(name, value): (String, Value)| match (key(&name, coin), written(&value)) {
        (key, Some(value)) => format!("{key} = {value}\n"),
        (key, None) if name == APPROVAL => {
            format!("# {key} is not set: no payout needs approval\n")
        }
        (key, None) => format!("# {key} is not set\n"),
    };
    lines(settings).into_iter().map(line).collect()
}

/// Returns a line-by-line diff, which is empty if nothing would change.
pub(super) fn difference(
    present: &AdminSettings,
    wanted: &AdminSettings,
    coin: &PoolCoin,
) -> String {
    let line = |sign: char, name: &str, value: &Value| {
        let value = written(value).unwrap_or_else(|| NEVER.into());
        format!("{sign} {} = {value}\n", key(name, coin))
    };
    let mut present = BTreeMap::from_iter(lines(present));
    let mut text = String::new();
    for (name, new) in lines(wanted) {
        let old = present.remove(&name);
        if old.as_ref() != Some(&new) {
            text.extend(old.map(|old| line('-', &name, &old)));
            text.push_str(&line('+', &name, &new));
        }
    }
    text.extend(present.iter().map(|(name, gone)| line('-', name, gone)));
    text
}

/// Returns every value with its name. Tables are flattened into dotted names, so that each value
/// gets its own line.
fn lines(settings: &AdminSettings) -> Vec<(String, Value)> {
    let entries = settings.entries().into_iter();
    entries.flat_map(|(name, value)| dotted(name.into(), value)).collect()
}

fn dotted(name: String, value: Value) -> Vec<(String, Value)> {
    let Value::Object(table) = value else {
        return vec![(name, value)];
    };
    let is_bare = |key: &str| key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    let given = table.into_iter().filter(|(_, value)| !value.is_null());
    let inner = given.flat_map(|(key, value)| match is_bare(&key) {
        true => dotted(format!("{name}.{key}"), value),
        false => dotted(format!("{name}.{}", json!(key)), value),
    });
    inner.collect()
}

/// Formats a value as TOML, or returns `None` if it is unset.
fn written(value: &Value) -> Option<String> {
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

    use super::*;
    use crate::config::{Config, EXAMPLE};

    fn example(change: impl FnOnce(&mut Settings)) -> AdminSettings {
        let config = Config::parse(Path::new("raftpool.toml"), EXAMPLE, []).unwrap();
        let mut settings = config.raw.ledger_settings().unwrap();
        change(&mut settings);
        settings.into()
    }

    #[test]
    fn settings_are_shown_as_lines_of_the_configuration() {
        let answer = json!({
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
            settings_in_force(serde_json::from_value(answer).unwrap(), &PoolCoin::default())
                .unwrap();
        // Match only a prefix, because newer settings follow.
        let known = shown.starts_with(
            "# in effect at log index 9\n\
             pool.network = \"testnet\"\n\
             pool.address = \"xet:pool\"\n\
             settings.pplns_fee_bps = 100\n\
             settings.solo_fee_bps = 90\n\
             settings.pplns_window_milli = 2000\n\
             settings.schemes = [\"pplns\", \"solo\"]\n\
             settings.default_scheme = \"pplns\"\n\
             settings.payout_threshold_atomic = 10000000\n\
             settings.payout_interval_ms = 3600000\n\
             settings.payout_payees_max = 255\n\
             settings.pps_fee_bps = 200\n\
             settings.fpps_fee_bps = 300\n\
             settings.reserve_ruin_per_million = 1000\n\
             settings.reserve_floor_atomic = 0\n\
             settings.donation_bps = 0\n\
             settings.payout_daily_limit_atomic = 0\n\
             # settings.payout_approval_above_atomic is not set: no payout needs approval\n\
             settings.network_fee_payer = \"miners\"\n",
        );
        assert!(known, "{shown}");
    }

    #[test]
    fn a_difference_has_the_changed_keys_and_no_others() {
        let (present, wanted) = (
            example(|_| {}),
            example(|settings| {
                settings.pplns_fee_bps = 250;
                settings.solo_offered = false;
            }),
        );
        assert_eq!(difference(&present, &present, &PoolCoin::default()), "");
        assert_eq!(
            difference(&present, &wanted, &PoolCoin::default()),
            "- settings.pplns_fee_bps = 100\n\
             + settings.pplns_fee_bps = 250\n\
             - settings.schemes = [\"pplns\", \"solo\"]\n\
             + settings.schemes = [\"pplns\"]\n"
        );
    }

    #[test]
    fn a_listing_is_read_back_as_the_same_settings() {
        let manual = include_str!("../../../../docs/features/incentives.md");
        let rules = manual.split("```").find_map(|part| part.strip_prefix("toml"));
        let text = format!("{EXAMPLE}{}", rules.unwrap());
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
