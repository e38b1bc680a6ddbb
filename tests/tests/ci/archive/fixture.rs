//! Test fixture with several archivers that have separate directories and share an in-memory
//! ledger.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_archive::{
    ArchiveDirectory, Archiver, ArchiverDeps, Holdings, Members, Peers, Report, StepHook,
};
use raftpool_leader::ControlLoop;
use raftpool_ledger::archive::{ArchivedState, Segment, Stage};
use raftpool_ledger::cluster::{BoxFuture, Leadership, read};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Settings;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::{MemoryCluster, sample_settings};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, StateError, compose};
use raftpool_object_storage::Storage;
use raftpool_proto::node::{ArchiveRequest, ArchiveResponse};
use raftpool_testkit::{ClusterHooks, TestClock, copy_all};
use raftpool_tests::files::repository;
use raftpool_tests::history::{History, NEW_YEAR, address};
use raftpool_tests::remote::vault;
use tempfile::TempDir;

const MINERS: u64 = 12;

/// Creates a ledger in which only January is due for archiving.
pub async fn due_state() -> Result<MemoryState> {
    let cluster = Arc::new(MemoryCluster::new());
    let settings = Settings { history_days: 100, ..sample_settings() };
    let finalize = raftpool_ledger::testing::finalize_version(cluster.leadership().term);
    cluster.propose(compose("test", 0, finalize)).await?;
    let mut history = History::begin(cluster.clone(), settings, NEW_YEAR, (MINERS, 2)).await?;
    history.advance_days(133).await?;
    Ok(cluster.state())
}

/// State shared by all nodes.
pub struct Network {
    pub ledger: MemoryCluster,
    pub leader_id: AtomicU64,
    voters: Mutex<Vec<u64>>,
    running: Mutex<BTreeMap<u64, Arc<Holdings>>>,
}

pub struct ArchiveFixture {
    pub network: Arc<Network>,
    /// The directory that simulates remote storage, if any.
    pub remote: Option<PathBuf>,
    pub timeout: Duration,
    archivers: BTreeMap<u64, Archiver>,
    root: TempDir,
}

impl ArchiveFixture {
    /// Creates three voters, none of them running. Node 1 is the leader.
    pub fn new(state: MemoryState, has_remote: bool) -> Result<Self> {
        let root = tempfile::tempdir()?;
        // With one key file for all fixtures, the process derives one key.
        copy_all(
            &repository().join("tests/testdata/encrypted-location"),
            &root.path().join("remote"),
        )?;
        Ok(Self {
            network: Arc::new(Network {
                ledger: MemoryCluster::with_state(state),
                leader_id: 1.into(),
                voters: Mutex::new(vec![1, 2, 3]),
                running: Mutex::default(),
            }),
            remote: has_remote.then(|| root.path().join("remote")),
            timeout: Duration::ZERO,
            archivers: BTreeMap::new(),
            root,
        })
    }

    pub fn directory(&self, node_id: u64) -> PathBuf {
        self.root.path().join(format!("node-{node_id}"))
    }

    /// Returns the path of the remote copy of the file `name`.
    pub async fn remote_path(&self, name: &str) -> Result<PathBuf> {
        let storage = Storage::directory(self.remote.clone().context("no remote")?);
        let (folder, _) = vault(storage).folders_to_write().await?;
        Ok(format!("{folder}/archive/{}", folder.blind(name)).into())
    }

    pub fn set_voters(&self, voters: &[u64]) {
        *lock(&self.network.voters) = voters.to_vec();
    }

