//! Logins with an integrated address, such as an exchange's.

use raftpool_chain::{Address, Network};
use raftpool_ledger::testing::finalize_version;
use raftpool_xelis_testkit::*;
use serde_json::json;

/// Returns an integrated address with the longest possible string as its data.
fn integrated(plain: &str) -> String {
    let plain = Address::parse(plain, Network::Devnet).unwrap();
    let address = plain.with_json(&json!("7".repeat(255)), Network::Devnet);
    address.unwrap().as_str().to_owned()
}

#[tokio::test]
async fn integrated_address_has_own_balance_after_upgrade_is_finalized() {
    let cluster = GatedCluster::new();
    let pool = Pool::over(config(), cluster.clone(), 1).await;
    let address = integrated(MINER);
    let early = pool.connect().await.authorize(&address, "x").await;
    assert_rejected(&early, 24, "finished its upgrade");

    cluster.command(0, finalize_version(1));
    let mut client = pool.miner(&format!("{address}.rig1"), "x").await;
    assert!(is_accepted(&client.share(1).await));
    let mut getwork = pool.getwork_miner(&address, "rig2").await;
    let work = getwork.job.as_ref().unwrap().solve(0, 1, true, 0);
    assert_eq!(getwork.submit(&work).await, Ok(()));
    assert_eq!(pool.ledger_miner(&address).unwrap().shares, 2);
    assert!(pool.ledger_miner(MINER).is_none());

    let own = pool.connect().await.authorize(&integrated(POOL), "x").await;
    assert_rejected(&own, 24, "its own wallet");
}

#[tokio::test]
async fn address_with_128_bit_number_is_rejected_with_reason() {
    let cluster = GatedCluster::new();
    let pool = Pool::over(config(), cluster.clone(), 1).await;
    cluster.command(0, finalize_version(1));
    let key = *Address::parse(MINER, Network::Devnet).unwrap().public_key();
    // The number by itself, and as the only item of a list.
    for tags in [&[0, 6][..], &[1, 1, 0, 6][..]] {
        let data = [tags, &1_u128.to_be_bytes()].concat();
        let address = Address::with_data(key, data, Network::Devnet).unwrap();
        let response = pool.connect().await.authorize(address.as_str(), "x").await;
        assert_rejected(&response, 24, "128-bit number");
    }
}
