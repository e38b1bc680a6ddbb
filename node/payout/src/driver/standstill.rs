//! Whether payouts move, and what for they do not.
//!
//! Many a wait passes by itself within seconds. One that does not is an alarm within a minute: what
//! is wrong then is nearly always outside of this program, and nobody else looks at it.

use std::mem::{Discriminant, discriminant};
use std::time::Duration;

use raftpool_coin::payout::Slots;
use tokio::time::Instant;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::obstacle::Obstacle;
use crate::status::PayoutStep;

/// How far a payout has come: a later one is further than an earlier one.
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

/// The furthest place, since when it is that, and what was told of it.
#[derive(Debug, Default)]
pub(super) struct Standstill {
    furthest: Option<(Place, Instant)>,
    told: Option<Discriminant<Obstacle>>,
}

impl Standstill {
    /// Whether nothing that should move has moved for so long.
    pub(super) fn has_lasted(&self, time: Duration) -> bool {
        self.furthest.is_some_and(|(_, since)| since.elapsed() >= time)
    }

    /// Notes what a look has led to; returns for how long nothing has moved that should.
    fn note(
        &mut self,
        outcome: &Result<PayoutStep, Obstacle>,
        open_id: u64,
        is_any_open: bool,
    ) -> Option<Duration> {
        let place = |step, stable_topoheight| Place { payout_id: open_id, step, stable_topoheight };
        let place = match outcome {
            // Without an open payout, there is no change that would unlock.
            Err(Obstacle::FundsLocked) if !is_any_open => Some(Place::default()),
            Err(obstacle) if obstacle.is_rest() => None,
            Err(
                Obstacle::Pending(_) | Obstacle::Underpriced { .. } | Obstacle::NotEvicted { .. },
            ) => Some(place(Step::Pending, 0)),
            Err(Obstacle::Unstable { stable, .. }) => Some(place(Step::Executed, *stable)),
            // It says nothing of how far the payout is.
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
    /// Raises the alarm when nothing has moved for too long, and ends it when something has.
    pub(super) fn watch_standstill(&mut self, outcome: &Result<PayoutStep, Obstacle>) {
        if let Err(Obstacle::Retrying(_)) = outcome {
            // What has failed was noted when it did.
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
        // Numbers in it change with every look, and each new text is an error in the log.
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
