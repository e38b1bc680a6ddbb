//! Diagnoses proxies whose PROXY protocol setting does not match the listener's.
//!
//! Only the proxies that a listener lists are trusted. An unexpected, missing or version 1 header
//! nearly always means that the operator forgot a setting on the proxy or on the pool. The proxy's
//! miners then get no work, so the problem is logged. It never counts as garbage, which would block
//! all of them.

use std::net::SocketAddr;

pub(crate) use raftpool_net::proxy::is_header;
use raftpool_net::proxy::{self, HeaderError};
use tokio::io::AsyncRead;

use crate::server::disconnect::DisconnectReason;

/// A configuration mismatch between a proxy and a listener.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ProxyProblem {
    pub(crate) reason: DisconnectReason,
    /// The error message for the miner behind the proxy.
    pub(crate) to_miner: &'static str,
    /// The log message that explains the fix.
    pub(crate) to_operator: &'static str,
}

const MISSING: ProxyProblem = ProxyProblem {
    reason: DisconnectReason::NoProxyHeader,
    to_miner: "this address is configured as a proxy and must send a PROXY protocol v2 header \
        first",
    to_operator: "a proxy listed in `proxied_from` sent no PROXY protocol header: configure it to \
        send version 2 (HAProxy: send-proxy-v2), or remove it from `proxied_from`",
};
const OLD: ProxyProblem = ProxyProblem {
    reason: DisconnectReason::ProxyHeaderV1,
    to_miner: "the proxy sent a PROXY protocol version 1 header, but this port requires version 2",
    to_operator: "a proxy sent a PROXY protocol version 1 header: configure it to send version 2 \
        (HAProxy: send-proxy-v2 instead of send-proxy)",
};
const UNREADABLE: ProxyProblem = ProxyProblem {
    reason: DisconnectReason::InvalidProxyHeader,
    to_miner: "invalid PROXY protocol v2 header",
    to_operator: "a proxy sent an invalid PROXY protocol v2 header",
};
/// A header from an address that is not a trusted proxy.
pub(crate) const UNLISTED: ProxyProblem = ProxyProblem {
    reason: DisconnectReason::UnlistedProxy,
    to_miner: "received a PROXY protocol header from an address that is not configured as a proxy \
        for this port",
    to_operator: "received a PROXY protocol header from an address that is not in the listener's \
        `proxied_from`: add the address if it is your proxy",
};

/// Returns the problem that corresponds to a disconnect reason, if any.
pub(crate) fn problem_of(reason: DisconnectReason) -> Option<&'static ProxyProblem> {
    const ALL: [&ProxyProblem; 4] = [&MISSING, &OLD, &UNREADABLE, &UNLISTED];
    ALL.into_iter().find(|problem| problem.reason == reason)
}

/// Like [`proxy::read`], but fails with the disconnect reason.
pub(crate) async fn read(
    stream: &mut (impl AsyncRead + Unpin),
) -> Result<Option<SocketAddr>, DisconnectReason> {
    proxy::read(stream).await.map_err(|error| match error {
        HeaderError::Io(_) => DisconnectReason::Client,
        HeaderError::Missing => MISSING.reason,
        HeaderError::Version1 => OLD.reason,
        HeaderError::Invalid => UNREADABLE.reason,
    })
}
