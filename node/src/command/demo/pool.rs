//! The processes of the demo, and what their API says.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use raftpool_api::At;
use raftpool_api::dto::block::Block;
use raftpool_api::dto::cluster::MemberChange;
use raftpool_api::dto::cluster::Nodes;
use raftpool_api::dto::miner::MinerDetail;
use raftpool_api::dto::payout::PayoutSummary;
use raftpool_api::dto::pool::PoolAndNode;
use raftpool_api::paths::{self, public};
use serde_json::json;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::TryRecvError;
use tokio::task::JoinSet;

use super::account::SampleAccount;
use super::api::Api;
use super::mailbox::{self, Email, Mailbox};
use super::miners::{MINERS, miner_addresses};
use super::monero::{self, DemoMonero, view::MoneroScene};
use super::network::{
    BalancerPorts, FOREIGN_BLOCK_EVERY_MS, Layout, NODES, NodePorts, Shared, write,
};
use super::operator::Operator;
use super::retarget::Retarget;
use super::{DemoRunArgs, gateway, incentives};
use crate::admin_client::{AdminClient, Missing};
use crate::config::{Config, environment};
use crate::process::{DevnetAddresses, NodeAddresses, Process, ProcessError};
use crate::words::chain_of;

/// How long a process may take to come up on a slow machine.
const START_DEADLINE: Duration = Duration::from_secs(60);

/// How long a process may take to stop by itself.
const STOP_DEADLINE: Duration = Duration::from_secs(10);

/// How long a node that was killed stays away.
const AWAY: Duration = Duration::from_secs(20);

/// For one question to a node; one that is being killed must not hold up the screen.
const QUESTION_TIMEOUT: Duration = Duration::from_secs(2);

/// Everything the demo started.
pub(super) struct DemoPool {
    layout: Layout,
    executable: PathBuf,
    network: Process,
    /// URL of the network's control interface.
    control: String,
    retarget: Retarget,
    nodes: BTreeMap<u64, DemoNode>,
    miners: Vec<Process>,
    monero: Option<DemoMonero>,
    /// `None` until the cluster serves.
    operator: Option<Operator>,
    account: Option<SampleAccount>,
    balancer: BalancerPorts,
    emails: Receiver<Email>,
    /// Tasks that create the sample data; each may return a line for the screen.
    setup: JoinSet<anyhow::Result<Option<String>>>,
    http: reqwest::Client,
}

/// One of the nodes.
struct DemoNode {
    /// `None` while it is away.
    process: Option<Process>,
    addresses: NodeAddresses,
    /// When it was found dead.
    died_at: Option<Instant>,
}

/// What a node's API says at one moment.
pub(super) struct Scene {
    pub(super) balancer: BalancerPorts,
    pub(super) operator: Option<Operator>,
    pub(super) account: Option<SampleAccount>,
    pub(super) stratum: Vec<String>,
    pub(super) pool: At<PoolAndNode>,
    pub(super) nodes: Nodes,
    /// What the next block asks for each KiB of a transaction, in atomic units.
    pub(super) base_fee_atomic: Option<u64>,
    /// Process id of each node that runs.
    pub(super) process_ids: BTreeMap<u64, u32>,
    /// In the order of [`miner_addresses`]; none until a miner's first share.
    pub(super) miners: Vec<(String, Option<MinerDetail>)>,
    /// The newest first, as the payouts.
    pub(super) blocks: Vec<Block>,
    pub(super) payouts: Vec<PayoutSummary>,
    pub(super) monero: Option<MoneroScene>,
}

