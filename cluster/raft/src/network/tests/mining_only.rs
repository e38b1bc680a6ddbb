//! What other nodes accept and believe from a mining-only node (P16). `tests/tests/quick/smoke/mining_only.rs`
//! sends every call and command.

use std::sync::Arc;

use bytes::Bytes;
use openraft::raft::AppendEntriesRequest;
use prost::Message;
use raftpool_ledger::cluster::{BoxFuture, read};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BatchId, Command, CreditShares};
use raftpool_ledger::testing::{change_settings, record_block, sample_settings, sample_share};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Cluster, compose};
use raftpool_store::{TypeConfig, Vote};
use raftpool_testkit::{assert_contains, eventually_async};

use super::fixture::{DEADLINE, Peer, TestClient, TestCluster, now_ms};
use crate::membership::Change;
use crate::network::{ANY_NODE, PeerClient, PeerRpcError, convert, peer};
use crate::{MINING_ONLY_NAME, PeerService, RaftNode};

/// The sequence number of the only batch that [`Application`] rejects.
const OVERPRICED: u64 = 99;

struct Application;

impl PeerService for Application {
    fn handle_request(&self, _: u64, request: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async { Ok(request) })
    }

    fn admit_work<'a>(&'a self, id: u64, work: &'a Command) -> BoxFuture<'a, Result<(), String>> {
        let is_overpriced = work.body == batch(id, OVERPRICED, 1).body;
        Box::pin(async move { if is_overpriced { Err("overpriced".into()) } else { Ok(()) } })
    }
}

/// Starts three voters, the mining-only node 4 and the ordinary learner 5. Node 1 leads.
async fn with_learners() -> (TestCluster, Arc<RaftNode>) {
    let mut cluster = TestCluster::three_nodes().await;
    let one = cluster.nodes[&1].clone();
    cluster.nodes.values().for_each(|node| node.serve_peers(Arc::new(Application)));
    for id in [4, 5] {
        cluster.start(id, Vec::new()).await;
        one.add_learner(id, &cluster.address(id)).await.unwrap();
    }
    one.finalize(COMMAND_VERSION, "test", "all are new").await.unwrap();
    one.restrict(4).await.unwrap();
    let applied = one.linearize().await.unwrap();
    let is_known = |it: &Arc<RaftNode>| it.status().applied_index >= Some(applied);
    eventually_async("all know", async || cluster.nodes.values().all(is_known)).await;
    (cluster, one)
}

fn batch(node_id: u64, sequence: u64, proposed_at_ms: u64) -> Command {
    let batch = Some(BatchId { node_id, epoch: 1, sequence });
    let shares = vec![sample_share("miner", 10, 1_000_000)];
    let body = Body::CreditShares(CreditShares { batch, shares, workers: Vec::new() });
    compose(format!("node {node_id}"), proposed_at_ms, body)
}

/// Returns why the command was not committed, if it was not.
async fn propose(
    client: &TestClient,
    to: &Peer,
    command: &Command,
    (hops, origin): (u32, u64),
) -> Option<String> {
    let command = command.encode_to_vec().into();
    let request = peer::ProposeRequest { command, hops, origin, timeout_ms: 10_000 };
    match client.call(to, request, PeerClient::propose).await.unwrap().result.unwrap() {
        peer::propose_response::Result::Committed(_) => None,
        other => Some(format!("{other:?}")),
    }
}

