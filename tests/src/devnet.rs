//! The simulated network as a process: what pools mine on, and the judge of their payouts.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use raftpool::process::{DevnetAddresses, Process};
use raftpool::system::now_ms;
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
    /// Where it listens, and the pool's address on it.
    pub addresses: DevnetAddresses,
}

impl SimulatedNetwork {
    /// Starts one with its files in `directory`.
    ///
    /// # Errors
    /// When it does not come up; the error holds the end of its log.
    pub async fn start(directory: &Path, options: &PoolOptions) -> Result<Self> {
        let at = |name: &str| directory.join(name);
        let password_file = at("wallet-password");
        std::fs::write(&password_file, "secret\n").context("write the password")?;
        if options.has_tls {
            crate::tls::write_certificate(directory)?;
        }
        if options.has_accounts {
            crate::account::make_key(directory)?;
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

    /// File with the password of its wallet.
    pub fn password_file(&self) -> &Path {
        &self.password_file
    }

    /// The file with the true time, which nodes may share.
    pub fn clock_file(&self) -> PathBuf {
        self.password_file.with_file_name("clock")
    }

    /// Lets time pass until `time_ms`, and the chain grow until a block of that time is stable.
    ///
    /// # Errors
    /// When the file cannot be written, or the network refuses.
    pub async fn pass_to(&self, time_ms: u64) -> Result<()> {
        let offset_ms = time_ms.cast_signed() - now_ms().cast_signed();
        write_clock_file(&self.clock_file(), offset_ms)?;
        let blocks = json!({"count": self.stable_depth + 2});
        self.control("produce_blocks", blocks).await.map(drop)
    }

    /// Tells the network to do something.
    ///
    /// # Errors
    /// When it refuses.
    pub async fn control(&self, action: &str, body: Value) -> Result<Value> {
        let url = format!("{}/control/{action}", self.addresses.control);
        let answer = self.http.post(url).json(&body).send().await?;
        let status = answer.status();
        let text = answer.text().await?;
        if !status.is_success() {
            bail!("control {action} {body}: {status} {text}");
        }
        Ok(if text.is_empty() { json!(null) } else { serde_json::from_str(&text)? })
    }

    /// Produces a block, and waits until each of these nodes that runs has a job on top of it. A chain
    /// that grows only this way cannot leave a stalled node behind and make its shares stale.
    ///
    /// # Errors
    /// When the network does not respond, or a node does not follow.
    pub async fn produce_block_for(&self, nodes: &[&NodeProcess]) -> Result<()> {
        self.control("produce_blocks", json!({"count": 1})).await?;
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

    /// Everything the network knows: the oracle of the payout tests.
    ///
    /// # Errors
    /// When it does not answer.
    pub async fn state(&self) -> Result<Value> {
        let url = format!("{}/control/state", self.addresses.control);
        let answer = self.http.get(url).send().await?;
        Ok(answer.error_for_status()?.json().await?)
    }

    /// Whether the first daemon has a block.
    ///
    /// # Errors
    /// When it does not answer.
    pub async fn has_block(&self, hash: &str) -> Result<bool> {
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": "get_block_by_hash",
            "params": {"hash": hash}});
        let url = format!("{}/json_rpc", self.addresses.daemon);
        let answer = self.http.post(url).json(&call).send().await?;
        let answer: Value = answer.error_for_status()?.json().await?;
        Ok(answer["result"]["hash"] == json!(hash))
    }

    /// What it printed.
    pub fn log(&self) -> String {
        self.process.log_text()
    }
}
