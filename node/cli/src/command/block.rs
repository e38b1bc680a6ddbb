//! `raftpool block`

pub(super) mod distribute;
mod list;

use std::fmt::Write;

use clap::{Args, Subcommand};
use raftpool_api::blocks::stray_types::{
    AcknowledgeRequest, ConfirmRequest, StrayBlock, StrayBlocks,
};
use raftpool_api::blocks::types::Block;
use raftpool_api::dto::Decimal;
use raftpool_api::dto::enums::BlockState;
use raftpool_api::ledger::types::BlockProof;
use raftpool_api::{At, paths};
use raftpool_client::admin_client::{AdminClient, encode_path_segment};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::{ago, pluralize, sanitize};

use crate::amount::AmountInput;
use crate::arguments::ConfigArgs;
use crate::contract::Report;
use crate::{change, operation_id};

/// Number of unscanned blocks up to which the scan counts as complete. They may have become stable
/// since the last scan.
const SCAN_LAG_MAX: u64 = 5;

/// List the pool's blocks, and review those that are not in its ledger
///
/// The leader scans all stable blocks of the chain for blocks that pay the pool. A block that is
/// missing from the ledger is reported as a stray block, and its alarm stays active until the block
/// is distributed or acknowledged.
///
/// These commands connect to the running node that the configuration file describes, through the
/// admin socket (`admin.sock` in its data directory). Only the node's user and root have access.
#[derive(Debug, Subcommand)]
pub(crate) enum BlockCommand {
    /// List the blocks that the pool has found, with status, finder and reward, newest first
    List(list::ListArgs),
    /// List the blocks that pay the pool but are not in its ledger
    ///
    /// Their rewards are in the wallet but are not credited to any miner. Such a block was found by
    /// a node that crashed before recording it, before a restore, or by other software that mines
    /// to the same address. The output also shows how far the chain has been scanned; the leader
    /// has the most recent results.
    ListStray(ConfigArgs),
    /// Credit one or all stray blocks to the miners, with a preview
    ///
    /// Uses the PPLNS weights nearest to the time at which the block was mined: those of another
    /// block, or the window. A block that a restore lost uses those of the backup.
    /// The block is then settled like any other, with the current fee.
    /// After a restore, amounts that were already paid are not credited again.
    ///
    /// With --all, one preview and one confirmation cover every unacknowledged block. If the command
    /// is interrupted, repeat it for the remaining ones.
    Distribute(distribute::DistributeArgs),
    /// Mark a recorded block that cannot be settled as orphaned
    ///
    /// Use this for a block that pays another address, or that no daemon can return any more. No
    /// miner is credited for it. If the chain turns out to pay the pool for the block, it is
    /// reopened.
    Discard(AcknowledgeArgs),
    /// Acknowledge a stray block and clear its alarm
    ///
    /// No funds are credited. The author and reason are recorded in the ledger.
    Acknowledge(AcknowledgeArgs),
    /// Confirm a block reward that only one daemon reports, so that the block is settled
    ///
    /// Use this for a block whose fees are too high to accept from a single daemon. Check the block
    /// in an explorer first. The amount you enter is compared with the amount that the daemon
    /// currently reports, and is then distributed among the block's miners.
    Confirm(ConfirmArgs),
    /// Estimate each miner's reward if a PPLNS block were found now
    ///
    /// Uses the current PPLNS window and the same code that distributes real blocks.
    Simulate(SimulateArgs),
}

#[derive(Debug, Args)]
pub(crate) struct AcknowledgeArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Block hash, as shown by `raftpool block list-stray` or the alarm
    hash: String,
    /// Result of your investigation: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct ConfirmArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Block hash, as shown by the alarm
    hash: String,
    /// Block reward including fees, with its unit, such as "2.5 XEL"
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: AmountInput,
    /// How you verified the amount: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct SimulateArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Block reward, with its unit, such as "2.5 XEL"; defaults to the next block's reward with the
    /// average fees
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: Option<AmountInput>,
    /// Maximum number of miners to show, in the order they joined the pool
    #[arg(long, value_name = "NUMBER", default_value_t = 100, value_parser = clap::value_parser!(u8).range(1..=100))]
    limit: u8,
}

pub(super) async fn execute(command: &BlockCommand, option: &CoinOption) -> anyhow::Result<Report> {
    match command {
        BlockCommand::List(args) => list::execute(args, option).await,
        BlockCommand::ListStray(args) => list_stray(args, option).await,
        BlockCommand::Acknowledge(args) => acknowledge(args, option).await,
        BlockCommand::Distribute(args) => distribute::execute(args, option).await,
        BlockCommand::Discard(args) => discard(args, option).await,
        BlockCommand::Confirm(args) => confirm(args, option).await,
        BlockCommand::Simulate(args) => simulate(args, option).await,
    }
}

