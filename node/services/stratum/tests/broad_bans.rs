//! Bans of wallet addresses and IP networks.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ImposeBan, LiftBroadBan};
use raftpool_xelis_testkit::getwork::assert_upgrade_rejected;
use raftpool_xelis_testkit::*;

const NOW_MS: u64 = 1_700_000_000_000;

fn ban(pool: &Pool, miner: &str, network: &str) {
    let ban = Body::ImposeBan(ImposeBan {
        miner: miner.into(),
        network: network.into(),
        worker: String::new(),
        reason: "botnet".into(),
        until_ms: NOW_MS + 600_000,
    });
    assert_eq!(pool.cluster.command(NOW_MS, ban), Outcome::Done);
}

#[tokio::test]
async fn address_ban_applies_to_all_protocols_nodes_and_worker_names() {
    let first = Pool::start().await;
    let second = Pool::over(config(), first.cluster.clone(), 2).await;
    let mut local_miner = first.miner(&worker("attic"), "x").await;
    let mut remote_miner = second.miner(&worker("cellar"), "x").await;
    let mut getwork = first.getwork_miner(MINER, "garage").await;
    let mut other = first.miner(OTHER_MINER, "x").await;
    assert!(is_accepted(&local_miner.share(1).await));

    ban(&first, MINER, "");
    local_miner.assert_closed_with("this address is banned").await;
    remote_miner.assert_closed_with("botnet").await;
    assert!(getwork.close_reason().await.contains("botnet"));
    let mut renamed = second.connect().await;
    renamed.send_login(&worker("attic2"), "x").await;
    assert_rejected(&renamed.response(2).await, 24, "this address is banned");
    assert!(is_accepted(&other.share(2).await));
    assert_eq!(first.ledger_miner(MINER).unwrap().shares, 1);

    let lift = Body::LiftBroadBan(LiftBroadBan {
        miner: MINER.into(),
        network: String::new(),
        reason: "test".into(),
    });
    assert_eq!(first.cluster.command(NOW_MS, lift), Outcome::Done);
    let mut back = first.miner(&worker("attic3"), "x").await;
    assert!(is_accepted(&back.share(3).await));
}

/// Guarantee P1.
#[tokio::test]
async fn share_in_flight_during_address_ban_is_credited() {
    let pool = Pool::start().await;
    let mut miner = pool.miner(&worker("attic"), "x").await;
    let mut idle = pool.miner(&worker("attic"), "x").await;
    let job = miner.job.clone().unwrap();
    let waiting = pool.cluster.hold_proposal(miner.send_share(&job.id, 1)).await;
    ban(&pool, MINER, "");
    idle.assert_closed_with("botnet").await;
    pool.cluster.open();
    assert!(is_accepted(&miner.response(waiting).await));
    miner.assert_closed_with("botnet").await;
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn network_ban_applies_behind_proxy_and_does_not_reveal_ip() {
    let pool = proxied(|_| {}).await;
    let connect_from = async |source| {
        let mut client = pool.connect().await;
        client.send_bytes(&proxy_header(source)).await;
        client
    };
    let mut inside = connect_from([203, 0, 113, 7]).await.logged_in(MINER, "x").await;
    let mut outside = connect_from([198, 51, 100, 7]).await.logged_in(MINER, "x").await;
    ban(&pool, "", "203.0.113.0/24");
    inside.assert_closed_with("this IP address is banned").await;

    let mut neighbour = connect_from([203, 0, 113, 8]).await;
    neighbour.send_login(OTHER_MINER, "x").await;
    assert_rejected(&neighbour.response(2).await, 24, "botnet");
    // The public API shows these messages.
    let rejected = pool.server.worker_rejections(OTHER_MINER);
    assert!(!rejected[0].last_message.contains("203.0"), "{rejected:?}");

    assert!(is_accepted(&outside.share(1).await));
    let mut same_name = connect_from([198, 51, 100, 8]).await.logged_in(MINER, "x").await;
    assert!(is_accepted(&same_name.share(2).await));
}

#[tokio::test]
async fn network_ban_closes_xatum_and_rejects_getwork() {
    let pool = Pool::one_port().await;
    let mut xatum = pool.xatum_miner("attic").await;
    ban(&pool, "", "127.0.0.1");
    xatum.assert_closed_with("botnet").await;
    let path = format!("/getwork/{MINER}/garage");
    assert_upgrade_rejected(pool.serve_http().await, &path, 400, "botnet").await;
}
