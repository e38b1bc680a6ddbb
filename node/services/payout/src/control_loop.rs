//! Spawns a control loop, and records its steps for the status, the metrics and the log.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_leader::{ControlLoop, Next, run_with_events};
use raftpool_ledger::Clock;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::alarm::{Alarm, Alarms};
use crate::context::Context;
use crate::status::StepRecord;

/// The pause after a step, as a multiple of the step's duration. Shares wait while a step is
/// applied, and a busy log slows steps down, so the work backs off as the pool's load rises.
const PAUSE_FACTOR: u32 = 4;
/// Caps the pause, because a step that waited for a distant or lost quorum did not occupy the
/// ledger for all that time.
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// Pauses after one of many steps that occupy the ledger.
pub(crate) async fn yield_to_shares(step_took: Duration) {
    tokio::time::sleep((step_took * PAUSE_FACTOR).min(PAUSE_MAX)).await;
}

/// The result of one control loop step.
pub trait Step: Clone + Display + PartialEq + Send + Sync + 'static {
    /// Returns whether the step changed anything, in which case the next step runs immediately.
    fn has_acted(&self) -> bool;

    /// Returns whether this node was the leader.
    fn is_leading(&self) -> bool;
}

/// A running control loop.
pub(crate) struct LoopHandle<S> {
    log: Arc<StepLog<S>>,
    alarms: Arc<Alarms>,
    task: JoinHandle<()>,
}

impl<S: Step> LoopHandle<S> {
    /// Creates a control loop from the context and its alarms, and spawns it. `name` is its label
    /// in metrics and logs.
    pub(crate) fn start<R: ControlLoop<Step = S> + 'static>(
        name: &'static str,
        ctx: &Arc<Context>,
        stopped: watch::Receiver<bool>,
        create: impl FnOnce(Arc<Context>, Arc<Alarms>) -> R,
    ) -> Self {
        let alarms = Arc::new(Alarms::new(name, ctx.metrics.alarm.clone()));
        let log = Arc::new(StepLog::new(name, ctx.clock.clone()));
        let control_loop = create(ctx.clone(), alarms.clone());
        let task = tokio::spawn(run(ctx.clone(), control_loop, log.clone(), stopped));
        Self { log, alarms, task }
    }

    /// Returns the latest step and the latest step that changed something.
    pub(crate) fn steps(&self) -> (Option<StepRecord<S>>, Option<StepRecord<S>>) {
        let steps = self.log.steps.lock().clone();
        (steps.newest, steps.acted)
    }

    pub(crate) fn alarms(&self) -> Vec<Alarm> {
        self.alarms.list()
    }

    pub(crate) fn is_running(&self) -> bool {
        !self.task.is_finished()
    }

    /// Waits for the task to exit after a stop was requested.
    pub(crate) async fn join(self) {
        if let Err(error) = self.task.await
            && error.is_panic()
        {
            tracing::error!(%error, "a payout task panicked");
        }
    }
}

struct StepLog<S> {
    name: &'static str,
    clock: Arc<dyn Clock>,
    steps: Mutex<Steps<S>>,
}

#[derive(Clone)]
struct Steps<S> {
    newest: Option<StepRecord<S>>,
    acted: Option<StepRecord<S>>,
}

impl<S: Step> StepLog<S> {
    fn new(name: &'static str, clock: Arc<dyn Clock>) -> Self {
        Self { name, clock, steps: Mutex::new(Steps { newest: None, acted: None }) }
    }

    /// Records a step. A waiting step is logged only when its reason changes.
    fn record(&self, step: &S) {
        let last = StepRecord { step: step.clone(), at_ms: self.clock.now_ms() };
        let mut steps = self.steps.lock();
        let has_changed = steps.newest.as_ref().is_none_or(|last| last.step != *step);
        if has_changed && !step.has_acted() {
            tracing::debug!(reconciler = self.name, state = %step, "payout state");
        }
        if step.has_acted() {
            steps.acted = Some(last.clone());
        }
        steps.newest = Some(last);
    }
}

async fn run<R: ControlLoop<Step: Step>>(
    ctx: Arc<Context>,
    mut control_loop: R,
    log: Arc<StepLog<R::Step>>,
    mut stopped: watch::Receiver<bool>,
) {
    let finish = |step: R::Step| {
        ctx.metrics.steps.with_label_values(&[log.name]).inc();
        ctx.metrics.leading.set(i64::from(step.is_leading()));
        log.record(&step);
        if step.has_acted() { Next::Now } else { Next::After(ctx.config.step_interval) }
    };
    let events = ctx.cluster.watch();
    let debounce = ctx.config.wake_debounce;
    tokio::select! {
        biased;
        _ = stopped.wait_for(|stopped| *stopped) => {}
        () = run_with_events(&mut control_loop, events, debounce, finish) => {}
    }
}
