//! The durability guarantees of share responses: guarantees P1, P2 and P6.

use std::collections::BTreeSet;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::Fault;
use raftpool_stratum::StratumConfig;

use crate::harness::clock::hide_stalls;
use crate::harness::*;

/// Returns the IDs of all proposed non-empty batches, one per attempt.
fn batch_ids(pool: &Pool) -> Vec<(u64, u64, u64)> {
    let id = |command: raftpool_ledger::command::Command| match command.body {
        Some(Body::CreditShares(credit)) if !credit.shares.is_empty() => {
            credit.batch.map(|id| (id.node_id, id.epoch, id.sequence))
        }
        _ => None,
    };
    let proposals = pool.cluster.memory.proposals();
    proposals.into_iter().filter_map(id).collect()
}

#[tokio::test]
async fn nothing_is_accepted_before_it_is_committed() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    let share = pool.cluster.hold_up(client.send_share(&job.id, 1)).await;
    // Output is ordered, so receiving the pong first proves that the share has no response yet.
    client.send(r#"{"id":7,"method":"mining.ping"}"#).await;
    assert_eq!(client.line().await["method"], "mining.pong");
    assert!(pool.ledger_miner(MINER).is_none());
    pool.cluster.open();
    assert!(is_accepted(&client.answer(share).await));
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn a_batch_whose_answer_was_lost_is_credited_once() {
    for fault in FAULTS {
        let pool = Pool::start().await;
        let mut client = pool.miner(MINER, "x").await;
        pool.cluster.memory.fail_next(3, fault);
        assert!(is_accepted(&client.share(1).await), "{fault:?}");
        assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1, "{fault:?}");
        let ids = batch_ids(&pool);
        assert_eq!(ids.len(), 4, "{fault:?}");
        assert_eq!(ids.iter().collect::<BTreeSet<_>>().len(), 1, "the same id each time");

        assert!(is_accepted(&client.share(2).await));
        assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 2);
    }
}

#[tokio::test]
async fn a_share_the_books_refused_is_never_accepted_because_the_answer_was_lost() {
    for (fault, reason) in
        [(Fault::UnknownApplied, "solo"), (Fault::UnknownForgotten, "may not count")]
    {
        let pool = Pool::start().await;
        let mut client = pool.miner(MINER, "scheme=solo").await;
        pool.cluster.change_settings(|settings| settings.solo_offered = false);
        pool.cluster.memory.fail_next(1, fault);
        assert_refused(&client.share(1).await, 20, reason);
        assert_eq!(batch_ids(&pool).len(), 2, "it was proposed again");
        assert_eq!(pool.totals().shares, 0);
    }
}

#[tokio::test]
async fn without_a_quorum_shares_get_an_error_and_jobs_go_on() {
    hide_stalls();
    let pool = Pool::configured(|config| config.no_quorum_wait_ms = 300).await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    pool.cluster.close();
    let share = client.send_share(&job.id, 1).await;
    pool.new_template(template(101));
    let next = client.next_job().await;
    assert_eq!(next.work_hash, template(101).work_hash.0);
    assert_refused(&client.answer(share).await, 20, "quorum");

    // The outcome of the first attempt is unknown, so a resubmission is rejected.
    assert_eq!(refusal(&client.submit(&job.id, 1).await).0, 20);
    pool.cluster.open();
    assert!(is_accepted(&client.submit(&next.id, 2).await));
    assert_eq!(pool.metric("batches_total", Some("no_quorum")), 1.0);
}

#[tokio::test]
async fn a_share_that_was_certainly_not_stored_may_be_sent_again() {
    hide_stalls();
    let pool = Pool::configured(|config| config.no_quorum_wait_ms = 200).await;
    let mut client = pool.miner(MINER, "x").await;
    pool.cluster.memory.fail_next(1_000, Fault::NotAccepted);
    assert_eq!(refusal(&client.share(1).await).0, 20);
    pool.cluster.memory.heal();
    assert!(is_accepted(&client.share(1).await));
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn under_random_faults_accepted_shares_are_in_the_ledger_and_none_twice() {
    hide_stalls();
    const SHARES: u64 = 40;
    for (seed, faults) in [(3_u64, 20), (77, 45), (2_024, 60)] {
        println!("seed {seed}, {faults} faults");
        let mut one_by_one =
            StratumConfig { no_quorum_wait_ms: 150, batch_shares_max: 1, ..config() };
        // The duplicates of the second round can reach the ban threshold before its last share.
        one_by_one.bans.bad_percent = 0;
        let pool = Pool::with(one_by_one).await;
        let mut client = pool.miner(MINER, "x").await;
        let job = client.job.clone().unwrap();
        let mut random = seed;
        for _ in 0..faults {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let fault = FAULTS[usize::try_from((random >> 33) % 3).unwrap()];
            pool.cluster.memory.fail_next(1, fault);
        }
        let mut accepted = 0;
        // Send twice, like a miner that was told that its share may not count.
        for round in 0..2 {
            for nonce in 0..SHARES {
                client.send_share(&job.id, nonce).await;
            }
            for _ in 0..SHARES {
                let answer = client.line().await;
                match is_accepted(&answer) {
                    true => accepted += 1,
                    false => assert!([20, 22].contains(&refusal(&answer).0), "{answer}"),
                }
            }
            println!("{accepted} accepted after round {round}");
            pool.cluster.memory.heal();
        }
        let credited = pool.ledger_miner(MINER).unwrap().shares;
        assert!(
            (accepted..=SHARES).contains(&credited),
            "{accepted} accepted, {credited} credited"
        );
        assert!(accepted > 0);
    }
}

#[tokio::test]
async fn waiting_for_a_verifier_is_not_waiting_for_a_quorum() {
    hide_stalls();
    let pool = Pool::configured(|config| config.no_quorum_wait_ms = 400).await;
    let mut clients = Vec::new();
    for _ in 0..8 {
        clients.push(pool.miner(MINER, "x").await);
    }
    // Hashing these takes longer than the quorum timeout.
    for client in &mut clients {
        let job = client.job.clone().unwrap();
        for nonce in 0..60 {
            client.send_share(&job.id, nonce).await;
        }
    }
    for client in &mut clients {
        for _ in 0..60 {
            let answer = client.line().await;
            assert!(is_accepted(&answer), "{answer}");
        }
    }
}

#[tokio::test]
async fn many_shares_become_few_batches() {
    let pool = Pool::configured(|config| config.batch_linger_ms = 20).await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    pool.cluster.close();
    let mut ids = BTreeSet::new();
    for nonce in 0..60 {
        ids.insert(client.send_share(&job.id, nonce).await);
    }
    until("all are hashed", || pool.histogram("hash_seconds") == 60).await;
    pool.cluster.open();
    for _ in 0..60 {
        let answer = client.line().await;
        assert!(is_accepted(&answer), "{answer}");
        assert!(ids.remove(&answer["id"].as_u64().unwrap()));
    }
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 60);
    assert!(batch_ids(&pool).len() < 60);
}
