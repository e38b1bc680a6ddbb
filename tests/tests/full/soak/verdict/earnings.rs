//! Compares what each rig was credited with what its receipts are worth.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use anyhow::{Context, Result};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::scenario::{all_items, credited_by_worker};
use serde_json::Value;

use crate::full::soak::configuration::{FEE_BPS, SHARE_DIFFICULTY};
use crate::full::soak::journal::Phase;
use crate::full::soak::operator::{Records, amount};
use crate::full::soak::receipts::Rig;
use crate::full::soak::stage::Stage;
use crate::full::soak::xelis;

/// The kinds of a statement's lines that pay for work. A run across midnight also has incentives.
const WORK: [&str; 3] = ["block_settled", "block_distributed", "work_paid"];
/// What the simulated network pays the miner of its first block. It falls by less than 0.1 % in
/// [`REWARD_BLOCKS`] blocks.
const FIRST_REWARD_ATOMIC: u128 = 43_869_018;
const REWARD_BLOCKS: u128 = 36_000;

/// Checks each rig's shares, blocks and earnings. `blocks` are those that the pool lists.
pub async fn judge(
    stage: &Stage,
    node: &NodeProcess,
    coin: &str,
    blocks: &[Value],
    records: &Records,
) -> Result<()> {
    let journal = &stage.journal;
    check_blocks(stage, coin, blocks, records);
    let (mut pplns_earned, mut pplns_rigs) = (0, 0);
    for rig in stage.rigs(coin) {
        let credited = credited_by_worker(node, &rig.address).await?;
        for problem in stage.receipts.tallies.check(&rig.address, &credited) {
            journal.violation(format!("{coin} rig {}: {problem}", rig.number));
        }
        let earned = earned_by_work(node, rig).await?;
        let due = match rig.scheme {
            "pplns" => {
                (pplns_earned, pplns_rigs) = (pplns_earned + earned, pplns_rigs + 1);
                continue;
            }
            "solo" => {
                let is_own =
                    |block: &&Value| block["scheme"] == "solo" && block["miner"] == rig.address;
                let due = after_fees(blocks.iter().filter(is_own))?;
                due..=due
            }
            _ => worth_of_shares(stage, rig, &credited).await?,
        };
        let (number, scheme) = (rig.number, rig.scheme);
        let text = format!("{coin} rig {number} earned {earned} under {scheme}, not {due:?}");
        journal.require(due.contains(&earned), text);
    }
    // Each miner's part of each block is rounded down.
    let pplns_blocks = blocks.iter().filter(|block| block["scheme"] == "pplns");
    let rounding = pplns_rigs * pplns_blocks.clone().count() as u128;
    let due = after_fees(pplns_blocks)?;
    let text = format!("the {coin} rigs earned {pplns_earned} under PPLNS, not {due}");
    journal.require((due.saturating_sub(rounding)..=due).contains(&pplns_earned), text);
    Ok(())
}

/// Checks that each block with a receipt is listed with its finder's terms, and that none was lost
/// in the calm half.
fn check_blocks(stage: &Stage, coin: &str, blocks: &[Value], records: &Records) {
    for (hash, found) in stage.receipts.blocks(coin) {
        let Some(block) = blocks.iter().find(|block| block["hash"] == hash) else {
            stage.journal.violation(format!("the accepted {coin} block {hash} is not listed"));
            continue;
        };
        let fee_bps = block["fee_bps"].as_u64();
        let has_fee = match found.finder.scheme {
            "pplns" => fee_bps.is_some_and(|fee_bps| records.fees_bps.contains(&fee_bps)),
            "solo" => fee_bps == Some(FEE_BPS),
            _ => true,
        };
        let has_finder =
            block["miner"] == found.finder.address && block["scheme"] == found.finder.scheme;
        let is_paid = block["status"] == "settled" || found.phase != Phase::Calm;
        let text = format!("{:?} found a block that is listed as {block}", found.finder);
        stage.journal.require(has_fee && has_finder && is_paid, text);
    }
}

/// Returns what the settled ones of these blocks owe their miners.
fn after_fees<'a>(blocks: impl Iterator<Item = &'a Value>) -> Result<u128> {
    let due = |block: &Value| {
        let reward = amount(block, "amount")?;
        let fee_bps = u128::from(block["fee_bps"].as_u64().context("no fee")?);
        Ok(reward - reward * fee_bps / 10_000)
    };
    blocks.filter(|block| block["status"] == "settled").map(due).sum()
}

/// Returns the bounds of what a PPS or FPPS rig's shares are worth. Its receipts lack the reward at
/// the time of each share, which falls slowly, and to which FPPS adds up to 1 % of fees. Each
/// share is rounded.
async fn worth_of_shares(
    stage: &Stage,
    rig: &Rig,
    credited: &BTreeMap<String, u64>,
) -> Result<RangeInclusive<u128>> {
    let work = u128::from(credited.values().sum::<u64>() * SHARE_DIFFICULTY);
    let block_work = u128::from(xelis::network_difficulty(&stage.plan));
    let highest = FIRST_REWARD_ATOMIC * work * u128::from(10_000 - FEE_BPS) / 10_000 / block_work;
    let chain_blocks = u128::from(xelis::state(stage).await?.topoheight);
    let lowest = highest - highest * (chain_blocks + 100) / REWARD_BLOCKS / 1_000;
    Ok(lowest..=if rig.scheme == "fpps" { highest + highest / 100 } else { highest + work })
}

async fn earned_by_work(node: &NodeProcess, rig: &Rig) -> Result<u128> {
    let statement = all_items(node, &format!("/api/v1/miners/{}/statement", rig.address)).await?;
    let lines = statement.iter().filter(|line| WORK.iter().any(|kind| line["kind"] == *kind));
    let credits = lines.filter_map(|line| line["own_amounts"]["mature"].as_str());
    Ok(credits.map(str::parse::<u128>).sum::<Result<_, _>>()?)
}
