//! A second coin for tests.

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{AddCoin, CoinDefinition, Settings};

use super::sample_settings;
use crate::storage::coin::CoinId;

/// The ID of [`sample_coin`].
pub const SAMPLE_COIN: CoinId = CoinId::new(2);

/// Returns a coin with 12 decimals and the largest amounts that the ledger allows.
pub fn sample_coin() -> CoinDefinition {
    CoinDefinition {
        id: SAMPLE_COIN.number(),
        name: "monero".into(),
        display_name: "Monero".into(),
        symbol: "XMR".into(),
        decimals: 12,
        supply_max_atomic: (1 << 63) - 1,
        expected_income_max_atomic: 1 << 46,
        payees_max: 15,
        open_payouts_max: 1,
        network_blocks_kept: 720,
    }
}

/// Returns [`sample_settings`] adjusted to the limits of [`sample_coin`].
pub fn sample_coin_settings() -> Settings {
    Settings { payout_payees_max: 15, ..sample_settings() }
}

/// Adds a coin with its initial settings.
pub fn add_coin(coin: CoinDefinition, settings: Settings) -> Body {
    Body::AddCoin(AddCoin {
        coin: Some(coin),
        settings: Some(Box::new(settings)),
        reason: "test".into(),
    })
}

/// Closes or reopens the coin for which it is proposed.
pub fn close_coin(is_closed: bool) -> Body {
    Body::CloseCoin(raftpool_proto::command::CloseCoin { is_closed, reason: "the fork".into() })
}
