//! Bans of wallet addresses and IP networks.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ImposeBan, LiftBroadBan};

use super::arrivals::{proxied, proxy_header};
use crate::harness::getwork::assert_turned_away;
use crate::harness::*;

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
async fn an_address_ban_closes_every_protocol_on_every_node_and_survives_a_rename() {
    let first = Pool::start().await;
    let second = Pool::over(config(), first.cluster.clone(), 2).await;
    let mut here = first.miner(&worker("attic"), "x").await;
    let mut there = second.miner(&worker("cellar"), "x").await;
    let mut getwork = first.getwork_miner(MINER, "garage").await;
    let mut other = first.miner(OTHER_MINER, "x").await;
    assert!(is_accepted(&here.share(1).await));

    ban(&first, MINER, "");
    here.assert_closed_with("this address is banned").await;
    there.assert_closed_with("botnet").await;
    assert!(getwork.last_words().await.contains("botnet"));
    let mut renamed = second.connect().await;
    renamed.ask_in(&worker("attic2"), "x").await;
    assert_refused(&renamed.answer(2).await, 24, "this address is banned");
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

/// Promise P1.
#[tokio::test]
async fn a_share_in_flight_when_its_address_is_banned_is_accepted_and_credited() {
    let pool = Pool::start().await;
    let mut miner = pool.miner(&worker("attic"), "x").await;
    let mut idle = pool.miner(&worker("attic"), "x").await;
    let job = miner.job.clone().unwrap();
    let waiting = pool.cluster.hold_up(miner.send_share(&job.id, 1)).await;
    ban(&pool, MINER, "");
    idle.assert_closed_with("botnet").await;
    pool.cluster.open();
    assert!(is_accepted(&miner.answer(waiting).await));
    miner.assert_closed_with("botnet").await;
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn a_network_ban_applies_to_the_source_behind_a_proxy_and_names_no_ip_address() {
    let pool = proxied(|_| {}).await;
    let bring = async |source| {
        let mut client = pool.connect().await;
        client.send_bytes(&proxy_header(source)).await;
        client
    };
    let mut inside = bring([203, 0, 113, 7]).await.logged_in(MINER, "x").await;
    let mut outside = bring([198, 51, 100, 7]).await.logged_in(MINER, "x").await;
    ban(&pool, "", "203.0.113.0/24");
    inside.assert_closed_with("this IP address is banned").await;

    let mut neighbour = bring([203, 0, 113, 8]).await;
    neighbour.ask_in(OTHER_MINER, "x").await;
    assert_refused(&neighbour.answer(2).await, 24, "botnet");
    // The public API shows these messages.
    let rejected = pool.server.refused_workers_of(OTHER_MINER);
    assert!(!rejected[0].last_words.contains("203.0"), "{rejected:?}");

    assert!(is_accepted(&outside.share(1).await));
    let mut same_name = bring([198, 51, 100, 8]).await.logged_in(MINER, "x").await;
    assert!(is_accepted(&same_name.share(2).await));
}

#[tokio::test]
async fn a_network_ban_closes_xatum_and_rejects_getwork() {
    let pool = Pool::one_port().await;
    let mut xatum = pool.xatum_miner("attic").await;
    ban(&pool, "", "127.0.0.1");
    xatum.assert_closed_with("botnet").await;
    let path = format!("/getwork/{MINER}/garage");
    assert_turned_away(pool.serve_http().await, &path, 400, "botnet").await;
}
