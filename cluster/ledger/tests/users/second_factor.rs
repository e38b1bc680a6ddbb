//! What `Rule::SecondFactorByDefault` means for a pool's operators.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::Rule;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::state::MemoryState;

use super::fixture::*;
use SecondFactorRule::{Auto, Optional, Required};

const VERSION: u32 = Rule::SecondFactorByDefault.version();

fn set(rule: SecondFactorRule) -> Body {
    change_settings(Settings { operator_second_factor: rule.into(), ..sample_settings() })
}

/// Returns a pool that was created under one command version, and is about to finalize the rule.
fn pool(created_with: u32, rule: SecondFactorRule) -> TestLedger {
    let mut pool = TestLedger {
        state: MemoryState::default(),
        now_ms: DAY_MS,
        author: "owner".into(),
        index: 0,
        coin: CoinId::DEFAULT,
    };
    pool.apply_ok(finalize_at(created_with, 1));
    pool.apply_ok(set(rule));
    pool.apply_ok(finalize_at(VERSION - 1, 1));
    pool
}

/// Returns whether the owner, who has no second factor, can make a change in the panel.
fn can_act(pool: &TestLedger) -> bool {
    let mut pool = pool.clone();
    pool.apply_ok(log_in(1, CredentialKind::PanelSession, "panel"));
    let resume = PausePayouts { paused: false, reason: "test".into(), ..PausePayouts::default() };
    match pool.run(as_operator("panel", Body::PausePayouts(resume))) {
        Outcome::Rejected(rejection) => {
            assert_eq!(rejection, OperatorFactorNeeded.into());
            false
        }
        _ => true,
    }
}

fn stored(pool: &TestLedger) -> SecondFactorRule {
    pool.view().settings().unwrap().unwrap().operator_second_factor()
}

#[test]
fn finalization_and_restore_keep_what_operators_need() {
    let restore = RecordRestore { version: VERSION, reason: "test".into(), ..Default::default() };
    for raise in [finalize_at(VERSION, 1), Body::RecordRestore(restore)] {
        for (created_with, rule, stored_after, is_needed) in [
            (3, Auto, Optional, false),
            (3, Required, Required, true),
            (11, Auto, Auto, true),
            (11, Optional, Optional, false),
        ] {
            let mut pool = pool(created_with, rule);
            pool.apply_ok(create_user(1, "owner", Role::Owner));
            assert_eq!(can_act(&pool), !is_needed, "{created_with} {rule:?}");
            pool.apply_ok(raise.clone());
            let settings = pool.view().settings().unwrap().unwrap();
            assert_eq!(pool.view().operators_need_second_factor(&settings).unwrap(), is_needed);
            assert_eq!(stored(&pool), stored_after, "{created_with} {rule:?}");
        }
    }
}

#[test]
fn stored_value_is_audited_and_auto_no_longer_depends_on_the_age() {
    let mut pool = pool(3, Auto);
    pool.apply_ok(create_user(1, "owner", Role::Owner));
    pool.apply_ok(finalize_at(VERSION, 1));
    let audited = pool.view().settings_before(u64::MAX, 1).unwrap().unwrap();
    assert_eq!(audited.operator_second_factor(), Optional);
    assert!(can_act(&pool));
    pool.apply_ok(set(Auto));
    assert!(!can_act(&pool));
}

#[test]
fn first_operator_of_an_old_pool_needs_a_second_factor() {
    let mut pool = pool(3, Auto);
    pool.apply_ok(finalize_at(VERSION, 1));
    pool.apply_ok(create_user(1, "owner", Role::Owner));
    assert_eq!((stored(&pool), can_act(&pool)), (Auto, false));
}
