//! Compatibility with the peer protocol of the previous release, using its descriptors and
//! recorded traffic.

mod grpc;
mod record;
mod replay;
mod schema;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, TcpListener};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use openraft::EntryPayload;
use prost::Message;
use protox::prost_reflect::DynamicMessage;
use raftpool_ledger::COMMAND_VERSION;
use raftpool_proto::command::Command;
use raftpool_proto::node::{NodeRequest, NodeResponse};
use raftpool_store::{Entry, decode_entry, encode_entry};
use raftpool_testkit::free_address;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::configuration::{self, MemberSettings};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions, tail};
use raftpool_tests::scenario::credited_by_worker;
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;
use serde::{Deserialize, Serialize};

use self::grpc::{Call, Certificates, Encoded, UNIMPLEMENTED};
use self::replay::{RecordedPeers, Replay};
use self::schema::{
    COMMAND, NODE_REQUEST, NODE_RESPONSE, Schema, bytes, describe, field, has_unknown_fields,
    mismatch, number, variant,
};

const FIXTURE: &str = "peer-traffic.json.gz";
/// The RPCs whose responses depend only on the preceding requests.
const CONSENSUS: [&str; 5] =
    ["AppendEntries", "InstallSnapshot", "PreVote", "TransferLeader", "Vote"];
/// More entries than the log has before node 4 joins.
const SNAPSHOT_ENTRIES: u64 = 60;
const PAUSE_REASON: &str = "recorded";

/// Successful RPCs in completion order. See [`record`] for the scenario.
#[derive(Serialize, Deserialize)]
struct Recording {
    /// Traffic between nodes 1 to 3.
    cluster: Vec<Exchange>,
    /// Traffic to node 4.
    snapshot: Vec<Exchange>,
}

#[derive(Serialize, Deserialize)]
struct Exchange {
    call: Call,
    response: Encoded,
}

impl Call {
    /// Clears a response's offer to stream entries, because only unary calls can be recorded and
    /// replayed. A stream carries the same messages.
    fn without_streaming(&self, schema: &Schema, response: &Encoded) -> Result<Encoded> {
        let output = schema.method(&self.method)?.output();
        let mut response = DynamicMessage::decode(output, response.0.as_slice())?;
        response.clear_field_by_name("can_stream");
        Ok(Encoded(response.encode_to_vec()))
    }

    fn decode(&self, schema: &Schema) -> Result<DynamicMessage> {
        let request = self.request.first().context("no request")?;
        let input = schema.method(&self.method)?.input();
        Ok(DynamicMessage::decode(input, request.0.as_slice())?)
    }

    /// Decodes the log entries of an `AppendEntries` request, and checks that each re-encodes to
    /// the same bytes.
    fn entries(&self, schema: &Schema) -> Result<Vec<Entry>> {
        let list = field(&self.decode(schema)?, "entries")?;
        let mut entries = Vec::new();
        for bytes in list.as_list().context("no entries")? {
            let bytes = bytes.as_bytes().context("no entry")?;
            let entry = decode_entry(bytes)?;
            ensure!(encode_entry(&entry) == *bytes, "{entry:?} lost a field");
            entries.push(entry);
        }
        Ok(entries)
    }
}

impl Exchange {
    fn decode_response(&self, schema: &Schema) -> Result<DynamicMessage> {
        let output = schema.method(&self.call.method)?.output();
        Ok(DynamicMessage::decode(output, self.response.0.as_slice())?)
    }

    /// Returns the encoded `NodeRequest` and `NodeResponse` of an `Ask` RPC.
    fn node_messages(&self, schema: &Schema) -> Result<(Vec<u8>, Vec<u8>)> {
        let request = bytes(&self.call.decode(schema)?, "request")?;
        Ok((request, bytes(&self.decode_response(schema)?, "response")?))
    }

    fn node_variants(&self, schema: &Schema) -> Result<(String, String)> {
        let (request, response) = self.node_messages(schema)?;
        let request = variant(&schema.decode(NODE_REQUEST, &request)?);
        Ok((request, variant(&schema.decode(NODE_RESPONSE, &response)?)))
    }
}

