//! Differences between the ledger and the provider, and restored backups.

use raftpool_alarms::AlarmKind;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_gateway::Status;
use raftpool_gateway::fake::{FakePayment, Fault};
use raftpool_ledger::Clock;
use raftpool_ledger::command::{Provider, SaleState};
use raftpool_ledger::sales::PROVIDERS;

use crate::fixture::{GatewayFixture, connect, new_clock};

pub fn differences(fixture: &GatewayFixture) -> Vec<String> {
    fixture.gateway().reconciliation.unwrap().differences
}

pub fn copy_with_key(payments: &mut Vec<FakePayment>, key: String) {
    let copy = payments[0].clone();
    payments.push(FakePayment { key, ..copy });
}

#[tokio::test]
async fn lagging_list_and_unrelated_payments_are_not_differences() {
    for provider in PROVIDERS {
        let mut fixture = GatewayFixture::start(provider).await;
        fixture.step_after(23 * HOUR_MS).await;
        // More than one page of payments from another coin or from unrelated activity.
        fixture.fake.edit_payments(|payments| {
            (0..150).for_each(|n| copy_with_key(payments, format!("rp-other-{n}")));
        });
        for wait_ms in [HOUR_MS, DAY_MS] {
            let before_ms = fixture.gateway().reconciled_at_ms;
            fixture.step_after(wait_ms).await;
            assert!(fixture.gateway().reconciled_at_ms > before_ms);
            assert_eq!(fixture.alarms, []);
        }
        assert_eq!(fixture.gateway().reconciliation.unwrap().payments, 1);
    }
}

#[tokio::test]
async fn paypal_history_is_complete_only_until_its_oldest_refresh() {
    // The event codes of payouts, reversals and refunds.
    for late_event in ["T0001", "T1114", "T1115"] {
        let clock = new_clock();
        let (fake, provider, _) = connect(Provider::Paypal, &clock).await;
        fake.delay_history(late_event, 9 * HOUR_MS);
        let now_ms = clock.now_ms();
        let listing = provider.list("rp", now_ms - DAY_MS, now_ms).await.unwrap();
        assert_eq!(listing.complete_until_ms, now_ms - 9 * HOUR_MS, "{late_event}");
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
            let mut fixture = GatewayFixture::start(provider).await;
            fixture.step_after(0).await;
            fixture.fake.edit_payments(edit);
            for _ in 0..2 {
                fixture.step_after(DAY_MS).await;
                let found = differences(&fixture);
                assert!(found.len() == 1 && found[0].contains(expected), "{found:?}");
                assert_eq!(fixture.alarm_kinds(), [AlarmKind::GatewayPaused]);
            }
            fixture.resume();
            fixture.step_after(DAY_MS).await;
            assert_eq!((differences(&fixture).len(), fixture.alarms.len()), (0, 0));
        }
    }
}

#[tokio::test]
async fn a_query_with_too_many_rows_is_split() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    fixture.step_after(0).await;
    fixture.fake.limit_rows(3);
    fixture.fake.edit_payments(|payments| {
        for n in 1..=12 {
            copy_with_key(payments, format!("rp-other-{n}"));
            payments[n].created_ms -= n as u64 * HOUR_MS;
        }
    });
    fixture.step_after(DAY_MS).await;
    assert_eq!(fixture.alarms, []);
    assert_eq!(fixture.gateway().reconciliation.unwrap().payments, 1);
    let mut responses = fixture.fake.exchanges().into_iter().map(|it| it.1);
    assert!(responses.any(|(_, body)| body["name"] == "RESULTSET_TOO_LARGE"));

    // A query within a single second cannot be split, and its rows must not be skipped.
    fixture.fake.limit_rows(0);
    fixture.step_after(DAY_MS).await;
    assert!(fixture.alarms[0].detail.contains("RESULTSET_TOO_LARGE"));
}

