//! Selects the protocol handler for a listener.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use futures_util::future::BoxFuture;
use raftpool_stratum::{Arrival, Handler, Protocol};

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
const XATUM_HELLO: Duration = Duration::from_secs(5);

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
    fn farewell(&self, message: &str) -> BytesMut {
        let mut out = BytesMut::new();
        write_print(&mut out, Level::Error, message);
        out
    }

    fn serve(self: Arc<Self>, arrival: Arrival) -> BoxFuture<'static, ()> {
        Box::pin(self.0.clone().serve_lines(arrival, |client, context| {
            Box::new(stratum::Session::new(client, context))
        }))
    }
}

struct XatumPort(Arc<Context>);

impl Handler for XatumPort {
    fn hello_max(&self) -> Option<Duration> {
        Some(XATUM_HELLO)
    }

    fn farewell(&self, message: &str) -> BytesMut {
        let mut out = BytesMut::new();
        xatum::write_farewell(&mut out, message);
        out
    }

    fn serve(self: Arc<Self>, arrival: Arrival) -> BoxFuture<'static, ()> {
        let context = self.0.clone();
        Box::pin(context.serve_lines(arrival, |client, _| Box::new(xatum::Session::new(client))))
    }
}

/// Returns whether this miner keeps only the first line of each read (tnn-miner, since 2026).
pub(crate) fn loses_lines(agent: &str) -> bool {
    const NAME: &str = "tnn-miner";
    let begin = agent.get(..NAME.len());
    begin.is_some_and(|begin| begin.eq_ignore_ascii_case(NAME))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    #[test]
    fn the_miner_is_known_by_its_name() {
        for agent in ["tnn-miner/0.5.1", "TNN-Miner 0.6", "tnn-miner"] {
            assert!(loses_lines(agent), "{agent}");
        }
        for agent in ["", "tnn", "not-tnn-miner", "Rigel/1.23", "tnn-mineé"] {
            assert!(!loses_lines(agent), "{agent}");
        }
    }

    #[tokio::test]
    async fn xatum_waits_no_longer_for_a_hello_than_it_is_meant_to() {
        let context = testing::server().await.context().unwrap();
        let hello_max = |protocol| handler(Arc::clone(&context), protocol).unwrap().hello_max();
        assert_eq!(hello_max(XATUM), Some(Duration::from_secs(5)));
        assert_eq!([Protocol::STRATUM, GETWORK].map(hello_max), [None; 2]);
    }
}
