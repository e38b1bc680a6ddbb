//! Miners fail over behind the shipped HAProxy configuration.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::files::repository;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::wait;
use serde_json::Value;

/// The address from which the load balancer connects to the nodes.
const BALANCER: &str = "127.0.0.1";

/// HAProxy running the shipped configuration. Killed on drop.
struct Balancer {
    process: Child,
    miners: SocketAddr,
    statistics: SocketAddr,
}

impl Drop for Balancer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Balancer {
    /// Starts HAProxy, changing only the addresses and the connection limit in the configuration.
    fn start(directory: &Path, nodes: &[(SocketAddr, SocketAddr)]) -> Result<Self> {
        let template = std::fs::read_to_string(repository().join("ops/haproxy/haproxy.cfg"))?;
        let (miners, statistics) = (free_address(), free_address());
        let mut replacements = vec![
            ("maxconn 60000".to_owned(), "maxconn 100".to_owned()),
            ("bind :5077".to_owned(), format!("bind {miners}")),
            ("127.0.0.1:8404".to_owned(), statistics.to_string()),
            // In this test, each node has a different health check port.
            (" check port 8001".to_owned(), " check".to_owned()),
        ];
        for (number, (stratum, health)) in (1..).zip(nodes) {
            let line = format!("server node-{number} 10.0.0.{number}:5079");
            let port = health.port();
            replacements.push((line, format!("server node-{number} {stratum} port {port}")));
        }
        let mut text = template;
        for (from, to) in &replacements {
            ensure!(text.contains(from), "`{from}` is not in the recipe");
            text = text.replace(from, to);
        }
        let file = directory.join("haproxy.cfg");
        std::fs::write(&file, text)?;
        let log = std::fs::File::create(directory.join("haproxy.log"))?;
        let program = ["/usr/sbin/haproxy", "haproxy"];
        let program = program.into_iter().find(|path| Path::new(path).exists());
        let process = Command::new(program.unwrap_or("haproxy"))
            .arg("-f")
            .arg(&file)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()
            .context("run haproxy; `make test-tools` installs it")?;
        Ok(Self { process, miners, statistics })
    }

    /// Returns HAProxy's state for a node, such as `UP` or `DOWN`.
    async fn node_state(&self, number: u64) -> Result<String> {
        let url = format!("http://{}/;csv", self.statistics);
        let table = reqwest::get(url).await?.text().await?;
        let prefix = format!("nodes,node-{number},");
        let line = table.lines().find(|line| line.starts_with(&prefix));
        let state = line.and_then(|line| line.split(',').nth(17));
        state.map(str::to_owned).context("no such node")
    }

    async fn wait_for(&self, number: u64, expected: &str) -> Result<()> {
        wait::until_ok("HAProxy sees the node's state", || async move {
            let state = self.node_state(number).await?;
            ensure!(state == expected, "node {number} is {state}, not {expected}");
            Ok(())
        })
        .await
    }

    async fn connect(&self, worker: &str) -> Result<ScriptedMiner> {
        ScriptedMiner::connect(self.miners, MINERS[0], worker, "x").await
    }
}

/// Adds a PROXY protocol listener to a node and restarts it.
async fn add_listener(process: &NodeProcess) -> Result<()> {
    let file = process.config_file();
    let listener = format!(
        "[[stratum.listener]]\naddress = \"{BALANCER}:0\"\nproxied_from = [\"{BALANCER}/32\"]\n"
    );
    let text = std::fs::read_to_string(&file)? + &listener;
    std::fs::write(&file, text)?;
    ensure!(process.stop().await, "{} did not stop cleanly", process.name());
    process.start(&[]).await
}

