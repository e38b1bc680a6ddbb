//! Pool endpoints: summary, hashrate chart and top miners.

use std::collections::BTreeMap;

use axum::extract::State;
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::Coin;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{BlockStatus, LedgerView};
use serde_json::{Map, Value, json};

use super::pools::Pools;
use super::request::{PAGE_SIZE_DEFAULT, Routed};
use crate::cluster::types::ClusterStatus;
use crate::compatibility::CoinState;
use crate::compatibility::activity::activity;
use crate::compatibility::charts::Chart;
use crate::compatibility::history::scan_blocks;
use crate::compatibility::overview::{
    Overview, overview_value, read, read_overview, stratum_endpoints,
};
use crate::compatibility::privacy::is_listed;
use crate::compatibility::values::{Reply, coins, iso_time, link, number, respond};
use crate::foundation::dto::enums::Encryption;
use crate::foundation::node::info::PoolMetadata;
use crate::foundation::{At, Problem};
use crate::miners::stats::MinerStats;

/// Each coin is read separately; the response has the index of the first read, which is the lowest.
pub(super) async fn pools(State(pools): State<Pools>) -> Reply {
    let (mut first_read, mut described) = (None, Vec::new());
    for pool in pools.all().await {
        let read = describe(&pool.state, pool.id).await?;
        first_read.get_or_insert((read.index, read.ledger_time_ms));
        described.push(read.value);
    }
    let (index, ledger_time_ms) = first_read.unwrap_or_default();
    respond(At { index, ledger_time_ms, value: json!({ "pools": described }) })
}

pub(super) async fn pool(Routed(state, request): Routed) -> Reply {
    let described = describe(&state, request.pool_id).await?;
    respond(described.map(|pool| json!({ "pool": pool })))
}

pub(super) async fn performance(Routed(state, request): Routed) -> Reply {
    let ranges = [("Day", DAY_MS), ("Month", 30 * DAY_MS), ("Hour", HOUR_MS)];
    let range_ms = request.choice("r", ranges)?;
    let step = request.choice("i", [("Hour", Step::Hour), ("Day", Step::Day)])?;
    let (activity, block_time_ms) = (activity(&state).await, state.app.about.block_time_ms.max(1));
    read_overview(&state, move |view, overview, now_ms| {
        let chart = Chart { step, range_ms, now_ms };
        let samples = chart.samples(&view.pool_series(chart.query())?);
        let difficulties = known_difficulties(view, overview, chart)?;
        let stats = samples.iter().map(|sample| {
            let end_ms = sample.start_ms + step.length_ms();
            let known = difficulties.range(..end_ms).next_back().or(difficulties.first_key_value());
            let difficulty = known.map_or(0.0, |(_, difficulty)| *difficulty);
            let active = if end_ms > now_ms {
                Some(&overview.miner_stats.active)
            } else {
                activity.get(&sample.start_ms).filter(|_| step == Step::Hour)
            };
            json!({
                "poolHashrate": sample.hashrate,
                "connectedMiners": active.map(|active| active.miners),
                "validSharesPerSecond": round_rate(sample.shares_per_second),
                "networkHashrate": difficulty * 1_000.0 / block_time_ms as f64,
                "networkDifficulty": difficulty,
                "created": iso_time(sample.start_ms),
            })
        });
        Ok(json!({ "stats": stats.collect::<Value>() }))
    })
    .await
}

/// Returns the network difficulty by time. It is known only for the pool's blocks and for now.
fn known_difficulties(
    view: &LedgerView<'_>,
    overview: &Overview<'_>,
    chart: Chart,
) -> Result<BTreeMap<u64, f64>, StateError> {
    let mut known = BTreeMap::new();
    scan_blocks(view, |block| {
        let is_in_range = block.found_at_ms >= chart.query().since_ms;
        known.extend(is_in_range.then_some((block.found_at_ms, block.network_difficulty as f64)));
        Ok(is_in_range)
    })?;
    if overview.template.is_some() {
        known.insert(chart.now_ms, overview.network().1);
    }
    Ok(known)
}

pub(super) async fn miners(Routed(state, request): Routed) -> Reply {
    let pager = request.pager()?;
    let miner_stats = state.miner_stats.get(&state.app.reader, state.app.offline_after()).await?;
    read(&state, move |view, now_ms| {
        top_miners(view, &miner_stats.value, pager.offset(), pager.size(), now_ms)
    })
    .await
}

