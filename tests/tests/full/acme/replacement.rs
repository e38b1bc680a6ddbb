//! `raftpool certificate renew`, and a CA that is slow or limits the pool.

use anyhow::{Context, Result, ensure};
use raftpool_tests::acme::{AcmeOptions, CaFault, LIMIT_REASON};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::tls::NAME;
use raftpool_tests::wait;

use super::fixture::{Fixture, RENEW, data_directory, diagnosis, id_of, reported, start};
use crate::fixtures::health::run_command;

#[tokio::test(flavor = "multi_thread")]
async fn leaked_certificate_and_account_are_retired_and_no_node_brings_them_back() -> Result<()> {
    let fixture = Fixture::cluster(AcmeOptions::default(), &[NAME]).await?;
    let leader = fixture.leader().await?;
    let (follower, absent) = (&fixture.nodes[(leader + 1) % 3], (leader + 2) % 3);
    let account_file = |slot: usize| data_directory(&fixture.nodes[slot]).join("api-account.json");
    let (leaked, leaked_account) =
        (fixture.shared(NAME).await?, std::fs::read(account_file(absent))?);

    fixture.nodes[absent].kill().await;
    follower.run_cli(RENEW, &["--new-account", "--revoke"])?;
    let (new, account) = (fixture.renewed(&leaked).await?, std::fs::read(account_file(leader))?);
    ensure!(account != leaked_account);
    ensure!(fixture.ca.is_revoked(&leaked).await? && !fixture.ca.is_revoked(&new).await?);

    start(&fixture.nodes[absent]).await?;
    fixture.make_leader(absent).await?;
    ensure!(fixture.shared(NAME).await? == new);
    for slot in 0..3 {
        ensure!(std::fs::read(account_file(slot))? == account);
    }

    // The CA rejects the leaked account, so even nodes that have no other one replace it.
    for (slot, node) in fixture.nodes.iter().enumerate() {
        node.kill().await;
        std::fs::write(account_file(slot), &leaked_account)?;
    }
    for node in &fixture.nodes {
        start(node).await?;
    }
    follower.retry_cli(RENEW, &[]).await?;
    ensure!(std::fs::read(account_file(fixture.leader().await?))? != leaked_account);

    let id = id_of(&fixture.nodes[absent])?;
    let advice = follower.retry_cli(&["cluster", "remove"], &[&id, "--force"]).await?;
    ensure_contains(&advice, "`raftpool certificate renew --new-account --revoke`")
}