fn leading(term: u64, node_id: u64) -> AppendEntriesRequest<TypeConfig> {
    let mut vote = Vote::new(term, node_id);
    vote.committed = true;
    AppendEntriesRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mining_only_node_proposes_only_its_own_shares_by_any_route() {
    let (cluster, one) = with_learners().await;
    let (mining, ordinary, leader) = (cluster.client(4), cluster.client(5), cluster.peer(1));
    let settings = compose("node 4", 1, change_settings(sample_settings()));
    let posing = Command { author: "operator".into(), ..batch(4, 1, 1) };
    let foreign = Command { author: "node 4".into(), ..batch(2, 1, 1) };
    let with_id = Command { operation: Some(Box::default()), ..batch(4, 1, 1) };
    for to in [cluster.peer(1), cluster.peer(2)] {
        for command in [&settings, &posing, &foreign, &with_id] {
            for route in [(0, 4), (0, 1), (1, 2), (1, 4), (2, 2)] {
                let denial = propose(&mining, &to, command, route).await;
                assert_contains(denial.unwrap(), "node 4 is mining-only");
            }
            assert_eq!(propose(&ordinary, &to, command, (1, 5)).await, None);
        }
        assert_eq!(propose(&mining, &to, &batch(4, to.0, 1), (1, 4)).await, None);
        let rejection = propose(&mining, &to, &batch(4, OVERPRICED, 1), (1, 5)).await;
        assert_contains(rejection.unwrap(), "overpriced");
        assert_eq!(propose(&ordinary, &to, &batch(5, OVERPRICED, 1), (1, 5)).await, None);
    }
    assert_contains(cluster.nodes[&4].propose(settings.clone()).await.unwrap_err(), "mining-only");

    // A follower that does not know of the restriction still names the sender to the leader.
    for hops in [0, 1] {
        let route = crate::requests::leader::Route::from_peer(hops, 1, 4).next();
        let route = (route.hops, route.origin);
        let denial = propose(&cluster.client(2), &leader, &settings, route).await;
        assert_contains(denial.unwrap(), "node 4 is mining-only");
    }

    let time_ms = || read(&*one, |state| LedgerView::new(state).time_ms()).unwrap();
    let ahead_ms = now_ms() + 500_000;
    assert_eq!(propose(&mining, &leader, &batch(4, 9, ahead_ms), (1, 4)).await, None);
    assert!(time_ms() <= now_ms());
    assert_eq!(propose(&ordinary, &leader, &batch(5, 9, ahead_ms), (1, 5)).await, None);
    assert_eq!(time_ms(), ahead_ms);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forged_rewards_stop_the_blocks_of_a_mining_only_node_but_not_its_shares() {
    let (cluster, one) = with_learners().await;
    assert_eq!([4, 5].map(|node_id| one.is_mining_only(node_id)), [true, false]);
    one.propose(compose("test", 1, change_settings(sample_settings()))).await.unwrap();
    let (mining, leader) = (cluster.client(4), cluster.peer(1));
    let forge = async |number: u8| {
        let mut share = sample_share("miner", 10, 1_000_000);
        share.expected_reward_atomic = 1 << 40;
        let mut body = record_block([number; 32], number.into(), share);
        if let Body::RecordBlock(block) = &mut body {
            block.node_id = 4;
        }
        propose(&mining, &leader, &compose("node 4", 1, body), (1, 4)).await
    };
    for number in 1..=3 {
        assert_eq!(forge(number).await, None);
    }
    assert_contains(forge(4).await.unwrap(), "implausibly high");
    assert_eq!(propose(&mining, &leader, &batch(4, 1, 1), (1, 4)).await, None);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mining_only_node_never_votes_but_may_change_its_address() {
    let (mut cluster, one) = with_learners().await;
    assert_contains(one.promote(&[4, 5], true).await.unwrap_err(), "node 4 is mining-only");
    assert_contains(one.swap(3, 4).await.unwrap_err(), "node 4 is mining-only");
    assert_contains(one.transfer(4).await.unwrap_err(), "node 4 is mining-only");
    assert_contains(one.restrict(2).await.unwrap_err(), "node 2 is a voter");
    let rejoined = one.add_invited(4, &cluster.address(4), 0, false).await;
    assert_contains(rejoined.unwrap_err(), "in another role");

    let moved = Change::Move(peer::Move { node_id: 5, address: cluster.address(4) });
    let request = peer::ChangeMembersRequest { change: Some(moved), hops: 1, origin: 5 };
    let (client, follower) = (cluster.client(4), cluster.peer(2));
    let response = client.call(&follower, request, PeerClient::change_members).await;
    assert_contains(format!("{:?}", response.unwrap()), "node 4 is mining-only");

    cluster.nodes[&4].shutdown().await;
    cluster.start(4, Vec::new()).await;
    let address = cluster.address(4);
    let has_moved = async || one.members().await[3].address == address;
    eventually_async("the leader has the new address", has_moved).await;
    assert!(one.members().await[3].is_mining_only);
    eventually_async("node 5 votes", async || one.swap(3, 5).await.is_ok()).await;
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_that_does_not_know_a_mining_only_node_denies_it_by_its_certificate() {
    let mut cluster = TestCluster::single_node().await;
    cluster.start(2, Vec::new()).await;
    let directory = cluster.root.path().join("certificates-8");
    cluster.authority.issue(&directory, 8, &[MINING_ONLY_NAME.into()], now_ms()).unwrap();
    let (mining, ordinary, empty) = (cluster.client(8), cluster.client(9), cluster.peer(2));

    let admitted = mining.call(&empty, peer::AdmitRequest {}, PeerClient::admit).await;
    assert_contains(admitted.unwrap_err(), "node 8 is mining-only");
    ordinary.call(&empty, peer::AdmitRequest {}, PeerClient::admit).await.unwrap();
    let append = |id| convert::append_message(&leading(99, id));
    let appended = mining.call(&empty, append(8), PeerClient::append_entries).await;
    assert_contains(appended.unwrap_err(), "node 8 is mining-only");
    ordinary.call(&empty, append(9), PeerClient::append_entries).await.unwrap();

    // Nor is it believed as a seed.
    cluster.start(8, Vec::new()).await;
    let seed = ordinary.status(&(ANY_NODE, cluster.address(8))).await;
    assert_contains(seed.unwrap_err(), "node 8 is mining-only");
    assert_eq!(ordinary.status(&(ANY_NODE, cluster.address(1))).await, Ok(1));

    // It knows its own role before it has received the membership.
    assert_eq!([2, 8].map(|id| cluster.nodes[&id].is_mining_only(id)), [false, true]);
    assert!(!cluster.nodes[&8].is_mining_only(1));
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mining_only_node_gets_no_key_and_its_responses_decide_nothing() {
    let (cluster, one) = with_learners().await;
    assert_eq!(one.trusted_members(), [2, 3, 5]);
    for (id, is_trusted) in [(4, false), (5, true)] {
        let address = cluster.address(id);
        let status = one.query_status((id, &address)).await.unwrap();
        assert_eq!(!status.members.is_empty() && status.ids_up_to == 5, is_trusted);
        assert_eq!(status.digest.is_empty(), !is_trusted);
        // A repair finds its snapshot's source in this way.
        assert_eq!(one.query_status((ANY_NODE, &address)).await.is_ok(), is_trusted);
        let asked = one.call_peer(id, Vec::new().into(), DEADLINE).await;
        assert_eq!(matches!(asked, Err(PeerRpcError::NotSent(_))), !is_trusted);
        cluster.authority.share_key(&cluster.certificates(id)).unwrap();
    }

    let problem = |id| cluster.nodes[&id].authority_problem();
    eventually_async("node 4 reports its key", async || problem(4).is_some()).await;
    assert_contains(problem(4).unwrap(), "mining-only node has the CA key");

    cluster.authority.share_key(&cluster.certificates(1)).unwrap();
    one.prepare_rotation(None).await.unwrap().run().await.unwrap();
    let has_key = |id| cluster.nodes[&id].authority().is_ok_and(|it| it.is_some());
    assert_eq!([4, 5].map(has_key), [false, true]);
    eventually_async("the old key is harmless", async || problem(4).or(problem(5)).is_none()).await;
    assert_eq!(cluster.nodes[&4].certificates.as_ref().unwrap().dns_names(), [MINING_ONLY_NAME]);

    let is_responsive = || one.members_here()[3].is_responsive();
    eventually_async("node 4 follows", async || is_responsive()).await;
    cluster.nodes[&4].raft.append_entries(leading(99, 2)).await.unwrap().unwrap();
    eventually_async("its responses are dropped", async || !is_responsive()).await;
    assert!(one.leadership().term < 99);
    cluster.nodes[&5].raft.append_entries(leading(99, 2)).await.unwrap().unwrap();
    eventually_async("another learner is believed", async || one.leadership().term >= 99).await;
    cluster.shutdown().await;
}
