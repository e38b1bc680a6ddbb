//! The lifecycle of a sale, and the alarms together with their runbook steps.

use raftpool_gateway::fake::Fault;
use raftpool_gateway::{AlarmKind, Driver, DriverParts, Status};
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ApproveSale, GatewaySettings, Provider, SaleState};
use raftpool_ledger::sales::PROVIDERS;
use raftpool_ledger::testing::sample_gateway;

use crate::scene::{DAY_MS, HOUR_MS, MINUTE_MS, Scene};

#[tokio::test]
async fn a_due_balance_is_paid_in_one_step_and_counted() {
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.after(0).await;
    scene.assert_paid_once();
    let sale = &scene.sales()[0];
    assert_eq!((sale.provider_id.as_str(), sale.provider_fee_minor), ("BATCH0", 25));
    assert_eq!(scene.paid()[0].destination, "miner@example.org");
    let text = prometheus::TextEncoder::new().encode_to_string(&scene.registry.gather());
    let line = "raftpool_gateway_attempts_total{provider=\"paypal\",result=\"accepted\"} 1";
    assert!(text.unwrap().contains(line));
}

#[tokio::test]
async fn each_provider_gets_a_currency_without_decimals_in_its_own_form() {
    for (provider, currency, suffix) in [
        (Provider::Paypal, "JPY", ""),
        (Provider::Paypal, "HUF", ""),
        (Provider::Stripe, "JPY", ""),
        (Provider::Stripe, "HUF", "00"),
    ] {
        let gateway = GatewaySettings { currency: currency.into(), ..sample_gateway() };
        let mut scene = Scene::with(provider, gateway, 101).await;
        scene.after(0).await;
        scene.after(DAY_MS).await;
        assert_eq!(scene.states(), [SaleState::Paid]);
        let net_minor = scene.sales()[0].net_minor;
        // 9.9 coins at a price of 101, minus the spread and the fee.
        assert!((943..=945).contains(&net_minor), "{net_minor}");
        assert_eq!(scene.paid()[0].amount, format!("{net_minor}{suffix}"));
        assert_eq!(scene.alarms, []);
    }
}

#[tokio::test]
async fn a_payment_is_never_repeated_after_its_key_may_have_expired() {
    for (provider, fault, away_ms, state) in [
        (Provider::Paypal, Fault::DropAfter, 31 * DAY_MS, SaleState::Unknown),
        (Provider::Stripe, Fault::DropAfter, 25 * HOUR_MS, SaleState::Paid),
        (Provider::Stripe, Fault::DropBefore, 25 * HOUR_MS, SaleState::Unknown),
    ] {
        let mut scene = Scene::start(provider).await;
        scene.fake.fail_next(fault);
        scene.after(0).await;
        scene.after(away_ms).await;
        assert_eq!((scene.states(), scene.sales()[0].attempts), (vec![state], 1));
        if state == SaleState::Unknown {
            assert_eq!(scene.alarm_kinds(), [AlarmKind::Unresolved]);
            scene.resolve_unknown_sales();
            scene.after(DAY_MS).await;
        }
        scene.assert_paid_once();
        assert_eq!(scene.alarms, []);
    }
}

#[tokio::test]
async fn an_unclaimed_payment_is_cancelled_after_a_day_and_returns_to_the_balance() {
    let mut scene = Scene::start(Provider::Paypal).await;
    let balance_atomic = scene.balance_atomic();
    scene.fake.set_next_status(Status::Unclaimed);
    scene.after(0).await;
    scene.after(23 * HOUR_MS).await;
    assert_eq!(scene.states(), [SaleState::Sent]);
    scene.after(HOUR_MS).await;
    assert_eq!(scene.states(), [SaleState::Returned]);
    assert_eq!(scene.fake.payments()[0].status, Status::Returned);
    assert_eq!(scene.balance_atomic(), balance_atomic);
    scene.after(DAY_MS + HOUR_MS).await;
    scene.assert_paid_once();
    assert_eq!(scene.alarms, []);
}

