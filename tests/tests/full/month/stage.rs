//! The cluster and its chain, and the passing of time.
//!
//! What this module reads from the nodes only decides when time may pass, what the operator does
//! as routine, and whether an alarm is true.

use std::cell::Cell;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::processes::{DEADLINE, PoolOptions};
use raftpool_tests::wait;
use raftpool_xelis_chain::{BLOCK_TIME_MS, STABLE_HEIGHTS};
use reqwest::Client;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::NETWORK_DIFFICULTY;
use crate::fixtures::mail::MailServer;

/// The interval of the payout service, and of the nodes' samples for their reports.
const STEP_MS: u64 = 5_000;
const BACKUP_POLL_MS: u64 = 1_000;
/// After a whole minute, the block templates would count as stale.
const ALARM_STEP_MS: u64 = 45_000;
const SALES_ROUND_MS: u64 = 10_000;
const DAEMON_CHECK_MS: u64 = 2_000;
/// The real time for which a finding may be due to what no skip hastens, such as an election.
const RECOVERY: Duration = Duration::from_secs(20);

pub struct Stage {
    pub pool: Arc<ClusterPool>,
    pub http: Client,
    /// A client for each node's admin socket.
    admins: Vec<Client>,
    leader_id: u64,
    /// When the duties of this hour began.
    began_ms: u64,
    /// How far the leader's duties have since been advanced without the clocks.
    hurried_ms: Cell<u64>,
    /// An hour after that or after the latest reservation, so that no payout is missed by seconds.
    next_hour_ms: u64,
}

impl Stage {
    pub async fn start(time_ms: u64, mail: &MailServer) -> Result<Self> {
        let pool = ClusterPool::start(ClusterOptions {
            pool: PoolOptions {
                network_difficulty: NETWORK_DIFFICULTY,
                backends: 3,
                has_accounts: true,
                sections: mail.sections(),
                ..PoolOptions::default()
            },
            // With the defaults, a busy machine causes elections, which the pool rightly reports.
            heartbeat_ms: 500,
            election_timeout_ms: 2_500,
            has_clock_file: true,
            time_lapse_from_ms: Some(time_ms),
            uses_defaults: true,
            ..ClusterOptions::plain()
        })
        .await?;
        pool.network.control("require_proof", json!({"on": false})).await?;
        let mut admins = Vec::new();
        for member in pool.members() {
            let socket = member.data_directory().join("admin.sock");
            admins.push(Client::builder().unix_socket(socket).timeout(DEADLINE).build()?);
        }
        Ok(Self {
            leader_id: pool.leader().await?,
            pool,
            http: Client::builder().no_proxy().timeout(DEADLINE).build()?,
            admins,
            began_ms: time_ms,
            hurried_ms: Cell::default(),
            next_hour_ms: time_ms + HOUR_MS,
        })
    }

    /// Advances the clocks to the next hour, and returns by how much.
    pub async fn begin_hour(&mut self) -> Result<u64> {
        // The verdict must know the day to which an hour's shares belong.
        let midnight_ms = self.next_hour_ms.next_multiple_of(DAY_MS);
        if midnight_ms - self.next_hour_ms < MINUTE_MS {
            self.next_hour_ms = midnight_ms;
        }
        let skipped_ms = self.next_hour_ms.saturating_sub(self.pool.now_ms()?);
        self.pool.advance_clocks(skipped_ms).await?;
        Ok(skipped_ms)
    }

    /// Runs the hour's duties, and lets the chain make its blocks and its payout final.
    pub async fn finish_hour(&mut self, skipped_ms: u64) -> Result<()> {
        self.began_ms = self.pool.now_ms()?;
        self.hurried_ms.set(0);
        self.pool.run_duties(skipped_ms).await?;
        self.next_hour_ms = self.pool.now_ms()? + HOUR_MS;
        self.finish_payouts().await
    }

    /// Returns the times of the current hour.
    pub fn hour_ms(&self) -> Range<u64> {
        self.began_ms..self.next_hour_ms
    }

    /// Lets the chain make the open payout final, and the next if that was already due.
    pub async fn finish_payouts(&mut self) -> Result<()> {
        self.send_payout().await?;
        self.grow_chain().await?;
        self.outlast_findings().await?;
        if self.send_payout().await? {
            self.grow_chain().await?;
        }
        Ok(())
    }

    /// Lets the gateways reserve and send what is due.
    pub async fn send_sales(&self) -> Result<()> {
        self.pool.pass(SALES_ROUND_MS).await
    }

    /// Returns whether the notifier has polled only once in this hour. After minutes, it takes the
    /// jump to the next hour for a suspension of its host, and excuses the workers.
    pub fn was_hour_brief(&self) -> Result<bool> {
        Ok(self.pool.now_ms()? + self.hurried_ms.get() < self.began_ms + MINUTE_MS * 3 / 4)
    }