/// Configures a node that never starts an election by itself.
fn configure(
    certificates: &Certificates,
    network: &SimulatedNetwork,
    id: u64,
    adjust: impl FnOnce(&mut MemberSettings),
) -> Result<NodeProcess> {
    let address = free_address();
    let mut settings = MemberSettings {
        node_id: id,
        hosts: None,
        data_directory: "data".into(),
        address,
        connect_from: Ipv4Addr::LOCALHOST.into(),
        listen: address,
        peers: Vec::new(),
        heartbeat_ms: 500,
        election_timeout_ms: 60_000,
        snapshot_entries: SNAPSHOT_ENTRIES,
        log_entries_kept: 10,
    };
    adjust(&mut settings);
    let (options, password) = (PoolOptions::default(), network.password_file());
    let text = configuration::member(&options, &network.addresses, password, &settings);
    let node = NodeProcess::new("node", &certificates.node_directory(id), Vec::new())?;
    std::fs::write(node.config_file(), text)?;
    Ok(node)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_follows_and_leads_the_recorded_nodes_of_the_previous_release() -> Result<()> {
    let release = Release::Previous;
    schema::check_every_released_field_is_read(release)?;
    let schema = Schema::of(release)?;
    if let Some(program) = release.program_to_record(FIXTURE)? {
        let recording = record::record(&program, &schema).await?;
        check_decoding(&schema, &recording)?;
        release.write_fixture(FIXTURE, &serde_json::to_vec_pretty(&recording)?)?;
    }
    let recording: Recording = serde_json::from_slice(&release.read_fixture(FIXTURE)?)?;
    check_decoding(&schema, &recording)?;

    let directory = tempfile::tempdir()?;
    let network =
        SimulatedNetwork::start(directory.path(), &PoolOptions::default().without_gap()).await?;
    let certificates = Certificates::issue(directory.path())?;
    let peers = RecordedPeers::new(schema.clone(), recording.cluster);
    let replay = start_second_node(&certificates, &network, peers).await?;
    let result = check_membership(&replay).await;
    result.with_context(|| tail(&replay.node.log(), 40))?;
    replay.node.kill().await;

    let peers = RecordedPeers::new(schema, recording.snapshot);
    let replay = start_fourth_node(&certificates, &network, peers).await?;
    let result = replay.follow(replay.peers.exchanges.len()).await;
    result.with_context(|| tail(&replay.node.log(), 40))
}

/// Checks that the messages nested in `bytes` fields round-trip through the current types.
fn check_decoding(schema: &Schema, recording: &Recording) -> Result<()> {
    fn round_trip<M: Message + Default>(bytes: &[u8]) -> Result<()> {
        let is_same = M::decode(bytes)?.encode_to_vec() == bytes;
        ensure!(is_same, "{} lost a field", std::any::type_name::<M>());
        Ok(())
    }
    let methods = schema.methods()?.into_iter();
    let mut missing: BTreeSet<_> = methods.map(|method| method.name().to_owned()).collect();
    for exchange in recording.cluster.iter().chain(&recording.snapshot) {
        let call = &exchange.call;
        missing.remove(&call.method);
        match call.method.as_str() {
            "AppendEntries" => drop(call.entries(schema)?),
            "Propose" => round_trip::<Command>(&bytes(&call.decode(schema)?, "command")?)?,
            "Ask" => {
                let (request, response) = exchange.node_messages(schema)?;
                round_trip::<NodeRequest>(&request)?;
                round_trip::<NodeResponse>(&response)?;
            }
            _ => {}
        }
    }
    // These RPCs need an unresponsive leader, an expiring certificate, a proxy that changes its CA,
    // one that streams, or a damaged state.
    let unrecorded = ["PreVote", "Renew", "RotateAuthority", "StreamEntries", "FetchSnapshot"];
    missing.retain(|method| !unrecorded.contains(&method.as_str()));
    ensure!(missing.is_empty(), "not recorded: {missing:?}");
    Ok(())
}

async fn start_second_node(
    certificates: &Certificates,
    network: &SimulatedNetwork,
    peers: Arc<RecordedPeers>,
) -> Result<Replay> {
    let mut addresses = BTreeMap::new();
    for id in [1, 3] {
        addresses.insert(id, peers.serve(certificates, id).await?);
    }
    let node = configure(certificates, network, 2, |settings| {
        settings.peers = vec![addresses[&1]];
        addresses.insert(2, settings.address);
    })?;
    node.start(&[]).await?;
    Ok(Replay { id: 2, node, peers, certificates: certificates.clone(), addresses })
}

/// Starts node 4. The addresses in a snapshot cannot be rewritten, and their ports may now belong
/// to other processes. The node therefore gets a source address that it cannot bind, so that it
/// never connects to a peer.
async fn start_fourth_node(
    certificates: &Certificates,
    network: &SimulatedNetwork,
    peers: Arc<RecordedPeers>,
) -> Result<Replay> {
    let unassigned = IpAddr::from([192, 0, 2, 254]);
    ensure!(TcpListener::bind((unassigned, 0)).is_err());
    let mut addresses = BTreeMap::new();
    let node = configure(certificates, network, 4, |settings| {
        settings.connect_from = unassigned;
        addresses.insert(4, settings.address);
    })?;
    node.start(&[]).await?;
    Ok(Replay { id: 4, node, peers, certificates: certificates.clone(), addresses })
}

/// Checks that the node joins, follows two leaders, is elected, and serves its followers.
async fn check_membership(replay: &Replay) -> Result<()> {
    let schema = &replay.peers.schema;
    let transfer = replay.exchanges().find(|(_, Exchange { call, .. })| {
        let target = || number(&call.decode(schema)?, "to_node_id");
        call.method == "TransferLeader" && target().is_ok_and(|id| id == replay.id)
    });
    let (transfer, _) = transfer.context("the node never became the leader")?;
    replay.follow(transfer).await?;
    let (recorded, response) = replay.replay(transfer).await?;
    ensure!(response == recorded, mismatch(&recorded, &response));
    let stratum = wait::until("the node leads and serves miners", DEADLINE, || async {
        let is_leader = field(&replay.status().await?, "role")?.as_str() == Some("leader");
        Ok(replay.node.stratum().filter(|_| is_leader))
    })
    .await?;
    check_node_requests(replay).await?;
    check_versions(replay).await?;
    let mut is_third_removed = false;
    for (position, exchange) in replay.exchanges().filter(|(at, _)| *at > transfer) {
        // A request that node 3 sent before its removal may have completed after it.
        if is_third_removed && exchange.call.from == 3 {
            continue;
        }
        let method = exchange.call.method.as_str();
        is_third_removed |= method == "ChangeMembers";
        if matches!(method, "Propose" | "ReadIndex" | "ChangeMembers") {
            let (recorded, response) = replay.replay(position).await?;
            let is_same = variant(&response) == variant(&recorded);
            ensure!(is_same, mismatch(&recorded, &response));
        }
    }
    let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "current", "d=1").await?;
    miner.submit_and_wait(1).await?;
    check_effects(replay).await?;
    check_sent_requests(&replay.peers)?;
    check_every_rpc_is_served(replay).await
}

