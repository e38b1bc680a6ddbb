//! Detects stalled payouts and reports the cause.
//!
//! Most waits end within seconds. One that persists raises an alarm within a minute, because the
//! cause is nearly always external and would otherwise go unnoticed.

use std::mem::{Discriminant, discriminant};
use std::time::Duration;

use raftpool_coin_traits::payout::Slots;
use tokio::time::Instant;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;

/// The progress of a payout. Any later payout compares greater than an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
struct Progress {
    payout_id: u64,
    phase: Phase,
    /// The stable topoheight, while the payout waits for its funds or execution to become stable.
    stable_topoheight: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
enum Phase {
    #[default]
    Reserved,
    Signed,
    Pending,
    Executed,
}

/// Tracks the furthest progress, when it was reached, and the last reported wait reason.
#[derive(Debug, Default)]
pub(super) struct StallDetector {
    furthest: Option<(Progress, Instant)>,
    reported: Option<Discriminant<WaitReason>>,
}

impl StallDetector {
    /// Returns whether no expected progress has been made for `time`.
    pub(super) fn is_stalled_for(&self, time: Duration) -> bool {
        self.furthest.is_some_and(|(_, since)| since.elapsed() >= time)
    }

    /// Records the outcome of a step. Returns the time since the last progress, or `None` if no
    /// progress is expected.
    fn record(
        &mut self,
        outcome: &Result<PayoutStep, WaitReason>,
        open_id: u64,
        is_any_open: bool,
    ) -> Option<Duration> {
        let progress =
            |phase, stable_topoheight| Progress { payout_id: open_id, phase, stable_topoheight };
        let progress = match outcome {
            // Without an open payout, no change output is about to unlock.
            Err(WaitReason::FundsLocked) if !is_any_open => Some(Progress::default()),
            Err(reason) if reason.is_idle() => None,
            Err(
                WaitReason::Pending(_)
                | WaitReason::Underpriced { .. }
                | WaitReason::NotEvicted { .. },
            ) => Some(progress(Phase::Pending, 0)),
            Err(WaitReason::Unstable { stable, .. }) => Some(progress(Phase::Executed, *stable)),
            Err(WaitReason::FundsUnstable { stable, .. }) => {
                Some(progress(Phase::Reserved, *stable))
            }
            // Other errors carry no information about progress.
            Err(_) => Some(Progress::default()),
            Ok(PayoutStep::Reserved { payout_id }) => {
                Some(Progress { payout_id: *payout_id, ..Progress::default() })
            }
            Ok(PayoutStep::Signed { .. } | PayoutStep::Sent { .. }) => {
                Some(progress(Phase::Signed, 0))
            }
            Ok(_) => None,
        };
        let Some(progress) = progress else {
            self.furthest = None;
            return None;
        };
        let now = Instant::now();
        match self.furthest {
            Some((furthest, since)) if progress <= furthest => Some(now - since),
            _ => {
                self.furthest = Some((progress, now));
                Some(Duration::ZERO)
            }
        }
    }
}

impl PayoutDriver {
    /// Raises the stall alarm after too long without progress, and clears it when progress resumes.
    pub(super) fn check_stall(&mut self, outcome: &Result<PayoutStep, WaitReason>) {
        // A retried failure was recorded when it occurred. A leader without a majority cannot know
        // whether another one pays, and the cluster's own alerts report that.
        if let Err(WaitReason::Retrying(_) | WaitReason::NotCurrent(_)) = outcome {
            return;
        }
        let stall = &mut self.lane.stall;
        let is_any_open = !self.state.lanes.is_empty();
        let stalled_for = stall.record(outcome, self.lane.open_id, is_any_open);
        if stalled_for.is_none_or(|stalled_for| stalled_for < self.ctx.config.stall_timeout) {
            stall.reported = None;
            return self.alarms.clear(AlarmKind::Stalled);
        }
        let Err(reason) = outcome else {
            return;
        };
        // Compare only the variant: its numbers change at every step, and each new text is logged
        // as an error.
        let reported = stall.reported.replace(discriminant(reason));
        if reported != stall.reported {
            let detail = explain(reason, self.ctx.chain.coin.slots());
            self.alarms.raise(AlarmKind::Stalled, detail, self.ctx.now_ms());
        }
    }
}

fn explain(reason: &WaitReason, slots: Slots<'_>) -> String {
    match reason {
        WaitReason::Pending(_) => {
            let restart = match slots {
                Slots::Nonces(_) => {
                    "; if so, restart the daemon, which may not have announced the transaction \
                     after a reorganization"
                }
                // The leader evicts the transaction and sends it again, which has the same effect.
                Slots::Outputs(_) => "",
            };
            format!(
                "{reason} for longer than usual: check that the daemons have peers and that \
                 the chain is advancing{restart}"
            )
        }
        WaitReason::Underpriced { .. } => format!(
            "{reason}. It will execute when the base fee falls, or will be signed again with a \
             higher fee once it has expired on the whole network. Restarting daemons does not \
             help, because they fetch it back from their peers"
        ),
        _ => format!("payouts are stalled: {reason}"),
    }
}