#[tokio::test(flavor = "multi_thread")]
async fn every_unexpired_certificate_is_revoked_and_listed() -> Result<()> {
    let fixture = Fixture::new(AcmeOptions::default(), &[NAME]).await?;
    let node = &fixture.nodes[0];
    start(node).await?;
    fixture.shared(NAME).await?;
    node.run_cli(RENEW, &[])?;
    node.stop().await;
    node.replace_in_config(r#"["pool.example"]"#, r#"["pool.example", "a.pool.example"]"#)?;
    start(node).await?;
    fixture.shared("a.pool.example").await?;
    let printed = node.run_cli(RENEW, &["--new-account", "--revoke"])?;
    ensure_revoked(&fixture, &printed, 3).await?;

    // The operator forgets `--revoke`, so a valid certificate's account is deactivated.
    node.run_cli(RENEW, &["--new-account"])?;
    let printed = node.run_cli(RENEW, &["--revoke"])?;
    ensure_revoked(&fixture, &printed, 5).await
}

/// Checks that the CA has issued `count` certificates before the current one, and that exactly these
/// are revoked and printed.
async fn ensure_revoked(fixture: &Fixture, printed: &str, count: usize) -> Result<()> {
    let serials = fixture.ca.serials();
    ensure!(serials.len() == count + 1, "{serials:?}");
    for (position, serial) in serials.iter().enumerate() {
        ensure!(fixture.ca.is_serial_revoked(serial).await? == (position < count), "{position}");
        let is_listed = printed.contains(&format!("\nrevoked: {serial} for "));
        ensure!(is_listed == (position < count), "{serial}: {printed}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_order_outlasts_a_change_of_leader_and_restarts() -> Result<()> {
    let fixture = Fixture::cluster(AcmeOptions::default(), &[NAME]).await?;
    let (first, leader) = (fixture.shared(NAME).await?, fixture.leader().await?);
    let orders = || fixture.ca.log().matches("Added order").count();
    let earlier_orders = orders();
    fixture.ca.set_fault(Some(CaFault::IsSlow { retry_after_s: 600 }));
    let node = fixture.nodes[leader].clone();
    let command = tokio::task::spawn_blocking(move || node.run_cli(RENEW, &[]));
    let polled = wait_for_poll(&fixture, 0).await;
    let polls = fixture.ca.failed_requests();
    fixture.nodes[leader].kill().await;
    ensure!(command.await?.is_err());
    polled?;
    wait_for_poll(&fixture, polls).await?;

    for node in &fixture.nodes {
        node.kill().await;
    }
    fixture.ca.set_fault(None);
    for node in &fixture.nodes {
        start(node).await?;
    }
    let renewed = fixture.renewed(&first).await?;
    ensure!(orders() == earlier_orders + 1, fixture.logs());
    let p256_oid = [0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07];
    ensure!(renewed.windows(p256_oid.len()).any(|bytes| bytes == p256_oid));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn certificate_that_is_being_issued_during_a_leak_is_revoked_too() -> Result<()> {
    let fixture = Fixture::new(AcmeOptions::default(), &[NAME]).await?;
    let node = &fixture.nodes[0];
    start(node).await?;
    fixture.shared(NAME).await?;
    fixture.ca.set_fault(Some(CaFault::IsSlow { retry_after_s: 1 }));
    let renew = |options: &'static [&'static str]| {
        let node = node.clone();
        tokio::task::spawn_blocking(move || node.run_cli(RENEW, options))
    };
    let routine = renew(&[]);
    wait_for_poll(&fixture, 0).await?;
    let urgent = renew(&["--new-account", "--revoke"]);
    let schedule = data_directory(node).join("api-schedule.json");
    wait::until_true("the leader has accepted the request", || async {
        Ok(std::fs::read_to_string(&schedule)?.contains(r#""retirements":[{"#))
    })
    .await?;
    fixture.ca.set_fault(None);
    routine.await??;
    let printed = urgent.await??;
    ensure_revoked(&fixture, &printed, 2).await
}

async fn wait_for_poll(fixture: &Fixture, earlier_polls: usize) -> Result<()> {
    wait::until_true("the leader polls the finalized order", || async {
        Ok(fixture.ca.failed_requests() > earlier_polls)
    })
    .await
    .with_context(|| fixture.logs())
}

/// A new account would evade the CA's limit, and count towards its limit of accounts.
#[tokio::test(flavor = "multi_thread")]
async fn rejected_order_keeps_the_account() -> Result<()> {
    let fixture = Fixture::cluster(AcmeOptions::default(), &[NAME]).await?;
    let leader = &fixture.nodes[fixture.leader().await?];
    let account_file = data_directory(leader).join("api-account.json");
    let account = std::fs::read(&account_file)?;
    fixture.ca.set_fault(Some(CaFault::LimitsOrders { retry_after_s: 3_600 }));
    ensure_contains(&leader.cli_error(RENEW, &[])?, LIMIT_REASON)?;
    ensure!(std::fs::read(account_file)? == account, "the account was replaced");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn rate_limit_is_explained_and_outlasts_restarts_and_a_change_of_leader() -> Result<()> {
    let fixture = Fixture::cluster(AcmeOptions::default(), &[NAME]).await?;
    fixture.ca.set_fault(Some(CaFault::Limits { retry_after_s: 20 * 3_600 }));
    let error = fixture.nodes[0].cli_error(RENEW, &[])?;
    let rest = error.split_once("the next attempt is at ").map(|(_, rest)| rest);
    let (time, _) = rest.and_then(|rest| rest.split_once(": ")).context(error.clone())?;
    let parts = [LIMIT_REASON, NAME, time];
    let requests = fixture.ca.failed_requests();

    let next = (fixture.leader().await? + 1) % 3;
    reported(&fixture.nodes[next], &parts).await?;
    for node in &fixture.nodes {
        node.stop().await;
    }
    let diagnosis = diagnosis(&fixture.nodes[next])?;
    ensure!(parts.iter().all(|part| diagnosis.contains(part)), diagnosis);
    for node in &fixture.nodes {
        start(node).await?;
    }
    let next = (fixture.leader().await? + 1) % 3;
    fixture.make_leader(next).await?;
    // The leader has decided about an order once it responds to this.
    ensure_contains(&fixture.nodes[next].cli_error(RENEW, &[])?, time)?;
    reported(&fixture.nodes[next], &parts).await?;
    let (_, printed) = run_command(&fixture.nodes[next], &["status"], &[])?;
    let printed = Vec::from_iter(printed.split_whitespace()).join(" ");
    ensure!(parts.iter().all(|part| printed.contains(part)), printed);
    ensure!(fixture.ca.failed_requests() == requests, "the CA was contacted again");
    Ok(())
}
