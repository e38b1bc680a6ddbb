//! Runs `monerod` on a private regtest chain.

use std::path::Path;

use monero::consensus::{deserialize, serialize};
use serde::{Deserialize, de::IgnoredAny};
use serde_json::json;

use super::RegtestError::{self, Impossible};
use super::process::{Process, free_port, has_option};
use super::wait_for;
use crate::daemon::TransactionStatus;
use crate::template::{ExtraNonce, Nonce, RawTemplate};
use crate::{Address, Daemon, Hash, Login};

/// Each block emits the remaining supply (out of 2^64 atomic units) divided by 2^19, until that
/// falls below the tail emission.
const EMISSION_SHIFT: u32 = 19;
const TAIL_EMISSION_ATOMIC: u64 = 600_000_000_000;

/// A running `monerod` without peers. Its chain survives restarts.
pub struct RegtestDaemon {
    process: Process,
    client: Daemon,
    difficulty: u64,
}

impl RegtestDaemon {
    /// Starts a daemon on a free port, with its data and logs in `directory`.
    ///
    /// The difficulty is 1, so every nonce solves a block. To distinguish shares from blocks, first
    /// generate the blocks that fund the wallet, then call [`Self::restart_with_difficulty`].
    pub async fn start(directory: &Path) -> Result<Self, RegtestError> {
        let process = Process::start("monerod", directory, arguments(1)?).await?;
        Ok(Self { client: Daemon::new(process.transport()), process, difficulty: 1 })
    }

    /// Returns whether [`Self::start_bootstrapping`] works. Monero 0.19 has no bootstrap nodes.
    pub async fn can_bootstrap() -> bool {
        has_option("monerod", "--bootstrap-daemon-address").await
    }

    /// Starts a daemon that passes calls on to `other`, which must be more than ten blocks ahead. A
    /// restart ends that.
    pub async fn start_bootstrapping(directory: &Path, other: &Self) -> Result<Self, RegtestError> {
        let Login { username, password } = other.login();
        let mut arguments = arguments(1)?;
        arguments.push(format!("--bootstrap-daemon-address=127.0.0.1:{}", other.port()));
        arguments.push(format!("--bootstrap-daemon-login={username}:{password}"));
        let process = Process::start("monerod", directory, arguments).await?;
        Ok(Self { client: Daemon::new(process.transport()), process, difficulty: 1 })
    }

    /// Returns the RPC URL, without credentials.
    pub fn url(&self) -> String {
        self.process.url()
    }

    pub fn login(&self) -> &Login {
        &self.process.login
    }

    /// Returns the RPC client. Clones keep working after a restart, though their first call may
    /// fail.
    pub fn client(&self) -> &Daemon {
        &self.client
    }

    /// Kills the daemon with `SIGKILL`.
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Kills the daemon if it is running and restarts it on the same port.
    pub async fn restart(&mut self) -> Result<(), RegtestError> {
        self.restart_with_difficulty(self.difficulty).await
    }

    /// Restarts the daemon with a fixed difficulty for all subsequent blocks.
    pub async fn restart_with_difficulty(&mut self, difficulty: u64) -> Result<(), RegtestError> {
        self.difficulty = difficulty.max(1);
        self.process.arguments = arguments(self.difficulty)?;
        self.process.restart().await?;
        self.client = Daemon::new(self.process.transport());
        Ok(())
    }

    /// Mines blocks that include the relayed mempool transactions and returns their IDs. Above
    /// difficulty 1 the daemon has to search for each nonce, at about 15 hashes per second.
    pub async fn generate(&self, count: u64, to: &Address) -> Result<Vec<Hash>, RegtestError> {
        #[derive(Deserialize)]
        struct Generated {
            blocks: Vec<Hash>,
        }
        let mut ids = Vec::new();
        for _ in 0..count {
            if self.difficulty == 1 {
                // `generateblocks` would hash each block twice.
                let template = self.client.block_template(to).await?;
                let block = template.block(&ExtraNonce::default(), Nonce::default());
                self.submit(&block.blob).await?;
                ids.push(block.id);
            } else {
                let params = json!({"amount_of_blocks": 1, "wallet_address": to.as_str()});
                let Generated { blocks } = self.client.call("generateblocks", params).await?;
                ids.extend(blocks);
            }
        }
        Ok(ids)
    }

