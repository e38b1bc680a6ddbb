//! Records the traffic of a cluster of a released binary, with a TLS proxy in front of each node.
//!
//! Node 1 bootstraps the cluster and adds nodes 2 and 3. Leadership passes to node 3 and then to
//! node 2, to which node 1 forwards shares and commands. Only node 2 has a daemon, which the others
//! use through it. Finally, node 4 joins from a snapshot.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::upgrade::run_cli_with;
use raftpool_tests::wait;
use tokio::sync::Mutex;

use super::grpc::{Call, Certificates, unavailable};
use super::schema::{Schema, number};
use super::{CONSENSUS, Exchange, PAUSE_REASON, Recording, SNAPSHOT_ENTRIES, configure};

struct Node {
    process: NodeProcess,
    /// The address of its proxy.
    address: SocketAddr,
}

struct Recorder {
    program: PathBuf,
    schema: Schema,
    network: SimulatedNetwork,
    certificates: Certificates,
    exchanges: Arc<Mutex<Vec<Exchange>>>,
}

pub async fn record(program: &Path, schema: &Schema) -> Result<Recording> {
    // The nodes' logs are kept if the recording fails.
    let mut directory = tempfile::tempdir()?;
    directory.disable_cleanup(true);
    println!("recording in {}", directory.path().display());
    let recorder = Recorder {
        program: program.to_owned(),
        schema: schema.clone(),
        network: SimulatedNetwork::start(directory.path(), &PoolOptions::default().without_gap())
            .await?,
        certificates: Certificates::issue(directory.path())?,
        exchanges: Arc::default(),
    };
    let first = recorder.start(1, &[]).await?;
    // Without a daemon, the node cannot tell that its wallet is new.
    recorder.run(&first, "pool create --yes").await?;
    recorder.run(&first, "cluster init").await?;
    let second = recorder.add(2, &first).await?;
    let third = recorder.add(3, &first).await?;
    recorder.run(&first, "cluster promote 2 3").await?;
    let mut miner = connect(&first, "early", "d=1").await?;
    submit(&mut miner, 3).await?;
    recorder.run(&first, "cluster transfer 3").await?;
    submit(&mut miner, 2).await?;
    recorder.run(&first, "cluster status").await?;
    recorder.run(&third, "cluster transfer 2").await?;
    recorder.forward_commands(&first).await?;
    let cluster = recorder.take(schema).await?;
    third.process.kill().await;

    // The log is purged in batches, of which the first is due with the second snapshot.
    let snapshot_index = || second.process.metric("raftpool_raft_snapshot_index");
    while snapshot_index().await? < (2 * SNAPSHOT_ENTRIES) as f64 {
        submit(&mut miner, 5).await?;
    }
    submit(&mut miner, 2).await?;
    let _fourth = recorder.add(4, &second).await?;
    recorder.run(&second, "cluster promote 4").await?;
    recorder.run(&second, "cluster status").await?;
    let mut snapshot = recorder.take(schema).await?;
    snapshot.retain(|exchange| exchange.call.to == 4);
    directory.disable_cleanup(false);
    Ok(Recording { cluster, snapshot })
}

impl Recorder {
    async fn start(&self, id: u64, seeds: &[SocketAddr]) -> Result<Node> {
        let listen = free_address();
        let address = self.proxy(id, listen).await?;
        let process = configure(&self.certificates, &self.network, id, |settings| {
            (settings.listen, settings.address) = (listen, address);
            settings.peers = seeds.to_vec();
        })?;
        if id != 2 {
            let closed = format!("http://{}", free_address());
            process.replace_in_config(&self.network.addresses.daemon, &closed)?;
        }
        let process = process.with_program(self.program.clone());
        process.start(&[]).await?;
        Ok(Node { process, address })
    }

    async fn add(&self, id: u64, through: &Node) -> Result<Node> {
        let node = self.start(id, &[through.address]).await?;
        let add = format!("cluster add {id} {}", node.address);
        self.run(through, &add).await?;
        Ok(node)
    }

