//! Resolves the `--coin` option to one of a pool's coins.

use anyhow::{Context, bail};
use raftpool_api::input::trimmed;

use crate::UsageError;
use crate::pool_coin::PoolCoin;

/// The environment variable equivalent of `--coin`.
const VARIABLE: &str = "RAFTPOOL_COIN";

/// The name or symbol that the operator gave, if any.
#[derive(Debug, Clone, Default)]
pub struct CoinOption(Option<String>);

/// The risk of running a command on the wrong coin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Low risk, so the default coin is used if none is given.
    Ordinary,
    /// The command moves funds or changes payouts or settings, so a pool with several coins
    /// requires an explicit choice.
    Financial,
}

impl Access {
    /// Returns the access level for a financial command that can also run as a preview.
    pub fn financial_if(applies: bool) -> Self {
        if applies { Self::Financial } else { Self::Ordinary }
    }
}

impl CoinOption {
    /// Uses the option's value, falling back to the environment variable if it is not empty.
    pub fn or_environment(flag: Option<&str>) -> Self {
        let variable = std::env::var_os(VARIABLE).unwrap_or_default();
        Self::new(flag, &variable.to_string_lossy())
    }

    fn new(flag: Option<&str>, variable: &str) -> Self {
        let variable = Some(trimmed(variable)).filter(|value| !value.is_empty());
        Self(flag.map(trimmed).or(variable).map(str::to_owned))
    }

    /// Returns whether this selects the default coin in every pool.
    pub fn is_default(&self, access: Access) -> bool {
        self.0.is_none() && access == Access::Ordinary
    }

    /// Returns the selected coin. Fails if the pool has no such coin, or if the command requires a
    /// coin and none was given.
    pub fn select(&self, coins: &[PoolCoin], access: Access) -> anyhow::Result<PoolCoin> {
        let names: Vec<&str> = coins.iter().map(|coin| coin.name.as_str()).collect();
        let names = names.join(", ");
        let Some(input) = self.0.as_deref() else {
            if access == Access::Financial && coins.len() > 1 {
                bail!(UsageError(format!(
                    "this command requires --coin because the pool has several coins: {names}"
                )));
            }
            let default = coins.iter().find(|coin| coin.is_default);
            return Ok(default.cloned().unwrap_or_default());
        };
        let has_name = |coin: &&PoolCoin| coin.name.eq_ignore_ascii_case(input);
        let has_symbol = |coin: &&PoolCoin| coin.currency.symbol().eq_ignore_ascii_case(input);
        let found = coins.iter().find(has_name);
        let found = found.or_else(|| coins.iter().find(has_symbol));
        found.cloned().with_context(|| {
            let input = input.escape_debug();
            UsageError(format!(
                "unknown coin `{input}` in --coin or {VARIABLE}: the pool has {names}"
            ))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn select(option: &CoinOption, count: usize, access: Access) -> Result<String, String> {
        let coins = [PoolCoin::default(), PoolCoin::sample()];
        let selected = option.select(&coins[..count], access);
        selected.map(|coin| coin.name).map_err(|error| error.to_string())
    }

    #[test]
    fn coin_is_selected_by_name_or_symbol_ignoring_case() {
        for (flag, variable, name) in [
            (Some("Monero"), "", "monero"),
            (Some(" xmr "), "", "monero"),
            (Some("XEL"), "monero", "xelis"),
            (None, "XMR", "monero"),
        ] {
            let option = CoinOption::new(flag, variable);
            assert_eq!(select(&option, 2, Access::Financial).as_deref(), Ok(name));
        }
    }

    #[test]
    fn financial_command_has_no_default_with_several_coins() {
        let none = CoinOption::new(None, " ");
        assert_eq!(select(&none, 2, Access::Ordinary).as_deref(), Ok("xelis"));
        assert_eq!(select(&none, 1, Access::Financial).as_deref(), Ok("xelis"));
        let error = select(&none, 2, Access::Financial).unwrap_err();
        assert!(error.ends_with("several coins: xelis, monero"), "{error}");
    }

    #[test]
    fn unknown_coin_never_falls_back_to_default() {
        let option = CoinOption::new(Some("monero"), "");
        assert!(!option.is_default(Access::Ordinary));
        let error = select(&option, 1, Access::Ordinary).unwrap_err();
        assert!(error.ends_with("the pool has xelis"), "{error}");
    }
}
