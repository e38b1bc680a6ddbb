//! Joining and leaving a cluster, with real processes.

mod advice;
pub(crate) mod certificates;
mod rotation;
mod second_region;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;

use crate::fixtures::join::{
    LIST, address, audit_log, invite, join, members, new_host, start_cluster,
};

const CANCEL: &[&str] = &["cluster", "invitation", "cancel"];

#[tokio::test(flavor = "multi_thread")]
async fn unusable_invitations_are_rejected_and_change_nothing() -> Result<()> {
    let own_address = address()?;
    let (other, foreign) = start_cluster(&own_address).await?;
    other.node.kill().await;
    let (pool, invitations) = start_cluster(&own_address).await?;
    let (used, valid) = (&invitations[0], &invitations[1]);
    join(&new_host(&pool, "second")?, used, &address()?)?;
    let expired = invite(&pool.node, &["--expires-in=1ms"])?.remove(0);
    let cancelled = invite(&pool.node, &[])?.remove(0);
    let listed = pool.node.run_cli_json(LIST, &[])?;
    ensure!(listed["items"].as_array().context("items")?.len() == 2, "{listed}");
    let id = listed["items"][1]["id"].as_str().context("id")?;
    ensure_contains(&pool.node.run_cli(LIST, &[])?, id)?;
    pool.node.run_cli(CANCEL, &[id])?;
    ensure_contains(&pool.node.run_cli(CANCEL, &[&cancelled])?, id)?;
    ensure!(!pool.node.run_cli(LIST, &[])?.contains(id));
    ensure_contains(&pool.node.cli_error(CANCEL, &[used])?, "cluster remove 2")?;
    ensure_contains(&pool.node.cli_error(CANCEL, &["0123"])?, "cluster invitation list")?;
    let typo = if valid[20..].starts_with('x') { 'y' } else { 'x' };
    let mistyped = format!("{}{typo}{}", &valid[..20], &valid[21..]);

    let (host, free) = (new_host(&pool, "third")?, address()?);
    let before = audit_log(&pool).await?;
    let reject = |invitation: &str, address: &str, expected: &str| {
        let arguments = [invitation, "--address", address, "--no-start"];
        ensure_contains(&host.cli_error(&["cluster", "join"], &arguments)?, expected)
    };
    reject(&expired, &free, "invitation: expired")?;
    reject(used, &free, "invitation: already used by node 2")?;
    for invalid in [mistyped.as_str(), &valid[..valid.len() - 9]] {
        let error = host.usage_error(&["cluster", "join"], &[invalid])?;
        ensure_contains(&error, "mistyped or incomplete")?;
    }
    reject(&foreign[0], &free, "belongs to another cluster")?;
    reject(&cancelled, &free, "invitation: cancelled")?;
    ensure!(std::fs::read_dir(pool.directory().join("third"))?.count() == 0, "files were written");
    std::fs::write(host.config_file(), format!("cluster.listen = \"{}\"", address()?))?;
    reject(valid, &free, "cannot reach this host")?;
    std::fs::remove_file(host.config_file())?;

    ensure!(audit_log(&pool).await? == before);
    ensure!(members(&pool.node).await? == [(1, true), (2, false)]);
    ensure_contains(&join(&host, valid, &free)?, "for node 3")
}
