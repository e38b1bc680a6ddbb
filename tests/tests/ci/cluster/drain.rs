//! The commands, signals and upgrade script that drain nodes under load. The simulation covers how
//! miners and leadership move.

use std::process::Stdio;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::load::{Load, LoadOptions, NodeSelection};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions, executable};
use raftpool_tests::wait;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::time::error::Elapsed;

const READY: &str = "/readyz?for=stratum";

/// Three nodes, each with miners that reconnect to any node after a disconnect.
pub(crate) struct DrainFixture {
    pub(crate) pool: Arc<ClusterPool>,
    pub(crate) load: Load,
}

impl DrainFixture {
    pub(crate) async fn start() -> Result<Self> {
        Self::start_with(PoolOptions::default()).await
    }

    pub(crate) async fn start_with(pool: PoolOptions) -> Result<Self> {
        let pool = ClusterPool::start(ClusterOptions { pool, ..ClusterOptions::plain() }).await?;
        let options = LoadOptions {
            miners: 12,
            depth: 4,
            shares_per_second: 5,
            password: "d=1",
            selection: NodeSelection::Roaming,
        };
        let load = Load::start(&pool, &options, 7);
        let fixture = Self { pool, load };
        for id in 1..=3 {
            fixture.wait_for_miners(id).await?;
        }
        Ok(fixture)
    }

    pub(crate) fn member(&self, id: u64) -> Result<Arc<Member>> {
        self.pool.member(id)
    }

    pub(crate) async fn connections(&self, id: u64) -> Result<u64> {
        let status = self.member(id)?.process.run_cli_json(&["node", "status"], &[])?;
        Ok(status["connections"].as_u64().unwrap_or(0))
    }

    pub(crate) async fn wait_for_miners(&self, id: u64) -> Result<()> {
        wait::until_true("miners come to the node", || async {
            Ok(self.connections(id).await? > 0)
        })
        .await
    }

