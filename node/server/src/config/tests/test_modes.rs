//! Test settings on mainnet: the file loads, and the node overrides them.

use super::{MINIMAL, parse};
use crate::config::Config;

const MONERO_ADDRESS: &str = "44AFFq5kSiGBoZ4NMDwYtN18obc8AemS33DBLWs3H7otXft3XjrpDtQGv7SqSsaBYBb98uNbr2VBBEt7f2wfn3RVGQBEP3A";

fn keys(config: &Config) -> Vec<String> {
    let modes = config.raw.test_modes_on_mainnet().into_iter();
    modes.map(|mode| mode.key).collect()
}

#[test]
fn mainnet_coins_always_use_full_verification() {
    use raftpool_stratum::Verification::{Full, WithoutHashing};
    let both = ["stratum.verification", "coins.monero.stratum.verification"];
    for (network, modes, overridden) in
        [("mainnet", [Full, Full], &both[..]), ("regtest", [Full, WithoutHashing], &both[..1])]
    {
        let text = format!(
            "{MINIMAL}[stratum]\nverification = \"without-hashing\"\n\
             [coins.monero.pool]\nnetwork = \"{network}\"\naddress = \"{MONERO_ADDRESS}\"\n\
             [coins.monero.daemon]\nurls = [\"http://127.0.0.1:1\"]\n\
             [coins.monero.stratum]\nverification = \"without-hashing\"\n"
        );
        let config = parse(&text, &[]).unwrap();
        let used = Vec::from_iter(config.coins().iter().map(|coin| coin.verification()));
        assert_eq!(used, modes);
        assert_eq!(keys(&config), overridden);
    }
}

#[test]
fn only_sandbox_gateways_are_reported_on_mainnet() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("secret");
    let paypal = "client_id = \"id\"";
    let stripe = "has_written_consent = true";
    let url = "url = \"http://127.0.0.1:1\"";
    for (name, required, more, secret, is_reported) in [
        ("paypal", paypal, "", "secret", false),
        ("paypal", paypal, "sandbox = true", "secret", true),
        ("paypal", paypal, url, "secret", true),
        ("stripe", stripe, "", "sk_live_x", false),
        ("stripe", stripe, "", "sk_test_x", true),
        ("stripe", stripe, "", "rk_test_x", true),
        ("stripe", stripe, url, "sk_live_x", true),
    ] {
        std::fs::write(&file, secret).unwrap();
        let text =
            format!("{MINIMAL}[gateways.{name}]\nsecret_file = {file:?}\n{required}\n{more}\n");
        let wanted = Vec::from_iter(is_reported.then(|| format!("gateways.{name}")));
        assert_eq!(keys(&parse(&text, &[]).unwrap()), wanted, "{text}");
    }
}
