//! Triggers the most important alerts end to end: Prometheus scrapes real nodes and evaluates the
//! rules in `ops/prometheus` while each failure is injected. None of them may fire beforehand.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::load::{Load, LoadOptions, NodeSelection};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use raftpool_tests::prometheus::Prometheus;
use raftpool_tests::scenario::{atomic, find_block, hashing_options, mine_until, mine_until_paid};
use raftpool_tests::wait;
use serde_json::{Value, json};

use crate::fixtures::health::run_command;

/// A payout threshold that no balance reaches.
const UNREACHABLE_THRESHOLD: u64 = 1_000_000_000_000_000;
/// Long enough that a stalled process does not cause an election.
const ELECTION_TIMEOUT_MS: u64 = 1_500;

struct AlertFixture {
    pool: Arc<ClusterPool>,
    prometheus: Prometheus,
    load: Load,
}

impl AlertFixture {
    async fn begin() -> Result<Self> {
        let pool = ClusterPool::start(ClusterOptions {
            election_timeout_ms: ELECTION_TIMEOUT_MS,
            ..ClusterOptions::plain()
        })
        .await?;
        // Templates only stay fresh while the chain advances.
        let moving = json!({"every_ms": 500});
        pool.network.control("auto_mine", moving).await?;
        let options = LoadOptions {
            miners: 6,
            depth: 4,
            shares_per_second: 2,
            password: "d=1",
            selection: NodeSelection::Roaming,
        };
        let load = Load::start(&pool, &options, 7);
        let mut fixture = Self { pool, prometheus: Prometheus::start().await?, load };
        fixture.watch()?;
        fixture.prometheus.wait_for_scrapes().await?;
        Ok(fixture)
    }

    fn watch(&mut self) -> Result<()> {
        let members = self.pool.members();
        let nodes: Vec<&NodeProcess> = members.iter().map(|member| &member.process).collect();
        self.prometheus.set_targets(&nodes)
    }

    async fn bad_shares(&self) -> Result<()> {
        let mut miner = self.pool.member(1)?.process.connect_miner(MINERS[0], "bad", "d=1").await?;
        // An unknown job does not cause a ban, so the share can be repeated indefinitely.
        let share = json!({"id": 9, "method": "mining.submit",
            "params": ["bad", "ffffffffffff", "00000000000000ff"]});
        let firing = self.prometheus.wait_firing(&["RejectRateHigh"]);
        tokio::pin!(firing);
        let mut ticks = tokio::time::interval(std::time::Duration::from_millis(100));
        loop {
            tokio::select! {
                firing = &mut firing => return firing,
                _ = ticks.tick() => miner.send(&share).await?,
            }
        }
    }

    async fn drained(&self) -> Result<()> {
        let process = &self.pool.member(2)?.process;
        process.run_cli(&["node", "drain"], &["--over", "0s"])?;
        self.prometheus.wait_firing(&["DrainedTooLong"]).await?;
        process.run_cli(&["node", "undrain"], &[])?;
        self.prometheus.wait_resolved(&["DrainedTooLong"]).await
    }

    async fn daemon_down(&self) -> Result<()> {
        let alerts = ["DaemonUnhealthy", "TemplateStale"];
        let switch = |on| self.pool.network.control("daemon", json!({"daemon": 0, "on": on}));
        switch(false).await?;
        self.prometheus.wait_firing(&alerts).await?;
        switch(true).await?;
        self.prometheus.wait_resolved(&alerts).await
    }

    async fn paused(&self) -> Result<()> {
        let process = &self.pool.member(3)?.process;
        process.run_cli(&["payout", "pause"], &["--reason", "a rehearsal"])?;
        self.prometheus.wait_firing(&["PayoutsPaused"]).await?;
        process.run_cli(&["payout", "resume"], &[])?;
        self.prometheus.wait_resolved(&["PayoutsPaused"]).await
    }

