//! The lifecycle of a sale, and the alarms together with their runbook steps.

use raftpool_alarms::AlarmKind;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_gateway::fake::Fault;
use raftpool_gateway::{Driver, DriverDeps, Report, Status};
use raftpool_leader::ControlLoop;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ApproveSale, GatewaySettings, Provider, SaleState};
use raftpool_ledger::testing::sample_gateway;

use crate::fixture::GatewayFixture;

#[tokio::test]
async fn a_due_balance_is_paid_in_one_step_and_counted() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    fixture.step_after(0).await;
    fixture.assert_paid_once();
    let sale = &fixture.sales()[0];
    assert_eq!((sale.provider_id.as_str(), sale.provider_fee_minor), ("BATCH0", 25));
    assert_eq!(fixture.paid()[0].destination, "miner@example.org");
    let text = prometheus::TextEncoder::new().encode_to_string(&fixture.registry.gather());
    let line = "raftpool_gateway_attempts_total{provider=\"paypal\",result=\"accepted\"} 1";
    assert!(text.unwrap().contains(line));
}

#[tokio::test]
async fn zero_decimal_currencies_use_each_providers_format() {
    for (provider, currency, suffix) in [
        (Provider::Paypal, "JPY", ""),
        (Provider::Paypal, "HUF", ""),
        (Provider::Stripe, "JPY", ""),
        (Provider::Stripe, "HUF", "00"),
    ] {
        let gateway = GatewaySettings { currency: currency.into(), ..sample_gateway() };
        let mut fixture = GatewayFixture::with(provider, gateway, 101).await;
        fixture.step_after(0).await;
        fixture.step_after(DAY_MS).await;
        assert_eq!(fixture.states(), [SaleState::Paid]);
        let net_minor = fixture.sales()[0].net_minor;
        // 9.9 coins at a price of 101, minus the spread and the fee.
        assert!((943..=945).contains(&net_minor), "{net_minor}");
        assert_eq!(fixture.paid()[0].amount, format!("{net_minor}{suffix}"));
        assert_eq!(fixture.alarms, []);
    }
}

#[tokio::test]
async fn a_payment_is_never_repeated_after_its_key_may_have_expired() {
    for (provider, fault, away_ms, state) in [
        (Provider::Paypal, Fault::DropAfter, 31 * DAY_MS, SaleState::Unknown),
        (Provider::Stripe, Fault::DropAfter, 25 * HOUR_MS, SaleState::Paid),
        (Provider::Stripe, Fault::DropBefore, 25 * HOUR_MS, SaleState::Unknown),
    ] {
        let mut fixture = GatewayFixture::start(provider).await;
        fixture.fake.fail_next(fault);
        fixture.step_after(0).await;
        fixture.step_after(away_ms).await;
        assert_eq!((fixture.states(), fixture.sales()[0].attempts), (vec![state], 1));
        if state == SaleState::Unknown {
            assert_eq!(fixture.alarm_kinds(), [AlarmKind::SaleUnresolved]);
            fixture.resolve_unknown_sales();
            fixture.step_after(DAY_MS).await;
        }
        fixture.assert_paid_once();
        assert_eq!(fixture.alarms, []);
    }
}

#[tokio::test]
async fn unclaimed_payment_is_cancelled_and_returned_after_a_day() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    let balance_atomic = fixture.balance_atomic();
    fixture.fake.set_next_status(Status::Unclaimed);
    fixture.step_after(0).await;
    fixture.step_after(23 * HOUR_MS).await;
    assert_eq!(fixture.states(), [SaleState::Sent]);
    fixture.step_after(HOUR_MS).await;
    assert_eq!(fixture.states(), [SaleState::Returned]);
    assert_eq!(fixture.fake.payments()[0].status, Status::Returned);
    assert_eq!(fixture.balance_atomic(), balance_atomic);
    fixture.step_after(DAY_MS + HOUR_MS).await;
    fixture.assert_paid_once();
    assert_eq!(fixture.alarms, []);
}

#[tokio::test]
async fn mismatched_payment_pauses_gateway_and_moves_no_coins() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    fixture.fake.set_next_status(Status::Pending);
    fixture.step_after(0).await;
    fixture.fake.edit_payments(|payments| {
        payments[0].destination = "other@example.org".into();
        payments[0].status = Status::Returned;
    });
    fixture.step_after(MINUTE_MS).await;
    assert_eq!(fixture.states(), [SaleState::Unknown]);
    assert_eq!(fixture.alarm_kinds(), [AlarmKind::GatewayPaused, AlarmKind::SaleUnresolved]);
}

#[tokio::test]
async fn outage_or_missing_credentials_block_reservations_and_raise_alarm() {
    let mut fixture = GatewayFixture::start(Provider::Paypal).await;
    let working = fixture.deps.clone();
    fixture.fake.set_down(true);
    fixture.step_after(HOUR_MS).await;
    assert_eq!(fixture.alarms, []);
    fixture.step_after(5 * MINUTE_MS).await;
    assert_eq!(fixture.alarm_kinds(), [AlarmKind::GatewayUnavailable]);
    fixture.fake.set_down(false);
    let (mut no_credentials, mut no_keys) = (working.clone(), working.clone());
    no_credentials.provider = Err("no credentials".into());
    no_keys.keys = None;
    for (deps, cause) in [(no_credentials, "no credentials"), (no_keys, "key_file")] {
        fixture.deps = deps;
        fixture.elect();
        fixture.step_after(MINUTE_MS).await;
        assert!(fixture.alarms[0].detail.contains(cause), "{:?}", fixture.alarms);
    }
    assert_eq!(fixture.sales(), []);
    fixture.deps = working;
    fixture.elect();
    fixture.step_after(MINUTE_MS).await;
    fixture.assert_paid_once();
    assert_eq!(fixture.alarms, []);
}

#[tokio::test]
async fn a_sale_is_sent_only_after_approval_and_is_replaced_without_it() {
    let gateway = GatewaySettings { approval_above_minor: 0, ..sample_gateway() };
    let mut fixture = GatewayFixture::with(Provider::Stripe, gateway, 1).await;
    fixture.step_after(0).await;
    assert_eq!(fixture.alarm_kinds(), [AlarmKind::SaleApprovalWanted]);
    fixture.step_after(DAY_MS + MINUTE_MS).await;
    assert_eq!(fixture.states(), [SaleState::Returned, SaleState::Reserved]);
    assert_eq!(fixture.alarm_kinds(), [AlarmKind::SaleApprovalWanted]);
    assert_eq!(fixture.paid(), []);
    fixture.apply(Body::ApproveSale(ApproveSale {
        sale_id: fixture.sales()[1].id,
        reason: "test".into(),
    }));
    fixture.step_after(MINUTE_MS).await;
    fixture.assert_paid_once();
    assert_eq!(fixture.alarms, []);
}

#[tokio::test]
async fn a_follower_neither_proposes_nor_calls_the_provider() {
    let fixture = GatewayFixture::start(Provider::Paypal).await;
    let activity = || (fixture.cluster.proposal_count(), fixture.fake.exchanges().len());
    let before = activity();
    fixture.cluster.set_leadership(Leadership { node_id: 1, term: 9, leader_id: Some(2) });
    let mut follower =
        Driver::new(DriverDeps { cluster: fixture.cluster.clone(), ..fixture.deps.clone() });
    assert_eq!(follower.step().await, Report::default());
    assert_eq!(activity(), before);
}
