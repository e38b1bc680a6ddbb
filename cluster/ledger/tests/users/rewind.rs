//! Tests of rewinding a ledger whose time was advanced by an incorrect clock.

use prost::encoding::encode_varint;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::testing::ban_worker;

use super::fixture::*;

const NOW_MS: u64 = 20_000 * DAY_MS + 12 * HOUR_MS;
const FUTURE_MS: u64 = NOW_MS + 366 * DAY_MS + 1_234;

fn rewind(time_ms: u64) -> Body {
    let reason = "wrong clock".into();
    Body::RewindTime(RewindTime { time_ms, reason })
}

fn credit_until_done(ledger: &mut TestLedger) {
    while ledger.view().is_credit_due(ledger.now_ms).unwrap() {
        ledger.apply_ok(Body::CreditMiners(CreditMiners {}));
    }
}

/// Settles a block found by `a`, with a fee of 1,000.
fn earn(ledger: &mut TestLedger) {
    let mut hash = [0xee; 32];
    hash[..8].copy_from_slice(&ledger.index.to_be_bytes());
    let share = Share { scheme: Scheme::Solo.into(), ..sample_share("a", 1, 100) };
    ledger.apply_ok(record_block(hash, ledger.index, share));
    ledger.apply_ok(settle_block(hash, 10_000, ledger.index));
}

/// Returns a ledger with work, a credit, a payout, a session and a ban dated in the future. Half of
/// every fee is rebated.
fn ledger_in_future() -> TestLedger {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.now_ms = NOW_MS;
    let incentives = Incentives {
        tiers: vec![FeeTier { rebate_bps: 5_000, ..FeeTier::default() }],
        ..Incentives::default()
    };
    ledger.apply_ok(change_settings(Settings {
        solo_fee_bps: 1_000,
        incentives: Some(incentives.into()),
        ..sample_settings()
    }));
    credit_until_done(&mut ledger);
    earn(&mut ledger);
    for time_ms in [FUTURE_MS - 2 * DAY_MS, FUTURE_MS] {
        ledger.now_ms = time_ms;
        ledger.work("a", &["w", "new"]);
    }
    credit_until_done(&mut ledger);
    ledger.sweep();
    ledger.apply_ok(log_in(1, CredentialKind::Session, "future"));
    ledger.reserve(1);
    ledger.sign("a");
    ledger.apply_ok(ban_worker("b", "w", "test", FUTURE_MS + HOUR_MS));
    ledger.sweep();
    ledger.now_ms = NOW_MS + MINUTE_MS;
    ledger
}

#[test]
fn rewind_removes_future_timestamps_and_changes_no_amounts() {
    let mut ledger = ledger_in_future();
    let accounts = ledger.view().accounts().unwrap();
    assert!(ledger.authenticates("future"));
    ledger.assert_invalid(rewind(FUTURE_MS), "time_ms");
    ledger.apply_ok(rewind(ledger.now_ms));

    let view = ledger.view();
    assert_eq!(view.time_ms().unwrap(), ledger.now_ms);
    assert_eq!(view.last_payout_ms().unwrap(), ledger.now_ms);
    assert_eq!(view.accounts().unwrap(), accounts);
    assert!(!ledger.authenticates("future"));
    let mut future = Vec::new();
    encode_varint(FUTURE_MS, &mut future);
    for (key, value) in ledger.state.pairs() {
        let has = |bytes: &[u8], part: &[u8]| bytes.windows(part.len()).any(|at| at == part);
        let is_future = has(value, &future) || has(key, &FUTURE_MS.to_be_bytes());
        assert!(!is_future, "record {:#x}", key[4]);
    }
    assert_eq!(raftpool_ledger::verify(&ledger.state).unwrap(), []);
}

#[test]
fn fees_are_rebated_once_when_a_rewound_day_recurs() {
    let mut ledger = ledger_in_future();
    ledger.apply_ok(rewind(ledger.now_ms));
    for day in [1, 2, 365, 366, 367] {
        ledger.now_ms = NOW_MS + day * DAY_MS;
        credit_until_done(&mut ledger);
        earn(&mut ledger);
        ledger.work("a", &["w"]);
        assert_eq!(raftpool_ledger::verify(&ledger.state).unwrap(), []);
    }
    ledger.now_ms += DAY_MS;
    credit_until_done(&mut ledger);
    // Seven blocks, each paying 9,000 plus a rebate of 500.
    let miner = ledger.view().miner("a").unwrap().unwrap();
    assert_eq!(miner.earned_atomic, 7 * 9_500);
}

#[test]
fn account_survives_a_time_jump_if_its_address_mines_again() {
    let mut ledger = TestLedger::new();
    ledger.now_ms = FUTURE_MS;
    ledger.sweep();
    ledger.work("a", &["w"]);
    ledger.now_ms += 8 * DAY_MS;
    ledger.sweep();
    assert_eq!(ledger.user().found_idle_at_ms, 0);
}

#[test]
fn second_concurrent_settings_change_is_rejected() {
    let mut ledger = TestLedger::new();
    let change = |pplns_fee_bps| {
        Body::ChangeSettings(ChangeSettings {
            settings: Some(Settings { pplns_fee_bps, ..sample_settings() }),
            reason: "test".into(),
            replaces: Some(sample_settings().into()),
        })
    };
    ledger.apply_ok(change(77));
    ledger.assert_rejected(change(88), Rejection::SettingsChanged);
    assert_eq!(ledger.view().settings().unwrap().unwrap().pplns_fee_bps, 77);
}
