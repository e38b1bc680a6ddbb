//! An outage of real nodes reaches an operator as one mail, and its end as another. The newest mail
//! stays true through restarts and failures of the relay (guarantee P17).

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::{Result, ensure};
use raftpool_tests::account::TestBrowser;
use raftpool_tests::cluster::{ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::wait;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use crate::fixtures::accounts::{api, text, three_nodes};
use crate::fixtures::mail::MailServer;

const OPERATOR: &str = "operator@mail.example";
/// Every alarm links to this page, and no security notification does.
const ALARM_LINK: &str = "/account/notifications";
/// Longer than a node waits before it reports an outage.
const OUTAGE: Duration = Duration::from_secs(130);
const REBOOT: Duration = Duration::from_secs(180);
/// The file in which a node records its outages.
const RECORD: &str = "interruptions.json";

#[tokio::test(flavor = "multi_thread")]
async fn a_reboot_sends_no_mail_and_the_loss_of_all_daemons_sends_one() -> Result<()> {
    let (pool, mut mail, _) = start().await?;
    let leader = pool.member(pool.leader().await?)?;
    ensure!(leader.process.stop().await, "it did not stop cleanly");
    sleep(REBOOT).await;
    leader.process.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;

    let switch = |on| pool.network.control("daemon", json!({"daemon": 0, "on": on}));
    switch(false).await?;
    let body = expect_next(&mut mail, "CRITICAL: Miners cannot mine").await?;
    ensure_contains(&body, "raftpool help DaemonUnhealthy")?;
    switch(true).await?;
    expect_next(&mut mail, "Resolved: Miners can mine again").await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_voter_sends_one_mail_although_it_restarts() -> Result<()> {
    let (pool, mut mail, _) = start().await?;
    let survivor = pool.member(pool.leader().await? % 3 + 1)?;
    let mut others = pool.members();
    others.retain(|member| member.id != survivor.id);
    for member in &others {
        member.process.kill().await;
    }
    let body = expect_next(&mut mail, "CRITICAL: The pool may be down").await?;
    ensure_contains(&body, "only 1 of 3 voters are reachable")?;

    survivor.process.kill().await;
    survivor.process.start(&[]).await?;
    sleep(OUTAGE).await;
    for member in &others {
        member.process.start(&[]).await?;
    }
    expect_next(&mut mail, "Resolved: The quorum is restored").await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_newest_mail_is_true_throughout_a_bad_night() -> Result<()> {
    let (pool, mut mail, mut operator) = start().await?;
    let switch = async |program: &str, on| {
        pool.network.control(program, json!({program: 0, "on": on})).await.map(drop)
    };
    switch("wallet", false).await?;
    expect_next(&mut mail, "CRITICAL: Payouts have stopped").await?;

    let follower = pool.member(pool.leader().await? % 3 + 1)?;
    ensure!(follower.process.stop().await, "it did not stop cleanly");
    follower.process.start(&[]).await?;
    let early = timeout(REBOOT, mail.mail(OPERATOR, ALARM_LINK)).await;
    ensure!(early.is_err(), "the restart has sent {early:?}");

    mail.permit_relaying(false)?;
    for (is_on, events) in [(false, 1), (true, 2)] {
        switch("daemon", is_on).await?;
        await_queued(&mut operator, "mining_stopped", events).await?;
    }
    mail.permit_relaying(true)?;
    let body = expect_next(&mut mail, "CRITICAL: Payouts have stopped").await?;
    ensure_contains(&body, "Miners can mine again.\nThe problem began on")?;

    switch("wallet", true).await?;
    let body = expect_next(&mut mail, "Resolved: Payouts are running again").await?;
    ensure!(!body.contains(" since "), "a problem is still open");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_quorum_is_reported_afterwards_if_the_relay_failed_with_it() -> Result<()> {
    let (pool, mut mail, _) = start().await?;
    mail.permit_relaying(false)?;
    for id in [1, 2] {
        pool.member(id)?.process.kill().await;
    }
    sleep(OUTAGE).await;
    for id in [1, 2] {
        pool.member(id)?.process.start(&[]).await?;
    }
    pool.wait_healthy(HEALING_DEADLINE).await?;
    mail.permit_relaying(true)?;
    let body = expect_next(&mut mail, "Resolved: The quorum is restored").await?;
    ensure_contains(&body, "The problem began on")
}

/// Waits until the operator's history has this many events of one alarm.
async fn await_queued(operator: &mut TestBrowser, name: &str, events: usize) -> Result<()> {
    let deadline = Instant::now() + 3 * OUTAGE;
    loop {
        let history = operator.send("GET", "/notices", Value::Null).await?.expect(200)?.to_string();
        if history.matches(name).count() >= events {
            return Ok(());
        }
        ensure!(Instant::now() < deadline, "{history}");
        sleep(Duration::from_secs(2)).await;
    }
}

async fn start() -> Result<(Arc<ClusterPool>, MailServer, TestBrowser)> {
    let mut mail = MailServer::start().await?;
    let pool = three_nodes(mail.sections()).await?;
    pool.network.control("auto_mine", json!({"every_ms": 5_000})).await?;
    let leader = pool.member(pool.leader().await?)?;
    let mut operator = TestBrowser::register(api(&leader.process)?, "boss").await?;
    leader.process.run_cli(&["account", "role"], &["boss", "viewer"])?;
    mail.confirm(&mut operator, OPERATOR).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    await_recorded_start(&pool).await?;
    Ok((pool, mail, operator))
}

/// Each node records once a second whether it admits miners, and dates a crash by its last record. A
/// crash in the pool's first second would overlap the other nodes' starts, and count as more outages.
async fn await_recorded_start(pool: &ClusterPool) -> Result<()> {
    let members = pool.members();
    let files = Vec::from_iter(members.iter().map(|it| it.data_directory().join(RECORD)));
    for file in &files {
        wait::until_true("the node has recorded that it admits miners", || async {
            let record: Value = serde_json::from_slice(&std::fs::read(file)?)?;
            Ok(record["downtime"]["xelis"]["is_down"] == false)
        })
        .await?;
    }
    let started_at = SystemTime::now();
    for file in &files {
        wait::until_true("the node has renewed its record", || async {
            Ok(file.metadata()?.modified()? > started_at)
        })
        .await?;
    }
    Ok(())
}

/// Checks the subject of the next alarm, and returns its body.
async fn expect_next(mail: &mut MailServer, subject: &str) -> Result<String> {
    let started = Instant::now();
    let alarm = mail.mail(OPERATOR, ALARM_LINK).await?;
    let (received, body) = (text(&alarm["headers"]["subject"])?, text(&alarm["text"])?);
    println!("after {:.0?}: {received}\n{body}", started.elapsed());
    ensure_contains(&received, subject)?;
    Ok(body)
}
