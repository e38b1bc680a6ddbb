//! The `subjects` topic: what it reports, and what it keeps private.

use anyhow::{Context, Result};
use raftpool_ledger::testing::{close_coin, finalize_version, hold_address, set_paused};
use serde_json::{Value, json};

use super::Client;
use crate::browser::Browser;
use crate::support::{ALICE, BOB, TestPool};

/// Returns the subjects of all events up to the one that completes `wanted`, sorted.
async fn until_changed(client: &mut Client, wanted: &[&str]) -> Result<Vec<String>> {
    let mut seen = Vec::<String>::new();
    while !wanted.iter().all(|subject| seen.iter().any(|it| it == subject)) {
        let mut event = client.until("subjects").await?.pop().context("no event")?;
        seen.extend(serde_json::from_value::<Vec<String>>(event.data["subjects"].take())?);
    }
    // The nodes are polled on a schedule of their own.
    seen.retain(|subject| subject != "connect");
    seen.sort();
    seen.dedup();
    Ok(seen)
}

/// Reads up to a new share, because a stream may repeat the subjects with which it has opened.
async fn skip_repetitions(pool: &TestPool, client: &mut Client) -> Result<()> {
    pool.credit(BOB, "rig", 500)?;
    let index = pool.json("/api/v1/pool").await?["index"].as_u64();
    while client.until("pool").await?.pop().and_then(|it| it.data["index"].as_u64()) < index {}
    Ok(())
}

async fn topic_of(browser: &Browser) -> Result<String> {
    browser.get("/api/v1/account").await?.text("event_topic")
}

#[tokio::test]
async fn stream_names_what_has_changed_and_nothing_private() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    pool.credit(BOB, "rig", 500)?;
    let browser = pool.register("farm").await?;
    browser.follow(ALICE).await?;
    let (of_miner, of_account) = (format!("miner:{ALICE}"), topic_of(&browser).await?);
    let mut public = Client::open(&pool, &format!("pool,subjects,{of_miner}"), None).await?;
    let mut own = Client::open(&pool, &format!("pool,subjects,{of_account}"), None).await?;
    // The miner is compared last.
    until_changed(&mut public, &["miner"]).await?;
    until_changed(&mut own, &["account", "miner"]).await?;
    skip_repetitions(&pool, &mut public).await?;
    skip_repetitions(&pool, &mut own).await?;

    pool.clock.advance(1);
    pool.credit(BOB, "rig", 500)?;
    pool.propose(hold_address(BOB, true))?;
    browser.post("/api/v1/account/groups", json!({"name": "barn"})).await?.expect(201)?;
    assert_eq!(until_changed(&mut own, &["account"]).await?, ["account"]);
    pool.propose(hold_address(ALICE, true))?;
    assert_eq!(until_changed(&mut public, &["miner"]).await?, ["miner"]);
    assert_eq!(until_changed(&mut own, &["miner"]).await?, ["miner"]);

    browser.delete("/api/v1/account/session").await?.expect(204)?;
    until_changed(&mut own, &["account"]).await.map(drop)
}

#[tokio::test]
async fn pause_and_closure_reach_open_and_new_streams() -> Result<()> {
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    pool.propose(finalize_version(1))?;
    let mut client = Client::open(&pool, "pool,subjects", None).await?;
    until_changed(&mut client, &["branding", "coins", "incidents", "settings"]).await?;
    skip_repetitions(&pool, &mut client).await?;
    pool.propose(set_paused(true, "a fork"))?;
    let paused = ["incidents", "settings"];
    assert_eq!(until_changed(&mut client, &paused).await?, paused);
    pool.propose(close_coin(true))?;
    until_changed(&mut client, &["coins"]).await?;

    let mut late = Client::open(&pool, "subjects", None).await?;
    let events = late.until("subjects").await?;
    let subjects = events[1].data["subjects"].as_array().context("no subjects")?;
    assert!(subjects.contains(&Value::from("coins")), "{events:?}");
    Ok(())
}
