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

use super::settings::Choice;
use crate::problem::Problem;

/// An enum that the API represents as a string.
pub trait Words: Copy + PartialEq + 'static {
    /// Schema name in the OpenAPI document.
    const NAME: &'static str;
    /// Schema description in the OpenAPI document.
    const ABOUT: &'static str;

    /// Returns all variants, in the order in which the OpenAPI document lists them.
    fn all() -> impl Iterator<Item = Self>;

    /// Returns the variant's string representation.
    fn word(self) -> &'static str;
}

/// A variant of `T`, or a value that only a newer version knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Word<T> {
    Known(T),
    Unknown(Box<str>),
}

impl<T: Words> Word<T> {
    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(known) => known.word(),
            Self::Unknown(word) => word,
        }
    }

    /// Parses the value of the request field `field` as a known variant, ignoring case.
    pub(crate) fn known(&self, field: &str) -> Result<T, Problem> {
        let named = Choice::<T>::named(self.as_str()).map(|choice| choice.0);
        named.map_err(|why| Problem::field(field, why))
    }
}

impl<T: Words> From<T> for Word<T> {
    fn from(known: T) -> Self {
        Self::Known(known)
    }
}

impl<T: Words> From<&str> for Word<T> {
    fn from(word: &str) -> Self {
        let known = T::all().find(|known| known.word() == word);
        known.map_or_else(|| Self::Unknown(word.into()), Self::Known)
    }
}

impl<T: Words> From<String> for Word<T> {
    fn from(word: String) -> Self {
        Self::from(word.as_str())
    }
}

impl<T: Words> PartialEq<T> for Word<T> {
    fn eq(&self, other: &T) -> bool {
        matches!(self, Self::Known(known) if known == other)
    }
}

impl<T: Words> fmt::Display for Word<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.as_str())
    }
}

impl<T: Words> Serialize for Word<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de, T: Words> Deserialize<'de> for Word<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self::from)
    }
}

impl<T: Words> PartialSchema for Word<T> {
    fn schema() -> RefOr<Schema> {
        one_of(T::ABOUT, T::all().map(T::word))
    }
}

impl<T: Words> ToSchema for Word<T> {
    fn name() -> Cow<'static, str> {
        T::NAME.into()
    }
}

/// Returns the schema of a string that has one of the given values.
pub(crate) fn one_of(about: &str, words: impl IntoIterator<Item = &'static str>) -> RefOr<Schema> {
    let text = ObjectBuilder::new()
        .schema_type(SchemaType::new(Type::String))
        .description(Some(about.trim()))
        .enum_values(Some(words));
    RefOr::T(Schema::Object(text.build()))
}

#[cfg(test)]
mod tests {
    use super::super::names::BlockState;
    use super::*;

    #[test]
    fn a_word_of_a_newer_program_is_kept_as_it_is() {
        for text in ["\"settled\"", "\"frozen\""] {
            let word: Word<BlockState> = serde_json::from_str(text).unwrap();
            assert_eq!(serde_json::to_string(&word).unwrap(), text);
            assert_eq!(word == BlockState::Settled, text == "\"settled\"");
        }
    }
}
