//! A node that cannot commit releases its miners, and says so everywhere (guarantee P6).

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::proxy::ProxyLink;
use raftpool_tests::wait;

const REASON: &str = "this node cannot store shares at the moment, use another node";

async fn connect(member: &Member) -> Result<ScriptedMiner> {
    member.process.connect_miner(MINERS[0], "rig", "x").await
}

async fn expect_accepted_share(miner: &mut ScriptedMiner) -> Result<()> {
    let before = miner.accepted;
    miner.submit_and_wait(1).await?;
    ensure!(miner.accepted > before, "{:?}", miner.rejected);
    Ok(())
}

/// Reads until the node closes the connection, and checks the reason that it gave.
async fn expect_release(mut miner: ScriptedMiner) -> Result<()> {
    let reading = async {
        loop {
            if let Err(error) = miner.read_one(DEADLINE).await {
                return error;
            }
        }
    };
    let error = tokio::time::timeout(DEADLINE, reading).await.context("the miner is kept")?;
    ensure_contains(&format!("{error:#}"), REASON)
}

/// Checks that logins, readiness and the status agree, and returns the status text.
async fn expect_unavailable(pool: &ClusterPool, member: &Member) -> Result<String> {
    wait::until_ok("logins are rejected with the reason", || async {
        let error = connect(member).await.err().context("a login succeeded")?;
        ensure_contains(&format!("{error:#}"), REASON)
    })
    .await?;
    ensure!(member.process.probe("/readyz?for=stratum").await? == 503);
    wait::until_ok("the status gives the reason", || async {
        let output = pool.run_command_on(member, &["status"], &[]).await?;
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        ensure_contains(&text, "not serving miners: cannot store shares")?;
        Ok(text)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_that_loses_its_majority_releases_its_miners_until_it_can_commit() -> Result<()> {
    let options = ClusterOptions::plain();
    let pool = ClusterPool::start(options).await?;
    let survivor = pool.member(pool.leader().await?)?;
    let mut miner = connect(&survivor).await?;
    expect_accepted_share(&mut miner).await?;
    let mut others = pool.members();
    others.retain(|member| member.id != survivor.id);
    for member in &others {
        member.process.kill().await;
    }
    expect_release(miner).await?;
    let status = expect_unavailable(&pool, &survivor).await?;
    ensure_contains(&status, "cannot reach a majority of the voters")?;
    ensure_contains(&status, "cut off")?;
    ensure!(!status.contains(&format!("node {} is the leader in", survivor.id)), "{status}");

    for member in &others {
        member.process.start(&[]).await?;
    }
    pool.wait_healthy(HEALING_DEADLINE).await?;
    expect_accepted_share(&mut connect(&survivor).await?).await
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_that_receives_no_entries_admits_no_miners_until_it_is_current() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::default()).await?;
    let leader = pool.leader().await?;
    let (behind, healthy) = (pool.member(leader % 3 + 1)?, pool.member(leader)?);
    let (released, mut staying) = (connect(&behind).await?, connect(&healthy).await?);
    // Both links are held, so that a change of leader makes no difference.
    for other in (1..=3).filter(|id| *id != behind.id) {
        pool.links.set(other, behind.id, ProxyLink::HELD);
    }
    expect_accepted_share(&mut staying).await?;
    expect_release(released).await?;
    expect_accepted_share(&mut staying).await?;

    behind.process.kill().await;
    behind.process.start(&[]).await?;
    expect_unavailable(&pool, &behind).await?;
    pool.links.heal();
    pool.wait_healthy(HEALING_DEADLINE).await?;
    expect_accepted_share(&mut connect(&behind).await?).await
}
