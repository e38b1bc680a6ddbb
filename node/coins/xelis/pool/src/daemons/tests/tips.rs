//! Tests of daemons that look synced to themselves, but are stuck or on a minority fork.

use std::sync::Arc;
use std::time::Duration;

use raftpool_xelis_chain::{
    DaemonSet, Hash, HealthSettings, MiningDaemon, Network, PeersNeeded, STALL_TIMEOUT, TIP_AGE_MAX,
};
use raftpool_xelis_pow::Difficulty;
use tokio::time::sleep;

use super::fakes::{FakeDaemon, pool, template};
use super::fixture::{DaemonFixture, Link};

/// Covers a probe of the other nodes and the next health check.
const ROUND: Duration = Duration::from_secs(8);

fn problem(set: &DaemonSet) -> String {
    set.health().remove(0).problem.unwrap_or_default()
}

#[tokio::test(start_paused = true)]
async fn daemon_behind_two_other_nodes_is_replaced_until_it_catches_up() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    for id in [2, 3] {
        fixture.daemons[&id].set(|state| state.height = 5_000);
    }
    sleep(ROUND).await;
    assert!(problem(&fixture.sets[&1]).contains("the other nodes' daemons are at 5010"));
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(5_001));
    assert!(!daemons.reads_locally());

    fixture.daemons[&1].set(|state| state.height = 4_999);
    sleep(ROUND).await;
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(5_000));
}

#[tokio::test(start_paused = true)]
async fn one_lying_node_cannot_displace_a_daemon() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    fixture.daemons[&1].set(|state| state.has_data = false);
    fixture.daemons[&3].set(|state| {
        state.height = u64::MAX - 10;
        state.difficulty = Difficulty::from_u64(u64::MAX).ok();
    });
    for honest_node in [Link::Works, Link::Down] {
        fixture.link(2, honest_node);
        sleep(ROUND).await;
        assert_eq!(daemons.template(&pool()).await.unwrap(), template(101));
    }
}

#[tokio::test(start_paused = true)]
async fn minority_fork_is_detected_even_if_it_is_longer() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(3);
    fixture.daemons[&3].set(|state| state.difficulty = Difficulty::from_u64(1_000).ok());
    sleep(ROUND).await;
    assert_eq!(problem(&fixture.sets[&3]), "", "it has the other nodes' blocks");

    fixture.daemons[&3].set(|state| state.has_data = false);
    sleep(ROUND).await;
    assert!(problem(&fixture.sets[&3]).contains("much higher difficulty"));
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(101));

    fixture.daemons[&3].set(|state| state.difficulty = Difficulty::from_u64(100_000).ok());
    sleep(ROUND).await;
    assert_eq!(problem(&fixture.sets[&3]), "", "the other nodes are on the minority fork");
}

/// Starts a lone daemon whose blocks are all a day old by the node's clock.
fn lone_daemon(peers_needed: PeersNeeded) -> (Arc<FakeDaemon>, Arc<DaemonSet>) {
    let daemon = FakeDaemon::new(100);
    let settings =
        HealthSettings { peers_needed, now_ms: Some(|| 86_400_005), ..HealthSettings::default() };
    (daemon.clone(), DaemonSet::start_with(vec![daemon], Network::Devnet, settings))
}

#[tokio::test(start_paused = true)]
async fn lone_daemon_is_stuck_while_its_newest_block_is_old() {
    let (daemon, set) = lone_daemon(PeersNeeded::Always);
    assert!(set.template(&pool()).await.is_err());
    assert_eq!(problem(&set), "it is stuck: its newest block is 1440 minutes old");

    // A new block shows that the clock is wrong, not the daemon.
    daemon.set(|state| state.top_block_hash = Some(Hash([8; 32])));
    sleep(TIP_AGE_MAX - ROUND).await;
    assert_eq!(problem(&set), "");
    sleep(2 * ROUND).await;
    assert_eq!(problem(&set), "it is stuck: its newest block is 3 minutes old");
}

#[tokio::test(start_paused = true)]
async fn stalled_network_is_mined_until_the_timeout_unless_anyone_knows_a_better_tip() {
    let [daemon, second] = [100, 100].map(FakeDaemon::new);
    daemon.set(|state| state.peers_topoheight = Some(110));
    let settings = HealthSettings { now_ms: Some(|| 0), ..HealthSettings::on(Network::Mainnet) };
    let set =
        DaemonSet::start_with(vec![daemon.clone(), second.clone()], Network::Devnet, settings);
    let is_used = async || {
        sleep(ROUND).await;
        set.health()[0].healthy
    };
    assert!(is_used().await && set.stalled_for().is_none());
    sleep(TIP_AGE_MAX).await;
    assert!(is_used().await && set.stalled_for().is_some());

    daemon.set(|state| state.peers_topoheight = Some(111));
    assert!(!is_used().await, "its peers are ahead");
    daemon.set(|state| state.peers_topoheight = Some(110));
    second.set(|state| state.height = 101);
    assert!(!is_used().await, "another daemon is ahead");
    second.set(|state| state.height = 100);
    set.set_other_tips(vec![super::fakes::info(101)]);
    assert!(!is_used().await, "another node is ahead");
    set.set_other_tips(vec![super::fakes::info(100)]);
    assert!(is_used().await);

    sleep(STALL_TIMEOUT - TIP_AGE_MAX).await;
    assert!(!is_used().await && set.stalled_for().is_none());
}

#[tokio::test(start_paused = true)]
async fn idle_test_network_is_not_stuck() {
    for network in [Network::Testnet, Network::Stagenet, Network::Devnet] {
        let (_daemon, set) = lone_daemon(PeersNeeded::on(network));
        sleep(2 * TIP_AGE_MAX).await;
        assert_eq!(problem(&set), "", "{network}");
    }
}
