//! A stranger who shares the miners' IP address keeps none of them out (guarantees P9 and P20).
//!
//! Every client connects from 127.0.0.1, as through a port forwarder or an onion service.

use std::net::SocketAddr;

use anyhow::{Result, ensure};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// More than the default burst of new connections from one public address.
const CONNECTIONS: usize = 1_200;

#[tokio::test(flavor = "multi_thread")]
async fn rig_reconnects_after_a_stranger_at_its_address_has_sent_garbage() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let mine = async || {
        let mut rig = ScriptedMiner::connect(pool.stratum(), MINERS[0], "rig", "x").await?;
        rig.submit_and_wait(1).await?;
        ensure!(rig.accepted == 1, "{:?}", rig.rejected);
        Ok(())
    };
    mine().await?;
    send_garbage(pool.stratum()).await?;
    mine().await
}

/// Opens one connection after another, and sends lines that are not JSON until the node closes it.
pub(crate) async fn send_garbage(stratum: SocketAddr) -> Result<()> {
    let lines = "not JSON\n".repeat(8);
    for _ in 0..CONNECTIONS {
        let mut stream = TcpStream::connect(stratum).await?;
        // The node may reset the connection at any point.
        let _ = stream.write_all(lines.as_bytes()).await;
        let _ = timeout(DEADLINE, stream.read_to_end(&mut Vec::new())).await?;
    }
    Ok(())
}
