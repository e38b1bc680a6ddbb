//! Tests the prerequisites for settling and orphaning a block: a wallet and enough daemons.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::testing::discard_block;
use raftpool_monero_chain::regtest::address;
use raftpool_monero_chain::transport::Bytes;
use raftpool_monero_chain::{Address, Daemon, DaemonSet, Network, Transport, TransportError};
use raftpool_payout::AlarmKind;
use raftpool_payout::testing::BlockSettler;
use raftpool_payout_testkit::Node;
use serde_json::{Value, json};

use super::ledger::Ledger;
use crate::link::Response;
use crate::{MoneroPayouts, WalletPeers};

/// A daemon that reports every block as outside its main chain.
struct OrphaningDaemon(String);

impl Transport for OrphaningDaemon {
    fn name(&self) -> &str {
        &self.0
    }

    fn post<'a>(&'a self, _: &'a str, _: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        let hash = "07".repeat(32);
        let header = json!({
            "hash": hash, "height": 5, "prev_hash": hash, "major_version": 16, "timestamp": 0,
            "wide_difficulty": "0x1", "reward": 1, "miner_tx_hash": hash, "num_txes": 0,
            "depth": 0, "orphan_status": true,
        });
        let response = json!({"result": {
            "status": "OK", "nettype": "fakechain", "height": 200, "wide_difficulty": "0x1",
            "top_block_hash": hash, "synchronized": true, "block_header": header,
            "incoming_connections_count": 0, "outgoing_connections_count": 0,
        }});
        Box::pin(async move { Ok(Bytes::from(response.to_string())) })
    }
}

fn daemon(number: usize) -> Daemon {
    Daemon::new(Arc::new(OrphaningDaemon(number.to_string())))
}

/// Node 2, whose wallet provides this view key.
struct Peer(Mutex<Option<Value>>);

impl WalletPeers for Peer {
    fn other_members(&self) -> Vec<u64> {
        vec![2]
    }

    fn request(&self, _: u64, _: Vec<u8>, _: Duration) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let key = self.0.lock().clone();
        let response = key.map(|key| serde_json::to_vec(&Response::Done(key)).unwrap());
        Box::pin(async move { response.ok_or_else(|| "this node has no wallet".to_owned()) })
    }
}

/// A leader with no wallet and a recorded block that is no longer in the main chain.
struct Leader {
    ledger: Arc<Ledger>,
    daemons: DaemonSet,
    peer: Arc<Peer>,
    settler: Node<BlockSettler>,
}

impl Leader {
    async fn new(own: usize, borrowed: usize, nodes: u64) -> Self {
        let data = include_str!("../../../chain/testdata/payments.json");
        let data: Value = serde_json::from_str(data).unwrap();
        let pool = Address::parse(data["pool"].as_str().unwrap(), Network::Regtest).unwrap();
        let ledger = Ledger::new(&pool);
        ledger.record_solo([7; 32], 5, address(1).as_str());
        let daemons = DaemonSet::new(Network::Regtest, (0..own + borrowed).map(daemon).collect());
        daemons.poll().await;
        let peer = Arc::new(Peer(Mutex::new(Some(data["view_key"].clone()))));
        let payouts = MoneroPayouts {
            daemons: daemons.clone(),
            has_own_daemon: own > 0,
            other_nodes: Arc::new(move || Vec::from_iter(2..=nodes)),
            network: Network::Regtest,
            pool_address: pool,
            cluster: ledger.cluster(),
            wallet: None,
            peers: Some(peer.clone()),
            fee_priority: crate::Priority::Low,
            view_key: None,
        };
        let node = Node::driver(ledger.config.clone(), ledger.deps_with(payouts.into_coin()));
        Self { ledger, daemons, peer, settler: node.settler() }
    }

    /// Runs the settler and asserts that the block is pending with the expected alarm or, for
    /// `None`, orphaned with no alarm.
    async fn check(&mut self, expected: Option<(AlarmKind, &str)>) {
        self.settler.run_steps(5).await;
        let step = self.settler.step().await;
        let alarms = self.settler.alarms.list();
        let orphaned = self.ledger.view(|view| view.totals()).blocks_orphaned;
        assert_eq!(orphaned, u64::from(expected.is_none()), "{step}");
        match (expected, &alarms[..]) {
            (None, []) => {}
            (Some((kind, text)), [alarm]) if alarm.kind == kind && alarm.detail.contains(text) => {}
            _ => panic!("expected {expected:?}, but: {step}, {alarms:?}"),
        }
    }
}

#[tokio::test]
async fn orphaning_requires_local_daemon_and_second_one_in_cluster() {
    for (own, borrowed, nodes, problem) in [
        (1, 0, 1, None),
        (1, 1, 3, None),
        (2, 0, 3, None),
        (1, 0, 3, Some("a second opinion is required")),
        (0, 2, 3, Some("no Monero daemon of its own")),
    ] {
        let mut leader = Leader::new(own, borrowed, nodes).await;
        let alarm = problem.map(|text| (AlarmKind::DaemonMissing, text));
        leader.check(alarm).await;
    }
}

/// Covers both remedies in `ops/runbooks/DaemonsDisagree.md` for a cluster with a single daemon.
#[tokio::test]
async fn second_daemon_or_operator_unblocks_orphaning() {
    for adds_daemon in [true, false] {
        let mut leader = Leader::new(1, 0, 3).await;
        let cause = "a second opinion is required";
        leader.check(Some((AlarmKind::DaemonMissing, cause))).await;
        if adds_daemon {
            leader.daemons.set_members(vec![daemon(0), daemon(1)]);
            leader.daemons.poll().await;
        } else {
            // The command that `raftpool block discard` proposes.
            leader.ledger.apply(discard_block([7; 32], "the explorer shows another block"));
        }
        leader.check(None).await;
        let ledger = &leader.ledger;
        assert!(ledger.view(|view| view.blocks_maturing()).is_empty());
        assert_eq!(ledger.view(|view| view.accounts()).immature_atomic, 0);
        assert_eq!(ledger.view(|view| view.accounts()).owed_atomic(), 0);
        assert!(ledger.view(|view| view.verify()).is_empty());
    }
}

#[tokio::test]
async fn missing_view_key_raises_alarm_until_wallet_provides_it() {
    let mut leader = Leader::new(1, 1, 2).await;
    let key = leader.peer.0.lock().take();
    let cause = "view key: the wallet of node 2: this node has no wallet";
    leader.check(Some((AlarmKind::NoWallet, cause))).await;
    *leader.peer.0.lock() = key;
    leader.check(None).await;
}
