//! Value types of settings, and their input types in the panel.

use serde::{Deserialize, Deserializer, Serialize, de};
use utoipa::ToSchema;

use crate::foundation::choice::Choice;
use crate::foundation::dto::open_enum::ApiEnum;

/// A field of the settings form in the admin panel.
#[derive(Debug, Serialize, ToSchema)]
pub struct SettingField {
    pub(super) group: &'static str,
    pub(super) key: &'static str,
    pub(super) input: Input,
    pub(super) label: String,
    pub(super) hint: &'static str,
}

/// Input type of a setting. Choices are pairs of a value and its label.
#[derive(Debug, Serialize, ToSchema)]
#[serde(tag = "kind", content = "of", rename_all = "snake_case")]
pub(super) enum Input {
    /// A number that is entered with this many decimal places and stored as a scaled integer.
    Number(u8),
    Amount,
    AmountOrNone,
    /// An amount of the gateways' currency, stored in its smallest unit.
    Money,
    Switch(&'static [(&'static str, &'static str)]),
    OneOf(&'static [(&'static str, &'static str)]),
    SomeOf(&'static [(&'static str, &'static str)]),
    Incentives,
    Recipients,
    Text,
    Fixed,
}

/// Deserializes choices from a list or a comma-separated string.
pub(super) fn several<'de, D: Deserializer<'de>, T: ApiEnum>(
    value: D,
) -> Result<Vec<Choice<T>>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a list of strings")]
    enum Repr {
        Text(String),
        List(Vec<String>),
    }
    let choices: Result<_, _> = match Repr::deserialize(value)? {
        Repr::Text(text) => text.split(',').map(Choice::parse).collect(),
        Repr::List(list) => list.iter().map(|text| Choice::parse(text)).collect(),
    };
    choices.map_err(de::Error::custom)
}
