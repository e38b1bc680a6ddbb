//! Seeded damage to any file in the data directory of a real process (P1, P15).
//!
//! The test acts only as a supervisor, which restarts a node that has exited.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use raftpool_store::Damage;
use raftpool_testkit::{Random, copy_all};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::credited_by_worker;
use raftpool_tests::wait;

use crate::fixtures::health::run_command;

const SNAPSHOT_ENTRIES: u64 = 20;
const ENTRIES_KEPT: u64 = 5;
const SHARES_PER_CONNECTION: u64 = 7;

#[tokio::test(flavor = "multi_thread")]
async fn cluster_repairs_a_few_files() -> Result<()> {
    damage_cluster(1, 3).await
}

#[tokio::test(flavor = "multi_thread")]
async fn standalone_node_repairs_or_reports_a_few_files() -> Result<()> {
    damage_standalone(3, 4).await
}

pub(crate) async fn damage_cluster(seed: u64, rounds: u64) -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        snapshot_entries: SNAPSHOT_ENTRIES,
        log_entries_kept: ENTRIES_KEPT,
        ..ClusterOptions::plain()
    })
    .await?;
    let mut run = Run::new(seed);
    for _ in 0..rounds {
        let leader = pool.leader().await?;
        let member = pool.member(run.random.pick(&[leader, leader % 3 + 1]))?;
        println!("node {}, while node {leader} leads", member.id);
        run.mine(&member.process).await?;
        run.damage_and_stop(&member.process, &member.data_directory()).await?;
        run.mine(&member.process).await?;
        scrub_at_next_start(&member.process, &member.data_directory()).await?;
        run.mine(&member.process).await?;
        remove_copies(&member.data_directory())?;
        ensure!(pool.wait_healthy(HEALING_DEADLINE).await?.voters() == [1, 2, 3]);
    }
    pool.wait_for_same_ledger().await
}

pub(crate) async fn damage_standalone(seed: u64, rounds: u64) -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let node = &pool.node;
    node.append_to_config(&format!(
        "\n[storage]\nsnapshot_entries = {SNAPSHOT_ENTRIES}\nlog_entries_kept = {ENTRIES_KEPT}\n"
    ))?;
    // A backup would outlive the rounds that return to an earlier copy of the data.
    node.append_to_config(&format!(
        "[backup]\ndirectory = \"unused\"\ninterval_ms = {}\n",
        i64::MAX
    ))?;
    let data = pool.directory().join("data");
    let mut run = Run::new(seed);
    for _ in 0..rounds {
        node.kill().await;
        let intact = tempfile::tempdir()?;
        copy_all(&data, intact.path())?;
        let receipts = run.receipts;
        run.mine(node).await?;
        run.damage_and_stop(node, &data).await?;
        let (_, findings) = run_command(node, &["doctor"], &[])?;
        // This node has neither a peer nor a backup.
        if !findings.contains("a peer") {
            run.mine(node).await?;
            scrub_at_next_start(node, &data).await?;
            run.mine(node).await?;
            node.verify_ledger()?;
            remove_copies(&data)?;
            continue;
        }
        println!("it cannot be repaired");
        scrub_at_next_start(node, &data).await?;
        let logged = node.log().len();
        // It runs for as long as it does not need the damaged records.
        let _ = node.start(&[]).await;
        let is_reported = || async { ensure_contains(&node.log()[logged..], "is damaged") };
        wait::until_ok("the node reports the damage", is_reported).await?;
        node.kill().await;
        fs::remove_dir_all(&data)?;
        copy_all(intact.path(), &data)?;
        run.receipts = receipts;
    }
    Ok(())
}

/// Stands in for the periodic scrub, so that no damage remains hidden until the next round.
async fn scrub_at_next_start(node: &NodeProcess, data: &Path) -> Result<()> {
    node.kill().await;
    Ok(fs::write(data.join("verify-at-start"), [])?)
}

/// A copy raises an alert, and a node repairs itself only while it has room for another.
fn remove_copies(data: &Path) -> io::Result<()> {
    Damage::copies(data).iter().try_for_each(fs::remove_dir_all)
}

struct Run {
    random: Random,
    receipts: Receipts,
}

