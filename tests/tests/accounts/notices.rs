//! Tests that a payout notification is delivered even if the leader dies before sending it. That
//! leader's key does not match the ledger, which guarantees that it cannot have sent the
//! notification.

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::{KEY_FILE, PASSWORD, Visitor, make_key};
use raftpool_tests::cluster::{ClusterPool, Member};
use raftpool_tests::command::{holds, run};
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::story::{Through, audit_payouts, find_block, mine_until, mine_until_quiet};
use raftpool_tests::wait;
use serde_json::{Value, json};

use super::mail::MailServer;
use super::scene::{api, panel, text, three_nodes};

const MINER: &str = "miner@mail.example";
const OPERATOR: &str = "operator@mail.example";

#[tokio::test(flavor = "multi_thread")]
async fn the_next_leader_mails_the_payout_to_its_miner_and_the_dead_node_to_an_operator()
-> Result<()> {
    let mut server = MailServer::start().await?;
    let pool = three_nodes(server.sections()).await?;
    let leader = pool.member(pool.leader().await?)?;
    let (network, node) = (&pool.network, &leader.process);
    let through = Through { network, node };
    network.control("produce_blocks", json!({"count": 2})).await?;
    node.apply("payout_approval_above_atomic = 0\npayout_two_approvals = true")?;

    let mut operator = Visitor::register(api(node)?, "cashier").await?;
    server.confirm(&mut operator, OPERATOR).await?;
    node.tell(&["account", "role"], &["cashier", "cashier"])?;
    let mut miner = Visitor::register(api(node)?, "miner").await?;
    server.confirm(&mut miner, MINER).await?;
    find_block(through).await?;
    let address = format!("/addresses/{}", MINERS[0]);
    miner.send("PUT", &address, Value::Null).await?.expect(204)?;

    let stranger = pool.member(leader.id % 3 + 1)?;
    give_another_key(&pool, &stranger).await?;
    says_so_and_seals_nothing(&stranger).await?;
    pool.insist(&["transfer"], &[&stranger.id.to_string()]).await?;
    approve_twice(through).await?;
    mine_until_quiet(through).await?;
    ensure!(audit_payouts(through).await? == 1);
    let tries = stranger.process.metric("raftpool_notices_total").await?;
    ensure!(tries == 0.0, "{tries} tries without the key");
    stranger.process.kill().await;

    let paid = node.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    let paid = text(&paid["paid_atomic"])?.parse::<f64>()? / 1e8;
    let mail = server.mail(MINER, &format!("{paid} XEL")).await?;
    let alarm = format!("node {}: unreachable at", stranger.id);
    server.mail(OPERATOR, &alarm).await?;
    is_in_the_history_and_can_be_switched_off(&mut miner, &mail).await
}

/// Simulates an operator who generates a separate key file on each node.
async fn give_another_key(pool: &ClusterPool, member: &Member) -> Result<()> {
    ensure!(member.process.stop().await, "it did not stop cleanly");
    make_key(member.directory())?;
    let file = member.process.config_file();
    let common = pool.root().join(KEY_FILE).display().to_string();
    std::fs::write(&file, std::fs::read_to_string(&file)?.replace(&common, KEY_FILE))?;
    member.process.start(&[]).await
}

async fn says_so_and_seals_nothing(member: &Member) -> Result<()> {
    let node = &member.process;
    wait::until("metric and doctor tell of the key", DEADLINE, || async {
        ensure!(node.metric("raftpool_accounts_key_mismatch").await? == 1.0);
        let said = run(&["doctor".as_ref(), node.config_file().as_os_str()])?.stdout;
        let problem = "PROBLEM  accounts: accounts are encrypted with key";
        holds(&String::from_utf8(said)?, problem).map(Some)
    })
    .await?;
    let body = json!({"name": "newcomer", "password": PASSWORD});
    let mut visitor = Visitor::new(api(node)?);
    let reply = visitor.ask_once("POST", "/api/v1/account", &body).await?;
    reply.expect(503).map(drop)
}

/// Approves once from the CLI, where a repeat does not count, and once in the panel.
async fn approve_twice(through: Through<'_>) -> Result<()> {
    let node = through.node;
    let id = mine_until(through, "a payout waits", "/api/v1/pool", |answer| {
        let open = &answer["payouts"]["open"];
        open["id"].as_u64().filter(|_| open["awaits_approval"] == true)
    })
    .await?;
    let status = || node.tell(&["payout", "status"], &[]);
    holds(&status()?, "needs   approval by two operators")?;
    let told = node.tell(&["payout", "approve"], &[])?;
    holds(&told, "is waiting for a second operator's")?;
    holds(&node.refusal(&["payout", "approve"], &[])?, "another operator")?;
    holds(&status()?, "needs   a second operator's approval")?;
    let mut cashier = Visitor::new(panel(node)?);
    cashier.log_in("cashier", PASSWORD).await?.expect(201)?;
    let body = json!({"payout_id": id, "reason": "looked at"});
    let without_factor = cashier.ask("POST", "/admin/v1/payouts/approve", body.clone());
    holds(&without_factor.await?.expect(403)?.to_string(), "must use two-factor authentication")?;
    super::scene::App::set_up(&mut cashier).await?;
    let approved = cashier.ask("POST", "/admin/v1/payouts/approve", body);
    approved.await?.expect(200)?;
    let status = status()?;
    holds(&status, "review  approved by otto")?;
    holds(&status, "review  approved by cashier")
}

async fn is_in_the_history_and_can_be_switched_off(
    miner: &mut Visitor,
    mail: &Value,
) -> Result<()> {
    wait::until("the notice is noted as sent", DEADLINE, || async {
        let history = miner.clone().get("/notices").await?.expect(200)?;
        let notices = history["items"].as_array().context("items")?.iter();
        let of_payouts = notices.filter(|notice| notice["kind"] == "payout_sent");
        let states: Vec<_> = of_payouts.map(|notice| &notice["state"]).collect();
        ensure!(states == ["sent"], "{history}");
        Ok(Some(()))
    })
    .await?;
    let link = text(&mail["headers"]["list-unsubscribe"])?;
    let path = link.trim_matches(['<', '>', ' ']).strip_prefix("https://pool.example");
    let path = path.context("the link is not that of the configuration")?;
    let reply = Visitor::new(miner.node).ask("POST", path, Value::Null).await?;
    let contacts = miner.get("/contacts").await?.expect(200)?;
    ensure!(contacts["items"][0]["state"] == "off", "{reply:?}, {contacts}");
    Ok(())
}
