//! Variations in the wording of daemon and wallet responses.
//!
//! The dialect changes only how errors are worded, not which requests fail. Messages differ between
//! releases and error kinds can be lost, so clients must be correct under every dialect.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::rpc::{DOMAIN, RpcError, UNSPECIFIED};

/// Replaces every error message in the `other-words` dialect. It contains nothing that a client
/// could match on.
const OPAQUE_MESSAGE: &str = "Declined";

/// Chain and wallet error kinds that the `other-words` dialect preserves. They report that the
/// submitted item is already known.
const STABLE_KINDS: [&str; 3] =
    ["ALREADY_IN_CHAIN", "TX_ALREADY_IN_BLOCKCHAIN", "TX_ALREADY_IN_MEMPOOL"];

/// The wording of daemon and wallet responses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Dialect {
    /// Release 1.25.0.
    #[default]
    #[serde(rename = "1.25")]
    V1_25,
    /// Like `V1_25`, but replaces every error message and drops every error kind that is not
    /// guaranteed.
    #[serde(rename = "other-words")]
    OtherWords,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown dialect `{0}`: expected 1.25 or other-words")]
pub struct UnknownDialect(String);

impl Dialect {
    pub const ALL: [Self; 2] = [Self::V1_25, Self::OtherWords];

    /// Returns the name used in options and the control interface.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::V1_25 => "1.25",
            Self::OtherWords => "other-words",
        }
    }

    /// Returns the version that daemons and wallets report.
    pub(crate) fn version(self) -> &'static str {
        match self {
            Self::V1_25 => "1.25.0-db59b5c2",
            Self::OtherWords => "2.0.0-00000000",
        }
    }

    /// Rewords an error for this dialect. The code and JSON-RPC's own error kinds are preserved.
    pub(crate) fn reword(self, error: RpcError) -> RpcError {
        if self != Self::OtherWords {
            return error;
        }
        tracing::debug!(kind = error.kind, text = error.message, "error reworded for the dialect");
        let is_kept = error.code != DOMAIN || STABLE_KINDS.contains(&error.kind.as_str());
        RpcError {
            code: error.code,
            kind: if is_kept { error.kind } else { UNSPECIFIED.to_owned() },
            message: OPAQUE_MESSAGE.to_owned(),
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
        let name = text.trim().to_lowercase();
        let found = Self::ALL.into_iter().find(|dialect| dialect.as_str() == name);
        found.ok_or_else(|| UnknownDialect(text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dialect_names_round_trip() {
        for dialect in Dialect::ALL {
            assert_eq!(dialect.to_string().parse(), Ok(dialect));
            assert_eq!(serde_json::json!(dialect), dialect.as_str());
        }
        assert_eq!(" Other-Words ".parse(), Ok(Dialect::OtherWords));
        let error = "1.24".parse::<Dialect>().unwrap_err();
        assert!(error.to_string().contains("1.24"), "{error}");
    }

    #[test]
    fn rewording_keeps_error_codes_and_stable_kinds() {
        let reword = |error| Dialect::OtherWords.reword(error);
        let rejected = reword(RpcError::named("INVALID_NONCE", "got 0 expected 1"));
        assert_eq!((rejected.code, &*rejected.kind), (DOMAIN, UNSPECIFIED));
        assert_eq!(rejected.message, OPAQUE_MESSAGE);
        let known = reword(RpcError::named("ALREADY_IN_CHAIN", "Block is in chain"));
        assert_eq!(known.kind, "ALREADY_IN_CHAIN");
        let unknown = reword(RpcError::invalid_params("block not found"));
        assert_eq!((unknown.code, &*unknown.kind), (-32_602, "INVALID_PARAMS"));
        let plain = RpcError::named("INVALID_NONCE", "got 0 expected 1");
        assert_eq!(Dialect::V1_25.reword(plain.clone()), plain);
    }
}