    /// Connects miners that stay until they are disconnected. A drain disconnects the first miner at
    /// once, so it takes most of its period only on a node with several.
    pub(crate) async fn add_idle_miners(&self, id: u64) -> Result<()> {
        let stratum = self.member(id)?.process.stratum();
        let stratum = stratum.context("the node serves no miners")?;
        for _ in 0..8 {
            let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "idle", "x").await?;
            tokio::spawn(async move { while miner.read_one(DEADLINE).await.is_ok() {} });
        }
        Ok(())
    }

    pub(crate) async fn wait_for_readiness(&self, id: u64, expected: u16) -> Result<()> {
        self.wait_for_status(id, READY, expected).await
    }

    pub(crate) async fn wait_for_status(&self, id: u64, path: &str, expected: u16) -> Result<()> {
        let process = &self.member(id)?.process;
        process.wait_for_probe(path, expected).await
    }

    /// Readiness alone is no evidence of a drain: it also fails while a quorum responds slowly.
    pub(crate) async fn wait_until_draining(&self, id: u64) -> Result<()> {
        let process = &self.member(id)?.process;
        process.wait_for_metric("raftpool_node_draining", |value| value == 1.0).await?;
        ensure!(process.probe(READY).await? == 503, "node {id} is ready");
        Ok(())
    }

    /// Starts a drain that outlasts the test, and returns its output up to the first disconnection.
    pub(crate) async fn start_long_drain(&self, id: u64) -> Result<String> {
        self.add_idle_miners(id).await?;
        let mut command = tokio::process::Command::new(executable()?)
            .args(["node", "drain"])
            .arg(self.member(id)?.process.config_file())
            .args(["--over", "3600s"])
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let mut reader = BufReader::new(command.stdout.take().context("no output")?);
        let mut output = String::new();
        while !output.contains("is disconnecting its miners") {
            let read = tokio::time::timeout(DEADLINE, reader.read_line(&mut output)).await;
            ensure!(matches!(read, Ok(Ok(1..))), "{read:?} after: {output}");
        }
        Ok(output)
    }

    /// Returns the drain phase of node `id`, as reported by the public API of node `via`.
    pub(crate) async fn drain_phase(&self, id: u64, via: u64) -> Result<Value> {
        let nodes = self.member(via)?.process.api("/api/v1/nodes").await?;
        let items = nodes["items"].as_array().into_iter().flatten();
        let mut found = items.filter(|node| node["id"] == id);
        Ok(found.next().map_or(Value::Null, |node| node["drain_phase"].clone()))
    }

    /// Stops the load and compares the miners' responses with the ledger of node `via`.
    pub(crate) async fn assert_no_share_lost(self, via: u64) -> Result<()> {
        let Self { pool, load } = self;
        ensure!(load.wait_for_shares(50, HEALING_DEADLINE).await, "no share is accepted any more");
        load.stop_and_compare(&[pool.member(via)?]).await?;
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn drain_commands_are_reflected_in_readiness_status_and_metrics() -> Result<()> {
    let fixture = DrainFixture::start().await?;
    let drained = fixture.pool.leader().await?;
    let other = drained % 3 + 1;
    let process = &fixture.member(drained)?.process;
    let address = process.stratum();
    fixture.wait_for_readiness(drained, 200).await?;
    fixture.wait_for_status(drained, "/readyz?for=leader", 200).await?;

    ensure_contains(&fixture.start_long_drain(drained).await?, "reports not ready")?;
    fixture.wait_until_draining(drained).await?;
    let rejection = fixture.member(other)?;
    let rejection = rejection.process.cli_error(&["node", "drain"], &[])?;
    ensure_contains(&rejection, &format!("node {drained} is being drained"))?;
    ensure!(fixture.connections(drained).await? > 0, "all left at once");

    // The period of a running drain cannot be shortened.
    process.run_cli(&["node", "undrain"], &[])?;
    let output = process.run_cli(&["node", "drain"], &["--over", "1s"])?;
    ensure_contains(&output, "is drained")?;
    ensure!(fixture.connections(drained).await? == 0);
    fixture.wait_for_status(drained, "/readyz?for=leader", 503).await?;
    ensure!(process.probe("/readyz?for=api").await? == 200);
    ensure!(process.metric("raftpool_node_draining").await? == 1.0);
    fixture.wait_for_miners(other).await?;
    wait::until_true("the other nodes report the drain", || async {
        let table = fixture.pool.health().await?;
        ensure_contains(&table.status.to_string(), "\"drain_phase\":\"drained\"")?;
        let phase = fixture.drain_phase(drained, other).await?;
        Ok(phase == "drained")
    })
    .await?;
    let new_miner = ScriptedMiner::connect(address.expect("it serves"), MINERS[0], "late", "x");
    let error = new_miner.await.err().context("a drained node takes miners")?;
    ensure!(!error.is::<Elapsed>(), "a drained node lets miners wait");

    process.run_cli(&["node", "undrain"], &[])?;
    fixture.wait_for_readiness(drained, 200).await?;
    fixture.wait_for_miners(drained).await?;
    ensure!(process.metric("raftpool_node_draining").await? == 0.0);
    fixture.assert_no_share_lost(other).await
}

#[tokio::test(flavor = "multi_thread")]
async fn terminated_leader_drains_first_and_exits_cleanly() -> Result<()> {
    let fixture = DrainFixture::start().await?;
    let stopped = fixture.pool.leader().await?;
    let other = stopped % 3 + 1;
    let process = &fixture.member(stopped)?.process;
    process.terminate().await?;
    let code = process.exit_code().await?;
    ensure!(code == Some(0), "exit code {code:?}: {}", process.log());
    let log = process.log();
    let phases = ["waiting", "leaving", "drained"];
    let positions = phases.map(|phase| log.find(&format!("phase=\"{phase}\"")));
    ensure!(positions[0].is_some() && positions.is_sorted(), "{log}");
    ensure!(fixture.pool.leader().await? != stopped);
    let error = fixture.member(other)?.process.cli_error(&["node", "drain"], &[])?;
    ensure_contains(&error, &format!("node {stopped} is unreachable"))?;
    process.start(&[]).await?;
    ensure!(process.run_cli_json(&["node", "status"], &[])?["drain_phase"].is_null());
    fixture.assert_no_share_lost(other).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_signal_stops_a_node_at_once() -> Result<()> {
    let fixture =
        DrainFixture::start_with(PoolOptions { stop_wait_ms: 600_000, ..PoolOptions::default() })
            .await?;
    let process = &fixture.member(1)?.process;
    fixture.wait_for_readiness(1, 200).await?;
    process.terminate().await?;
    fixture.wait_until_draining(1).await?;
    process.terminate().await?;
    let code = process.exit_code().await?;
    ensure!(code == Some(0), "exit code {code:?}: {}", process.log());
    fixture.assert_no_share_lost(2).await
}
