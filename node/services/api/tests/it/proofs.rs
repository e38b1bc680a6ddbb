//! A payout's transaction key is available only to the operator and to payees who have proven
//! ownership.

use std::sync::Arc;

use anyhow::Result;
use raftpool_api::paths;
use raftpool_ledger::archive::ArchivedCluster;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::SignPayout;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::MemoryArchive;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::Value;

use crate::owners::{create_session, miner_path, send, status_and_code};
use crate::socket::AdminSocket;
use crate::support::{ALICE, BOB, TestPool, keys};

/// A main key and two additional keys.
const KEY: [u8; 96] = [0xc3; 96];
const PROOF: &str = "payouts/3/proof";

/// Creates a pool in which payout 3, to Alice, has three variants. `confirm` executes the second.
async fn with_signed_payout() -> Result<TestPool> {
    let pool = TestPool::with_accounts().await?;
    pool.confirm(2)?;
    pool.reserve(3, &[(ALICE, 60_000)])?;
    for (hash, key) in [(0xe1, [0xd1; 96]), (0xa3, KEY), (0xe2, [0xd2; 96])] {
        pool.propose(Body::SignPayout(SignPayout {
            payout_id: 3,
            tx_hash: vec![hash; 32],
            tx: b"signed bytes".to_vec(),
            fee_atomic: 800,
            reference_topoheight: 300,
            term: 1,
            coin_data: key.to_vec(),
        }))?;
    }
    Ok(pool)
}

fn check(proof: &Value) {
    assert_eq!(proof["tx_hash"], "a3".repeat(32), "{proof}");
    assert_eq!(proof["tx_key"], hex::encode(KEY));
}

#[tokio::test]
async fn only_a_proven_payee_gets_the_key_of_the_executed_variant() -> Result<()> {
    let pool = with_signed_payout().await?;
    let (alice, bob) = (create_session(&pool, ALICE).await?, create_session(&pool, BOB).await?);
    let get = async |address: &str, rest: &str, session: Option<&str>| {
        send(&pool, Method::GET, &miner_path(address, rest), session, None).await
    };
    let unconfirmed = get(ALICE, PROOF, Some(&alice)).await?;
    assert_eq!(status_and_code(unconfirmed).await?.0, 404);
    pool.confirm(3)?;
    let response = get(ALICE, PROOF, Some(&alice)).await?;
    assert_eq!(response.headers()["cache-control"], "no-store");
    check(&response.json().await?);
    for (address, rest, session, status) in [
        (ALICE, PROOF, None, 401),
        (ALICE, PROOF, Some(bob.as_str()), 401),
        (BOB, PROOF, Some(bob.as_str()), 404),
        // A payout without a key, and one that does not exist.
        (ALICE, "payouts/1/proof", Some(alice.as_str()), 404),
        (ALICE, "payouts/4/proof", Some(alice.as_str()), 404),
    ] {
        let response = get(address, rest, session).await?;
        assert_eq!(status_and_code(response).await?.0, status, "{address} {rest}");
    }
    let lists = ["payouts", "payouts.csv", "statement"].map(|rest| miner_path(ALICE, rest));
    for path in lists.iter().map(String::as_str).chain(["/api/v1/payouts/3"]) {
        let text = pool.get(path).await?.error_for_status()?.text().await?;
        assert!(!text.contains(&hex::encode(&KEY[..32])), "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn account_gets_key_only_as_owner_with_session() -> Result<()> {
    let pool = with_signed_payout().await?;
    pool.confirm(3)?;
    let (browser, path) = (pool.register("farm").await?, miner_path(ALICE, PROOF));
    browser.follow(ALICE).await?;
    browser.get(&path).await?.expect(401)?;
    browser.own("farm", ALICE).await?;
    check(&browser.get(&path).await?.expect(200)?);
    for other in [browser.link().await?, browser.token(false).await?] {
        other.get(&path).await?.expect(401)?;
    }
    Ok(())
}

#[tokio::test]
async fn key_survives_pruning_and_operator_reads_it_without_archive() -> Result<()> {
    let first = with_signed_payout().await?;
    first.confirm(3)?;
    for _ in 0..140 {
        first.clock.advance(86_400_000);
        first.credit(BOB, "rig", 10)?;
    }
    let archive = Arc::new(MemoryArchive::default());
    let pool = first
        .add_node(
            keys(),
            |_| {},
            |cluster| Arc::new(ArchivedCluster::new(cluster, archive.clone())),
        )
        .await?;
    let archived = archive.catch_up(&pool.cluster, CoinId::DEFAULT);
    archived.map_err(anyhow::Error::msg)?;
    let stored = LedgerView::new(&pool.cluster.state()).stored_payout(3)?;
    assert!(stored.is_some_and(|payout| payout.payees.is_empty()));

    let socket = AdminSocket::over(&pool.cluster).await?;
    check(&socket.get(paths::PAYMENT_PROOF.with_segment("3").path()).await?);
    let (session, path) = (create_session(&pool, ALICE).await?, miner_path(ALICE, PROOF));
    let response = send(&pool, Method::GET, &path, Some(&session), None).await?;
    check(&response.json().await?);
    Ok(())
}