    pub async fn grow_chain(&self) -> Result<()> {
        self.pool.network.produce_blocks(STABLE_HEIGHTS + 1).await?;
        self.pool.pass(DAEMON_CHECK_MS).await?;
        self.hurry_leader(STEP_MS - DAEMON_CHECK_MS).await
    }

    /// Spares the followers' duties, which no payout waits for.
    async fn hurry_leader(&self, duration_ms: u64) -> Result<()> {
        self.hurried_ms.set(self.hurried_ms.get() + duration_ms);
        self.pool.member(self.leader_id)?.run_duties(duration_ms).await
    }

    /// Lets a leader that was elected in this hour record what the chain has made final.
    pub async fn await_settlement(&self) -> Result<()> {
        self.pool.leader().await?;
        self.pool.pass(STEP_MS).await
    }

    /// Waits until the open payout is in the mempool or in a block. Returns `false` if none can be sent.
    async fn send_payout(&mut self) -> Result<bool> {
        let Some(payout) = self.open_payout().await? else {
            return Ok(false);
        };
        self.next_hour_ms = self.next_hour_ms.max(number(&payout["reserved_at_ms"])? + HOUR_MS);
        if payout["awaits_approval"] == true {
            return Ok(false);
        }
        self.hurry_leader(BACKUP_POLL_MS).await?;
        let (stage, nonce) = (&*self, number(&payout["nonce"])?);
        wait::until_true("the payout is sent", || async move {
            stage.hurry_leader(STEP_MS).await?;
            let is_sent = stage.daemon("get_info", Value::Null).await?["mempool_size"] != 0;
            // One of this hour's blocks may have taken it already.
            let account = json!({"address": stage.pool.network.addresses.pool_address});
            let is_executed = number(&stage.daemon("get_nonce", account).await?["nonce"])? > nonce;
            Ok(is_sent || is_executed || stage.open_payout().await?.is_none())
        })
        .await?;
        Ok(true)
    }

    /// Waits until the leader has cancelled a payout, and has planned the next.
    pub async fn await_cancellation(&self, id: u64) -> Result<()> {
        wait::until_true("the payout is cancelled", || async {
            self.hurry_leader(STEP_MS).await?;
            Ok(self.payout_awaiting_approval().await? != Some(id))
        })
        .await?;
        self.hurry_leader(STEP_MS).await
    }

    pub async fn payout_awaiting_approval(&self) -> Result<Option<u64>> {
        let payout = self.open_payout().await?.filter(|payout| payout["awaits_approval"] == true);
        payout.map(|payout| number(&payout["id"])).transpose()
    }

    async fn open_payout(&self) -> Result<Option<Value>> {
        let newest = self.site("payouts?limit=1").await?["items"].get(0).cloned();
        Ok(newest.filter(|payout| payout["status"] == "reserved" || payout["status"] == "signed"))
    }

    /// Lives through the minutes of this hour for as long as the pool reports a problem.
    pub async fn outlast_findings(&mut self) -> Result<()> {
        if self.findings().await?.is_empty() {
            return Ok(());
        }
        // A report may still have a sample from the middle of a duty.
        self.pool.pass(STEP_MS).await?;
        for _ in 0..RECOVERY.as_secs() {
            if self.findings().await?.is_empty() {
                return Ok(());
            }
            sleep(Duration::from_secs(1)).await;
        }
        println!("the pool reports {:?}", self.findings().await?);
        while self.pool.now_ms()? < self.next_hour_ms && !self.findings().await?.is_empty() {
            self.pass_minutes(1).await?;
        }
        Ok(())
    }

    /// Leaves out approvals and an empty provider, which last long and are checked in the inbox.
    async fn findings(&mut self) -> Result<Vec<Value>> {
        let mut status = self.admin("cluster").await?;
        self.leader_id = status["leader_id"].as_u64().unwrap_or(self.leader_id);
        let mut findings: Vec<Value> = serde_json::from_value(status["findings"].take())?;
        for runbook in ["ApprovalWanted", "GatewayUnavailable"] {
            findings.retain(|finding| !finding["runbook"].to_string().contains(runbook));
        }
        Ok(findings)
    }

    /// Lets the delay of an alarm pass more quickly, while all nodes are running.
    pub async fn pass_alarm_step(&self) -> Result<()> {
        self.pool.pass(ALARM_STEP_MS).await?;
        self.pool.network.produce_blocks(ALARM_STEP_MS / BLOCK_TIME_MS).await
    }

