//! Value types of settings, and their input types in the panel.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use utoipa::ToSchema;

use crate::foundation::dto::open_enum::ApiEnum;
use crate::foundation::input::{shorten, trimmed};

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

/// An enum value that is written as its name. Parsing ignores case.
#[derive(Debug, Clone, Copy, Default)]
pub struct Choice<T>(pub T);

impl<T: ApiEnum> Choice<T> {
    /// Parses a value by name.
    ///
    /// # Errors
    ///
    /// Returns a message that lists the valid names.
    pub fn parse(text: &str) -> Result<Self, String> {
        let parse =
            T::all().find(|variant| variant.wire_name().eq_ignore_ascii_case(trimmed(text)));
        parse.map(Self).ok_or_else(|| {
            let mut known: Vec<_> = T::all().map(T::wire_name).collect();
            let last = known.pop().unwrap_or_default();
            let (text, known) = (shorten(text), known.join(", "));
            format!("invalid value \"{text}\": expected {known} or {last}")
        })
    }
}

impl<T: TryFrom<i32> + Default> From<i32> for Choice<T> {
    fn from(stored: i32) -> Self {
        Self(T::try_from(stored).unwrap_or_default())
    }
}

impl<T: Into<i32>> From<Choice<T>> for i32 {
    fn from(choice: Choice<T>) -> Self {
        choice.0.into()
    }
}

impl<T: ApiEnum> Serialize for Choice<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.0.wire_name())
    }
}

impl<'de, T: ApiEnum> Deserialize<'de> for Choice<T> {
    fn deserialize<D: Deserializer<'de>>(value: D) -> Result<Self, D::Error> {
        Self::parse(&String::deserialize(value)?).map_err(de::Error::custom)
    }
}

impl<T: ApiEnum> JsonSchema for Choice<T> {
    fn schema_name() -> Cow<'static, str> {
        T::NAME.into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"enum": Vec::from_iter(T::all().map(T::wire_name))})
    }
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
