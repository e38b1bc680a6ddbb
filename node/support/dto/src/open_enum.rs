//! String enums in API responses.
//!
//! A client may be older than the node, so unknown values are preserved instead of failing
//! deserialization.

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ObjectBuilder, Schema, SchemaType, Type};
use utoipa::{PartialSchema, ToSchema};

/// An enum that the API represents as a string.
pub trait ApiEnum: Copy + PartialEq + 'static {
    /// Schema name in the OpenAPI document.
    const NAME: &'static str;
    /// Schema description in the OpenAPI document.
    const DESCRIPTION: &'static str;

    /// Returns all variants, in the order in which the OpenAPI document lists them.
    fn all() -> impl Iterator<Item = Self>;

    /// Returns the variant's string representation.
    fn wire_name(self) -> &'static str;
}

/// A variant of `T`, or a value that only a newer version knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OpenEnum<T> {
    Known(T),
    Unknown(Box<str>),
}

impl<T: ApiEnum> OpenEnum<T> {
    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(known) => known.wire_name(),
            Self::Unknown(wire_name) => wire_name,
        }
    }
}

impl<T: ApiEnum> From<T> for OpenEnum<T> {
    fn from(known: T) -> Self {
        Self::Known(known)
    }
}

impl<T: ApiEnum> From<&str> for OpenEnum<T> {
    fn from(wire_name: &str) -> Self {
        let known = T::all().find(|known| known.wire_name() == wire_name);
        known.map_or_else(|| Self::Unknown(wire_name.into()), Self::Known)
    }
}

impl<T: ApiEnum> From<String> for OpenEnum<T> {
    fn from(wire_name: String) -> Self {
        Self::from(wire_name.as_str())
    }
}

impl<T: ApiEnum> PartialEq<T> for OpenEnum<T> {
    fn eq(&self, other: &T) -> bool {
        matches!(self, Self::Known(known) if known == other)
    }
}

impl<T: ApiEnum> fmt::Display for OpenEnum<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.as_str())
    }
}

impl<T: ApiEnum> Serialize for OpenEnum<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de, T: ApiEnum> Deserialize<'de> for OpenEnum<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self::from)
    }
}

impl<T: ApiEnum> PartialSchema for OpenEnum<T> {
    fn schema() -> RefOr<Schema> {
        one_of(T::DESCRIPTION, T::all().map(T::wire_name))
    }
}

impl<T: ApiEnum> ToSchema for OpenEnum<T> {
    fn name() -> Cow<'static, str> {
        T::NAME.into()
    }
}

/// Returns the schema of a string that has one of the given values.
pub fn one_of(description: &str, names: impl IntoIterator<Item = &'static str>) -> RefOr<Schema> {
    let text = ObjectBuilder::new()
        .schema_type(SchemaType::new(Type::String))
        .description(Some(description.trim()))
        .enum_values(Some(names));
    RefOr::T(Schema::Object(text.build()))
}

#[cfg(test)]
mod tests {
    use super::super::enums::BlockState;
    use super::*;

    #[test]
    fn unknown_variant_round_trips() {
        for text in ["\"settled\"", "\"frozen\""] {
            let wire_name: OpenEnum<BlockState> = serde_json::from_str(text).unwrap();
            assert_eq!(serde_json::to_string(&wire_name).unwrap(), text);
            assert_eq!(wire_name == BlockState::Settled, text == "\"settled\"");
        }
    }
}
