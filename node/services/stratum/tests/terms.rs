//! Changes of the pool's terms reach connected miners.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::{Account, Scheme, Settings};
use raftpool_ledger::testing::{finalize_version, move_funds};
use raftpool_stratum::Unavailable;
use raftpool_testkit::with_timeout;
use raftpool_xelis_testkit::*;

/// Starts a pool whose default scheme is PPS, and whose reserve is exhausted by one share.
async fn pps_pool(change: impl FnOnce(&mut Settings)) -> Pool {
    let cluster = GatedCluster::new();
    cluster.command(1, finalize_version(1));
    cluster.change_settings(|settings| {
        settings.pps_offered = true;
        settings.set_default_scheme(Scheme::Pps);
        change(settings);
    });
    fund(&cluster, 1);
    Pool::over(config(), cluster, 1).await
}

fn fund(cluster: &GatedCluster, blocks: u64) {
    let deposit = move_funds(Account::Deposits, Account::Reserve, blocks * EXPECTED_REWARD_ATOMIC);
    assert_eq!(cluster.command(1, deposit), Outcome::Done);
}

/// Guarantee P6.
#[tokio::test]
async fn pps_only_pool_releases_its_miners_until_the_reserve_is_funded() {
    let pool = pps_pool(|settings| {
        settings.pplns_offered = false;
        settings.solo_offered = false;
    })
    .await;
    let mut client = pool.miner(MINER, "x").await;
    assert!(is_accepted(&client.share(1).await));
    client.assert_closed_with("reserve").await;
    let reason = with_timeout(pool.availability.until_unavailable()).await;
    assert_eq!(reason, Unavailable::ReserveExhausted);

    fund(&pool.cluster, 10);
    with_timeout(pool.availability.until_available()).await;
    assert!(is_accepted(&pool.miner(MINER, "x").await.share(1).await));
}

#[tokio::test]
async fn only_miners_whose_scheme_cannot_be_paid_are_released() {
    let pool = pps_pool(|settings| settings.pplns_offered = false).await;
    let mut solo = pool.miner(OTHER_MINER, "scheme=solo").await;
    let mut pps = pool.miner(MINER, "x").await;
    assert!(is_accepted(&pps.share(1).await));
    pps.assert_closed_with("reserve").await;
    let mut again = pool.connect().await;
    again.send_login(MINER, "x").await;
    again.assert_closed_with("reserve").await;
    assert!(is_accepted(&solo.share(1).await));
    assert_eq!(pool.availability.current(), Ok(()));

    pool.cluster.change_settings(|settings| settings.solo_offered = false);
    solo.assert_closed_with("solo is not offered").await;
}

#[tokio::test]
async fn connected_worker_falls_back_to_pplns_and_returns_without_a_rejection() {
    let pool = pps_pool(|_| {}).await;
    let mut client = pool.miner(&worker("rig"), "d=1").await;
    let mut height = 100;
    let mut mine_until = async |scheme, fallback_from| loop {
        height += 1;
        pool.new_template(template(height));
        let job = client.next_job().await;
        assert!(is_accepted(&client.submit(&job.id, 1).await));
        let worker = pool.ledger_worker(MINER, "rig").unwrap();
        if worker.scheme == Some(scheme) {
            return assert_eq!(worker.fallback_from, fallback_from);
        }
    };
    mine_until(Scheme::Pps, None).await;
    mine_until(Scheme::Pplns, Some(Scheme::Pps)).await;
    fund(&pool.cluster, 10);
    mine_until(Scheme::Pps, None).await;
}
