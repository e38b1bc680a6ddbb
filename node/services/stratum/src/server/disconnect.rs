//! The reasons for closing a connection, and the signal that closes one from outside its task.

use std::sync::OnceLock;

use tokio::sync::Notify;

// Error messages for the miner.
pub(crate) const TOO_LONG: &str = "the line is too long";
pub(crate) const NOT_TEXT: &str = "the line is not text";
pub(crate) const NOT_HTTP: &str = "this mining port does not serve HTTP or WebSockets";
pub(crate) const TLS_REQUIRED: &str = "this port requires TLS";
pub(crate) const TLS_NOT_OFFERED: &str = "this port does not offer TLS; turn it off in the miner";

/// The reason why a connection is closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DisconnectReason {
    /// The miner closed the connection, or its socket failed.
    Client,
    Idle,
    LoginTimeout,
    /// The miner did not read its output in time.
    Slow,
    Malformed,
    Oversized,
    /// A line or text message was not UTF-8.
    Binary,
    /// The miner sent too many requests without logging in.
    Chatty,
    NoHandshake,
    /// An HTTP request arrived on a port for a line protocol.
    Http,
    /// An HTTP request did not upgrade to a WebSocket.
    NoWebSocket,
    Unauthorized,
    /// The login no longer has the mining token that its address requires.
    Token,
    Banned,
    /// The node needed the capacity for other miners.
    Shed,
    /// The node is drained or shutting down.
    Drained,
    /// The node cannot store shares, has no current jobs, or cannot pay the miner's scheme.
    Unavailable,
    /// The coin's jobs were withdrawn.
    NoJobs,
    Panic,
    InvalidTls,
    /// The miner aborted the handshake, usually because it distrusts the certificate.
    TlsAlert,
    /// The miner supports none of the offered TLS versions or ciphers.
    TlsIncompatible,
    PlainOnTls,
    TlsOnPlain,
    NoProxyHeader,
    ProxyHeaderV1,
    InvalidProxyHeader,
    UnlistedProxy,
}

impl DisconnectReason {
    /// Returns the value in metrics and logs.
    pub fn label(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Idle => "idle",
            Self::LoginTimeout => "hello",
            Self::Slow => "slow",
            Self::Malformed => "malformed",
            Self::Oversized => "oversized",
            Self::Binary => "binary",
            Self::Chatty => "chatty",
            Self::NoHandshake => "no_handshake",
            Self::Http => "http",
            Self::NoWebSocket => "no_websocket",
            Self::Unauthorized => "unauthorized",
            Self::Token => "token",
            Self::Banned => "banned",
            Self::Shed => "shed",
            Self::Drained => "drained",
            Self::Unavailable => "unavailable",
            Self::NoJobs => "no_jobs",
            Self::Panic => "panic",
            Self::InvalidTls => "tls",
            Self::TlsAlert => "tls_alert",
            Self::TlsIncompatible => "tls_incompatible",
            Self::PlainOnTls => "plain_on_tls",
            Self::TlsOnPlain => "tls_on_plain",
            Self::NoProxyHeader => "no_proxy_header",
            Self::ProxyHeaderV1 => "proxy_header_v1",
            Self::InvalidProxyHeader => "proxy_header",
            Self::UnlistedProxy => "unlisted_proxy",
        }
    }

    /// Describes the client's mistake, if only the reason for closing reveals it.
    pub(crate) fn mistake(self) -> Option<&'static str> {
        Some(match self {
            Self::LoginTimeout => "the miner did not log in within the time limit",
            Self::Oversized => TOO_LONG,
            Self::Binary => NOT_TEXT,
            Self::Http => NOT_HTTP,
            Self::InvalidTls => "the TLS handshake is invalid",
            Self::TlsAlert => "the miner aborted the TLS handshake; does it trust the certificate?",
            Self::TlsIncompatible => "the miner has no TLS version or cipher that this port offers",
            Self::PlainOnTls => TLS_REQUIRED,
            Self::TlsOnPlain => TLS_NOT_OFFERED,
            _ => return None,
        })
    }
}

/// Signals a connection to close. The first request wins.
#[derive(Debug, Default)]
pub(crate) struct DisconnectSignal {
    request: OnceLock<DisconnectRequest>,
    notify: Notify,
}

/// A request to close a connection.
#[derive(Debug)]
pub(crate) struct DisconnectRequest {
    pub(crate) reason: DisconnectReason,
    /// The message for the miner.
    pub(crate) message: String,
}

impl DisconnectSignal {
    /// Requests that the connection respond to pending shares, send `message` and close. Returns
    /// immediately.
    pub(crate) fn trigger(&self, reason: DisconnectReason, message: String) {
        if self.request.set(DisconnectRequest { reason, message }).is_ok() {
            // The connection task is the only waiter, and `notify_one` stores a permit for it.
            self.notify.notify_one();
        }
    }

    /// Waits for a disconnect request. Cancel safe.
    pub(crate) async fn wait(&self) -> &DisconnectRequest {
        loop {
            if let Some(request) = self.request.get() {
                return request;
            }
            self.notify.notified().await;
        }
    }
}
