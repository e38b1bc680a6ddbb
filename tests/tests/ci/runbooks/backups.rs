//! Failed backup storage delays a payout, but does not stop it.

use anyhow::{Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::remote::write_passphrase;
use raftpool_tests::scenario::{find_block, hashing_options, mine_until_paid};

use crate::fixtures::runbooks::{alarm, check_paid_exactly, follow_runbook, start};

#[tokio::test(flavor = "multi_thread")]
async fn a_payout_is_sent_with_an_alarm_while_remote_storage_fails() -> Result<()> {
    let sections = "[backup]\ndirectory = \"backups\"\ncopy_command = [\"true\", \"{path}\"]\n";
    let mut pool = start(PoolOptions { sections: sections.into(), ..hashing_options() }).await?;
    pool.stop_node().await;
    pool.node.append_to_config("[backup.remote]\ndirectory = \"mount\"\n")?;
    pool.node.append_to_config(&write_passphrase(pool.directory())?)?;
    pool.start_node(&[("RAFTPOOL__PAYOUT__BACKUP_TIMEOUT_MS", "2000")]).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    alarm(&pool, AlarmKind::NotBackedUp).await?;
    std::fs::create_dir(pool.directory().join("mount"))?;
    follow_runbook(&pool, "PayoutNotBackedUp", "Fix", &[]).await?;
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}