    /// Kills a follower and then the leader. In the other order, the last node could be a leader
    /// that keeps reporting itself as one.
    async fn node_failures(&mut self) -> Result<()> {
        let alerts = ["NodeDown", "NoLeader", "InsufficientMembers"];
        let first = self.pool.member(self.pool.leader().await? % 3 + 1)?;
        first.process.kill().await;
        self.prometheus.wait_firing(&alerts[..1]).await?;
        // A slow scrape of a survivor can raise it briefly.
        self.prometheus.wait_resolved(&["InsufficientMembers"]).await?;
        let leader = wait::until("a survivor leads", DEADLINE, || async {
            Ok(self.pool.leader_now().await.filter(|id| *id != first.id))
        })
        .await?;
        let second = self.pool.member(leader)?;
        second.process.kill().await;
        self.prometheus.wait_firing(&alerts).await?;
        for member in [first, second] {
            member.process.start(&[]).await?;
        }
        self.watch()?;
        self.pool.wait_healthy(HEALING_DEADLINE).await?;
        self.prometheus.wait_resolved(&alerts).await
    }

    /// A lost quorum does not raise this alert, because the nodes then release their miners.
    async fn idle_miners(self) -> Result<()> {
        let process = &self.pool.member(1)?.process;
        let connect = || process.connect_miner(MINERS[0], "idle", "d=1");
        let _miner = wait::until_ok("the node admits miners", connect).await?;
        self.prometheus.wait_resolved(&["NoSharesAccepted"]).await?;
        self.load.stop().await;
        self.prometheus.wait_firing(&["NoSharesAccepted"]).await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn node_and_daemon_failures_raise_alerts() -> Result<()> {
    let mut fixture = AlertFixture::begin().await?;
    none_fires_except(&fixture.prometheus, &[]).await?;
    fixture.bad_shares().await?;
    fixture.drained().await?;
    fixture.daemon_down().await?;
    fixture.paused().await?;
    fixture.node_failures().await?;
    fixture.idle_miners().await
}

#[tokio::test(flavor = "multi_thread")]
async fn diverged_node_exits_and_raises_alerts_after_restart() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        election_timeout_ms: ELECTION_TIMEOUT_MS,
        ..ClusterOptions::default()
    })
    .await?;
    let options = LoadOptions {
        miners: 6,
        depth: 4,
        shares_per_second: 8,
        password: "d=1",
        selection: NodeSelection::Roaming,
    };
    let load = Load::start(&pool, &options, 7);
    let corrupted = pool.member(pool.leader().await? % 3 + 1)?;
    corrupted.set_faults("corrupt_state\n")?;
    wait::until("the node ends", 2 * DEADLINE, || async {
        Ok((!corrupted.process.is_running().await).then_some(()))
    })
    .await?;
    corrupted.set_faults("")?;
    // Restart the node, as its supervisor would.
    corrupted.process.start(&[]).await?;
    let mut prometheus = Prometheus::start().await?;
    let members = pool.members();
    let nodes: Vec<&NodeProcess> = members.iter().map(|member| &member.process).collect();
    prometheus.set_targets(&nodes)?;
    prometheus.wait_firing(&["LedgerDiverged", "NodeStopped"]).await?;
    // This alert fires until the other two nodes have been scraped once.
    prometheus.wait_resolved(&["InsufficientMembers"]).await?;
    let alive = corrupted.process.probe("/livez").await?;
    let ready = corrupted.process.probe("/readyz").await?;
    ensure!((alive, ready) == (200, 503), "{alive} and {ready}");
    let (code, error) = run_command(&corrupted.process, &["node", "status"], &[])?;
    ensure!(code == 3 && error.contains("cluster replace"), "{error}");
    ensure!(corrupted.process.stop().await, "it did not stop cleanly");
    load.stop().await;
    Ok(())
}

