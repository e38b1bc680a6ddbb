//! The words in which daemons and wallets answer.
//!
//! What they refuse and when does not depend on them, only what they say. Texts differ between
//! releases and kinds get lost, so a client must be right whatever it reads here.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::rpc::{DOMAIN, RpcError, UNSPECIFIED};

/// What stands in place of every error text in other words: nothing that a client could look for.
const OTHER_TEXT: &str = "Declined";

/// Kinds of the chain and the wallet that keep their names in other words: those that say that what
/// was asked for is so already.
const PROMISED_KINDS: [&str; 3] =
    ["ALREADY_IN_CHAIN", "TX_ALREADY_IN_BLOCKCHAIN", "TX_ALREADY_IN_MEMPOOL"];

/// How daemons and wallets word their answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Dialect {
    /// As release 1.23.0.
    #[default]
    #[serde(rename = "1.23")]
    V1_23,
    /// As what was developed after it, in July 2026.
    #[serde(rename = "after-1.23")]
    After1_23,
    /// As that, with every error text replaced, and every kind lost that nobody promised.
    #[serde(rename = "other-words")]
    OtherWords,
}

/// There is no dialect of this name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown dialect `{0}`: expected 1.23, after-1.23 or other-words")]
pub struct UnknownDialect(String);

impl Dialect {
    /// All of them.
    pub const ALL: [Self; 3] = [Self::V1_23, Self::After1_23, Self::OtherWords];

    /// Its name, as options and the control interface take it.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::V1_23 => "1.23",
            Self::After1_23 => "after-1.23",
            Self::OtherWords => "other-words",
        }
    }

    /// What daemon and wallet say they are.
    pub(crate) fn version(self) -> &'static str {
        match self {
            Self::V1_23 => "1.23.0-8a75b219",
            Self::After1_23 => "1.23.0-ba7e020f",
            Self::OtherWords => "2.0.0-00000000",
        }
    }

    /// The answer about the executor of a transaction that is not executed.
    pub(crate) fn not_executed(self) -> RpcError {
        match self {
            Self::V1_23 => RpcError::not_found_on_disk(),
            Self::After1_23 | Self::OtherWords => {
                RpcError::unspecified("Transaction not found in any block")
            }
        }
    }

    /// The error as it is told. Its number stays, and so does what JSON-RPC itself names.
    pub(crate) fn word(self, error: RpcError) -> RpcError {
        if self != Self::OtherWords {
            return error;
        }
        tracing::debug!(kind = error.kind, text = error.message, "error reworded for the dialect");
        let is_kept = error.code != DOMAIN || PROMISED_KINDS.contains(&error.kind.as_str());
        RpcError {
            code: error.code,
            kind: if is_kept { error.kind } else { UNSPECIFIED.to_owned() },
            message: OTHER_TEXT.to_owned(),
        }
    }
}

impl fmt::Display for Dialect {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.as_str())
    }
}

impl FromStr for Dialect {
    type Err = UnknownDialect;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let wanted = text.trim().to_lowercase();
        let found = Self::ALL.into_iter().find(|dialect| dialect.as_str() == wanted);
        found.ok_or_else(|| UnknownDialect(text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_read_as_they_are_written() {
        for dialect in Dialect::ALL {
            assert_eq!(dialect.to_string().parse(), Ok(dialect));
            assert_eq!(serde_json::json!(dialect), dialect.as_str());
        }
        assert_eq!(" Other-Words ".parse(), Ok(Dialect::OtherWords));
        let error = "1.24".parse::<Dialect>().unwrap_err();
        assert!(error.to_string().contains("1.24"), "{error}");
    }

    #[test]
    fn other_words_keep_numbers_and_what_is_promised() {
        let word = |error| Dialect::OtherWords.word(error);
        let refused = word(RpcError::named("INVALID_NONCE", "got 0 expected 1"));
        assert_eq!((refused.code, &*refused.kind), (DOMAIN, UNSPECIFIED));
        assert_eq!(refused.message, OTHER_TEXT);
        let known = word(RpcError::named("ALREADY_IN_CHAIN", "Block is in chain"));
        assert_eq!(known.kind, "ALREADY_IN_CHAIN");
        let unknown = word(RpcError::invalid_params("block not found"));
        assert_eq!((unknown.code, &*unknown.kind), (-32_602, "INVALID_PARAMS"));
        let plain = RpcError::named("INVALID_NONCE", "got 0 expected 1");
        assert_eq!(Dialect::After1_23.word(plain.clone()), plain);
    }
}
