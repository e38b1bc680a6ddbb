//! A test cluster on loopback, and clients that call its nodes.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use raftpool_ledger::testing::{change_settings, sample_settings};
use raftpool_ledger::{Cluster, compose};
use raftpool_store::Fault;
use raftpool_testkit::eventually_async;
use tempfile::TempDir;
use tokio::sync::Mutex;

use crate::network::{Channels, Dialer, Method, PeerClient, PeerRpcError, Purpose, peer};
use crate::testing::{CLUSTER, config, identity};
use crate::trust::certificates::CertificateStore;
use crate::{CertificateAuthority, PeerSettings, RaftNode};

pub const DEADLINE: Duration = Duration::from_secs(10);
/// Much longer than an unblocked response takes.
pub const NO_RESPONSE_WAIT: Duration = Duration::from_secs(1);
/// A call's target node ID and address.
pub type Peer = (u64, String);

pub struct TestCluster {
    pub root: TempDir,
    pub authority: CertificateAuthority,
    pub nodes: BTreeMap<u64, Arc<RaftNode>>,
}

pub fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_millis() as u64
}

struct WallClock;

impl raftpool_ledger::Clock for WallClock {
    fn now_ms(&self) -> u64 {
        now_ms()
    }
}

/// A disk whose `fsync` blocks while the lock is held.
#[derive(Default)]
pub struct SlowDisk(pub Mutex<()>);

impl Fault for SlowDisk {
    fn before_log_sync(&self) -> io::Result<()> {
        drop(self.0.blocking_lock());
        Ok(())
    }
}

impl TestCluster {
    /// Starts a cluster that node 1 has bootstrapped.
    pub async fn single_node() -> Self {
        let root = tempfile::tempdir().unwrap();
        let authority = CertificateAuthority::create(&root.path().join("ca"), CLUSTER, now_ms());
        let mut fixture = Self { authority: authority.unwrap(), root, nodes: BTreeMap::new() };
        fixture.start(1, Vec::new()).await;
        fixture.nodes[&1].bootstrap_cluster().await.unwrap();
        fixture
    }

    /// Starts a cluster in which nodes 1 to 3 are voters.
    pub async fn three_nodes() -> Self {
        let mut fixture = Self::single_node().await;
        let one = fixture.nodes[&1].clone();
        let settings = compose("test", 1, change_settings(sample_settings()));
        one.propose(settings).await.unwrap();
        for id in [2, 3] {
            fixture.start(id, Vec::new()).await;
            one.add_learner(id, &fixture.address(id)).await.unwrap();
        }
        let is_promoted = async || one.promote(&[2, 3], false).await.is_ok();
        eventually_async("all vote", is_promoted).await;
        fixture
    }

    /// Creates another CA for the same cluster ID.
    pub fn authority(&self, name: &str) -> CertificateAuthority {
        CertificateAuthority::create(&self.root.path().join(name), CLUSTER, now_ms()).unwrap()
    }

    pub fn certificates(&self, id: u64) -> PathBuf {
        let directory = self.root.path().join(format!("certificates-{id}"));
        if !directory.exists() {
            self.authority.issue(&directory, id, &[], now_ms()).unwrap();
        }
        directory
    }

    pub async fn start(&mut self, id: u64, seeds: Vec<String>) {
        self.start_on(id, seeds, None).await;
    }

    pub async fn start_on(&mut self, id: u64, seeds: Vec<String>, disk: Option<Arc<dyn Fault>>) {
        let mut config = config(self.root.path().join(format!("node-{id}")), id);
        config.fault = disk;
        config.clock = Some(Arc::new(WallClock));
        // These tests assume a stable leader, so a stalled process must not cause an election.
        config.timing.election_timeout_ms = 2_000;
        config.peers = Some(PeerSettings {
            listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            address: "127.0.0.1:0".to_owned(),
            certificates: self.certificates(id),
            seeds,
            authority: None,
            connect_from: None,
        });
        let node = RaftNode::start(config).await.unwrap();
        self.nodes.insert(id, node);
    }

    pub async fn shutdown(&self) {
        for node in self.nodes.values() {
            node.shutdown().await;
        }
    }

    pub fn address(&self, id: u64) -> String {
        self.nodes[&id].peer_address().unwrap().to_string()
    }

    pub fn peer(&self, id: u64) -> Peer {
        (id, self.address(id))
    }

    pub fn client(&self, id: u64) -> TestClient {
        TestClient::new(&self.certificates(id), id)
    }

    pub fn client_with_authority(&self, authority: &CertificateAuthority, id: u64) -> TestClient {
        let directory = self.root.path().join(format!("stranger-{id}"));
        authority.issue(&directory, id, &[], now_ms()).unwrap();
        TestClient::new(&directory, id)
    }
}

/// A client that holds a node's certificate.
pub struct TestClient(pub Channels);

impl TestClient {
    pub fn new(directory: &Path, id: u64) -> Self {
        let store = Arc::new(CertificateStore::open(directory, identity(id)).unwrap());
        let registry = Arc::default();
        let dialer = Dialer::new(None).unwrap();
        Self(Channels::new(identity(id), 7, store, registry, dialer))
    }

    pub async fn call<Q, A>(
        &self,
        (id, address): &Peer,
        message: Q,
        method: impl Method<Q, A>,
    ) -> Result<A, PeerRpcError> {
        self.0.call((*id, address), Purpose::Control, DEADLINE, message, method).await
    }

    /// Queries the status, and returns the ID of the node that responded.
    pub async fn status(&self, peer: &Peer) -> Result<u64, PeerRpcError> {
        let status = self.call(peer, peer::StatusRequest {}, PeerClient::status);
        Ok(status.await?.node_id)
    }
}
