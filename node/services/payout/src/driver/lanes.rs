//! Drives several open payouts in turn.
//!
//! Each payout has a lane with its own state, retries and alarms, so that a stuck payout neither
//! delays the others nor has its alarm cleared by them. The main lane tracks abandoned payouts and
//! opens new ones. If only one payout may be open, the main lane drives that too.

use std::mem::replace;

use raftpool_leader::time;
use raftpool_ledger::view::Payout;
use tokio::time::Instant;

use super::PayoutDriver;
use super::build::BuildFailures;
use super::eviction::Pending;
use super::sent::SentLog;
use super::snapshot::LedgerSnapshot;
use super::stall::StallDetector;
use crate::alarm::AlarmKind;
use crate::chain::slots::{NonceInfo, PayoutSlot};
use crate::context::Context;
use crate::observations::ObservationCounter;
use crate::status::PayoutStep;

/// The work done in one turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Turn {
    /// Abandoned payouts, then the only open payout or a new one.
    Everything,
    /// Abandoned payouts, then a new one.
    Opening,
    /// The open payout with this ID.
    Payout(u64),
}

impl Turn {
    pub(super) fn payout(self, snapshot: &LedgerSnapshot) -> Option<&Payout> {
        match self {
            Self::Everything => snapshot.open.first(),
            Self::Opening => None,
            Self::Payout(id) => snapshot.open.iter().find(|payout| payout.id == id),
        }
    }
}

/// Derived state about one payout at a time.
pub(super) struct Lane {
    pub(super) builds: BuildFailures,
    /// Broadcasts and their results.
    pub(super) sent: SentLog,
    /// The transaction that was last seen in a mempool.
    pub(super) pending: Option<Pending>,
    /// Observations of a slot used by an unknown transaction.
    pub(super) taken: ObservationCounter<PayoutSlot>,
    /// The earliest time for the next attempt, and the last error.
    pub(super) retry: Option<(time::Instant, String)>,
    /// The chain state of the payout's slot.
    pub(super) slot: Option<NonceInfo>,
    /// The time and result of the latest fee estimate for a stalled pending payout.
    pub(super) required_fee: Option<(Instant, Option<u64>)>,
    /// The payout that was open at the latest step, or 0 if none.
    pub(super) open_id: u64,
    pub(super) stall: StallDetector,
    /// The stable topoheight at the latest turn, if the payout only waited to become stable.
    pub(super) unstable_at: Option<u64>,
}

impl Lane {
    pub(super) fn new(ctx: &Context) -> Self {
        Self {
            builds: BuildFailures::default(),
            sent: SentLog::default(),
            pending: None,
            taken: ObservationCounter::new(ctx.config.observation_gap),
            retry: None,
            slot: None,
            required_fee: None,
            open_id: 0,
            stall: StallDetector::default(),
            unstable_at: None,
        }
    }
}

impl PayoutDriver {
    /// Takes one step, and reports the payees that are waiting or excluded after it.
    pub(super) async fn take_turns(&mut self, term: u64) -> PayoutStep {
        let step = self.rotate(term).await;
        if let Err(error) = self.report_backlog() {
            tracing::debug!(%error, "cannot check the payout queue");
        }
        self.report_excluded();
        step
    }

    /// Gives each lane a turn until one acts, starting after the one that acted last.
    ///
    /// Payouts are opened consecutively, because polling all lanes in between would take quadratic
    /// time.
    async fn rotate(&mut self, term: u64) -> PayoutStep {
        let chain = &self.ctx.chain;
        if !chain.has_outputs() || chain.coin.params().open_payouts_max == 1 {
            return self.take_turn(term, Turn::Everything).await;
        }
        let open = match self.ctx.read(|view| view.open_payouts()) {
            Ok(open) => Vec::from_iter(open.iter().map(|payout| payout.id)),
            Err(reason) => return self.finish_turn(Err(reason)),
        };
        self.close_lanes(&open);
        let mut turns = vec![Turn::Opening];
        turns.extend(self.worth_polling(&open).await.into_iter().map(Turn::Payout));
        if self.state.acted != Some(Turn::Opening) {
            let acted = self.state.acted.unwrap_or(Turn::Opening);
            let next = turns.iter().position(|turn| *turn > acted);
            turns.rotate_left(next.unwrap_or(0));
        }
        // If no lane acts, the status shows the wait reason of the oldest payout.
        let reported = open.first().copied().map_or(Turn::Opening, Turn::Payout);
        let mut waiting = PayoutStep::Waiting(String::new());
        for turn in turns {
            let step = match turn {
                Turn::Payout(id) => self.take_turn_in_lane(term, id).await,
                turn => self.take_turn(term, turn).await,
            };
            if step.acted() {
                self.state.acted = Some(turn);
                return step;
            }
            if turn == reported {
                waiting = step;
            }
        }
        waiting
    }

    /// Omits the executed payouts until the next block, which spares the daemon most queries. The
    /// oldest payout is always polled, and reports a chain that has stopped.
    async fn worth_polling(&self, open: &[u64]) -> Vec<u64> {
        let unstable_at = |id: &u64| self.state.lanes.get(id)?.unstable_at;
        let mut ids = open.to_vec();
        if open.iter().skip(1).any(|id| unstable_at(id).is_some())
            && let Ok(tip) = self.ctx.chain.trusted_tip().await
        {
            ids.retain(|id| *id == open[0] || unstable_at(id) != Some(tip.stable_topoheight));
        }
        ids
    }

    async fn take_turn_in_lane(&mut self, term: u64, id: u64) -> PayoutStep {
        let lane = self.state.lanes.remove(&id);
        let main_lane = replace(&mut self.lane, lane.unwrap_or_else(|| Lane::new(&self.ctx)));
        self.alarms = self.alarms.scoped(id);
        let step = self.take_turn(term, Turn::Payout(id)).await;
        self.alarms = self.alarms.scoped(0);
        let lane = replace(&mut self.lane, main_lane);
        self.state.isolation.has_cancelled_payees |= matches!(step, PayoutStep::Released { .. });
        if let PayoutStep::Released { reason, .. } = &step
            && lane.retry.is_some()
        {
            // Otherwise the same payout would be reserved and cancelled again at once.
            self.lane.retry.clone_from(&lane.retry);
            // The lane's alarms are cleared when it closes, but the next payout may fail in the
            // same way.
            let detail = format!("payout {id} was cancelled: {reason}");
            self.alarms.raise(AlarmKind::BuildFailing, detail, self.ctx.now_ms());
        }
        self.state.lanes.insert(id, lane);
        step
    }

    fn close_lanes(&mut self, open: &[u64]) {
        for (id, _) in self.state.lanes.extract_if(.., |id, _| !open.contains(id)) {
            self.alarms.clear_scope(id);
        }
    }
}
