//! Monero's constants and its coin definition in the ledger.

use std::time::Duration;

use raftpool_ledger::coin::{Coin, CoinId, CoinParams, Currency};

/// The average time between blocks.
pub const TARGET_BLOCK_TIME: Duration = Duration::from_secs(120);
/// Confirmations, counting the block itself, before a block reward can be spent.
pub const COINBASE_LOCK_BLOCKS: u64 = 60;
/// A transaction has at most 16 outputs, and one of them is the change.
pub const PAYEES_MAX: u32 = 15;

const CURRENCY: Currency = Currency::new("XMR", 12).expect("a valid symbol");

/// Returns Monero's definition as recorded by `AddCoin`.
pub fn coin() -> Coin {
    Coin {
        name: "monero".to_owned(),
        display_name: "Monero".to_owned(),
        params: CoinParams {
            id: CoinId::new(2),
            currency: CURRENCY,
            // The supply is unbounded, so use the ledger's limit: about 9.2 million XMR.
            supply_max_atomic: (1 << 63) - 1,
            // The first blocks of a regtest chain pay 2^45.
            expected_income_max_atomic: 1 << 46,
            payees_max: PAYEES_MAX,
            open_payouts_max: 64,
            // One day.
            network_blocks_kept: 720,
        },
    }
}