async fn list_stray(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    let text = |response: &At<StrayBlocks>| stray_listing(&response.value, now_ms(), coin);
    Report::fetch(&client, paths::STRAY_BLOCKS, text).await
}

impl AcknowledgeArgs {
    fn request(&self) -> AcknowledgeRequest {
        AcknowledgeRequest {
            author: user_name(),
            reason: self.reason.clone(),
            hash: self.hash.clone(),
        }
    }
}

async fn acknowledge(args: &AcknowledgeArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let changed = change::apply(&client, paths::ACKNOWLEDGE_BLOCK, &args.request()).await?;
    let done = format!("acknowledged block {}; no funds were credited", args.hash);
    Ok(change::report(changed, &done, "the block is already acknowledged"))
}

async fn discard(args: &AcknowledgeArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    if recorded(&client, &args.hash).await.is_some_and(|it| it.status == BlockState::Orphaned) {
        return Ok(Report::unchanged("the block is already orphaned", ()));
    }
    let changed = client.post(paths::DISCARD_BLOCK, &args.request()).await?;
    let text = format!("marked block {} as orphaned; no miner is credited for it", args.hash);
    Ok(Report::changed(text, changed))
}

async fn confirm(args: &ConfirmArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let amount_atomic = Decimal::from(args.amount.atomic(coin.currency)?);
    let paid = coin.amount(amount_atomic);
    let block = recorded(&client, &args.hash).await;
    if block.is_some_and(|block| block.amount_atomic == Some(amount_atomic)) {
        let report = Report::unchanged(&format!("the block is already settled with {paid}"), ());
        return Ok(report.with_field("amount_atomic", amount_atomic));
    }
    let request = ConfirmRequest {
        author: user_name(),
        reason: args.reason.clone(),
        hash: args.hash.clone(),
        amount_atomic,
    };
    let changed = client.post(paths::CONFIRM_BLOCK, &request).await?;
    let text = format!("settled block {} and distributed {paid}", args.hash);
    Ok(Report::changed(text, changed).with_field("amount_atomic", amount_atomic))
}

/// Returns the ledger's record of the block that a command is about to change. If the read fails,
/// the change itself reports the cause.
async fn recorded(client: &AdminClient, hash: &str) -> Option<Block> {
    operation_id::name_target(None);
    let path = paths::RECORDED_BLOCK.with_segment(&encode_path_segment(hash));
    Some(client.get(path).await.ok()?.value)
}

async fn simulate(args: &SimulateArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    let mut request = paths::BLOCK_SIMULATION.with("limit", args.limit);
    if let Some(amount) = &args.amount {
        request = request.with("amount_atomic", amount.atomic(coin.currency)?);
    }
    let text = |response: &At<BlockProof>| block_simulation(&response.value, coin);
    Report::fetch(&client, request, text).await
}

/// Formats the stray blocks for display.
fn stray_listing(response: &StrayBlocks, now_ms: u64, coin: &PoolCoin) -> String {
    let mut text = format!(
        "{} (paid to the pool but not in its ledger), {} unacknowledged\n",
        pluralize(response.counts.kept, "stray block"),
        response.counts.unacknowledged
    );
    for block in &response.blocks {
        // Writing to a string cannot fail.
        let _ = writeln!(
            text,
            "  {} at {} {}: {}, reported {}; {}",
            block.hash,
            coin.height_name(),
            block.topoheight,
            coin.amount(block.amount_atomic),
            ago(block.reported_at_ms, now_ms),
            acknowledgement_text(block, now_ms),
        );
    }
    let unlisted = response.counts.kept.saturating_sub(response.blocks.len() as u64);
    if unlisted > 0 {
        let _ = writeln!(text, "  and {unlisted} more");
    }
    text + &scan_progress(response)
}

/// Describes the progress of the chain scan. Right after a restore, the list is empty only because
/// nothing has been scanned yet.
fn scan_progress(response: &StrayBlocks) -> String {
    let Some(stable) = response.stable_topoheight else {
        return "no daemon is responding, so the progress of the scan is unknown\n".into();
    };
    let unscanned = stable.saturating_sub(response.looked_up_to.unwrap_or(0));
    if unscanned <= SCAN_LAG_MAX {
        return "all stable blocks have been scanned\n".into();
    }
    let leader = match response.source.leader_id {
        Some(id) if id != response.source.node_id => {
            format!("query the leader, node {id}, for more recent results")
        }
        _ => {
            "more stray blocks may appear; run this command again until the scan is complete".into()
        }
    };
    format!("{unscanned} stable blocks have NOT been scanned yet: {leader}\n")
}

fn acknowledgement_text(block: &StrayBlock, now_ms: u64) -> String {
    let Some(author) = &block.acknowledged_by else {
        return "unacknowledged".into();
    };
    format!(
        "acknowledged by {} {}: {}",
        sanitize(author),
        ago(block.acknowledged_at_ms.unwrap_or(now_ms), now_ms),
        sanitize(block.reason.as_deref().unwrap_or("?")),
    )
}

