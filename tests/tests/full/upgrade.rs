//! Upgrades from the previous release under load: mixed-version clusters, rollbacks and
//! finalization. Earlier releases are tested from their recordings, in `quick::released`.

mod bucket;
mod cli;
mod floor;
mod region;
mod repair;
mod script;
mod undo;

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::load::{Load, LoadOptions, NodeSelection};
use raftpool_tests::processes::MINERS;
use raftpool_tests::upgrade::{JobWatch, Release, UpgradeBinaries, run_script_with, script};
use raftpool_tests::wait;
use serde_json::{Value, json};

/// Interval between blocks, and therefore between jobs.
const BLOCK_EVERY_MS: u64 = 200;

/// Three nodes of the previous release, with miners that submit shares.
struct UpgradeFixture {
    pool: Arc<ClusterPool>,
    load: Load,
}

impl UpgradeFixture {
    async fn start(program: &Path) -> Result<Self> {
        let pool = ClusterPool::start(ClusterOptions {
            program: Some(program.to_owned()),
            // The tests choose the leader, so a busy machine must not cause an election.
            election_timeout_ms: 1_500,
            ..ClusterOptions::plain()
        })
        .await?;
        let auto_mine = json!({"every_ms": BLOCK_EVERY_MS});
        pool.network.control("auto_mine", auto_mine).await?;
        let options = LoadOptions {
            miners: 12,
            depth: 4,
            shares_per_second: 5,
            password: "d=1",
            selection: NodeSelection::Roaming,
        };
        let load = Load::start(&pool, &options, 11);
        let fixture = Self { pool, load };
        fixture.wait_for_shares().await?;
        Ok(fixture)
    }

    async fn wait_for_shares(&self) -> Result<()> {
        let wait_for_shares = self.load.wait_for_shares(60, HEALING_DEADLINE).await;
        ensure!(wait_for_shares, "no share is accepted any more");
        Ok(())
    }

    /// Returns the highest command version that each node supports, and the finalized version.
    async fn versions(&self, through: &Member) -> Result<(Vec<Option<u64>>, Option<u64>)> {
        let via = ["status"];
        let output = self.pool.run_command_on(through, &via, &["--output", "json"]).await?;
        let status: Value = serde_json::from_slice(&output.stdout)?;
        let nodes = status["nodes"].as_array().context("nodes")?;
        let known = nodes.iter().map(|node| node["command_version"].as_u64());
        Ok((known.collect(), status["finalized_version"].as_u64()))
    }

    /// Checks that finalizing through a node fails with an error that names the outdated node.
    fn assert_finalize_blocked(&self, through: &Member, old: u64) -> Result<()> {
        let known = Release::Previous.command_version();
        let expected = format!(
            "node {old} supports command versions up to {known}, not version {COMMAND_VERSION}: \
             upgrade node {old} first"
        );
        for options in [&["--check"][..], &[]] {
            let rejection = through.process.cli_error(&["cluster", "finalize"], options)?;
            ensure_contains(&rejection, &expected)?;
        }
        Ok(())
    }

    /// Installs a binary on every node with the upgrade script, which must restart the leader last.
    /// While a node is stopped, the other nodes' miners must stay connected and receive new jobs.
    ///
    /// `between` is called with each restarted node and the ID of a node that has not been
    /// restarted yet.
    async fn roll_out(
        &self,
        program: &Path,
        between: impl Fn(&Member, u64) -> Result<()>,
    ) -> Result<()> {
        let pool = &self.pool;
        let leader = pool.leader().await?;
        let mut waiting: Vec<u64> = (1..=3).collect();
        let mut watch = JobWatch::start(pool).await?;
        let while_stopped = async |member: &Member| watch.check(Some(member.id)).await;
        let command = script(pool, program)?;
        let output = run_script_with(pool, command, while_stopped, async |member| {
            waiting.retain(|id| *id != member.id);
            self.wait_for_shares().await?;
            waiting.first().map_or(Ok(()), |id| between(member, *id))
        })
        .await?;
        let stdout = String::from_utf8_lossy(&output.stdout);
        let stderr = String::from_utf8_lossy(&output.stderr);
        println!("{stdout}{stderr}");
        ensure!(output.status.success(), "{stdout}{stderr}");
        let last = stdout.lines().rfind(|line| line.contains("restarting"));
        ensure_contains(last.unwrap_or_default(), &format!("node {leader}:"))?;
        ensure!(waiting.is_empty(), "nodes {waiting:?} were never restarted");
        watch.check(None).await
    }

    /// Checks on every node, whichever is the leader, that ledger rejections reach the caller.
    fn check_rejections_are_reported(&self) -> Result<()> {
        for member in self.pool.members() {
            let token = "00112233445566ff";
            let revoke = ["token", "revoke"];
            let rejection = member.process.cli_error(&revoke, &[MINERS[0], token])?;
            ensure_contains(&rejection, &format!("the address has no token {token}"))?;
        }
        Ok(())
    }