/// Checks that each kind of node request gets the same kind of response as from the released node.
async fn check_node_requests(replay: &Replay) -> Result<()> {
    let schema = &replay.peers.schema;
    let mut kinds = BTreeSet::new();
    for (_, exchange) in replay.exchanges() {
        if exchange.call.method != "Ask" {
            continue;
        }
        let (kind, expected) = exchange.node_variants(schema)?;
        if expected == "daemon.error" {
            continue;
        }
        // The node connects to its daemon in the background.
        wait::until_ok(&kind, || async {
            let response = bytes(&replay.send(&exchange.call).await?, "response")?;
            let response = schema.decode(NODE_RESPONSE, &response)?;
            // Deeper variants depend on the chain, which differs from the recorded one.
            let actual = variant(&response);
            let is_same = actual.split('.').take(2).eq(expected.split('.').take(2));
            ensure!(is_same, "expected {expected}, got {}", describe(&response));
            Ok(())
        })
        .await?;
        kinds.insert(kind);
    }
    ensure!(kinds.contains("report") && kinds.contains("daemon.template"));
    Ok(())
}

/// Checks that each side reads the other's command version, and that an older member blocks
/// finalization.
async fn check_versions(replay: &Replay) -> Result<()> {
    let (own, known) = (replay.status().await?, Release::Previous.command_version());
    ensure!(field(&own, "command_version")?.as_u32() == Some(COMMAND_VERSION));
    ensure!(field(&own, "finalized_version")?.as_u32() == Some(known));
    wait::until_ok("the status has the released node", || async {
        let config = replay.node.config_file().display().to_string();
        let output = run(&["cluster", "status", &config, "--output=json"])?;
        let status: serde_json::Value = serde_json::from_slice(&output.stdout)?;
        let third = &status["nodes"][2];
        let is_read = third["command_version"] == known && third["version"].is_string();
        ensure!(third["id"] == 3 && is_read, "{status}");
        Ok(())
    })
    .await?;
    if known < COMMAND_VERSION {
        let rejection = replay.node.cli_error(&["cluster", "finalize"], &[])?;
        ensure_contains(&rejection, &format!("command versions up to {known},"))?;
    }
    Ok(())
}

