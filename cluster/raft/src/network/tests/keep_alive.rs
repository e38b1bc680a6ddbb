//! A slow peer keeps its connections for as long as the election timeout tolerates it.

use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::RwLock;

use super::fixture::{DEADLINE, TestCluster};
use crate::network::progress::KEEP_ALIVE_INTERVAL;
use crate::network::{PeerClient, PeerRpcError, Purpose, peer};

/// Longer than a ping's interval and the shortest timeout together, and less than half of what the
/// fixture's election timeout allows.
const PAUSE: Duration = Duration::from_secs(3);

/// Forwards bytes, except while `gate` is locked for writing.
async fn forward(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    gate: &RwLock<()>,
) -> std::io::Result<()> {
    let mut buffer = [0; 4_096];
    while let length @ 1.. = from.read(&mut buffer).await? {
        drop(gate.read().await);
        to.write_all(&buffer[..length]).await?;
    }
    Ok(())
}

/// Returns the address of a proxy to `target`, and its gate. It accepts only one connection, so a
/// reconnection cannot hide a lost one.
async fn start_proxy(target: String) -> (String, Arc<RwLock<()>>) {
    let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (address, gate) = (proxy.local_addr().unwrap().to_string(), Arc::new(RwLock::new(())));
    let own = gate.clone();
    tokio::spawn(async move {
        let (near_read, near_write) = proxy.accept().await.unwrap().0.into_split();
        let (far_read, far_write) = TcpStream::connect(target).await.unwrap().into_split();
        tokio::join!(forward(near_read, far_write, &own), forward(far_read, near_write, &own))
    });
    (address, gate)
}

#[tokio::test]
async fn call_outlasts_a_pause_that_the_election_timeout_allows() {
    let cluster = TestCluster::three_nodes().await;
    let (address, gate) = start_proxy(cluster.address(3)).await;
    let channels = cluster.nodes[&2].channels().unwrap();
    // A node has no use of its own for this channel.
    let call = || {
        let request = peer::StatusRequest {};
        channels.call((3, &address), Purpose::Service, DEADLINE, request, PeerClient::status)
    };
    call().await.unwrap();
    let paused = gate.write().await;
    let resume = async {
        tokio::time::sleep(PAUSE).await;
        drop(paused);
    };
    let (response, ()) = tokio::join!(call(), resume);
    assert_eq!(response.unwrap().node_id, 3);
    cluster.shutdown().await;
}

#[tokio::test]
async fn default_timing_drops_a_silent_connection_before_the_deadline_of_a_call() {
    let cluster = TestCluster::single_node().await;
    let (address, gate) = start_proxy(cluster.address(1)).await;
    let (client, peer) = (cluster.client(2), (1, address));
    client.status(&peer).await.unwrap();
    let _paused = gate.write().await;
    assert_stalled(client.status(&peer).await);
    cluster.shutdown().await;
}

#[tokio::test]
async fn long_timeout_keeps_no_silent_connection_to_a_peer_that_accepts_another() {
    let cluster = TestCluster::single_node().await;
    let (address, gate) = start_proxy(cluster.address(1)).await;
    let (mut client, peer) = (cluster.client(2), (1, address));
    client.0.timing.election_timeout_ms = 60_000;
    client.0.peers.update(|state| state.refresh(&[(1, true)].into()));
    client.status(&peer).await.unwrap();
    let _paused = gate.write().await;
    let reconnect = async {
        tokio::time::sleep(2 * KEEP_ALIVE_INTERVAL).await;
        client.0.query_status((1, &cluster.address(1))).await.unwrap();
    };
    assert_stalled(tokio::join!(client.status(&peer), reconnect).0);
    cluster.shutdown().await;
}

/// Asserts that a call has ended with its connection, and not at its own deadline.
#[track_caller]
fn assert_stalled(result: Result<u64, PeerRpcError>) {
    let error = result.unwrap_err().to_string();
    assert!(!error.contains(&format!("after {} ms", DEADLINE.as_millis())), "{error}");
}
