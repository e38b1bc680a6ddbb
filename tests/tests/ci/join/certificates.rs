//! Follows the advice of errors about the CA and certificates to a healthy cluster.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{self, cli_error, ensure_contains, run_cli};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::Pool;
use raftpool_tests::wait;
use serde_json::Value;

use crate::fixtures::join::{address, join, new_host, start_cluster, wait_for_members};

pub(crate) const ROTATE: &[&str] = &["cluster", "ca", "rotate"];
pub(crate) const STATUS: &[&str] = &["cluster", "status"];

pub(crate) async fn start_three_voters() -> Result<(Pool, NodeProcess, NodeProcess)> {
    let (pool, invitations) = start_cluster(&address()?).await?;
    let (second, third) = (new_host(&pool, "second")?, new_host(&pool, "third")?);
    for (host, invitation) in [&second, &third].into_iter().zip(&invitations) {
        join(host, invitation, &address()?)?;
        host.start(&[]).await?;
    }
    wait_for_members(&pool.node, &[(1, true), (2, true), (3, true)]).await?;
    pool.node.retry_cli(STATUS, &[]).await?;
    Ok((pool, second, third))
}

pub(crate) fn path(node: &NodeProcess, name: &str) -> PathBuf {
    node.config_file().with_file_name(name)
}

/// Returns the arguments of the first command in `advice` that begins with `start`, with `value`
/// in place of CA, or else as the configuration file.
pub(crate) fn advised(advice: &str, start: &str, value: &Path) -> Result<Vec<String>> {
    let mut commands = advice.split('`').filter_map(|quoted| quoted.strip_prefix("raftpool "));
    let command = commands.find(|command| command.starts_with(start));
    let words = command.with_context(|| format!("`{start}` is not in: {advice}"))?.split(' ');
    let mut words = Vec::from_iter(words.map(str::to_owned));
    let value = value.display().to_string();
    match words.iter().position(|word| word == "CA") {
        Some(position) => words[position] = value,
        None => words.insert(start.split(' ').count(), value),
    }
    Ok(words)
}

/// Returns what a command prints, whatever its exit code.
pub(crate) fn printed(node: &NodeProcess, command: &[&str]) -> Result<String> {
    let config = node.config_file().display().to_string();
    let output = command::run(&[command, &[&config]].concat())?;
    Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
}

pub(crate) fn issue_arguments(authority: &Path, node: &NodeProcess, id: &str) -> [String; 5] {
    let (ca, out) = (authority.display(), path(node, "certificates"));
    let (ca, out) = (format!("--ca={ca}"), format!("--out={}", out.display()));
    ["cluster", "issue", id, &ca, &out].map(str::to_owned)
}

