//! Differences between the ledger and the provider, and restored backups.

use raftpool_gateway::fake::{FakePayment, Fault};
use raftpool_gateway::{AlarmKind, Status};
use raftpool_ledger::command::{Provider, SaleState};
use raftpool_ledger::sales::PROVIDERS;

use crate::scene::{DAY_MS, HOUR_MS, MINUTE_MS, Scene};

pub fn differences(scene: &Scene) -> Vec<String> {
    scene.gateway().reconciliation.unwrap().differences
}

pub fn copy_with_key(payments: &mut Vec<FakePayment>, key: String) {
    let copy = payments[0].clone();
    payments.push(FakePayment { key, ..copy });
}

#[tokio::test]
async fn neither_a_lagging_list_nor_other_users_of_the_account_are_differences() {
    for provider in PROVIDERS {
        let mut scene = Scene::start(provider).await;
        scene.after(23 * HOUR_MS).await;
        // More than one page of payments from another coin or from unrelated activity.
        scene.fake.edit_payments(|payments| {
            (0..150).for_each(|n| copy_with_key(payments, format!("rp-other-{n}")));
        });
        for wait_ms in [HOUR_MS, DAY_MS] {
            let before_ms = scene.gateway().reconciled_at_ms;
            scene.after(wait_ms).await;
            assert!(scene.gateway().reconciled_at_ms > before_ms);
            assert_eq!(scene.alarms, []);
        }
        assert_eq!(scene.gateway().reconciliation.unwrap().payments, 1);
    }
}

#[tokio::test]
async fn every_difference_pauses_the_gateway_until_an_operator_accepts_it() {
    type Edit = fn(&mut Vec<FakePayment>);
    let edits: [(Edit, &str); 4] = [
        (|all| all.clear(), "does not list"),
        (|all| all[0].amount = "1".into(), "but the provider lists"),
        (|all| all.push(all[0].clone()), "2 payments"),
        (
            |all| {
                let key = format!("{}0", all[0].key);
                copy_with_key(all, key);
            },
            "has no sale",
        ),
    ];
    for provider in PROVIDERS {
        for (edit, expected) in edits {
            let mut scene = Scene::start(provider).await;
            scene.after(0).await;
            scene.fake.edit_payments(edit);
            for _ in 0..2 {
                scene.after(DAY_MS).await;
                let found = differences(&scene);
                assert!(found.len() == 1 && found[0].contains(expected), "{found:?}");
                assert_eq!(scene.alarm_kinds(), [AlarmKind::Paused]);
            }
            scene.resume();
            scene.after(DAY_MS).await;
            assert_eq!((differences(&scene).len(), scene.alarms.len()), (0, 0));
        }
    }
}

#[tokio::test]
async fn a_query_with_too_many_rows_is_split() {
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.after(0).await;
    scene.fake.limit_rows(3);
    scene.fake.edit_payments(|payments| {
        for n in 1..=12 {
            copy_with_key(payments, format!("rp-other-{n}"));
            payments[n].created_ms -= n as u64 * HOUR_MS;
        }
    });
    scene.after(DAY_MS).await;
    assert_eq!(scene.alarms, []);
    assert_eq!(scene.gateway().reconciliation.unwrap().payments, 1);
    let mut responses = scene.fake.exchanges().into_iter().map(|it| it.1);
    assert!(responses.any(|(_, body)| body["name"] == "RESULTSET_TOO_LARGE"));

    // A query within a single second cannot be split, and its rows must not be skipped.
    scene.fake.limit_rows(0);
    scene.after(DAY_MS).await;
    assert!(scene.alarms[0].detail.contains("RESULTSET_TOO_LARGE"));
}

#[tokio::test]
async fn a_different_fee_is_recorded_and_pauses_the_gateway_once() {
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.after(0).await;
    scene.fake.set_listed_fee("0.30");
    scene.after(DAY_MS).await;
    let reason = "sale 1: the provider's fee is 0.30 USD instead of 0.25 USD";
    assert_eq!(scene.gateway().reason, reason);
    assert_eq!(scene.sales()[0].provider_fee_minor, 30);
    scene.resume();
    scene.after(DAY_MS).await;
    assert_eq!(scene.alarms, []);
}

#[tokio::test]
async fn a_paid_sale_that_an_operator_returned_is_reported_until_it_is_corrected() {
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.fake.fail_next(Fault::DropAfter);
    scene.fake.fail_next(Fault::Invalid);
    for wait_ms in [0, MINUTE_MS, 23 * HOUR_MS] {
        scene.after(wait_ms).await;
    }
    assert_eq!(scene.states(), [SaleState::Unknown]);
    scene.resolve(&scene.sales()[0], SaleState::Returned);
    scene.after(HOUR_MS).await;
    assert_eq!(scene.alarm_kinds(), [AlarmKind::Paused]);
    scene.resolve(&scene.sales()[0], SaleState::Paid);
    scene.after(15 * MINUTE_MS).await;
    assert!(differences(&scene).is_empty());
    assert_eq!(scene.sales()[0].provider_fee_minor, 25);
    scene.resume();
    scene.after(DAY_MS).await;
    scene.assert_paid_once();
    assert_eq!(scene.alarms, []);
}

#[tokio::test]
async fn a_backup_from_any_step_of_a_sale_does_not_pay_it_again() {
    for provider in PROVIDERS {
        // Before the reservation, the attempt, the acceptance and the result.
        for crash_point in [0, 2, 4, 6] {
            for lost_ms in [MINUTE_MS, 2 * DAY_MS] {
                println!("{provider:?}, backup at {crash_point}, {lost_ms} ms lost");
                let mut scene = Scene::start(provider).await;
                *scene.crash_point.lock() = Some(crash_point);
                scene.after(0).await;
                let backup = scene.cluster.state();
                scene.after(MINUTE_MS).await;
                scene.assert_paid_once();
                scene.clock.advance(lost_ms);
                scene.restore(backup);
                scene.after(MINUTE_MS).await;
                // The list cannot be complete yet.
                assert!(scene.gateway().holds_payouts);
                assert!(scene.alarm_kinds().contains(&AlarmKind::Paused));
                scene.after(4 * HOUR_MS).await;
                assert!(!scene.gateway().holds_payouts, "{:?}", scene.gateway());
                scene.resume();
                scene.after(DAY_MS).await;
                scene.assert_paid_once();
                assert_eq!(scene.alarms, []);
            }
        }
    }
}

#[tokio::test]
async fn an_unclaimed_payment_that_a_backup_lacks_holds_its_coins_until_the_list_settles_it() {
    let mut scene = Scene::start(Provider::Paypal).await;
    let backup = scene.cluster.state();
    scene.fake.set_next_status(Status::Unclaimed);
    scene.after(0).await;
    scene.clock.advance(MINUTE_MS);
    scene.restore(backup);
    scene.after(4 * HOUR_MS).await;
    assert_eq!(scene.states(), [SaleState::Sent]);
    scene.resume();
    scene.fake.edit_payments(|payments| payments[0].status = Status::Paid);
    scene.after(DAY_MS).await;
    scene.assert_paid_once();
}
