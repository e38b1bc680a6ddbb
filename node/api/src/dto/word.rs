//! Words of closed sets, as answers have them.
//!
//! A set is closed for the program that writes the answer. Whoever reads it may be older, so that a
//! word it does not know is kept as it is and fails nothing.

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ObjectBuilder, Schema, SchemaType, Type};
use utoipa::{PartialSchema, ToSchema};

use super::settings::Choice;
use crate::problem::Problem;

/// A closed set, each of which has a word in answers.
pub trait Words: Copy + PartialEq + 'static {
    /// Name of the set in the document of the API.
    const NAME: &'static str;
    /// What the document says of it.
    const ABOUT: &'static str;

    /// All of them, in the order of the document.
    fn all() -> impl Iterator<Item = Self>;

    /// Its word.
    fn word(self) -> &'static str;
}

/// One of a set, or a word that only a newer program knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Word<T> {
    /// One of the set.
    Known(T),
    /// Something that this program has no name for.
    Unknown(Box<str>),
}

impl<T: Words> Word<T> {
    /// The word itself.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(known) => known.word(),
            Self::Unknown(word) => word,
        }
    }

    /// The value of a request's field, in any case of letters.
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

/// Text that is one of these.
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
