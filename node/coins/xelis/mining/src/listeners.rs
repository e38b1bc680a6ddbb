//! Selects the protocol handler for a listener.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use futures_util::future::BoxFuture;
use raftpool_stratum::{Handler, IncomingConnection, Protocol};

use crate::coin::Context;
use crate::getwork::HttpPort;
use crate::stratum::messages::{Level, write_print};
use crate::{stratum, xatum};

/// Xatum only. A [`Protocol::STRATUM`] listener also serves Xatum, which it detects by the first
/// line.
pub const XATUM: Protocol = Protocol::new("xatum");
/// The daemon's getwork WebSocket, at `/getwork/{address}/{worker}`.
pub const GETWORK: Protocol = Protocol::new("getwork");

/// Maximum time from connecting to the Xatum handshake.
const XATUM_HELLO_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) fn handler(context: Arc<Context>, protocol: Protocol) -> Option<Arc<dyn Handler>> {
    match protocol {
        Protocol::STRATUM => Some(Arc::new(StratumPort(context))),
        XATUM => Some(Arc::new(XatumPort(context))),
        GETWORK => Some(Arc::new(HttpPort::new(context))),
        _ => None,
    }
}

struct StratumPort(Arc<Context>);

impl Handler for StratumPort {
    fn encode_rejection(&self, message: &str) -> BytesMut {
        let mut out = BytesMut::new();
        write_print(&mut out, Level::Error, message);
        out
    }

    fn serve(self: Arc<Self>, incoming: IncomingConnection) -> BoxFuture<'static, ()> {
        Box::pin(self.0.clone().serve_lines(incoming, |client, context| {
            Box::new(stratum::Session::new(client, context))
        }))
    }
}

struct XatumPort(Arc<Context>);

impl Handler for XatumPort {
    fn hello_max(&self) -> Option<Duration> {
        Some(XATUM_HELLO_TIMEOUT)
    }

    fn encode_rejection(&self, message: &str) -> BytesMut {
        let mut out = BytesMut::new();
        xatum::write_close_message(&mut out, message);
        out
    }

    fn serve(self: Arc<Self>, incoming: IncomingConnection) -> BoxFuture<'static, ()> {
        let context = self.0.clone();
        Box::pin(context.serve_lines(incoming, |client, _| Box::new(xatum::Session::new(client))))
    }
}

/// Returns whether this miner keeps only the first line of each read (tnn-miner, since 2026).
pub(crate) fn loses_lines(agent: &str) -> bool {
    const NAME: &str = "tnn-miner";
    let prefix = agent.get(..NAME.len());
    prefix.is_some_and(|prefix| prefix.eq_ignore_ascii_case(NAME))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    #[test]
    fn tnn_miner_is_detected_by_agent() {
        for agent in ["tnn-miner/0.5.1", "TNN-Miner 0.6", "tnn-miner"] {
            assert!(loses_lines(agent), "{agent}");
        }
        for agent in ["", "tnn", "not-tnn-miner", "Rigel/1.23", "tnn-mineé"] {
            assert!(!loses_lines(agent), "{agent}");
        }
    }

    #[tokio::test]
    async fn only_xatum_limits_hello_timeout() {
        let context = testing::server().await.context().unwrap();
        let hello_max = |protocol| handler(Arc::clone(&context), protocol).unwrap().hello_max();
        assert_eq!(hello_max(XATUM), Some(Duration::from_secs(5)));
        assert_eq!([Protocol::STRATUM, GETWORK].map(hello_max), [None; 2]);
    }
}