    pub async fn pass_minutes(&self, minutes: u64) -> Result<()> {
        for _ in 0..minutes * 2 {
            self.pool.network.produce_blocks(MINUTE_MS / 2 / BLOCK_TIME_MS).await?;
            self.pool.pass(MINUTE_MS / 2).await?;
            // Paces the minutes, so that an election or the delivery of a mail takes few of them.
            sleep(Duration::from_millis(500)).await;
        }
        Ok(())
    }

    /// Starts or stops the `"daemon"` or the `"wallet"` of a node.
    pub async fn switch(&self, program: &str, node_id: u64, is_on: bool) -> Result<()> {
        let body = json!({program: node_id - 1, "on": is_on});
        self.pool.network.control(program, body).await.map(drop)
    }

    /// Waits for the connections, which are restored in real time.
    pub async fn await_recovery(&self) -> Result<()> {
        for member in self.pool.members() {
            member.process.wait_for_probe("/readyz", 200).await?;
            let (_, wallet) = self.pool.network.addresses.urls_for_node(member.id);
            wait::until_true("the wallet is online", || async {
                Ok(self.call(wallet, "is_online", Value::Null).await? == true)
            })
            .await?;
        }
        self.await_serving(true).await
    }

    /// Waits until every node serves miners, or none. Jobs expire in real time.
    pub async fn await_serving(&self, is_serving: bool) -> Result<()> {
        wait::until_ok("the nodes admit or release their miners", || async {
            let status = self.admin("cluster").await?;
            let nodes = status["nodes"].as_array().context("no nodes")?;
            ensure!(nodes.iter().all(|node| node["serving"] == is_serving), "{status}");
            Ok(())
        })
        .await
    }

    /// Waits until the site of every node shows this fee.
    pub async fn await_pplns_fee(&self, fee_bps: u64) -> Result<()> {
        for member in self.pool.members() {
            wait::until_true("the node has the new fee", || async {
                let pool = member.process.api("/api/v1/pool").await?;
                let mut schemes = pool["settings"]["schemes"].as_array().into_iter().flatten();
                Ok(schemes.any(|scheme| scheme["name"] == "pplns" && scheme["fee_bps"] == fee_bps))
            })
            .await?;
        }
        Ok(())
    }

    /// Runs a command that changes the ledger.
    pub async fn change(&self, command: &str, arguments: &[&str]) -> Result<()> {
        let arguments = [arguments, &["--reason", "routine"]].concat();
        let (is_done, text) = self.run(self.leader_id, command, &arguments).await?;
        ensure!(is_done, "{command} {arguments:?}: {text}");
        Ok(())
    }

    /// Runs a command on a node, and returns whether it succeeded, with its output.
    pub async fn run(&self, id: u64, command: &str, arguments: &[&str]) -> Result<(bool, String)> {
        let file = self.pool.member(id)?.process.config_file().display().to_string();
        let mut all: Vec<&str> = command.split(' ').collect();
        all.push(&file);
        all.extend(arguments);
        let output = self.pool.run(&all).await?;
        Ok((output.status.success(), String::from_utf8([output.stdout, output.stderr].concat())?))
    }

    /// Queries the leader's public API. Returns null for what it does not find.
    pub async fn site(&self, path: &str) -> Result<Value> {
        let leader = self.pool.member(self.leader_id)?;
        let path = format!("/api/v1/{path}");
        Ok(wait::until_ok(&path, || leader.process.api_if_found(&path)).await?.unwrap_or_default())
    }

    /// Queries an endpoint of the panel through the leader's admin socket.
    pub async fn admin(&self, path: &str) -> Result<Value> {
        let client = &self.admins[usize::try_from(self.leader_id)? - 1];
        wait::until_ok(path, || async {
            let response = client.get(format!("http://localhost/admin/v1/{path}")).send().await?;
            Ok(response.error_for_status()?.json().await?)
        })
        .await
    }

    pub async fn daemon(&self, method: &str, params: Value) -> Result<Value> {
        self.call(&self.pool.network.addresses.daemon, method, params).await
    }

    async fn call(&self, url: &str, method: &str, params: Value) -> Result<Value> {
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
        let request = self.http.post(format!("{url}/json_rpc")).basic_auth("pool", Some("secret"));
        let mut response: Value = request.json(&call).send().await?.json().await?;
        ensure!(response["error"].is_null(), "{method}: {response}");
        Ok(response["result"].take())
    }
}

/// Reads a number, which may be written as a string.
pub fn number(value: &Value) -> Result<u64> {
    let parsed = value.as_u64().or_else(|| value.as_str()?.parse().ok());
    parsed.with_context(|| format!("{value} is no number"))
}

/// Converts an amount that has all its decimals to the smallest unit.
pub fn digits(amount: &str) -> Result<u64> {
    amount.replace('.', "").parse().with_context(|| format!("invalid amount `{amount}`"))
}
