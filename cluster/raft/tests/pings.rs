//! Pings to a release that does not implement them, in simulated time.

use std::time::Duration;
use std::{fs, io};

use futures_util::StreamExt;
use raftpool_raft::RaftNodeConfig;
use tokio::io::{copy_bidirectional, duplex};
use tokio::time::{sleep, timeout};
use tonic::service::Routes;
use tonic::transport::{Identity, Server, ServerTlsConfig};

use crate::common::cluster::Nodes;
use crate::common::log::Log;
use crate::common::network::Network;

/// Long enough for several pings.
const SETTLING: Duration = Duration::from_secs(4);

#[tokio::test(start_paused = true)]
async fn member_that_does_not_implement_pings_is_reachable() {
    let (log, _guard) = Log::capture();
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1], |_| {}).await;
    nodes.start(2).await;
    nodes.add(&nodes.get(1), 2).await;
    nodes.stop(2).await;
    sleep(SETTLING).await;
    assert_eq!(log.count("peer is unreachable"), 1);
    timeout(SETTLING, serve_unimplemented(nodes.config(2))).await.unwrap_err();
    assert_eq!(log.count("peer is reachable again"), 1);
    nodes.stop_all().await;
}

/// Takes a node's place, and responds to every request with `Unimplemented`.
async fn serve_unimplemented(config: RaftNodeConfig) {
    let peers = config.peers.unwrap();
    let read = |name| fs::read(peers.certificates.join(name)).unwrap();
    let identity = Identity::from_pem(read("node.pem"), read("node.key"));
    let incoming = config.transport.unwrap().listen(peers.listen).unwrap().map(|accepted| {
        let (mut connection, _) = accepted?;
        // tonic accepts a duplex stream, but not a boxed connection.
        let (mut near, far) = duplex(64 << 10);
        tokio::spawn(async move { copy_bidirectional(&mut connection, &mut near).await });
        io::Result::Ok(far)
    });
    Server::builder()
        .tls_config(ServerTlsConfig::new().identity(identity))
        .unwrap()
        .add_routes(Routes::default())
        .serve_with_incoming(incoming)
        .await
        .unwrap();
}
