//! Starts, supervises and stops the demo's processes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use futures_util::future::join_all;
use raftpool_api::node::types::MemberChange;
use raftpool_api::paths;
use raftpool_client::admin_client::{AdminClient, AdminClientError};
use raftpool_server::config::{Config, environment};
use raftpool_server::new_pool::Permit;
use raftpool_server::process::{DevnetAddresses, NodeAddresses, Process, ProcessError};
use raftpool_server::terminal::formatting::error_chain;
use serde_json::json;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::TryRecvError;
use tokio::task::JoinSet;

use super::account::SampleAccount;
use super::mailbox::{self, Email, Mailbox};
use super::miners::{BASIC_WORKERS, SAMPLE_WORKERS, Speed, Worker};
use super::monero::DemoMonero;
use super::network::{
    BalancerPorts, FOREIGN_BLOCK_EVERY_MS, Layout, NETWORK_DIFFICULTY, NODES, NodePorts,
    SharedConfig, write,
};
use super::operator::Operator;
use super::retarget::Retarget;
use super::screen::AccessInfo;
use super::snapshot::{self, Snapshot};
use super::startup::{read_addresses, retry};
use super::{DemoRunArgs, gateway, history, price};

/// Maximum time for a process to shut down gracefully.
const STOP_DEADLINE: Duration = Duration::from_secs(10);

/// Delay before a killed node is restarted.
const RESTART_DELAY: Duration = Duration::from_secs(20);

/// All processes and tasks of a running demo.
pub(super) struct DemoPool {
    layout: Layout,
    executable: PathBuf,
    network: Process,
    /// URL of the network's control interface.
    control: String,
    /// `None` for a pool with history, or with `--keep-difficulty`.
    retarget: Option<Retarget>,
    nodes: BTreeMap<u64, DemoNode>,
    miners: Vec<Process>,
    monero: Option<DemoMonero>,
    emails: Receiver<Email>,
    /// Tasks that create the sample data; each may return a line for the screen.
    setup: JoinSet<anyhow::Result<Option<String>>>,
    http: reqwest::Client,
}

struct DemoNode {
    /// `None` while the node is down.
    process: Option<Process>,
    addresses: NodeAddresses,
    started_at: Instant,
    /// When the node's exit was detected.
    died_at: Option<Instant>,
}

impl DemoPool {
    /// Starts the network, the nodes and the miners, in that order. On the first run, it also joins
    /// the nodes into a cluster.
    pub(super) async fn start(
        args: &DemoRunArgs,
        has_monero: bool,
    ) -> anyhow::Result<(Self, AccessInfo)> {
        let layout = Layout::new(&args.directory)?;
        let executable = std::env::current_exe().context("cannot locate the raftpool binary")?;
        layout.remove_address_files();
        layout.create_certificates()?;
        let (ports, difficulty) = prepare(args, &layout).await?;
        let has_history = difficulty.is_some();
        let retarget = (!has_history && !args.keep_difficulty).then(Retarget::default);
        let balancer = layout.start_balancers(&ports).await?;
        let mailbox = Mailbox::start().await.context("cannot listen for email")?;
        let emails = mailbox.subscribe();
        let mailbox = (!mailbox::is_overridden(&environment()?)).then_some(mailbox);
        let monero =
            if has_monero { Some(DemoMonero::start(&args.directory).await?) } else { None };
        let difficulty = difficulty.unwrap_or(NETWORK_DIFFICULTY);
        let arguments = layout.network_arguments(args.dialect, difficulty);
        let log = layout.log("network");
        let mut network = Process::start("network", &executable, &arguments, &[], &log)?;
        let listening = async || read_addresses(&layout.network_file(), &log);
        let addresses: DevnetAddresses =
            retry(&mut [&mut network], "the network", listening).await?;
        let shared = SharedConfig {
            network: &addresses,
            site_port: balancer.site,
            mail_port: mailbox.as_ref().map(|mailbox| mailbox.port),
            has_incentives: has_history || !args.no_sample_data,
            has_history,
            monero: monero.as_ref(),
            gateways: gateway::start(args).await?,
        };
        layout.configure(&shared, &ports)?;
        let mut pool = Self {
            layout,
            executable,
            network,
            nodes: BTreeMap::new(),
            miners: Vec::new(),
            monero,
            emails,
            setup: JoinSet::new(),
            control: addresses.control.clone(),
            retarget,
            http: snapshot::http_client()?,
        };
        let owner = pool.start_cluster(&ports).await?;
        let workers: &[Worker] = if has_history { &SAMPLE_WORKERS } else { &BASIC_WORKERS };
        pool.start_miners(workers, args.load)?;
        let account = pool.create_sample_data(args, balancer, mailbox).await?;
        let access = AccessInfo {
            ports: balancer,
            account: account.map(|account| (account.name, account.password)),
            owner: (owner.name, owner.password),
            stratum: pool.stratum(),
            monero_stratum: pool.monero.as_ref().map(|monero| monero.stratum.clone()),
            has_history,
        };
        Ok((pool, access))
    }

