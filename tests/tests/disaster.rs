//! Disaster recovery: backups, restores and forcing a new cluster (P3, P4).
//!
//! Real processes run against a simulated chain, which executes transactions by its own rules and
//! is the source of truth for payments.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::configuration::{self, MemberSettings};
use raftpool_tests::environment::{rounds, seeded};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::{MINERS, Pool, executable};
use raftpool_tests::scenario::{PoolView, audit_payouts, find_block, hashing_options};
use raftpool_tests::scenario::{mine_until, mine_until_paid};
use raftpool_tests::wait;
use rand::Rng;
use serde_json::json;

/// Time limit for recovery in a scenario.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(90);

/// Adds a `[backup]` section to a stopped node's configuration.
fn configure_backups(node: &NodeProcess, directory: &Path, extra: &str) -> Result<()> {
    let file = node.config_file();
    let text = std::fs::read_to_string(&file)?;
    let section = format!("{text}\n[backup]\ndirectory = {directory:?}\n{extra}\n");
    std::fs::write(&file, section).context("write the configuration")
}

/// Returns the names of the complete backups, oldest first.
fn complete_backups(node: &NodeProcess) -> Result<Vec<String>> {
    let listed = node.run_cli(&["backup", "list"], &[])?;
    let complete = listed.lines().filter(|line| line.contains(": complete, "));
    let name = |line: &str| line.split(':').next().unwrap_or_default().to_owned();
    Ok(complete.map(name).collect())
}

/// A node of a new cluster, which has its own certificate authority.
struct FreshNode {
    node: NodeProcess,
    authority: PathBuf,
    address: std::net::SocketAddr,
}

