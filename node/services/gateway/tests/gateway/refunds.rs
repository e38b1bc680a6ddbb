//! Refunds and reversals of completed payments.

use raftpool_alarms::AlarmKind;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_gateway::Status;
use raftpool_ledger::command::{Account, Provider, SaleState};
use raftpool_ledger::sales::{PROVIDERS, unsettled_refund};
use raftpool_ledger::testing::settle_refund;

use crate::fixture::GatewayFixture;

/// Returns a fixture whose only sale was paid ten days ago.
async fn paid(provider: Provider) -> GatewayFixture {
    let mut fixture = GatewayFixture::start(provider).await;
    for wait_ms in [0, 10 * DAY_MS] {
        fixture.step_after(wait_ms).await;
    }
    fixture
}

fn reverse(fixture: &GatewayFixture) {
    fixture.fake.edit_payments(|all| all[0].status = Status::Reversed);
}

/// Asserts that the refund awaits an operator, no coins have moved, and the gateway is not paused.
#[track_caller]
fn assert_waiting(fixture: &GatewayFixture, amount_minor: u64) {
    let sale = &fixture.sales()[0];
    assert_eq!(fixture.states(), [SaleState::Paid]);
    assert_eq!(unsettled_refund(sale).unwrap().amount_minor, amount_minor);
    let bought_atomic = fixture.view(|view| view.accounts()).bought_atomic;
    assert_eq!(bought_atomic, u128::from(sale.amount_atomic));
    assert_eq!(fixture.alarm_kinds(), [AlarmKind::SaleUnresolved]);
    assert!(fixture.alarms[0].detail.ends_with(": 1 payment with an unsettled refund: #1"));
}

#[tokio::test]
async fn a_reversal_waits_for_an_operator_and_pauses_nothing() {
    for provider in PROVIDERS {
        let mut fixture = paid(provider).await;
        let (balance_atomic, net_minor) = (fixture.balance_atomic(), fixture.sales()[0].net_minor);
        reverse(&fixture);
        for _ in 0..2 {
            fixture.step_after(DAY_MS).await;
            assert_waiting(&fixture, net_minor);
            assert_eq!(fixture.balance_atomic(), balance_atomic);
        }
        fixture.apply(settle_refund(1, net_minor, Account::Bought));
        assert_eq!(fixture.balance_atomic(), balance_atomic + net_minor * 1_000_000);
        fixture.step_after(DAY_MS).await;
        assert_eq!(fixture.states(), [SaleState::Paid; 2]);
        assert_eq!(fixture.alarms, []);
    }
}

#[tokio::test]
async fn refund_is_detected_from_any_signal_in_paypal_history() {
    let signals: [fn(&GatewayFixture); 3] = [
        |fixture| {
            reverse(fixture);
            fixture.fake.set_item(0, "REFUNDED", "");
        },
        |fixture| {
            reverse(fixture);
            fixture.fake.set_item(0, "SUCCESS", "");
        },
        |fixture| fixture.fake.reverse_part(0, fixture.sales()[0].net_minor),
    ];
    for signal in signals {
        let mut fixture = paid(Provider::Paypal).await;
        signal(&fixture);
        fixture.step_after(DAY_MS).await;
        assert_waiting(&fixture, fixture.sales()[0].net_minor);
    }
}

#[tokio::test]
async fn claim_and_refund_between_polls_returns_no_coins() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    fixture.fake.set_next_status(Status::Unclaimed);
    fixture.step_after(0).await;
    reverse(&fixture);
    fixture.fake.set_item(0, "REFUNDED", "");
    fixture.step_after(MINUTE_MS).await;
    assert_waiting(&fixture, fixture.sales()[0].net_minor);
}

#[tokio::test]
async fn partial_refunds_add_up_and_each_is_settled_once() {
    for provider in PROVIDERS {
        let mut fixture = paid(provider).await;
        for total_minor in [150, 300] {
            fixture.fake.reverse_part(0, 150);
            fixture.step_after(DAY_MS).await;
            assert_waiting(&fixture, total_minor);
        }
        fixture.apply(settle_refund(1, 300, Account::Unspecified));
        fixture.step_after(DAY_MS).await;
        assert_eq!(fixture.alarms, []);
        fixture.fake.reverse_part(0, 1);
        fixture.step_after(DAY_MS).await;
        assert_waiting(&fixture, 1);
    }
}

#[tokio::test]
async fn refund_of_sale_lost_in_restore_returns_no_coins() {
    for provider in PROVIDERS {
        let mut fixture = GatewayFixture::start(provider).await;
        let backup = fixture.cluster.state();
        fixture.step_after(0).await;
        reverse(&fixture);
        fixture.clock.advance(HOUR_MS);
        fixture.restore(backup);
        fixture.step_after(4 * HOUR_MS).await;
        fixture.resume();
        fixture.step_after(MINUTE_MS).await;
        assert_waiting(&fixture, fixture.sales()[0].net_minor);
    }
}