    /// Starts a node from its files, with no in-memory state.
    pub fn start(&mut self, node_id: u64, step_hook: Option<StepHook>) {
        let holdings = Holdings::new(Arc::new(ArchiveDirectory::new(self.directory(node_id))));
        lock(&self.network.running).insert(node_id, holdings.clone());
        let network = self.network.clone();
        let node = Arc::new(Node { node_id, network });
        let archiver = Archiver::new(ArchiverDeps {
            coin: CoinId::DEFAULT,
            coin_name: "xelis".into(),
            cluster: node.handle(),
            // Ledger time is monotonic, so a reading of 0 leaves it unchanged.
            clock: TestClock::at(0),
            holdings,
            peers: node,
            remote: self.remote.clone().map(Storage::directory).map(vault),
            scrub_interval: Duration::ZERO,
            grace_period: self.timeout,
            step_hook,
        });
        self.archivers.insert(node_id, archiver);
    }

    pub fn kill(&mut self, node_id: u64) {
        self.archivers.remove(&node_id);
        lock(&self.network.running).remove(&node_id);
    }

    /// Runs `count` rounds on every node and returns the last reports. A node whose hook panics is
    /// killed.
    pub async fn rounds(&mut self, count: usize) -> BTreeMap<u64, Report> {
        let mut reports = BTreeMap::new();
        for _ in 0..count {
            for (node_id, mut archiver) in std::mem::take(&mut self.archivers) {
                match tokio::spawn(async move { (archiver.step().await, archiver) }).await {
                    Ok((report, archiver)) => {
                        reports.insert(node_id, report);
                        self.archivers.insert(node_id, archiver);
                    }
                    Err(_) => self.kill(node_id),
                }
            }
        }
        reports
    }

    pub fn segment(&self) -> Result<Segment> {
        let mut segments = read(&self.network.ledger, |state| LedgerView::new(state).segments())?;
        ensure!(segments.len() <= 1, "{segments:?}");
        segments.pop().context("no segment is sealed")
    }

    pub fn expect_stage(&self, stage: Stage) -> Result<()> {
        let found = self.segment()?.stage;
        ensure!(found == stage, "the segment is {found:?}, not {stage:?}");
        Ok(())
    }

    /// Returns the statements and credits of a sample of miners, read through the node's archive.
    pub fn history(&self, node_id: u64) -> Result<String> {
        let archive = ArchiveDirectory::new(self.directory(node_id));
        let (text, violations) = read(&self.network.ledger, |state| {
            let state = ArchivedState::new(state, &archive);
            let view = LedgerView::new(&state);
            Ok((history_text(&view, (0..MINERS).step_by(4))?, view.verify()?))
        })?;
        ensure!(violations.is_empty(), "{violations:?}");
        Ok(text)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

struct Node {
    node_id: u64,
    network: Arc<Network>,
}

impl Peers for Node {
    fn members(&self) -> Members {
        Members { voters: lock(&self.network.voters).clone(), learners: Vec::new() }
    }

    fn request(
        &self,
        node_id: u64,
        request: ArchiveRequest,
    ) -> BoxFuture<'_, Option<ArchiveResponse>> {
        let holdings = lock(&self.network.running).get(&node_id).cloned();
        Box::pin(async move { Some(holdings?.respond(request).await) })
    }
}

impl ClusterHooks for Node {
    fn ledger(&self) -> &MemoryCluster {
        &self.network.ledger
    }

    fn known_leadership(&self) -> Leadership {
        let leader_id = Some(self.network.leader_id.load(Ordering::SeqCst));
        Leadership { node_id: self.node_id, term: 1, leader_id }
    }
}

pub fn flip_a_bit(path: &Path) -> Result<()> {
    let mut bytes = std::fs::read(path)?;
    bytes[10] ^= 1;
    Ok(std::fs::write(path, bytes)?)
}

/// Formats the complete statements and the credits of the given miners.
pub fn history_text(
    view: &LedgerView<'_>,
    miners: impl Iterator<Item = u64>,
) -> Result<String, StateError> {
    let mut text = String::new();
    for miner in miners.map(address) {
        let mut before = None;
        loop {
            let page = view.statement(&miner, before, 100)?;
            let Some((last, _)) = page.last() else { break };
            before = Some(last.index);
            text += &format!("{page:?}");
        }
        text += &format!("{:?}", view.credits(&miner, None, 200)?);
    }
    Ok(text)
}
