//! Reversed deposits into the bonus pool (guarantee P12), and credits that a restore would repeat
//! (guarantee P3).

use raftpool_base::time::DAY_MS;
use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::view::Miner;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::pool::*;

impl TestLedger {
    fn miner(&self, address: &str) -> Miner {
        self.view().miner(address).unwrap().unwrap_or_default()
    }

    /// Applies the initial commands of a restored ledger.
    fn restore_on(&mut self, day: u64) {
        self.now_ms = day * DAY_MS + 1;
        self.apply_ok(Body::RecordRestore(RecordRestore {
            version: COMMAND_VERSION,
            reason: "restored".into(),
            ..RecordRestore::default()
        }));
        self.apply_ok(pause_for_restore());
    }

    /// Reconciles one lost payout without a fee.
    fn reconcile(&mut self, payees: &[(&str, u64)]) {
        let nonce = self.view().payout_nonce_floor().unwrap();
        let paid = |(address, amount_atomic): &(&str, u64)| PaidTo {
            address: (*address).into(),
            amount_atomic: *amount_atomic,
        };
        self.apply_ok(Body::ReconcilePayouts(ReconcilePayouts {
            spend: Some(ExecutedSpend {
                nonce,
                tx_hash: hash(&format!("lost {nonce}")),
                block_hash: hash("block"),
                payees: payees.iter().map(paid).collect(),
                ..ExecutedSpend::default()
            }),
            is_complete: true,
            stable_height: 0,
            reason: "test".into(),
        }));
        self.resume();
    }
}

fn pause_for_restore() -> Body {
    Body::PausePayouts(PausePayouts {
        paused: true,
        until_reconciled: true,
        reason: "test".into(),
        ..PausePayouts::default()
    })
}

fn reverse(index: u64) -> Body {
    Body::ReverseMove(ReverseMove { index, reason: "typo".into() })
}

#[test]
fn reversing_a_deposit_corrects_all_bonuses() {
    let week = |wrong_deposits: &[u64]| {
        let mut ledger = TestLedger::on(MONDAY, only_bonus(BonusPeriod::Week, 0, 0));
        ledger.apply_ok(fund_bonus_pool(1_000));
        let mut indexes = Vec::new();
        for amount_atomic in wrong_deposits {
            ledger.apply_ok(fund_bonus_pool(*amount_atomic));
            indexes.push(ledger.index);
        }
        for (miner, hashrate) in [("a", 1), ("b", 2), ("c", 4)] {
            ledger.mine(miner, hashrate);
        }
        ledger.run_on(SUNDAY + 1);
        // A later deposit must not compensate for the incorrect ones.
        ledger.apply_ok(fund_bonus_pool(900_000_000_000));
        for index in indexes {
            ledger.apply_ok(reverse(index));
            ledger.assert_invalid(reverse(index), "index");
        }
        let balances = ["a", "b", "c"].map(|miner| ledger.miner(miner).balance_atomic);
        (balances, ledger.accounts())
    };
    let (balances, accounts) = week(&[]);
    assert_eq!(balances, [49_142, 98_285, 196_571]);
    assert_eq!(week(&[500_000_000_000]), (balances, accounts));
    assert_eq!(week(&[500_000_000_000, 77]), (balances, accounts));
}

#[test]
fn reversing_a_later_deposit_leaves_the_bonus_unchanged() {
    let mut ledger = TestLedger::on(MONDAY, only_bonus(BonusPeriod::Week, 0, 0));
    ledger.apply_ok(fund_bonus_pool(1_000));
    ledger.mine("a", 1);
    ledger.run_on(SUNDAY + 1);
    ledger.apply_ok(fund_bonus_pool(5_000));
    ledger.apply_ok(reverse(ledger.index));
    assert_eq!(ledger.miner("a").balance_atomic, 50_000);
    assert_eq!(ledger.accounts().bonus_atomic, 0);
}

/// The backup lacks the second day of `b`, so the restored ledger would give the whole bonus pool
/// to `a`.
#[test]
fn bonus_paid_before_restore_is_not_paid_again() {
    let mut ledger = TestLedger::on(MONDAY, only_bonus(BonusPeriod::Week, 0, 2));
    ledger.apply_ok(fund_bonus_pool(500_000));
    ledger.mine("a", 1);
    ledger.end_day();
    ledger.mine("a", 1);
    ledger.mine("b", 1);
    ledger.run_on(SUNDAY);
    let reserve_atomic = ledger.accounts().reserve_atomic;

    ledger.restore_on(SUNDAY + 1);
    ledger.finish_run();
    assert_eq!(ledger.accounts().bonus_atomic, 500_000, "the bonus is held");
    ledger.reconcile(&[("a", 98_000 + 250_000), ("b", 98_000 + 250_000)]);
    ledger.end_day();
    for miner in ["a", "b"].map(|miner| ledger.miner(miner)) {
        assert_eq!((miner.earned_atomic, miner.balance_atomic), (348_000, 0));
    }
    let accounts = ledger.accounts();
    assert_eq!((accounts.bonus_atomic, accounts.reconciled_atomic), (0, 0));
    assert_eq!(accounts.reserve_atomic, reserve_atomic - 49_000, "b's lost day");
}

