//! An operator, who follows the manual and repeats a command until it has taken effect.

pub mod repair;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{PausePayouts, ReleasePayout};
use raftpool_ledger::{Cluster, Outcome, compose};
use raftpool_raft::{CertificateAuthority, Identity, RaftNode};
use raftpool_server::simulation;
use raftpool_store::{BackupRequest, StoreOptions, backup_files, restore_backup};
use tokio::time::sleep;

use crate::chain::Wallet;
use crate::node::{Machine, ca_directory};
use crate::runtime::{self, fail, note, now_ms};
use crate::world::World;

/// The time within which an operator's task must succeed.
pub const TASK_SECONDS: u64 = 90;
pub const REASON: &str = "simulation";

/// All that survives the loss of every machine, besides the wallets' seeds.
pub struct Backup {
    pub wallet: Wallet,
    path: PathBuf,
    saved_ms: u64,
}

/// Creates the cluster, and starts the miners.
pub async fn create_cluster(world: &Arc<World>) -> anyhow::Result<()> {
    let (first, _) = install_cluster(world)?;
    // The wallet has mined the pool's capital.
    raftpool_server::new_pool::Permit::AnyWallet.give(&first.data_directory())?;
    first.start().await?;
    first.process().context("the node has died")?.raft.bootstrap_cluster().await?;
    add_other_nodes(world).await?;
    crate::terms::open_pool(world).await;
    world.miners.iter().for_each(|miner| miner.start(world));
    Ok(())
}

/// Replaces a machine with a new one at the same site.
pub async fn replace(world: &Arc<World>, old: &Machine) -> anyhow::Result<()> {
    let new = Machine::install(world, old.site)?;
    add_learner(world, &new).await?;
    let swapped = async || {
        let leader = leader(world)?;
        leader.swap(old.id, new.id).await.is_ok().then_some(()).or_else(|| {
            let voters = leader.status().voters;
            (voters.contains(&new.id) && !voters.contains(&old.id)).then_some(())
        })
    };
    world.until("the nodes are swapped", TASK_SECONDS, swapped).await;
    note(format_args!("node {} has replaced node {}", new.id, old.id));
    world.machines.lock()[old.site] = new;
    old.stop().await
}

/// Starts a new machine, and adds it to the cluster without a vote.
pub async fn add_learner(world: &World, machine: &Arc<Machine>) -> anyhow::Result<()> {
    machine.start().await?;
    let added = async || leader(world)?.add_learner(machine.id, &machine.address()).await.ok();
    world.until("a node is added", TASK_SECONDS, added).await;
    Ok(())
}

pub async fn promote(world: &World, ids: &[u64]) {
    let promoted = async || leader(world)?.promote(ids, false).await.ok();
    world.until("the nodes are promoted", TASK_SECONDS, promoted).await;
}

/// Restarts the leader at a random step of a change of the voters. The operator repeats the change
/// only if the next leader shows that it has neither begun nor `is_done`.
pub async fn interrupt_change(
    world: &World,
    change: impl AsyncFn(&RaftNode) -> bool,
    is_done: impl Fn(&RaftNode) -> bool,
) -> anyhow::Result<()> {
    let machine = world.until("there is a leader", TASK_SECONDS, async || world.leader()).await;
    let raft = machine.process().context("the leader has died")?.raft.clone();
    let has_begun = |node: &RaftNode| !node.status().joint_voters.is_empty() || is_done(node);
    let attempt = async || change(&*leader(world)?).await.then_some(());
    let reach_step = async {
        while !has_begun(&raft) {
            sleep(Duration::from_millis(1)).await;
        }
        // Each of the two entries takes a round trip.
        let latency_ms = world.setup.links.latencies_ms.iter().max().copied().unwrap_or(0);
        sleep(Duration::from_millis(rand::random_range(0..=4 * latency_ms + 4))).await;
    };
    tokio::select! {
        () = world.until("the voters change", TASK_SECONDS, attempt) => {}
        () = reach_step => note("the change is interrupted"),
    }
    machine.kill();
    machine.start().await?;
    let settle = async || {
        let leader = leader(world)?;
        leader.linearize().await.ok()?;
        (has_begun(&leader) || change(&leader).await).then_some(())
    };
    world.until("the voters change", TASK_SECONDS, settle).await;
    Ok(())
}

