//! Tests that `pool apply` changes only what its file sets (guarantee P20).

use std::collections::BTreeMap;
use std::path::Path;

use raftpool_monero_chain::regtest;

use super::*;
use crate::config::Config;

const XELIS: [&str; 2] = [
    "xel:2samc3f3ghrzsts6ql2gn3uxgher9w92rcmcmtlywtnjngjtudvsqaawa6l",
    "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz",
];

/// A value for every setting. None is a default, and each is valid among the defaults too.
const CHANGED: &str = r#"
schemes = ["pplns", "pps", "solo"]
default_scheme = "solo"
pplns_window_milli = 3000
pplns_fee_bps = 50
solo_fee_bps = 51
pps_fee_bps = 52
fpps_fee_bps = 53
donation_bps = 54
fee_recipients_bps = { "ADDRESS" = 10000 }
payout_threshold_atomic = 777
payout_interval_ms = 60000
payout_payees_max = 7
payout_daily_limit_atomic = 900000000000
payout_approval_above_atomic = 5000
payout_two_approvals = true
network_fee_payer = "pool"
reserve_ruin_per_million = 5
reserve_floor_atomic = 6
incentives.tiers = [{ hashrate_min = 1, days_min = 2, rebate_bps = 3 }]
incentives.address_rebates_bps = { "ADDRESS" = 100 }
incentives.referral_bps = 10
incentives.bonus.period = "month"
incentives.bonus.mark_bps = 11
incentives.bonus.days_min = 3
incentives.bonus.fee_part_bps = 12
incentives.bonus.pot_min_atomic = 13
miners_hidden = HIDDEN
history_days = 200
history_forever = true
mining_only_hashrate_max = 14
gateway.providers = ["paypal"]
gateway.currency = "EUR"
gateway.spread_bps = 300
gateway.fee_bps = 15
gateway.fee_minor = 16
gateway.min_minor = 1000
gateway.first_max_minor = 3000
gateway.max_minor = 40000
gateway.daily_limit_minor = 90000
gateway.approval_above_minor = 17
registration = "closed"
operator_second_factor = "required"
"#;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Pool {
    Xelis,
    Monero,
    AddedMonero,
}

impl Pool {
    /// Returns the coin's configuration with `lines` in its `[settings]`, or in the environment.
    fn config(self, lines: &[&str], is_in_environment: bool) -> CoinConfig {
        let xelis = format!("pool.network = \"mainnet\"\npool.address = \"{}\"", XELIS[0]);
        let monero =
            format!("pool.network = \"regtest\"\npool.address = \"{}\"", regtest::address(1));
        let daemon = "daemon.urls = \"127.0.0.1:2\"";
        let (coins, prefix) = match self {
            Self::Xelis => (format!("{xelis}\n{daemon}"), ""),
            Self::Monero => (format!("pool.coin = \"monero\"\n{monero}\n{daemon}"), ""),
            Self::AddedMonero => (
                format!("{xelis}\n{daemon}\n[coins.monero]\n{monero}\n{daemon}"),
                "COINS__MONERO__",
            ),
        };
        let mut text = format!("node.data_directory = \"data\"\n{coins}\n");
        let mut environment = Vec::new();
        for line in lines {
            if is_in_environment {
                let (key, value) = line.split_once(" = ").unwrap();
                let name = key.replace('.', "__").to_uppercase();
                environment.push((format!("RAFTPOOL__{prefix}SETTINGS__{name}"), value.to_owned()));
            } else {
                text += &format!("settings.{line}\n");
            }
        }
        let config = Config::parse(Path::new("/pool.toml"), &text, environment).unwrap();
        config.coins().pop().unwrap()
    }

    fn changed(self) -> String {
        match self {
            Self::Xelis => CHANGED.replace("ADDRESS", XELIS[1]).replace("HIDDEN", "true"),
            _ => {
                CHANGED.replace("ADDRESS", regtest::address(2).as_str()).replace("HIDDEN", "false")
            }
        }
    }
}

/// Returns the value of each setting by its dotted key.
fn values(settings: &Settings) -> BTreeMap<String, Value> {
    let mut values = BTreeMap::new();
    let mut rest = vec![(String::new(), json!(SettingsSection::from(settings.clone())))];
    while let Some((key, value)) = rest.pop() {
        match value {
            Value::Object(table) if !key.ends_with("_bps") => {
                rest.extend(table.into_iter().map(|(name, it)| (format!("{key}.{name}"), it)));
            }
            value => drop(values.insert(key[1..].to_owned(), value)),
        }
    }
    values
}

#[test]
fn each_written_setting_changes_and_every_other_keeps_its_value() {
    for pool in [Pool::Xelis, Pool::Monero, Pool::AddedMonero] {
        let changed = pool.changed();
        let mut lines = Vec::from_iter(changed.trim().lines());
        if pool == Pool::AddedMonero {
            // The last two are the default coin's.
            lines.truncate(lines.len() - 2);
        }
        let key_of = |line: &str| line.split_once(" = ").unwrap().0.to_owned();
        let all = pool.config(&lines, false).ledger_settings().unwrap();
        let unlisted =
            values(&all).into_keys().find(|key| !CHANGED.contains(&format!("\n{key} =")));
        assert_eq!(unlisted, None);
        let empty = pool.config(&[], false);
        assert_eq!(empty.settings_replacing(&all.clone().into()).unwrap(), all, "{pool:?}");

        for line in &lines {
            let others = Vec::from_iter(lines.iter().copied().filter(|other| other != line));
            let current = pool.config(&others, false).ledger_settings().unwrap();
            assert_ne!(values(&current)[&key_of(line)], values(&all)[&key_of(line)], "{line}");
            for is_in_environment in [false, true] {
                let file = pool.config(&[line], is_in_environment);
                let applied = file.settings_replacing(&current.clone().into()).unwrap();
                assert_eq!(applied, all, "{pool:?}: {line}");
                assert_eq!(file.unapplied_settings(&current).unwrap().len(), 1, "{line}");
                assert_eq!(file.unapplied_settings(&all).unwrap(), [""; 0], "{line}");
            }
        }
    }
}

#[test]
fn a_written_default_resets_recipients_change_together_and_rebates_one_by_one() {
    let config = |lines: &[String]| {
        Pool::Monero.config(&Vec::from_iter(lines.iter().map(String::as_str)), false)
    };
    let tables = |number| {
        let address = regtest::address(number);
        [
            format!("fee_recipients_bps = {{ \" {address}\" = 10000 }}"),
            format!("incentives.address_rebates_bps = {{ \" {address}\" = {number} }}"),
        ]
    };
    let mut current = config(&tables(2)).ledger_settings().unwrap();
    current.payout_daily_limit_atomic = u64::MAX;
    let current = AdminSettings::from(current);

    let applied = config(&tables(3)).settings_replacing(&current).unwrap();
    let entry = |number, bps| (regtest::address(number).to_string(), bps);
    assert_eq!(applied.fee_recipients_bps, [entry(3, 10_000)].into());
    assert_eq!(applied.incentives.unwrap().address_rebates_bps, [entry(2, 2), entry(3, 3)].into());

    let defaults = ["payout_daily_limit_atomic = 0", "fee_recipients_bps = {}"].map(String::from);
    let applied = config(&defaults).settings_replacing(&current).unwrap();
    assert_eq!((applied.payout_daily_limit_atomic, applied.fee_recipients_bps.len()), (0, 0));
}
