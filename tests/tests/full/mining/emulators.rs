//! Failover of the miners of XelisHash version 2.

use anyhow::Result;
use raftpool_xelis_pow::Algorithm;
use raftpool_xelis_testkit::emulators::Kind;

use crate::ci::mining::emulators::{Transport, run_failover};

#[tokio::test(flavor = "multi_thread")]
async fn miners_of_version_2_survive_leader_failure() -> Result<()> {
    let mut transports: Vec<_> = Kind::supporting(Algorithm::V2).map(Transport::Plain).collect();
    transports.extend(Kind::supporting(Algorithm::V2).map(Transport::Tls));
    run_failover(Algorithm::V2, transports).await
}