#[tokio::test]
async fn a_different_fee_is_recorded_and_pauses_the_gateway_once() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    fixture.step_after(0).await;
    fixture.fake.set_listed_fee("0.30");
    fixture.step_after(DAY_MS).await;
    let reason = "sale 1: the provider's fee is 0.30 USD instead of 0.25 USD";
    assert_eq!(fixture.gateway().reason, reason);
    assert_eq!(fixture.sales()[0].provider_fee_minor, 30);
    fixture.resume();
    fixture.step_after(DAY_MS).await;
    assert_eq!(fixture.alarms, []);
}

#[tokio::test]
async fn wrongly_returned_sale_is_reported_until_corrected() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    fixture.fake.fail_next(Fault::DropAfter);
    fixture.fake.fail_next(Fault::Invalid);
    for wait_ms in [0, MINUTE_MS, 23 * HOUR_MS] {
        fixture.step_after(wait_ms).await;
    }
    assert_eq!(fixture.states(), [SaleState::Unknown]);
    fixture.resolve(&fixture.sales()[0], SaleState::Returned);
    fixture.step_after(HOUR_MS).await;
    assert_eq!(fixture.alarm_kinds(), [AlarmKind::GatewayPaused]);
    fixture.resolve(&fixture.sales()[0], SaleState::Paid);
    fixture.step_after(15 * MINUTE_MS).await;
    assert!(differences(&fixture).is_empty());
    assert_eq!(fixture.sales()[0].provider_fee_minor, 25);
    fixture.resume();
    fixture.step_after(DAY_MS).await;
    fixture.assert_paid_once();
    assert_eq!(fixture.alarms, []);
}

#[tokio::test]
async fn restore_from_any_step_of_sale_does_not_pay_twice() {
    for provider in PROVIDERS {
        // Before the reservation, the attempt, the acceptance and the result.
        for crash_point in [0, 2, 4, 6] {
            for lost_ms in [MINUTE_MS, 2 * DAY_MS] {
                println!("{provider:?}, backup at {crash_point}, {lost_ms} ms lost");
                let mut fixture = GatewayFixture::start(provider).await;
                *fixture.crash_point.lock() = Some(crash_point);
                fixture.step_after(0).await;
                let backup = fixture.cluster.state();
                fixture.step_after(MINUTE_MS).await;
                fixture.assert_paid_once();
                fixture.clock.advance(lost_ms);
                fixture.restore(backup);
                fixture.step_after(MINUTE_MS).await;
                // The list cannot be complete yet.
                assert!(fixture.gateway().holds_payouts);
                assert!(fixture.alarm_kinds().contains(&AlarmKind::GatewayPaused));
                fixture.step_after(4 * HOUR_MS).await;
                assert!(!fixture.gateway().holds_payouts, "{:?}", fixture.gateway());
                fixture.resume();
                fixture.step_after(DAY_MS).await;
                fixture.assert_paid_once();
                assert_eq!(fixture.alarms, []);
            }
        }
    }
}

#[tokio::test]
async fn unclaimed_payment_lost_in_restore_holds_coins_until_listed_as_paid() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    let backup = fixture.cluster.state();
    fixture.fake.set_next_status(Status::Unclaimed);
    fixture.step_after(0).await;
    fixture.clock.advance(MINUTE_MS);
    fixture.restore(backup);
    fixture.step_after(4 * HOUR_MS).await;
    assert_eq!(fixture.states(), [SaleState::Sent]);
    fixture.resume();
    fixture.fake.edit_payments(|payments| payments[0].status = Status::Paid);
    fixture.step_after(DAY_MS).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn paypal_token_is_renewed_before_it_expires() {
    let clock = new_clock();
    let (fake, provider, _) = connect(Provider::Paypal, &clock).await;
    for _ in 0..2 {
        provider.list("rp", clock.now_ms() - DAY_MS, clock.now_ms()).await.unwrap();
        clock.advance(DAY_MS);
    }
    let exchanges = fake.exchanges();
    assert!(exchanges.iter().all(|(_, (status, _))| *status == 200));
    assert_eq!(exchanges.iter().filter(|it| it.0.path.ends_with("/token")).count(), 2);
}
