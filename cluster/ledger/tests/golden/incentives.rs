//! A whole daily run with rebates, a commission and a bonus, and the first step of another.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::*;
use raftpool_ledger::testing::*;

use super::scenario::{settings, share};

pub const STEP: Body = Body::CreditMiners(CreditMiners {});

pub fn scenario() -> Vec<Body> {
    let rules = Incentives {
        tiers: vec![
            FeeTier { hashrate_min: 0, days_min: 1, rebate_bps: 2_000 },
            FeeTier { hashrate_min: 5, days_min: 0, rebate_bps: 4_000 },
        ],
        address_rebates_bps: [("b".into(), 3_000), ("c".into(), 2_500)].into(),
        referral_bps: 1_000,
        bonus: Some(BonusRules {
            period: BonusPeriod::Week.into(),
            mark_bps: 100,
            days_min: 1,
            fee_part_bps: 500,
            pot_min_atomic: 10,
        }),
    };
    let referrer = SetReferrer { code: "goldcode".into(), payee: "b".into() };
    vec![
        change_settings(Settings { incentives: Some(Box::new(rules)), ..settings() }),
        move_funds(Account::Deposits, Account::Bonus, 5_000),
        register_user(4, "referrer", "first"),
        follow_address("first", "b"),
        log_in(4, CredentialKind::Session, "second"),
        as_user("second", Change::SetReferrer(referrer)),
        Body::OpenOwnerSession(OpenOwnerSession {
            miner: "a".into(),
            session_hash: vec![4; 32],
            challenge: vec![4; 16],
            expires_at_ms: 21_000_000,
        }),
        Body::ChangeByOwner(ChangeByOwner {
            miner: "a".into(),
            session_hash: vec![4; 32],
            referral_code: "goldcode".into(),
            ..ChangeByOwner::default()
        }),
        credit_shares(2, vec![share("a", Scheme::Pps, 33), share("b", Scheme::Fpps, 33)]),
        record_block([11; 32], 90, share("a", Scheme::Pplns, 10)),
        record_block([12; 32], 91, share("c", Scheme::Solo, 10)),
        settle_block([11; 32], 100_007, 100),
        settle_block([12; 32], 100_007, 101),
        STEP,
        STEP,
        STEP,
        credit_shares(3, vec![share("a", Scheme::Pps, 33)]),
        STEP,
        credit_shares(4, vec![share("b", Scheme::Pps, 33)]),
    ]
}
