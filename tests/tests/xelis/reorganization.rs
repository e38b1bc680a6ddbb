//! A single node whose daemon is twice parted from another one, while the official miner mines.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_tests::scenario::{all_items, atomic};
use raftpool_tests::wait;
use raftpool_xelis_chain::Wallet as _;
use serde_json::{Value, json};

use super::chain::Chain;
use super::pool::Pool;
use super::programs::{Miner, Peer, ProofOfWork, Wallet};
use super::{STEP_DEADLINE, step};

/// A branch that is this far behind is still merged, and its block becomes a side block.
const SHORT_LEAD: u64 = 1;
/// No block can merge a branch that is more than eight heights behind.
const LONG_LEAD: u64 = 12;

pub(super) async fn run_steps(root: &Path) -> Result<()> {
    let title = "5. Two daemons connect, and a pool uses the first";
    let mut fixture = step(root, title, Fixture::start(root)).await?;
    let title = "6. The official miner finds a block on a branch that the chain then merges";
    step(root, title, fixture.mine_apart(root, SHORT_LEAD)).await?;
    let title = "7. It finds another on a branch that the chain abandons";
    step(root, title, fixture.mine_apart(root, LONG_LEAD)).await?;
    let title = "8. The miner's wallet signs for its address, in both forms";
    step(root, title, fixture.sign()).await?;
    let title = "9. The side block earns what the chain paid, and the orphaned one nothing";
    step(root, title, fixture.check_earnings()).await
}

struct Fixture {
    pool: Pool,
    wallet: Wallet,
    miner_wallet: Wallet,
    /// The chain as the pool's daemon sees it.
    near: Chain,
    far: Chain,
}

impl Fixture {
    async fn start(root: &Path) -> Result<Self> {
        let mut near = Chain::start(&root.join("daemon")).await?;
        near.pass_early_forks().await?;
        near.daemon.share_chain(&root.join("far-daemon")).await?;
        let far = Chain::start(&root.join("far-daemon")).await?;
        let wallet = Wallet::create(root, "pool", &near.daemon).await?;
        let miner_wallet = Wallet::create(root, "miner", &near.daemon).await?;
        let pool = Pool::configure(root, &near.daemon, &wallet)?;
        let node = pool.first();
        node.start(&[]).await?;
        node.wait_for_stratum().await?;
        node.retry_cli(&["payout", "pause"], &["--reason", "the wallet keeps the rewards"]).await?;
        let mut fixture = Self { pool, wallet, miner_wallet, near, far };
        fixture.rejoin().await?;
        Ok(fixture)
    }

    /// Parts the daemons until the pool has a new block, and the other branch leads by `lead`.
    async fn mine_apart(&mut self, root: &Path, lead: u64) -> Result<()> {
        self.far.daemon.restart(ProofOfWork::Skipped, Peer::None).await?;
        let fork_height = self.near.height().await?;
        let api = self.pool.first().addresses().context("the node's addresses")?.api;
        let miner = Miner::start(root, api, &self.miner_wallet.address)?;
        wait::until("the pool's daemon has the miner's block", STEP_DEADLINE, || async {
            Ok((self.near.height().await? > fork_height).then_some(()))
        })
        .await
        .with_context(|| miner.describe())?;
        drop(miner);
        while self.far.height().await? < self.near.height().await? + lead {
            self.far.grow().await?;
        }
        self.rejoin().await
    }

    /// Connects the daemons, and adds a block on the pool's side that both accept.
    async fn rejoin(&mut self) -> Result<()> {
        let peer = Peer::Outgoing(self.near.daemon.p2p);
        self.far.daemon.restart(ProofOfWork::Skipped, peer).await?;
        let agree = || async {
            let top = self.far.daemon.rpc.call("get_info", Value::Null).await?;
            let own = self.near.daemon.rpc.call("get_info", Value::Null).await?;
            own.check("top_block_hash", top.get::<String>("top_block_hash")?)
        };
        wait::until_ok("the pool's daemon follows the heavier branch", agree).await?;
        self.near.grow().await?;
        wait::until_ok("the other daemon accepts the next block", agree).await
    }

    async fn sign(&self) -> Result<()> {
        let api = self.pool.first().addresses().context("the node's addresses")?.api;
        let url = format!("http://{api}/api/v1/miners/{}", self.miner_wallet.address);
        let client = reqwest::Client::new();
        for (wallet, is_object, is_owner) in [
            (&self.miner_wallet, false, true),
            (&self.miner_wallet, true, true),
            (&self.wallet, false, false),
        ] {
            let challenge = client.post(format!("{url}/challenge")).send().await?;
            let text = challenge.error_for_status()?.json::<Value>().await?["text"].take();
            let params = if is_object { json!({"data": text}) } else { text.clone() };
            let signature: String = wallet.rpc.call("sign_data", params).await?.get("")?;
            let proof = json!({"text": text, "signature": signature});
            let response = client.post(format!("{url}/session")).json(&proof).send().await?;
            let (status, body) = (response.status(), response.text().await?);
            let is_expected = if is_owner { status.is_success() } else { status == 401 };
            ensure!(is_expected, "{proof} by {} gets {status}: {body}", wallet.address);
        }
        Ok(())
    }

    async fn check_earnings(&self) -> Result<()> {
        let node = self.pool.first();
        let decided = async || {
            let blocks = all_items(node, "/api/v1/blocks").await?;
            ensure!(blocks.iter().all(|block| block["status"] != "maturing"), "{blocks:?}");
            Ok(blocks)
        };
        let blocks = self.near.grow_until("every block is decided", decided).await;
        let (mut types, mut paid_atomic, mut fees_atomic) = (Vec::new(), 0, 0);
        for block in blocks.with_context(|| self.pool.diagnosis())? {
            let (kind, reward_atomic) = self.reward(&block["hash"]).await?;
            let status = if reward_atomic == 0 { "orphaned" } else { "settled" };
            ensure!(
                block["status"] == status
                    && atomic(&block["amount_atomic"]).unwrap_or(0) == u128::from(reward_atomic),
                "the chain pays {reward_atomic} for this {kind} block: {block}"
            );
            println!("{kind} block at height {}: {reward_atomic}", block["height"]);
            types.push(kind);
            paid_atomic += reward_atomic;
            fees_atomic += atomic(&block["fee_atomic"]).unwrap_or(0);
        }
        for expected in ["Side", "Orphaned"] {
            ensure!(types.iter().any(|kind| kind == expected), "no {expected} block in {types:?}");
        }
        let miner = node.api(&format!("/api/v1/miners/{}", self.miner_wallet.address)).await?;
        ensure!(
            atomic(&miner["balance_atomic"]) == Some(u128::from(paid_atomic) - fees_atomic),
            "the chain paid {paid_atomic}, and the fees are {fees_atomic}: {miner}"
        );
        self.wallet.client.reconnect().await?;
        super::check_audit(&self.pool, &self.wallet, &self.near, paid_atomic).await?;
        node.verify_ledger()
    }

    /// Returns a block's type and what it pays, according to the daemon that the pool does not use.
    async fn reward(&self, hash: &Value) -> Result<(String, u64)> {
        let params = json!({"hash": hash});
        // That daemon need not have received an abandoned branch.
        let Ok(block) = self.far.daemon.rpc.call("get_block_by_hash", params).await else {
            self.far.height().await?;
            return Ok(("Orphaned".to_owned(), 0));
        };
        let reward_atomic = block.get::<Option<u64>>("miner_reward")?.unwrap_or(0);
        Ok((block.get("block_type")?, reward_atomic))
    }
}
