//! JSON-RPC errors in wire format.

use std::fmt;

use serde_json::{Value, json};

use crate::{
    chain::{BlockRejection, TransactionRejection},
    dialect::Dialect,
};

/// The error code of all chain and wallet errors.
pub(crate) const DOMAIN: i64 = -32_004;
/// The kind of an error that lost its own kind by being wrapped in a context message.
pub(crate) const UNSPECIFIED: &str = "UNSPECIFIED";

/// An error response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RpcError {
    pub(crate) code: i64,
    pub(crate) kind: String,
    pub(crate) message: String,
}

impl RpcError {
    pub(crate) fn new(code: i64, kind: &str, message: impl Into<String>) -> Self {
        Self { code, kind: kind.to_owned(), message: message.into() }
    }

    /// The body is not a valid request.
    pub(crate) fn body() -> Self {
        Self::new(-32_700, "BODY_ERROR", "Invalid body in request")
    }

    pub(crate) fn invalid_request() -> Self {
        Self::new(-32_600, "INVALID_REQUEST", "Invalid request")
    }

    pub(crate) fn invalid_version() -> Self {
        Self::new(-32_600, "INVALID_VERSION", "Invalid JSON-RPC version")
    }

    pub(crate) fn batch_limit(limit: usize) -> Self {
        Self::new(-32_600, "BATCH_LIMIT_EXCEEDED", format!("Batch limit of {limit} exceeded"))
    }

    pub(crate) fn method_not_found(method: &str) -> Self {
        let message = format!("Method '{method}' in request was not found");
        Self::new(-32_601, "METHOD_NOT_FOUND", message)
    }

    pub(crate) fn unexpected_params() -> Self {
        Self::new(-32_602, "UNEXPECTED_PARAMS", "Unexpected parameters for this method")
    }

    pub(crate) fn invalid_params(reason: impl fmt::Display) -> Self {
        Self::new(-32_602, "INVALID_PARAMS", format!("Invalid params: {reason}"))
    }

    /// Creates an internal error. The official daemon and wallet report these like any other
    /// rejection.
    pub(crate) fn internal(reason: impl fmt::Display) -> Self {
        Self::unspecified(format!("Internal error: {reason}"))
    }

    /// Creates a chain or wallet error with a specific kind.
    pub(crate) fn named(kind: &str, message: impl fmt::Display) -> Self {
        Self::new(DOMAIN, kind, message.to_string())
    }

    /// Creates a chain error whose kind is hidden by a context message.
    pub(crate) fn unspecified(message: impl fmt::Display) -> Self {
        Self::named(UNSPECIFIED, message)
    }

    /// Returns the complete response, worded for `dialect`.
    pub(crate) fn into_json(self, id: &Value, dialect: Dialect) -> Value {
        let Self { code, kind, message } = dialect.reword(self);
        json!({
            "jsonrpc": "2.0",
            "id": id,
            "error": { "code": code, "kind": kind, "message": message },
        })
    }
}

impl From<BlockRejection> for RpcError {
    fn from(rejection: BlockRejection) -> Self {
        Self::named(rejection.kind(), rejection)
    }
}

impl From<TransactionRejection> for RpcError {
    fn from(rejection: TransactionRejection) -> Self {
        Self::named(rejection.kind(), rejection)
    }
}