#[derive(Debug, Clone, Copy, Default)]
struct Receipts {
    submitted: u64,
    accepted: u64,
}

#[derive(Debug, Clone, Copy)]
enum NodeState {
    Running,
    Killed,
    Stopped,
}

#[derive(Debug, Clone, Copy)]
enum Change {
    Flip,
    Zero,
    Shorten,
    Delete,
}

impl Run {
    fn new(seed: u64) -> Self {
        Self { random: Random::new(seed), receipts: Receipts::default() }
    }

    /// Starts the node until it accepts shares, and checks its ledger against all receipts.
    async fn mine(&mut self, node: &NodeProcess) -> Result<()> {
        let run = tokio::sync::Mutex::new(&mut *self);
        let credited = wait::until_ok("the node accepts shares", || async {
            if !node.is_running().await {
                node.start(&[]).await?;
            }
            run.lock().await.submit(node).await?;
            credited_by_worker(node, MINERS[0]).await
        });
        let credited: u64 = credited.await?.values().sum();
        let Receipts { submitted, accepted } = self.receipts;
        ensure!((accepted..=submitted).contains(&credited), "{credited} of {:?}", self.receipts);
        Ok(())
    }

    async fn submit(&mut self, node: &NodeProcess) -> Result<()> {
        // A damaged node may never serve again, so `connect_miner` would wait in vain.
        let stratum = node.stratum().context("the node does not serve miners")?;
        // At a rising difficulty, so many shares without a block would raise an alert.
        let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "rig", "d=1000").await?;
        for count in 1..=SHARES_PER_CONNECTION {
            self.receipts.submitted += 1;
            miner.submit_and_wait(1).await?;
            ensure!(miner.accepted == count, "{:?}", miner.rejected);
            self.receipts.accepted += 1;
        }
        Ok(())
    }

    async fn damage_and_stop(&mut self, node: &NodeProcess, data: &Path) -> Result<()> {
        let state = self.random.pick(&[NodeState::Running, NodeState::Killed, NodeState::Stopped]);
        match state {
            NodeState::Running => {}
            NodeState::Killed => node.kill().await,
            NodeState::Stopped => ensure!(node.stop().await),
        }
        print!("{state:?}: ");
        while let Err(error) = self.damage(data) {
            // A running node removes files.
            ensure!(error.kind() == io::ErrorKind::NotFound, error);
        }
        // Whatever a damaged node still accepts must survive.
        let _ = self.submit(node).await;
        if self.random.chance(500) {
            node.stop().await;
        }
        node.kill().await;
        Ok(())
    }

    /// Draws the kind of file first, so that numerous tables do not crowd out the others.
    fn damage(&mut self, data: &Path) -> io::Result<()> {
        let mut kinds = BTreeMap::new();
        collect_by_kind(data, &mut kinds)?;
        let kind = self.random.pick(&Vec::from_iter(kinds.values()));
        let path = self.random.pick(&Vec::from_iter(kind));
        let file = File::options().read(true).write(true).open(path)?;
        let size = file.metadata()?.len();
        let offset = self.random.below(size.max(1));
        let change =
            self.random.pick(&[Change::Flip, Change::Zero, Change::Shorten, Change::Delete]);
        println!("{change:?} at {offset} of {size} in {}", path.display());
        match change {
            Change::Flip => {
                let mut byte = [0];
                file.read_exact_at(&mut byte, offset)?;
                file.write_all_at(&[byte[0] ^ (1 << self.random.below(8))], offset)
            }
            Change::Zero => file.write_all_at(&vec![0; (size - offset).min(4096) as usize], offset),
            Change::Shorten => file.set_len(offset),
            Change::Delete => fs::remove_file(path),
        }
    }
}

/// Groups the files that have data, except RocksDB's text logs, by their path without its digits.
fn collect_by_kind(directory: &Path, kinds: &mut BTreeMap<String, Vec<PathBuf>>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            collect_by_kind(&path, kinds)?;
        } else if path.metadata()?.len() > 0 && !path.to_string_lossy().contains("/LOG") {
            let kind = path.to_string_lossy().replace(char::is_numeric, "");
            let files = kinds.entry(kind).or_default();
            files.push(path);
            files.sort();
        }
    }
    Ok(())
}
