//! Clients that read and write the register through random nodes.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::{Action, History};
use crate::cluster::{ClusterPool, HEALING_DEADLINE};
use crate::wait;

/// Longer than the time that a node waits for a leader.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);
/// Range of values that the ledger accepts and that let a payout include both test payees. Each is
/// written once, so that a read identifies the write it saw.
const FIRST_VALUE: u32 = 2;
const LAST_VALUE: u32 = 255;
/// Interval between attempts at the first write, each of which uses up a value.
const FIRST_WRITE_INTERVAL: Duration = Duration::from_secs(1);

/// Configuration of the register clients.
#[derive(Debug, Clone)]
pub struct RegisterOptions {
    /// Number of concurrent clients.
    pub clients: u32,
    /// Maximum operations per client, which bounds the time of the linearizability check.
    pub operations_max: u32,
    /// Mean pause between two operations of a client.
    pub pause_ms: u64,
}

impl Default for RegisterOptions {
    fn default() -> Self {
        Self { clients: 4, operations_max: 75, pause_ms: 250 }
    }
}

/// Running clients.
pub struct Clients {
    stop: watch::Sender<bool>,
    tasks: JoinSet<Result<()>>,
    history: History,
}

impl Clients {
    /// Performs the initial write and starts the clients.
    pub async fn start(
        pool: &Arc<ClusterPool>,
        options: &RegisterOptions,
        seed: u64,
    ) -> Result<Self> {
        let history = History::default();
        let mut first = Client {
            id: 0,
            pool: pool.clone(),
            http: HashMap::new(),
            settings: Value::Null,
            next_value: Arc::new(AtomicU32::new(FIRST_VALUE)),
            history: history.clone(),
            random: StdRng::seed_from_u64(seed),
        };
        first.write_first().await?;
        let (stop, stopped) = watch::channel(false);
        let mut tasks = JoinSet::new();
        for id in 1..=options.clients {
            let client = Client {
                id,
                pool: pool.clone(),
                http: HashMap::new(),
                settings: first.settings.clone(),
                next_value: first.next_value.clone(),
                history: history.clone(),
                random: StdRng::seed_from_u64(seed ^ u64::from(id) << 32),
            };
            tasks.spawn(client.run(options.clone(), stopped.clone()));
        }
        Ok(Self { stop, tasks, history })
    }

    /// Waits until the history has more than `count` reads and more than `count` writes.
    pub async fn wait_for_operations(&self, count: usize) -> Result<()> {
        wait::until("the register is in use", HEALING_DEADLINE, || async {
            let (reads, writes, _) = self.history.counts();
            ensure!(reads.min(writes) > count, "{reads} reads, {writes} writes");
            Ok(Some(()))
        })
        .await
    }

    /// Stops the clients. Returns the history, and the errors of clients that received an
    /// unexpected response.
    pub async fn stop(mut self) -> (History, Vec<anyhow::Error>) {
        self.stop.send_replace(true);
        let mut errors = Vec::new();
        while let Some(ended) = self.tasks.join_next().await {
            errors.extend(ended.context("a client's task").flatten().err());
        }
        (self.history, errors)
    }
}

enum WriteOutcome {
    Applied,
    NotApplied,
    Unknown,
}

struct Client {
    id: u32,
    pool: Arc<ClusterPool>,
    http: HashMap<u64, reqwest::Client>,
    settings: Value,
    next_value: Arc<AtomicU32>,
    history: History,
    random: StdRng,
}

impl Client {
    async fn run(
        mut self,
        options: RegisterOptions,
        mut stopped: watch::Receiver<bool>,
    ) -> Result<()> {
        for _ in 0..options.operations_max {
            let pause = self.random.random_range(0..=2 * options.pause_ms);
            let paused = tokio::time::sleep(Duration::from_millis(pause));
            tokio::select! {
                () = paused => {}
                _ = stopped.wait_for(|is_stopped| *is_stopped) => return Ok(()),
            }
            let members = self.pool.members();
            let Some(member) = members.choose(&mut self.random) else {
                continue;
            };
            let (id, socket) = (member.id, member.admin_socket());
            match self.random.random_bool(0.5) {
                true => self.write(id, socket).await?,
                false => self.read(id, socket).await?,
            }
        }
        Ok(())
    }

