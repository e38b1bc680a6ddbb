//! The section that is proposed as a command: what changes money.

use raftpool_api::dto::settings::Choice;
use raftpool_ledger::command::{Scheme, Settings};
use raftpool_ledger::settings::check_settings;

use super::ConfigError;
use super::sections::RawConfig;

impl RawConfig {
    /// The settings as the ledger knows them.
    ///
    /// # Errors
    /// When the ledger refuses them.
    pub fn ledger_settings(&self) -> Result<Settings, ConfigError> {
        let (network, address) = (self.pool.network, self.pool.address.clone());
        let settings = self.settings.clone().held(network.to_string(), address);
        check_settings(&settings).map_err(|rejection| wrong("settings", rejection))?;
        Ok(settings)
    }
}

pub(super) fn scheme(key: &'static str, name: &str) -> Result<Scheme, ConfigError> {
    let Choice(scheme) = Choice::named(name).map_err(|problem| wrong(key, problem))?;
    Ok(scheme)
}

fn wrong(key: &'static str, problem: impl ToString) -> ConfigError {
    let problem = problem.to_string();
    ConfigError::Value { key, problem }
}