pub async fn back_up(world: &World) -> Backup {
    let saved_ms = now_ms();
    let backed_up = async || {
        let leader = leader(world)?;
        leader.linearize().await.ok()?;
        let request = BackupRequest {
            directory: runtime::directory().join(format!("backups-{saved_ms}")),
            created_at_ms: now_ms(),
            program: REASON.to_owned(),
            kept_max: 1,
            attachments: Vec::new(),
            is_manual: false,
            shared_disk: None,
        };
        leader.back_up(request).await.ok()
    };
    let backup = world.until("a backup is created", TASK_SECONDS, backed_up).await;
    note("a backup is created");
    Backup { wallet: world.chain.wallet(), path: backup.path, saved_ms }
}

/// Loses every machine, restores a backup to new ones, and reconciles it. Payouts stay paused.
pub async fn lose_and_restore(world: &Arc<World>, backup: &Backup) -> anyhow::Result<()> {
    world.observed.lock().expects_differences = true;
    world.observed.lock().has_restored = true;
    let has_lost_move = backup.wallet != world.chain.wallet();
    if has_lost_move {
        // The runbook blocks the mining ports while the nodes have the former address.
        world.set_mining(|_| false);
    }
    world.chain.use_wallet(backup.wallet);
    world.machines().iter().for_each(|machine| machine.kill());
    for machine in world.machines() {
        machine.stop().await?;
    }
    let (first, cluster_id) = install_cluster(world)?;
    let identity = Identity { cluster_id, node_id: first.id };
    let options =
        StoreOptions::new(first.data_directory(), identity, Arc::new(|it: &str| fail(it)));
    let predecessor = backup_files(&backup.path)?.0.cluster_id(&backup.path)?;
    let bootstrap = simulation::bootstrap(&first.config, predecessor, REASON);
    restore_backup(&backup.path, &options, &bootstrap, &[], &|_, _| {})?;
    note("the backup is restored");
    // Responses that were on their way arrive before the new cluster starts.
    sleep(Duration::from_secs(1)).await;
    world.observed.lock().commits.clear();
    for share in &mut world.history.lock().shares {
        share.is_accepted &= share.stored_ms.max < backup.saved_ms;
    }
    first.start().await?;
    add_other_nodes(world).await?;
    if has_lost_move {
        repair::reconcile_payouts(world).await;
        return repair::switch_wallet(world).await;
    }
    repair::reconcile(world).await;
    Ok(())
}

/// Proposes a command until it is done.
pub async fn command(world: &World, body: Body) {
    let done = async || (propose(world, body.clone()).await? == Outcome::Done).then_some(());
    world.until("an operator's command is done", TASK_SECONDS, done).await;
}

/// Proposes a command once, and returns its outcome if that is known.
pub async fn propose(world: &World, body: Body) -> Option<Outcome> {
    let name = raftpool_ledger::command_name(&body);
    let outcome = leader(world)?.propose(compose("operator", now_ms(), body)).await.ok()?.outcome;
    note(format_args!("operator: {name}: {outcome:?}"));
    Some(outcome)
}

pub fn pause(paused: bool) -> Body {
    Body::PausePayouts(PausePayouts { paused, reason: REASON.to_owned(), ..Default::default() })
}

pub fn release(world: &World, payout_id: u64) -> Option<Body> {
    let (reason, term) = (REASON.to_owned(), leader(world)?.leadership().term);
    Some(Body::ReleasePayout(ReleasePayout { payout_id, reason, term, is_manual: true }))
}

pub fn leader(world: &World) -> Option<Arc<RaftNode>> {
    Some(world.leader()?.process()?.raft.clone())
}

/// Creates a CA and a machine for each site. Returns the first machine and the cluster's ID.
fn install_cluster(world: &Arc<World>) -> anyhow::Result<(Arc<Machine>, [u8; 16])> {
    let cluster_id = rand::random();
    let _ = std::fs::remove_dir_all(ca_directory());
    CertificateAuthority::create(&ca_directory(), cluster_id, now_ms())?;
    let machines = (0..world.setup.nodes).map(|site| Machine::install(world, site));
    let machines = machines.collect::<anyhow::Result<Vec<_>>>()?;
    let first = machines[0].clone();
    *world.machines.lock() = machines;
    Ok((first, cluster_id))
}

async fn add_other_nodes(world: &World) -> anyhow::Result<()> {
    let has_settings = async || world.view(|view| view.settings())?;
    world.until("the pool has settings", TASK_SECONDS, has_settings).await;
    let others = world.machines().split_off(1);
    for machine in &others {
        add_learner(world, machine).await?;
    }
    let ids = Vec::from_iter(others.iter().map(|machine| machine.id));
    if ids.is_empty() || rand::random() {
        promote(world, &ids).await;
        return Ok(());
    }
    let change = async |leader: &RaftNode| leader.promote(&ids, false).await.is_ok();
    interrupt_change(world, change, |node| node.status().voters.len() > 1).await
}