    /// Loads the current settings, and writes the register until a write is known to have
    /// succeeded.
    async fn write_first(&mut self) -> Result<()> {
        let members = self.pool.members();
        let member = members.first().context("no node")?;
        let (id, socket) = (member.id, member.admin_socket());
        let (status, response) = self.get(id, socket.clone()).await?;
        ensure!(status == StatusCode::OK, "settings: {status} {response}");
        self.settings = response["settings"].clone();
        // An election can reject a write or leave its outcome unknown.
        let deadline = Instant::now() + HEALING_DEADLINE;
        let mut ticks = tokio::time::interval(FIRST_WRITE_INTERVAL);
        while Instant::now() < deadline {
            ticks.tick().await;
            self.write(id, socket.clone()).await?;
            let (_, written, unknown) = self.history.counts();
            if written > unknown {
                return Ok(());
            }
        }
        anyhow::bail!("the register cannot be set")
    }

    async fn write(&mut self, id: u64, socket: PathBuf) -> Result<()> {
        let value = self.next_value.fetch_add(1, Ordering::Relaxed);
        if value > LAST_VALUE {
            return Ok(());
        }
        let mut settings = self.settings.clone();
        settings["payout_payees_max"] = json!(value);
        let request = json!({
            "author": format!("client {}", self.id),
            "reason": "a test of linearizability",
            "settings": settings,
        });
        let call_time = self.history.now();
        let url = "http://localhost/admin/v1/settings";
        let sent = self.http(id, socket)?.post(url).json(&request).send().await;
        let action = Action::Write(value);
        match write_outcome(sent).await? {
            WriteOutcome::Applied => self.history.record_completed(self.id, call_time, action),
            WriteOutcome::Unknown => self.history.record_unknown(self.id, call_time, action),
            WriteOutcome::NotApplied => {}
        }
        Ok(())
    }

    async fn read(&mut self, id: u64, socket: PathBuf) -> Result<()> {
        let call_time = self.history.now();
        // A failed read carries no information.
        let Ok((StatusCode::OK, response)) = self.get(id, socket).await else {
            return Ok(());
        };
        if response["is_current"] == json!(true) {
            let value = response["settings"]["payout_payees_max"].as_u64();
            let value = value.with_context(|| format!("no register in {response}"))?;
            let action = Action::Read(u32::try_from(value)?);
            self.history.record_completed(self.id, call_time, action);
        }
        Ok(())
    }

    async fn get(&mut self, id: u64, socket: PathBuf) -> Result<(StatusCode, Value)> {
        let url = "http://localhost/admin/v1/settings";
        let response = self.http(id, socket)?.get(url).send().await?;
        Ok((response.status(), response.json().await?))
    }

    fn http(&mut self, id: u64, socket: PathBuf) -> Result<reqwest::Client> {
        if let Some(client) = self.http.get(&id) {
            return Ok(client.clone());
        }
        let client = reqwest::Client::builder()
            .unix_socket(socket)
            .timeout(RESPONSE_TIMEOUT)
            // A pooled connection may lead to a process that has exited.
            .pool_max_idle_per_host(0)
            .build()?;
        self.http.insert(id, client.clone());
        Ok(client)
    }
}

async fn write_outcome(sent: reqwest::Result<reqwest::Response>) -> Result<WriteOutcome> {
    let response = match sent {
        Ok(response) => response,
        Err(error) if error.is_connect() => return Ok(WriteOutcome::NotApplied),
        Err(_) => return Ok(WriteOutcome::Unknown),
    };
    let status = response.status();
    let text = response.text().await.unwrap_or_default();
    match status {
        StatusCode::OK => Ok(WriteOutcome::Applied),
        // "Not accepted" or "busy": the write is not in the log and never will be.
        StatusCode::SERVICE_UNAVAILABLE => Ok(WriteOutcome::NotApplied),
        // Another write came between the node's read and its proposal.
        StatusCode::CONFLICT => Ok(WriteOutcome::NotApplied),
        StatusCode::GATEWAY_TIMEOUT | StatusCode::INTERNAL_SERVER_ERROR => {
            Ok(WriteOutcome::Unknown)
        }
        _ => anyhow::bail!("a change of settings was answered with {status}: {text}"),
    }
}