    async fn start_cluster(&mut self, ports: &[NodePorts]) -> anyhow::Result<Operator> {
        for id in NODES {
            let node = self.start_node(id).await?;
            self.nodes.insert(id, node);
        }
        let client = self.client()?;
        retry(&mut self.servers(), "the cluster", async || form_cluster(&client, ports).await)
            .await?;
        for id in NODES {
            self.wait_until_serving(id).await?;
        }
        self.write_process_ids()?;
        self.find_operator().await
    }

    /// The account is set up in the background, because it may have to wait for the first shares.
    async fn create_sample_data(
        &mut self,
        args: &DemoRunArgs,
        balancer: BalancerPorts,
        mailbox: Option<Mailbox>,
    ) -> anyhow::Result<Option<SampleAccount>> {
        if args.no_sample_data {
            return Ok(None);
        }
        let client = self.client()?;
        let set_price = async || price::set_if_missing(&client).await;
        retry(&mut self.servers(), "the sample price", set_price).await?;
        let file = self.layout.sample_account_file();
        let account = SampleAccount::load_or_generate(&file)?;
        self.setup.spawn(account.clone().set_up(file, balancer.site, mailbox));
        if args.gateway {
            self.setup.spawn(gateway::enable(client));
        }
        Ok(Some(account))
    }

    /// Returns display lines for the emails received and the setup tasks finished since the last
    /// call.
    pub(super) fn take_events(&mut self) -> Vec<String> {
        let mut lines = Vec::new();
        loop {
            match self.emails.try_recv() {
                Ok(email) => lines.extend(email.lines()),
                Err(TryRecvError::Lagged(count)) => {
                    lines.push(format!("emails not shown: {count}"))
                }
                Err(TryRecvError::Empty | TryRecvError::Closed) => break,
            }
        }
        while let Some(joined) = self.setup.try_join_next() {
            // The pool works without its sample data, and the next run tries again.
            match joined.unwrap_or_else(|error| Err(error.into())) {
                Ok(line) => lines.extend(line),
                Err(error) => lines.push(error_chain(&error)),
            }
        }
        lines
    }

    async fn start_node(&self, id: u64) -> anyhow::Result<DemoNode> {
        let name = format!("node-{id}");
        let file = self.layout.addresses_file(id);
        let _ = std::fs::remove_file(&file);
        let arguments = self.layout.node_arguments(id);
        let log = self.layout.log(&name);
        let mut process = Process::start(&name, &self.executable, &arguments, &[], &log)?;
        let listening = async || read_addresses(&file, &log);
        let addresses = retry(&mut [&mut process], &name, listening).await?;
        Ok(DemoNode {
            process: Some(process),
            addresses,
            started_at: Instant::now(),
            died_at: None,
        })
    }

    fn client(&self) -> anyhow::Result<AdminClient> {
        let file = self.layout.config(NODES[0]);
        AdminClient::new(&Config::load(&file, [])?, &file)
    }

    /// Returns the processes of the network and the running nodes.
    fn servers(&mut self) -> Vec<&mut Process> {
        let nodes = self.nodes.values_mut().filter_map(|node| node.process.as_mut());
        nodes.chain([&mut self.network]).collect()
    }

