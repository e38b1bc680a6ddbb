//! What a seller sees of a pool that returns after a day, or from a backup.

use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::command::NotificationKind::{PayoutFailed, PayoutSent};

use super::*;

/// Returns a seller who is notified of payments, and whose price expires in 28 days.
fn seller(version: u32) -> TestLedger {
    let mut ledger = pending_in(version, sample_settings());
    for kind in [PayoutSent, PayoutFailed] {
        ledger.apply_ok(set_notifications("t", kind, true));
    }
    ledger.apply_ok(sign_destination("a", 7));
    ledger.advance(DELAY_MS);
    ledger
}

/// Runs `scenario` on the command version before `rule`, and on the current one.
fn before_and_after<T>(rule: Rule, scenario: impl Fn(u32) -> T) -> [T; 2] {
    [rule.version() - 1, COMMAND_VERSION].map(scenario)
}

fn announcements(ledger: &mut TestLedger) -> usize {
    ledger.sweep();
    let events = ledger.notifications().into_iter().flat_map(|it| it.facts);
    events.filter(|it| matches!(it.kind(), PayoutSent | PayoutFailed)).count()
}

#[test]
fn a_seller_is_paid_on_chain_only_after_the_pool_has_run_for_a_day_without_a_price() {
    let hours_until_on_chain = before_and_after(Rule::SellersAwaitPool, |version| {
        let mut ledger = seller(version);
        ledger.advance(28 * DAY_MS - MINUTE_MS);
        ledger.now_ms += 30 * HOUR_MS;
        // Even a rejected command advances the time.
        ledger.assert_invalid(reserve_sale(9, "a"), "sale_id");
        (0..48).find(|_| {
            let is_on_chain = is_paid_on_chain(&ledger);
            ledger.advance(HOUR_MS);
            is_on_chain
        })
    });
    assert_eq!(hours_until_on_chain, [Some(0), Some(24)]);
}

#[test]
fn a_balance_waits_while_its_restored_destination_does() {
    let is_on_chain = before_and_after(Rule::SellersAwaitPool, |version| {
        let mut ledger = seller(Rule::SellersAwaitPool.version() - 1);
        ledger.now_ms += 30 * DAY_MS;
        restore_with(&mut ledger, version);
        reconcile_and_resume(&mut ledger);
        let without_price = is_paid_on_chain(&ledger);
        ledger.apply_ok(sample_price("USD", 1_000_000_000, ledger.now_ms));
        assert_eq!(sale_blocker(&ledger), Some(Blocker::Pending));
        restore_with(&mut ledger, version);
        [without_price, is_paid_on_chain(&ledger)]
    });
    assert_eq!(is_on_chain, [[true; 2], [false; 2]]);
}

#[test]
fn a_payment_of_the_lost_period_is_not_announced_again() {
    let announced = before_and_after(Rule::RestoredAnnouncements, |version| {
        let mut ledger = seller(version);
        ledger.apply_ok(reserve_sale(1, "a"));
        let mut lost = ledger.clone();
        lost.apply_ok(record_sale_result(1, SaleResult::Cancelled));
        sell(&mut lost, 2, SaleResult::Paid);
        restore_with(&mut ledger, version);
        ledger.apply_ok(record_sale(&sale(&lost, 2), State::Paid));
        ledger.apply_ok(resolve_sale(1, State::Unknown, State::Returned));
        announcements(&mut lost) + announcements(&mut ledger)
    });
    assert_eq!(announced, [3, 1]);
}

#[test]
fn a_payment_that_was_pending_in_the_backup_is_not_announced_again() {
    let announced = before_and_after(Rule::RestoredAnnouncements, |version| {
        let mut ledger = seller(version);
        sell(&mut ledger, 1, SaleResult::Sent);
        let mut lost = ledger.clone();
        restore_with(&mut ledger, version);
        [&mut lost, &mut ledger].map(|ledger| {
            ledger.apply_ok(record_sale_result(1, SaleResult::Paid));
            announcements(ledger)
        })
    });
    assert_eq!(announced, [[1, 1], [1, 0]]);
}

#[test]
fn a_lost_payment_that_was_still_pending_is_announced_when_it_arrives() {
    let mut ledger = seller(COMMAND_VERSION);
    let mut lost = ledger.clone();
    sell(&mut lost, 1, SaleResult::Sent);
    restore(&mut ledger);
    ledger.apply_ok(record_sale(&sale(&lost, 1), State::Sent));
    ledger.apply_ok(record_sale_result(1, SaleResult::Paid));
    assert_eq!((announcements(&mut lost), announcements(&mut ledger)), (0, 1));
}

#[test]
fn a_payout_that_was_signed_in_the_backup_is_not_announced_again() {
    let announced = before_and_after(Rule::RestoredAnnouncements, |version| {
        let mut ledger = seller(version);
        ledger.reserve(1);
        ledger.apply_ok(sign_payout(1));
        let mut lost = ledger.clone();
        restore_with(&mut ledger, version);
        pause_until_reconciled(&mut ledger);
        [&mut lost, &mut ledger].map(|ledger| {
            ledger.apply_ok(Body::ConfirmPayout(ConfirmPayout {
                payout_id: 1,
                tx_hash: vec![1; 32],
                block_hash: vec![9; 32],
                topoheight: 9,
            }));
            announcements(ledger)
        })
    });
    assert_eq!(announced, [[1, 1], [1, 0]]);
}
