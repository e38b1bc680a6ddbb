//! Collects the alarms from one pass over the maturing blocks.

use std::collections::BTreeMap;

use raftpool_ledger::coin::Currency;
use raftpool_ledger::view::Block;

use crate::alarm::{AlarmKind, Alarms};
use crate::chain::blocks::BlockObservation;
use crate::wait_reason::WaitReason;

/// The alarms that a block's outcome can raise.
const KINDS: [AlarmKind; 5] = [
    AlarmKind::ForeignMiner,
    AlarmKind::DaemonsDisagree,
    AlarmKind::ImplausibleReward,
    AlarmKind::HistoryPruned,
    AlarmKind::DaemonMissing,
];

/// The alarms and the error from one pass.
#[derive(Default)]
pub(super) struct Findings {
    alarms: BTreeMap<AlarmKind, String>,
    /// The error that prevented a block from being inspected.
    pub(super) problem: Option<WaitReason>,
}

impl Findings {
    /// Records an outcome that leaves the block unchanged.
    pub(super) fn record(&mut self, block: &Block, outcome: &BlockObservation, currency: Currency) {
        self.alarms.extend(alarm_for(block, outcome, currency));
    }

    pub(super) fn fail(&mut self, reason: WaitReason) {
        self.problem = Some(reason);
    }

    /// Raises the collected alarms. The others are cleared only if every block was inspected.
    pub(super) fn update_alarms(&self, alarms: &Alarms, now_ms: u64) {
        for kind in KINDS {
            match self.alarms.get(&kind) {
                Some(detail) => alarms.raise(kind, detail.clone(), now_ms),
                None if self.problem.is_none() => alarms.clear(kind),
                None => {}
            }
        }
    }
}

/// Returns the alarm, if any, for an outcome that leaves a block unchanged.
pub(super) fn alarm_for(
    block: &Block,
    outcome: &BlockObservation,
    currency: Currency,
) -> Option<(AlarmKind, String)> {
    let block = hex::encode(block.hash);
    Some(match outcome {
        BlockObservation::Wait
        | BlockObservation::Settle { .. }
        | BlockObservation::Orphan { .. } => return None,
        BlockObservation::ForeignMiner { miner } => (
            AlarmKind::ForeignMiner,
            format!(
                "block {block} pays {miner}: identify the daemon that provided the template, then \
                 run `raftpool block discard`"
            ),
        ),
        BlockObservation::Disagreement { daemon, detail } => (
            AlarmKind::DaemonsDisagree,
            format!(
                "block {block} cannot be settled yet: {daemon} reports that {detail}; identify the \
                 faulty daemon and remove it from the configuration"
            ),
        ),
        BlockObservation::Implausible { reward_atomic, max_atomic } => (
            AlarmKind::ImplausibleReward,
            format!(
                "block {block} cannot be settled yet: the daemon reports a reward of {}, but the \
                 maximum block reward is {}",
                currency.amount(*reward_atomic),
                currency.amount(*max_atomic)
            ),
        ),
        BlockObservation::ImplausibleFees { amount_atomic, fees_atomic, .. } => (
            AlarmKind::ImplausibleReward,
            format!(
                "block {block} cannot be settled yet: a single daemon reports a reward of {}, \
                 including {} in fees; configure a second daemon, or verify the block in an \
                 explorer and confirm it with `raftpool block confirm`",
                currency.amount(*amount_atomic),
                currency.amount(*fees_atomic)
            ),
        ),
        BlockObservation::DaemonUnavailable { daemon, problem } => (
            AlarmKind::DaemonMissing,
            format!(
                "block {block} is missing, but {daemon} has not confirmed this ({problem}): add \
                 or repair that daemon, or remove it from the configuration if others remain"
            ),
        ),
        BlockObservation::Pruned { pruned_topoheight } => (
            AlarmKind::HistoryPruned,
            format!(
                "block {block} cannot be settled yet: the daemon does not have it and has pruned \
                 all blocks below topoheight {pruned_topoheight}; configure an unpruned daemon"
            ),
        ),
    })
}
