//! Tests `raftpool account`, `raftpool notification`, and changes to a node's key file.

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::{KEY_FILE, PASSWORD, Visitor, make_key};
use raftpool_tests::command::{holds, tell};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, Pool};
use raftpool_tests::wait;
use serde_json::json;

use super::mail::MailServer;
use super::scene::{App, api, options, panel};

#[tokio::test(flavor = "multi_thread")]
async fn what_an_operator_does_to_an_account_decides_whether_it_logs_in() -> Result<()> {
    let pool = Pool::start(options(String::new())).await?;
    let node = &pool.node;
    let account = |verb: &str, words: &[&str]| node.tell(&["account", verb], words);
    let mut at_panel = Visitor::new(panel(node)?);
    let first = account("create", &[" Boss ", "--role", "Owner"])?;
    at_panel.log_in("boss", first.trim()).await?.expect(201)?;
    let second = account("password", &["boss"])?;
    at_panel.log_in("boss", first.trim()).await?.is_refused("login_wrong")?;
    at_panel.log_in("boss", second.trim()).await?.expect(201)?;
    holds(&node.refusal(&["account", "role"], &["boss", "none"])?, "owner")?;

    let mut miner = Visitor::register(api(node)?, "miner").await?;
    at_panel.log_in("miner", PASSWORD).await?.is_refused("forbidden")?;
    ensure!(!account("list", &["--operators"])?.contains("miner"));
    account("role", &["miner", "viewer"])?;
    at_panel.log_in("miner", PASSWORD).await?.expect(201)?;

    App::set_up(&mut miner).await?;
    account("suspend", &["miner", "--reason", "a rehearsal"])?;
    miner.get("").await?.is_refused("login_required")?;
    holds(&account("list", &["--search", "MI"])?, "miner  viewer   suspended  yes")?;
    account("resume", &["miner"])?;
    miner.log_in("miner", PASSWORD).await?.is_refused("second_factor_required")?;
    account("reset-2fa", &["miner"])?;
    miner.log_in("miner", PASSWORD).await?.expect(201)?;
    holds(
        &node.refusal(&["account", "confirm-payee"], &["miner", "xet:other"])?,
        "is not the commission address that the account has chosen",
    )?;
    account("delete", &["miner"])?;
    miner.log_in("miner", PASSWORD).await?.is_refused("login_wrong")?;

    node.apply("registration = \"Approved\"")?;
    let body = json!({"name": "late", "password": PASSWORD});
    miner.send("POST", "", body).await?;
    holds(&account("list", &[])?, "late  -        pending")?;
    ensure!(miner.log_in("late", PASSWORD).await?.status != 201);
    account("resume", &["late"])?;
    miner.log_in("late", PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_notice_arrives_or_fails_in_the_words_of_the_server() -> Result<()> {
    let mut server = MailServer::start().await?;
    let pool = Pool::start(options(server.sections())).await?;
    let (node, test) = (&pool.node, ["notification", "test"]);
    node.kill().await;
    holds(&node.tell(&test, &["--to", " me@Mail.Example "])?, "sent by mail")?;
    let mail = server.mail("me@mail.example", "Test notification").await?;
    ensure!(mail["is_logged_in"] == true, "{mail}");
    for (to, words) in [
        ("nobody@mail.example", "Recipient address rejected"),
        ("+49 151 12345678", "the sms channel is not configured"),
        ("-100123", "--channel"),
    ] {
        holds(&node.refusal(&test, &["--to", to])?, words)?;
    }
    std::fs::write(server.directory.path().join("password"), "another one")?;
    holds(&node.refusal(&test, &["--to", "me@mail.example"])?, "535")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_says_that_it_lacks_the_key_and_a_pool_gets_over_a_lost_one() -> Result<()> {
    let pool = Pool::start(options(String::new())).await?;
    let (node, file) = (&pool.node, pool.directory().join(KEY_FILE));
    Visitor::register(api(node)?, "miner").await?;
    let keys = std::fs::read_to_string(&file)?;

    tell(&["account", "create-key", "--add", &file.display().to_string()])?;
    let both = std::fs::read_to_string(&file)?;
    std::fs::write(&file, Vec::from_iter(both.lines().rev()).join("\n"))?;
    restart(node).await?;
    Visitor::new(api(node)?).log_in("miner", PASSWORD).await?.expect(201)?;

    let (same_number, _) = keys.rsplit_once(':').context("a key")?;
    std::fs::write(&file, format!("{same_number}:{}", "5a".repeat(32)))?;
    restart(node).await?;
    alarm_becomes(node, 1.0).await?;

    let configured = std::fs::read_to_string(node.config_file())?;
    let (without, _) = configured.split_once("[accounts]").context("the section")?;
    std::fs::write(node.config_file(), without)?;
    restart(node).await?;
    alarm_becomes(node, 1.0).await?;
    std::fs::write(node.config_file(), &configured)?;

    node.kill().await;
    std::fs::remove_file(&file)?;
    holds(&node.start_in_vain().await?, "accounts.key_file: cannot read")?;
    make_key(pool.directory())?;
    restart(node).await?;
    alarm_becomes(node, 1.0).await?;
    let password = node.tell(&["account", "password"], &["miner"])?;
    alarm_becomes(node, 0.0).await?;
    let reply = Visitor::new(api(node)?).log_in("miner", password.trim()).await?;
    reply.expect(201).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_rotation_the_new_key_alone_opens_everything() -> Result<()> {
    let mut relay = MailServer::start().await?;
    let pool = Pool::start(options(relay.sections())).await?;
    let (node, file) = (&pool.node, pool.directory().join(KEY_FILE));
    let mut visitor = Visitor::register(api(node)?, "farm").await?;
    let app = App::set_up(&mut visitor).await?;
    relay.confirm(&mut visitor, "farm@example.org").await?;
    let old = std::fs::read_to_string(&file)?;
    tell(&["account", "create-key", "--add", &file.to_string_lossy()])?;
    let both = std::fs::read_to_string(&file)?;
    let new = both.lines().last().context("a new key")?;
    std::fs::write(&file, format!("{new}\n{old}"))?;
    restart(node).await?;
    holds(&node.tell(&["account", "reencrypt"], &[])?, "no account depends on another key")?;

    std::fs::write(&file, new)?;
    restart(node).await?;
    let given = json!({"name": "Farm@example.org", "password": PASSWORD, "code": app.next_code()});
    Visitor::new(api(node)?).send("POST", "/session", given).await?.expect(201)?;
    relay.mail("farm@example.org", "from 127.0.0.1").await?;
    alarm_becomes(node, 0.0).await?;
    ensure!(node.stop().await);
    node.verify_books().map(drop)
}

async fn restart(node: &NodeProcess) -> Result<()> {
    ensure!(node.stop().await, "it did not stop cleanly");
    node.start(&[]).await
}

async fn alarm_becomes(node: &NodeProcess, wanted: f64) -> Result<()> {
    wait::until(&format!("the alarm is {wanted}"), DEADLINE, || async {
        let alarm = node.metric("raftpool_accounts_key_mismatch").await?;
        Ok((alarm == wanted).then_some(()))
    })
    .await
}
