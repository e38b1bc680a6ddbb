//! Upgrades from earlier releases under load: mixed-version clusters, rollbacks, and features that
//! are available only after every node is upgraded.
//!
//! Every test that runs a released binary is in this module, which only `make test-full` runs.

mod cli;
mod incentives;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_tests::account::{KEY_FILE, PASSWORD, Visitor, make_key};
use raftpool_tests::chaos::{Habit, Load, LoadOptions, Tally};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::holds;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS, executable};
use raftpool_tests::upgrade::{Installable, JobWatch, Release, run_script_with, script};
use raftpool_tests::{configuration, wait};
use serde_json::{Value, json};

use crate::released::paid_twice::PaidTwice;

/// Interval between blocks, and therefore between jobs.
const BLOCK_EVERY_MS: u64 = 200;
/// While no blocks are produced, a miner that receives nothing for this long has the latest job.
const JOB_PAUSE: Duration = Duration::from_millis(200);

/// Three nodes of an earlier release, with miners that submit shares.
struct Scene {
    release: Release,
    pool: Arc<ClusterPool>,
    load: Load,
}

impl Scene {
    async fn start(release: Release, program: &Path) -> Result<Self> {
        let pool = ClusterPool::start(ClusterOptions {
            program: Some(program.to_owned()),
            is_plain: true,
            // The tests choose the leader, so a busy machine must not cause an election.
            election_timeout_ms: 1_500,
            ..ClusterOptions::default()
        })
        .await?;
        let moving = json!({"every_ms": BLOCK_EVERY_MS});
        pool.network.control("auto_mine", moving).await?;
        let options = LoadOptions {
            miners: 12,
            depth: 4,
            shares_per_second: 5,
            password: "d=1",
            habit: Habit::Wandering,
        };
        let load = Load::start(&pool, &options, 11);
        let scene = Self { release, pool, load };
        scene.is_mined().await?;
        Ok(scene)
    }

    async fn is_mined(&self) -> Result<()> {
        let is_mined = self.load.progresses(60, HEALING_DEADLINE).await;
        ensure!(is_mined, "no share is accepted any more");
        Ok(())
    }

    /// Returns the highest command version that each node supports, and the finalized version.
    async fn versions(&self, through: &Member) -> Result<(Vec<Option<u64>>, Option<u64>)> {
        let asked = ["status"];
        let output = self.pool.command_through(through, &asked, &["--output", "json"]).await?;
        let status: Value = serde_json::from_slice(&output.stdout)?;
        let nodes = status["nodes"].as_array().context("nodes")?;
        let known = nodes.iter().map(|node| node["command_version"].as_u64());
        Ok((known.collect(), status["finalized_version"].as_u64()))
    }

    /// Checks that finalizing through a node fails with an error that names the outdated node.
    fn is_not_to_be_finalized(&self, through: &Member, old: u64) -> Result<()> {
        let known = self.release.command_version();
        // The error text comes from the leader, which may run either release.
        let expected = [
            format!("knows commands up to version {known} and not version"),
            format!("supports command versions up to {known}, not version"),
        ]
        .map(|text| format!("node {old} {text} {COMMAND_VERSION}: upgrade node {old} first"));
        for options in [&["--check"][..], &[]] {
            let refusal = through.process.refusal(&["cluster", "finalize"], options)?;
            let is_expected = expected.iter().any(|text| refusal.contains(text));
            ensure!(is_expected, "none of {expected:?} is in: {refusal}");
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
            self.is_mined().await?;
            waiting.first().map_or(Ok(()), |id| between(member, *id))
        })
        .await?;
        let said = String::from_utf8_lossy(&output.stdout);
        let complained = String::from_utf8_lossy(&output.stderr);
        println!("{said}{complained}");
        ensure!(output.status.success(), "{said}{complained}");
        let last = said.lines().rfind(|line| line.contains("restarting"));
        holds(last.unwrap_or_default(), &format!("node {leader}:"))?;
        ensure!(waiting.is_empty(), "nodes {waiting:?} were never restarted");
        watch.check(None).await
    }

    /// Checks on every node, whichever is the leader, that ledger rejections reach the caller.
    async fn refusals_are_told(&self, pairs: &mut [Pair]) -> Result<()> {
        let network = &self.pool.network;
        // Pause block production so that no job becomes stale.
        network.control("auto_mine", json!({"every_ms": null})).await?;
        let top = network.state().await?["height"].as_f64();
        let top = top.context("no height")?;
        for pair in pairs {
            let member = self.pool.member(pair.node)?;
            // The shares of a node that is several blocks behind would be stale once it catches up.
            wait::until("the node has reached the tip", DEADLINE, || async {
                let height = member.process.metric("raftpool_template_height").await?;
                Ok((height >= top).then_some(()))
            })
            .await?;
            pair.is_answered().await?;
            let token = "00112233445566ff";
            let revoke = ["token", "revoke"];
            let refusal = member.process.refusal(&revoke, &[MINERS[0], token])?;
            holds(&refusal, &format!("the address has no token {token}"))?;
        }
        let moving = json!({"every_ms": BLOCK_EVERY_MS});
        network.control("auto_mine", moving).await?;
        Ok(())
    }

    /// Stops the miners, and checks that no share was lost and that all ledgers are equal.
    async fn nothing_is_lost(self) -> Result<()> {
        self.is_mined().await?;
        let Self { pool, load, .. } = self;
        let told = load.stop_and_compare(&pool.members()).await?;
        ensure!(told.accepted > 100, "{told:?}");
        pool.network.control("auto_mine", json!({"every_ms": null})).await?;
        pool.wait_same_books().await?;
        for member in pool.members() {
            ensure!(member.process.stop().await, "node {} ended badly", member.id);
            member.process.verify_books()?;
        }
        Ok(())
    }
}

