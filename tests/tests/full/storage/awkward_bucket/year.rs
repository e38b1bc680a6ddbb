//! Three nodes age for a year beside a failing bucket, are upgraded on the way, and are all lost.
//!
//! The seed draws each week's fault, the days of the upgrades and the moment of the loss.
//! `RAFTPOOL_TEST_DAYS` sets the length, which must be at least 240 days.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_base::time::DAY_MS;
use raftpool_server::system::now_ms;
use raftpool_testkit::{Random, seed, setting};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions, executable};
use raftpool_tests::remote::without_passphrase;
use raftpool_tests::s3::{AwkwardBucket, Fault, Operation};
use raftpool_tests::scenario::PoolView;
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;

use super::{sections, status};
use crate::fixtures::runbooks::{restore_procedure, run_all};

const BACKUP_INTERVAL_DAYS: u64 = 3;
/// The first month is pruned by then, so the previous release has archived it.
const FIRST_UPGRADE_DAY: u64 = 140;
const UPGRADE_DAYS: u64 = 40;
/// The hosts are lost within this many days of the end. As many days before that have no fault, so
/// that the checks replace the objects in cold storage, which no restore could read.
const LAST_DAYS: u64 = 30;

struct Year {
    pool: Arc<ClusterPool>,
    bucket: AwkwardBucket,
    random: Random,
    /// When each share was accepted.
    shares_at_ms: Vec<u64>,
    /// The newest backup that `status` has called copied.
    claimed_ms: u64,
}

#[tokio::test(flavor = "multi_thread")]
async fn aged_pool_is_restored_whole_and_as_new_as_status_claimed() -> Result<()> {
    let days = setting("RAFTPOOL_TEST_DAYS", 365 + LAST_DAYS);
    let mut year = Year::start(days).await?;
    let result = async {
        year.age(days).await?;
        year.lose_every_host().await?;
        year.restore().await
    };
    let result = result.await;
    result.inspect_err(|_| year.pool.keep_files())
}

impl Year {
    async fn start(days: u64) -> Result<Self> {
        let bucket = AwkwardBucket::start().await?;
        let keys = format!("[backup]\nkeep = 3\ninterval_ms = {}\n", BACKUP_INTERVAL_DAYS * DAY_MS);
        let sections = without_passphrase(&sections(&bucket)).replace("[backup]\n", &keys);
        let pool = ClusterPool::start(ClusterOptions {
            pool: PoolOptions { sections, ..PoolOptions::default() },
            // Prevents unplanned elections on a busy machine.
            heartbeat_ms: 500,
            election_timeout_ms: 2_500,
            has_clock_file: true,
            // The restore runs on the real clock, which must be the later one.
            time_lapse_from_ms: Some(now_ms() - (days + BACKUP_INTERVAL_DAYS + 1) * DAY_MS),
            program: Some(Release::Previous.program_under_test()?),
            ..ClusterOptions::plain()
        })
        .await?;
        pool.member(1)?.process.apply_settings("history_days = 100")?;
        let random = Random::new(seed(1));
        Ok(Self { pool, bucket, random, shares_at_ms: Vec::new(), claimed_ms: 0 })
    }

    async fn age(&mut self, days: u64) -> Result<()> {
        let upgrades =
            [1, 2, 3].map(|id| (id, FIRST_UPGRADE_DAY + self.random.below(UPGRADE_DAYS)));
        let calm = days - 2 * LAST_DAYS..days - LAST_DAYS;
        for day in 0..=calm.end + self.random.below(LAST_DAYS) {
            if calm.contains(&day) {
                self.bucket.heal();
            } else if day == calm.end {
                self.wait_for_repairs().await?;
            } else if day % 7 == 0 {
                self.draw_fault(day < calm.start).await?;
            }
            for (id, _) in upgrades.iter().filter(|(_, upgrade_day)| *upgrade_day == day) {
                let member = self.pool.member(*id)?;
                member.process.stop().await;
                std::fs::remove_file(member.program())?;
                std::os::unix::fs::symlink(executable()?, member.program())?;
                let keys = format!("[backup.remote]\n{}", self.bucket.server.passphrase_line());
                member.process.replace_in_config("[backup.remote]\n", &keys)?;
                member.process.start(&[]).await?;
            }
            self.pass_day().await.with_context(|| format!("day {day}"))?;
        }
        Ok(())
    }

    async fn pass_day(&mut self) -> Result<()> {
        self.pool.advance_clocks(DAY_MS).await?;
        self.pool.network.produce_blocks(1).await?;
        let member = self.pool.member(1 + self.random.below(3))?;
        wait::until_ok("a share is accepted", || async {
            let mut miner = member.process.connect_miner(MINERS[0], "rig", "x").await?;
            miner.submit_mock(false).await?;
            miner.read_responses().await?;
            ensure!(miner.accepted == 1, "{:?}", miner.rejected);
            Ok(())
        })
        .await?;
        self.shares_at_ms.push(self.pool.now_ms()?);
        self.pool.run_duties(DAY_MS).await
    }

