//! Tests of rewinding a ledger whose time was advanced by an incorrect clock.

use prost::encoding::encode_varint;

use super::books::*;

const NOW_MS: u64 = 20_000 * DAY_MS + 12 * HOUR_MS;
const FUTURE_MS: u64 = NOW_MS + 366 * DAY_MS + 1_234;

fn rewind(time_ms: u64) -> Body {
    let reason = "wrong clock".into();
    Body::RewindTime(RewindTime { time_ms, reason })
}

fn credit_until_done(books: &mut Books) {
    while books.view().is_credit_due(books.now_ms).unwrap() {
        books.done(Body::CreditMiners(CreditMiners {}));
    }
}

/// Settles a block found by `a`, with a fee of 1,000.
fn earn(books: &mut Books) {
    let mut hash = [0xee; 32];
    hash[..8].copy_from_slice(&books.index.to_be_bytes());
    let share = Share { scheme: Scheme::Solo.into(), ..sample_share("a", 1, 100) };
    books.done(record_block(hash, books.index, share));
    books.done(settle_block(hash, 10_000, books.index));
}

/// Returns a ledger with work, a credit, a payout, a session and a ban dated in the future. Half of
/// every fee is rebated.
fn affected() -> Books {
    let mut books = Books::with_contact(Channel::Email);
    books.now_ms = NOW_MS;
    let incentives = Incentives {
        tiers: vec![FeeTier { rebate_bps: 5_000, ..FeeTier::default() }],
        ..Incentives::default()
    };
    books.done(change_settings(Settings {
        solo_fee_bps: 1_000,
        incentives: Some(incentives.into()),
        ..sample_settings()
    }));
    credit_until_done(&mut books);
    earn(&mut books);
    for time_ms in [FUTURE_MS - 2 * DAY_MS, FUTURE_MS] {
        books.now_ms = time_ms;
        books.work("a", &["w", "new"]);
    }
    credit_until_done(&mut books);
    books.sweep();
    books.done(log_in(1, CredentialKind::Session, "future"));
    books.reserve(1);
    books.sign("a");
    books.done(Body::BanWorker(BanWorker {
        miner: "b".into(),
        worker: "w".into(),
        reason: "test".into(),
        until_ms: FUTURE_MS + HOUR_MS,
    }));
    books.sweep();
    books.now_ms = NOW_MS + MINUTE_MS;
    books
}

#[test]
fn a_rewind_leaves_nothing_in_the_future_and_changes_no_amount() {
    let mut books = affected();
    let accounts = books.view().accounts().unwrap();
    assert!(books.is_open("future"));
    books.invalid(rewind(FUTURE_MS), "time_ms");
    books.done(rewind(books.now_ms));

    let view = books.view();
    assert_eq!(view.time_ms().unwrap(), books.now_ms);
    assert_eq!(view.last_payout_ms().unwrap(), books.now_ms);
    assert_eq!(view.accounts().unwrap(), accounts);
    assert!(!books.is_open("future"));
    let mut future = Vec::new();
    encode_varint(FUTURE_MS, &mut future);
    for (key, value) in books.state.pairs() {
        let has = |bytes: &[u8], part: &[u8]| bytes.windows(part.len()).any(|at| at == part);
        let is_future = has(value, &future) || has(key, &FUTURE_MS.to_be_bytes());
        assert!(!is_future, "record {:#x}", key[4]);
    }
    assert_eq!(raftpool_ledger::verify(&books.state).unwrap(), []);
}

#[test]
fn after_a_rewind_every_fee_gets_one_rebate_also_when_the_wrong_day_comes() {
    let mut books = affected();
    books.done(rewind(books.now_ms));
    for day in [1, 2, 365, 366, 367] {
        books.now_ms = NOW_MS + day * DAY_MS;
        credit_until_done(&mut books);
        earn(&mut books);
        books.work("a", &["w"]);
        assert_eq!(raftpool_ledger::verify(&books.state).unwrap(), []);
    }
    books.now_ms += DAY_MS;
    credit_until_done(&mut books);
    // Seven blocks, each paying 9,000 plus a rebate of 500.
    let miner = books.view().miner("a").unwrap().unwrap();
    assert_eq!(miner.earned_atomic, 7 * 9_500);
}

#[test]
fn an_account_survives_a_leap_of_years_if_its_address_works_again() {
    let mut books = Books::new();
    books.now_ms = FUTURE_MS;
    books.sweep();
    books.work("a", &["w"]);
    books.now_ms += 8 * DAY_MS;
    books.sweep();
    assert_eq!(books.user().found_idle_at_ms, 0);
}

#[test]
fn of_two_changes_of_the_same_settings_the_second_is_rejected() {
    let mut books = Books::new();
    let change = |pplns_fee_bps| {
        Body::ChangeSettings(ChangeSettings {
            settings: Some(Settings { pplns_fee_bps, ..sample_settings() }),
            reason: "test".into(),
            replaces: Some(sample_settings().into()),
        })
    };
    books.done(change(77));
    books.refused(change(88), Rejection::SettingsChanged);
    assert_eq!(books.view().settings().unwrap().unwrap().pplns_fee_bps, 77);
}