/// Two miners on one node. The second one's scheme was disabled after it connected, so the ledger
/// rejects part of each batch that contains shares of both.
struct Pair {
    node: u64,
    paid: ScriptedMiner,
    unpaid: ScriptedMiner,
}

impl Pair {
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
    async fn is_answered(&mut self) -> Result<()> {
        let (paid, unpaid) = (&mut self.paid, &mut self.unpaid);
        for miner in [&mut *paid, &mut *unpaid] {
            while miner.read_within(JOB_PAUSE).await?.is_some() {}
        }
        let expected = paid.accepted + Self::SHARES;
        for _ in 0..Self::SHARES {
            paid.submit_fresh(1).await?;
            unpaid.submit_fresh(1).await?;
        }
        paid.read_answers().await?;
        unpaid.read_answers().await?;
        ensure!(paid.accepted == expected, "refused: {:?}", paid.refused);
        ensure!(
            unpaid.accepted == 0,
            "node {}: a share that is not in the books was accepted",
            self.node
        );
        // The wording of 0.1.0 and 0.2.0, and that of later versions.
        let reasons = ["books refused", "ledger rejected"]
            .map(|text| format!("the pool's {text} the share: scheme solo is not offered"));
        let is_expected = |told: &String| reasons.iter().any(|reason| told.contains(reason));
        let told = &unpaid.refused;
        ensure!(told.iter().all(is_expected), "{told:?}");
        Ok(())
    }

    /// Adds the miners' results to the load's tallies, so that the audit includes them.
    fn leave(self, load: &Load) {
        let names = Self::names(self.node);
        for (miner, name) in [self.paid, self.unpaid].iter().zip(names) {
            let tally =
                Tally { accepted: miner.accepted, refused: miner.refused.len() as u64, unknown: 0 };
            load.tallies.add(MINERS[0], &name, tally);
        }
    }
}

