//! A multi-node pool of real processes, with a proxy on every link between nodes.
//!
//! Membership can change while other tasks use the cluster, so all methods take shared references.
//! Call [`ClusterPool::members`] each time instead of caching its result.

mod commands;
mod faults;
mod in_process;
mod link_faults;
mod member;
mod time_lapse;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use tempfile::TempDir;

use crate::devnet::SimulatedNetwork;
use crate::hosts::Hosts;
use crate::processes::{DEADLINE, PoolOptions};
use crate::proxy::Links;
use crate::wait;

pub use commands::Health;
pub use link_faults::LinkFault;
pub use member::Member;

/// Maximum time for a cluster to become healthy after all faults have ended.
pub const HEALING_DEADLINE: Duration = Duration::from_secs(90);

/// Configuration of a test cluster.
#[derive(Debug, Clone)]
pub struct ClusterOptions {
    /// Number of initial nodes, all of which are voters.
    pub nodes: u64,
    /// Options that are not specific to clusters.
    pub pool: PoolOptions,
    pub heartbeat_ms: u64,
    /// Minimum time without a heartbeat before an election.
    pub election_timeout_ms: u64,
    /// Log entries between snapshots.
    pub snapshot_entries: u64,
    /// Log entries retained before a snapshot.
    pub log_entries_kept: u64,
    /// Enables [`ClusterPool::request_crash`], which aborts a node at a payout step.
    pub has_crash_file: bool,
    /// Enables [`ClusterPool::set_clock`].
    pub has_clock_file: bool,
    /// Starts all clocks at this time, and enables [`ClusterPool::run_duties`] and
    /// [mock blocks](crate::miner::ScriptedMiner::submit_mock). Requires `has_clock_file`.
    pub time_lapse_from_ms: Option<u64>,
    /// Whether the nodes start from the file that `config init` writes. Of these options' timers and
    /// settings, only those of consensus then apply. Requires `is_plain`.
    pub uses_defaults: bool,
    /// Whether every node gets the CA key, as the manual recommends.
    pub renews_certificates: bool,
    /// Runs each node on its own host. Requires `is_plain`.
    pub hosts: Option<Hosts>,
    /// The binary to run instead of the one built for the tests. Each node gets its own copy, which
    /// may be replaced while it runs; see [`Member::program`]. It may be a released one, so the chain
    /// then has [no gap](PoolOptions::without_gap).
    pub program: Option<PathBuf>,
    /// Disables proxies and fault injection, for example for benchmarks.
    pub is_plain: bool,
}

impl Default for ClusterOptions {
    fn default() -> Self {
        Self {
            nodes: 3,
            pool: PoolOptions::default(),
            // All processes of a test share few cores, so a leader must survive a 2 s stall. An
            // unresponsive leader is replaced after about 2.4 s; a killed one immediately if there
            // are no proxies.
            heartbeat_ms: 150,
            election_timeout_ms: 1_000,
            // Small enough that snapshots are taken constantly, and that a node which was down for
            // a few seconds needs one.
            snapshot_entries: 200,
            log_entries_kept: 100,
            has_crash_file: false,
            has_clock_file: false,
            time_lapse_from_ms: None,
            uses_defaults: false,
            renews_certificates: true,
            hosts: None,
            program: None,
            is_plain: false,
        }
    }
}

impl ClusterOptions {
    /// Returns the default options without proxies and fault injection.
    pub fn plain() -> Self {
        Self { is_plain: true, ..Self::default() }
    }
}

/// A simulated network and the nodes of a cluster.
pub struct ClusterPool {
    // Field order matters: processes must exit before their files are removed.
    members: Mutex<BTreeMap<u64, Arc<Member>>>,
    pub network: SimulatedNetwork,
    /// The links between the nodes.
    pub links: Links,
    options: ClusterOptions,
    next_id: AtomicU64,
    directory: Mutex<TempDir>,
    root: PathBuf,
}

impl ClusterPool {
    /// Starts all processes, forms the cluster, and waits until every node serves miners.
    pub async fn start(mut options: ClusterOptions) -> Result<Arc<Self>> {
        if options.program.is_some() {
            options.pool = options.pool.without_gap();
        }
        let directory = tempfile::tempdir().context("make a directory")?;
        let root = directory.path().to_owned();
        if let Some(time_ms) = options.time_lapse_from_ms {
            time_lapse::write_time(&root, time_ms)?;
        }
        let network = SimulatedNetwork::start(&root, &options.pool).await?;
        let pool = Arc::new(Self {
            members: Mutex::default(),
            network,
            links: Links::default(),
            next_id: AtomicU64::new(1),
            directory: Mutex::new(directory),
            root,
            options,
        });
        let formed = pool.form().await;
        if formed.is_err() {
            pool.keep_files();
        }
        formed.map(|()| pool)
    }

