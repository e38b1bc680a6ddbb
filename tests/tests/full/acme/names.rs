//! Which names a cluster's certificate has when one fails, or the nodes disagree.

use std::os::unix::fs::PermissionsExt;

use anyhow::{Context, Result, ensure};
use raftpool_tests::acme::AcmeOptions;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::files_containing;
use raftpool_tests::tls::NAME;
use serde_json::Value;

use super::fixture::{
    Fixture, NODE_NAMES, RENEW, data_directory, reported, start, wait_until_fine,
};

#[tokio::test(flavor = "multi_thread")]
async fn next_leader_renews_without_a_dead_nodes_name_which_returns_by_itself() -> Result<()> {
    let options = AcmeOptions { lifetime_s: 90, ..AcmeOptions::default() };
    let fixture = Fixture::cluster(options, &[&[NAME][..], &NODE_NAMES].concat()).await?;
    check_secrets(&fixture)?;

    let dead = fixture.leader().await?;
    let survivor = (dead + 1) % 3;
    fixture.nodes[dead].kill().await;
    fixture.renewed(&fixture.shared(NAME).await?).await?;
    fixture.shared(NODE_NAMES[survivor]).await?;
    let failure = format!("the CA cannot validate {}: ", NODE_NAMES[dead]);
    reported(&fixture.nodes[survivor], &[&failure]).await?;

    start(&fixture.nodes[dead]).await?;
    fixture.shared(NODE_NAMES[dead]).await?;
    wait_until_fine(&fixture.nodes[survivor]).await
}

/// Checks that the private keys are only in each node's private files.
fn check_secrets(fixture: &Fixture) -> Result<()> {
    let names = ["api-certificate.pem", "api-account.json"];
    // This has the pending order's key, and the account of each certificate.
    let schedule = "api-schedule.json";
    let read = |name| std::fs::read_to_string(data_directory(&fixture.nodes[0]).join(name));
    let (pem, account) = (read(names[0])?, serde_json::from_str::<Value>(&read(names[1])?)?);
    let (_, key) = pem.split_once("PRIVATE KEY-----\n").context("no key")?;
    let account_key = account["credentials"]["key_pkcs8"].as_str().context("no account key")?;
    for (key, name) in [key, account_key].into_iter().zip(names) {
        // All such keys begin alike.
        let mut found = files_containing(fixture.pool.directory(), &key[48..64])?;
        found.retain(|file| !file.ends_with(schedule));
        let is_expected = found.len() == 3 && found.iter().all(|file| file.ends_with(name));
        ensure!(is_expected, "the key of {name} is in {found:?}");
    }
    for name in [names[0], names[1], schedule] {
        for node in &fixture.nodes {
            let mode = data_directory(node).join(name).metadata()?.permissions().mode();
            ensure!(mode & 0o777 == 0o600, "{name}");
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn name_that_only_a_follower_lists_is_added_and_kept_while_it_is_down() -> Result<()> {
    let fixture = Fixture::cluster(AcmeOptions::default(), &[NAME]).await?;
    let leader = fixture.leader().await?;
    let (follower, leader) = (&fixture.nodes[(leader + 1) % 3], &fixture.nodes[leader]);
    let (listed, added) = (r#"["pool.example"]"#, r#"["pool.example", "www.pool.example"]"#);
    fixture.ca.resolve("www.pool.example", [leader.as_ref()]);
    follower.stop().await;
    follower.replace_in_config(listed, added)?;
    start(follower).await?;
    let first = fixture.shared("www.pool.example").await?;

    follower.stop().await;
    ensure_contains(&leader.run_cli(RENEW, &[])?, "the certificate is renewed\n")?;
    ensure!(fixture.renewed(&first).await? == fixture.shared("www.pool.example").await?);
    Ok(())
}