    async fn draw_fault(&mut self, may_harm_objects: bool) -> Result<()> {
        self.bucket.heal();
        let keys = self.bucket.keys("").await?;
        let key = keys.get(self.random.below(keys.len().max(1) as u64) as usize).cloned();
        let key = key.unwrap_or_default();
        let operations = [Operation::List, Operation::Read, Operation::Write, Operation::Delete];
        let denied = self.random.pick(&operations);
        match self.random.below(if may_harm_objects { 8 } else { 7 }) {
            0 => self.fail_randomly(Fault::Delay(Duration::from_millis(100))),
            1 => self.fail_randomly(Fault::SlowDown),
            2 => self.fail_randomly(Fault::LoseResponse),
            3 => self.bucket.set_rule(|_, _| Some(Fault::SlowDown)),
            4 => self.bucket.make_full().await?,
            5 => self.bucket.set_rule(move |it, _| (it == denied).then_some(Fault::Deny)),
            6 => self.bucket.set_rule(move |_, it| (it == key).then_some(Fault::Deny)),
            _ => keys
                .iter()
                .filter(|_| self.random.chance(200))
                .for_each(|it| self.bucket.make_cold(it)),
        }
        Ok(())
    }

    /// Applies `fault` to a third of the requests.
    fn fail_randomly(&mut self, fault: Fault) {
        let random = Mutex::new(Random::new(self.random.next_u64()));
        self.bucket.set_rule(move |_, _| {
            random.lock().unwrap_or_else(PoisonError::into_inner).chance(333).then_some(fault)
        });
    }

    /// Checks that the calm has sufficed: nothing is cold, nothing has piled up, and copies are recent.
    async fn wait_for_repairs(&mut self) -> Result<()> {
        let node = self.pool.member(1)?;
        self.claimed_ms = wait::until_ok("the bucket is in order", || async {
            let (mut cold, indexes) = (self.bucket.cold_keys(), self.bucket.keys("backups").await?);
            // No node looks after the unencrypted archive any more.
            cold.retain(|key| !key.starts_with("archive/"));
            ensure!(cold.is_empty() && indexes.len() == 9, "{cold:?}, {indexes:?}");
            let claimed_ms = status(&node.process)?["backup_copied_at_ms"].as_u64().unwrap_or(0);
            ensure!(claimed_ms + (BACKUP_INTERVAL_DAYS + 1) * DAY_MS >= self.pool.now_ms()?);
            Ok(claimed_ms)
        })
        .await?;
        Ok(())
    }

    /// Kills the nodes during their uploads or their pruning.
    async fn lose_every_host(&mut self) -> Result<()> {
        self.pool.advance_clocks(BACKUP_INTERVAL_DAYS * DAY_MS).await?;
        tokio::time::sleep(Duration::from_millis(self.random.below(1_500))).await;
        let report = status(&self.pool.member(1)?.process)?;
        self.claimed_ms = self.claimed_ms.max(report["backup_copied_at_ms"].as_u64().unwrap_or(0));
        for member in self.pool.members() {
            member.process.kill().await;
        }
        Ok(())
    }

    /// Follows the runbook on a host that has only the configuration.
    async fn restore(&mut self) -> Result<()> {
        self.bucket.heal();
        self.fail_randomly(Fault::SlowDown);
        self.pool.network.advance_time(now_ms()).await?;
        let host = self.pool.root().join("new-host");
        std::fs::create_dir(&host)?;
        let node = NodeProcess::new("restored", &host, Vec::new())?;
        std::fs::copy(self.pool.member(1)?.process.config_file(), node.config_file())?;
        for command in restore_procedure()? {
            if command.starts_with("systemctl ") {
                node.start(&[]).await?;
            } else {
                let command = command.replace("payout recover", "payout recover --yes");
                let view = PoolView { network: &self.pool.network, node: &node };
                run_all(view, [command.as_str()].into_iter(), &[]).await?;
            }
        }

        let claimed =
            self.shares_at_ms.iter().filter(|at_ms| **at_ms < self.claimed_ms - DAY_MS / 2);
        let (claimed, accepted) = (claimed.count() as u64, self.shares_at_ms.len() as u64);
        let miner = node.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
        let credited = miner["shares"].as_u64().context("no shares")?;
        println!("of {accepted} shares, {claimed} were reported as copied and {credited} restored");
        ensure!((claimed..=accepted).contains(&credited));
        node.retry_cli(&["ledger", "verify"], &["--full"]).await?;
        let archive = node.run_cli_json(&["ledger", "archive"], &[])?;
        let segments = archive["segments"].as_array().context("no segments")?;
        let pruned = segments.iter().filter(|it| it["stage"] == "pruned").count() as u64;
        ensure!(pruned >= (claimed - FIRST_UPGRADE_DAY) / 31, "{archive}");
        Ok(())
    }
}
