//! Test pool with one mining server and two fake daemons.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::coin::CoinCluster;
use raftpool_ledger::command::Share;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{
    MemoryCluster, add_coin, change_settings, finalize_version, sample_coin_settings,
    sample_settings,
};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, Outcome, cluster, compose};
use raftpool_monero_chain::{Address, Daemon, DaemonSet, Network, coin};
use raftpool_monero_mining::miner::{Miner, MinerError};
use raftpool_monero_mining::{Feed, Hasher, MoneroDeps, start};
use raftpool_stratum::{Availability, NodeIdentity, StratumConfig, StratumDeps, StratumServer};
use raftpool_testkit::{DEADLINE, TestClock, eventually};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpStream;

use crate::fakes::{Chain, FakeDaemon, FakeHasher};

pub const MINER: &str = "42ey1afDFnn4886T7196doS9GPMzexD9gXpsZJDwVjeRVdFCSoHnv7KPbBeGpzJBzHRCAs9UxqeoyFQMYbqSWYTfJJQAWDm";
pub const POOL: &str = "47Amm36YGKF8dtWAKNyyjMcSPoxvgZ25G31FjDCJKU2nBCDanRzuJTtNaRqVQMAKdDDRzSy3X7B4RjkuX3VRDMY7TPhUXC6";

/// The recorded conversations with XMRig.
pub const CONVERSATIONS: [&str; 2] =
    [include_str!("../testdata/xmrig.jsonl"), include_str!("../testdata/xmrig-nicehash.jsonl")];

const NOW_MS: u64 = 1_700_000_000_000;
/// Returns each line of a conversation and whether the miner sent it.
pub fn parse_conversation(conversation: &str) -> Vec<(bool, Value)> {
    let entries = conversation.lines();
    let entries = entries.map(|entry| serde_json::from_str::<Value>(entry).unwrap());
    entries.map(|entry| (entry["from"] == "miner", entry["line"].clone())).collect()
}

pub fn decode_hex(text: &Value) -> Vec<u8> {
    hex::decode(text.as_str().unwrap()).unwrap()
}

/// Reads a job's difficulty as XMRig does, from a target of four or eight bytes.
pub fn difficulty_of(job: &Value) -> u64 {
    let target = decode_hex(&job["target"]);
    match <[u8; 4]>::try_from(target.as_slice()) {
        Ok(compact) => (u32::MAX / u32::from_le_bytes(compact)).into(),
        Err(_) => u64::MAX / u64::from_le_bytes(target.try_into().unwrap()),
    }
}

/// Advances the tokio clock. Verifier threads are not affected.
pub async fn advance_clock(seconds: u64) {
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(seconds)).await;
    tokio::time::resume();
}

#[track_caller]
pub fn assert_rejected<T>(result: Result<T, MinerError>, expected: &str) {
    match result {
        Err(MinerError::Rejected(message)) => assert!(message.contains(expected), "{message}"),
        other => panic!("expected `{expected}`, got {:?}", other.err()),
    }
}

pub struct Pool {
    pub server: StratumServer,
    pub feed: Feed,
    pub availability: Availability,
    pub memory: Arc<MemoryCluster>,
    pub cluster: Arc<dyn Cluster>,
    pub daemons: [Arc<FakeDaemon>; 2],
    pub set: DaemonSet,
    pub hasher: Arc<FakeHasher>,
    registry: prometheus::Registry,
}

impl Pool {
    pub async fn start() -> Self {
        Self::start_with(|_, _| {}).await
    }

    /// Starts the pool and waits for its first job.
    pub async fn start_with(change: impl FnOnce(&mut StratumConfig, &mut MoneroDeps)) -> Self {
        let memory = Arc::new(MemoryCluster::new());
        let monero = add_coin(coin().to_definition(), sample_coin_settings());
        let settings = change_settings(sample_settings());
        for body in [settings, finalize_version(1), monero] {
            let committed = memory.propose_now(compose("test", NOW_MS, body));
            assert_eq!(committed.unwrap().outcome, Outcome::Done);
        }
        let cluster = CoinCluster::wrap(memory.clone(), coin().params.id);
        let daemons = [FakeDaemon::new("first"), FakeDaemon::new("second")];
        let members = daemons.iter().map(|fake| Daemon::new(fake.clone()));
        let set = DaemonSet::new(Network::Regtest, members.collect());
        let (hasher, registry) = (Arc::new(FakeHasher::default()), prometheus::Registry::new());
        let mut config = StratumConfig::new(vec![([127, 0, 0, 1], 0).into()]);
        config.section.minimum_difficulty = 1;
        config.limits.job_refresh_ms = 600_000;
        config.section.target_share_interval_ms = 30_000;
        // Scripts submit far faster than real miners.
        config.section.share_interval_max_ms = 0;
        // On the tests' small networks, a share may be a whole block.
        config.limits.window_shares_min = 1;
        config.section.grace_heights = 0;
        let mut monero = MoneroDeps {
            daemons: set.clone(),
            hasher: hasher.clone(),
            pool_address: Address::parse(POOL, Network::Regtest).unwrap(),
            network: Network::Regtest,
            reconnect_to: None,
        };
        change(&mut config, &mut monero);
        let availability = Availability::always();
        let parts = StratumDeps {
            cluster: cluster.clone(),
            clock: TestClock::at(NOW_MS),
            registry: registry.clone(),
            identity: NodeIdentity { node_id: 1, epoch: 1 },
            availability: availability.clone(),
        };
        let (server, feed) = start(config, parts, monero).await.unwrap();
        set.poll().await;
        eventually("mining starts", || feed.status().is_mining()).await;
        Self { server, feed, memory, cluster, daemons, set, hasher, registry, availability }
    }

