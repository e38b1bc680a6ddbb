//! Tests `raftpool account`, `raftpool notification`, and changes to a node's key file.

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::{KEY_FILE, PASSWORD, TestBrowser, create_key_file};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::Pool;
use serde_json::json;

use crate::fixtures::accounts::{TotpApp, api, options, panel};
use crate::fixtures::mail::MailServer;

#[tokio::test(flavor = "multi_thread")]
async fn account_commands_control_login() -> Result<()> {
    let pool = Pool::start(options(String::new())).await?;
    let node = &pool.node;
    let account = |verb: &str, text: &[&str]| node.run_cli(&["account", verb], text);
    let mut panel_browser = TestBrowser::new(panel(node)?);
    let first = account("create", &[" Boss ", "--role", "Owner"])?;
    panel_browser.log_in("boss", first.trim()).await?.expect(201)?;
    let second = account("password", &["boss"])?;
    panel_browser.log_in("boss", first.trim()).await?.expect_error("login_wrong")?;
    panel_browser.log_in("boss", second.trim()).await?.expect(201)?;
    ensure_contains(&node.cli_error(&["account", "role"], &["boss", "none"])?, "owner")?;

    let mut miner = TestBrowser::register(api(node)?, "miner").await?;
    panel_browser.log_in("miner", PASSWORD).await?.expect_error("forbidden")?;
    ensure!(!account("list", &["--operators"])?.contains("miner"));
    account("role", &["miner", "viewer"])?;
    panel_browser.log_in("miner", PASSWORD).await?.expect(201)?;

    TotpApp::set_up(&mut miner).await?;
    account("suspend", &["miner", "--reason", "a rehearsal"])?;
    miner.get("").await?.expect_error("login_required")?;
    ensure_contains(&account("list", &["--search", "MI"])?, "miner  viewer   suspended  yes")?;
    account("resume", &["miner"])?;
    miner.log_in("miner", PASSWORD).await?.expect_error("second_factor_required")?;
    account("reset-2fa", &["miner"])?;
    miner.log_in("miner", PASSWORD).await?.expect(201)?;
    ensure_contains(
        &node.cli_error(&["account", "confirm-payee"], &["miner", "xet:other"])?,
        "is not the commission address that the account has chosen",
    )?;
    account("delete", &["miner"])?;
    miner.log_in("miner", PASSWORD).await?.expect_error("login_wrong")?;

    node.apply_settings("registration = \"Approved\"")?;
    let body = json!({"name": "late", "password": PASSWORD});
    miner.send("POST", "", body).await?;
    ensure_contains(&account("list", &[])?, "late  -        pending")?;
    ensure!(miner.log_in("late", PASSWORD).await?.status != 201);
    account("resume", &["late"])?;
    miner.log_in("late", PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn test_notification_is_delivered_or_reports_server_error() -> Result<()> {
    let mut server = MailServer::start().await?;
    let pool = Pool::start(options(server.sections())).await?;
    let (node, test) = (&pool.node, ["notification", "test"]);
    node.kill().await;
    ensure_contains(&node.run_cli(&test, &["--to", " me@Mail.Example "])?, "sent by mail")?;
    let mail = server.mail("me@mail.example", "Test notification").await?;
    ensure!(mail["is_logged_in"] == true, "{mail}");
    for (to, text) in [
        ("nobody@mail.example", "Recipient address rejected"),
        ("+49 151 12345678", "the sms channel is not configured"),
    ] {
        ensure_contains(&node.cli_error(&test, &["--to", to])?, text)?;
    }
    ensure_contains(&node.usage_error(&test, &["--to", "-100123"])?, "--channel")?;
    std::fs::write(server.directory.path().join("password"), "another one")?;
    ensure_contains(&node.cli_error(&test, &["--to", "me@mail.example"])?, "535")
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_key_raises_alarm_and_pool_recovers_from_key_loss() -> Result<()> {
    let pool = Pool::start(options(String::new())).await?;
    let (node, file) = (&pool.node, pool.directory().join(KEY_FILE));
    TestBrowser::register(api(node)?, "miner").await?;
    let keys = std::fs::read_to_string(&file)?;

    run_cli(&["account", "create-key", "--add", &file.display().to_string()])?;
    let both = std::fs::read_to_string(&file)?;
    std::fs::write(&file, Vec::from_iter(both.lines().rev()).join("\n"))?;
    restart(node).await?;
    TestBrowser::new(api(node)?).log_in("miner", PASSWORD).await?.expect(201)?;

    let (same_number, _) = keys.rsplit_once(':').context("a key")?;
    std::fs::write(&file, format!("{same_number}:{}", "5a".repeat(32)))?;
    restart(node).await?;
    wait_for_key_alarm(node, 1.0).await?;

    let configured = std::fs::read_to_string(node.config_file())?;
    let (without, _) = configured.split_once("[accounts]").context("the section")?;
    std::fs::write(node.config_file(), without)?;
    restart(node).await?;
    wait_for_key_alarm(node, 1.0).await?;
    std::fs::write(node.config_file(), &configured)?;

    node.kill().await;
    std::fs::remove_file(&file)?;
    ensure_contains(&node.start_expecting_failure().await?, "accounts.key_file: cannot read")?;
    create_key_file(pool.directory())?;
    restart(node).await?;
    wait_for_key_alarm(node, 1.0).await?;
    let password = node.run_cli(&["account", "password"], &["miner"])?;
    wait_for_key_alarm(node, 0.0).await?;
    let reply = TestBrowser::new(api(node)?).log_in("miner", password.trim()).await?;
    reply.expect(201).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn new_key_alone_decrypts_everything_after_rotation() -> Result<()> {
    let mut relay = MailServer::start().await?;
    let pool = Pool::start(options(relay.sections())).await?;
    let (node, file) = (&pool.node, pool.directory().join(KEY_FILE));
    let mut browser = TestBrowser::register(api(node)?, "farm").await?;
    let app = TotpApp::set_up(&mut browser).await?;
    relay.confirm(&mut browser, "farm@example.org").await?;
    let old = std::fs::read_to_string(&file)?;
    run_cli(&["account", "create-key", "--add", &file.to_string_lossy()])?;
    let both = std::fs::read_to_string(&file)?;
    let new = both.lines().last().context("a new key")?;
    std::fs::write(&file, format!("{new}\n{old}"))?;
    restart(node).await?;
    ensure_contains(
        &node.run_cli(&["account", "reencrypt"], &[])?,
        "no account depends on another key",
    )?;

    std::fs::write(&file, new)?;
    restart(node).await?;
    let body = json!({"name": "Farm@example.org", "password": PASSWORD, "code": app.next_code()});
    TestBrowser::new(api(node)?).send("POST", "/session", body).await?.expect(201)?;
    relay.mail("farm@example.org", "from 127.0.0.1").await?;
    wait_for_key_alarm(node, 0.0).await?;
    ensure!(node.stop().await);
    node.verify_ledger().map(drop)
}

async fn restart(node: &NodeProcess) -> Result<()> {
    ensure!(node.stop().await, "it did not stop cleanly");
    node.start(&[]).await
}

async fn wait_for_key_alarm(node: &NodeProcess, wanted: f64) -> Result<()> {
    node.wait_for_metric("raftpool_accounts_key_mismatch", |value| value == wanted).await
}
