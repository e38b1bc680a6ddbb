//! A restore repeats no payout (P3).

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::configuration::{self, MemberSettings};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::MINERS;
use raftpool_tests::scenario::{PoolView, audit_payouts, find_block, hashing_options};
use raftpool_tests::scenario::{mine_until, mine_until_paid};
use serde_json::json;

use crate::fixtures::disaster::{complete_backups, configure_backups, reconcile, wait_for_stratum};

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
        let stratum = node.wait_for_stratum().await?;
        let owner = Owner::with_work(stratum, 9).await?;
        let session = owner.session(addresses.api).await?;
        let label = ["--label", "lost rig"];
        node.run_cli(&["token", "create"], &[&[MINERS[0]], &label[..]].concat())?;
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
    let error = fresh.node.cli_error(&["payout", "resume"], &["--pause=restore"])?;
    ensure_contains(&error, "reconcile it with the chain first")?;
    let dry = fresh.node.run_cli(&["payout", "reconcile"], &[])?;
    ensure_contains(&dry, "nothing was changed")?;
    ensure_contains(&dry, "not in the ledger")?;
    reconcile(through).await?;
    ensure!(audit_payouts(through).await? == 2, "after the reconciliation");
    // The backup has the operator's own pause, which a script would end.
    let printed = fresh.node.run_cli(&["payout", "resume"], &[])?;
    ensure_contains(&printed, "payouts remain paused by the restore")?;
    let printed = fresh.node.run_cli(&["payout", "resume"], &["--pause=restore"])?;
    ensure_contains(&printed, "payouts resumed")?;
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
