//! Tests for `[coins.NAME]`, using a simulated coin with 12 decimals.

use std::path::Path;

use raftpool_ledger::coin::{Coin, CoinId, CoinParams, Currency};

use super::{MINIMAL, check_error, parse};
use crate::config::{CoinConfig, Config};

const ADDRESS: &str = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const DEFAULTS: &str = "[stratum]\nlisten = [\"0.0.0.0:5177\"]\nminimum_difficulty = 7\n\
                        [wallet]\ntimeout_ms = 9000\n\
                        [settings]\npayout_threshold_atomic = 5000\npayout_payees_max = 16\n";
const WALLET: &str = "[coins.simcoin.wallet]\nurl = \"127.0.0.1:1\"\nusername = \"u\"\n\
                      password_file = \"secret\"\n";

/// Returns a valid file with the coin, followed by `more`.
fn file(more: &str) -> String {
    let coin = Coin {
        name: "simcoin".into(),
        display_name: "Simcoin".into(),
        params: CoinParams {
            id: CoinId::new(200),
            currency: Currency::new("SIM", 12).unwrap(),
            payees_max: 16,
            ..CoinParams::DEFAULT
        },
    };
    crate::coins::register_simulated(coin, DEFAULTS);
    format!(
        "{MINIMAL}[coins.simcoin.pool]\nnetwork = \" Devnet\"\naddress = \"{ADDRESS} \"\n\
         [coins.simcoin.daemon]\nurls = \"127.0.0.1:2\"\n{more}\n"
    )
}

#[test]
fn coin_has_own_defaults_and_inherits_only_public_names() {
    let text = file(
        "[coins.simcoin.stratum]\ngrace_heights = 1\n[stratum]\nconnections_max = 5\n\
         [public]\npool_name = \"P\"\nexplorer_block_url = \"https://x.example/{hash}\"",
    );
    let variable = ("RAFTPOOL__COINS__SIMCOIN__SETTINGS__PPLNS_FEE_BPS", "77");
    let config = parse(&text, &[variable]).unwrap();
    let coin = config.coin(Some(" sim ")).unwrap();
    let (stratum, public) = (&coin.sections.stratum, &coin.sections.public);
    assert_eq!(stratum.listen[0].port(), 5177);
    assert_eq!((stratum.minimum_difficulty, stratum.grace_heights), (7, 1));
    assert_eq!(stratum.connections_max, 20_000);
    assert_eq!(public.pool_name.as_deref(), Some("P"));
    assert!(public.explorer_block_url.is_none() && coin.sections.wallet.is_none());
    let settings = coin.ledger_settings().unwrap();
    assert_eq!(settings.network, "devnet");
    assert_eq!(settings.pool_address, ADDRESS);
    assert_eq!(settings.payout_threshold_atomic, 5_000);
    assert_eq!(settings.pplns_fee_bps, 77);
    let default = config.coin(None).unwrap().ledger_settings().unwrap();
    assert_eq!(default.pplns_fee_bps, 100);

    let remote = CoinConfig::remote(coin.kind, &settings).unwrap().sections;
    assert!(remote.daemon.urls.is_empty() && remote.stratum.listen.is_empty());
    assert!(remote.wallet.is_none() && remote.pool.address == ADDRESS);
    let missing = parse(MINIMAL, &[]).unwrap().coin(Some("simcoin"));
    let missing = missing.unwrap_err().to_string();
    assert_eq!(missing, "coins.simcoin: the section is missing");
}

#[test]
fn coin_errors_report_the_full_key() {
    for (more, expected) in [
        ("[coins.moon.pool]", "unknown coin `moon`"),
        ("[coins.xelis.pool]", "the top-level sections configure"),
        ("timeout_ms = 0", "coins.simcoin.daemon.timeout_ms: must be"),
        ("timeout = 5", "did you mean `timeout_ms`?"),
        (
            "[coins.simcoin.stratum]\nlisten = \"127.0.0.1:5077\"",
            "coins.simcoin.stratum.listen: 127.0.0.1:5077 conflicts with stratum.listen",
        ),
        ("[coins.simcoin.settings]\npayout_threshold_atomic = 0.5", "250000000000 for 0.25 SIM"),
        ("[coins.simcoin.settings]\npayout_payees_max = 17", "coins.simcoin.settings: "),
        ("[coins.simcoin.settings]\nregistration = \"closed\"", "coins.simcoin.settings"),
        (
            "[coins.simcoin.public]\nregion = \"EU\"",
            "coins.simcoin.public.region: applies to the whole node",
        ),
        (
            "[coins.simcoin.options]\nmode = \"fast\"",
            "coins.simcoin.options: this coin has no options",
        ),
        (
            "[coins.simcoin.wallet]\nurl = \"127.0.0.1:1\"",
            "coins.simcoin.wallet.username: must be set",
        ),
        (WALLET, "coins.simcoin.wallet.password_file: cannot read /etc/raftpool/secret"),
    ] {
        check_error(&file(more), &[], expected);
    }
    let other_network = file("").replace("Devnet", "mainnet");
    check_error(&other_network, &[], "coins.simcoin.pool.address: ");
    for (name, expected) in [
        ("SIMCOIN__POOL__NETWORK", "coins.simcoin.pool.network: "),
        ("MOON__POOL__NETWORK", "unknown coin `moon`"),
    ] {
        let name = format!("RAFTPOOL__COINS__{name}");
        let expected = format!("{name}: {expected}");
        check_error(&file(""), &[(&name, "x")], &expected);
    }
}

#[test]
fn coin_wallet_password_is_read_but_not_usable_by_channels() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("secret"), "hunter2\n").unwrap();
    let telegram = "[notifications.telegram]\nbot = \"b\"\ntoken_file = \"secret\"";
    let text = file(&format!("{WALLET}{telegram}"));
    let config = Config::parse(&directory.path().join("pool.toml"), &text, []).unwrap();
    let coin = config.coin(Some("simcoin")).unwrap();
    assert_eq!(coin.wallet_password.as_deref(), Some("hunter2"));
    assert_eq!(coin.sections.wallet.unwrap().timeout_ms, 9_000);
    assert_eq!(config.coin(None).unwrap().wallet_password, None);
    let leak = config.raw.transports().map(drop).unwrap_err().to_string();
    assert!(leak.contains("as coins.simcoin.wallet.password_"), "{leak}");

    let without = Config::parse_without_secrets(Path::new("pool.toml"), &text, []).unwrap();
    assert_eq!(without.coin(Some("simcoin")).unwrap().wallet_password, None);
}