    /// Replaces the newest `depth` blocks with `depth + 1` empty ones and returns their IDs.
    ///
    /// Transactions of the replaced blocks return to the mempool. A depth of 0 appends one empty
    /// block. Requires difficulty 1 for both the old and the new blocks.
    pub async fn reorganize(&self, depth: u64, to: &Address) -> Result<Vec<Hash>, RegtestError> {
        if self.difficulty != 1 {
            return Err(Impossible("cannot reorganize: the difficulty is not 1"));
        }
        let too_deep = || Impossible("cannot reorganize: the chain is too short");
        let height = self.client.tip().await?.height.checked_sub(depth).ok_or_else(too_deep)?;
        let mut parent = self.client.header_by_height(height).await?.ok_or_else(too_deep)?.hash;
        let emitted = self.client.coinbase_sum(0, height + 1).await?.emission_atomic;
        let mut remaining_supply = u64::MAX - u64::try_from(emitted).unwrap_or(u64::MAX);
        let mut ids = Vec::new();
        for _ in 0..=depth {
            let reward = (remaining_supply >> EMISSION_SHIFT).max(TAIL_EMISSION_ATOMIC);
            remaining_supply = remaining_supply.saturating_sub(reward);
            parent = self.add_empty_block(parent, reward, to).await?;
            ids.push(parent);
        }
        let last = self.client.block_status(parent, height + depth + 1).await?;
        match last {
            crate::daemon::BlockStatus::InMainChain(_) => Ok(ids),
            _ => Err(Impossible("cannot reorganize: the old chain has more work")),
        }
    }

    /// Waits until a submitted transaction is eligible for the next block or is already mined.
    pub async fn wait_until_relayed(&self, id: Hash) -> Result<(), RegtestError> {
        use TransactionStatus::{InBlock, InPool};
        let is_ready = || async {
            let statuses = self.client.transactions(&[id]).await?;
            Ok(matches!(statuses[..], [InPool { is_relayed: true } | InBlock { .. }]).then_some(()))
        };
        wait_for(&format!("transaction {id} to be relayed"), is_ready).await
    }

    /// Waits until the chain has a block at `height`.
    pub async fn wait_for_height(&self, height: u64) -> Result<(), RegtestError> {
        let header = || self.client.header_by_height(height);
        wait_for(&format!("block {height}"), header).await.map(drop)
    }

    pub(super) fn port(&self) -> u16 {
        self.process.port
    }

    /// Submits an empty block on top of `parent`.
    ///
    /// The daemon fills templates from its mempool even for an older parent, where those
    /// transactions may be invalid. They are removed here, along with their fees.
    async fn add_empty_block(
        &self,
        parent: Hash,
        reward: u64,
        to: &Address,
    ) -> Result<Hash, RegtestError> {
        let params =
            json!({"wallet_address": to.as_str(), "reserve_size": 0, "prev_block": parent});
        let raw: RawTemplate = self.client.call("get_block_template", params).await?;
        let unknown = || Impossible("cannot reorganize: the template has an unknown layout");
        let blob = hex::decode(raw.blocktemplate_blob).map_err(|_| unknown())?;
        let mut block: monero::Block = deserialize(&blob).map_err(|_| unknown())?;
        block.tx_hashes.clear();
        let output = block.miner_tx.prefix.outputs.first_mut().ok_or_else(unknown)?;
        output.amount = monero::VarInt(reward);
        self.submit(&serialize(&block)).await?;
        Ok(Hash(block.id().0))
    }

    async fn submit(&self, blob: &[u8]) -> Result<(), RegtestError> {
        let params = json!([hex::encode(blob)]);
        self.client.call::<IgnoredAny>("submit_block", params).await?;
        Ok(())
    }
}

fn arguments(difficulty: u64) -> std::io::Result<Vec<String>> {
    let fixed = [
        "--regtest",
        "--offline",
        "--keep-fakechain",
        "--keep-alt-blocks",
        "--data-dir=.",
        "--db-sync-mode=fastest:async:1",
        "--no-igd",
        "--no-zmq",
        "--disable-dns-checkpoints",
        "--check-updates=disabled",
        "--p2p-bind-ip=127.0.0.1",
    ];
    let mut arguments = fixed.map(String::from).to_vec();
    arguments.push(format!("--p2p-bind-port={}", free_port()?));
    arguments.push(format!("--fixed-difficulty={difficulty}"));
    Ok(arguments)
}
