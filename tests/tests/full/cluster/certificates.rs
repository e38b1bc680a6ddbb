//! Peer certificates that expire or cannot be loaded.

use std::fs::{Permissions, metadata, set_permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_base::time::DAY_MS;
use raftpool_server::system::now_ms;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::executable;
use raftpool_tests::switches::CLOCK_FILE_VARIABLE;

use crate::fixtures::health::{alert, run_command, wait_until_alert_clears};

fn issue(pool: &ClusterPool, member: &Member) -> Result<()> {
    let issued = Command::new(executable()?)
        .args(["cluster", "issue", &member.id.to_string(), "--with-ca"])
        .args(["--ca".as_ref(), pool.root().join("authority").as_os_str()])
        .args(["--out".as_ref(), member.certificates().as_os_str()])
        .env(CLOCK_FILE_VARIABLE, pool.network.clock_file())
        .output()?;
    ensure!(issued.status.success(), "{issued:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_certificate_is_reported_everywhere_until_reissued() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        renews_certificates: false,
        has_clock_file: true,
        ..ClusterOptions::plain()
    })
    .await?;
    pool.set_clock(now_ms() + 91 * DAY_MS).await?;
    let node = &pool.member(1)?.process;
    ensure_contains(&alert(node, "CertificateExpired").await?, "has expired")?;
    for command in [&["cluster", "status"][..], &["cluster", "check"], &["doctor"]] {
        let (code, printed) = run_command(node, command, &[])?;
        ensure!(code != 0, "{command:?}: {printed}");
        ensure_contains(&printed, "certificate has expired")?;
    }
    let rejection = node.cli_error(&["node", "drain"], &[])?;
    ensure_contains(&rejection, "Drain rejected")?;
    ensure_contains(&rejection, "the node could not rejoin")?;

    for member in pool.members() {
        issue(&pool, &member)?;
    }
    wait_until_alert_clears(node, "CertificateExpired").await?;
    for member in pool.members() {
        member.process.stop().await;
        member.process.start(&[]).await?;
    }
    pool.network.advance_time(now_ms() + 91 * DAY_MS + 1_000).await?;
    pool.wait_healthy(HEALING_DEADLINE).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn reissue_preserves_ownership_and_failed_reload_raises_an_alert() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions { nodes: 1, ..ClusterOptions::plain() }).await?;
    let member = pool.member(1)?;
    let key = member.certificates().join("node.key");
    // Only root can change a file's owner. For other users, only the group permission is tested.
    if metadata(&key)?.uid() == 0 {
        chown(&key, Some(4_321), Some(4_322))?;
    }
    set_permissions(&key, Permissions::from_mode(0o640))?;
    let access = || metadata(&key).map(|it| (it.uid(), it.gid(), it.mode()));
    let before = access()?;

    std::fs::write(&key, "truncated")?;
    let summary = alert(&member.process, "CertificateFaulty").await?;
    ensure_contains(&summary, "node.key")?;
    issue(&pool, &member)?;
    ensure!(access()? == before, "{:?} was {before:?}", access());
    wait_until_alert_clears(&member.process, "CertificateFaulty").await
}
