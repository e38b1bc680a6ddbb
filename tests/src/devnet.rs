//! Runs the simulated network as a process. Test pools mine on it, and it is the oracle for their
//! payouts.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use raftpool_server::process::{DevnetAddresses, Process};
use raftpool_server::system::now_ms;
use serde_json::{Value, json};

use crate::node::NodeProcess;
use crate::processes::{DEADLINE, PoolOptions, executable, strings};
use crate::switches::{CLOCK_FILE_VARIABLE, write_clock_file};
use crate::wait;

/// A running simulated network.
pub struct SimulatedNetwork {
    process: Process,
    http: reqwest::Client,
    password_file: PathBuf,
    stable_depth: u64,
    /// The network's listeners and the pool's address.
    pub addresses: DevnetAddresses,
}

impl SimulatedNetwork {
    /// Starts a network with its files in `directory`. A startup error includes the tail of its
    /// log.
    pub async fn start(directory: &Path, options: &PoolOptions) -> Result<Self> {
        let at = |name: &str| directory.join(name);
        let password_file = at("wallet-password");
        if !password_file.exists() {
            std::fs::write(&password_file, "secret\n").context("write the password")?;
        }
        if options.has_tls {
            crate::tls::write_certificate(directory)?;
        }
        if options.has_accounts {
            crate::account::create_key_file(directory)?;
        }
        let mut arguments = strings(&[
            "devnet",
            &format!("--host={}", options.network_host),
            "--daemon-port=0",
            "--wallet-port=0",
            "--control-port=0",
            &format!("--difficulty={}", options.network_difficulty),
            &format!("--algorithm={}", options.algorithm.to_string().replace("xel/", "")),
            &format!("--backends={}", options.backends),
            &format!("--dialect={}", options.dialect),
            &format!("--stable-depth={}", options.stable_depth),
            &format!("--topoheight-gap={}", options.topoheight_gap),
            &format!("--foreign-block-every-ms={}", options.foreign_block_every_ms),
            &format!("--wallet-password-file={}", password_file.display()),
            &format!("--addresses-file={}", at("network.json").display()),
        ]);
        arguments.extend(options.network_arguments.iter().cloned());
        let clock_file = at("clock").display().to_string();
        let (environment, log) = ([(CLOCK_FILE_VARIABLE, clock_file.as_str())], at("devnet.log"));
        let mut process = Process::start("devnet", &executable()?, &arguments, &environment, &log)?;
        let addresses = process.addresses(&at("network.json"), DEADLINE).await?;
        Ok(Self {
            process,
            http: reqwest::Client::builder().timeout(DEADLINE).build()?,
            password_file,
            stable_depth: options.stable_depth,
            addresses,
        })
    }

    /// Stops the network, which saves its chain if it has a state file.
    pub async fn stop(&mut self) -> Result<()> {
        let status = self.process.stop(DEADLINE).await;
        ensure!(status.is_some_and(|status| status.success()), "{status:?}");
        Ok(())
    }

    /// Returns the wallet's password file.
    pub fn password_file(&self) -> &Path {
        &self.password_file
    }

    /// Returns the file with the network's clock offset, which nodes may share.
    pub fn clock_file(&self) -> PathBuf {
        self.password_file.with_file_name("clock")
    }

    /// Advances the time to `time_ms`, and produces blocks until one with that time is stable.
    pub async fn advance_time(&self, time_ms: u64) -> Result<()> {
        let offset_ms = time_ms.cast_signed() - now_ms().cast_signed();
        write_clock_file(&self.clock_file(), offset_ms)?;
        self.produce_blocks(self.stable_depth + 2).await
    }

    /// Adds blocks that pay somebody else.
    pub async fn produce_blocks(&self, count: u64) -> Result<()> {
        self.control("produce_blocks", json!({"count": count})).await.map(drop)
    }

    /// Adds funds to the pool's wallet, as for a deposit.
    pub async fn fund_wallet(&self, amount_atomic: u64) -> Result<()> {
        self.control("fund_wallet", json!({"amount_atomic": amount_atomic})).await.map(drop)
    }

    /// Sends a request to the network's control endpoint.
    pub async fn control(&self, action: &str, body: Value) -> Result<Value> {
        let url = format!("{}/control/{action}", self.addresses.control);
        let response = self.http.post(url).json(&body).send().await?;
        let status = response.status();
        let text = response.text().await?;
        if !status.is_success() {
            bail!("control {action} {body}: {status} {text}");
        }
        Ok(if text.is_empty() { json!(null) } else { serde_json::from_str(&text)? })
    }

    /// Produces a block, and waits until each running node in `nodes` has a job on top of it. If
    /// the chain grows only this way, a stalled node cannot fall behind and make its shares stale.
    pub async fn produce_block_for(&self, nodes: &[&NodeProcess]) -> Result<()> {
        self.produce_blocks(1).await?;
        let height = self.state().await?["height"].as_u64();
        for node in nodes {
            wait::until("the node has the new job", DEADLINE, || async {
                if !node.is_running().await {
                    return Ok(Some(()));
                }
                let pool = node.api("/api/v1/pool").await?;
                Ok((pool["node"]["template"]["height"].as_u64() > height).then_some(()))
            })
            .await?;
        }
        Ok(())
    }

    /// Returns the full state of the network, which is the oracle of the payout tests.
    pub async fn state(&self) -> Result<Value> {
        let url = format!("{}/control/state", self.addresses.control);
        let response = self.http.get(url).send().await?;
        Ok(response.error_for_status()?.json().await?)
    }

    /// Returns whether the first daemon has the block.
    pub async fn has_block(&self, hash: &str) -> Result<bool> {
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": "get_block_by_hash",
            "params": {"hash": hash}});
        let url = format!("{}/json_rpc", self.addresses.daemon);
        let response = self.http.post(url).json(&call).send().await?;
        let response: Value = response.error_for_status()?.json().await?;
        Ok(response["result"]["hash"] == json!(hash))
    }

    /// Returns the process's output.
    pub fn log(&self) -> String {
        self.process.log_text()
    }
}
