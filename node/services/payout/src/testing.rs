//! Runs the control loops one step at a time, for the coins' tests and the demo's sample history.

use std::sync::Arc;

pub use crate::alarm::Alarms;
pub use crate::context::Context;
pub use raftpool_leader::ControlLoop;

pub use crate::control_loop::Step;
pub use crate::driver::PayoutDriver;
pub use crate::driver::eviction::PENDING_BLOCKS_MAX;
pub use crate::driver::view::DriverView;
pub use crate::scanner::Scanner;
pub use crate::settler::BlockSettler;
use crate::{Payment, PayoutQueries, Simulation};

/// Creates the alarm set for a control loop.
pub fn new_alarms(control_loop: &'static str, ctx: &Context) -> Alarms {
    Alarms::new(control_loop, ctx.metrics.alarm.clone())
}

/// Returns a query handle backed by `driver`.
pub fn queries(driver: &PayoutDriver) -> PayoutQueries {
    PayoutQueries::new(driver.context(), driver.driver_view())
}

/// Like [`PayoutQueries::simulate`].
pub async fn simulate(ctx: &Context, driver_view: DriverView) -> Result<Simulation, String> {
    let simulated = crate::plan::simulation::simulate(ctx, driver_view).await;
    simulated.map_err(|reason| reason.to_string())
}

/// Like [`PayoutQueries::block_payment`].
pub async fn payment(ctx: &Context, hash: [u8; 32]) -> Result<Payment, String> {
    let payment = crate::settler::payment(ctx, hash).await;
    payment.map_err(|reason| reason.to_string())
}

/// Like [`PayoutQueries::wallet_surplus_atomic`].
pub async fn surplus_atomic(ctx: &Arc<Context>) -> Result<i128, String> {
    let surplus = crate::audit::funds::surplus_atomic(ctx).await;
    surplus.map_err(|reason| reason.to_string())
}
