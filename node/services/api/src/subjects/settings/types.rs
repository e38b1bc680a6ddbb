//! Wire format of the pool settings between a node and its operators.
//!
//! Settings are a key-value map, so that a client can pass through keys that only a newer version
//! knows. `table` defines the keys.

mod gateway;
pub mod incentives;
mod labelled;
mod table;
mod values;

use std::collections::BTreeMap;

use raftpool_ledger::command::{Scheme, Settings};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::foundation::Problem;
use crate::foundation::dto::Decimal;
use crate::foundation::input::shorten;
use table::KEYS;

pub use crate::foundation::choice::Choice;
pub(crate) use labelled::labelled_values;
pub use table::SettingsSection;
pub(crate) use table::fields;
pub use values::SettingField;

/// A setting that is unknown or invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {problem}")]
pub struct SettingsError {
    key: String,
    problem: String,
}

impl From<SettingsError> for Problem {
    fn from(error: SettingsError) -> Self {
        Self::field(&error.key, error.problem)
    }
}

/// The keys and values of the `[settings]` configuration section, plus `network` and
/// `pool_address`. Amounts and hashrates are decimal strings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdminSettings(pub BTreeMap<String, Value>);

impl AdminSettings {
    /// Returns every setting, with its value in the format of the configuration file.
    pub fn entries(&self) -> Vec<(&str, Value)> {
        let mut entries: Vec<_> = self
            .0
            .iter()
            .map(|(key, value)| {
                (key.as_str(), parse_amounts(key, value).unwrap_or_else(|_| value.clone()))
            })
            .collect();
        entries.sort_by_key(|(key, _)| KEYS.iter().take_while(|known| *known != key).count());
        entries
    }

    /// Returns the settings that this version can parse, with defaults for the rest.
    pub fn known(&self) -> SettingsSection {
        let entries = self.0.iter();
        let known =
            entries.filter_map(|(key, value)| Some((key, validate_value(key, value).ok()?)));
        serde_json::from_value(known.collect()).unwrap_or_default()
    }

    /// Replaces one setting with a value in the format of the configuration file, normalized as the
    /// ledger stores it. Keys of newer versions are kept.
    ///
    /// # Errors
    ///
    /// Fails if this version has no such key, or if the value has the wrong type.
    pub fn with(mut self, key: &str, value: Value) -> Result<Self, SettingsError> {
        let section = SettingsSection::deserialize(json!({key: value}));
        let section = section.map_err(|error| invalid_setting(key, error))?;
        let mut normalized = Self::from(section.held(String::new(), String::new()));
        self.0.extend(normalized.0.remove_entry(key));
        Ok(self)
    }

    /// Fills in every omitted key from `current`, also within tables.
    pub fn completed_from(self, current: &Self) -> Self {
        let mut all = json!(self);
        keep_omitted(&mut all, &current.without_unset_terms(json!(current)));
        serde_json::from_value(all).expect("it is still an object")
    }

    /// Returns the settings as a table in the format of the configuration file, to which changes
    /// are applied.
    pub fn to_table(&self) -> Value {
        self.without_unset_terms(self.entries().into_iter().collect())
    }

    /// The minimum of a pool's first terms stays open, because a lower `first_max_minor` lowers it.
    fn without_unset_terms(&self, mut all: Value) -> Value {
        if let Some(Value::Object(terms)) = all.get_mut("gateway")
            && self.known().gateway.is_unset()
        {
            terms.remove("min_minor");
        }
        all
    }
}

impl From<Settings> for AdminSettings {
    fn from(stored: Settings) -> Self {
        let mut all = json!(SettingsSection::from(stored.clone()));
        for (_, amount) in amounts("", &mut all) {
            *amount = amount.to_string().into();
        }
        all["network"] = stored.network.into();
        all["pool_address"] = stored.pool_address.into();
        serde_json::from_value(all).expect("a section is an object")
    }
}

impl TryFrom<AdminSettings> for Settings {
    type Error = SettingsError;

    /// Fails only if the settings cannot be represented in the ledger's type. The ledger validates
    /// the rest.
    fn try_from(mut submitted: AdminSettings) -> Result<Self, SettingsError> {
        let [network, pool_address] = ["network", "pool_address"].map(|key| {
            let value = submitted.0.remove(key).unwrap_or_default();
            String::deserialize(value).map_err(|error| invalid_setting(key, error))
        });
        for (key, value) in &submitted.0 {
            validate_value(key, value)?;
        }
        Ok(submitted.known().held(network?, pool_address?))
    }
}

/// Copies the keys that the table `new` omits from `current`, at every depth. A list, and a table
/// of addresses and their shares, are single values.
pub fn keep_omitted(new: &mut Value, current: &Value) {
    let (Value::Object(new), Value::Object(current)) = (new, current) else {
        return;
    };
    for (key, kept) in current {
        let value = new.entry(key).or_insert_with(|| kept.clone());
        if !key.ends_with("_bps") {
            keep_omitted(value, kept);
        }
    }
}

/// Parses a scheme name, ignoring case.
pub(crate) fn scheme(key: &str, name: &str) -> Result<Scheme, SettingsError> {
    let scheme = Choice::parse(name).map_err(|problem| invalid_setting(key, problem));
    Ok(scheme?.0)
}

/// Checks that a value deserializes into the section. Keys are checked one at a time, so that an
/// error names its key.
fn validate_value(key: &str, submitted: &Value) -> Result<Value, SettingsError> {
    let value = parse_amounts(key, submitted)?;
    SettingsSection::deserialize(json!({key: value}))
        .map_err(|error| invalid_setting(key, error))?;
    Ok(value)
}

/// Converts the amounts in a value from decimal strings to numbers.
fn parse_amounts(key: &str, submitted: &Value) -> Result<Value, SettingsError> {
    let mut value = submitted.clone();
    for (key, text) in amounts(key, &mut value) {
        let Decimal(amount) =
            Decimal::deserialize(&*text).map_err(|error| invalid_setting(key, error))?;
        let too_large = |_| invalid_setting(key, format!("{amount} is too large"));
        *text = u64::try_from(amount).map_err(too_large)?.into();
    }
    Ok(value)
}

/// Returns the numbers within a value that are sent as strings, with their keys.
fn amounts<'a>(key: &'a str, value: &'a mut Value) -> Vec<(&'a str, &'a mut Value)> {
    match value {
        Value::Object(table) => {
            table.iter_mut().flat_map(|(key, value)| amounts(key, value)).collect()
        }
        Value::Array(rows) => rows.iter_mut().flat_map(|row| amounts(key, row)).collect(),
        Value::Null => Vec::new(),
        _ if key.ends_with("_atomic") || key == "hashrate_min" => vec![(key, value)],
        _ => Vec::new(),
    }
}

fn invalid_setting(key: &str, problem: impl ToString) -> SettingsError {
    let (key, problem) = (shorten(key), problem.to_string());
    SettingsError { key, problem }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::testing::sample_settings;

    use super::*;

    #[test]
    fn unknown_keys_round_trip_but_cannot_be_applied() {
        let own = AdminSettings::from(sample_settings());
        let mut newer = own.clone();
        newer.0.insert("moon_fee_bps".into(), json!(7));
        assert!(newer.entries().contains(&("moon_fee_bps", json!(7))));
        assert_eq!(newer.known().solo_fee_bps, 50);
        assert_eq!(own.completed_from(&newer), newer);
        assert_eq!(Settings::try_from(newer).unwrap_err().key, "moon_fee_bps");
    }
}