impl DemoPool {
    /// Starts all processes: first the network, then the nodes, which are formed into a cluster
    /// the first time, then the miners.
    pub(super) async fn start(args: &DemoRunArgs, has_monero: bool) -> anyhow::Result<Self> {
        let layout = Layout::new(&args.directory)?;
        let executable = std::env::current_exe().context("cannot locate the raftpool binary")?;
        layout.forget_addresses();
        layout.certify()?;
        let (is_new, has_sample_data) = (!layout.is_resumed(), !args.no_sample_data);
        let ports = layout.ports()?;
        let balancer = layout.start_balancers(&ports).await?;
        let mailbox = Mailbox::start().await.context("cannot listen for email")?;
        let emails = mailbox.subscribe();
        let mailbox = (!mailbox::is_overridden(&environment()?)).then_some(mailbox);
        let monero = match has_monero {
            true => Some(DemoMonero::start(&args.directory).await?),
            false => None,
        };
        let arguments = layout.network_arguments(args.dialect);
        let log = layout.log("network");
        let mut network = Process::start("network", &executable, &arguments, &[], &log)?;
        let addresses: DevnetAddresses = network
            .addresses(&layout.network_file(), START_DEADLINE)
            .await?;
        if is_new && has_sample_data {
            let mined = incentives::mine_deposit(&addresses).await;
            mined.context("cannot mine the deposit for the bonus pool")?;
        }
        let shared = Shared {
            network: &addresses,
            site_port: balancer.site,
            mail_port: mailbox.as_ref().map(|mailbox| mailbox.port),
            has_incentives: has_sample_data,
            monero: monero.as_ref(),
            gateways: gateway::start(args).await?,
        };
        layout.configure(&shared, &ports)?;
        let http = crate::system::local_http_client()
            .timeout(QUESTION_TIMEOUT)
            .build();
        let mut pool = Self {
            layout,
            executable,
            network,
            nodes: BTreeMap::new(),
            miners: Vec::new(),
            monero,
            operator: None,
            account: None,
            balancer,
            emails,
            setup: JoinSet::new(),
            control: addresses.control.clone(),
            retarget: Retarget::default(),
            http: http.context("cannot create the HTTP client")?,
        };
        pool.start_cluster(&ports).await?;
        pool.start_miners(args.load)?;
        if has_sample_data {
            pool.create_sample_data(mailbox, args.gateway)?;
        }
        Ok(pool)
    }

    async fn start_cluster(&mut self, ports: &[NodePorts]) -> anyhow::Result<()> {
        for id in NODES {
            let node = self.start_node(id).await?;
            self.nodes.insert(id, node);
        }
        self.form_cluster(ports).await?;
        for id in NODES {
            self.wait_until_serving(id).await?;
        }
        self.write_process_ids()?;
        self.operator = Some(self.find_operator().await?);
        if self.monero.is_some() {
            monero::allow_coins(&self.client()?).await?;
        }
        Ok(())
    }

    /// Runs in the background, because the account has to wait for the miners' first shares.
    fn create_sample_data(&mut self, mailbox: Option<Mailbox>, sells: bool) -> anyhow::Result<()> {
        let (client, file) = (self.client()?, self.layout.sample_account_file());
        let account = SampleAccount::load_or_generate(&file)?;
        self.account = Some(account.clone());
        self.setup
            .spawn(account.set_up(file, self.balancer.site, mailbox));
        self.setup.spawn(incentives::fund_bonus(client));
        if sells {
            self.setup.spawn(gateway::enable(self.client()?));
        }
        Ok(())
    }