#[tokio::test]
async fn a_different_payment_under_the_key_pauses_the_gateway_and_moves_no_coins() {
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.fake.set_next_status(Status::Pending);
    scene.after(0).await;
    scene.fake.edit_payments(|payments| {
        payments[0].destination = "other@example.org".into();
        payments[0].status = Status::Returned;
    });
    scene.after(MINUTE_MS).await;
    assert_eq!(scene.states(), [SaleState::Unknown]);
    assert_eq!(scene.alarm_kinds(), [AlarmKind::Paused, AlarmKind::Unresolved]);
}

#[tokio::test]
async fn an_empty_account_returns_the_coins_and_pauses_the_gateway_until_it_is_resumed() {
    for provider in PROVIDERS {
        let mut scene = Scene::start(provider).await;
        scene.fake.fail_next(Fault::InsufficientFunds);
        scene.after(0).await;
        scene.after(2 * DAY_MS).await;
        assert_eq!(scene.states(), [SaleState::Returned]);
        assert_eq!(scene.alarm_kinds(), [AlarmKind::Paused]);
        scene.resume();
        scene.after(MINUTE_MS).await;
        scene.assert_paid_once();
        assert_eq!(scene.alarms, []);
    }
}

#[tokio::test]
async fn nothing_is_reserved_during_an_outage_or_without_credentials_and_the_leader_says_why() {
    let mut scene = Scene::start(Provider::Paypal).await;
    let working = scene.parts.clone();
    scene.fake.set_down(true);
    scene.after(HOUR_MS).await;
    assert_eq!(scene.alarms, []);
    scene.after(5 * MINUTE_MS).await;
    assert_eq!(scene.alarm_kinds(), [AlarmKind::Unavailable]);
    scene.fake.set_down(false);
    let (mut no_credentials, mut no_keys) = (working.clone(), working.clone());
    no_credentials.provider = Err("no credentials".into());
    no_keys.keys = None;
    for (parts, cause) in [(no_credentials, "no credentials"), (no_keys, "key_file")] {
        scene.parts = parts;
        scene.elect();
        scene.after(MINUTE_MS).await;
        assert!(scene.alarms[0].detail.contains(cause), "{:?}", scene.alarms);
    }
    assert_eq!(scene.sales(), []);
    scene.parts = working;
    scene.elect();
    scene.after(MINUTE_MS).await;
    scene.assert_paid_once();
    assert_eq!(scene.alarms, []);
}

#[tokio::test]
async fn a_sale_is_sent_only_after_approval_and_expires_without_it() {
    let gateway = GatewaySettings { approval_above_minor: 0, ..sample_gateway() };
    let mut scene = Scene::with(Provider::Stripe, gateway, 1).await;
    scene.after(0).await;
    assert_eq!(scene.alarm_kinds(), [AlarmKind::ApprovalWanted]);
    scene.after(DAY_MS + MINUTE_MS).await;
    assert_eq!(scene.states(), [SaleState::Returned]);
    scene.after(DAY_MS + MINUTE_MS).await;
    assert_eq!(scene.paid(), []);
    scene.apply(Body::ApproveSale(ApproveSale {
        sale_id: scene.sales()[1].id,
        reason: "test".into(),
    }));
    scene.after(MINUTE_MS).await;
    scene.assert_paid_once();
    assert_eq!(scene.alarms, []);
}

#[tokio::test]
async fn a_follower_neither_proposes_nor_calls_the_provider() {
    let scene = Scene::start(Provider::Paypal).await;
    let activity = || (scene.cluster.proposal_count(), scene.fake.exchanges().len());
    let before = activity();
    scene.cluster.set_leadership(Leadership { node_id: 1, term: 9, leader_id: Some(2) });
    let mut follower =
        Driver::new(DriverParts { cluster: scene.cluster.clone(), ..scene.parts.clone() });
    assert_eq!(follower.step().await, []);
    assert_eq!(activity(), before);
}
