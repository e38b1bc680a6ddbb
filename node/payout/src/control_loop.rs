//! Runs a control loop on a timer, on leadership changes, and shortly after ledger changes.

use std::fmt::Display;
use std::future::Future;
use std::ops::ControlFlow::{self, Break, Continue};
use std::sync::Arc;

use futures_util::StreamExt;
use parking_lot::Mutex;
use raftpool_ledger::Clock;
use raftpool_ledger::cluster::{BoxStream, ClusterEvent};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::alarm::{Alarm, Alarms};
use crate::context::Context;
use crate::status::StepRecord;

/// Compares the ledger with the chain and takes one step at a time.
pub trait ControlLoop: Send + 'static {
    /// The result of a step.
    type Step: Step;

    /// The label used in metrics and logs.
    const NAME: &'static str;

    /// Inspects the current state and performs at most one action.
    fn step(&mut self) -> impl Future<Output = Self::Step> + Send;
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
    /// Creates a control loop from the context and its alarms, and spawns it.
    pub(crate) fn start<R: ControlLoop<Step = S>>(
        ctx: &Arc<Context>,
        stopped: watch::Receiver<bool>,
        create: impl FnOnce(Arc<Context>, Arc<Alarms>) -> R,
    ) -> Self {
        let alarms = Arc::new(Alarms::new(R::NAME, ctx.metrics.alarm.clone()));
        let log = Arc::new(StepLog::new(R::NAME, ctx.clock.clone()));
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

async fn run<R: ControlLoop>(
    ctx: Arc<Context>,
    mut control_loop: R,
    log: Arc<StepLog<R::Step>>,
    mut stopped: watch::Receiver<bool>,
) {
    let mut pacer = Pacer::new(&ctx);
    loop {
        let step = tokio::select! {
            step = control_loop.step() => step,
            _ = stopped.wait_for(|stopped| *stopped) => return,
        };
        ctx.metrics.steps.with_label_values(&[R::NAME]).inc();
        ctx.metrics.leading.set(i64::from(step.is_leading()));
        log.record(&step);
        if !step.has_acted() && pacer.wait(&mut stopped).await.is_break() {
            return;
        }
    }
}

/// Decides when the next step runs.
struct Pacer {
    events: BoxStream<ClusterEvent>,
    has_events: bool,
    ctx: Arc<Context>,
}

impl Pacer {
    fn new(ctx: &Arc<Context>) -> Self {
        Self { events: ctx.cluster.watch(), has_events: true, ctx: ctx.clone() }
    }

    /// Waits for the timer or a cluster event. Applied entries are debounced, because a busy ledger
    /// changes many times a second. A leadership change ends the wait immediately.
    async fn wait(&mut self, stopped: &mut watch::Receiver<bool>) -> ControlFlow<()> {
        let now = Instant::now();
        let timer = now + self.ctx.config.step_interval;
        let gap = (now + self.ctx.config.wake_debounce).min(timer);
        let mut wake_at = timer;
        loop {
            tokio::select! {
                _ = stopped.wait_for(|stopped| *stopped) => return Break(()),
                () = tokio::time::sleep_until(wake_at) => return Continue(()),
                event = self.events.next(), if self.has_events => match event {
                    Some(ClusterEvent::Applied { .. }) => wake_at = gap,
                    Some(ClusterEvent::Leadership(_)) => return Continue(()),
                    None => self.has_events = false,
                },
            }
        }
    }
}