    async fn find_operator(&mut self) -> anyhow::Result<Operator> {
        let (client, file) = (self.client()?, self.layout.operator_file());
        let attempt = async || match Operator::load_or_create(&client, &file).await {
            // The nodes may be electing a leader. Other errors are permanent.
            Err(error) if error.is::<AdminClientError>() => Err(error),
            outcome => Ok(outcome),
        };
        retry(&mut self.servers(), "the owner account", attempt)
            .await?
            .context("cannot create the owner account for the admin panel")
    }

    async fn wait_until_serving(&mut self, id: u64) -> anyhow::Result<()> {
        let name = format!("node-{id}");
        let (file, log) = (self.layout.addresses_file(id), self.layout.log(&name));
        let serving = async || {
            let addresses: NodeAddresses = read_addresses(&file, &log)?;
            let is_serving = !addresses.stratum.is_empty();
            ensure!(is_serving, "it serves no miners yet; its log is {}", log.display());
            Ok(addresses)
        };
        let addresses = retry(&mut self.servers(), &name, serving).await?;
        self.nodes.get_mut(&id).context("the node was not started")?.addresses = addresses;
        Ok(())
    }

    fn start_miners(&mut self, workers: &[Worker], load: u8) -> anyhow::Result<()> {
        let stratum = self.stratum();
        for (n, worker) in workers.iter().filter(|it| it.is_online()).enumerate() {
            let Worker { address, name, .. } = *worker;
            let mut arguments = vec!["miner".to_owned()];
            let preferred = stratum.iter().cycle().skip(n).take(stratum.len());
            arguments.extend(preferred.map(|pool| format!("--pool={pool}")));
            arguments.extend([
                format!("--address={address}"),
                format!("--worker={name}"),
                "--threads=1".into(),
                format!("--load={}", worker.load_percent(load)),
            ]);
            let log = self.layout.log(name);
            let miner = Process::start(name, &self.executable, &arguments, &[], &log)?;
            self.miners.push(miner);
        }
        self.monero.iter_mut().for_each(DemoMonero::start_mining);
        Ok(())
    }

    fn stratum(&self) -> Vec<SocketAddr> {
        let addresses = self.nodes.values().flat_map(|node| &node.addresses.stratum);
        addresses.copied().collect()
    }

    /// Adapts the network's difficulty to the miners' hashrate.
    pub(super) async fn retarget(&mut self, snapshot: &Snapshot) {
        let (Some(retarget), Some(xelis)) = (&mut self.retarget, snapshot.coins.first()) else {
            return;
        };
        let Some(difficulty) = retarget.observe(Instant::now(), xelis.pool.pool.totals.work.0)
        else {
            return;
        };
        let body = json!({"every_ms": FOREIGN_BLOCK_EVERY_MS, "difficulty": difficulty});
        let request = self.http.post(format!("{}/control/auto_mine", self.control));
        // After a failure, the next observation returns a difficulty again.
        let response = request.json(&body).send().await;
        if response.is_ok_and(|response| response.status().is_success()) {
            retarget.difficulty = difficulty;
        }
    }

    /// Detects killed nodes and restarts them after [`RESTART_DELAY`]. Fails if any other process
    /// has exited.
    pub(super) async fn supervise(&mut self) -> anyhow::Result<()> {
        let others = std::iter::once(&mut self.network).chain(&mut self.miners);
        if let Some(error) = others.filter_map(Process::exit_error).next() {
            return Err(error.into());
        }
        self.monero.iter_mut().try_for_each(DemoMonero::check)?;
        let mut to_restart = Vec::new();
        for (id, node) in &mut self.nodes {
            match (node.process.as_mut().and_then(Process::exit_error), node.died_at) {
                // Otherwise a node that fails to start would be restarted forever.
                (Some(error), _) if !was_killed(&error) => return Err(error.into()),
                (Some(_), _) => {
                    node.process = None;
                    node.died_at = Some(Instant::now());
                }
                (None, Some(died_at)) if died_at.elapsed() >= RESTART_DELAY => to_restart.push(*id),
                _ => {}
            }
        }
        for id in to_restart {
            // Reuse the known stratum addresses, so that the screen need not wait until the node
            // serves miners.
            let mut node = self.start_node(id).await?;
            node.addresses.stratum.clone_from(&self.nodes[&id].addresses.stratum);
            self.nodes.insert(id, node);
            self.write_process_ids()?;
        }
        Ok(())
    }

