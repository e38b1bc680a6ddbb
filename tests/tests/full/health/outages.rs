//! An outage of three real nodes reaches an operator as one mail, and its end as another (guarantee
//! P17).

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_tests::account::TestBrowser;
use raftpool_tests::cluster::{ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use serde_json::json;
use tokio::time::{Instant, sleep};

use crate::fixtures::accounts::{api, text, three_nodes};
use crate::fixtures::mail::MailServer;

const OPERATOR: &str = "operator@mail.example";
/// Longer than a node waits before it reports an outage.
const OUTAGE: Duration = Duration::from_secs(130);
const REBOOT: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread")]
async fn a_reboot_sends_no_mail_and_the_loss_of_all_daemons_sends_one() -> Result<()> {
    let (pool, mut mail) = start().await?;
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
    let (pool, mut mail) = start().await?;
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

async fn start() -> Result<(Arc<ClusterPool>, MailServer)> {
    let mut mail = MailServer::start().await?;
    let pool = three_nodes(mail.sections()).await?;
    pool.network.control("auto_mine", json!({"every_ms": 5_000})).await?;
    let leader = pool.member(pool.leader().await?)?;
    let mut operator = TestBrowser::register(api(&leader.process)?, "boss").await?;
    leader.process.run_cli(&["account", "role"], &["boss", "viewer"])?;
    mail.confirm(&mut operator, OPERATOR).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    Ok((pool, mail))
}

/// Checks the subject of the next alarm, and returns its body.
async fn expect_next(mail: &mut MailServer, subject: &str) -> Result<String> {
    let started = Instant::now();
    // Every alarm links to this page, and no security notification does.
    let alarm = mail.mail(OPERATOR, "/account/notifications").await?;
    let (received, body) = (text(&alarm["headers"]["subject"])?, text(&alarm["text"])?);
    println!("after {:.0?}: {received}\n{body}", started.elapsed());
    ensure_contains(&received, subject)?;
    Ok(body)
}
