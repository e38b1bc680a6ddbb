//! A control loop that a test steps, and may kill.

use std::any::Any;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::Arc;

use futures_util::FutureExt;
use raftpool_payout::testing::{
    Alarms, BlockSettler, Context, ControlLoop, PayoutDriver, Scanner, new_alarms, queries,
};
use raftpool_payout::{AlarmKind, PayoutConfig, PayoutDeps, PayoutQueries};

/// A control loop and its alarms.
pub struct Node<T> {
    pub control_loop: T,
    pub alarms: Arc<Alarms>,
}

impl<T: ControlLoop> Node<T> {
    fn new(ctx: Arc<Context>, name: &'static str, new: fn(Arc<Context>, Arc<Alarms>) -> T) -> Self {
        let alarms = Arc::new(new_alarms(name, &ctx));
        Self { control_loop: new(ctx, alarms.clone()), alarms }
    }

    pub fn alarms(&self) -> Vec<AlarmKind> {
        self.alarms.list().iter().map(|alarm| alarm.kind).collect()
    }

    pub fn alarm_details(&self) -> Vec<String> {
        self.alarms.list().into_iter().map(|alarm| alarm.detail).collect()
    }

    pub async fn step(&mut self) -> T::Step {
        self.control_loop.step().await
    }

    pub async fn run_steps(&mut self, count: usize) {
        for _ in 0..count {
            self.step().await;
        }
    }
}

impl Node<PayoutDriver> {
    pub fn driver(config: PayoutConfig, deps: PayoutDeps) -> Self {
        let ctx = Context::new(config, deps).expect("the configuration is valid");
        Self::new(Arc::new(ctx), "payouts", PayoutDriver::new)
    }

    /// Creates the block settler of the same node.
    pub fn settler(&self) -> Node<BlockSettler> {
        Node::new(self.control_loop.context(), "blocks", BlockSettler::new)
    }

    /// Creates the scanner of the same node.
    pub fn scanner(&self) -> Node<Scanner> {
        Node::new(self.control_loop.context(), "scans", Scanner::new)
    }

    pub fn queries(&self) -> PayoutQueries {
        queries(&self.control_loop)
    }

    /// Runs steps until no more can be taken without a new block.
    pub async fn run_until_idle(&mut self) {
        for _ in 0..30 {
            if !self.step().await.acted() {
                return;
            }
        }
    }
}

/// Panic payload that marks a simulated process kill.
struct Killed;

/// Simulates a process kill by unwinding.
pub fn kill() -> ! {
    resume_unwind(Box::new(Killed))
}

/// Runs a step. Returns `None` if the process was killed during it.
pub async fn catch_kill<T>(step: impl Future<Output = T>) -> Option<T> {
    match AssertUnwindSafe(step).catch_unwind().await {
        Ok(output) => Some(output),
        Err(panic) => match Box::<dyn Any + Send>::downcast::<Killed>(panic) {
            Ok(_) => None,
            Err(panic) => resume_unwind(panic),
        },
    }
}
