//! Upgrades from earlier releases under load: mixed-version clusters, rollbacks, and features that
//! are available only after every node is upgraded.
//!
//! Every test that runs a released binary is in this module, which only `make test-full` runs.

mod cli;
mod incentives;
mod region;
mod repair;
mod script;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_tests::account::{KEY_FILE, PASSWORD, TestBrowser, create_key_file};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::load::{Load, LoadOptions, NodeSelection, Tally};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, executable};
use raftpool_tests::upgrade::{JobWatch, Release, UpgradeBinaries, run_script_with, script};
use raftpool_tests::{configuration, wait};
use serde_json::{Value, json};

use crate::fixtures::paid_twice::PaidTwice;

/// Interval between blocks, and therefore between jobs.
const BLOCK_EVERY_MS: u64 = 200;
/// While no blocks are produced, a miner that receives nothing for this long has the latest job.
const JOB_PAUSE: Duration = Duration::from_millis(200);

/// Three nodes of an earlier release, with miners that submit shares.
struct UpgradeFixture {
    release: Release,
    pool: Arc<ClusterPool>,
    load: Load,
}

impl UpgradeFixture {
    async fn start(release: Release, program: &Path) -> Result<Self> {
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
        let fixture = Self { release, pool, load };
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
        let known = self.release.command_version();
        // The error text comes from the leader, which may run either release.
        let expected = [
            format!("knows commands up to version {known} and not version"),
            format!("supports command versions up to {known}, not version"),
        ]
        .map(|text| format!("node {old} {text} {COMMAND_VERSION}: upgrade node {old} first"));
        for options in [&["--check"][..], &[]] {
            let rejection = through.process.cli_error(&["cluster", "finalize"], options)?;
            let is_expected = expected.iter().any(|text| rejection.contains(text));
            ensure!(is_expected, "none of {expected:?} is in: {rejection}");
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
    async fn check_rejections_are_reported(&self, pairs: &mut [MinerPair]) -> Result<()> {
        let network = &self.pool.network;
        // Pause block production so that no job becomes stale.
        network.control("auto_mine", json!({"every_ms": null})).await?;
        let top = network.state().await?["height"].as_f64();
        let top = top.context("no height")?;
        for pair in pairs {
            let member = self.pool.member(pair.node)?;
            // The shares of a node that is several blocks behind would be stale once it catches up.
            member
                .process
                .wait_for_metric("raftpool_template_height", |value| value >= top)
                .await?;
            pair.check_responses().await?;
        }
        for member in self.pool.members() {
            let token = "00112233445566ff";
            let revoke = ["token", "revoke"];
            let rejection = member.process.cli_error(&revoke, &[MINERS[0], token])?;
            ensure_contains(&rejection, &format!("the address has no token {token}"))?;
        }
        let auto_mine = json!({"every_ms": BLOCK_EVERY_MS});
        network.control("auto_mine", auto_mine).await?;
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

/// Two miners on one node. The second one's scheme was disabled after it connected, so unless the
/// node disconnects it, the ledger rejects part of each batch that contains shares of both.
struct MinerPair {
    node: u64,
    paid: ScriptedMiner,
    unpaid: ScriptedMiner,
}

impl MinerPair {
    const SHARES: u64 = 4;

    async fn connect(member: &Member) -> Result<Self> {
        let node = member.process.stratum().context("it serves no miners")?;
        let names = Self::names(member.id);
        Ok(Self {
            node: member.id,
            paid: ScriptedMiner::connect(node, MINERS[0], &names[0], "d=1").await?,
            unpaid: ScriptedMiner::connect(node, MINERS[0], &names[1], "d=1;scheme=solo").await?,
        })
    }

    fn names(node: u64) -> [String; 2] {
        ["paid", "unpaid"].map(|name| format!("{name}-{node}"))
    }

    /// Submits shares from both miners alternately, and checks that each gets the results of its
    /// own shares.
    async fn check_responses(&mut self) -> Result<()> {
        let (paid, unpaid) = (&mut self.paid, &mut self.unpaid);
        for miner in [&mut *paid, &mut *unpaid] {
            while miner.read_within(JOB_PAUSE).await?.is_some() {}
        }
        let expected = paid.accepted + Self::SHARES;
        for _ in 0..Self::SHARES {
            paid.submit_fresh(1).await?;
            unpaid.submit_fresh(1).await?;
        }
        paid.read_responses().await?;
        unpaid.read_responses().await?;
        ensure!(paid.accepted == expected, "refused: {:?}", paid.rejected);
        ensure!(
            unpaid.accepted == 0,
            "node {}: a share that is not in the ledger was accepted",
            self.node
        );
        // The wording of 0.1.0 and 0.2.0, and that of later versions.
        let reasons = ["books refused", "ledger rejected"]
            .map(|text| format!("the pool's {text} the share: scheme solo is not offered"));
        let is_expected = |output: &String| reasons.iter().any(|reason| output.contains(reason));
        let output = &unpaid.rejected;
        ensure!(output.iter().all(is_expected), "{output:?}");
        Ok(())
    }

    /// Checks that the node closes the second miner's connection, and names the reason.
    async fn check_unpaid_is_disconnected(mut self) -> Result<()> {
        let closed = tokio::time::timeout(HEALING_DEADLINE, async {
            loop {
                if let Err(error) = self.unpaid.read_within(JOB_PAUSE).await {
                    return error.to_string();
                }
            }
        });
        ensure_contains(&closed.await?, "scheme solo is not offered")
    }

    /// Adds the miners' results to the load's tallies, so that the audit includes them.
    fn record_tallies(self, load: &Load) {
        let names = Self::names(self.node);
        for (miner, name) in [self.paid, self.unpaid].iter().zip(names) {
            let tally = Tally {
                accepted: miner.accepted,
                rejected: miner.rejected.len() as u64,
                unknown: 0,
            };
            load.tallies.add(MINERS[0], &name, tally);
        }
    }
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
    upgrade_and_roll_back(Release::Previous).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_from_the_fifth_release_and_back_loses_no_share_and_no_job() -> Result<()> {
    upgrade_and_roll_back(Release::Fifth).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_from_the_fourth_release_and_back_loses_no_share_and_no_job() -> Result<()> {
    upgrade_and_roll_back(Release::Fourth).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_from_the_third_release_and_back_loses_no_share_and_no_job() -> Result<()> {
    upgrade_and_roll_back(Release::Third).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_from_the_second_release_and_back_loses_no_share_and_no_job() -> Result<()> {
    upgrade_and_roll_back(Release::Second).await
}

async fn upgrade_and_roll_back(release: Release) -> Result<()> {
    let old = release.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let fixture = UpgradeFixture::start(release, &files.old).await?;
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
async fn an_upgrade_from_the_first_release_is_lossless_and_finalizes() -> Result<()> {
    let old = Release::First.program()?;
    let files = UpgradeBinaries::stripped(&old)?;
    let fixture = UpgradeFixture::start(Release::First, &files.old).await?;
    let pool = fixture.pool.clone();
    let check_blocked = |member: &Member, old| fixture.assert_finalize_blocked(member, old);
    fixture.roll_out(&files.new, check_blocked).await?;

    let via = pool.member(2)?;
    let known = Some(u64::from(COMMAND_VERSION));
    let before = Some(u64::from(Release::First.command_version()));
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

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_previous_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::Previous).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_fifth_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::Fifth).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_fourth_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::Fourth).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_third_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::Third).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_second_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::Second).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_first_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::First).await
}

#[tokio::test(flavor = "multi_thread")]
async fn transfer_between_the_previous_release_and_this_one_takes_one_election() -> Result<()> {
    transfer_in_both_directions(Release::Previous).await
}

#[tokio::test(flavor = "multi_thread")]
async fn transfer_between_the_fifth_release_and_this_one_takes_one_election() -> Result<()> {
    transfer_in_both_directions(Release::Fifth).await
}

#[tokio::test(flavor = "multi_thread")]
async fn transfer_between_the_fourth_release_and_this_one_takes_one_election() -> Result<()> {
    transfer_in_both_directions(Release::Fourth).await
}

/// The third node is stopped, so each target needs the vote of a leader of the other release whose
/// lease is still valid.
async fn transfer_in_both_directions(release: Release) -> Result<()> {
    let old = release.program()?;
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
    snapshots_in_both_directions(Release::Previous).await
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshots_pass_between_the_fifth_release_and_this_one() -> Result<()> {
    snapshots_in_both_directions(Release::Fifth).await
}

async fn snapshots_in_both_directions(release: Release) -> Result<()> {
    let old = release.program()?;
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
async fn mixed_cluster(release: Release) -> Result<()> {
    let old = release.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let fixture = UpgradeFixture::start(release, &files.old).await?;
    let pool = fixture.pool.clone();
    let old_leader = pool.leader().await?;
    let early = pool.member(old_leader % 3 + 1)?;
    restart_with(&pool, &early, &files.new).await?;
    fixture.wait_for_shares().await?;

    let (known, finalized) = fixture.versions(&early).await?;
    let mut expected = vec![Some(release.command_version().into()); 3];
    expected[usize::try_from(early.id)? - 1] = Some(COMMAND_VERSION.into());
    ensure!(known == expected, "{known:?}");
    ensure!(finalized == Some(release.command_version().into()));
    if release.command_version() < COMMAND_VERSION {
        let first_old = (1..=3).find(|id| *id != early.id).context("an old one")?;
        fixture.assert_finalize_blocked(&early, first_old)?;
    } else {
        // The rollback below must then still work.
        pool.retry_command(&["finalize"], &[]).await?;
    }

    let mut pairs = Vec::new();
    for member in pool.members() {
        pairs.push(MinerPair::connect(&member).await?);
    }
    early.process.apply_settings("schemes = [\"pplns\"]")?;
    let disconnects =
        |pair: &mut MinerPair| pair.node == early.id || release.disconnects_unpaid_miners();
    for pair in pairs.extract_if(.., disconnects) {
        pair.check_unpaid_is_disconnected().await?;
    }
    for leader in [early.id, old_leader] {
        pool.retry_command(&["transfer"], &[&leader.to_string()]).await?;
        ensure!(pool.leader().await? == leader);
        fixture.wait_for_shares().await?;
        println!("shares are accepted while node {leader} leads");
        fixture.check_rejections_are_reported(&mut pairs).await?;
    }
    pairs.into_iter().for_each(|pair| pair.record_tallies(&fixture.load));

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

#[tokio::test(flavor = "multi_thread")]
async fn accounts_begin_only_when_the_upgrade_is_finalized() -> Result<()> {
    let old = Release::First.program()?;
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(old),
        // The test chooses the leader, so a busy machine must not cause an election.
        election_timeout_ms: 1_500,
        ..ClusterOptions::plain()
    })
    .await?;
    create_key_file(pool.root())?;
    let sections = configuration::accounts(&pool.root().join(KEY_FILE));
    let mut apis = Vec::new();
    for member in pool.members() {
        let (node, file) = (&member.process, member.process.config_file());
        std::fs::write(&file, std::fs::read_to_string(&file)? + &sections)?;
        restart_with(&pool, &member, &executable()?).await?;
        // Commands that only a leader proposes must wait for finalization too.
        pool.retry_command(&["transfer"], &[&member.id.to_string()]).await?;
        let mut browser = TestBrowser::new(node.addresses().context("no API")?.api);
        let body = json!({"name": "miner", "password": PASSWORD});
        browser.send("POST", "", body).await?.expect_error("not_finalized")?;
        ensure_contains(&node.cli_error(&["account", "create"], &["boss"])?, "finaliz")?;
        let error = node.apply_settings("payout_two_approvals = true").err();
        ensure_contains(&error.context("it was applied")?.to_string(), "finaliz")?;
        apis.push(browser.node);
    }
    pool.retry_command(&["finalize"], &[]).await?;
    for api in &apis {
        wait::until_true("the node serves accounts", || async {
            let service = TestBrowser::new(*api).get("/service").await?.expect(200)?;
            Ok(service["state"] == "on")
        })
        .await?;
    }
    let browser = TestBrowser::register(apis[0], "miner").await?;
    for api in apis {
        browser.with_node(api).get("").await?.expect(200)?;
    }
    pool.member(1)?.process.run_cli(&["pool", "apply"], &["--yes"])?;
    pool.wait_healthy(HEALING_DEADLINE).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ledger_in_which_the_second_release_paid_twice_is_repaired() -> Result<()> {
    let old = Release::Second.program()?;
    PaidTwice::live(&old).await?.repair().await
}
