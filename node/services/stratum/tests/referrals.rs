//! Referral codes in logins.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Incentives, SetReferrer};
use raftpool_ledger::testing::{as_user, finalize_version, follow_address, register_user};
use raftpool_xelis_testkit::*;

async fn mine(pool: &Pool, user: &str, password: &str, shares: u64) {
    let mut client = pool.miner(user, password).await;
    let job = client.job.clone().unwrap();
    let mut from = 0;
    for _ in 0..shares {
        let nonce = client.find_nonce(&job, job.difficulty, true, from);
        assert!(is_accepted(&client.submit(&job.id, nonce).await));
        from = nonce + 1;
    }
}

/// Starts a pool in which user 1 has the code `abcd2345`.
async fn pool_with_referrer() -> Pool {
    let pool = Pool::start().await;
    mine(&pool, OTHER_MINER, "x", 1).await;
    let done = |body| assert_eq!(pool.cluster.command(1, body), Outcome::Done);
    done(finalize_version(1));
    let incentives = Incentives { referral_bps: 1_000, ..Incentives::default() };
    pool.cluster.change_settings(|settings| settings.incentives = Some(incentives.into()));
    done(register_user(1, "farm", "s"));
    done(follow_address("s", OTHER_MINER));
    let referrer = SetReferrer { code: "abcd2345".into(), payee: OTHER_MINER.into() };
    done(as_user("s", Change::SetReferrer(referrer)));
    pool
}

#[tokio::test]
async fn only_first_share_carries_code_and_binds_address() {
    let pool = pool_with_referrer().await;
    mine(&pool, MINER, "ref=ABCD2345", 2).await;
    let referral = pool.read(|view| view.referral(MINER));
    assert_eq!(referral.map(|referral| referral.user_id), Some(1));
    let proposals = pool.cluster.memory.proposals().into_iter();
    let shares = proposals.flat_map(|command| match command.body {
        Some(Body::CreditShares(batch)) => batch.shares,
        _ => Vec::new(),
    });
    let codes: Vec<String> = shares.map(|share| share.referral_code).collect();
    assert_eq!(codes, ["", "abcd2345", ""]);
}

/// Guarantee P1.
#[tokio::test]
async fn invalid_code_does_not_reject_login_or_share() {
    let pool = pool_with_referrer().await;
    mine(&pool, MINER, "ref=invented", 1).await;
    mine(&pool, MINER, "ref=abcd2345", 1).await;
    assert_eq!(pool.read(|view| view.referral(MINER)), None);
}
