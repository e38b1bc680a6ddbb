//! `raftpool block distribute`

pub(crate) mod all;

use std::fmt::Write;

use clap::Args;
use raftpool_api::blocks::stray_types::{DistributeRequest, Distribution, DistributionPart};
use raftpool_api::blocks::types::Block;
use raftpool_api::dto::Decimal;
use raftpool_api::dto::enums::BlockState;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::{duration, pluralize};
use serde_json::json;

use crate::arguments::ConfigArgs;
use crate::contract::Report;

#[derive(Debug, Args)]
pub(crate) struct DistributeArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Block hash, as shown by `raftpool block list-stray`
    #[arg(required_unless_present = "all")]
    hash: Option<String>,
    /// Distribute every unacknowledged stray block, under the same scheme
    #[arg(long, conflicts_with_all = ["hash", "miner", "force"])]
    all: bool,
    /// With --all and --apply, do not ask for confirmation
    #[arg(long, short, conflicts_with = "hash", requires = "apply")]
    yes: bool,
    /// Payout scheme under which the block was found; a pps or fpps block is credited to the
    /// reserve. Defaults to the backup's scheme for a lost block, and otherwise to pplns
    #[arg(long, value_parser = ["pplns", "solo", "pps", "fpps"], ignore_case = true)]
    scheme: Option<String>,
    /// Address of the miner that found the block; required for solo
    #[arg(long, value_name = "ADDRESS", value_parser = crate::arguments::address, required_if_eq("scheme", "solo"))]
    miner: Option<String>,
    /// Distribute the block; without this option, only a preview is shown
    #[arg(long, requires = "reason")]
    apply: bool,
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Distribute an acknowledged block even if the wallet shows no surplus for it
    #[arg(long)]
    force: bool,
}

pub(super) async fn execute(args: &DistributeArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::financial_if(args.apply)).await?;
    let Some(hash) = &args.hash else {
        return distribute_all(args, &client).await;
    };
    if let Some(block) = super::recorded(&client, hash).await.filter(|it| args.is_done_for(it)) {
        let state = format!("the ledger already has the block, as a {} block", block.scheme);
        return Ok(Report::unchanged(&state, json!({"scheme": block.scheme})));
    }
    let mut query = paths::DISTRIBUTION.with("hash", hash);
    if let Some(scheme) = &args.scheme {
        query = query.with("scheme", scheme);
    }
    if let Some(miner) = &args.miner {
        query = query.with("miner", miner);
    }
    let plan = client.get(query).await?.value;
    print!("{}", preview(&plan, client.coin()));
    let Some(reason) = args.reason.clone().filter(|_| args.apply) else {
        let text = "nothing was changed; to distribute the block, add --apply --reason TEXT";
        return Ok(Report::preview(text, plan));
    };
    let request = DistributeRequest {
        author: user_name(),
        reason,
        hash: hash.clone(),
        scheme: args.scheme.clone(),
        miner: args.miner.clone(),
        weights_block_number: None,
        is_forced: args.force,
    };
    let index = client.post(paths::DISTRIBUTE_BLOCK, &request).await?.index;
    let text = format!(
        "recorded the block at log index {index}; it is credited when the leader settles it"
    );
    Ok(Report::changed(text, plan).with_field("index", index))
}

async fn distribute_all(args: &DistributeArgs, client: &AdminClient) -> anyhow::Result<Report> {
    print!("{}", super::scan_progress(&client.get(paths::STRAY_BLOCKS).await?.value));
    let scheme = args.scheme.as_deref();
    let blocks = if let Some(reason) = args.reason.as_ref().filter(|_| args.apply) {
        all::distribute(client, scheme, reason, args.yes).await?
    } else if let Some(plan) = all::preview(client, scheme).await? {
        let text = "nothing was changed; to distribute these blocks, add --apply --reason TEXT";
        return Ok(Report::preview(text, plan));
    } else {
        0
    };
    let details = json!({"distributed_blocks": blocks});
    Ok(match blocks {
        0 => Report::unchanged("no stray block awaits distribution", details),
        _ => Report::changed("", details),
    })
}

impl DistributeArgs {
    /// Returns whether the recorded block is credited as these arguments ask.
    fn is_done_for(&self, block: &Block) -> bool {
        block.status != BlockState::Orphaned
            && self.scheme.iter().all(|scheme| scheme.eq_ignore_ascii_case(block.scheme.as_str()))
            && (self.miner.is_none() || self.miner == block.miner)
    }
}

fn preview(plan: &Distribution, coin: &PoolCoin) -> String {
    let mut text = format!(
        "the block paid {}; as a {} block it credits {} to {}\n",
        coin.amount(plan.amount_atomic),
        plan.scheme,
        coin.amount(plan.credited_atomic),
        pluralize(plan.miners, "miner")
    );
    // Writing to a string cannot fail.
    if let Some(at_ms) = plan.weights_at_ms {
        let source = plan.weights_block_number;
        let source = source.map_or("the window".into(), |at| format!("block {at}"));
        let distance = duration(at_ms.abs_diff(plan.mined_at_ms));
        let side = if at_ms < plan.mined_at_ms { "before" } else { "after" };
        let _ =
            writeln!(text, "weights: from {source}, {distance} {side} the stray block was mined");
    }
    text + &credits(plan.repaid_atomic, &plan.parts, coin)
}

fn credits(repaid_atomic: Decimal, parts: &[DistributionPart], coin: &PoolCoin) -> String {
    let mut text = String::new();
    if repaid_atomic.0 > 0 {
        let _ = writeln!(
            text,
            "{} was paid to other addresses before the restore, and returns to the pool's accounts; \
             repeat lost imports and distribute solo, pps and fpps blocks first",
            coin.amount(repaid_atomic)
        );
    }
    for part in parts {
        let _ = write!(text, "  {} to {}", coin.amount(part.amount_atomic), part.miner);
        let _ = match part.already_paid_atomic.0 {
            0 => writeln!(text),
            paid => writeln!(text, ", of which {} was paid before the restore", coin.amount(paid)),
        };
    }
    text
}
