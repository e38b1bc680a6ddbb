//! Waits for the settlement of stable blocks, which must precede a reconciliation (guarantee P3).

use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::chain::Tip;
use crate::context::Context;
use crate::scanner::orphans::returned_orphans;
use crate::wait_reason::WaitReason;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Returns the number of blocks that are stable at `tip` and still delay a repair.
///
/// Blocks that become stable later do not count, so the wait ends however many the pool finds.
/// Unless payouts are paused, no transaction can be recorded, and the settler may take its time
/// with the blocks that it knows.
pub(crate) async fn await_settlement(
    ctx: &Context,
    tip: &Tip,
    is_paused: bool,
) -> Result<usize, WaitReason> {
    // Read first, because the scanner turns them into maturing blocks.
    let returned = returned_orphans(ctx, tip).await?.len();
    if !is_paused {
        return Ok(returned);
    }
    let deadline = Instant::now() + ctx.config.settlement_timeout;
    loop {
        let blocks =
            ctx.read(|view| Ok([view.blocks_maturing()?, view.blocks_undistributed()?].concat()))?;
        let waiting = blocks.iter().filter(|block| block.height <= tip.stable_height).count();
        if waiting == 0 || Instant::now() >= deadline {
            return Ok(returned + waiting);
        }
        sleep(POLL_INTERVAL).await;
    }
}
