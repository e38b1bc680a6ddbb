//! Backups give way to the ledger on a disk that they share.

use anyhow::{Context, Result, ensure};
use raftpool_server::new_pool::Permit;
use raftpool_tests::disk::LimitedDisk;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::wait;

use crate::fixtures::disaster::complete_backups;

/// Less than a quarter of the disk, and more than a twentieth.
const LOW_FREE_BYTES: u64 = 100 << 20;

#[tokio::test(flavor = "multi_thread")]
async fn backups_shrink_to_the_newest_one_when_their_shared_disk_runs_low() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let Some(disk) = LimitedDisk::mount(&pool.directory().join("disk"))? else {
        return raftpool_tests::environment::cannot_run("this user may not mount a file system");
    };
    let node = &pool.node;
    node.kill().await;
    node.replace_in_config("data_directory = \"data\"", "data_directory = \"disk/data\"")?;
    node.permit(Permit::AnyWallet)?;
    node.start(&[]).await?;
    node.wait_for_metric("raftpool_backup_newest_timestamp_seconds", |it| it > 0.0).await?;
    node.run_cli(&["backup", "create"], &[])?;
    let created = node.run_cli(&["backup", "create"], &[])?;
    let newest = created.split(':').next().context("no name")?;
    ensure!(complete_backups(node)?.len() == 3);

    disk.leave_free(LOW_FREE_BYTES)?;
    wait::until_ok("only the newest backup stays", || async {
        let kept = complete_backups(node)?;
        ensure!(kept == [newest], "{kept:?}");
        Ok(())
    })
    .await?;
    node.run_cli(&["backup", "verify"], &[newest, "--full"]).map(drop)
}
