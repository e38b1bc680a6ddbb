//! Converts `[settings]` to ledger settings. They affect funds, so they are proposed as a command.

use raftpool_api::dto::settings::Choice;
use raftpool_api::dto::settings::incentives::canonicalize_addresses;
use raftpool_api::input::trimmed;
use raftpool_ledger::command::{Scheme, Settings};
use raftpool_ledger::settings::check_settings;

use super::sections::RawConfig;
use super::{CoinConfig, ConfigError};

impl RawConfig {
    /// Returns the default coin's ledger settings. See [`CoinConfig::ledger_settings`].
    pub fn ledger_settings(&self) -> Result<Settings, ConfigError> {
        self.default_coin().ledger_settings()
    }
}

impl CoinConfig {
    /// Converts the coin's `[settings]` to ledger settings.
    ///
    /// # Errors
    /// Fails if an address does not belong to the network, or if the ledger would reject the
    /// settings.
    pub fn ledger_settings(&self) -> Result<Settings, ConfigError> {
        let (pool, params) = (self.sections.pool.clone(), &self.kind.coin().params);
        let invalid = |problem: String| ConfigError::value(&self.key("settings"), problem);
        let addresses = self.kind.addresses(&pool.network).map_err(invalid)?;
        let section = self.sections.settings.clone();
        let mut settings = section.held(pool.network, pool.address);
        let canonical = |input: &str| addresses.canonical(trimmed(input));
        canonicalize_addresses(&mut settings, canonical)
            .map_err(|error| invalid(error.to_string()))?;
        for recipient in settings.fee_recipients_bps.keys() {
            let checked = addresses.check_payee(recipient, &settings.pool_address);
            checked
                .map_err(|error| invalid(format!("fee_recipients_bps: {recipient}: {error}")))?;
        }
        let has_pool_wide = settings.registration != 0 || settings.operator_second_factor != 0;
        if has_pool_wide && !params.id.is_default() {
            return Err(invalid(
                "`registration` and `operator_second_factor` apply to the whole pool; set them in \
                 [settings]"
                    .into(),
            ));
        }
        check_settings(&settings, params).map_err(|rejection| invalid(rejection.to_string()))?;
        Ok(settings)
    }
}

pub(super) fn scheme(key: &'static str, name: &str) -> Result<Scheme, ConfigError> {
    let Choice(scheme) = Choice::parse(name).map_err(|problem| ConfigError::value(key, problem))?;
    Ok(scheme)
}