/// Returns the audit log's entries about trust, oldest first.
async fn trust_changes(pool: &Pool) -> Result<Vec<String>> {
    let socket = pool.directory().join("data/admin.sock");
    let client = reqwest::Client::builder().unix_socket(socket).build()?;
    let page: Value = client.get("http://localhost/admin/v1/changes").send().await?.json().await?;
    let changes = page["items"].as_array().context("items")?.iter().rev();
    let changes = changes.filter(|it| it["change"] == "trust_changed" && it["author"] == "otto");
    Ok(changes.map(|it| format!("{}: {}", it["details"][0], it["reason"])).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn advice_after_a_failed_rotation_and_a_dead_node_leads_to_three_voters() -> Result<()> {
    let (pool, _second, third) = start_three_voters().await?;
    let (node, config) = (&pool.node, pool.config_file());
    // Node 3 cannot store its new certificate, as on a full disk.
    fs::create_dir(path(&third, "data/certificate.tmp"))?;
    ensure_contains(&node.cli_error(ROTATE, &[])?, "cannot finish the rotation")?;
    third.kill().await;

    let advice = node.cli_error(&["cluster", "invite"], &["--replace=3"])?;
    let rotate = advised(&advice, "cluster ca rotate", &config)?;
    let advice = cli_error(&rotate)?;
    run_cli(&advised(&advice, "cluster remove", &config)?)?;
    ensure_contains(&advice, "then repeat this command")?;
    wait::until_ok("the rotation", || async { run_cli(&rotate) }).await?;
    let invitation = run_cli(&advised(&advice, "cluster invite", &config)?)?;
    let fourth = new_host(&pool, "fourth")?;
    join(&fourth, invitation.trim(), &address()?)?;
    fourth.start(&[]).await?;
    wait_for_members(node, &[(1, true), (2, true), (4, true)]).await?;
    ensure_contains(&node.retry_cli(STATUS, &[]).await?, "is healthy")
}

#[tokio::test(flavor = "multi_thread")]
async fn rotation_needs_the_key_or_consent_and_is_audited() -> Result<()> {
    let (pool, second, third) = start_three_voters().await?;
    let offline = pool.directory().join("offline");
    fs::create_dir(&offline)?;
    for name in ["ca.pem", "ca.key"] {
        fs::copy(path(&second, "certificates").join(name), offline.join(name))?;
    }
    for node in [&pool.node, &second, &third] {
        fs::remove_file(path(node, "certificates/ca.key"))?;
    }
    ensure_contains(&third.cli_error(ROTATE, &[])?, "add `--ca DIRECTORY`")?;
    second.retry_cli(ROTATE, &[&format!("--ca={}", offline.display())]).await?;
    ensure!(!second.log().contains("PRIVATE KEY"));
    ensure_contains(
        &cli_error(&issue_arguments(&offline, &third, "3"))?,
        "replaced by a rotation",
    )?;

    fs::remove_file(path(&second, "data/ca/ca.key"))?;
    let advice = third.cli_error(ROTATE, &[])?;
    let allow = advised(&advice, "cluster ca allow-rotation", &pool.config_file())?;
    let rotate = || async { run_cli(&allow).and_then(|_| third.run_cli(ROTATE, &[])) };
    wait::until_ok("the rotation by consent", rotate).await?;
    ensure_contains(&pool.node.retry_cli(STATUS, &[]).await?, "is healthy")?;

    // Files that were issued elsewhere are checked only by the node that receives them.
    let elsewhere = pool.directory().join("elsewhere");
    let (ca, out) = (offline.display().to_string(), elsewhere.display().to_string());
    wait::until_ok("the node reports a certificate that is newer than the rotation", || async {
        run_cli(&["cluster", "issue", "3", "--ca", &ca, "--out", &out])?;
        for name in ["node.key", "node.pem"] {
            fs::copy(elsewhere.join(name), path(&third, "certificates").join(name))?;
        }
        ensure_contains(&printed(&pool.node, STATUS)?, "node.pem is ignored")
    })
    .await?;
    ensure!(!printed(&pool.node, STATUS)?.contains("is healthy"));
    ensure_contains(&printed(&third, &["doctor"])?, "node.pem is ignored")?;
    let advice = pool.node.cli_error(&["cluster", "revoke"], &["3"])?;
    run_cli(&advised(&advice, "cluster issue", &path(&third, "data/ca"))?)?;
    pool.node.retry_cli(&["cluster", "revoke"], &["3"]).await?;
    ensure_contains(&pool.node.retry_cli(STATUS, &[]).await?, "is healthy")?;

    // A command that was repeated has further entries.
    let changes = trust_changes(&pool).await?;
    let mut remaining = changes.iter();
    for (about, reason) in [
        ("node 2 began to rotate to CA", "with the CA key"),
        ("node 2 rotated to CA", "with the CA key"),
        ("node 1 allows a rotation", "node 3 may rotate"),
        ("node 3 began to rotate to CA", "by consent"),
        ("node 3 rotated to CA", "CA rotation"),
        ("certificates of node 3 were revoked", "revocation"),
    ] {
        let is_found = remaining.any(|change| change.contains(about) && change.contains(reason));
        ensure!(is_found, "`{about}` is not in its place in {changes:?}");
    }
    Ok(())
}
