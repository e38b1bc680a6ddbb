//! A second coin for tests: the XELIS implementation on another simulated network, with a different
//! unit and different limits.

use raftpool_ledger::coin::{Coin, CoinId, CoinParams, Currency};

/// The coin's name in URLs and in `[coins.NAME]`.
pub const SIMCOIN: &str = "simcoin";

/// Timings are defaults instead of test configuration, because nodes without the section use them
/// too.
const DEFAULTS: &str = r#"
[daemon]
timeout_ms = 2000
template_poll_ms = 200
[stratum]
listen = ["127.0.0.1:0"]
minimum_difficulty = 1
verifier_threads = 1
[payout]
step_interval_ms = 100
resend_interval_ms = 500
retry_interval_ms = 300
observation_interval_ms = 200
[settings]
payout_threshold_atomic = 1000000
payout_interval_ms = 200
payout_payees_max = 16
"#;

/// Registers the coin in this process.
pub fn register_simcoin() {
    let coin = Coin {
        name: SIMCOIN.into(),
        display_name: "Simcoin".into(),
        params: CoinParams {
            id: CoinId::new(200),
            currency: Currency::new("SIM", 12).expect("a valid symbol"),
            supply_max_atomic: 1 << 62,
            payees_max: 16,
            network_blocks_kept: 720,
            ..CoinParams::DEFAULT
        },
    };
    raftpool_server::coins::register_simulated(coin, DEFAULTS);
}
