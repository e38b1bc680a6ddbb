//! The compact stream of a miner's page, beside the full stream, in a pool that finds a block every
//! 17 seconds.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use raftpool_ledger::command::Share;
use raftpool_ledger::testing::{distribute_block, finalize_version, record_block, sample_share};
use raftpool_ledger::weights::MINERS_PER_STEP;
use serde_json::Value;

use super::{Client, Event};
use crate::support::{ALICE, TestPool, hold_clock};

const BLOCK_SECONDS: u64 = 17;
/// The first phase uses up the bursts, and the second has the long-term rate.
const PHASE_SECONDS: u64 = 8 * BLOCK_SECONDS;
/// Of a page's 25 MB a day, `traffic.test.tsx` allows 11 for requests. The allowance of the `nodes`
/// topic, which never changes here, is another 2.2.
const DAY_BYTES_MAX: u64 = 11_800_000;

fn mine_for_a_second(pool: &TestPool, second: u64) -> Result<()> {
    pool.clock.advance(1_000);
    pool.credit(ALICE, &format!("rig-{}", second % 7), 30 + second % 13)?;
    let round = second / BLOCK_SECONDS;
    let number = u8::try_from(round + 1)?;
    match second % BLOCK_SECONDS {
        0 => {
            let share = Share {
                worker: format!("worker-{second}"),
                expected_reward_atomic: 43_000_000 + second,
                ..sample_share(&format!("xet:{second:059}"), 1, 90_000_000_000 + second)
            };
            pool.propose(record_block([number; 32], 5_000_000 + second, share)).map(drop)
        }
        5 => pool.settle_block(number, 43_000_000 + 997 * second),
        6 if round == 0 => pool.propose(distribute_block([number; 32])).map(drop),
        9 if round % 4 == 1 => pool.pay(round / 4 + 1, &[(ALICE, 100_000 + second)]),
        9 if round % 4 == 3 => pool.confirm(round / 4 + 1),
        _ => Ok(()),
    }
}

/// Returns the values that events carry, by name or kind of change, and by log index.
fn values(events: &[Event]) -> Result<BTreeMap<(String, u64), Value>> {
    let mut latest = BTreeMap::<&str, Value>::new();
    let mut values = BTreeMap::new();
    for event in events {
        let items = match event.name.as_str() {
            "pool" | "miner" => std::slice::from_ref(&event.data),
            "blocks" | "payouts" => event.data["items"].as_array().context("no items")?,
            _ => continue,
        };
        for item in items {
            let kind = item["change"].as_str().unwrap_or(&event.name);
            let value = latest.entry(kind).or_default();
            if let Some(patch) = item["patch"].as_object() {
                for (pointer, part) in patch {
                    value.pointer_mut(pointer).context("invalid pointer")?.clone_from(part);
                }
            } else {
                value.clone_from(item.get("block").or(item.get("payout")).unwrap_or(item));
            }
            let index = item["index"].as_u64().or(value["index"].as_u64()).context("no index")?;
            values.insert((kind.to_owned(), index), value.clone());
        }
    }
    Ok(values)
}

/// A stream is reopened every hour.
fn bytes_per_day(events: &[Event]) -> Result<u64> {
    let is_found = |at: &usize| events[*at].data["items"][0]["change"] == "block_found";
    let mut found = (0..events.len()).filter(is_found);
    let middle = found.nth((PHASE_SECONDS / BLOCK_SECONDS) as usize).context("too few blocks")?;
    let bytes = |events: &[Event]| events.iter().map(|event| event.bytes as u64).sum::<u64>();
    let (first, second) = events.split_at(middle);
    Ok(24 * (bytes(first) + bytes(second) * (3_600 - PHASE_SECONDS) / PHASE_SECONDS))
}

#[tokio::test(start_paused = true)]
async fn compact_stream_has_the_same_values_within_the_daily_budget() -> Result<()> {
    let _clock = hold_clock();
    let pool = TestPool::empty().await?;
    pool.set_up()?;
    pool.propose(finalize_version(1))?;
    // The first block is distributed in two steps.
    for miner in 0..MINERS_PER_STEP {
        pool.credit(&format!("xet:m{miner}"), "rig", 1)?;
    }
    let topics = format!("pool,blocks,payouts,miner:{ALICE}");
    let mut full_client = Client::open(&pool, &topics, None).await?;
    let mut compact_client = Client::open(&pool, &format!("{topics}&compact=true"), None).await?;
    let mut full = full_client.until("miner").await?;
    let mut compact = Vec::new();
    for second in 0..=2 * PHASE_SECONDS {
        mine_for_a_second(&pool, second)?;
        // The hub learns of the new index before its next tick.
        tokio::task::yield_now().await;
        tokio::time::advance(Duration::from_secs(1)).await;
        full.extend(full_client.until("miner").await?);
        if matches!(second % BLOCK_SECONDS, 0 | 5) {
            compact.extend(compact_client.until("blocks").await?);
        }
    }

    let mut omitted = values(&full)?;
    for (key, value) in values(&compact)? {
        assert_eq!(omitted.remove(&key), Some(value), "{key:?}");
    }
    let mut kinds = Vec::from_iter(omitted.keys().map(|(kind, _)| kind));
    kinds.dedup();
    assert_eq!(kinds, ["block_distributed", "miner", "pool"]);
    let bytes = bytes_per_day(&compact)?;
    println!("{bytes} bytes a day, and {} in the full stream", bytes_per_day(&full)?);
    assert!(bytes <= DAY_BYTES_MAX, "{bytes} bytes a day");
    Ok(())
}
