//! Transports that carry requests to a daemon or wallet, over HTTP or through another node.

mod digest;
mod endpoint;
mod http;

pub use bytes::Bytes;
pub use endpoint::{InvalidEndpoint, Login};
pub use futures_util::future::BoxFuture;
pub use http::HttpTransport;

/// Maximum response size. A wallet's list of 50,000 outputs is about this large.
pub const RESPONSE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Delivers requests to one daemon or wallet.
pub trait Transport: Send + Sync + 'static {
    /// Returns the name used in errors and status reports, such as `127.0.0.1:18081`. It contains
    /// no credentials and identifies a member of a [`crate::DaemonSet`].
    fn name(&self) -> &str;

    /// Returns the ID of the node through which requests go, or `None` for this node's own daemon
    /// or wallet.
    fn lender(&self) -> Option<u64> {
        None
    }

    /// Posts a JSON body to a path such as `/json_rpc` and returns the response body.
    ///
    /// Implementations must finish within a timeout, return at most [`RESPONSE_BYTES_MAX`] bytes,
    /// and never retry a request that may have been executed.
    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>>;
}

/// The reason a request got no response.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// The request was definitely not executed.
    #[error("{0}")]
    NotSent(String),
    /// The credentials are missing or wrong. The request was not executed.
    #[error("the login is missing or wrong; it must match the server's --rpc-login")]
    Denied,
    /// The request may have been executed.
    #[error("{0}")]
    OutcomeUnknown(String),
}

impl TransportError {
    /// Returns whether the request may have taken effect. Only `false` is definitive.
    pub fn may_have_executed(&self) -> bool {
        matches!(self, Self::OutcomeUnknown(_))
    }
}
