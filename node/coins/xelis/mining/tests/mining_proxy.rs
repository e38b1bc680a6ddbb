//! Rigs behind xelis-mining-proxy, which connects to the pool over getwork.

mod emulator;

use raftpool_ledger::command::Scheme;
use raftpool_ledger::testing::prefer_scheme;
use raftpool_stratum::Verification;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_testkit::*;

use self::emulator::{Proxy, RigKind};

/// Runs a farm, and returns the credited percentage of its hashes.
async fn credited_percent(kind: RigKind) -> u128 {
    let pool = Pool::configured(|config| {
        config.section.verification = Verification::WithoutHashing;
        config.section.bans.invalid_percent = 0;
    })
    .await;
    let mut proxy = Proxy::connect(&pool).await;
    let rigs: Vec<_> = (0..8).map(|_| proxy.subscribe(kind)).collect();
    let mut hashes = 0;
    for height in 101..104 {
        for _ in 0..3 {
            // The shares of other rigs reach the pool between a hash and its report.
            let shares: Vec<_> = rigs.iter().map(|rig| proxy.hash(*rig)).collect();
            for share in shares {
                hashes += 1;
                if let Err(reason) = proxy.submit(share).await {
                    println!("{kind:?}, {share:?}: {reason}");
                }
            }
        }
        proxy.next_block(&pool, height).await;
    }
    100 * pool.ledger_miner(MINER).unwrap().work / hashes
}

/// Guarantee P14.
#[tokio::test]
async fn every_kind_of_stratum_rig_is_credited_all_of_its_hashes() {
    let kinds = [RigKind::IgnoresSameWorkHash, RigKind::RestartsNonce, RigKind::KeepsCounting];
    let percentages = futures_util::future::join_all(kinds.map(credited_percent)).await;
    assert_eq!(percentages, [100; 3], "{kinds:?}");
}

#[tokio::test]
async fn official_miner_gets_a_job_after_each_share_until_a_stratum_rig_mines() {
    let pool = Pool::start().await;
    let mut proxy = Proxy::connect(&pool).await;
    let solve =
        |proxy: &Proxy, thread| proxy.upstream.job.as_ref().unwrap().solve(thread, 1, true, 0);
    for thread in [0, 0, u16::MAX] {
        let work = solve(&proxy, thread);
        assert_eq!(proxy.upstream.submit(&work).await, Ok(()));
    }

    let job = proxy.upstream.job.clone();
    let rig = proxy.subscribe(RigKind::RestartsNonce);
    for thread in 0..3 {
        let share = proxy.hash(rig);
        assert_eq!(proxy.submit(share).await, Ok(()));
        let work = solve(&proxy, thread);
        assert_eq!(proxy.forward(&work).await, Ok(()));
    }
    assert_eq!(proxy.upstream.job, job);
}

/// Guarantee P2.
#[tokio::test]
async fn rigs_are_credited_once_for_as_long_as_the_proxy_is_connected() {
    let pool = Pool::start().await;
    let mut proxy = Proxy::connect(&pool).await;
    let mut rigs = Vec::new();
    let mut shares = 0;
    // The last step outlasts the jobs that the rigs have their extra nonces from.
    for height in [101, 102, 200] {
        rigs.push(proxy.subscribe(RigKind::RestartsNonce));
        proxy.next_block(&pool, height).await;
        for rig in &rigs {
            let share = proxy.hash(*rig);
            assert_eq!(proxy.submit(share).await, Ok(()));
            assert!(proxy.submit(share).await.unwrap_err().contains("duplicate"));
            shares += 1;
        }
    }
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, shares);
}

/// Guarantee P14: the kept extra nonce must not let a miner choose the terms of a known hash.
#[tokio::test]
async fn work_from_before_a_change_of_terms_is_not_valid_under_the_new_terms() {
    let pool = Pool::start().await;
    let mut proxy = Proxy::connect(&pool).await;
    let rig = proxy.subscribe(RigKind::KeepsCounting);
    let first = proxy.work(rig);
    let offset_ms = first.timestamp_ms - template(100).header.timestamp_ms;
    assert_eq!(proxy.forward(&first).await, Ok(()));
    pool.cluster.command(1, prefer_scheme(MINER, Scheme::Solo));

    for height in 101.. {
        // A miner can read the next template elsewhere, and hash before the pool sends it.
        let next = template(height);
        let timestamp_ms = next.header.timestamp_ms + offset_ms;
        let early = MinerWork { work_hash: next.work_hash.0, timestamp_ms, ..first };
        tokio::time::pause();
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        tokio::time::resume();
        proxy.next_block(&pool, height).await;
        let window_score = pool.totals().window_score;
        if let Err(reason) = proxy.forward(&early).await {
            assert!(reason.contains("timestamp"), "{reason}");
            break;
        }
        assert!(pool.totals().window_score > window_score, "credited as a solo share");
    }
    let window_score = pool.totals().window_score;
    let solo = proxy.hash(rig);
    assert_eq!(proxy.submit(solo).await, Ok(()));
    assert_eq!(pool.totals().window_score, window_score);
}

#[tokio::test]
async fn rig_that_outlives_the_connection_of_its_proxy_is_told_so_and_not_banned() {
    let pool = Pool::configured(|config| config.section.bans.shares_min = 5).await;
    let mut proxy = Proxy::connect(&pool).await;
    let rig = proxy.subscribe(RigKind::KeepsCounting);
    proxy.reconnect(&pool).await;
    proxy.next_block(&pool, 101).await;
    for _ in 0..10 {
        let share = proxy.hash(rig);
        let reason = proxy.submit(share).await.unwrap_err();
        assert!(reason.contains("xelis-mining-proxy"), "{reason}");
    }
    let restarted = proxy.subscribe(RigKind::KeepsCounting);
    let share = proxy.hash(restarted);
    assert_eq!(proxy.submit(share).await, Ok(()));
    assert_eq!(pool.metric("bans_total", None), 0.0);
}
