//! Keeps a disk that hangs from affecting other nodes (guarantee P15).
//!
//! Heartbeats need no disk, so a leader whose writes block would keep leading without completing any
//! proposal. It transfers leadership first, and stops if the operation still does not return.
//!
//! Only a single operation's duration counts, so a slow disk or a backlog triggers nothing. It is
//! counted in ticks, because a pause of the whole process says nothing about the disk.

use std::sync::Weak;
use std::time::Duration;

use raftpool_store::DiskOperation;
use tokio::task::JoinSet;

use crate::monitor::every;
use crate::node::RaftNode;

const TICK: Duration = Duration::from_millis(250);
/// Shorter than a share waits for its commit. Longer than it takes to recognize a stalled follower,
/// so that leadership stays where it is if all disks hang.
const RESIGN_AFTER: Duration = Duration::from_secs(6);

/// Watches the disk until the node is dropped or stops.
pub(crate) async fn watch_disk(node: Weak<RaftNode>) {
    let mut interval = every(TICK);
    let mut timers = DiskOperation::ALL.map(|operation| (operation, Timer::default()));
    // A transfer can hang on the disk too, so it must not hold up this loop.
    let mut transfers = JoinSet::new();
    let mut led_for = Duration::ZERO;
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        while transfers.try_join_next().is_some() {}
        led_for = if node.is_leader() { led_for + TICK } else { Duration::ZERO };
        for (operation, timer) in &mut timers {
            let blocked_for = timer.tick(node.fail_stop.progress().running(*operation));
            let operation = operation.description();
            if blocked_for >= node.config.sync_stall_limit {
                let blocked_ms = blocked_for.as_millis();
                return node.fail_stop.trip(&format!(
                    "the disk is stalled: {operation} has been running for {blocked_ms} ms"
                ));
            }
            if blocked_for.min(led_for) >= RESIGN_AFTER {
                tracing::warn!(operation, "the disk is stalled; trying to transfer leadership");
                led_for = Duration::ZERO;
                let node = node.clone();
                transfers.spawn(async move { node.hand_over().await });
            }
        }
    }
}

#[derive(Default)]
struct Timer {
    running: Option<u64>,
    elapsed: Duration,
}

impl Timer {
    /// Returns how long the same operation has been running.
    fn tick(&mut self, running: Option<u64>) -> Duration {
        if running.is_some() && running == self.running {
            self.elapsed += TICK;
        } else {
            *self = Self { running, elapsed: Duration::ZERO };
        }
        self.elapsed
    }
}
