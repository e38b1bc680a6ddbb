//! A RandomX hasher that hangs.

use std::time::Duration;

use anyhow::Result;
use prometheus::Registry;
use raftpool_monero_randomx::HashError;
use rustix::process::Signal;

use crate::ci::mining::hasher::{
    check_share, child, hash, seed, signal, start, wait_for, wait_for_exit, wait_for_stop,
};

#[tokio::test(flavor = "multi_thread")]
async fn a_hung_hasher_is_replaced_whether_or_not_a_request_is_pending() -> Result<()> {
    let pool = start(child()?, Duration::from_secs(4), &Registry::new())?;
    let mut status = wait_for(&pool, |status| !status.ready_seeds.is_empty()).await?;
    for has_request in [true, false] {
        signal(&status, Signal::STOP)?;
        if has_request {
            wait_for_stop(&status).await?;
            assert_eq!(hash(&pool, &seed(), 0), Err(HashError::ChildFailed));
        }
        wait_for_exit(&status).await?;
        let restarts = status.restarts;
        status =
            wait_for(&pool, |new| new.restarts > restarts && !new.ready_seeds.is_empty()).await?;
        assert_eq!(status.last_error.as_deref(), Some("the hasher stopped responding"));
    }
    check_share(&pool, 0)
}