/// Returns the addresses of a node's proxied stratum listener and its health listener.
async fn listener_addresses(process: &NodeProcess) -> Result<(SocketAddr, SocketAddr)> {
    wait::until("the node listens for balancers", DEADLINE, || async {
        let addresses = process.addresses().context("not running")?;
        // A node that fails HAProxy's first check gets fewer miners during its slow start.
        ensure!(process.probe("/readyz?for=stratum").await? == 200);
        // HAProxy checks the health listener. Fall back to the API if the binary has none.
        let file: Value = serde_json::from_slice(&std::fs::read(process.addresses_file())?)?;
        let health = file["health"].as_str().and_then(|text| text.parse().ok());
        let stratum = addresses.stratum.get(1).copied();
        Ok(stratum.map(|stratum| (stratum, health.unwrap_or(addresses.api))))
    })
    .await
}

/// Returns the number of shares that the node's ledger has credited to the miner.
async fn credited(process: &NodeProcess) -> Result<u64> {
    let path = format!("/api/v1/miners/{}/workers", MINERS[0]);
    let Some(workers) = process.api_if_found(&path).await? else {
        return Ok(0);
    };
    let workers = workers["items"].as_array().context("items")?;
    let accepted = workers.iter().filter_map(|worker| {
        let count = &worker["shares"];
        count.as_u64().or_else(|| count.as_str()?.parse().ok())
    });
    Ok(accepted.sum())
}

/// Connects six miners with one accepted share each, and checks that every node has some of them.
async fn connect_miners(pool: &ClusterPool, balancer: &Balancer) -> Result<Vec<ScriptedMiner>> {
    let mut miners = Vec::new();
    for number in 0..6 {
        let mut miner = balancer.connect(&format!("rig{number}")).await?;
        miner.submit_and_wait(1).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        miners.push(miner);
    }
    for member in pool.members() {
        let node = &member.process;
        let connections = node.metric("raftpool_stratum_connections").await?;
        let is_fair = (1.0..=3.0).contains(&connections);
        ensure!(is_fair, "node {}: {connections}", member.id);
    }
    Ok(miners)
}

#[tokio::test(flavor = "multi_thread")]
async fn behind_the_haproxy_config_failover_loses_no_accepted_share() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        // A stalled process must not cause an election.
        election_timeout_ms: 1_000,
        ..ClusterOptions::plain()
    })
    .await?;
    let mut nodes = Vec::new();
    for member in pool.members() {
        add_listener(&member.process).await?;
    }
    for member in pool.members() {
        nodes.push(listener_addresses(&member.process).await?);
    }
    let balancer = Balancer::start(pool.root(), &nodes)?;
    for number in 1..=3 {
        balancer.wait_for(number, "UP").await?;
    }

    let miners = connect_miners(&pool, &balancer).await?;
    let leader = pool.leader().await?;
    pool.member(leader)?.process.kill().await;
    let mut acknowledged = 6;
    let mut moved = 0;
    for (number, mut miner) in miners.into_iter().enumerate() {
        // The killed node's miners are disconnected, and reconnect to the same address.
        let is_connected =
            miner.submit_fresh(1).await.is_ok() && miner.read_responses().await.is_ok();
        if !is_connected {
            moved += 1;
            miner = wait::until("a miner is back", DEADLINE, || async {
                Ok(Some(balancer.connect(&format!("rig{number}")).await?))
            })
            .await?;
            miner.submit_and_wait(1).await?;
        }
        // For a miner that stayed connected, the first share is already counted.
        acknowledged += miner.accepted - u64::from(is_connected);
        ensure!(miner.rejected.is_empty(), "{:?}", miner.rejected);
    }
    ensure!((1..=3).contains(&moved), "{moved} of 6 miners were on the node");
    balancer.wait_for(leader, "DOWN").await?;
    ensure!(acknowledged == 12, "{acknowledged} shares were acknowledged");
    let survivor = pool.member(if leader == 1 { 2 } else { 1 })?;
    wait::until_ok("every acknowledged share is in the ledger", || async {
        let credited = credited(&survivor.process).await?;
        ensure!(credited >= acknowledged, "{credited} of {acknowledged}");
        Ok(())
    })
    .await
}