/// Formats a simulated block distribution for display.
fn block_simulation(response: &BlockProof, coin: &PoolCoin) -> String {
    let mut lines = format!(
        "a block of {} found now would pay {} in pool fees ({}.{:02} %) and {} to \
         miners\n",
        coin.amount(response.amount_atomic),
        coin.amount(response.fee_atomic),
        response.fee_bps / 100,
        response.fee_bps % 100,
        coin.amount(response.shared_atomic),
    );
    if response.parts.items.is_empty() {
        lines += "the PPLNS window is empty, so the finder would receive the whole reward\n";
    }
    for part in &response.parts.items {
        // Writing to a string cannot fail.
        let _ = writeln!(
            lines,
            "  {}: {} for weight {} of {}",
            part.miner,
            coin.amount(part.amount_atomic),
            part.weight,
            response.weights_total,
        );
    }
    if response.parts.next_after.is_some() {
        let path = coin.path("/api/v1/window/shares");
        let _ = writeln!(lines, "more miners are not shown; {path} lists all that are not hidden");
    }
    lines
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn strays(
        scanned_up_to: Option<u64>,
        stable: Option<u64>,
        leader: u64,
        blocks: &Value,
    ) -> StrayBlocks {
        let response = json!({
            "node_id": 1, "leader_id": leader, "term": 1, "is_current": true, "kept": 2,
            "unacknowledged": 1, "kept_max": 100, "looked_up_to": scanned_up_to,
            "stable_topoheight": stable, "blocks": blocks,
        });
        serde_json::from_value(response).unwrap()
    }

    #[test]
    fn stray_listing_shows_acknowledgements() {
        let (first, second) = ("ab".repeat(32), "cd".repeat(32));
        let blocks = json!([
            {"hash": first, "height": 9, "topoheight": 9, "amount_atomic": "150000000",
             "reported_at_ms": 400_000, "acknowledged_by": null},
            {"hash": second, "height": 8, "topoheight": 8, "amount_atomic": "1", "reported_at_ms": 0,
             "acknowledged_by": "ot\u{1b}to", "reason": "old pool", "acknowledged_at_ms": 0},
        ]);
        assert_eq!(
            stray_listing(
                &strays(Some(95), Some(100), 1, &blocks),
                1_000_000,
                &PoolCoin::default()
            ),
            format!(
                "2 stray blocks (paid to the pool but not in its ledger), 1 unacknowledged\n\
                 \x20 {first} at topoheight 9: 1.50000000 XEL, reported 10 minutes ago; unacknowledged\n\
                 \x20 {second} at topoheight 8: 0.00000001 XEL, reported 16 minutes ago; acknowledged by \
                 ot to 16 minutes ago: old pool\nall stable blocks have been scanned\n"
            )
        );
    }

    #[test]
    fn incomplete_scan_is_reported() {
        let progress = |scanned_up_to: Option<u64>, stable: Option<u64>, leader: u64| {
            scan_progress(&strays(scanned_up_to, stable, leader, &json!([])))
        };
        let wait = "100 stable blocks have NOT been scanned yet: more stray blocks may appear; run \
                    this command again until the scan is complete\n";
        assert_eq!(progress(None, Some(100), 1), wait);
        let query_leader = "6 stable blocks have NOT been scanned yet: query the leader, node 2, for more \
                   recent results\n";
        assert_eq!(progress(Some(94), Some(100), 2), query_leader);
        assert!(progress(Some(94), None, 1).contains("no daemon is responding"));
    }

    #[test]
    fn block_simulation_lists_each_miners_reward() {
        let proof = |parts: &Value, next_after: Option<&str>| -> BlockProof {
            let response = json!({
                "scheme": "pplns", "amount_atomic": "200000000", "fee_bps": 105,
                "fee_atomic": "2100000", "reserve_atomic": "0", "shared_atomic": "197900000",
                "window_max": "2.000000", "weights_total": "4", "items": parts,
                "next_after": next_after,
            });
            serde_json::from_value(response).unwrap()
        };
        let part = json!({
            "miner_number": 7, "miner": "xet:a", "weight": "3", "amount_atomic": "198000000",
        });
        assert_eq!(
            block_simulation(&proof(&json!([part]), Some("7")), &PoolCoin::default()),
            "a block of 2.00000000 XEL found now would pay 0.02100000 XEL in pool fees (1.05 %) \
             and 1.97900000 XEL to miners\n  xet:a: 1.98000000 XEL for weight 3 of 4\nmore miners \
             are not shown; /api/v1/window/shares lists all that are not hidden\n"
        );
        assert!(
            block_simulation(&proof(&json!([]), None), &PoolCoin::default())
                .contains("window is empty")
        );
    }
}
