//! A real file system on a damaged loop device (P1, P15).

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Result, ensure};
use raftpool_testkit::copy_all;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::disk::LoopDisk;
use raftpool_tests::environment;
use raftpool_tests::processes::{Pool, PoolOptions};

use crate::fixtures::damage::{ledger_tables, mine_until_purged, mine_up_to};
use crate::fixtures::health::run_command;

#[tokio::test(flavor = "multi_thread")]
async fn standalone_node_on_a_damaged_device_keeps_every_share() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, data) = (&pool.node, pool.directory().join("data"));
    let copy = pool.directory().join("copy");
    ensure!(node.stop().await);
    fs::rename(&data, &copy)?;
    let Some(disk) = LoopDisk::mount(&data)? else {
        return environment::cannot_run("it needs mkfs.ext4 and the right to mount a loop device");
    };
    copy_all(&copy, &data)?;
    node.append_to_config("\n[storage]\nsnapshot_entries = 20\nlog_entries_kept = 15\n")?;
    node.append_to_config("\n[backup]\ndirectory = \"backups\"\n")?;
    node.start(&[]).await?;
    let total = mine_until_purged(node).await? + 10;
    node.retry_cli(&["backup", "create"], &[]).await?;
    mine_up_to(node, total).await?;
    node.kill().await;

    let mut contents = BTreeSet::new();
    for table in ledger_tables(&data)? {
        // A compaction may have been writing it.
        fs::File::open(&table)?.sync_all()?;
        contents.insert(fs::read(table)?);
    }
    contents.iter().try_for_each(|content| disk.flip_beneath_cache(content))?;
    for table in ledger_tables(&data)? {
        ensure!(contents.contains(&fs::read(table)?), "the page cache hides the damage");
    }
    ensure_contains(&run_command(node, &["doctor"], &[])?.1, "a recent backup or")?;

    // The scrub leaves this file when it finds damage.
    fs::write(data.join("verify-at-start"), [])?;
    node.start(&[]).await?;
    mine_up_to(node, total + 10).await?;
    ensure!(data.join("damaged-1/state").exists());
    node.verify_ledger()
}
