//! Orphans make a well-funded reserve low only if their rate exceeds the fee (guarantee P18).

use raftpool_ledger::reserve::{Reserve, ReserveLevel};
use raftpool_ledger::{COMMAND_VERSION, Rule};

use crate::users::fixture::*;

const REWARD: u64 = 30_000_000;

fn block_hash(height: u64) -> [u8; 32] {
    hash(&height.to_string()).try_into().unwrap()
}

/// Returns a pool with a PPS fee of 2 % and a reserve of 1,000 rewards, after it has found `blocks`.
fn mined(version: u32, blocks: u64, is_orphan: fn(u64) -> bool) -> TestLedger {
    let mut ledger = TestLedger::before_version_3();
    ledger.apply_ok(finalize_at(version, 1));
    ledger.apply_ok(change_settings(Settings {
        pps_offered: true,
        pps_fee_bps: 200,
        default_scheme: Scheme::Pps.into(),
        ..sample_settings()
    }));
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 1_000 * REWARD));
    for height in 1..=blocks {
        let hash = block_hash(height);
        let share = Share { expected_reward_atomic: REWARD, ..sample_share("a", 1, 100) };
        ledger.apply_ok(record_block(hash, height, share));
        ledger.apply_ok(if is_orphan(height) {
            orphan_block(hash, "dropped")
        } else {
            settle_block(hash, REWARD, height)
        });
    }
    ledger
}

fn reserve(ledger: &TestLedger) -> Reserve {
    ledger.view().reserve().unwrap().unwrap()
}

/// A risk of 0.1 % at a fee of 2 % needs ln(1,000) / 0.04 = 172.69 rewards, and 5 rewards have a
/// risk of exp(-0.2) = 81.87 %.
#[test]
fn reserve_is_assessed_before_its_first_share_and_not_after_the_coin_closes() {
    let mut ledger = TestLedger::before_version_3();
    ledger.apply_ok(finalize_at(COMMAND_VERSION, 1));
    ledger.apply_ok(change_settings(Settings {
        pps_offered: true,
        pps_fee_bps: 200,
        reserve_ruin_per_million: 1_000,
        ..sample_settings()
    }));
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 5 * REWARD));
    assert!(reserve(&ledger).is_income_unknown);

    let share = Share { expected_reward_atomic: REWARD, ..sample_share("a", 1, 100) };
    ledger.apply_ok(record_block(block_hash(1), 1, share));
    let low = ledger.view().reserve_in_use().unwrap().unwrap();
    assert_eq!((low.level, low.is_income_unknown), (ReserveLevel::Low, false));
    assert_eq!(low.required_atomic.unwrap() * 100 / REWARD, 17_269);
    assert_eq!(low.ruin_per_million / 100, 8_187);
    assert_eq!(reserve(&ledger), low);

    ledger.apply_ok(raftpool_ledger::testing::close_coin(true));
    assert_eq!(ledger.view().reserve().unwrap(), None);
    assert_eq!(ledger.view().reserve_in_use().unwrap().unwrap().level, ReserveLevel::Safe);
}

#[test]
fn one_orphan_leaves_a_funded_reserve_safe() {
    let reserve = reserve(&mined(COMMAND_VERSION, 41, |height| height == 41));
    assert_eq!(reserve.level, ReserveLevel::Safe);
    assert!(reserve.ruin_per_million <= 1, "{reserve:?}");
}

#[test]
fn orphan_rate_that_the_newest_blocks_cannot_prove_is_reported_after_finalization() {
    let version = Rule::ReserveHistory.version();
    for (version, level) in [(version - 1, ReserveLevel::Safe), (version, ReserveLevel::Low)] {
        assert_eq!(reserve(&mined(version, 700, |height| height % 20 == 0)).level, level);
    }
}

#[test]
fn reopened_orphans_no_longer_count() {
    let mut ledger = mined(COMMAND_VERSION, 20, |height| height > 10);
    assert_eq!(reserve(&ledger).required_atomic, None);
    for height in 11..=20 {
        let hash = block_hash(height);
        ledger.apply_ok(Body::ReopenBlock(ReopenBlock {
            hash: hash.to_vec(),
            reason: "test".into(),
        }));
        ledger.apply_ok(settle_block(hash, REWARD, height));
    }
    assert_eq!(reserve(&ledger), reserve(&mined(COMMAND_VERSION, 20, |_| false)));
}

#[test]
fn preview_of_charges_lists_only_the_pools_own_accounts() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(move_funds(Account::Deposits, Account::Bonus, 50));
    let commands = [(Account::Deposits, 7), (Account::Bonus, 20)].map(|(from, amount_atomic)| {
        let body = move_funds(from, Account::Reserve, amount_atomic);
        raftpool_ledger::compose("test", ledger.now_ms, body)
    });
    assert_eq!(ledger.view().preview_charges(&commands).unwrap(), [(Account::Bonus, 20)]);
}
