//! Tests which requests the wallet server rejects and which responses the requesting node rejects.

use std::sync::Arc;
use std::time::Duration;

use raftpool_coin_traits::payout::WalletErrorKind;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::testing::{reserve_inputs, sample_payee};
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::transport::Bytes;
use raftpool_monero_chain::{
    Address, DaemonSet, KeyImage, Network, Transport, TransportError, ViewKey, Wallet,
};
use serde_json::{Value, json};

use super::XMR;
use super::ledger::Ledger;
use crate::link::{BuildOrder, Call, Response, WalletLink};
use crate::{LocalWallet, MoneroPayouts, Priority, WalletPeers, WalletServer};

/// Node 2's wallet server, as called from the node with the given ID.
pub(super) struct Lender(pub(super) u64, pub(super) WalletServer);

impl WalletPeers for Lender {
    fn other_members(&self) -> Vec<u64> {
        vec![2]
    }

    fn request(
        &self,
        _: u64,
        request: Vec<u8>,
        _: Duration,
    ) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        Box::pin(async move { self.1.respond(self.0, &request).await })
    }
}

/// A wallet that denies every call, so that the error proves a call reached it.
struct DenyingWallet;

impl Transport for DenyingWallet {
    fn name(&self) -> &str {
        "denying"
    }

    fn post<'a>(&'a self, _: &'a str, _: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(async { Err(TransportError::Denied) })
    }
}

fn denying_wallet() -> LocalWallet {
    let client = Wallet::new(Arc::new(DenyingWallet), Network::Regtest);
    LocalWallet::new(client, DaemonSet::new(Network::Regtest, Vec::new()))
}

/// A peer that returns the same response to every request.
struct FixedResponsePeer(Value);

impl WalletPeers for FixedResponsePeer {
    fn other_members(&self) -> Vec<u64> {
        vec![2]
    }

    fn request(&self, _: u64, _: Vec<u8>, _: Duration) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let response = serde_json::to_vec(&Response::Done(self.0.clone())).unwrap();
        Box::pin(async move { Ok(response) })
    }
}

fn with_payout(pool: &Address, payee: &Address) -> Arc<Ledger> {
    let ledger = Ledger::new(pool);
    reserve(&ledger, payee);
    ledger
}

/// Opens a payout of 1 XMR with a fee budget of 0.01 XMR.
pub(super) fn reserve(ledger: &Ledger, payee: &Address) {
    ledger.credit(payee, 2 * XMR);
    ledger.apply(reserve_inputs(
        1,
        vec![sample_payee(&payee.to_string(), XMR + XMR / 100, XMR)],
        vec![vec![1; 32]],
    ));
}

#[tokio::test]
async fn only_the_recorded_payout_is_signed_and_only_for_the_leader() {
    let ledger = with_payout(&address(0), &address(1));
    let reaches_wallet = async |from_node: u64, order: &BuildOrder| {
        let server = WalletServer::new(denying_wallet(), ledger.cluster());
        let link = WalletLink::Peer(2, Arc::new(Lender(from_node, server)));
        let result = link.call::<Value>(Call::Build(order.clone())).await;
        result.unwrap_err().kind == WalletErrorKind::Denied(401)
    };
    let valid = BuildOrder::from_payout(&ledger.open_payouts()[0], Priority::Normal);
    assert!(reaches_wallet(1, &valid).await);
    assert!(!reaches_wallet(3, &valid).await);
    let mut wrong = vec![valid.clone(); 5];
    wrong[0].payout_id = 2;
    wrong[1].transfers[0].0 = address(2).to_string();
    wrong[2].transfers[0].1 += 1;
    wrong[3].inputs = vec![KeyImage([2; 32])];
    wrong[4].fee_budget_atomic += 1;
    for order in &wrong {
        assert!(!reaches_wallet(1, order).await, "{order:?}");
    }
    ledger.pause(true);
    assert!(!reaches_wallet(1, &valid).await);
}

#[tokio::test]
async fn only_leader_may_probe_unrecorded_payee() {
    let ledger = with_payout(&address(0), &address(1));
    let mut order = BuildOrder::from_payout(&ledger.open_payouts()[0], Priority::Low);
    order.transfers = vec![(address(2).to_string(), 1)];
    for (from_node, reaches_wallet) in [(1, true), (3, false)] {
        let server = WalletServer::new(denying_wallet(), ledger.cluster());
        let link = WalletLink::Peer(2, Arc::new(Lender(from_node, server)));
        let error = link.call::<()>(Call::Probe(order.clone())).await.unwrap_err();
        assert_eq!(error.kind == WalletErrorKind::Denied(401), reaches_wallet);
    }
}

#[tokio::test]
async fn peer_transaction_is_accepted_only_if_it_matches_payout() {
    let data = include_str!("../../../chain/testdata/payments.json");
    let data: Value = serde_json::from_str(data).unwrap();
    let parse = |text: &Value| Address::parse(text.as_str().unwrap(), Network::Regtest).unwrap();
    let pool = parse(&data["pool"]);
    let built = &data["built"];
    let ledger = with_payout(&pool, &parse(&built[3]["payees"][0][0]));
    let view_key = ViewKey::parse(data["view_key"].as_str().unwrap(), &pool).unwrap();
    // Cases: the correct transaction, a wrong ID, a wrong payee and an extra payee.
    for (index, id, is_accepted) in
        [(3_usize, 3_usize, true), (3, 1, false), (1, 1, false), (2, 2, false)]
    {
        let id = &built[id]["id"];
        let blob = &built[index]["blob"];
        let key = &built[index]["key"];
        let response = json!({"id": id, "blob": blob, "key": key, "height": 80});
        let payouts = MoneroPayouts {
            daemons: DaemonSet::new(Network::Regtest, Vec::new()),
            has_own_daemon: false,
            other_nodes: Arc::new(Vec::new),
            network: Network::Regtest,
            pool_address: pool.clone(),
            cluster: ledger.cluster(),
            wallet: None,
            peers: Some(Arc::new(FixedResponsePeer(response))),
            view_key: Some(view_key.clone()),
            fee_priority: Priority::Low,
        };
        let wallet = (payouts.into_coin().peer_wallets)().remove(0);
        let result = wallet.build(&ledger.open_payouts()[0], 0).await;
        assert_eq!(result.is_ok(), is_accepted, "{index}: {:?}", result.err());
    }
}
