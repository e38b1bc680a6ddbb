//! Disaster recovery: backups, restores and forcing a new cluster (P3, P4).
//!
//! Real processes run against a simulated chain, which executes transactions by its own rules and
//! is the source of truth for payments.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member, free_address};
use raftpool_tests::command::{holds, tell};
use raftpool_tests::configuration::{self, MemberSettings};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, executable};
use raftpool_tests::random::{rounds, seeded};
use raftpool_tests::story::{Through, audit_payouts, find_block, hashing_options};
use raftpool_tests::story::{mine_until, mine_until_quiet};
use raftpool_tests::wait;
use rand::Rng;
use serde_json::json;

/// Time limit for recovery in a scenario.
const HEALING: Duration = Duration::from_secs(90);

/// Adds a `[backup]` section to a stopped node's configuration.
fn keep_backups(node: &NodeProcess, directory: &Path, rest: &str) -> Result<()> {
    let file = node.config_file();
    let text = std::fs::read_to_string(&file)?;
    let section = format!("{text}\n[backup]\ndirectory = {directory:?}\n{rest}\n");
    std::fs::write(&file, section).context("write the configuration")
}

/// Returns the names of the complete backups, oldest first.
fn complete_backups(node: &NodeProcess) -> Result<Vec<String>> {
    let listed = node.tell(&["backup", "list"], &[])?;
    let complete = listed.lines().filter(|line| line.contains(": complete, "));
    let name = |line: &str| line.split(':').next().unwrap_or_default().to_owned();
    Ok(complete.map(name).collect())
}

/// A node of a new cluster, which has its own certificate authority.
struct Fresh {
    node: NodeProcess,
    authority: PathBuf,
    address: std::net::SocketAddr,
}

impl Fresh {
    fn new(root: &Path, id: u64, through: Through<'_>, authority: &Path) -> Result<Self> {
        let directory = root.join(format!("fresh-{id}"));
        std::fs::create_dir_all(&directory)?;
        let address = free_address()?;
        if !authority.exists() {
            tell(&["cluster", "ca", "init", &authority.display().to_string()])?;
        }
        let (id_text, out) = (id.to_string(), directory.join("certificates"));
        let (ca, out) = (authority.display().to_string(), out.display().to_string());
        tell(&["cluster", "issue", &id_text, "--ca", &ca, "--out", &out])?;
        let options = ClusterOptions::default();
        let settings = MemberSettings {
            hosts: None,
            node_id: id,
            data_directory: "data".into(),
            listen: address,
            address,
            connect_from: [127, 0, 0, 1].into(),
            peers: Vec::new(),
            heartbeat_ms: options.heartbeat_ms,
            election_timeout_ms: options.election_timeout_ms,
            snapshot_entries: options.snapshot_entries,
            log_entries_kept: options.log_entries_kept,
        };
        let network = through.network;
        let (addresses, password) = (&network.addresses, network.password_file());
        let text = configuration::member(&hashing_options(), addresses, password, &settings);
        let node = NodeProcess::new(&format!("fresh-{id}"), &directory, Vec::new())?;
        std::fs::write(node.config_file(), text)?;
        Ok(Self { node, authority: authority.to_owned(), address })
    }
}

/// A session and a token that are valid at the time of the backup and revoked before the cluster is
/// lost.
struct LetIn {
    owner: Owner,
    session: String,
    token: String,
}

impl LetIn {
    async fn by(node: &NodeProcess) -> Result<Self> {
        let addresses = node.addresses().context("the node runs")?;
        let stratum = node.stratum().context("the node serves miners")?;
        let owner = Owner::with_work(stratum, 9).await?;
        let session = owner.session(addresses.api).await?;
        let label = ["--label", "lost rig"];
        node.tell(&["token", "make"], &[&[MINERS[0]], &label[..]].concat())?;
        let tokens = node.tell_json(&["token", "list"], &[MINERS[0]])?;
        let token = tokens["items"][0]["id"].as_str().context("an id")?;
        Ok(Self { token: token.to_owned(), owner, session })
    }

    async fn shut_out(&self, node: &NodeProcess) -> Result<()> {
        let api = node.addresses().context("the node runs")?.api;
        self.owner.close(api, &self.session).await?;
        node.tell(&["token", "revoke"], &[MINERS[0], &self.token])?;
        Ok(())
    }