/// Stops a node, replaces its binary, and restarts it.
async fn run_with(pool: &ClusterPool, member: &Member, program: &Path) -> Result<()> {
    ensure!(member.process.stop().await, "node {} ended badly", member.id);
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
async fn an_upgrade_from_the_second_release_and_back_loses_no_share_and_no_job() -> Result<()> {
    upgrade_and_roll_back(Release::Second).await
}

async fn upgrade_and_roll_back(release: Release) -> Result<()> {
    let Some(old) = release.program()? else {
        return Ok(());
    };
    let files = Installable::launchers(&old)?;
    let scene = Scene::start(release, &files.old).await?;
    let builds = async || -> Result<Vec<Value>> {
        let status = scene.pool.wait_healthy(HEALING_DEADLINE).await?.status;
        let nodes = status["nodes"].as_array().context("nodes")?.iter();
        Ok(nodes.map(|node| node["version"].clone()).collect())
    };
    let before = builds().await?;
    scene.roll_out(&files.new, |_, _| Ok(())).await?;
    let upgraded = builds().await?;
    ensure!(upgraded == [env!("CARGO_PKG_VERSION"); 3] && upgraded != before);
    scene.roll_out(&files.old, |_, _| Ok(())).await?;
    ensure!(builds().await? == before);
    scene.nothing_is_lost().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_from_the_first_release_loses_nothing_and_is_finalized_when_no_node_is_old()
-> Result<()> {
    let Some(old) = Release::First.program()? else {
        return Ok(());
    };
    let files = Installable::stripped(&old)?;
    let scene = Scene::start(Release::First, &files.old).await?;
    let pool = scene.pool.clone();
    let is_held_back = |member: &Member, old| scene.is_not_to_be_finalized(member, old);
    scene.roll_out(&files.new, is_held_back).await?;

    let asked = pool.member(2)?;
    let known = Some(u64::from(COMMAND_VERSION));
    let before = Some(u64::from(Release::First.command_version()));
    ensure!(scene.versions(&asked).await? == (vec![known; 3], before));
    let told = asked.process.tell(&["cluster", "finalize"], &["--check"])?;
    holds(&told, "can be finalized")?;
    let told = asked.process.tell(&["cluster", "finalize"], &[])?;
    holds(&told, &format!("version {COMMAND_VERSION} is finalized"))?;
    // A follower applies the entry after the command returns, and the status is cached for a
    // second.
    wait::until("the status has the version", DEADLINE, || async {
        ensure!(scene.versions(&asked).await? == (vec![known; 3], known));
        Ok(Some(()))
    })
    .await?;
    let wanted = f64::from(COMMAND_VERSION);
    for member in pool.members() {
        wait::until("every node knows", DEADLINE, || async {
            let metric = "raftpool_raft_finalized_version";
            Ok((member.process.metric(metric).await? == wanted).then_some(()))
        })
        .await?;
    }

    let late = pool.start_newcomer().await?;
    let (id, address) = (late.id.to_string(), late.address().to_string());
    let newcomer = [id.as_str(), address.as_str()];
    let added = pool.command_through(&asked, &["add"], &newcomer).await?;
    let refusal = String::from_utf8(added.stderr)?;
    holds(&refusal, &format!("upgrade node {id} first"))?;
    late.process.kill().await;
    pool.forget(late.id);

    scene.nothing_is_lost().await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_previous_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::Previous).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_second_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::Second).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_of_the_first_release_and_this_one_work_under_either_leader() -> Result<()> {
    mixed_cluster(Release::First).await
}

/// Upgrades one node, moves leadership in both directions by transfer and by election, and rolls
/// the node back.
async fn mixed_cluster(release: Release) -> Result<()> {
    let Some(old) = release.program()? else {
        return Ok(());
    };
    let files = Installable::launchers(&old)?;
    let scene = Scene::start(release, &files.old).await?;
    let pool = scene.pool.clone();
    let old_leader = pool.leader().await?;
    let early = pool.member(old_leader % 3 + 1)?;
    run_with(&pool, &early, &files.new).await?;
    scene.is_mined().await?;

    let (known, finalized) = scene.versions(&early).await?;
    let mut expected = vec![Some(release.command_version().into()); 3];
    expected[usize::try_from(early.id)? - 1] = Some(COMMAND_VERSION.into());
    ensure!(known == expected, "{known:?}");
    ensure!(finalized == Some(release.command_version().into()));
    if release.command_version() < COMMAND_VERSION {
        let first_old = (1..=3).find(|id| *id != early.id).context("an old one")?;
        scene.is_not_to_be_finalized(&early, first_old)?;
    }

    let mut pairs = Vec::new();
    for member in pool.members() {
        pairs.push(Pair::connect(&member).await?);
    }
    early.process.apply("schemes = [\"pplns\"]")?;
    for leader in [early.id, old_leader] {
        pool.insist(&["transfer"], &[&leader.to_string()]).await?;
        ensure!(pool.leader().await? == leader);
        scene.is_mined().await?;
        println!("shares are accepted while node {leader} leads");
        scene.refusals_are_told(&mut pairs).await?;
    }
    pairs.into_iter().for_each(|pair| pair.leave(&scene.load));

    // One node of each release remains, so the winner needs the other's vote.
    let killed = pool.member(old_leader)?;
    killed.process.kill().await;
    scene.is_mined().await?;
    killed.process.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;

    run_with(&pool, &early, &files.old).await?;
    scene.is_mined().await?;
    scene.nothing_is_lost().await
}

#[tokio::test(flavor = "multi_thread")]
async fn accounts_begin_only_when_the_upgrade_is_finalized() -> Result<()> {
    let Some(old) = Release::First.program()? else {
        return Ok(());
    };
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(old),
        is_plain: true,
        // The test chooses the leader, so a busy machine must not cause an election.
        election_timeout_ms: 1_500,
        ..ClusterOptions::default()
    })
    .await?;
    make_key(pool.root())?;
    let sections = configuration::accounts(&pool.root().join(KEY_FILE));
    let mut apis = Vec::new();
    for member in pool.members() {
        let (node, file) = (&member.process, member.process.config_file());
        std::fs::write(&file, std::fs::read_to_string(&file)? + &sections)?;
        run_with(&pool, &member, &executable()?).await?;
        // Commands that only a leader proposes must wait for finalization too.
        pool.insist(&["transfer"], &[&member.id.to_string()]).await?;
        let mut visitor = Visitor::new(node.addresses().context("no API")?.api);
        let body = json!({"name": "miner", "password": PASSWORD});
        visitor.send("POST", "", body).await?.is_refused("not_finalized")?;
        holds(&node.refusal(&["account", "create"], &["boss"])?, "finaliz")?;
        let refused = node.apply("payout_two_approvals = true").err();
        holds(&refused.context("it was applied")?.to_string(), "finaliz")?;
        apis.push(visitor.node);
    }
    pool.insist(&["finalize"], &[]).await?;
    for api in &apis {
        wait::until("the node has heard of it", DEADLINE, || async {
            let service = Visitor::new(*api).get("/service").await?.expect(200)?;
            Ok((service["state"] == "on").then_some(()))
        })
        .await?;
    }
    let visitor = Visitor::register(apis[0], "miner").await?;
    for api in apis {
        visitor.at(api).get("").await?.expect(200)?;
    }
    pool.member(1)?.process.tell(&["pool", "apply"], &["--yes"])?;
    pool.wait_healthy(HEALING_DEADLINE).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ledger_in_which_the_second_release_paid_twice_is_repaired() -> Result<()> {
    let Some(old) = Release::Second.program()? else {
        return Ok(());
    };
    PaidTwice::live(&old).await?.repair().await
}
