//! Common steps of the end-to-end tests: finding a block, advancing the chain, and auditing.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use crate::devnet::SimulatedNetwork;
use crate::node::NodeProcess;
use crate::processes::{DEADLINE, MINERS, Pool, PoolOptions, tail};
use crate::wait;

/// Network difficulty for tests that hash, low enough to find a block in under a second.
const NETWORK_DIFFICULTY: u64 = 24;
const BLOCK_SUBMISSIONS: &str = "raftpool_stratum_block_submissions_total";

/// Returns options for a network on which a scripted miner finds blocks by real hashing, and all
/// other blocks are produced by the test.
pub fn hashing_options() -> PoolOptions {
    PoolOptions {
        network_difficulty: NETWORK_DIFFICULTY,
        stable_depth: 6,
        // Only earlier releases grant this. On so easy a network, the limit on shares is 1.
        share_difficulty: 4,
        hashing: true,
        ..PoolOptions::default()
    }
}

/// A pool as seen through one of its nodes.
#[derive(Clone, Copy)]
pub struct PoolView<'a> {
    pub network: &'a SimulatedNetwork,
    /// The node to query.
    pub node: &'a NodeProcess,
}

impl<'a> From<&'a Pool> for PoolView<'a> {
    fn from(pool: &'a Pool) -> Self {
        Self { network: &pool.network, node: &pool.node }
    }
}

/// Waits until the node's template extends the chain's tip. A test can produce blocks faster than a
/// node follows them, and a block on an old template is lost.
pub async fn wait_for_current_template<'a>(pool: impl Into<PoolView<'a>>) -> Result<()> {
    let PoolView { network, node } = pool.into();
    let tip = network.state().await?["height"].as_u64();
    let tip = tip.context("the chain's height")?;
    wait::until_ok("the template is current", || async {
        let template = &node.api("/api/v1/pool").await?["node"]["template"];
        let is_current = template["height"].as_u64() > Some(tip);
        ensure!(is_current, "the tip is {tip}, the template {template}");
        Ok(())
    })
    .await
}

/// Finds a block as the first of [`MINERS`], and returns its hash once the ledger has it and the
/// node has submitted it to the network.
pub async fn find_block<'a>(pool: impl Into<PoolView<'a>>) -> Result<String> {
    let PoolView { network, node } = pool.into();
    wait_for_current_template(PoolView { network, node }).await?;
    let before = number_of_blocks(node).await?;
    let submissions = async || node.metric(BLOCK_SUBMISSIONS).await;
    let submitted = submissions().await?;
    let mut miner = node.connect_miner(MINERS[0], "finder", "x").await?;
    miner.mine(NETWORK_DIFFICULTY).await?;
    ensure!(miner.accepted == 1, "the solving share was refused: {:?}", miner.rejected);
    // The share is acknowledged only after the block is committed, so there is no need to wait.
    ensure!(number_of_blocks(node).await? == before + 1, "the block is not in the ledger");
    let blocks = node.api("/api/v1/blocks?limit=1").await?;
    let hash = blocks["items"][0]["hash"].as_str().context("hash")?;
    // Submission and recording are concurrent, so the ledger can have the block before the daemon
    // does.
    wait::until_true("the block is submitted", || async {
        let is_in_chain = network.has_block(hash).await.unwrap_or(false);
        Ok(is_in_chain || submissions().await? > submitted)
    })
    .await?;
    Ok(hash.to_owned())
}

async fn number_of_blocks(node: &NodeProcess) -> Result<u64> {
    node.api("/api/v1/pool").await?["totals"]["blocks"].as_u64().context("totals.blocks")
}

/// Produces blocks one at a time until `probe` returns a value for the API's response to `path`.
/// The timeout error includes the tail of the node's log.
pub async fn mine_until<'a, T>(
    pool: impl Into<PoolView<'a>>,
    description: &str,
    path: &str,
    probe: impl Fn(&Value) -> Option<T>,
) -> Result<T> {
    let (probe, PoolView { network, node }) = (&probe, pool.into());
    wait::until(description, DEADLINE, || async move {
        network.produce_blocks(1).await?;
        Ok(probe(&node.api(path).await?))
    })
    .await
    .with_context(|| tail(&node.log(), 40))
}

/// Produces blocks until all found blocks are settled and all payable balances are paid.
pub async fn mine_until_paid<'a>(pool: impl Into<PoolView<'a>>) -> Result<()> {
    let pool = pool.into();
    mine_until(pool, "everything settled and paid", "/api/v1/pool", |response| {
        (is_all_paid(response)? || lacks_only_fees(pool.node, response)?).then_some(())
    })
    .await
}

/// Returns whether a `/api/v1/pool` response shows all blocks settled and all payable balances
/// paid, or `None` if fields are missing.
pub fn is_all_paid(response: &Value) -> Option<bool> {
    let is_mature = response["totals"]["blocks_maturing"] == json!(0);
    let threshold = atomic(&response["settings"]["payout_threshold_atomic"])?;
    // The refunds of many payees' fee budgets can add up to more than one threshold.
    let queue = &response["payouts"]["queue"];
    let is_queue_empty = queue["miners"] == json!(0) && queue["index"] == response["index"];
    let is_due = atomic(&response["accounts"]["balances_atomic"])? >= threshold && !is_queue_empty;
    let is_paid = response["payouts"]["open"].is_null()
        && !is_due
        && atomic(&response["accounts"]["in_flight_atomic"])? == 0;
    Some(is_mature && is_paid)
}