    pub fn address(&self) -> SocketAddr {
        self.server.local_addresses()[0]
    }

    /// Connects a miner as worker `rig` with a fixed difficulty.
    pub async fn connect(&self, difficulty: u64) -> Result<Miner, MinerError> {
        let hasher: Arc<dyn Hasher> = Arc::new(FakeHasher::default());
        let login = format!("{MINER}.rig+{difficulty}");
        Miner::connect(self.address(), &login, Some(hasher)).await
    }

    /// Applies `change` to both daemons and polls them.
    pub async fn change(&self, change: impl Fn(&mut Chain)) {
        for daemon in &self.daemons {
            change(&mut daemon.chain.lock());
        }
        self.set.poll().await;
    }

    /// Appends a block, applies `change` and waits for the job on the new tip.
    pub async fn grow(&self, change: impl Fn(&mut Chain)) {
        self.change(|chain| {
            chain.grow();
            change(chain);
        })
        .await;
        let height = self.daemons[0].chain.lock().ids.len() as u64;
        eventually("the template arrives", || {
            self.feed.template().is_some_and(|job| job.height == height)
        })
        .await;
    }

    /// Returns the number of shares credited to one of `MINER`'s workers.
    pub fn credited(&self, worker: &str) -> u64 {
        let worker =
            cluster::read(&*self.cluster, |state| LedgerView::new(state).worker(MINER, worker));
        worker.unwrap().map_or(0, |worker| worker.shares)
    }

    /// Credits a share as if another node had accepted it.
    pub fn credit(&self, share: Share) {
        let mut commands = self.memory.proposals().into_iter();
        let batch = commands.find(|command| matches!(command.body, Some(Body::CreditShares(_))));
        let mut command = batch.unwrap();
        if let Some(Body::CreditShares(batch)) = &mut command.body {
            batch.batch.as_mut().unwrap().node_id = 2;
            batch.shares = vec![share];
        }
        self.memory.propose_now(command).unwrap();
    }

    pub fn last_share(&self) -> Share {
        let mut bodies = self.memory.proposals().into_iter().rev();
        let share = bodies.find_map(|command| match command.body? {
            Body::CreditShares(batch) => batch.shares.last().cloned(),
            _ => None,
        });
        share.unwrap()
    }

    /// Returns the value of the metric series with this label value.
    pub fn metric(&self, name: &str, label: &str) -> u64 {
        use prometheus::Encoder;
        let mut text = Vec::new();
        let encoder = prometheus::TextEncoder::new();
        encoder.encode(&self.registry.gather(), &mut text).unwrap();
        let (text, label) = (String::from_utf8(text).unwrap(), format!("\"{label}\"}} "));
        let mut series = text.lines().filter(|line| line.starts_with(name));
        let value = series.find_map(|line| line.split_once(label.as_str()));
        value.map_or(0, |(_, value)| value.parse().unwrap())
    }

    pub async fn socket(&self) -> Socket {
        let stream = TcpStream::connect(self.address()).await.unwrap();
        Socket(BufReader::new(stream).lines())
    }
}

/// A raw connection for sending arbitrary lines.
pub struct Socket(Lines<BufReader<TcpStream>>);

impl Socket {
    pub async fn send(&mut self, line: &str) {
        self.0.get_mut().write_all(format!("{line}\n").as_bytes()).await.unwrap();
    }

    pub async fn request(&mut self, line: &str) -> Value {
        self.send(line).await;
        self.read().await
    }

    pub async fn call(&mut self, method: &str, params: Value) -> Value {
        let request = json!({"id": 1, "jsonrpc": "2.0", "method": method, "params": params});
        self.request(&request.to_string()).await
    }

    /// Reads the next message, or returns `Null` at end of stream. Cancel safe.
    pub async fn read(&mut self) -> Value {
        let line = tokio::time::timeout(DEADLINE, self.0.next_line()).await;
        line.unwrap().unwrap().map_or(Value::Null, |line| serde_json::from_str(&line).unwrap())
    }
}

#[track_caller]
pub fn assert_error(response: &Value, expected: &str) {
    let message = response["error"]["message"].as_str().unwrap_or_default();
    assert!(message.contains(expected), "{response}");
}