#[test]
fn unpaid_held_bonus_is_paid_after_restore() {
    let mut ledger = TestLedger::on(MONDAY, only_bonus(BonusPeriod::Week, 0, 0));
    ledger.apply_ok(fund_bonus_pool(500_000));
    ledger.mine("a", 1);
    ledger.restore_on(SUNDAY + 1);
    ledger.finish_run();
    ledger.reconcile(&[("a", 49_000)]);
    ledger.end_day();
    assert_eq!(ledger.miner("a").balance_atomic, 500_000);
}

/// The block settles again on the day of the restore, so its rebate comes after the reconciliation.
#[test]
fn rebate_paid_before_restore_is_not_credited_again() {
    for days_until_the_next_run in [1, 3] {
        let mut ledger = TestLedger::on(MONDAY, only_tiers(&[tier(0, 0, 4_000)]));
        ledger.apply_ok(record_block([1; 32], 1, sample_share("a", 10, 100)));
        let reserve_atomic = ledger.accounts().reserve_atomic;
        ledger.restore_on(MONDAY + 1);
        ledger.finish_run();
        ledger.apply_ok(settle_block([1; 32], 1_000_000, 1));
        ledger.reconcile(&[("a", 990_000 + 4_000)]);
        ledger.run_on(MONDAY + 1 + days_until_the_next_run);
        let miner = ledger.miner("a");
        let accounts = ledger.accounts();
        assert_eq!((miner.earned_atomic, miner.balance_atomic), (994_000, 0));
        assert_eq!((accounts.reserve_atomic, accounts.fees_pplns_atomic), (reserve_atomic, 6_000));
    }
}

#[test]
fn rebates_of_later_days_are_not_offset_against_lost_work() {
    let mut ledger = TestLedger::on(MONDAY, only_tiers(&[tier(0, 0, 4_000)]));
    ledger.restore_on(MONDAY + 1);
    ledger.reconcile(&[("a", 490_000)]);
    ledger.end_day();
    ledger.mine("a", 1);
    ledger.end_day();
    assert_eq!(ledger.miner("a").balance_atomic, 49_400);
}

/// No correction may stop a node or unbalance the ledger, regardless of the preceding commands.
#[test]
fn random_corrections_keep_every_invariant() {
    use Account as A;
    let accounts = [
        A::Deposits,
        A::Reconciled,
        A::Mature,
        A::Mature,
        A::Reserve,
        A::Bonus,
        A::FeesPplns,
        A::Debt,
    ];
    let mut reversed = 0;
    let mut with_debt = 0;
    for seed in 0..60 {
        println!("seed {seed}");
        let mut random = StdRng::seed_from_u64(seed);
        let mut ledger = TestLedger::on(MONDAY, rules());
        let mut moves = vec![1];
        for _ in 0..80 {
            let miner = ["a", "b", "c"][random.random_range(0..3)];
            let amount_atomic = random.random_range(1..200_000);
            let [from, to] = [(); 2].map(|()| accounts[random.random_range(0..accounts.len())]);
            match random.random_range(0..12) {
                0..=2 => ledger.mine(miner, 1),
                3 => ledger.run_on(ledger.now_ms / DAY_MS + random.random_range(1..5)),
                4 => {
                    ledger.restore_on(ledger.now_ms / DAY_MS + 1);
                    ledger.reconcile(&[(miner, amount_atomic)]);
                }
                5 | 6 => {
                    let index = moves[random.random_range(0..moves.len())];
                    reversed += u32::from(ledger.run(reverse(index)) == Outcome::Done);
                }
                _ => {
                    let involves_miner = [from, to].contains(&A::Mature);
                    let outcome = ledger.run(Body::MoveFunds(MoveFunds {
                        from: from.into(),
                        to: to.into(),
                        miner: if involves_miner { miner } else { "" }.into(),
                        amount_atomic,
                        reason: "test".into(),
                        allows_debt: random.random(),
                        number: 0,
                    }));
                    moves.extend((outcome == Outcome::Done).then_some(ledger.index));
                }
            }
            let miner = ledger.miner(miner);
            assert!(miner.debt_atomic == 0 || miner.balance_atomic == 0, "{miner:?}");
            with_debt += u32::from(miner.debt_atomic > 0);
        }
    }
    assert!(reversed > 100 && with_debt > 100, "{reversed}, {with_debt}");
}
