//! Tests the fee priority of a peer's wallet, and the error from a wallet that cannot
//! refresh.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::transport::Bytes;
use raftpool_monero_chain::{
    Address, Daemon, DaemonSet, Hash, Network, Transport, TransportError, ViewKey, Wallet,
};
use serde_json::{Value, json};

use super::ledger::Ledger;
use super::lending::reserve;
use crate::rules::weight_min;
use crate::{LocalWallet, MoneroPayouts, Priority, WalletPeers};

/// A transport that returns the same response to every request.
struct FixedTransport(Value);

impl Transport for FixedTransport {
    fn name(&self) -> &str {
        "fixed"
    }

    fn post<'a>(&'a self, _: &'a str, _: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(async { Ok(self.0.to_string().into()) })
    }
}

/// A peer that records its latest request and fails.
#[derive(Default)]
struct RecordingPeer(Mutex<Value>);

impl WalletPeers for RecordingPeer {
    fn other_members(&self) -> Vec<u64> {
        vec![2]
    }

    fn request(
        &self,
        _: u64,
        request: Vec<u8>,
        _: Duration,
    ) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        *self.0.lock() = serde_json::from_slice(&request).unwrap();
        Box::pin(async { Err("recorded".to_owned()) })
    }
}

const RATES: [u64; 4] = [1_200_000, 4_700_000, 19_000_000, 240_000_000];

async fn payouts(fee_priority: Priority) -> (Arc<Ledger>, MoneroPayouts) {
    let data = include_str!("../../../chain/testdata/payments.json");
    let data: Value = serde_json::from_str(data).unwrap();
    let pool = Address::parse(data["pool"].as_str().unwrap(), Network::Regtest).unwrap();
    let ledger = Ledger::new(&pool);
    let daemon = FixedTransport(json!({"result": {
        "status": "OK", "nettype": "fakechain", "height": 100, "synchronized": true,
        "top_block_hash": Hash([1; 32]), "wide_difficulty": "0x1",
        "incoming_connections_count": 0, "outgoing_connections_count": 0,
        "fee": RATES[0], "fees": RATES, "quantization_mask": 10_000,
    }}));
    let daemons = DaemonSet::new(Network::Regtest, vec![Daemon::new(Arc::new(daemon))]);
    daemons.poll().await;
    let payouts = MoneroPayouts {
        daemons,
        has_own_daemon: true,
        other_nodes: Arc::new(Vec::new),
        network: Network::Regtest,
        view_key: ViewKey::parse(data["view_key"].as_str().unwrap(), &pool).ok(),
        pool_address: pool,
        cluster: ledger.cluster(),
        wallet: None,
        peers: None,
        fee_priority,
    };
    (ledger, payouts)
}

#[tokio::test]
async fn peer_builds_at_estimated_priority_capped_by_budget() {
    use Priority::{Elevated, Low, Normal};
    // The budget of 0.01 XMR covers a normal fee but not an elevated one.
    for (configured, built) in [(Low, Low), (Normal, Normal), (Elevated, Normal)] {
        let (ledger, mut payouts) = payouts(configured).await;
        reserve(&ledger, &address(1));
        let peer = Arc::new(RecordingPeer::default());
        payouts.peers = Some(peer.clone());
        let wallet = (payouts.into_coin().peer_wallets)().remove(0);
        let transfers = [(address(1).to_string(), 1)];
        let estimate = wallet.estimate_fee_atomic(&transfers, &[]).await;
        let expected = RATES[configured as usize - 1] * weight_min(1, 1);
        assert_eq!(estimate, Ok(expected), "{configured:?}");
        assert!(wallet.build(&ledger.open_payouts()[0], 0).await.is_err());
        assert_eq!(peer.0.lock()["Build"]["priority"], json!(built));
    }
}

#[tokio::test]
async fn refresh_failure_reports_offline_with_wallet_error() {
    let message = "Unexpected hard fork version v16 at height 1";
    let wallet = FixedTransport(json!({"error": {"code": -1, "message": message}}));
    let wallet = Wallet::new(Arc::new(wallet), Network::Regtest);
    let (_, mut payouts) = payouts(Priority::Low).await;
    payouts.wallet = Some(LocalWallet::new(wallet, payouts.daemons.clone()));
    let wallet = payouts.into_coin().wallet.unwrap();
    assert_eq!(wallet.is_online().await, Ok(false));
    let error = wallet.reconnect().await.unwrap_err();
    assert!(error.message.contains(message), "{error}");
}

#[tokio::test]
async fn wallet_in_background_sync_is_not_used() {
    for code in [-51, -52] {
        let wallet = FixedTransport(json!({"error": {"code": code, "message": ""}}));
        let wallet = Wallet::new(Arc::new(wallet), Network::Regtest);
        let error = wallet.check_can_sign().await.unwrap_err();
        assert!(crate::signing_blocker(&error).is_some(), "{error}");
    }
}
