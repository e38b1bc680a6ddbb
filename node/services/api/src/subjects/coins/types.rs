//! The coins of the pool.

use raftpool_ledger::coin::Coin;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The coins that the responding node serves.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CoinList {
    /// The coins in the order in which they were added, beginning with the default coin.
    pub coins: Vec<CoinSummary>,
}

/// A coin of the pool.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CoinSummary {
    /// Name of the coin in paths.
    pub name: String,
    /// Name of the coin for display.
    pub display_name: String,
    /// Ticker symbol.
    pub symbol: String,
    /// Number of decimal places: one coin is 10 to this power atomic units.
    pub decimals: u32,
    /// Whether paths without a coin refer to this coin.
    pub is_default: bool,
}

impl From<Coin> for CoinSummary {
    fn from(coin: Coin) -> Self {
        let currency = coin.params.currency;
        Self {
            name: coin.name,
            display_name: coin.display_name,
            symbol: currency.symbol().to_owned(),
            decimals: currency.decimals(),
            is_default: coin.params.id.is_default(),
        }
    }
}

impl From<Vec<Coin>> for CoinList {
    fn from(coins: Vec<Coin>) -> Self {
        Self { coins: coins.into_iter().map(CoinSummary::from).collect() }
    }
}