async fn describe(state: &CoinState, pool_id: String) -> Result<At<Value>, Problem> {
    let (ports, about) =
        (ports(state.app.control.status().await, &state.app.about), state.app.about.clone());
    let coin = describe_coin(state.app.coin()?, &about);
    overview_value(state, move |view, overview, now_ms| {
        let pool = &overview.pool;
        let address = pool.settings.as_ref().map(|settings| &settings.pool_address);
        let explorer = about.explorer_address_url.as_deref();
        let recent = Chart::recent(now_ms);
        let shares_per_second = recent.shares_per_second(&view.pool_series(recent.query())?);
        Ok(json!({
            "id": pool_id,
            "coin": coin,
            "ports": ports,
            "paymentProcessing": payment_processing(overview),
            "poolFeePercent": overview.fee_percent(),
            "address": address,
            "addressInfoLink": address.and_then(|address| link(explorer, "{address}", address)),
            "poolStats": {
                "connectedMiners": overview.miner_stats.active.miners,
                "poolHashrate": pool.hashrate,
                "sharesPerSecond": round_rate(shares_per_second),
            },
            "networkStats": network_stats(overview),
            "topMiners": top_miners(view, overview.miner_stats, 0, PAGE_SIZE_DEFAULT, now_ms)?,
            "totalPaid": pool.accounts.paid_atomic.map(|it| coins(overview.currency, it.0)),
            "totalBlocks": pool.totals.blocks,
            "totalConfirmedBlocks": pool.totals.blocks_settled,
            "totalPendingBlocks": pool.totals.blocks_maturing,
            "blockReward": last_reward_atomic(view)?.map(|it| coins(overview.currency, it)),
            "lastPoolBlockTime": pool.last_block_found_at_ms.and_then(iso_time),
            "poolEffort": number(&pool.round_effort),
        }))
    })
    .await
}

/// Miningcore capitalizes only the first letter of a coin's name.
fn describe_coin(coin: &Coin, about: &PoolMetadata) -> Value {
    let mut name = coin.name.clone();
    if let Some(first) = name.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    let symbol = coin.params.currency.symbol();
    json!({
        "type": symbol,
        "name": name,
        "symbol": symbol,
        "family": about.family,
        "algorithm": about.algorithm,
    })
}

/// Returns the Stratum ports of this node.
fn ports(status: ClusterStatus, about: &PoolMetadata) -> Map<String, Value> {
    let vardiff = about
        .difficulty_range
        .map(|(minimum, maximum)| json!({ "minDiff": minimum as f64, "maxDiff": maximum as f64 }));
    stratum_endpoints(status)
        .map(|endpoint| {
            let port = json!({
                "difficulty": endpoint.starting_difficulty.0 as f64,
                "varDiff": vardiff,
                "tls": endpoint.encryption == Encryption::Tls,
            });
            (endpoint.port.to_string(), port)
        })
        .collect()
}

fn payment_processing(overview: &Overview<'_>) -> Value {
    let scheme = overview.default_scheme().map(|scheme| scheme.name.as_str());
    let window = overview.pool.window.blocks_of_work_max.as_deref();
    let window = window.filter(|_| scheme == Some("pplns"));
    json!({
        "enabled": overview.pool.payouts.paused_reason.is_none(),
        "minimumPayment": overview.threshold(),
        "payoutScheme": scheme.map(str::to_uppercase),
        "payoutSchemeConfig": window.map(|window| json!({ "factor": number(window) })),
    })
}

fn network_stats(overview: &Overview<'_>) -> Value {
    let (template, (hashrate, difficulty)) = (overview.template.as_ref(), overview.network());
    json!({
        "networkType": overview.pool.settings.as_ref().map(|settings| &settings.network),
        "networkHashrate": hashrate,
        "networkDifficulty": difficulty,
        "blockHeight": template.map(|template| template.topoheight),
        "rewardType": "POW",
    })
}

fn top_miners(
    view: &LedgerView<'_>,
    miner_stats: &MinerStats,
    offset: usize,
    size: usize,
    now_ms: u64,
) -> Result<Value, StateError> {
    let recent = Chart::recent(now_ms);
    let mut rows = Vec::new();
    for (miner, hashrate) in miner_stats.by_hashrate.iter().skip(offset).take(size) {
        // The ranking is cached, so the miner may have been hidden since it was computed.
        if !is_listed(view, &miner.address)? {
            continue;
        }
        let spans = view.miner_series(&miner.address, recent.query())?;
        rows.push(json!({
            "miner": miner.address,
            "hashrate": hashrate,
            "sharesPerSecond": recent.shares_per_second(&spans.unwrap_or_default()),
        }));
    }
    Ok(rows.into())
}

/// Returns the reward of the latest settled block.
fn last_reward_atomic(view: &LedgerView<'_>) -> Result<Option<u64>, StateError> {
    let mut reward = None;
    scan_blocks(view, |block| {
        if let BlockStatus::Settled { amount_atomic, .. } = block.status {
            reward = Some(amount_atomic);
        }
        Ok(reward.is_none())
    })?;
    Ok(reward)
}

/// Typed clients decode the pool's share rates as integers.
fn round_rate(rate: f64) -> u64 {
    rate.round() as u64
}