    /// Stops the miners, and checks that no share was lost and that all ledgers are equal.
    async fn nothing_is_lost(self) -> Result<()> {
        self.wait_for_shares().await?;
        let Self { pool, load, .. } = self;
        let output = load.stop_and_compare(&pool.members()).await?;
        ensure!(output.accepted > 100, "{output:?}");
        pool.network.control("auto_mine", json!({"every_ms": null})).await?;
        pool.wait_for_same_ledger().await?;
        for member in pool.members() {
            ensure!(member.process.stop().await, "node {} did not stop cleanly", member.id);
            member.process.verify_ledger()?;
        }
        Ok(())
    }
}

/// Withdraws a scheme through one node, and checks that every node disconnects its miners with the
/// reason.
async fn check_withdrawn_scheme(pool: &ClusterPool, through: &Member) -> Result<()> {
    let mut miners = Vec::new();
    for member in pool.members() {
        miners.push(member.process.connect_miner(MINERS[0], "solo", "d=1;scheme=solo").await?);
    }
    through.process.apply_settings("schemes = [\"pplns\"]")?;
    for mut miner in miners {
        let closed = tokio::time::timeout(HEALING_DEADLINE, async {
            loop {
                if let Err(error) = miner.read_within(HEALING_DEADLINE).await {
                    return error.to_string();
                }
            }
        });
        ensure_contains(&closed.await?, "scheme solo is not offered")?;
    }
    Ok(())
}

/// Stops a node, replaces its binary, and restarts it.
async fn restart_with(pool: &ClusterPool, member: &Member, program: &Path) -> Result<()> {
    ensure!(member.process.stop().await, "node {} did not stop cleanly", member.id);
    std::fs::copy(program, member.program())?;
    member.process.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_from_the_previous_release_and_back_loses_no_share_and_no_job() -> Result<()> {
    let old = Release::Previous.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let fixture = UpgradeFixture::start(&files.old).await?;
    let builds = async || -> Result<Vec<Value>> {
        let status = fixture.pool.wait_healthy(HEALING_DEADLINE).await?.status;
        let nodes = status["nodes"].as_array().context("nodes")?.iter();
        Ok(nodes.map(|node| node["version"].clone()).collect())
    };
    let before = builds().await?;
    fixture.roll_out(&files.new, |_, _| Ok(())).await?;
    let upgraded = builds().await?;
    ensure!(upgraded == [env!("CARGO_PKG_VERSION"); 3] && upgraded != before);
    fixture.roll_out(&files.old, |_, _| Ok(())).await?;
    ensure!(builds().await? == before);
    fixture.nothing_is_lost().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_from_the_previous_release_is_lossless_and_finalizes() -> Result<()> {
    let old = Release::Previous.program()?;
    let files = UpgradeBinaries::stripped(&old)?;
    let fixture = UpgradeFixture::start(&files.old).await?;
    let pool = fixture.pool.clone();
    if Release::Previous.command_version() == COMMAND_VERSION {
        // Until a release gains its first rule, there is nothing to finalize.
        fixture.roll_out(&files.new, |_, _| Ok(())).await?;
        return fixture.nothing_is_lost().await;
    }
    let check_blocked = |member: &Member, old| fixture.assert_finalize_blocked(member, old);
    fixture.roll_out(&files.new, check_blocked).await?;

    let via = pool.member(2)?;
    let known = Some(u64::from(COMMAND_VERSION));
    let before = Some(u64::from(Release::Previous.command_version()));
    ensure!(fixture.versions(&via).await? == (vec![known; 3], before));
    let output = via.process.run_cli(&["cluster", "finalize"], &["--check"])?;
    ensure_contains(&output, "can be finalized")?;
    let output = via.process.run_cli(&["cluster", "finalize"], &[])?;
    ensure_contains(&output, &format!("version {COMMAND_VERSION} is finalized"))?;
    // A follower applies the entry after the command returns, and the status is cached for a
    // second.
    wait::until_ok("the status has the version", || async {
        ensure!(fixture.versions(&via).await? == (vec![known; 3], known));
        Ok(())
    })
    .await?;
    let expected = f64::from(COMMAND_VERSION);
    for member in pool.members() {
        wait::until_true("every node knows", || async {
            let metric = "raftpool_raft_finalized_version";
            Ok(member.process.metric(metric).await? == expected)
        })
        .await?;
    }

    let late = pool.start_new_node().await?;
    let (id, address) = (late.id.to_string(), late.address().to_string());
    let new_member = [id.as_str(), address.as_str()];
    let added = pool.run_command_on(&via, &["add"], &new_member).await?;
    let rejection = String::from_utf8(added.stderr)?;
    ensure_contains(&rejection, &format!("upgrade node {id} first"))?;
    late.process.kill().await;
    pool.forget(late.id);

    fixture.nothing_is_lost().await
}

/// The third node is stopped, so each target needs the vote of a leader of the other release whose
/// lease is still valid.
#[tokio::test(flavor = "multi_thread")]
async fn transfer_between_the_previous_release_and_this_one_takes_one_election() -> Result<()> {
    let old = Release::Previous.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(files.old.clone()),
        election_timeout_ms: 4_000,
        ..ClusterOptions::plain()
    })
    .await?;
    let old = pool.member(pool.leader().await?)?;
    let new = pool.member(old.id % 3 + 1)?;
    restart_with(&pool, &new, &files.new).await?;
    pool.member(new.id % 3 + 1)?.process.kill().await;
    for (from, to) in [(&old, &new), (&new, &old)] {
        let term = from.process.metric("raftpool_raft_term").await?;
        wait::until_ok("leadership is transferred", || async {
            from.process.run_cli(&["cluster", "transfer"], &[&to.id.to_string()])
        })
        .await?;
        to.process.wait_for_metric("raftpool_raft_is_leader", |value| value == 1.0).await?;
        ensure!(to.process.metric("raftpool_raft_term").await? == term + 1.0);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshots_pass_between_the_previous_release_and_this_one() -> Result<()> {
    let old = Release::Previous.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(files.old.clone()),
        snapshot_entries: 20,
        log_entries_kept: 5,
        ..ClusterOptions::plain()
    })
    .await?;
    let (old, new) = (pool.member(1)?, pool.member(2)?);
    restart_with(&pool, &new, &files.new).await?;
    for (from, to) in [(&old, &new), (&new, &old)] {
        pool.retry_command(&["transfer"], &[&from.id.to_string()]).await?;
        to.process.kill().await;
        let last = from.process.metric("raftpool_raft_applied_index").await?;
        let mut miner = from.process.connect_miner(MINERS[0], "rig", "d=1000").await?;
        // The log is purged in steps of 20 entries.
        while from.process.metric("raftpool_raft_snapshot_index").await? <= last + 40.0 {
            miner.submit_and_wait(1).await?;
        }
        // A snapshot is not enough: the purge that follows it waits for replication in flight.
        wait::until_ok("the leader has purged the entries that the node lacks", || async {
            let applied = from.process.metric("raftpool_raft_applied_index").await?;
            let purged = applied - from.process.metric("raftpool_store_log_entries").await?;
            ensure!(purged > last + 10.0, "the log is purged up to {purged}");
            Ok(())
        })
        .await?;
        let logged = to.process.log().len();
        to.process.start(&[]).await?;
        pool.wait_for_same_ledger().await?;
        wait::until_ok("it has received a snapshot", || async {
            ensure_contains(&to.process.log()[logged..], "snapshot received")
        })
        .await?;
        ensure!(pool.leader().await? == from.id);
    }
    // The previous release opens what this one has received.
    restart_with(&pool, &new, &files.old).await?;
    pool.wait_for_same_ledger().await
}

