//! Tests that a payout notification is delivered even if the leader dies before sending it. That
//! leader's key does not match the ledger, which guarantees that it cannot have sent the
//! notification.

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::{KEY_FILE, PASSWORD, TestBrowser, create_key_file};
use raftpool_tests::cluster::{ClusterPool, Member};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::MINERS;
use raftpool_tests::scenario::{PoolView, audit_payouts, find_block, mine_until, mine_until_paid};
use raftpool_tests::wait;
use serde_json::{Value, json};

use crate::fixtures::accounts::{TotpApp, api, panel, text, three_nodes};
use crate::fixtures::mail::MailServer;

const MINER: &str = "miner@mail.example";

#[tokio::test(flavor = "multi_thread")]
async fn next_leader_mails_payout_notification() -> Result<()> {
    let mut server = MailServer::start().await?;
    let pool = three_nodes(server.sections()).await?;
    let leader = pool.member(pool.leader().await?)?;
    let (network, node) = (&pool.network, &leader.process);
    let view = PoolView { network, node };
    network.produce_blocks(2).await?;
    node.apply_settings("payout_approval_above_atomic = 0\npayout_two_approvals = true")?;

    TestBrowser::register(api(node)?, "cashier").await?;
    node.run_cli(&["account", "role"], &["cashier", "cashier"])?;
    let mut miner = TestBrowser::register(api(node)?, "miner").await?;
    server.confirm(&mut miner, MINER).await?;
    find_block(view).await?;
    let address = format!("/addresses/{}", MINERS[0]);
    miner.send("PUT", &address, Value::Null).await?.expect(204)?;

    let mismatched = pool.member(leader.id % 3 + 1)?;
    replace_key(&pool, &mismatched).await?;
    check_key_mismatch(&mismatched).await?;
    pool.retry_command(&["transfer"], &[&mismatched.id.to_string()]).await?;
    approve_twice(view).await?;
    mine_until_paid(view).await?;
    ensure!(audit_payouts(view).await? == 1);
    let attempts = mismatched.process.metric("raftpool_notices_total").await?;
    ensure!(attempts == 0.0, "{attempts} tries without the key");
    mismatched.process.kill().await;

    let paid = node.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    let paid = text(&paid["paid_atomic"])?.parse::<f64>()? / 1e8;
    let mail = server.mail(MINER, &format!("{paid} XEL")).await?;
    check_history_and_unsubscribe(&mut miner, &mail).await
}

/// Simulates an operator who generates a separate key file on each node.
async fn replace_key(pool: &ClusterPool, member: &Member) -> Result<()> {
    ensure!(member.process.stop().await, "it did not stop cleanly");
    create_key_file(member.directory())?;
    let file = member.process.config_file();
    let common = pool.root().join(KEY_FILE).display().to_string();
    std::fs::write(&file, std::fs::read_to_string(&file)?.replace(&common, KEY_FILE))?;
    member.process.start(&[]).await
}

async fn check_key_mismatch(member: &Member) -> Result<()> {
    let node = &member.process;
    wait::until_ok("the metric and doctor report the key", || async {
        ensure!(node.metric("raftpool_accounts_key_mismatch").await? == 1.0);
        let stdout = run(&["doctor".as_ref(), node.config_file().as_os_str()])?.stdout;
        let problem = "PROBLEM  accounts: accounts are encrypted with key";
        ensure_contains(&String::from_utf8(stdout)?, problem)
    })
    .await?;
    let body = json!({"name": "newcomer", "password": PASSWORD});
    let mut browser = TestBrowser::new(api(node)?);
    let reply = browser.request_once("POST", "/api/v1/account", &body).await?;
    reply.expect(503).map(drop)
}

/// Approves once from the CLI, where a repeat does not count, and once in the panel.
async fn approve_twice(view: PoolView<'_>) -> Result<()> {
    let node = view.node;
    let id = mine_until(view, "a payout waits", "/api/v1/pool", |response| {
        let open = &response["payouts"]["open"];
        open["id"].as_u64().filter(|_| open["awaits_approval"] == true)
    })
    .await?;
    let status = || node.run_cli(&["payout", "status"], &[]);
    ensure_contains(&status()?, "needs   approval by two operators")?;
    let output = node.run_cli(&["payout", "approve"], &[])?;
    ensure_contains(&output, "is waiting for a second operator's")?;
    ensure_contains(&node.run_cli(&["payout", "approve"], &[])?, "another operator")?;
    ensure_contains(&status()?, "needs   a second operator's approval")?;
    let mut cashier = TestBrowser::new(panel(node)?);
    cashier.log_in("cashier", PASSWORD).await?.expect(201)?;
    let body = json!({"payout_id": id, "reason": "looked at"});
    let without_factor = cashier.request("POST", "/admin/v1/payouts/approve", body.clone());
    ensure_contains(
        &without_factor.await?.expect(403)?.to_string(),
        "must use two-factor authentication",
    )?;
    TotpApp::set_up(&mut cashier).await?;
    let approved = cashier.request("POST", "/admin/v1/payouts/approve", body);
    approved.await?.expect(200)?;
    let status = status()?;
    ensure_contains(&status, "review  approved by otto")?;
    ensure_contains(&status, "review  approved by cashier")
}

async fn check_history_and_unsubscribe(miner: &mut TestBrowser, mail: &Value) -> Result<()> {
    wait::until_ok("the notification is recorded as sent", || async {
        let history = miner.clone().get("/notices").await?.expect(200)?;
        let notifications = history["items"].as_array().context("items")?.iter();
        let payouts_sent =
            notifications.filter(|notification| notification["kind"] == "payout_sent");
        let states: Vec<_> = payouts_sent.map(|notification| &notification["state"]).collect();
        ensure!(states == ["sent"], "{history}");
        Ok(())
    })
    .await?;
    let link = text(&mail["headers"]["list-unsubscribe"])?;
    let path = link.trim_matches(['<', '>', ' ']).strip_prefix("https://pool.example");
    let path = path.context("the link is not that of the configuration")?;
    let reply = TestBrowser::new(miner.node).request("POST", path, Value::Null).await?;
    let contacts = miner.get("/contacts").await?.expect(200)?;
    ensure!(contacts["items"][0]["state"] == "off", "{reply:?}, {contacts}");
    Ok(())
}