    /// Lines for the emails that arrived, and the setup tasks that ended, since the last call.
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
                Err(error) => lines.push(chain_of(&error)),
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
        let addresses = process.addresses(&file, START_DEADLINE).await?;
        Ok(DemoNode {
            process: Some(process),
            addresses,
            died_at: None,
        })
    }

    fn client(&self) -> anyhow::Result<AdminClient> {
        let file = self.layout.config(NODES[0]);
        AdminClient::new(&Config::load(&file, [])?, &file)
    }

    async fn find_operator(&self) -> anyhow::Result<Operator> {
        let (client, file) = (self.client()?, self.layout.operator_file());
        let deadline = Instant::now() + START_DEADLINE;
        loop {
            match Operator::of(&client, &file).await {
                // The nodes may be electing a leader.
                Err(error) if error.is::<Missing>() && Instant::now() < deadline => {
                    tokio::time::sleep(Duration::from_millis(500)).await;
                }
                found => {
                    return found.context("cannot create the owner account for the admin panel");
                }
            }
        }
    }

    /// Makes the three nodes one cluster; what is done already is done.
    async fn form_cluster(&self, ports: &[NodePorts]) -> anyhow::Result<()> {
        let client = self.client()?;
        let members = client.get(paths::CLUSTER).await?.nodes;
        if members.len() == NODES.len() {
            return Ok(());
        }
        client.change_members(MemberChange::Init, |_| {}).await?;
        for (id, ports) in NODES.into_iter().zip(ports).skip(1) {
            let add = MemberChange::Add {
                node_id: id,
                address: format!("localhost:{}", ports.peer),
            };
            client.change_members(add, |_| {}).await?;
        }
        let deadline = Instant::now() + START_DEADLINE;
        loop {
            let promote = MemberChange::Promote {
                node_ids: NODES[1..].to_vec(),
                is_forced: false,
            };
            match client.change_members(promote, |_| {}).await {
                Ok(()) => return Ok(()),
                // They have not caught up yet.
                Err(_) if Instant::now() < deadline => {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
                Err(error) => return Err(error).context("cannot form the cluster"),
            }
        }
    }

    async fn wait_until_serving(&mut self, id: u64) -> anyhow::Result<()> {
        let file = self.layout.addresses_file(id);
        let start = Instant::now();
        let Some(node) = self.nodes.get_mut(&id) else {
            bail!("node {id} was not started");
        };
        loop {
            let Some(process) = &mut node.process else {
                bail!("node {id} is not running");
            };
            node.addresses = process.addresses(&file, START_DEADLINE).await?;
            if !node.addresses.stratum.is_empty() {
                return Ok(());
            }
            if let Some(error) = process.ended() {
                return Err(error.into());
            }
            if start.elapsed() > START_DEADLINE {
                let log = self.layout.log(&format!("node-{id}"));
                bail!(
                    "node {id} did not start serving miners; see its log, {}",
                    log.display()
                );
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    fn start_miners(&mut self, load: u8) -> anyhow::Result<()> {
        let stratum = self.stratum();
        for (n, (_, address, worker)) in MINERS.into_iter().enumerate() {
            let mut arguments = vec!["miner".to_owned()];
            let preferred = stratum.iter().cycle().skip(n).take(stratum.len());
            arguments.extend(preferred.map(|pool| format!("--pool={pool}")));
            arguments.extend([
                format!("--address={address}"),
                format!("--worker={worker}"),
                "--threads=1".into(),
                format!("--load={load}"),
            ]);
            let log = self.layout.log(worker);
            let miner = Process::start(worker, &self.executable, &arguments, &[], &log)?;
            self.miners.push(miner);
        }
        self.monero.iter_mut().for_each(DemoMonero::start_mining);
        Ok(())
    }

    fn stratum(&self) -> Vec<String> {
        let addresses = self.nodes.values().flat_map(|node| &node.addresses.stratum);
        addresses.map(ToString::to_string).collect()
    }

    /// Adapts the network's difficulty to the miners' hashrate.
    pub(super) async fn retarget(&mut self, scene: &Scene) {
        let work = scene.pool.value.pool.totals.work.0;
        let Some(difficulty) = self.retarget.observe(Instant::now(), work) else {
            return;
        };
        let body = json!({"every_ms": FOREIGN_BLOCK_EVERY_MS, "difficulty": difficulty});
        let request = self
            .http
            .post(format!("{}/control/auto_mine", self.control));
        // After a failure, the next observation returns a difficulty again.
        let response = request.json(&body).send().await;
        if response.is_ok_and(|response| response.status().is_success()) {
            self.retarget.difficulty = difficulty;
        }
    }

    /// Fails when a process other than a node has ended by itself; notices dead nodes, and starts
    /// them again in time.
    pub(super) async fn look_after(&mut self) -> anyhow::Result<()> {
        let others = std::iter::once(&mut self.network).chain(&mut self.miners);
        if let Some(error) = others.filter_map(Process::ended).next() {
            return Err(error.into());
        }
        self.monero.iter_mut().try_for_each(DemoMonero::check)?;
        let mut back = Vec::new();
        for (id, node) in &mut self.nodes {
            match (node.process.as_mut().and_then(Process::ended), node.died_at) {
                // A node that could not start would be started for ever.
                (Some(error), _) if !was_killed(&error) => return Err(error.into()),
                (Some(_), _) => {
                    node.process = None;
                    node.died_at = Some(Instant::now());
                }
                (None, Some(died_at)) if died_at.elapsed() >= AWAY => back.push(*id),
                _ => {}
            }
        }
        for id in back {
            // Where it serves miners is known, and the screen must not wait until it does.
            let mut node = self.start_node(id).await?;
            node.addresses
                .stratum
                .clone_from(&self.nodes[&id].addresses.stratum);
            self.nodes.insert(id, node);
            self.write_process_ids()?;
        }
        Ok(())
    }

    /// Seconds until each node that is away comes back.
    pub(super) fn away(&self) -> Vec<(u64, u64)> {
        let away = self.nodes.iter().filter_map(|(id, node)| {
            let left = AWAY.saturating_sub(node.died_at?.elapsed());
            Some((*id, left.as_secs()))
        });
        away.collect()
    }

    fn write_process_ids(&self) -> anyhow::Result<()> {
        let ids: BTreeMap<String, u32> = self
            .process_ids()
            .into_iter()
            .map(|(node, id)| (node.to_string(), id))
            .collect();
        write(&self.layout.processes(), &serde_json::to_string(&ids)?)
    }

    fn process_ids(&self) -> BTreeMap<u64, u32> {
        let ids = self.nodes.iter().filter_map(|(node, process)| {
            let id = process.process.as_ref()?.id()?;
            Some((*node, id))
        });
        ids.collect()
    }

    /// What the first node that answers says.
    pub(super) async fn scene(&self) -> anyhow::Result<Option<Scene>> {
        for node in self.nodes.values().filter(|node| node.process.is_some()) {
            match self.scene_of(&node.addresses).await {
                Ok(scene) => return Ok(Some(scene)),
                Err(error) if error.is::<reqwest::Error>() => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    async fn scene_of(&self, addresses: &NodeAddresses) -> anyhow::Result<Scene> {
        let api = Api::new(&self.http, addresses.api);
        let mut miners: Vec<(String, Option<MinerDetail>)> = Vec::new();
        for (name, address) in miner_addresses() {
            let miner = api.find(public::MINER.of(address)).await?;
            miners.push((name.to_owned(), miner.map(|miner| miner.value)));
        }
        let blocks = api.get(public::BLOCKS.with("limit", 8)).await?;
        let payouts = api.get(public::PAYOUTS.with("limit", 4)).await?;
        let state = self.http.get(format!("{}/control/state", self.control));
        let state: serde_json::Value = state.send().await?.json().await?;
        Ok(Scene {
            base_fee_atomic: state["base_fee_atomic"].as_u64(),
            stratum: self.stratum(),
            pool: api.get(public::POOL).await?,
            nodes: api.get(public::NODES).await?,
            process_ids: self.process_ids(),
            miners,
            blocks: blocks.value.items,
            payouts: payouts.value.items,
            monero: match &self.monero {
                Some(monero) => Some(MoneroScene::read(monero, api).await?),
                None => None,
            },
            balancer: self.balancer,
            operator: self.operator.clone(),
            account: self.account.clone(),
        })
    }

    /// Stops the miners first and the network last.
    pub(super) async fn stop(mut self) {
        self.setup.abort_all();
        let _ = std::fs::remove_file(self.layout.processes());
        for miner in &mut self.miners {
            miner.stop(STOP_DEADLINE).await;
        }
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

fn was_killed(error: &ProcessError) -> bool {
    use std::os::unix::process::ExitStatusExt;
    matches!(error, ProcessError::Ended { status, .. } if status.signal().is_some())
}
