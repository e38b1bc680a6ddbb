//! Previews and distributes all unacknowledged stray blocks together.
//!
//! Each block is a change of its own, which removes it from the stray blocks. An interrupted run
//! therefore leaves the rest for the next preview, and credits no block twice.

use std::fmt::Write;

use anyhow::Context;
use raftpool_api::blocks::stray_types::{DistributeRequest, StrayPlan};
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::{duration, pluralize};
use raftpool_server::terminal::progress::Progress;

use super::credits;
use crate::confirmation::confirm;
use crate::operation_id;

/// Prints the preview, and returns it unless there is nothing to distribute.
pub(crate) async fn preview(
    client: &AdminClient,
    scheme: Option<&str>,
) -> anyhow::Result<Option<StrayPlan>> {
    let query = scheme.map_or(paths::STRAY_PLAN, |it| paths::STRAY_PLAN.with("scheme", it));
    let plan = client.get_long_running(query).await?.value;
    if plan.blocks.is_empty() {
        return Ok(None);
    }
    print!("{}", describe(&plan, client.coin()));
    Ok(Some(plan))
}

/// Distributes the blocks of the preview, and no others, with the weights that it showed. Returns
/// their number.
pub(crate) async fn distribute(
    client: &AdminClient,
    scheme: Option<&str>,
    reason: &str,
    is_agreed: bool,
) -> anyhow::Result<usize> {
    operation_id::name_target(None);
    let mut count = 0;
    while let Some(plan) = preview(client, scheme).await? {
        let blocks = pluralize(plan.blocks.len(), "block");
        confirm(&format!("Distribute {blocks} as {}?", plan.scheme), is_agreed)?;
        let progress = Progress::items("distributing", plan.blocks.len() as u64);
        for (done, block) in plan.blocks.iter().enumerate() {
            let request = DistributeRequest {
                author: user_name(),
                reason: reason.to_owned(),
                hash: block.hash.to_string(),
                scheme: Some(plan.scheme.to_string()),
                miner: None,
                weights_block_number: Some(block.weights_block_number),
                is_forced: false,
            };
            client.post(paths::DISTRIBUTE_BLOCK, &request).await.with_context(|| {
                format!("stopped after {done} of {blocks}; repeat the command for the rest")
            })?;
            progress.advance(1);
        }
        drop(progress);
        count += plan.blocks.len();
        println!("recorded {blocks}; each is credited when the leader settles it");
        if plan.remaining == 0 {
            break;
        }
    }
    Ok(count)
}

fn describe(plan: &StrayPlan, coin: &PoolCoin) -> String {
    let mut text = format!(
        "{} paid {}; as {} blocks they credit {} to {}\n",
        pluralize(plan.blocks.len(), "stray block"),
        coin.amount(plan.amount_atomic),
        plan.scheme,
        coin.amount(plan.credited_atomic),
        pluralize(plan.miners, "miner")
    );
    text += &credits(plan.repaid_atomic, &plan.parts, coin);
    // Writing to a string cannot fail.
    for block in &plan.blocks {
        let _ = write!(text, "block {}: {}", block.hash, coin.amount(block.amount_atomic));
        if let Some(at_ms) = block.weights_at_ms {
            let side = if at_ms < block.mined_at_ms { "before" } else { "after" };
            let distance = duration(at_ms.abs_diff(block.mined_at_ms));
            let _ = write!(text, ", with the weights from {distance} {side} it");
        }
        text.push('\n');
    }
    if plan.remaining > 0 {
        let _ = writeln!(text, "a further preview will show {} more", plan.remaining);
    }
    text + "the chain does not show a block's scheme: first distribute any that was found under \
            another one, and acknowledge any that the pool did not mine\n"
}
