//! Tests for `[coins.monero]`.

use std::path::Path;

use raftpool_monero_chain::regtest;

use super::{EXAMPLE, MINIMAL, check_error, parse};
use crate::config::{CoinConfig, Config};

/// Returns a valid file with the coin, followed by `more`.
fn file(more: &str) -> String {
    format!(
        "{MINIMAL}[coins.monero.pool]\nnetwork = \"Regtest\"\naddress = \" {}\"\n\
         [coins.monero.daemon]\nurls = \"127.0.0.1:2\"\n{more}\n",
        regtest::address(1)
    )
}

#[test]
fn regtest_is_stored_as_devnet_and_option_files_are_relative_to_the_file() {
    let text = file(
        "[coins.monero.options]\nrandomx_mode = \" Light\"\ndaemon_username = \"u\"\n\
         daemon_password_file = \"secret\"",
    );
    let coin = parse(&text, &[]).unwrap().coin(Some("XMR")).unwrap();
    let settings = coin.ledger_settings().unwrap();
    assert_eq!(settings.network, "devnet");
    assert_eq!(settings.pool_address, regtest::address(1).as_str());
    assert_eq!(settings.payout_payees_max, 15);
    let password_file = coin.sections.options["daemon_password_file"].as_str();
    assert_eq!(password_file, Some("/etc/raftpool/secret"));
    let remote = CoinConfig::remote(coin.kind, &settings).unwrap();
    coin.kind.check(&remote.chain()).unwrap();
}

#[test]
fn the_example_is_valid_and_shows_the_defaults() {
    let (_, example) = EXAMPLE.split_once("\n#[coins.monero.pool]").unwrap();
    let (example, _) = example.split_once("\n\n").unwrap();
    let example = example.replace("ADDRESS", regtest::address(1).as_str());
    let lines = example.lines().filter(|line| !line.starts_with("# "));
    let lines: Vec<_> = lines.map(|line| line.trim_start_matches('#')).collect();
    let text = format!("{MINIMAL}[coins.monero.pool]{}", lines.join("\n"));
    let shown = Config::parse_without_secrets(Path::new("pool.toml"), &text, []).unwrap();
    let [shown, default] = [shown, parse(&file(""), &[]).unwrap()].map(|config| {
        let mut coin = config.coin(Some("monero")).unwrap().sections;
        coin.stratum.tls = None;
        let daemon = (coin.daemon.timeout_ms, coin.daemon.template_poll_ms);
        format!("{:?}", (daemon, coin.stratum, coin.payout, coin.settings))
    });
    assert_eq!(shown, default);
}

#[test]
fn unsupported_monero_settings_are_rejected() {
    let options = |line: &str| format!("[coins.monero.options]\n{line}");
    for (more, expected) in [
        (
            "[[coins.monero.stratum.listener]]\naddress = \"127.0.0.1:0\"\ndialect = \"getwork\""
                .to_owned(),
            "coins.monero.stratum.listener.dialect: Monero miners support only",
        ),
        ("peers_needed = false".into(), "daemon.peers_needed: not"),
        (options("randomx_mode = \"turbo\""), "`light`"),
        (options("mode = \"fast\""), "unknown field `mode`"),
        (
            options("daemon_username = \"u\""),
            "coins.monero.options.daemon_password_file: must be set together",
        ),
        (
            "[coins.monero.wallet]\nurl = \"ftp://u:hunter2@host\"".into(),
            "coins.monero.wallet.url: invalid daemon or wallet URL: expected http",
        ),
        ("[coins.monero.settings]\npayout_payees_max = 16".into(), "coins.monero.settings: "),
    ] {
        check_error(&file(&more), &[], expected);
    }
    let stagenet = file("").replace("Regtest", "stagenet");
    check_error(&stagenet, &[], "coins.monero.pool.address: invalid Monero");
    let unknown = file("").replace("Regtest", "moon");
    check_error(&unknown, &[], "stagenet or regtest");
}

#[test]
fn default_coin_takes_the_top_level_sections_and_its_own_defaults() {
    let text = format!(
        "[pool]\ncoin = \"Monero\"\nnetwork = \"regtest\"\naddress = \"{}\"\n\
         [node]\ndata_directory = \"data\"\n[daemon]\nurls = \"127.0.0.1:2\"\n\
         [options]\ndaemon_username = \"u\"\ndaemon_password_file = \"secret\"\n",
        regtest::address(1)
    );
    let config = parse(&text, &[("RAFTPOOL__SETTINGS__REGISTRATION", "closed")]).unwrap();
    let coin = config.coin(None).unwrap();
    assert_eq!((config.coins().len(), coin.kind.coin().name.as_str()), (1, "monero"));
    assert!(coin.kind.coin().params.id.is_default());
    assert_eq!(coin.ledger_settings().unwrap().payout_threshold_atomic, 10_000_000_000);
    assert_eq!(coin.sections.stratum.grace_heights, 0);
    let password_file = coin.sections.options["daemon_password_file"].as_str();
    assert_eq!(password_file, Some("/etc/raftpool/secret"));
    assert!(config.coin(Some("xelis")).is_err());

    check_error(&text.replace("Monero", "doge"), &[], "line 2, column 8: unknown coin `doge`");
    check_error(&format!("{text}[coins.monero.pool]"), &[], "[coins.monero] is not allowed");
    check_error(&format!("{text}[settings]\npayout_threshold_atomic = 0.5"), &[], "0.25 XMR");
    check_error(&format!("{MINIMAL}[options]\nrandomx_mode = \"fast\""), &[], "has no options");
}
