//! An honest mining-only node at a round trip of 300 ms, while everything around it changes (P1, P16).

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::processes::MINERS;
use raftpool_tests::proxy::ProxyLink;
use raftpool_tests::upgrade::{Release, UpgradeBinaries};
use raftpool_tests::wait;
use serde_json::json;
use tokio::sync::oneshot;

use super::restart_with;
use crate::fixtures::health::wait_until_serving;

const SHARE_PAUSE: Duration = Duration::from_millis(50);

struct Fixture {
    pool: Arc<ClusterPool>,
    region: Arc<Member>,
}

impl Fixture {
    async fn start(files: &UpgradeBinaries) -> Result<Self> {
        let pool = ClusterPool::start(ClusterOptions {
            program: Some(files.old.clone()),
            // An election must end well within the 10 s for which a share waits.
            election_timeout_ms: 1_500,
            heartbeat_ms: 400,
            // A snapshot would hide the outcomes of the batches that it contains.
            snapshot_entries: 100_000,
            ..ClusterOptions::default()
        })
        .await?;
        let region = pool.start_new_node().await?;
        let id = region.id.to_string();
        pool.retry_command(&["add"], &[&id, &region.address().to_string()]).await?;
        pool.retry_command(&["restrict"], &[&id, "--reason=rented"]).await?;
        // The restriction rotates the CA, which must not overlap the events.
        pool.wait_healthy(HEALING_DEADLINE).await?;
        for voter in 1..=3 {
            pool.links.set_both(
                voter,
                region.id,
                ProxyLink { delay_ms: 150, ..ProxyLink::default() },
            );
        }
        Ok(Self { pool, region })
    }

    /// Mines on the region before, during and after an event. Returns the number of shares, all of
    /// which must be accepted on one connection.
    async fn mine_during(&self, event: impl Future<Output = Result<()>>) -> Result<u64> {
        wait_until_serving(&self.region.process).await?;
        let mut miner = self.region.process.connect_miner(MINERS[0], "rig", "d=1000").await?;
        miner.submit_and_wait(2).await?;
        let (finish, mut finished) = oneshot::channel();
        let mining = tokio::spawn(async move {
            while finished.try_recv().is_err() {
                miner.submit_and_wait(2).await?;
                tokio::time::sleep(SHARE_PAUSE).await;
            }
            miner.submit_and_wait(2).await?;
            ensure!(miner.rejected.is_empty(), "{:?}", miner.rejected);
            Ok(miner.accepted)
        });
        let result = event.await;
        // A miner that has already failed reports why below.
        let _ = finish.send(());
        result?;
        mining.await?
    }

    async fn lead(&self, node_id: u64) -> Result<()> {
        self.pool.retry_command(&["transfer"], &[&node_id.to_string()]).await
    }

    async fn set(&self, key: &str, value: &str) -> Result<()> {
        let voter = self.pool.member(1)?;
        voter.process.retry_cli(&["pool", "set"], &[key, value, "--yes"]).await.map(drop)
    }

    async fn change_terms(&self, difficulty: u64, fee: &str) -> Result<()> {
        self.set("pplns_fee", fee).await?;
        self.pool.network.control("auto_mine", json!({"difficulty": difficulty})).await?;
        self.pool.network.produce_block_for(&[&self.region.process]).await
    }

    async fn kill_leader(&self) -> Result<()> {
        let leader = self.pool.member(self.pool.leader().await?)?;
        leader.process.kill().await;
        leader.proxy.as_ref().context("no proxy")?.set_listening(false);
        wait::until_true("a new leader", || async { Ok(self.pool.leader().await? != leader.id) })
            .await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_a_retarget_new_fees_and_a_failover_cost_a_distant_region_no_share() -> Result<()>
{
    let files = UpgradeBinaries::launchers(&Release::Previous.program()?)?;
    let fixture = Fixture::start(&files).await?;
    let Fixture { pool, region } = &fixture;
    let restart = async |id| restart_with(pool, &*pool.member(id)?, &files.new).await;

    let under_a_newer_leader = async {
        restart(1).await?;
        fixture.lead(1).await?;
        fixture.change_terms(3_000_000_000, "2%").await
    };
    let mut shares = fixture.mine_during(under_a_newer_leader).await.context("a newer leader")?;

    fixture.lead(2).await?;
    restart(region.id).await?;
    let under_an_older_leader = async {
        restart(3).await?;
        restart(2).await?;
        pool.retry_command(&["finalize"], &[]).await?;
        fixture.set("mining_only_hashrate_max", "100000").await
    };
    shares += fixture.mine_during(under_an_older_leader).await.context("an older leader")?;

    // This miner reads nothing, so it keeps a job that the restarted leader has never offered.
    let mut slow = region.process.connect_miner(MINERS[1], "slow", "d=1000").await?;
    let under_a_restarted_leader = async {
        fixture.change_terms(40_000_000_000, "0.5%").await?;
        restart(3).await?;
        fixture.lead(3).await?;
        slow.submit_and_wait(1).await?;
        ensure!(slow.accepted == 1, "{:?}", slow.rejected);
        pool.wait_healthy(HEALING_DEADLINE).await.map(drop)
    };
    shares += fixture.mine_during(under_a_restarted_leader).await.context("a restarted leader")?;
    shares += fixture.mine_during(fixture.kill_leader()).await.context("a failover")?;

    let expected = shares + slow.accepted;
    wait::until_ok("each share is credited once", || async {
        let totals = region.process.api("/api/v1/pool").await?["totals"].take();
        ensure!(totals["shares"] == expected, "expected {expected} shares: {totals}");
        Ok(())
    })
    .await
}
