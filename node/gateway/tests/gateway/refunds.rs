//! Refunds and reversals of completed payments.

use raftpool_gateway::{AlarmKind, Status};
use raftpool_ledger::command::{Account, Provider, SaleState};
use raftpool_ledger::sales::{PROVIDERS, SALES_VERSION, unsettled_refund};
use raftpool_ledger::testing::{finalize_version, sample_gateway, settle_refund};

use crate::scene::{DAY_MS, HOUR_MS, MINUTE_MS, Scene};

/// Returns a fixture whose only sale was paid ten days ago.
async fn paid(provider: Provider) -> Scene {
    let mut scene = Scene::start(provider).await;
    for wait_ms in [0, 10 * DAY_MS] {
        scene.after(wait_ms).await;
    }
    scene
}

fn reverse(scene: &Scene) {
    scene.fake.edit_payments(|all| all[0].status = Status::Reversed);
}

/// Asserts that the refund awaits an operator, no coins have moved, and the gateway is not paused.
#[track_caller]
fn assert_waiting(scene: &Scene, amount_minor: u64) {
    let sale = &scene.sales()[0];
    assert_eq!(scene.states(), [SaleState::Paid]);
    assert_eq!(unsettled_refund(sale).unwrap().amount_minor, amount_minor);
    let bought_atomic = scene.view(|view| view.accounts()).bought_atomic;
    assert_eq!(bought_atomic, u128::from(sale.amount_atomic));
    assert_eq!(scene.alarm_kinds(), [AlarmKind::Unresolved]);
    assert!(scene.alarms[0].detail.ends_with(": 1 payment with an unsettled refund: #1"));
}

#[tokio::test]
async fn a_reversal_waits_for_an_operator_and_pauses_nothing() {
    for provider in PROVIDERS {
        let mut scene = paid(provider).await;
        let (balance_atomic, net_minor) = (scene.balance_atomic(), scene.sales()[0].net_minor);
        reverse(&scene);
        for _ in 0..2 {
            scene.after(DAY_MS).await;
            assert_waiting(&scene, net_minor);
            assert_eq!(scene.balance_atomic(), balance_atomic);
        }
        scene.apply(settle_refund(1, net_minor, Account::Bought));
        assert_eq!(scene.balance_atomic(), balance_atomic + net_minor * 1_000_000);
        scene.after(DAY_MS).await;
        assert_eq!(scene.states(), [SaleState::Paid; 2]);
        assert_eq!(scene.alarms, []);
    }
}

#[tokio::test]
async fn each_sign_of_a_refund_in_paypals_history_is_enough() {
    let signs: [fn(&Scene); 3] = [
        |scene| {
            reverse(scene);
            scene.fake.set_item(0, "REFUNDED", "");
        },
        |scene| {
            reverse(scene);
            scene.fake.set_item(0, "SUCCESS", "");
        },
        |scene| scene.fake.reverse_part(0, scene.sales()[0].net_minor),
    ];
    for sign in signs {
        let mut scene = paid(Provider::Paypal).await;
        sign(&scene);
        scene.after(DAY_MS).await;
        assert_waiting(&scene, scene.sales()[0].net_minor);
    }
}

#[tokio::test]
async fn a_payment_that_is_claimed_and_refunded_between_two_polls_returns_no_coins() {
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.fake.set_next_status(Status::Unclaimed);
    scene.after(0).await;
    reverse(&scene);
    scene.fake.set_item(0, "REFUNDED", "");
    scene.after(MINUTE_MS).await;
    assert_waiting(&scene, scene.sales()[0].net_minor);
}

#[tokio::test]
async fn partial_refunds_add_up_and_each_is_settled_once() {
    for provider in PROVIDERS {
        let mut scene = paid(provider).await;
        for total_minor in [150, 300] {
            scene.fake.reverse_part(0, 150);
            scene.after(DAY_MS).await;
            assert_waiting(&scene, total_minor);
        }
        scene.apply(settle_refund(1, 300, Account::Unspecified));
        scene.after(DAY_MS).await;
        assert_eq!(scene.alarms, []);
        scene.fake.reverse_part(0, 1);
        scene.after(DAY_MS).await;
        assert_waiting(&scene, 1);
    }
}

#[tokio::test]
async fn a_refund_of_a_sale_that_a_backup_lacks_returns_no_coins() {
    for provider in PROVIDERS {
        let mut scene = Scene::start(provider).await;
        let backup = scene.cluster.state();
        scene.after(0).await;
        reverse(&scene);
        scene.clock.advance(HOUR_MS);
        scene.restore(backup);
        scene.after(4 * HOUR_MS).await;
        scene.resume();
        scene.after(MINUTE_MS).await;
        assert_waiting(&scene, scene.sales()[0].net_minor);
    }
}

#[tokio::test]
async fn before_the_upgrade_is_finalized_a_refund_is_only_reported() {
    let mut scene = Scene::of_version(Provider::Paypal, sample_gateway(), 1, SALES_VERSION).await;
    scene.fake.set_next_status(Status::Reversed);
    for wait_ms in [0, DAY_MS] {
        scene.after(wait_ms).await;
    }
    assert_eq!(scene.states(), [SaleState::Paid]);
    assert_eq!(scene.alarm_kinds(), [AlarmKind::Unresolved]);
    assert!(scene.alarms[0].detail.ends_with("finalized: #1"));
    scene.apply(finalize_version(scene.parts.cluster.leadership().term));
    scene.after(DAY_MS).await;
    assert_waiting(&scene, scene.sales()[0].net_minor);
}
