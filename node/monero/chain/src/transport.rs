//! How requests reach a daemon or wallet: over HTTP, or through another node.

mod digest;
mod endpoint;
mod http;

pub use bytes::Bytes;
pub use endpoint::{InvalidEndpoint, Login};
pub use futures_util::future::BoxFuture;
pub use http::HttpTransport;

/// The largest response. A wallet's list of 50,000 outputs has about this size.
pub const RESPONSE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Delivers requests to one daemon or wallet.
pub trait Transport: Send + Sync + 'static {
    /// The name in errors and status reports, such as `127.0.0.1:18081`. It contains no credentials, and
    /// identifies a member of a [`crate::DaemonSet`].
    fn name(&self) -> &str;

    /// Posts a JSON body to a path such as `/json_rpc`, and returns the body of the response.
    ///
    /// An implementation must finish within a timeout, return at most [`RESPONSE_BYTES_MAX`] bytes, and
    /// never repeat a request that may have been executed.
    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>>;
}

/// Why a request got no response.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// The request was certainly not executed.
    #[error("{0}")]
    NotSent(String),
    /// The server requires a login that is missing or wrong. The request was not executed.
    #[error("the login is missing or wrong; it must match the server's --rpc-login")]
    Denied,
    /// The request may have been executed.
    #[error("{0}")]
    OutcomeUnknown(String),
}

impl TransportError {
    /// Whether the request may have had its effect. Only `false` is certain.
    pub fn may_have_executed(&self) -> bool {
        matches!(self, Self::OutcomeUnknown(_))
    }
}
