//! Interprets the daemon's error objects.
//!
//! Error messages differ between releases and are never used for decisions. The error kind is
//! trusted when present. It is lost (`UNSPECIFIED`) whenever the daemon wraps the error with
//! context, and the chain state is then queried instead (see `lookup`).

use crate::{daemon::SubmitTransactionResponse, error::ChainError, rpc::UNSPECIFIED};

/// The parameters are invalid or refer to an unknown item.
const INVALID_PARAMS: i64 = -32602;
/// The request violates the chain's rules or the daemon's state. Most internal failures also use
/// this code.
const DOMAIN: i64 = -32004;
/// Codes of general daemon failures: internal error, no context, no client.
const FAILURES: [i64; 3] = [-32603, -32001, -32002];

/// Kinds of internal failures that are reported with the same code as a rejection.
const FAILURE_KINDS: [&str; 7] = [
    "CORRUPTED_DATA",
    "DATABASE_ERROR",
    "JOIN_ERROR",
    "POISON_ERROR",
    "SEMAPHORE_ERROR",
    "STD_ERROR",
    "UNKNOWN",
];

/// Returns whether the daemon rejected the request for any reason other than an internal failure.
pub(super) fn is_rejection(error: &ChainError) -> bool {
    matches!(error, ChainError::Rpc { code, kind, .. }
        if !FAILURES.contains(code) && !FAILURE_KINDS.contains(&kind.as_str()))
}

/// Returns whether the daemon rejected the submitted or requested item, as opposed to failing or
/// not supporting the method.
pub(super) fn rejects_input(error: &ChainError) -> bool {
    is_rejection(error)
        && matches!(error, ChainError::Rpc { code, .. } if [INVALID_PARAMS, DOMAIN].contains(code))
}

/// Returns whether the parameters are malformed or refer to an item that the daemon does not know.
pub(super) fn is_invalid_params(error: &ChainError) -> bool {
    matches!(error, ChainError::Rpc { code, .. } if *code == INVALID_PARAMS)
}

pub(super) fn kind_and_message(error: &ChainError) -> (String, String) {
    match error {
        ChainError::Rpc { kind, message, .. } => (kind.clone(), message.clone()),
        other => (UNSPECIFIED.to_owned(), other.to_string()),
    }
}

/// Maps the error kind of a rejected transaction to a response; `None` if the kind was lost.
pub(super) fn transaction_response(
    kind: String,
    message: String,
) -> Option<SubmitTransactionResponse> {
    Some(match kind.as_str() {
        UNSPECIFIED => return None,
        "TX_ALREADY_IN_MEMPOOL" => SubmitTransactionResponse::AlreadyPending,
        "TX_ALREADY_IN_BLOCKCHAIN" => SubmitTransactionResponse::AlreadyExecuted,
        "TX_NONCE_ALREADY_USED" | "INVALID_NONCE" | "INVALID_TX_NONCE_MEMPOOL_CACHE" => {
            SubmitTransactionResponse::NonceConflict { kind, message }
        }
        // The daemon is behind the chain state that the transaction refers to, or its mempool is
        // full or changed during validation.
        "INVALID_REFERENCE_BLOCK_HEIGHT"
        | "INVALID_REFERENCE_TOPOHEIGHT"
        | "MEMPOOL_MEMORY_LIMIT"
        | "MEMPOOL_CACHE_CHANGED" => SubmitTransactionResponse::TryLater { kind, message },
        _ => SubmitTransactionResponse::Rejected { kind, message },
    })
}