/// Upgrades one node, moves leadership in both directions by transfer and by election, and rolls
/// the node back.
#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_previous_release_and_this_one_work_under_either_leader() -> Result<()> {
    let old = Release::Previous.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let fixture = UpgradeFixture::start(&files.old).await?;
    let pool = fixture.pool.clone();
    let old_leader = pool.leader().await?;
    let early = pool.member(old_leader % 3 + 1)?;
    restart_with(&pool, &early, &files.new).await?;
    fixture.wait_for_shares().await?;

    let (known, finalized) = fixture.versions(&early).await?;
    let mut expected = vec![Some(Release::Previous.command_version().into()); 3];
    expected[usize::try_from(early.id)? - 1] = Some(COMMAND_VERSION.into());
    ensure!(known == expected, "{known:?}");
    ensure!(finalized == Some(Release::Previous.command_version().into()));
    if Release::Previous.command_version() < COMMAND_VERSION {
        let first_old = (1..=3).find(|id| *id != early.id).context("an old one")?;
        fixture.assert_finalize_blocked(&early, first_old)?;
    } else {
        // The rollback below must then still work.
        pool.retry_command(&["finalize"], &[]).await?;
    }

    check_withdrawn_scheme(&pool, &early).await?;
    for leader in [early.id, old_leader] {
        pool.retry_command(&["transfer"], &[&leader.to_string()]).await?;
        ensure!(pool.leader().await? == leader);
        fixture.wait_for_shares().await?;
        println!("shares are accepted while node {leader} leads");
        fixture.check_rejections_are_reported()?;
    }

    // One node of each release remains, so the winner needs the other's vote.
    let killed = pool.member(old_leader)?;
    killed.process.kill().await;
    fixture.wait_for_shares().await?;
    killed.process.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;

    restart_with(&pool, &early, &files.old).await?;
    fixture.wait_for_shares().await?;
    fixture.nothing_is_lost().await
}
