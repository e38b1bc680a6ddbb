//! Stops a node whose disk hangs (guarantee P15). A leader resigns long before that.
//!
//! Only a single operation's duration counts, so a slow disk or a backlog triggers nothing. It is
//! counted in ticks, because a pause of the whole process says nothing about the disk.

use std::sync::Weak;
use std::time::Duration;

use raftpool_store::DiskOperation;

use crate::failover::rules::TICK;
use crate::monitor::every;
use crate::node::RaftNode;

/// Watches the disk until the node is dropped or stops.
pub(crate) async fn watch_disk(node: Weak<RaftNode>) {
    let mut interval = every(TICK);
    let mut timers = DiskTimers::default();
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        let (operation, blocked_for) = timers.tick(&node);
        if blocked_for >= node.config.sync_stall_limit {
            let operation = operation.description();
            let blocked_ms = blocked_for.as_millis();
            return node.fail_stop.trip(&format!(
                "the disk is stalled: {operation} has been running for {blocked_ms} ms"
            ));
        }
    }
}

#[derive(Default)]
pub(crate) struct DiskTimers([Timer; DiskOperation::ALL.len()]);

impl DiskTimers {
    /// Returns the operation that has been running the longest, and for how long.
    pub(crate) fn tick(&mut self, node: &RaftNode) -> (DiskOperation, Duration) {
        let mut longest = (DiskOperation::LogWrite, Duration::ZERO);
        for (operation, timer) in DiskOperation::ALL.into_iter().zip(&mut self.0) {
            let blocked_for = timer.tick(node.fail_stop.progress().running(operation));
            if blocked_for > longest.1 {
                longest = (operation, blocked_for);
            }
        }
        longest
    }
}

#[derive(Default)]
pub(crate) struct Timer {
    running: Option<u64>,
    elapsed: Duration,
}

impl Timer {
    /// Returns how long the same operation has been running.
    pub(crate) fn tick(&mut self, running: Option<u64>) -> Duration {
        if running.is_some() && running == self.running {
            self.elapsed += TICK;
        } else {
            *self = Self { running, elapsed: Duration::ZERO };
        }
        self.elapsed
    }
}
