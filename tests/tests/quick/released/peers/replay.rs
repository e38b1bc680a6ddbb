//! Runs a current node in a recorded cluster. The test sends it the recorded requests, and serves
//! its requests with recorded responses.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, anyhow, ensure};
use openraft::EntryPayload;
use prost::Message;
use protox::prost_reflect::{DynamicMessage, ReflectMessage, Value};
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{ClockResponse, NodeResponse};
use raftpool_server::system::now_ms;
use raftpool_store::{Membership, decode_entry, encode_entry};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::wait;

use super::grpc::{Call, Certificates, Encoded, Reply};
use super::schema::{NODE_REQUEST, Schema, bytes, field, mismatch, number, variant};
use super::{CONSENSUS, Exchange};

/// Emulates the released nodes from a recording.
pub struct RecordedPeers {
    pub schema: Schema,
    pub exchanges: Vec<Exchange>,
    /// The number of exchanges replayed so far.
    position: AtomicUsize,
    /// The calls received from the current node.
    pub received: Mutex<Vec<Call>>,
}

impl RecordedPeers {
    pub fn new(schema: Schema, exchanges: Vec<Exchange>) -> Arc<Self> {
        Arc::new(Self {
            schema,
            exchanges,
            position: AtomicUsize::new(0),
            received: Mutex::default(),
        })
    }

    pub async fn serve(self: &Arc<Self>, keys: &Certificates, id: u64) -> Result<SocketAddr> {
        let peers = self.clone();
        let handler = move |call: Call| {
            let reply = peers.respond(&call).map(Ok);
            peers.received.lock().expect("no panic").push(call);
            std::future::ready(reply.unwrap_or_else(super::grpc::unavailable))
        };
        keys.serve(id, handler).await
    }

    fn respond(&self, call: &Call) -> Result<Encoded> {
        let is_same_rpc = |exchange: &&Exchange| {
            exchange.call.to == call.to && exchange.call.method == call.method
        };
        let mut all = self.exchanges.iter().filter(is_same_rpc);
        let found = match call.method.as_str() {
            "Vote" => all.find(|exchange| exchange.call.from == call.from),
            "AppendEntries" => all.find(|exchange| {
                let response = exchange.decode_response(&self.schema);
                response.is_ok_and(|response| variant(&response) == "success")
            }),
            "Status" => {
                let past = &self.exchanges[..self.position.load(Ordering::SeqCst)];
                past.iter().rfind(is_same_rpc).or_else(|| all.next())
            }
            "Ask" => {
                let request = bytes(&call.decode(&self.schema)?, "request")?;
                let kind = variant(&self.schema.decode(NODE_REQUEST, &request)?);
                if kind == "clock" {
                    return self.current_time();
                }
                all.find(|exchange| {
                    let variants = exchange.node_variants(&self.schema);
                    variants.is_ok_and(|(request, _)| request == kind)
                })
            }
            _ => None,
        };
        call.without_streaming(&self.schema, &found.context("not recorded")?.response)
    }

    /// Returns a clock response with the current time. Given the recorded time, the node would
    /// conclude from the majority that its own clock is wrong.
    fn current_time(&self) -> Result<Encoded> {
        let response = Some(Response::Clock(ClockResponse { wall_ms: now_ms() }));
        let response = NodeResponse { response }.encode_to_vec();
        let mut message = DynamicMessage::new(self.schema.method("Ask")?.output());
        message.try_set_field_by_name("response", Value::Bytes(response.into()))?;
        Ok(Encoded(message.encode_to_vec()))
    }
}

/// The current node under test.
pub struct Replay {
    pub id: u64,
    pub node: NodeProcess,
    pub peers: Arc<RecordedPeers>,
    pub certificates: Certificates,
    /// The listen address of each node in this run.
    pub addresses: BTreeMap<u64, SocketAddr>,
}

impl Replay {
    /// Returns the recorded exchanges addressed to this node, with their positions.
    pub fn exchanges(&self) -> impl Iterator<Item = (usize, &Exchange)> {
        let all = self.peers.exchanges.iter().enumerate();
        all.filter(|(_, exchange)| exchange.call.to == self.id)
    }

