//! Drives the daily run that credits rebates, commissions and bonuses, and then credits the fee
//! recipients.
//!
//! The ledger tracks the next step, so a duplicate proposal from any node credits nothing twice.
//! Credits only move funds between accounts: they need no wallet or daemon, and continue while
//! payouts are paused.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use raftpool_leader::{ControlLoop, leading_term};
use raftpool_ledger::command::{CreditMiners, PayFeeRecipients, command::Body};
use tokio::time::Instant;

use crate::CrashPoint;
use crate::alarm::{AlarmKind, Alarms};
use crate::context::{Context, Proposal};
use crate::control_loop::{Step, yield_to_shares};
use crate::wait_reason::WaitReason;

/// How long a run may remain due before an alarm is raised.
const OVERDUE: Duration = Duration::from_secs(3_600);

/// The result of one step of the daily run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum CreditStep {
    NotLeading,
    NotDue,
    Waiting(WaitReason),
    Taken,
}

pub(crate) struct CreditRunner {
    ctx: Arc<Context>,
    alarms: Arc<Alarms>,
    /// When this node, as the leader, first saw the run as due.
    due_since: Option<Instant>,
}

impl ControlLoop for CreditRunner {
    type Step = CreditStep;

    /// Takes a step if one is due, then pauses.
    async fn step(&mut self) -> CreditStep {
        let step = match leading_term(&*self.ctx.cluster) {
            Some(_) => self.advance().await.unwrap_or_else(CreditStep::Waiting),
            None => CreditStep::NotLeading,
        };
        if matches!(step, CreditStep::NotLeading | CreditStep::NotDue) {
            self.due_since = None;
            self.alarms.clear_all();
        }
        if self.due_since.is_some_and(|due| due.elapsed() >= OVERDUE) {
            let detail = format!("the daily incentive run is more than an hour overdue; {step}");
            self.alarms.raise(AlarmKind::CreditsOverdue, detail, self.ctx.now_ms());
        }
        step
    }
}

impl CreditRunner {
    pub(crate) fn new(ctx: Arc<Context>, alarms: Arc<Alarms>) -> Self {
        Self { ctx, alarms, due_since: None }
    }

    async fn advance(&mut self) -> Result<CreditStep, WaitReason> {
        let now_ms = self.ctx.now_ms();
        let metrics = &self.ctx.metrics;
        if !self.ctx.read(|view| view.is_credit_due(now_ms))? {
            if let Some(due) = self.due_since.take() {
                metrics.credit_runs.inc();
                let took_ms = due.elapsed().as_millis();
                tracing::info!(took_ms, "daily incentive run finished");
            }
            return self.pay_fee_recipients(now_ms).await;
        }
        let began = Instant::now();
        self.due_since.get_or_insert(began);
        let proposal = Proposal {
            step: "credit_miners",
            before: CrashPoint::BeforeCredit,
            after: CrashPoint::AfterCredit,
            body: Body::CreditMiners(CreditMiners {}),
        };
        self.ctx.propose(proposal).await?;
        let took = began.elapsed();
        metrics.credit_step_seconds.observe(took.as_secs_f64());
        yield_to_shares(took).await;
        Ok(CreditStep::Taken)
    }

    /// Runs after the incentive run, which returns the fees that it did not use.
    async fn pay_fee_recipients(&self, now_ms: u64) -> Result<CreditStep, WaitReason> {
        if !self.ctx.read(|view| view.are_fee_recipients_due(now_ms))? {
            return Ok(CreditStep::NotDue);
        }
        let proposal = Proposal {
            step: "pay_fee_recipients",
            before: CrashPoint::BeforeCredit,
            after: CrashPoint::AfterCredit,
            body: Body::PayFeeRecipients(PayFeeRecipients {}),
        };
        self.ctx.propose(proposal).await?;
        Ok(CreditStep::Taken)
    }
}

impl Step for CreditStep {
    fn has_acted(&self) -> bool {
        *self == Self::Taken
    }

    fn is_leading(&self) -> bool {
        *self != Self::NotLeading
    }
}

impl fmt::Display for CreditStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeading => write!(f, "another node is the leader"),
            Self::NotDue => write!(f, "no daily incentive run is due"),
            Self::Waiting(reason) => write!(f, "waiting: {reason}"),
            Self::Taken => write!(f, "the run is in progress"),
        }
    }
}
