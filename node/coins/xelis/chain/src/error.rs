//! Errors of calls to a daemon or wallet.

use crate::network::Network;
use crate::wallet::Allowance;

/// JSON-RPC code of an internal failure, which leaves the request's outcome unknown.
const INTERNAL_ERROR: i64 = -32603;

/// A failed call, with its endpoint, method and response.
///
/// Endpoints have the form `daemon host:port` or `wallet host:port`, and never contain credentials.
#[derive(Debug, thiserror::Error)]
pub enum ChainError {
    #[error("invalid URL `{url}`: {problem}")]
    InvalidUrl {
        /// The URL, without credentials.
        url: String,
        problem: String,
    },
    /// No connection was established, so nothing was sent.
    #[error("cannot reach {endpoint} to call {method}")]
    Unreachable {
        endpoint: String,
        method: &'static str,
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// The deadline passed after the request may have been sent.
    #[error("{endpoint} did not respond to {method} within {timeout_ms} ms")]
    TimedOut { endpoint: String, method: &'static str, timeout_ms: u64 },
    /// The connection broke after the request may have been sent.
    #[error("the connection to {endpoint} was lost during {method}")]
    ConnectionLost {
        endpoint: String,
        method: &'static str,
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// The HTTP status indicates a failure.
    #[error("{endpoint} responded to {method} with HTTP status {status}: {response}")]
    HttpStatus {
        endpoint: String,
        method: &'static str,
        status: u16,
        /// An excerpt of the response body.
        response: String,
    },
    /// The response exceeded the size limit, which no legitimate response does.
    #[error("{endpoint} responded to {method} with more than {limit_bytes} bytes")]
    ResponseTooLarge { endpoint: String, method: &'static str, limit_bytes: usize },
    /// The response does not match the method's contract.
    #[error("{endpoint} returned an unexpected response to {method} ({problem}): {response}")]
    UnexpectedResponse {
        endpoint: String,
        method: &'static str,
        problem: String,
        /// An excerpt of the response.
        response: String,
    },
    /// The endpoint returned a JSON-RPC error.
    #[error("{endpoint} rejected {method}: {message} ({kind}, {code})")]
    Rpc {
        endpoint: String,
        method: &'static str,
        /// JSON-RPC error code.
        code: i64,
        /// The error kind; `UNSPECIFIED` if the endpoint gave none.
        kind: String,
        /// An excerpt of the error message.
        message: String,
    },
    /// The endpoint is on a different network than the pool.
    #[error("{endpoint} is on {found}, but the pool is configured for {expected}")]
    WrongNetwork { endpoint: String, expected: Network, found: Network },
    /// No daemon of the set is currently healthy and reachable.
    #[error("no healthy daemon: {}", list_problems(.problems))]
    NoHealthyDaemon {
        /// Each daemon's name and problem, in configured order.
        problems: Vec<(String, String)>,
    },
    /// A call that was forwarded to another node's daemons failed, there or in transit.
    #[error("{endpoint} returned no response to {method}: {problem}")]
    OtherNode {
        /// The node that the call was forwarded to.
        endpoint: String,
        /// The daemon's method.
        method: &'static str,
        problem: String,
        /// Whether the call may nevertheless have been executed.
        is_ambiguous: bool,
    },
    /// The hash that the wallet reported does not match the transaction's bytes.
    #[error(
        "{endpoint} reported transaction hash {claimed}, but the transaction bytes hash to \
         {computed}"
    )]
    BuiltWrongHash {
        endpoint: String,
        /// The hash that the wallet reported.
        claimed: crate::hash::Hash,
        /// BLAKE3 of the bytes.
        computed: crate::hash::Hash,
    },
    /// The wallet built a transaction with a different nonce than requested.
    #[error("{endpoint} built a transaction with nonce {found} instead of {expected}")]
    BuiltWrongNonce { endpoint: String, expected: u64, found: u64 },
    /// The wallet built a transaction for a different account.
    #[error("{endpoint} built a transaction that pays from {found} instead of {expected}")]
    BuiltWrongSource {
        endpoint: String,
        /// The wallet's address.
        expected: String,
        /// The transaction's source address.
        found: String,
    },
    /// The wallet built a transaction with different payees than requested.
    #[error("{endpoint} built a transaction whose transfers differ from the request: {problem}")]
    BuiltWrongTransfers {
        endpoint: String,
        /// The first difference.
        problem: String,
    },
    /// The transaction exceeds what the daily limit of the wallet's host leaves.
    #[error("the transaction exceeds the daily limit of {endpoint}")]
    DailyLimit { endpoint: String, allowance: Allowance },
    /// The wallet has a daily limit, and its history does not tell how much of it is used.
    #[error("cannot apply the daily limit of {endpoint}: {problem}")]
    UnknownHistory {
        endpoint: String,
        problem: String,
        /// If the history has a gap, a topoheight before it.
        rescan_from: Option<u64>,
    },
}

impl ChainError {
    /// Returns whether the call may nevertheless have been executed, as after a timeout or a lost
    /// response.
    pub fn is_ambiguous(&self) -> bool {
        match self {
            Self::TimedOut { .. }
            | Self::ConnectionLost { .. }
            | Self::ResponseTooLarge { .. }
            | Self::UnexpectedResponse { .. } => true,
            // A proxy or a crashing handler may return 5xx after the call was passed on.
            Self::HttpStatus { status, .. } => *status < 400 || *status >= 500,
            Self::Rpc { code, .. } => *code == INTERNAL_ERROR,
            Self::OtherNode { is_ambiguous, .. } => *is_ambiguous,
            Self::InvalidUrl { .. }
            | Self::Unreachable { .. }
            | Self::WrongNetwork { .. }
            | Self::NoHealthyDaemon { .. }
            | Self::BuiltWrongHash { .. }
            | Self::BuiltWrongNonce { .. }
            | Self::BuiltWrongSource { .. }
            | Self::BuiltWrongTransfers { .. }
            | Self::DailyLimit { .. }
            | Self::UnknownHistory { .. } => false,
        }
    }

    /// Formats the error and its chain of causes on one line.
    pub fn with_causes(&self) -> String {
        raftpool_base::error::chain(self)
    }
}

fn list_problems(problems: &[(String, String)]) -> String {
    if problems.is_empty() {
        return "none is configured".to_owned();
    }
    let lines: Vec<String> =
        problems.iter().map(|(name, problem)| format!("{name}: {problem}")).collect();
    lines.join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_from_another_node_keeps_its_ambiguity() {
        for is_ambiguous in [true, false] {
            let error = ChainError::OtherNode {
                endpoint: "node 2".into(),
                method: "submit_block",
                problem: "busy".into(),
                is_ambiguous,
            };
            assert_eq!(error.is_ambiguous(), is_ambiguous);
            assert_eq!(error.with_causes(), "node 2 returned no response to submit_block: busy");
        }
    }
}