    /// Checks that the session stays closed, and that the token, whose revocation the restored
    /// ledger lacks, is listed for review.
    async fn is_not_forgotten(&self, node: &NodeProcess) -> Result<()> {
        let api = node.addresses().context("the node runs")?.api;
        let status = self.owner.status_of(api, &self.session).await?;
        ensure!(status == 401, "a closed session is open again: {status}");
        let session = self.owner.session(api).await?;
        let status = self.owner.status_of(api, &session).await?;
        ensure!(status == 200, "the owner signs once more: {status}");
        let listed = node.tell(&["token", "list"], &["--restored"])?;
        holds(&listed, &self.token)?;
        holds(&listed, "revoke them again")
    }
}

async fn serves_miners(node: &NodeProcess) -> Result<()> {
    wait::until("the node serves miners", DEADLINE, || async { Ok(node.stratum().map(drop)) }).await
}

/// Retries until the ledger is reconciled with the chain and the missing transactions are recorded.
async fn reconcile(through: Through<'_>) -> Result<String> {
    let Through { network, node } = through;
    wait::until("the books are reconciled", HEALING, || async {
        network.control("produce_blocks", json!({"count": 1})).await?;
        let words = ["--apply", "--reason", "restore drill"];
        node.tell(&["payout", "reconcile"], &words).map(Some)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payout_sent_after_the_backup_is_not_paid_again_when_all_nodes_are_lost() -> Result<()> {
    let options =
        ClusterOptions { pool: hashing_options(), is_plain: true, ..ClusterOptions::default() };
    let pool = ClusterPool::start(options).await?;
    let story = restore_drill(&pool).await;
    if story.is_err() {
        pool.keep_files();
    }
    story
}

async fn restore_drill(pool: &Arc<ClusterPool>) -> Result<()> {
    let (network, backups) = (&pool.network, pool.root().join("backups"));
    let first = pool.member(1)?;
    first.process.stop().await;
    keep_backups(&first.process, &backups, "after_payouts = false")?;
    first.process.start(&[]).await?;
    serves_miners(&first.process).await?;
    let through = Through { network, node: &first.process };
    network.control("produce_blocks", json!({"count": 2})).await?;
    find_block(through).await?;
    mine_until_quiet(through).await?;
    ensure!(audit_payouts(through).await? == 1, "the first payout");

    let let_in = LetIn::by(&first.process).await?;
    let path = back_up_before_a_payout(through, &backups).await?;
    let_in.shut_out(&first.process).await?;
    lose_all(pool).await?;
    let authority = pool.root().join("authority-2");
    let used = Fresh::new(pool.root(), 3, through, &authority)?;
    let refused = used.node.refusal(&["backup", "restore"], &[&path])?;
    holds(&refused, "change node.id")?;
    let fresh = Fresh::new(pool.root(), 4, through, &authority)?;
    let told = fresh.node.tell(&["backup", "restore"], &[&path])?;
    holds(&told, "payouts are paused")?;
    let refused = fresh.node.refusal(&["backup", "restore"], &[&path])?;
    holds(&refused, "is not empty")?;

    fresh.node.start(&[]).await?;
    serves_miners(&fresh.node).await?;
    let through = Through { network, node: &fresh.node };
    let_in.is_not_forgotten(&fresh.node).await?;
    let refused = fresh.node.refusal(&["payout", "resume"], &["--reason", "drill"])?;
    holds(&refused, "reconcile it with the chain first")?;
    let dry = fresh.node.tell(&["payout", "reconcile"], &[])?;
    holds(&dry, "nothing was changed")?;
    holds(&dry, "not in the ledger")?;
    reconcile(through).await?;
    ensure!(audit_payouts(through).await? == 2, "after the reconciliation");
    fresh.node.tell(&["payout", "resume"], &["--reason", "drill"])?;
    // The next block is paid, and no earlier payout is repeated.
    find_block(through).await?;
    mine_until_quiet(through).await?;
    ensure!(audit_payouts(through).await? == 3, "after the restore");

    let joining = Fresh::new(pool.root(), 5, through, &fresh.authority)?;
    joining.node.start(&[]).await?;
    let address = joining.address.to_string();
    fresh.node.tell(&["cluster", "add"], &["5", &address])?;
    serves_miners(&joining.node).await?;
    joining.node.stop().await;
    fresh.node.stop().await;
    fresh.node.verify_books()?;
    joining.node.verify_books()
}

/// Creates a backup with unpaid balances, then pays them. Returns the backup's path.
async fn back_up_before_a_payout(through: Through<'_>, backups: &Path) -> Result<String> {
    let node = through.node;
    // The backup must contain the balances but not the payout that clears them.
    node.tell(&["payout", "pause"], &["--reason", "drill"])?;
    find_block(through).await?;
    // The owner's share may have been a block as well.
    mine_until(through, "the block is settled", "/api/v1/pool", |answer| {
        let totals = &answer["totals"];
        let is_settled = totals["blocks_settled"].as_u64() >= Some(2);
        (is_settled && totals["blocks_maturing"] == json!(0)).then_some(())
    })
    .await?;
    node.tell(&["backup", "create"], &[])?;
    let made = complete_backups(node)?;
    let backup = made.last().context("a backup")?.clone();
    node.tell(&["payout", "resume"], &["--reason", "drill"])?;
    mine_until_quiet(through).await?;
    ensure!(audit_payouts(through).await? == 2, "the second payout");

    Ok(backups.join(&backup).display().to_string())
}

async fn lose_all(pool: &ClusterPool) -> Result<()> {
    for member in pool.members() {
        member.process.kill().await;
        member.wipe()?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_survivor_of_a_lost_majority_goes_on_as_another_cluster() -> Result<()> {
    let options =
        ClusterOptions { pool: hashing_options(), is_plain: true, ..ClusterOptions::default() };
    let pool = ClusterPool::start(options).await?;
    let story = force_new(&pool).await;
    if story.is_err() {
        pool.keep_files();
    }
    story
}

async fn force_new(pool: &Arc<ClusterPool>) -> Result<()> {
    let survivor: Arc<Member> = pool.member(2)?;
    let through = Through { network: &pool.network, node: &survivor.process };
    through.network.control("produce_blocks", json!({"count": 2})).await?;
    find_block(through).await?;
    mine_until_quiet(through).await?;
    for id in [1, 3] {
        let lost = pool.member(id)?;
        lost.process.kill().await;
        lost.wipe()?;
    }
    survivor.process.stop().await;
    let node = &survivor.process;
    let refused = node.refusal(&["cluster", "force-new"], &[])?;
    holds(&refused, "two pools will share one wallet")?;
    let rest = refused.split("--confirm ").nth(1).context("the id")?;
    let cluster = rest.split_whitespace().next().context("the id")?;
    let confirm = ["--confirm", cluster];
    let refused = node.refusal(&["cluster", "force-new"], &confirm)?;
    holds(&refused, "belong to the old cluster")?;

    let authority = pool.root().join("authority-2").display().to_string();
    let out = survivor.certificates().display().to_string();
    tell(&["cluster", "ca", "init", &authority])?;
    std::fs::remove_dir_all(&out)?;
    tell(&["cluster", "issue", "2", "--ca", &authority, "--out", &out])?;
    node.tell(&["cluster", "force-new"], &confirm)?;
    node.start(&[]).await?;
    serves_miners(node).await?;
    let refused = node.refusal(&["payout", "resume"], &["--reason", "drill"])?;
    holds(&refused, "reconcile it with the chain first")?;
    reconcile(through).await?;
    node.tell(&["payout", "resume"], &["--reason", "drill"])?;
    find_block(through).await?;
    mine_until_quiet(through).await?;
    ensure!(audit_payouts(through).await? == 2, "two payouts, each once");
    node.stop().await;
    node.verify_books()
}

#[tokio::test(flavor = "multi_thread")]
async fn backups_are_made_by_the_clock_and_after_payouts_and_old_ones_go() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    // The copy command fails until this directory exists.
    let elsewhere = pool.directory().join("elsewhere");
    let copy = format!(
        "interval_ms = 3600000\nkeep = 2\n\
         copy_command = [\"cp\", \"-r\", \"{{path}}\", \"{}/{{name}}\"]",
        elsewhere.display()
    );
    keep_backups(&pool.node, &backups, &copy)?;
    pool.start_node(&[]).await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let newest = || async { pool.node.metric("raftpool_backup_newest_bytes").await };
    wait::until("the first backup, which was due", DEADLINE, || async {
        Ok((newest().await? > 0.0).then_some(()))
    })
    .await?;
    let node = &pool.node;
    wait::until("it was not brought elsewhere", DEADLINE, || async {
        let failures = node.metric("raftpool_backup_copy_failures_total");
        Ok((failures.await? > 0.0).then_some(()))
    })
    .await?;
    std::fs::create_dir(&elsewhere)?;
    let before = complete_backups(&pool.node)?;
    find_block(&pool).await?;
    mine_until_quiet(&pool).await?;
    wait::until("a backup after the payout", DEADLINE, || async {
        let after = complete_backups(&pool.node)?;
        Ok((after.last() != before.last()).then_some(()))
    })
    .await?;
    wait::until("it was brought elsewhere", DEADLINE, || async {
        let copied = node.metric("raftpool_backup_copied_timestamp_seconds");
        Ok((copied.await? > 0.0).then_some(()))
    })
    .await?;
    let newest = complete_backups(node)?.pop().context("no backup")?;
    let copied = elsewhere.join(newest).display().to_string();
    node.tell(&["backup", "verify"], &[&copied])?;
    for _ in 0..3 {
        pool.control("produce_blocks", json!({"count": 1})).await?;
        pool.node.tell(&["backup", "create"], &[])?;
    }
    let kept = complete_backups(&pool.node)?;
    ensure!(kept.len() == 2, "keep = 2, but there are {kept:?}");
    for backup in &kept {
        let verified = pool.node.tell(&["backup", "verify"], &[backup])?;
        holds(&verified, "every invariant holds")?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_cut_or_newer_backup_is_refused_by_name() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    keep_backups(&pool.node, &backups, "")?;
    // A stopped node's ledger can be backed up too.
    pool.node.tell(&["backup", "create"], &[])?;
    let name = complete_backups(&pool.node)?.pop().context("a backup")?;
    let path = backups.join(&name);
    let files = std::fs::read_dir(&path)?.collect::<Result<Vec<_>, _>>()?;
    for file in files.iter().map(std::fs::DirEntry::path) {
        let good = std::fs::read(&file)?;
        if good.is_empty() {
            continue;
        }
        let mut flipped = good.clone();
        flipped[good.len() / 2] ^= 0x10;
        for bad in [&flipped[..], &good[..good.len() / 2]] {
            std::fs::write(&file, bad)?;
            let refused = pool.node.refusal(&["backup", "verify"], &[&name])?;
            holds(&refused, &name).with_context(|| format!("{} is bad", file.display()))?;
        }
        std::fs::write(&file, good)?;
    }
    let about = path.join("backup.json");
    let text = std::fs::read_to_string(&about)?;
    std::fs::write(&about, text.replace("\"version\": 1", "\"version\": 9"))?;
    let refused = pool.node.refusal(&["backup", "verify"], &[&name])?;
    holds(&refused, "use a newer binary")?;
    ensure!(complete_backups(&pool.node)?.is_empty(), "it is listed as usable");
    std::fs::write(&about, text)?;
    pool.node.tell(&["backup", "verify"], &[&name]).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kill_in_the_middle_of_a_backup_leaves_none_that_counts() -> Result<()> {
    let mut random = seeded();
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    keep_backups(&pool.node, &backups, "keep = 3\nafter_payouts = false")?;
    for _ in 0..rounds(6) {
        pool.start_node(&[]).await?;
        pool.control("produce_blocks", json!({"count": 2})).await?;
        let config = pool.config_file();
        let mut create = tokio::process::Command::new(executable()?)
            .args(["backup", "create"])
            .arg(&config)
            .kill_on_drop(true)
            .spawn()?;
        let patience = Duration::from_millis(random.random_range(0..120));
        // Kill the node after a random timeout, or earlier if the backup completes.
        let _ = tokio::time::timeout(patience, create.wait()).await;
        pool.kill_node().await;
        create.wait().await?;
        for backup in complete_backups(&pool.node)? {
            pool.node.tell(&["backup", "verify"], &[&backup])?;
        }
    }
    pool.start_node(&[]).await?;
    pool.node.tell(&["backup", "create"], &[])?;
    let names = std::fs::read_dir(&backups)?.collect::<Result<Vec<_>, _>>()?;
    let is_left = |name: &str| !name.starts_with("backup-") && name != ".verified-node-1.json";
    let left: Vec<String> = names
        .iter()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .filter(|name| is_left(name))
        .collect();
    ensure!(left.is_empty(), "left over: {left:?}");
    Ok(())
}
