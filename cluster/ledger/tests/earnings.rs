//! Hourly totals give the same earnings as the journal (guarantee P8), without reading it.

use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::testing::finalize_at;
use raftpool_testkit::{Random, seed};

use crate::incentives::pool::*;

/// Settles a solo block of miner `a`, whose fee is 0.
fn earn(ledger: &mut TestLedger, amount_atomic: u64) {
    let mut hash = [0; 32];
    hash[..8].copy_from_slice(&ledger.index.to_be_bytes());
    let share = Share { scheme: Scheme::Solo.into(), ..sample_share("a", 1, 1) };
    ledger.apply_ok(record_block(hash, ledger.index, share));
    ledger.apply_ok(settle_block(hash, amount_atomic, ledger.index));
}

fn without_fee(version: u32) -> TestLedger {
    let mut ledger = TestLedger::of_version(version);
    ledger.apply_ok(change_settings(Settings { solo_fee_bps: 0, ..sample_settings() }));
    ledger
}

#[test]
fn earnings_equal_the_rewards_of_any_period_across_an_upgrade_and_a_rewind() {
    let mut random = Random::new(seed(5));
    let mut ledger = without_fee(12);
    let mut rewards: Vec<(u64, u64)> = Vec::new();
    for step in 0..600 {
        let pause_max_ms = random.pick(&[MINUTE_MS, HOUR_MS, DAY_MS]);
        ledger.now_ms += random.below(pause_max_ms);
        let amount_atomic = 1 + random.below(1_000);
        earn(&mut ledger, amount_atomic);
        rewards.push((ledger.now_ms, amount_atomic));
        ledger.apply_ok(move_miner_funds(Account::Deposits, Account::Mature, "a", 7));
        if step == 100 {
            ledger.apply_ok(finalize_at(13, 1));
        } else if step == 400 {
            ledger.now_ms -= 3 * DAY_MS;
            let time_ms = ledger.now_ms;
            ledger.apply_ok(Body::RewindTime(RewindTime { time_ms, reason: "test".into() }));
            for (earned_at_ms, _) in &mut rewards {
                *earned_at_ms = time_ms.min(*earned_at_ms);
            }
        }
        let start_ms = ledger.now_ms.saturating_sub(random.below(20 * DAY_MS));
        let period = start_ms..(start_ms + random.below(20 * DAY_MS)).next_multiple_of(HOUR_MS);
        let expected = rewards.iter().filter(|(time_ms, _)| period.contains(time_ms));
        let expected_atomic: u64 = expected.map(|(_, amount_atomic)| amount_atomic).sum();
        let found = ledger.view().earnings("a", period, &mut 1_000).unwrap().unwrap();
        assert_eq!(found.work_atomic, expected_atomic, "step {step}");
    }
}

#[test]
fn fourteen_days_need_no_line_and_the_last_24_hours_those_of_one_hour() {
    let mut ledger = without_fee(13);
    for _ in 0..16 * 24 * 3 {
        ledger.now_ms += 20 * MINUTE_MS;
        earn(&mut ledger, 10);
    }
    let view = ledger.view();
    let earned = |start_ms, end_ms, mut lines_max| {
        view.earnings("a", start_ms..end_ms, &mut lines_max).unwrap().map(|it| it.work_atomic)
    };
    let today_ms = ledger.now_ms;
    assert_eq!(earned(today_ms, today_ms + DAY_MS, 0), Some(10));
    for days_ago in 1..=14 {
        let start_ms = today_ms - days_ago * DAY_MS;
        assert_eq!(earned(start_ms, start_ms + DAY_MS, 0), (days_ago < 14).then_some(720));
    }
    assert_eq!(earned(today_ms - DAY_MS + 1, today_ms + DAY_MS, 2), Some(720));
}

#[test]
fn paid_work_and_rebates_are_earnings() {
    let mut ledger = TestLedger::on(MONDAY, only_tiers(&[tier(0, 0, 4_000)]));
    ledger.now_ms += HOUR_MS;
    let period = ledger.now_ms..ledger.now_ms + 3 * DAY_MS;
    ledger.mine("a", 1);
    ledger.end_day();
    let found = ledger.view().earnings("a", period, &mut 0).unwrap().unwrap();
    assert_eq!(found.work_atomic, 49_000 + 400);
}