/// Like [`is_all_paid`], for a pool whose last queued balances are below the threshold after the
/// network fee. That fee is at most a tenth of a balance, and only the leader knows it exactly.
pub fn lacks_only_fees(node: &NodeProcess, response: &Value) -> Option<bool> {
    let threshold = atomic(&response["settings"]["payout_threshold_atomic"])?;
    let queue = &response["payouts"]["queue"];
    let options = Vec::from_iter(node.coin.iter().flat_map(|coin| ["--coin", coin]));
    let thresholds = threshold * u128::from(queue["miners"].as_u64()?);
    Some(
        response["totals"]["blocks_maturing"] == 0
            && response["payouts"]["open"].is_null()
            && queue["index"] == response["index"]
            && atomic(&queue["amount_atomic"])? * 9 / 10 < thresholds
            && node
                .run_cli(&["payout", "status"], &options)
                .ok()?
                .contains("threshold after the network fee"),
    )
}

/// Checks the ledger's payouts against the simulated chain (guarantee P3): each payout executed
/// once, and each payee received exactly the recorded transfers. Returns the number of confirmed
/// payouts.
pub async fn audit_payouts<'a>(pool: impl Into<PoolView<'a>>) -> Result<u64> {
    let PoolView { network, node } = pool.into();
    let (on_chain, hashes) = executed(network).await?;
    let (mut in_ledger, mut confirmed) = (BTreeMap::<String, u128>::new(), 0);
    for payout in all_items(node, "/api/v1/payouts").await? {
        if payout["status"] != json!("confirmed") {
            continue;
        }
        confirmed += 1;
        let hash = payout["tx_hash"].as_str().context("tx_hash")?;
        ensure!(hashes.iter().any(|known| known == hash), "{hash} was never executed");
        let detail = node.api(&format!("/api/v1/payouts/{}", payout["id"])).await?;
        for transfer in detail["transfers"].as_array().context("transfers")? {
            let payee = transfer["address"].as_str().context("address")?.to_owned();
            *in_ledger.entry(payee).or_default() +=
                atomic(&transfer["transfer_atomic"]).context("transfer")?;
        }
    }
    ensure!(
        hashes.len() == confirmed,
        "{} transactions were executed, {confirmed} payouts are confirmed",
        hashes.len()
    );
    ensure!(on_chain == in_ledger, "on the chain {on_chain:?}, in the ledger {in_ledger:?}");
    Ok(confirmed as u64)
}

/// Returns the on-chain total paid from the pool's wallet to each address, and the transaction
/// hashes.
pub async fn executed(network: &SimulatedNetwork) -> Result<(BTreeMap<String, u128>, Vec<String>)> {
    let state = network.state().await?;
    let (mut paid, mut hashes) = (BTreeMap::<String, u128>::new(), Vec::new());
    for executed in state["executed"].as_array().context("executed")? {
        if executed["source"] != json!(network.addresses.pool_address) {
            continue;
        }
        hashes.push(executed["hash"].as_str().context("hash")?.to_owned());
        for payment in executed["payments"].as_array().context("payments")? {
            let payee = payment[0].as_str().context("payee")?.to_owned();
            *paid.entry(payee).or_default() += u128::from(payment[1].as_u64().context("amount")?);
        }
    }
    Ok((paid, hashes))
}

/// Returns the items of every page of a list that is paged backwards, such as `/api/v1/payouts`.
pub async fn all_items(node: &NodeProcess, list: &str) -> Result<Vec<Value>> {
    let (mut all, mut before) = (Vec::new(), String::new());
    loop {
        let path = format!("{list}?limit=100{before}");
        let page = node.api(&path).await?;
        all.extend(page["items"].as_array().context("items")?.iter().cloned());
        match page["next_before"].as_u64() {
            Some(next) => before = format!("&before={next}"),
            None => return Ok(all),
        }
    }
}

/// Returns the number of credited shares for each worker of `miner`. The map is empty if the miner
/// is unknown.
pub async fn credited_by_worker(node: &NodeProcess, miner: &str) -> Result<BTreeMap<String, u64>> {
    let (mut credited, mut after) = (BTreeMap::new(), String::new());
    loop {
        let path = format!("/api/v1/miners/{miner}/workers?limit=100{after}");
        let Some(page) = node.api_if_found(&path).await? else {
            return Ok(credited);
        };
        for worker in page["items"].as_array().context("items")? {
            let name = worker["name"].as_str().context("name")?.to_owned();
            credited.insert(name, worker["shares"].as_u64().context("shares")?);
        }
        match page["next_after"].as_str() {
            Some(next) => after = format!("&after={next}"),
            None => return Ok(credited),
        }
    }
}

/// Parses a decimal string of atomic units.
pub fn atomic(value: &Value) -> Option<u128> {
    value.as_str()?.parse().ok()
}