    async fn proxy(&self, id: u64, node: SocketAddr) -> Result<SocketAddr> {
        let (certificates, exchanges) = (self.certificates.clone(), self.exchanges.clone());
        let consensus = Arc::new(Mutex::new(()));
        let schema = self.schema.clone();
        let handler = move |call: Call| {
            let (certificates, exchanges) = (certificates.clone(), exchanges.clone());
            let consensus = consensus.clone();
            let schema = schema.clone();
            async move {
                // One at a time, so that the recorded order is the order of processing.
                let _guard = if CONSENSUS.contains(&call.method.as_str()) {
                    Some(consensus.lock().await)
                } else {
                    None
                };
                let reply = certificates.send(node, &call).await;
                let response = reply.unwrap_or_else(unavailable)?;
                let forwarded = call.without_streaming(&schema, &response);
                if call.from != call.to {
                    exchanges.lock().await.push(Exchange { call, response });
                }
                forwarded.or_else(unavailable)
            }
        };
        self.certificates.serve(id, handler).await
    }

    /// Retries a command of the released CLI until it succeeds.
    async fn run(&self, node: &Node, command: &str) -> Result<String> {
        wait::until(command, DEADLINE, || async {
            let config = node.process.config_file();
            match run_cli_with(&self.program, command, &config) {
                // The exit code reflects the cluster's health, and most nodes have no daemon.
                Err(error) if command == "cluster status" => Ok(Some(error.to_string())),
                printed => printed.map(Some),
            }
        })
        .await
    }

    /// Has a follower propose shares, a settings change, a rejected command and a pause.
    async fn forward_commands(&self, node: &Node) -> Result<()> {
        let mut paid = connect(node, "paid", "d=1").await?;
        let config = node.process.config_file();
        let text = std::fs::read_to_string(&config)?;
        let text = text.replace("[settings]", "[settings]\nschemes = [\"pplns\"]");
        std::fs::write(&config, text)?;
        self.run(node, "pool apply --yes").await?;
        submit(&mut paid, 2).await?;
        let revoke = format!("token revoke {} 00112233445566ff", MINERS[0]);
        let rejection = run_cli_with(&self.program, &revoke, &config).err();
        ensure_contains(&rejection.context("revoked")?.to_string(), "has no token")?;
        let pause = format!("payout pause --reason={PAUSE_REASON}");
        self.run(node, &pause).await?;
        self.run(node, "cluster status").await?;
        self.run(node, "cluster remove 3 --force").await.map(drop)
    }

    /// Returns the exchanges since the last call, without repeated heartbeats and polls.
    async fn take(&self, schema: &Schema) -> Result<Vec<Exchange>> {
        let exchanges = std::mem::take(&mut *self.exchanges.lock().await);
        let (mut seen, mut kept) = (BTreeSet::new(), Vec::new());
        for exchange in exchanges {
            let Call { method, from, to, .. } = &exchange.call;
            let key = match method.as_str() {
                "Status" => {
                    let status = exchange.decode_response(schema)?;
                    let position = (number(&status, "term")?, number(&status, "applied_index")?);
                    format!("{position:?}")
                }
                "Ask" => format!("{from} {:?}", exchange.node_variants(schema)?),
                _ => format!("{from} {:?} {:?}", exchange.call.request, exchange.response),
            };
            if seen.insert(format!("{method} {to} {key}")) {
                kept.push(exchange);
            }
        }
        Ok(kept)
    }
}

async fn connect(node: &Node, worker: &str, password: &str) -> Result<ScriptedMiner> {
    let stratum = node.process.wait_for_stratum().await.with_context(|| node.process.log())?;
    ScriptedMiner::connect(stratum, MINERS[0], worker, password).await
}

/// Submits shares one at a time, so that each is a log entry.
async fn submit(miner: &mut ScriptedMiner, count: u64) -> Result<()> {
    for _ in 0..count {
        miner.submit_and_wait(1).await?;
    }
    ensure!(miner.rejected.is_empty(), "{:?}", miner.rejected);
    Ok(())
}
