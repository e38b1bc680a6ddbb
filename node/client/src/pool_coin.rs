//! The coin that a command applies to, with its API paths, amount formatting and terminology.

use anyhow::Context;
use raftpool_api::coins::types::CoinSummary;
use raftpool_api::dto::Decimal;
use raftpool_api::ledger::export::ExportCoin;
use raftpool_api::paths;
use raftpool_health::qualify_commands;
use raftpool_ledger::coin::{Coin, Currency};

/// A coin as described by a node or an export. This binary need not support it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PoolCoin {
    pub name: String,
    pub currency: Currency,
    pub is_default: bool,
    /// Whether the pool is known to have other coins.
    pub is_one_of_several: bool,
}

impl PoolCoin {
    /// Converts a pool's coin summaries. Fails if a symbol or number of decimals is invalid.
    pub fn list(summaries: &[CoinSummary]) -> anyhow::Result<Vec<Self>> {
        let coin = |summary: &CoinSummary| -> anyhow::Result<Self> {
            Ok(Self {
                name: summary.name.clone(),
                currency: currency(&summary.symbol, summary.decimals)?,
                is_default: summary.is_default,
                is_one_of_several: summaries.len() > 1,
            })
        };
        summaries.iter().map(coin).collect()
    }

    /// Returns the coin named in the first line of an export. Fails if its symbol or number of
    /// decimals is invalid.
    pub fn of_export(coin: Option<&ExportCoin>) -> anyhow::Result<Self> {
        let Some(coin) = coin else {
            return Ok(Self::default());
        };
        Ok(Self {
            name: coin.name.clone(),
            currency: currency(&coin.symbol, coin.decimals)?,
            is_default: false,
            is_one_of_several: true,
        })
    }

    /// Formats atomic units with all decimals and the symbol: "1.50000000 XEL".
    pub fn amount(&self, atomic: impl Into<Decimal>) -> String {
        let Decimal(atomic) = atomic.into();
        let number = self.currency.amount(atomic).fixed();
        format!("{number} {}", self.currency.symbol())
    }

    /// Like [`Self::amount`], for a field that the public API may withhold.
    pub fn optional_amount(&self, atomic: Option<Decimal>) -> String {
        atomic.map_or_else(|| "a hidden amount".to_owned(), |atomic| self.amount(atomic))
    }

    /// Formats an amount that may be negative.
    pub fn signed_amount(&self, atomic: i128) -> String {
        let sign = if atomic < 0 { "-" } else { "" };
        format!("{sign}{}", self.amount(atomic.unsigned_abs()))
    }

    /// Returns the placeholder for an unknown amount.
    pub fn unknown_amount(&self) -> String {
        format!("? {}", self.currency.symbol())
    }

    /// Returns an endpoint's path for this coin. The default coin needs no prefix.
    pub fn path(&self, path: &str) -> String {
        if self.is_default { path.to_owned() } else { paths::for_coin(path, &self.name) }
    }

    /// Returns the full name of a configuration key for this coin.
    pub fn key(&self, key: &str) -> String {
        if self.is_default { key.to_owned() } else { format!("coins.{}.{key}", self.name) }
    }

    /// Formats a suggested command for this coin, in backticks.
    pub fn command(&self, arguments: &str) -> String {
        if self.is_one_of_several {
            format!("`raftpool {arguments} --coin {}`", self.name)
        } else {
            format!("`raftpool {arguments}`")
        }
    }

    /// Adds `--coin` to the commands suggested in a node's message about this coin.
    pub fn qualify_commands(&self, message: &str) -> String {
        if self.is_one_of_several {
            qualify_commands(message, &self.name)
        } else {
            message.to_owned()
        }
    }

    /// Returns the maximum number of payees per payout, given the pool's setting.
    pub fn payees_max(&self, setting: u32) -> u32 {
        let kind = raftpool_server::coins::find(&self.name);
        kind.map_or(setting, |kind| setting.min(kind.payout_payees_max()))
    }

    /// Formats the commands that approve or reject a payout, with its ID if several payouts are
    /// open.
    pub fn approve_or_reject(&self, payout_id: u64, open_payouts: usize) -> String {
        let [approve, reject] = ["approve", "reject"].map(|verb| {
            if open_payouts > 1 {
                self.command(&format!("payout {verb} {payout_id}"))
            } else {
                self.command(&format!("payout {verb}"))
            }
        });
        format!("{approve} or {reject}")
    }

    /// Returns whether the API's nonces and topoheights are meaningful for this coin.
    pub fn shows_nonces(&self) -> bool {
        self.is_xelis()
    }

    pub fn is_xelis(&self) -> bool {
        self.name == Coin::default().name
    }

    /// Returns the first line of a text report, which is empty unless the pool has several coins.
    pub fn heading(&self) -> String {
        if self.is_one_of_several { format!("coin: {}\n", self.name) } else { String::new() }
    }

    /// Returns this coin's term for a block's position in the chain.
    pub fn height_name(&self) -> &'static str {
        if self.shows_nonces() { "topoheight" } else { "height" }
    }

    /// Returns a non-default coin with 12 decimals, for tests.
    pub fn sample() -> Self {
        Self {
            name: "monero".into(),
            currency: currency("XMR", 12).expect("a valid currency"),
            is_default: false,
            is_one_of_several: true,
        }
    }
}

/// XELIS as the only coin.
impl Default for PoolCoin {
    fn default() -> Self {
        Self::from(&Coin::default())
    }
}

impl From<&Coin> for PoolCoin {
    fn from(coin: &Coin) -> Self {
        Self {
            name: coin.name.clone(),
            currency: coin.params.currency,
            is_default: coin.params.id.is_default(),
            is_one_of_several: false,
        }
    }
}

fn currency(symbol: &str, decimals: u32) -> anyhow::Result<Currency> {
    Currency::new(symbol, decimals)
        .with_context(|| format!("invalid currency: symbol {symbol:?} with {decimals} decimals"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_has_all_decimals_of_its_coin() {
        let (default, other) = (PoolCoin::default(), PoolCoin::sample());
        assert_eq!(default.amount(150_000_001_u64), "1.50000001 XEL");
        assert_eq!(other.amount(150_000_001_u64), "0.000150000001 XMR");
        assert_eq!(other.signed_amount(-1), "-0.000000000001 XMR");
        assert_eq!(default.amount(u128::MAX).len(), 44);
    }

    #[test]
    fn suggested_commands_name_the_coin_only_in_a_pool_with_several() {
        let message =
            "run `raftpool payout reconcile`, `raftpool cluster finalize` or `raftpool pool";
        assert_eq!(PoolCoin::default().qualify_commands(message), message);
        let expected = message.replace("reconcile", "reconcile --coin monero");
        for message in [message, &expected] {
            assert_eq!(PoolCoin::sample().qualify_commands(message), expected);
        }
    }

    #[test]
    fn only_the_default_coin_keeps_the_released_paths_keys_and_commands() {
        let (default, other) = (PoolCoin::default(), PoolCoin::sample());
        assert_eq!(default.path("/admin/v1/status"), "/admin/v1/status");
        assert_eq!(other.path("/admin/v1/status"), "/admin/v1/coins/monero/status");
        assert_eq!(default.key("pool.address"), "pool.address");
        assert_eq!(other.key("pool.address"), "coins.monero.pool.address");
        assert_eq!(default.command("pool show"), "`raftpool pool show`");
        assert_eq!(other.command("pool show"), "`raftpool pool show --coin monero`");
    }
}