async fn monitored_pool(options: PoolOptions) -> Result<(Pool, Prometheus)> {
    let pool = Pool::start(options).await?;
    pool.network.produce_blocks(2).await?;
    let mut prometheus = Prometheus::start().await?;
    prometheus.set_targets(&[&pool.node])?;
    prometheus.wait_for_scrapes().await?;
    // `TemplateStale` is expected because no blocks arrive.
    none_fires_except(&prometheus, &["TemplateStale"]).await?;
    Ok((pool, prometheus))
}

/// Waits until only `allowed` alerts fire. With the shortened rules, a single slow fsync or scrape
/// raises an alert briefly.
async fn none_fires_except(prometheus: &Prometheus, allowed: &[&str]) -> Result<()> {
    wait::until("no other alert fires", 2 * DEADLINE, || async {
        let firing = prometheus.firing().await?;
        let is_quiet = firing.iter().all(|name| allowed.contains(&name.as_str()));
        ensure!(is_quiet, "{firing:?} fire in a healthy pool");
        Ok(Some(()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn pending_approval_and_foreign_spend_raise_alerts() -> Result<()> {
    let (pool, prometheus) = monitored_pool(hashing_options()).await?;
    let node = &pool.node;
    node.apply_settings("payout_approval_above_atomic = 0")?;
    find_block(&pool).await?;
    mine_until(&pool, "a payout waits", "/api/v1/pool", |response| {
        (response["payouts"]["open"]["awaits_approval"] == json!(true)).then_some(())
    })
    .await?;
    prometheus.wait_firing(&["ApprovalWanted", "PayoutStuck"]).await?;
    node.run_cli(&["payout", "approve"], &[])?;
    mine_until_paid(&pool).await?;
    prometheus.wait_resolved(&["ApprovalWanted", "PayoutStuck"]).await?;

    pool.control("foreign_spend", json!({"amount_atomic": 1})).await?;
    find_block(&pool).await?;
    mine_until(&pool, "payouts are paused", "/api/v1/pool", |response| {
        response["payouts"]["paused_reason"].as_str().map(drop)
    })
    .await?;
    prometheus.wait_firing(&["ForeignSpend", "PayoutsPaused"]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn underfunded_wallet_and_stray_block_raise_alerts() -> Result<()> {
    let options =
        PoolOptions { payout_threshold_atomic: UNREACHABLE_THRESHOLD, ..hashing_options() };
    let (pool, prometheus) = monitored_pool(options).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    mine_until(&pool, "the block is settled", "/api/v1/pool", |response| {
        (response["totals"]["blocks_maturing"] == json!(0)).then_some(())
    })
    .await?;
    let uncovered =
        [MINERS[1], "--credit", "5000 XEL", "--account", "deposits", "--force", "--reason", "test"];
    node.run_cli(&["miner", "adjust"], &uncovered)?;
    node.replace_in_config(&UNREACHABLE_THRESHOLD.to_string(), "1000000")?;
    node.run_cli(&["pool", "apply"], &["--yes"])?;
    let firing = prometheus.wait_firing(&["WalletBelowLiabilities"]);
    mine_during(&pool, firing).await?;

    let miner = json!({"count": 1, "miner": pool.network.addresses.pool_address});
    pool.control("produce_blocks", miner).await?;
    mine_during(&pool, prometheus.wait_firing(&["StrayBlocks"])).await?;
    let owed = pool.api("/api/v1/pool").await?;
    let owed = atomic(&owed["accounts"]["balances_atomic"]).context("balances")?;
    ensure!(owed > 0, "nobody is owed anything");
    Ok(())
}

/// Produces blocks until `condition` completes.
async fn mine_during(pool: &Pool, condition: impl Future<Output = Result<()>>) -> Result<()> {
    tokio::pin!(condition);
    let mining = async {
        wait::until("never", 2 * DEADLINE, || async {
            let one = json!({"count": 1});
            pool.control("produce_blocks", one).await?;
            Ok(None::<Value>)
        })
        .await
        .map(drop)
    };
    tokio::select! {
        result = &mut condition => result,
        mining = mining => mining,
    }
}