impl FreshNode {
    fn new(root: &Path, id: u64, through: PoolView<'_>, authority: &Path) -> Result<Self> {
        let directory = root.join(format!("fresh-{id}"));
        std::fs::create_dir_all(&directory)?;
        let address = free_address();
        if !authority.exists() {
            run_cli(&["cluster", "ca", "init", &authority.display().to_string()])?;
        }
        let (id_text, out) = (id.to_string(), directory.join("certificates"));
        let (ca, out) = (authority.display().to_string(), out.display().to_string());
        run_cli(&["cluster", "issue", &id_text, "--ca", &ca, "--out", &out])?;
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
struct Credentials {
    owner: Owner,
    session: String,
    token: String,
}

impl Credentials {
    async fn create(node: &NodeProcess) -> Result<Self> {
        let addresses = node.addresses().context("the node runs")?;
        let stratum = node.stratum().context("the node serves miners")?;
        let owner = Owner::with_work(stratum, 9).await?;
        let session = owner.session(addresses.api).await?;
        let label = ["--label", "lost rig"];
        node.run_cli(&["token", "make"], &[&[MINERS[0]], &label[..]].concat())?;
        let tokens = node.run_cli_json(&["token", "list"], &[MINERS[0]])?;
        let token = tokens["items"][0]["id"].as_str().context("an id")?;
        Ok(Self { token: token.to_owned(), owner, session })
    }

    async fn revoke(&self, node: &NodeProcess) -> Result<()> {
        let api = node.addresses().context("the node runs")?.api;
        self.owner.close_session(api, &self.session).await?;
        node.run_cli(&["token", "revoke"], &[MINERS[0], &self.token])?;
        Ok(())
    }

    /// Checks that the session stays closed, and that the token, whose revocation the restored
    /// ledger lacks, is listed for review.
    async fn check_after_restore(&self, node: &NodeProcess) -> Result<()> {
        let api = node.addresses().context("the node runs")?.api;
        let status = self.owner.settings_status(api, &self.session).await?;
        ensure!(status == 401, "a closed session is open again: {status}");
        let session = self.owner.session(api).await?;
        let status = self.owner.settings_status(api, &session).await?;
        ensure!(status == 200, "the owner signs once more: {status}");
        let listed = node.run_cli(&["token", "list"], &["--restored"])?;
        ensure_contains(&listed, &self.token)?;
        ensure_contains(&listed, "revoke them again")
    }
}

async fn wait_for_stratum(node: &NodeProcess) -> Result<()> {
    node.wait_for_stratum().await.map(drop)
}

/// Retries until the ledger is reconciled with the chain and the missing transactions are recorded.
async fn reconcile(through: PoolView<'_>) -> Result<String> {
    let PoolView { network, node } = through;
    wait::until("the ledger is reconciled", RECOVERY_TIMEOUT, || async {
        network.produce_blocks(1).await?;
        let args = ["--apply", "--reason", "restore drill"];
        node.run_cli(&["payout", "reconcile"], &args).map(Some)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn payout_sent_after_backup_is_not_repeated_after_restore() -> Result<()> {
    let options = ClusterOptions { pool: hashing_options(), ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    restore_drill(&pool).await.inspect_err(|_| pool.keep_files())
}

async fn restore_drill(pool: &Arc<ClusterPool>) -> Result<()> {
    let (network, backups) = (&pool.network, pool.root().join("backups"));
    let first = pool.member(1)?;
    first.process.stop().await;
    configure_backups(&first.process, &backups, "after_payouts = false")?;
    first.process.start(&[]).await?;
    wait_for_stratum(&first.process).await?;
    let through = PoolView { network, node: &first.process };
    network.produce_blocks(2).await?;
    find_block(through).await?;
    mine_until_paid(through).await?;
    ensure!(audit_payouts(through).await? == 1, "the first payout");

    let credentials = Credentials::create(&first.process).await?;
    let path = back_up_before_a_payout(through, &backups).await?;
    credentials.revoke(&first.process).await?;
    wipe_all_nodes(pool).await?;
    let authority = pool.root().join("authority-2");
    let used = FreshNode::new(pool.root(), 3, through, &authority)?;
    let error = used.node.cli_error(&["backup", "restore"], &[&path])?;
    ensure_contains(&error, "has no valid certificate for node 4")?;
    let fresh = FreshNode::new(pool.root(), 4, through, &authority)?;
    let output = fresh.node.run_cli(&["backup", "restore"], &[&path])?;
    ensure_contains(&output, "payouts are paused")?;
    let error = fresh.node.cli_error(&["backup", "restore"], &[&path])?;
    ensure_contains(&error, "is not empty")?;

    fresh.node.start(&[]).await?;
    wait_for_stratum(&fresh.node).await?;
    let through = PoolView { network, node: &fresh.node };
    credentials.check_after_restore(&fresh.node).await?;
    let error = fresh.node.cli_error(&["payout", "resume"], &["--reason", "drill"])?;
    ensure_contains(&error, "reconcile it with the chain first")?;
    let dry = fresh.node.run_cli(&["payout", "reconcile"], &[])?;
    ensure_contains(&dry, "nothing was changed")?;
    ensure_contains(&dry, "not in the ledger")?;
    reconcile(through).await?;
    ensure!(audit_payouts(through).await? == 2, "after the reconciliation");
    fresh.node.run_cli(&["payout", "resume"], &["--reason", "drill"])?;
    // The next block is paid, and no earlier payout is repeated.
    find_block(through).await?;
    mine_until_paid(through).await?;
    ensure!(audit_payouts(through).await? == 3, "after the restore");

    let joining = FreshNode::new(pool.root(), 5, through, &fresh.authority)?;
    joining.node.start(&[]).await?;
    let address = joining.address.to_string();
    fresh.node.run_cli(&["cluster", "add"], &["5", &address])?;
    wait_for_stratum(&joining.node).await?;
    joining.node.stop().await;
    fresh.node.stop().await;
    fresh.node.verify_ledger()?;
    joining.node.verify_ledger()
}

/// Creates a backup with unpaid balances, then pays them. Returns the backup's path.
async fn back_up_before_a_payout(through: PoolView<'_>, backups: &Path) -> Result<String> {
    let node = through.node;
    // The backup must contain the balances but not the payout that clears them.
    node.run_cli(&["payout", "pause"], &["--reason", "drill"])?;
    find_block(through).await?;
    // The owner's share may have been a block as well.
    mine_until(through, "the block is settled", "/api/v1/pool", |response| {
        let totals = &response["totals"];
        let is_settled = totals["blocks_settled"].as_u64() >= Some(2);
        (is_settled && totals["blocks_maturing"] == json!(0)).then_some(())
    })
    .await?;
    node.run_cli(&["backup", "create"], &[])?;
    let created = complete_backups(node)?;
    let backup = created.last().context("a backup")?.clone();
    node.run_cli(&["payout", "resume"], &["--reason", "drill"])?;
    mine_until_paid(through).await?;
    ensure!(audit_payouts(through).await? == 2, "the second payout");

    Ok(backups.join(&backup).display().to_string())
}

async fn wipe_all_nodes(pool: &ClusterPool) -> Result<()> {
    for member in pool.members() {
        member.process.kill().await;
        member.wipe()?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn survivor_of_quorum_loss_continues_as_a_new_cluster() -> Result<()> {
    let options = ClusterOptions { pool: hashing_options(), ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    force_new(&pool).await.inspect_err(|_| pool.keep_files())
}

async fn force_new(pool: &Arc<ClusterPool>) -> Result<()> {
    let survivor: Arc<Member> = pool.member(2)?;
    let through = PoolView { network: &pool.network, node: &survivor.process };
    through.network.produce_blocks(2).await?;
    find_block(through).await?;
    mine_until_paid(through).await?;
    for id in [1, 3] {
        let lost = pool.member(id)?;
        lost.process.kill().await;
        lost.wipe()?;
    }
    survivor.process.stop().await;
    let node = &survivor.process;
    let error = node.cli_error(&["cluster", "force-new"], &[])?;
    ensure_contains(&error, "two pools will share one wallet")?;
    let extra = error.split("--confirm ").nth(1).context("the id")?;
    let cluster = extra.split_whitespace().next().context("the id")?;
    let confirm = ["--confirm", cluster];
    let error = node.cli_error(&["cluster", "force-new"], &confirm)?;
    ensure_contains(&error, "belong to the old cluster")?;

    let authority = pool.root().join("authority-2").display().to_string();
    let out = survivor.certificates().display().to_string();
    run_cli(&["cluster", "ca", "init", &authority])?;
    std::fs::remove_dir_all(&out)?;
    run_cli(&["cluster", "issue", "2", "--ca", &authority, "--out", &out])?;
    node.run_cli(&["cluster", "force-new"], &confirm)?;
    node.start(&[]).await?;
    wait_for_stratum(node).await?;
    let error = node.cli_error(&["payout", "resume"], &["--reason", "drill"])?;
    ensure_contains(&error, "reconcile it with the chain first")?;
    reconcile(through).await?;
    node.run_cli(&["payout", "resume"], &["--reason", "drill"])?;
    find_block(through).await?;
    mine_until_paid(through).await?;
    ensure!(audit_payouts(through).await? == 2, "two payouts, each once");
    node.stop().await;
    node.verify_ledger()
}

#[tokio::test(flavor = "multi_thread")]
async fn backups_run_on_schedule_and_after_payouts_and_are_rotated() -> Result<()> {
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
    configure_backups(&pool.node, &backups, &copy)?;
    pool.start_node(&[]).await?;
    pool.network.produce_blocks(2).await?;
    let newest = || async { pool.node.metric("raftpool_backup_newest_bytes").await };
    wait::until_true("the first backup, which was due", || async { Ok(newest().await? > 0.0) })
        .await?;
    let node = &pool.node;
    node.wait_for_metric("raftpool_backup_copy_failures_total", |value| value > 0.0).await?;
    std::fs::create_dir(&elsewhere)?;
    let before = complete_backups(&pool.node)?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    wait::until_true("a backup after the payout", || async {
        let after = complete_backups(&pool.node)?;
        Ok(after.last() != before.last())
    })
    .await?;
    node.wait_for_metric("raftpool_backup_copied_timestamp_seconds", |value| value > 0.0).await?;
    wait::until_ok("the newest backup is copied", || async {
        let newest = complete_backups(node)?.pop().context("no backup")?;
        node.run_cli(&["backup", "verify"], &[&elsewhere.join(newest).display().to_string()])
    })
    .await?;
    for _ in 0..3 {
        pool.network.produce_blocks(1).await?;
        pool.node.run_cli(&["backup", "create"], &[])?;
    }
    let kept = complete_backups(&pool.node)?;
    // The last backup of the previous hour is retained if the test has crossed into a new one.
    ensure!((2..=3).contains(&kept.len()), "keep = 2, but there are {kept:?}");
    for backup in &kept {
        let verified = pool.node.run_cli(&["backup", "verify"], &[backup])?;
        ensure_contains(&verified, "every invariant holds")?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn corrupt_truncated_or_newer_backup_is_rejected() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    configure_backups(&pool.node, &backups, "")?;
    // A stopped node's ledger can be backed up too.
    pool.node.run_cli(&["backup", "create"], &[])?;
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
            let error = pool.node.cli_error(&["backup", "verify"], &[&name])?;
            ensure_contains(&error, &name).with_context(|| format!("{} is bad", file.display()))?;
        }
        std::fs::write(&file, good)?;
    }
    let manifest = path.join("backup.json");
    let text = std::fs::read_to_string(&manifest)?;
    std::fs::write(&manifest, text.replace("\"version\": 1", "\"version\": 9"))?;
    let error = pool.node.cli_error(&["backup", "verify"], &[&name])?;
    ensure_contains(&error, "use a newer binary")?;
    ensure!(complete_backups(&pool.node)?.is_empty(), "it is listed as usable");
    std::fs::write(&manifest, text)?;
    pool.node.run_cli(&["backup", "verify"], &[&name]).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_backup_is_never_listed_as_complete() -> Result<()> {
    let mut random = seeded();
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    configure_backups(&pool.node, &backups, "keep = 3\nafter_payouts = false")?;
    for _ in 0..rounds(6) {
        pool.start_node(&[]).await?;
        pool.network.produce_blocks(2).await?;
        let config = pool.config_file();
        let mut create = tokio::process::Command::new(executable()?)
            .args(["backup", "create"])
            .arg(&config)
            .kill_on_drop(true)
            .spawn()?;
        let timeout = Duration::from_millis(random.random_range(0..120));
        // Kill the node after a random timeout, or earlier if the backup completes.
        let _ = tokio::time::timeout(timeout, create.wait()).await;
        pool.kill_node().await;
        create.wait().await?;
        for backup in complete_backups(&pool.node)? {
            pool.node.run_cli(&["backup", "verify"], &[&backup])?;
        }
    }
    pool.start_node(&[]).await?;
    pool.node.run_cli(&["backup", "create"], &[])?;
    let names = std::fs::read_dir(&backups)?.collect::<Result<Vec<_>, _>>()?;
    let is_leftover = |name: &str| !name.starts_with("backup-") && name != ".verified-node-1.json";
    let leftovers: Vec<String> = names
        .iter()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .filter(|name| is_leftover(name))
        .collect();
    ensure!(leftovers.is_empty(), "left over: {leftovers:?}");
    Ok(())
}