/// Checks that the forwarded commands had the same effects as in the recording.
async fn check_effects(replay: &Replay) -> Result<()> {
    let credited = credited_by_worker(&replay.node, MINERS[0]).await?;
    let expected = [("current", 1), ("early", 5), ("paid", 2)];
    let expected = BTreeMap::from(expected.map(|(name, shares)| (name.to_owned(), shares)));
    ensure!(credited == expected, "{credited:?}");
    let pool = replay.node.api("/api/v1/pool").await?;
    ensure!(pool["payouts"]["paused_reason"] == PAUSE_REASON, "{pool}");
    let members = field(&replay.status().await?, "members")?;
    ensure!(members.as_list().map(<[_]>::len) == Some(2), "{members:?}");
    Ok(())
}

/// Checks that the release can decode every request of the current node, and every field of its
/// commands.
fn check_sent_requests(peers: &RecordedPeers) -> Result<()> {
    let mut commands = 0;
    for call in peers.received.lock().expect("no panic").iter() {
        let recorded = &peers.exchanges[0].call.headers;
        for name in ["raftpool-protocol", "raftpool-cluster"] {
            ensure!(call.headers.get(name) == recorded.get(name), "{call:?}");
        }
        // A ping only opens the connection, so the release need not know it.
        if call.method == "Ping" {
            continue;
        }
        call.decode(&peers.schema)?;
        if call.method != "AppendEntries" {
            continue;
        }
        for entry in call.entries(&peers.schema)? {
            if let EntryPayload::Normal(proposal) = entry.payload {
                let bytes = proposal.command().encode_to_vec();
                let command = peers.schema.decode(COMMAND, &bytes)?;
                ensure!(!has_unknown_fields(&command), describe(&command));
                commands += 1;
            }
        }
    }
    ensure!(commands > 0, "the node replicated no command");
    Ok(())
}

/// A placeholder request is enough to determine whether an RPC exists.
async fn check_every_rpc_is_served(replay: &Replay) -> Result<()> {
    let mut calls = replay.exchanges().map(|(_, exchange)| &exchange.call);
    let template = calls.find(|call| call.method == "Admit").context("Admit")?;
    let is_served = async |method: &str| {
        let call = Call { method: method.to_owned(), ..template.clone() };
        let reply = replay.try_send(&call).await?;
        anyhow::Ok(!matches!(reply, Err((UNIMPLEMENTED, _))))
    };
    ensure!(!is_served("NoSuchMethod").await?);
    for method in replay.peers.schema.methods()? {
        ensure!(is_served(method.name()).await?, "{method:?} is not served");
    }
    Ok(())
}
