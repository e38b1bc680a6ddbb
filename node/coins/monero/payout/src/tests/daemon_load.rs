//! Tests that the key image cache limits daemon calls and never reuses an invalid response.

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::testing::{reserve_inputs, sample_payee};
use raftpool_monero_chain::daemon::KeyImageStatus::{self, SpentInChain, Unspent};
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::transport::{BoxFuture, Bytes};
use raftpool_monero_chain::{
    Daemon, DaemonSet, Hash, KeyImage, Network, Transport, TransportError,
};
use serde_json::{Value, json};

use super::XMR;
use super::ledger::Ledger;
use crate::key_images::KeyImageCache;

/// A chain whose height never changes. Its tip `[n; 32]` spends the key image `[n; 32]` and no other.
#[derive(Default)]
struct State {
    tip: u8,
    /// Replaces `tip` at the start of the next key image query.
    next_tip: Option<u8>,
    times_out: bool,
    calls: usize,
}

#[derive(Default)]
struct ForkingDaemon(Mutex<State>);

impl Transport for ForkingDaemon {
    fn name(&self) -> &str {
        "forking"
    }

    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(async move {
            let mut state = self.0.lock();
            if path != "/is_key_image_spent" {
                let info = json!({
                    "status": "OK", "nettype": "fakechain", "height": 100, "synchronized": true,
                    "top_block_hash": Hash([state.tip; 32]), "wide_difficulty": "0x1",
                    "incoming_connections_count": 0, "outgoing_connections_count": 0,
                });
                return Ok(json!({"result": info}).to_string().into());
            }
            state.calls += 1;
            if state.times_out {
                return Err(TransportError::OutcomeUnknown("timed out".into()));
            }
            state.tip = state.next_tip.take().unwrap_or(state.tip);
            let request: Value = serde_json::from_slice(&body).unwrap();
            let spent = json!(KeyImage([state.tip; 32]));
            let requested = request["key_images"].as_array().unwrap().iter();
            let statuses = Vec::from_iter(requested.map(|it| u8::from(*it == spent)));
            let response = json!({"status": "OK", "spent_status": statuses});
            Ok(response.to_string().into())
        })
    }
}

struct Fixture {
    chain: Arc<ForkingDaemon>,
    daemons: DaemonSet,
    ledger: Arc<Ledger>,
    cache: KeyImageCache,
}

impl Fixture {
    /// Creates a fixture with three open payouts, whose anchors are 1 to 3.
    async fn new() -> Self {
        let chain = Arc::new(ForkingDaemon::default());
        let ledger = Ledger::new(&address(0));
        for id in 1..=3 {
            ledger.credit(&address(id), XMR);
            ledger.apply(reserve_inputs(
                id,
                vec![sample_payee(&address(id).to_string(), XMR, XMR - XMR / 100)],
                vec![vec![u8::try_from(id).unwrap(); 32]],
            ));
        }
        let daemons = DaemonSet::new(Network::Regtest, vec![Daemon::new(chain.clone())]);
        daemons.poll().await;
        Self { chain, daemons, ledger, cache: KeyImageCache::default() }
    }

    async fn status(&self, number: u8) -> Option<KeyImageStatus> {
        let cluster = self.ledger.cluster();
        let requested = [KeyImage([number; 32])];
        let statuses = self.cache.statuses(&self.daemons, Some(&*cluster), &requested);
        statuses.await.ok()?.pop()
    }

    fn calls(&self) -> usize {
        self.chain.0.lock().calls
    }
}

#[tokio::test]
async fn cache_queries_once_per_tip_and_detects_same_height_reorg() {
    let fixture = Fixture::new().await;
    // A wallet output that is not an anchor.
    assert_eq!(fixture.status(9).await, Some(Unspent));
    for (tip, calls) in [(0, 1), (2, 2), (3, 3), (0, 4), (9, 5)] {
        fixture.chain.0.lock().tip = tip;
        for number in [1, 2, 3, 9, 1, 2, 3, 9] {
            let expected = if number == tip { SpentInChain } else { Unspent };
            assert_eq!(fixture.status(number).await, Some(expected), "tip {tip}");
        }
        assert_eq!(fixture.calls(), calls);
    }
}

#[tokio::test]
async fn a_response_is_not_reused_if_the_tip_changed_during_the_call() {
    let fixture = Fixture::new().await;
    fixture.chain.0.lock().next_tip = Some(1);
    assert_eq!(fixture.status(1).await, Some(SpentInChain));
    fixture.chain.0.lock().tip = 0;
    assert_eq!(fixture.status(1).await, Some(Unspent));
}

#[tokio::test]
async fn timed_out_call_is_retried_only_after_next_block() {
    let fixture = Fixture::new().await;
    fixture.chain.0.lock().times_out = true;
    for number in 1..=3 {
        assert_eq!(fixture.status(number).await, None);
    }
    assert_eq!(fixture.calls(), 1);
    *fixture.chain.0.lock() = State { tip: 1, ..State::default() };
    assert_eq!(fixture.status(1).await, Some(SpentInChain));
}
