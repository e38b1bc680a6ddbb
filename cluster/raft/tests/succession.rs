//! A leader that exits is replaced in the first turn, in simulated time.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep};

use crate::common::batch;
use crate::common::cluster::{Nodes, default_timing, propose_with_retry, wait_linearized};
use crate::common::network::Network;

/// With the default timing, a follower misses a heartbeat only after 250 ms.
const PAUSE_MAX: Duration = Duration::from_millis(100);
/// Long enough for a ping on every channel.
const SETTLING: Duration = Duration::from_millis(1_500);

fn local_network() -> Arc<Network> {
    Network::new(Duration::from_millis(2))
}

/// Stops node 1 just after a heartbeat, and returns the time until all others have committed.
async fn pause_after_exit(mut nodes: Nodes) -> Duration {
    assert_eq!(nodes.leader().await, 1);
    wait_linearized(&nodes.get(1)).await;
    let (started, batch) = (Instant::now(), batch(1));
    nodes.stop(1).await;
    join_all(nodes.all().map(|node| propose_with_retry(node, &batch))).await;
    let pause = started.elapsed();
    nodes.stop_all().await;
    pause
}

#[tokio::test(start_paused = true)]
async fn exit_is_noticed_although_the_port_closes_last() {
    let network = local_network();
    let nodes = Nodes::form_on(&network, &[1, 2, 3], default_timing).await;
    sleep(SETTLING).await;
    network.linger(Duration::from_millis(20));
    let pause = pause_after_exit(nodes).await;
    assert!(pause < PAUSE_MAX, "{pause:?}");
}

#[tokio::test(start_paused = true)]
async fn voter_takes_its_turn_before_its_pings_have_found_a_restarted_node() {
    // Pings are a second apart, so in one of these runs the next comes after the turn.
    for downtime in [SETTLING, SETTLING + Duration::from_millis(500)] {
        // With this timing, a voter assesses its links again before the first turn.
        let mut nodes = Nodes::form_on(&local_network(), &[1, 2, 3], |_| {}).await;
        let turn = Duration::from_millis(nodes.config(1).timing.election_timeout_ms / 8);
        nodes.stop(2).await;
        sleep(downtime).await;
        nodes.start(2).await;
        let pause = pause_after_exit(nodes).await;
        assert!(pause < 2 * turn, "{pause:?} after {downtime:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn exit_is_noticed_without_a_stream_of_entries() {
    let mut nodes = Nodes::form_on(&local_network(), &[1, 2, 3], default_timing).await;
    // The restart ends the stream, and the leader has no entry for which to open another.
    nodes.stop(3).await;
    nodes.start(3).await;
    sleep(SETTLING).await;
    let pause = pause_after_exit(nodes).await;
    assert!(pause < PAUSE_MAX, "{pause:?}");
}
