//! Converts `[settings]` to ledger settings. They affect funds, so they are proposed as a command.

use raftpool_api::input::trimmed;
use raftpool_api::settings::types::incentives::canonicalize_addresses;
use raftpool_api::settings::types::{AdminSettings, SettingsSection, keep_omitted};
use raftpool_ledger::command::Settings;
use raftpool_ledger::settings::check_settings;
use serde::Deserialize;
use serde_json::{Value, json};
use toml::de::DeTable;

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
        let mut settings = self.sections.settings.clone().held(pool.network, pool.address);
        let canonical = |input: &str| addresses.canonical_input(trimmed(input));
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

    /// Returns `current` with the values that the file and the environment set (guarantee P20). The
    /// ledger checks whether they fit the others.
    ///
    /// # Errors
    /// Fails like [`Self::ledger_settings`].
    pub fn settings_replacing(&self, current: &AdminSettings) -> Result<Settings, ConfigError> {
        let own = self.ledger_settings()?;
        let mut section = json!(self.sections.settings);
        self.retain_written(&mut section, "");
        let mut kept = current.to_table();
        // A newer node may have keys that this version cannot parse.
        let known = json!(SettingsSection::default());
        kept.as_object_mut()
            .into_iter()
            .for_each(|it| it.retain(|key, _| known.get(key).is_some()));
        keep_omitted(&mut section, &kept);
        let section = SettingsSection::deserialize(section);
        let section =
            section.map_err(|it| ConfigError::value(&self.key("settings"), it.to_string()))?;
        let mut settings = section.held(own.network, own.pool_address);
        // The recipients' shares add up to 100%, so they change together. Each rebate stands alone.
        if self.is_written("fee_recipients_bps") {
            settings.fee_recipients_bps = own.fee_recipients_bps;
        }
        for (address, rebate_bps) in own.incentives.unwrap_or_default().address_rebates_bps {
            let incentives = settings.incentives.get_or_insert_default();
            incentives.address_rebates_bps.insert(address, rebate_bps);
        }
        Ok(settings)
    }

    /// Returns the full keys of the settings that the file sets to another value than `stored`.
    ///
    /// # Errors
    /// Fails like [`Self::ledger_settings`].
    pub fn unapplied_settings(&self, stored: &Settings) -> Result<Vec<String>, ConfigError> {
        let stored = AdminSettings::from(stored.clone());
        let own = AdminSettings::from(self.settings_replacing(&stored)?);
        let keys = self.written_settings.iter();
        let different = keys.filter(|key| own.0.get(*key) != stored.0.get(*key));
        Ok(different.map(|key| self.key(&format!("settings.{key}"))).collect())
    }

    fn is_written(&self, key: &str) -> bool {
        self.written_settings.iter().any(|written| written == key)
    }

    /// Removes the defaults from a table, and the tables of addresses, which are not canonical yet.
    fn retain_written(&self, table: &mut Value, prefix: &str) {
        let Value::Object(table) = table else {
            return;
        };
        table.retain(|name, value| {
            let key = format!("{prefix}{name}");
            self.retain_written(value, &format!("{key}."));
            self.is_written(&key) && !(value.is_object() && name.ends_with("_bps"))
        });
    }
}

/// Returns the full keys in every `[settings]` table and in the tables within it. Call it before a
/// coin's defaults are added.
pub(super) fn written_keys(document: &DeTable<'_>) -> Vec<String> {
    fn table<'a, 't>(parent: &'a DeTable<'t>, name: &str) -> Option<&'a DeTable<'t>> {
        parent.get(name)?.get_ref().as_table()
    }
    let coins = table(document, "coins").into_iter().flat_map(DeTable::iter);
    let coins = coins.filter_map(|(name, sections)| {
        Some((format!("coins.{}.", name.get_ref()), sections.get_ref().as_table()?))
    });
    let mut keys = Vec::new();
    for (prefix, sections) in coins.chain([(String::new(), document)]) {
        if let Some(settings) = table(sections, "settings") {
            add_keys(&mut keys, settings, &format!("{prefix}settings"));
        }
    }
    keys
}

fn add_keys(keys: &mut Vec<String>, table: &DeTable<'_>, path: &str) {
    for (name, value) in table {
        let key = format!("{path}.{}", name.get_ref());
        if let Some(inner) = value.get_ref().as_table() {
            add_keys(keys, inner, &key);
        }
        keys.push(key);
    }
}

#[cfg(test)]
mod tests;
