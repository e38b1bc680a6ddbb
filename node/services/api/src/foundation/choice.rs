//! Enumerated values in requests and settings.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::dto::open_enum::{ApiEnum, OpenEnum};
use super::input::{shorten, trimmed};
use super::problem::Problem;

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

/// Parses the value of the request field `field` as a known variant, ignoring case.
pub(crate) fn known_variant<T: ApiEnum>(value: &OpenEnum<T>, field: &str) -> Result<T, Problem> {
    Choice::<T>::parse(value.as_str())
        .map(|choice| choice.0)
        .map_err(|reason| Problem::field(field, reason))
}
