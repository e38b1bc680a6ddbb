//! The processes of a run, and the state that its actors share.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::{join_all, try_join_all};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::processes::{PoolOptions, production_executable};
use raftpool_tests::upgrade::write_launcher;
use raftpool_tests::wait;
use tempfile::TempPath;
use tokio::process::Command;
use tokio::task::JoinSet;

use super::alerts::Alerts;
use super::configuration::{self, Listeners};
use super::journal::Journal;
use super::losses::Observations;
use super::monero::MoneroChain;
use super::plan::{Plan, Step};
use super::receipts::{Receipts, Rig};
use super::resources::Resources;
use super::users::Users;
use super::xelis;

pub const XELIS: &str = "xelis";
pub const MONERO: &str = "monero";
pub const COINS: [&str; 2] = [XELIS, MONERO];
pub const VOTERS: [u64; 3] = [1, 2, 3];
/// The voter whose process no fault ends, so that a leak has the whole run to show.
pub const SURVIVOR: u64 = 1;

/// Longer than a drain with the default timers.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(240);

pub struct Stage {
    pub plan: Plan,
    pub journal: Journal,
    pub alerts: Alerts,
    pub receipts: Receipts,
    pub observations: Mutex<Observations>,
    pub resources: Resources,
    /// The binary that is rehearsed.
    pub program: PathBuf,
    rigs: Vec<Rig>,
    /// Of the voters and the mining-only node, in the order of their IDs.
    listeners: [Listeners; 4],
    pub monero: MoneroChain,
    pub pool: Arc<ClusterPool>,
    /// The cluster copies it to each new host.
    _launcher: TempPath,
}

impl Stage {
    /// Starts the chains and the voters, which run the previous release if the plan upgrades them.
    pub async fn start(plan: Plan, previous_release: &Path, users: &Users) -> Result<Arc<Self>> {
        let (journal, program) = (Journal::start(), production_executable()?);
        let first = if plan.calm.contains(&Step::Upgrade) { previous_release } else { &program };
        let launcher = tempfile::NamedTempFile::new()?.into_temp_path();
        write_launcher(first, &launcher)?;
        let options = cluster_options(&plan, &launcher);
        let (pool, monero) = tokio::try_join!(ClusterPool::start(options), MoneroChain::start())?;
        let stage = Arc::new(Self {
            rigs: [xelis::rigs(&plan)?, monero.rigs().await?].concat(),
            listeners: [(); 4].map(|()| Listeners::reserve()),
            alerts: Alerts::default(),
            receipts: Receipts::default(),
            observations: Mutex::default(),
            resources: Resources::default(),
            plan,
            journal,
            program,
            monero,
            pool,
            _launcher: launcher,
        });
        stage.reconfigure(users).await.inspect_err(|_| stage.pool.keep_files())?;
        Ok(stage)
    }

    async fn reconfigure(&self, users: &Users) -> Result<()> {
        let members = self.pool.members();
        join_all(members.iter().map(|member| member.process.stop())).await;
        for member in &members {
            configuration::write_for_voter(self, member, &users.mail_sections()).await?;
        }
        try_join_all(members.iter().map(|member| member.process.start(&[]))).await?;
        self.wait_until_serving().await
    }

    pub fn rigs(&self, coin: &str) -> impl Iterator<Item = &Rig> {
        self.rigs.iter().filter(move |rig| rig.coin == coin)
    }

    pub fn listeners(&self, node_id: u64) -> Listeners {
        self.listeners[node_id as usize - 1]
    }

    /// Returns the node whose health listener has this address.
    pub fn node_scraped_at(&self, instance: &str) -> Option<u64> {
        let mut nodes = (1..).zip(&self.listeners);
        nodes.find(|(_, listeners)| listeners.health.to_string() == instance).map(|(id, _)| id)
    }

    /// Runs an actor in the background. Its failure is a violation.
    pub fn spawn<F>(self: &Arc<Self>, tasks: &mut JoinSet<()>, actor: impl FnOnce(Arc<Self>) -> F)
    where
        F: Future<Output = Result<()>> + Send + 'static,
    {
        let (stage, running) = (self.clone(), actor(self.clone()));
        tasks.spawn(async move {
            if let Err(error) = running.await {
                stage.journal.violation(format!("an actor failed: {error:#}"));
            }
        });
    }

    /// Runs `raftpool COMMAND CONFIG OPTIONS` once with a node's own binary, and returns its output.
    /// No argument may contain a space.
    pub async fn run(&self, member: &Member, command: &str, options: &str) -> Result<String> {
        let running = Command::new(member.program())
            .args(command.split(' '))
            .arg(member.process.config_file())
            .args(options.split_whitespace())
            .env("SUDO_USER", "otto")
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        let description = format!("`raftpool {command} {options}` on node {}", member.id);
        let output = tokio::time::timeout(COMMAND_TIMEOUT, running).await;
        let output = output.with_context(|| format!("{description} hangs"))??;
        let [printed, errors] = [output.stdout, output.stderr].map(String::from_utf8);
        let (printed, errors) = (printed?, errors?);
        ensure!(output.status.success(), "{description}: {}: {printed}{errors}", output.status);
        self.journal.count("Commands that succeeded", 1);
        Ok(printed)
    }

    /// Waits until every node admits the miners of both coins.
    pub async fn wait_until_serving(&self) -> Result<()> {
        wait::until("every node serves miners", HEALING_DEADLINE, || async {
            for member in self.pool.members() {
                ensure_serving(&member).await?;
            }
            Ok(Some(()))
        })
        .await
    }
}

pub async fn ensure_serving(member: &Member) -> Result<()> {
    for path in ["/readyz?for=stratum", "/api/v1/coins/monero/readyz?for=stratum"] {
        let status = member.process.probe(path).await?;
        ensure!(status == 200, "{path} of node {} returns {status}", member.id);
    }
    Ok(())
}

fn cluster_options(plan: &Plan, program: &Path) -> ClusterOptions {
    ClusterOptions {
        pool: PoolOptions {
            network_difficulty: xelis::network_difficulty(plan),
            backends: 4,
            stable_depth: xelis::STABLE_DEPTH,
            foreign_block_every_ms: xelis::BLOCK_INTERVAL_MS,
            has_accounts: true,
            ..PoolOptions::default()
        },
        program: Some(program.to_owned()),
        ..ClusterOptions::default()
    }
}
