//! Changes of the membership that are interrupted.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use anyhow::{Context, ensure};
use raftpool_raft::RaftNode;

use crate::checks::recover;
use crate::faults::pick;
use crate::node::Machine;
use crate::operator::{self, TASK_SECONDS};
use crate::world::World;

/// A membership change that an old leader has only begun is completed through its successor.
pub(super) async fn interrupted_add(world: &Arc<World>) -> anyhow::Result<()> {
    let old = world.leader().context("there is no leader")?;
    let raft = operator::leader(world).context("there is no leader")?;
    let new = Machine::install(world, 0)?;
    new.start().await?;
    let (old_id, new_id) = (old.id, new.id);
    let partition = world
        .network
        .cut(move |it| it.is_between_nodes() && it.touches(old_id) && !it.touches(new_id));
    let result = raft.add_learner(new_id, &new.address()).await;
    ensure!(result.is_err(), "a leader without a majority has added a node");
    world
        .until("another node leads", 10, async || world.leader().filter(|it| it.id != old_id))
        .await;
    drop(partition);
    operator::add_learner(world, &new).await?;
    operator::promote(world, &[new_id]).await;
    world.machines.lock().push(new);
    recover(world).await;
    let voters = operator::leader(world).context("there is no leader")?.status().voters;
    ensure!(voters.len() == 4, "the voters are {voters:?}");
    Ok(())
}

/// Guarantee P10: a swap or a removal that has begun is finished without an operator.
pub(super) async fn interrupted_changes(world: &Arc<World>) -> anyhow::Result<()> {
    take_out(world, async |leader, old, new| leader.swap(old, new).await.is_ok()).await?;
    take_out(world, async |leader, old, _| leader.remove(old, false).await.is_ok()).await
}

/// Adds a learner at a follower's site, and interrupts a change that removes the follower. The change
/// gets the IDs of both.
async fn take_out(
    world: &Arc<World>,
    change: impl AsyncFn(&RaftNode, u64, u64) -> bool,
) -> anyhow::Result<()> {
    let old = pick(world, world.leader().as_deref());
    let new = Machine::install(world, old.site)?;
    operator::add_learner(world, &new).await?;
    world.machines.lock().push(new.clone());
    let change = async |leader: &RaftNode| change(leader, old.id, new.id).await;
    old.may_fail.store(true, Relaxed);
    let is_member = |node: &RaftNode| {
        let status = node.status();
        status.voters.contains(&old.id) || status.learners.contains(&old.id)
    };
    operator::interrupt_change(world, change, |node| !is_member(node)).await?;
    let is_gone = async || operator::leader(world).filter(|leader| !is_member(leader));
    world.until("P10: the node is no longer a member", TASK_SECONDS, is_gone).await;
    world.machines.lock().swap_remove(old.site);
    old.stop().await?;
    recover(world).await;
    Ok(())
}