    async fn form(&self) -> Result<()> {
        self.create_ca().await?;
        let mut initial_members = Vec::new();
        for _ in 0..self.options.nodes {
            initial_members.push(self.prepare_member().await?);
        }
        let addresses: Vec<SocketAddr> =
            initial_members.iter().map(|member| member.address()).collect();
        for member in &initial_members {
            member.write_configuration(&self.options, &self.network, &addresses)?;
        }
        try_join_all(initial_members.iter().map(|member| member.process.start(&[]))).await?;
        for member in &initial_members {
            self.lock().insert(member.id, member.clone());
        }
        self.bootstrap(&initial_members[0]).await?;
        let mut ids = Vec::new();
        for member in &initial_members[1..] {
            let (id, address) = (member.id.to_string(), member.address().to_string());
            self.retry_command(&["add"], &[&id, &address]).await?;
            ids.push(id);
        }
        let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
        if !ids.is_empty() {
            self.retry_command(&["promote"], &ids).await?;
        }
        self.wait_healthy(HEALING_DEADLINE).await?;
        let initial_members = &initial_members;
        wait::until_true("every node serves miners", || async move {
            let mut all = initial_members.iter();
            Ok(all.all(|member| member.process.stratum().is_some()))
        })
        .await
    }

    /// Creates and starts another node with its certificates and configuration. It is not yet a
    /// member and waits to be added.
    pub async fn start_new_node(&self) -> Result<Arc<Member>> {
        let member = self.prepare_member().await?;
        self.write_configuration(&member)?;
        member.process.start(&[]).await?;
        self.lock().insert(member.id, member.clone());
        Ok(member)
    }

    /// Writes the configuration of a stopped node, with the current members as its peers.
    pub fn write_configuration(&self, member: &Member) -> Result<()> {
        let members = self.members();
        let peers: Vec<SocketAddr> = members.iter().map(|member| member.address()).collect();
        member.write_configuration(&self.options, &self.network, &peers)
    }

    async fn prepare_member(&self) -> Result<Arc<Member>> {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        // One size-limited disk is enough; the other nodes use the machine's real disk.
        let has_limited_disk = id == self.options.nodes && !self.options.is_plain;
        let member = Member::new(id, &self.root, &self.options, &self.links, has_limited_disk);
        let member = Arc::new(member.await?);
        self.issue_certificate(&member).await?;
        Ok(member)
    }

    /// Creates the host of another node, for `cluster join`. It has no certificate, no configuration
    /// and no proxy in front of it, and is not listed until [`Self::admit`].
    pub async fn prepare_host(&self) -> Result<Arc<Member>> {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let options = ClusterOptions { is_plain: true, ..self.options.clone() };
        Member::new(id, &self.root, &options, &self.links, false).await.map(Arc::new)
    }

    /// Adds a node that has joined to the member list.
    pub fn admit(&self, member: Arc<Member>) {
        self.lock().insert(member.id, member);
    }

    /// Removes a stopped node from the member list, keeping its files.
    pub fn forget(&self, id: u64) {
        self.lock().remove(&id);
    }

    /// Returns all nodes, running or not, ordered by id.
    pub fn members(&self) -> Vec<Arc<Member>> {
        self.lock().values().cloned().collect()
    }

    pub fn member(&self, id: u64) -> Result<Arc<Member>> {
        let found = self.lock().get(&id).cloned();
        found.with_context(|| format!("there is no node {id}"))
    }

    /// Returns the running nodes.
    pub async fn running(&self) -> Vec<Arc<Member>> {
        let mut running = Vec::new();
        for member in self.members() {
            if member.process.is_running().await {
                running.push(member);
            }
        }
        running
    }

    /// Waits until a leader is known and returns its id, as reported by the node with the highest
    /// term.
    pub async fn leader(&self) -> Result<u64> {
        wait::until("a leader is known", DEADLINE, || async { Ok(self.leader_now().await) }).await
    }

    /// Like `leader`, but returns `None` instead of waiting.
    pub async fn leader_now(&self) -> Option<u64> {
        let mut newest: (u64, Option<u64>) = (0, None);
        for member in self.running().await {
            let Ok(response) = member.process.api("/api/v1/pool").await else {
                continue;
            };
            let node = &response["node"];
            let (term, leader) = (node["term"].as_u64()?, node["leader_id"].as_u64());
            // A known leader outranks none in the same term, but not in a later one.
            newest = newest.max((term, leader));
        }
        newest.1
    }

    /// Returns the directory that contains all files.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Keeps the files after drop, for debugging.
    pub fn keep_files(&self) {
        for member in self.members() {
            member.save_files();
        }
        let mut directory = self.directory.lock().unwrap_or_else(PoisonError::into_inner);
        directory.disable_cleanup(true);
        println!("the files of this run are kept in {}", self.root.display());
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<Member>>> {
        self.members.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