    /// Returns the ID of each killed node and the seconds until it restarts.
    pub(super) fn pending_restarts(&self) -> Vec<(u64, u64)> {
        let pending_restarts = self.nodes.iter().filter_map(|(id, node)| {
            let left = RESTART_DELAY.saturating_sub(node.died_at?.elapsed());
            Some((*id, left.as_secs()))
        });
        pending_restarts.collect()
    }

    fn write_process_ids(&self) -> anyhow::Result<()> {
        let ids = self
            .nodes
            .iter()
            .filter_map(|(id, node)| Some((id.to_string(), node.process.as_ref()?.id()?)));
        let ids = serde_json::to_string(&BTreeMap::from_iter(ids))?;
        write(&self.layout.processes(), &ids)
    }

    /// Returns a snapshot from the longest-running node that responds.
    pub(super) async fn snapshot(&self) -> anyhow::Result<Option<Snapshot>> {
        let mut nodes: Vec<_> = self.nodes.values().filter(|node| node.process.is_some()).collect();
        // A node that has just returned is still catching up, and would show past events again.
        nodes.sort_by_key(|node| node.started_at);
        for node in nodes {
            match Snapshot::read(&self.http, node.addresses.api, self.monero.is_some()).await {
                Ok(snapshot) => return Ok(Some(snapshot)),
                Err(error) if error.is::<reqwest::Error>() => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    /// Stops the miners first and the network last.
    pub(super) async fn stop(mut self) {
        self.setup.abort_all();
        let _ = std::fs::remove_file(self.layout.processes());
        join_all(self.miners.iter_mut().map(|it| it.stop(STOP_DEADLINE))).await;
        for node in self.nodes.values_mut().rev() {
            if let Some(process) = &mut node.process {
                process.stop(STOP_DEADLINE).await;
            }
        }
        self.network.stop(STOP_DEADLINE).await;
        if let Some(monero) = self.monero.take() {
            monero.stop().await;
        }
    }
}

/// Joins the three nodes into one cluster. Idempotent; fails until the learners have caught up.
async fn form_cluster(client: &AdminClient, ports: &[NodePorts]) -> anyhow::Result<()> {
    let members = client.get(paths::CLUSTER).await?.nodes;
    if members.iter().filter(|node| node.is_voter).count() == NODES.len() {
        return Ok(());
    }
    if members.len() < NODES.len() {
        client.change_members(MemberChange::Init, |_| {}).await?;
    }
    for (id, ports) in NODES.into_iter().zip(ports).skip(1) {
        let add = MemberChange::Add { node_id: id, address: format!("localhost:{}", ports.peer) };
        client.change_members(add, |_| {}).await?;
    }
    let promote = MemberChange::Promote { node_ids: NODES[1..].to_vec(), is_forced: false };
    client.change_members(promote, |_| {}).await.map(drop)
}

/// Reserves the nodes' ports and creates the history of a new pool. Also returns the network
/// difficulty if the pool has a history.
async fn prepare(
    args: &DemoRunArgs,
    layout: &Layout,
) -> anyhow::Result<(Vec<NodePorts>, Option<u64>)> {
    let needs_history = !layout.is_resumed() && !args.no_sample_data;
    if !layout.is_resumed() && !needs_history {
        Permit::AnyWallet.give(&layout.data_directory(NODES[0]))?;
    }
    let ports = layout.ports()?;
    if !needs_history && !history::exists(&args.directory) {
        return Ok((ports, None));
    }
    let speed = Speed::measure(args.load);
    if needs_history {
        println!("Creating a week of sample history ...");
        let created = history::create(layout, &ports, speed).await;
        created.context("cannot create the sample history")?;
    }
    Ok((ports, Some(history::network_difficulty(speed))))
}

fn was_killed(error: &ProcessError) -> bool {
    use std::os::unix::process::ExitStatusExt;
    matches!(error, ProcessError::Exited { status, .. } if status.signal().is_some())
}
