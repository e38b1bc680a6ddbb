//! Stratum rigs behind xelis-mining-proxy 1.1.0, which connects to the pool over getwork.
//!
//! The proxy gives a rig the extra nonce of the job that is current when the rig subscribes, with
//! random last four bytes, and keeps it for the rig's whole session. Everything else, including the
//! timestamp and the difficulty, follows the newest job.

use raftpool_ledger::command::Scheme;
use raftpool_ledger::testing::prefer_scheme;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_testkit::getwork::GetworkClient;
use raftpool_xelis_testkit::*;

const WORKER: &str = "xelis-mining-proxy%20v1.1.0";

struct Rig([u8; 32]);

impl Rig {
    fn subscribe(proxy: &GetworkClient, tail: u8) -> Self {
        let mut extra_nonce = proxy.job.as_ref().unwrap().work.extra_nonce;
        extra_nonce[28..].fill(tail);
        Self(extra_nonce)
    }

    fn work(&self, proxy: &GetworkClient, nonce: u64) -> MinerWork {
        MinerWork { extra_nonce: self.0, nonce, ..proxy.job.as_ref().unwrap().work }
    }
}

async fn next_block(pool: &Pool, proxy: &mut GetworkClient, height: u64) {
    pool.new_template(template(height));
    while proxy.next_job().await.height != height {}
}

#[tokio::test]
async fn rigs_are_credited_once_for_as_long_as_the_proxy_is_connected() {
    let pool = Pool::start().await;
    let mut proxy = pool.getwork_miner(&format!("{MINER}+1"), WORKER).await;
    let mut rigs = Vec::new();
    let mut shares = 0;
    // The last step outlasts the jobs that the rigs have their extra nonces from.
    for (tail, height) in [(1, 101), (2, 102), (3, 200)] {
        rigs.push(Rig::subscribe(&proxy, tail));
        next_block(&pool, &mut proxy, height).await;
        for rig in &rigs {
            let work = rig.work(&proxy, 7);
            assert_eq!(proxy.submit(&work).await, Ok(()));
            assert!(proxy.submit(&work).await.unwrap_err().contains("duplicate"));
            shares += 1;
        }
    }
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, shares);
}

/// Guarantee P14: the kept extra nonce must not let a miner choose the terms of a known hash.
#[tokio::test]
async fn work_from_before_a_change_of_terms_is_not_valid_under_the_new_terms() {
    let pool = Pool::start().await;
    let mut proxy = pool.getwork_miner(&format!("{MINER}+1"), WORKER).await;
    let rig = Rig::subscribe(&proxy, 1);
    let first = rig.work(&proxy, 0);
    let offset_ms = first.timestamp_ms - template(100).header.timestamp_ms;
    assert_eq!(proxy.submit(&first).await, Ok(()));
    pool.cluster.command(1, prefer_scheme(MINER, Scheme::Solo));

    for height in 101.. {
        // A miner can read the next template elsewhere, and hash before the pool sends it.
        let next = template(height);
        let timestamp_ms = next.header.timestamp_ms + offset_ms;
        let early = MinerWork { work_hash: next.work_hash.0, timestamp_ms, ..first };
        tokio::time::pause();
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        tokio::time::resume();
        next_block(&pool, &mut proxy, height).await;
        let window_score = pool.totals().window_score;
        if let Err(reason) = proxy.submit(&early).await {
            assert!(reason.contains("timestamp"), "{reason}");
            break;
        }
        assert!(pool.totals().window_score > window_score, "credited as a solo share");
    }
    let window_score = pool.totals().window_score;
    let solo = rig.work(&proxy, 1);
    assert_eq!(proxy.submit(&solo).await, Ok(()));
    assert_eq!(pool.totals().window_score, window_score);
}

#[tokio::test]
async fn rig_that_outlives_the_connection_of_its_proxy_is_told_so_and_not_banned() {
    let pool = Pool::configured(|config| config.section.bans.shares_min = 5).await;
    let earlier = pool.getwork_miner(&format!("{MINER}+1"), WORKER).await;
    let rig = Rig::subscribe(&earlier, 1);
    let mut proxy = pool.getwork_miner(&format!("{MINER}+1"), WORKER).await;
    next_block(&pool, &mut proxy, 101).await;
    for nonce in 0..10 {
        let work = rig.work(&proxy, nonce);
        let reason = proxy.submit(&work).await.unwrap_err();
        assert!(reason.contains("xelis-mining-proxy"), "{reason}");
    }
    let work = Rig::subscribe(&proxy, 2).work(&proxy, 0);
    assert_eq!(proxy.submit(&work).await, Ok(()));
    assert_eq!(pool.metric("bans_total", None), 0.0);
}