    pub async fn try_send(&self, call: &Call) -> Result<Reply> {
        let reply = self.certificates.send(self.addresses[&self.id], call);
        tokio::time::timeout(DEADLINE, reply).await?
    }

    /// Sends a request, and decodes the response as the release does.
    pub async fn send(&self, call: &Call) -> Result<DynamicMessage> {
        let reply = self.try_send(call).await?;
        let response = reply.map_err(|status| anyhow!("{}: {status:?}", call.method))?;
        let output = self.peers.schema.method(&call.method)?.output();
        let mut response = DynamicMessage::decode(output, response.0.as_slice())?;
        // The release ignores newer fields. Taking them leaves markers that affect equality.
        response.take_unknown_fields().for_each(drop);
        Ok(DynamicMessage::decode(response.descriptor(), response.encode_to_vec().as_slice())?)
    }

    /// Replays the exchange at a position, and returns the recorded and the current response.
    pub async fn replay(&self, position: usize) -> Result<(DynamicMessage, DynamicMessage)> {
        self.peers.position.fetch_max(position, Ordering::SeqCst);
        let exchange = &self.peers.exchanges[position];
        let response = self.send(&self.rewrite_addresses(&exchange.call)?).await?;
        Ok((exchange.decode_response(&self.peers.schema)?, response))
    }

    /// Replays admission and consensus before `end`. The node must respond exactly as the released
    /// one did, and reach a ledger digest that the released nodes reported.
    pub async fn follow(&self, end: usize) -> Result<()> {
        for (position, exchange) in self.exchanges().take_while(|(at, _)| *at < end) {
            let method = exchange.call.method.as_str();
            if method == "Admit" || CONSENSUS.contains(&method) {
                let (recorded, response) = self.replay(position).await?;
                ensure!(
                    response == recorded,
                    "{method} at {position}: {}",
                    mismatch(&recorded, &response)
                );
            }
        }
        let mut digests = BTreeMap::new();
        for exchange in &self.peers.exchanges[..end] {
            if exchange.call.method == "Status" {
                let status = exchange.decode_response(&self.peers.schema)?;
                digests.insert(number(&status, "digest_index")?, bytes(&status, "digest")?);
            }
        }
        let (index, digest) = digests.pop_last().context("no digest was recorded")?;
        ensure!(index > 0, "the recorded ledger is empty");
        wait::until_ok("the node has the recorded digest", || async {
            let status = self.status().await?;
            let own = (number(&status, "digest_index")?, bytes(&status, "digest")?);
            ensure!((own.0, &own.1) == (index, &digest), "{own:?}, not at {index}");
            Ok(())
        })
        .await
    }

    pub async fn status(&self) -> Result<DynamicMessage> {
        let mut calls = self.exchanges().map(|(_, exchange)| &exchange.call);
        let call = calls.find(|call| call.method == "Status");
        self.send(call.context("no status request")?).await
    }

    /// Rewrites the addresses in membership entries, because the recorded ports may now belong to
    /// other processes.
    fn rewrite_addresses(&self, call: &Call) -> Result<Call> {
        if call.method != "AppendEntries" {
            return Ok(call.clone());
        }
        let mut request = call.decode(&self.peers.schema)?;
        let mut entries = field(&request, "entries")?;
        for bytes in entries.as_list_mut().context("no entries")? {
            let mut entry = decode_entry(bytes.as_bytes().context("no entry")?)?;
            let EntryPayload::Membership(members) = &mut entry.payload else {
                continue;
            };
            let mut nodes = BTreeMap::new();
            for (id, node) in members.nodes() {
                let mut node = node.clone();
                if let Some(address) = self.addresses.get(id) {
                    node.peer_address = address.to_string();
                }
                nodes.insert(*id, node);
            }
            *members = Membership::new(members.get_joint_config().clone(), nodes)?;
            *bytes = Value::Bytes(encode_entry(&entry).into());
        }
        request.try_set_field_by_name("entries", entries)?;
        Ok(Call { request: vec![Encoded(request.encode_to_vec())], ..call.clone() })
    }
}
