//! Detects stalled payouts and reports the cause.
//!
//! Most waits end within seconds. One that persists raises an alarm within a minute, because the
//! cause is nearly always external and would otherwise go unnoticed.

use std::mem::{Discriminant, discriminant};
use std::time::Duration;

use raftpool_coin::payout::Slots;
use tokio::time::Instant;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::obstacle::Obstacle;
use crate::status::PayoutStep;

/// The progress of a payout. Any later payout compares greater than an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
struct Place {
    payout_id: u64,
    step: Step,
    /// The stable topoheight, while the payout waits for its execution to become stable.
    stable_topoheight: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
enum Step {
    #[default]
    Reserved,
    Signed,
    Pending,
    Executed,
}

/// Tracks the furthest progress, when it was reached, and the last reported wait reason.
#[derive(Debug, Default)]
pub(super) struct Standstill {
    furthest: Option<(Place, Instant)>,
    told: Option<Discriminant<Obstacle>>,
}

impl Standstill {
    /// Returns whether no expected progress has been made for `time`.
    pub(super) fn has_lasted(&self, time: Duration) -> bool {
        self.furthest.is_some_and(|(_, since)| since.elapsed() >= time)
    }

    /// Records the outcome of a step. Returns the time since the last progress, or `None` if no
    /// progress is expected.
    fn note(
        &mut self,
        outcome: &Result<PayoutStep, Obstacle>,
        open_id: u64,
        is_any_open: bool,
    ) -> Option<Duration> {
        let place = |step, stable_topoheight| Place { payout_id: open_id, step, stable_topoheight };
        let place = match outcome {
            // Without an open payout, no change output is about to unlock.
            Err(Obstacle::FundsLocked) if !is_any_open => Some(Place::default()),
            Err(obstacle) if obstacle.is_rest() => None,
            Err(
                Obstacle::Pending(_) | Obstacle::Underpriced { .. } | Obstacle::NotEvicted { .. },
            ) => Some(place(Step::Pending, 0)),
            Err(Obstacle::Unstable { stable, .. }) => Some(place(Step::Executed, *stable)),
            // Other errors carry no information about progress.
            Err(_) => Some(Place::default()),
            Ok(PayoutStep::Reserved { payout_id }) => {
                Some(Place { payout_id: *payout_id, ..Place::default() })
            }
            Ok(PayoutStep::Signed { .. } | PayoutStep::Sent { .. }) => Some(place(Step::Signed, 0)),
            Ok(_) => None,
        };
        let Some(place) = place else {
            self.furthest = None;
            return None;
        };
        let now = Instant::now();
        match self.furthest {
            Some((furthest, since)) if place <= furthest => Some(now - since),
            _ => {
                self.furthest = Some((place, now));
                Some(Duration::ZERO)
            }
        }
    }
}

impl PayoutDriver {
    /// Raises the stall alarm after too long without progress, and clears it when progress resumes.
    pub(super) fn watch_standstill(&mut self, outcome: &Result<PayoutStep, Obstacle>) {
        if let Err(Obstacle::Retrying(_)) = outcome {
            // The failure was recorded when it occurred.
            return;
        }
        let standstill = &mut self.lane.standstill;
        let is_any_open = !self.memory.lanes.is_empty();
        let lasts = standstill.note(outcome, self.lane.open_id, is_any_open);
        if lasts.is_none_or(|lasts| lasts < self.ctx.config.standstill_max) {
            standstill.told = None;
            return self.alarms.clear(AlarmKind::Standstill);
        }
        let Err(obstacle) = outcome else {
            return;
        };
        // Compare only the variant: its numbers change at every step, and each new text is logged
        // as an error.
        let told = standstill.told.replace(discriminant(obstacle));
        if told != standstill.told {
            let detail = explain(obstacle, self.ctx.chain.coin.slots());
            self.alarms.raise(AlarmKind::Standstill, detail, self.ctx.now_ms());
        }
    }
}

fn explain(obstacle: &Obstacle, slots: Slots<'_>) -> String {
    match obstacle {
        Obstacle::Pending(_) => {
            let restart = match slots {
                Slots::Nonces(_) => {
                    "; if so, restart the daemon, which may not have announced the transaction \
                     after a reorganization"
                }
                // The leader evicts the transaction and sends it again, which has the same effect.
                Slots::Outputs(_) => "",
            };
            format!(
                "{obstacle} for longer than usual: check that the daemons have peers and that \
                 the chain is advancing{restart}"
            )
        }
        Obstacle::Underpriced { .. } => format!(
            "{obstacle}. It will execute when the base fee falls, or will be signed again with a \
             higher fee once it has expired on the whole network. Restarting daemons does not \
             help, because they fetch it back from their peers"
        ),
        _ => format!("payouts are stalled: {obstacle}"),
    }
}
