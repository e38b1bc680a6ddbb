//! PayPal errors: which ones prove that nothing was paid, and which party they are attributed to.

use raftpool_gateway::fake::Fault;
use raftpool_gateway::{AlarmKind, Status};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Provider, SaleState, SetBranding};
use raftpool_ledger::sales::PROVIDERS;

use crate::scene::{DAY_MS, MINER, MINUTE_MS, Scene};

/// Returns the number of returned payments attributed to the destination.
fn returns(scene: &Scene) -> u32 {
    scene.view(|view| view.destination(MINER)).unwrap().1.returns
}

/// Asserts that the coins were returned, the sale's reason names the error, and a later sale pays
/// them once.
async fn assert_returned(mut scene: Scene, name: &str, is_paused: bool, blamed: u32) {
    let (sale, gateway) = (scene.sales().remove(0), scene.gateway());
    assert_eq!(sale.state(), SaleState::Returned, "{name}");
    assert!(sale.reason.contains(name), "{}", sale.reason);
    assert_eq!((gateway.is_paused, returns(&scene)), (is_paused, blamed), "{name}");
    if is_paused {
        assert_eq!(scene.alarm_kinds(), [AlarmKind::Paused]);
        assert!(scene.alarms[0].detail.contains(name), "{:?}", scene.alarms);
        scene.resume();
    }
    scene.after(DAY_MS + MINUTE_MS).await;
    scene.assert_paid_once();
    assert_eq!(scene.alarms, []);
}

#[tokio::test]
async fn a_definite_rejection_of_the_only_attempt_returns_the_coins_and_names_the_error() {
    let named = |status, name, is_pools| (Fault::Named(status, name), name, is_pools);
    let invalid = |field, is_pools| (Fault::InvalidField(field), "VALIDATION_ERROR", is_pools);
    for (fault, name, is_pools) in [
        named(400, "NON_HOLDING_CURRENCY", true),
        named(400, "USER_BUSINESS_ERROR", true),
        named(422, "INSUFFICIENT_FUNDS", true),
        named(403, "SENDER_RESTRICTED", true),
        named(400, "SELF_PAY_NOT_ALLOWED", false),
        invalid("items[0].amount.currency", true),
        invalid("items[0].receiver", false),
    ] {
        let mut scene = Scene::start(Provider::Paypal).await;
        scene.fake.fail_next(fault);
        scene.after(0).await;
        assert_returned(scene, name, is_pools, u32::from(!is_pools)).await;
    }
}

#[tokio::test]
async fn a_failed_item_counts_against_the_side_that_its_error_names() {
    for (name, is_paused, blamed) in [
        ("SPENDING_LIMIT_EXCEEDED", true, 0),
        ("SENDER_STATE_RESTRICTED", true, 0),
        ("RECEIVER_ACCOUNT_LOCKED", false, 1),
        ("RISK_DECLINE", false, 0),
    ] {
        let mut scene = Scene::start(Provider::Paypal).await;
        scene.fake.set_next_status(Status::Returned);
        scene.fake.set_item(0, "FAILED", name);
        scene.after(0).await;
        assert_returned(scene, name, is_paused, blamed).await;
    }
}

#[tokio::test]
async fn an_inconclusive_error_keeps_the_coins_and_makes_a_later_rejection_inconclusive() {
    for (status, name) in [
        (400, "PREVIOUS_REQUEST_IN_PROGRESS"),
        (429, "PREVIOUS_REQUEST_IN_PROGRESS"),
        (422, "INTERNAL_ERROR"),
        (400, ""),
        (408, "TIMEOUT"),
        (409, "CONFLICT"),
    ] {
        let mut scene = Scene::start(Provider::Paypal).await;
        scene.fake.fail_next(Fault::Named(status, name));
        scene.fake.fail_next(Fault::Invalid);
        scene.after(0).await;
        assert_eq!(scene.states(), [SaleState::Sending]);
        assert!(scene.sales()[0].reason.contains(&format!("HTTP {status}")));
        scene.after(MINUTE_MS).await;
        assert_eq!(scene.states(), [SaleState::Unknown]);
    }
}

#[tokio::test]
async fn a_rejection_after_rate_limits_returns_the_coins_even_under_another_leader() {
    for provider in PROVIDERS {
        let mut scene = Scene::start(provider).await;
        for fault in [Fault::RateLimit, Fault::RateLimit, Fault::InsufficientFunds] {
            scene.fake.fail_next(fault);
            scene.elect();
            scene.after(MINUTE_MS).await;
        }
        assert_eq!(scene.sales()[0].attempts, 3);
        assert_eq!(scene.states(), [SaleState::Returned]);
    }
}

#[tokio::test]
async fn a_held_payment_has_its_reason_in_the_sale_and_the_alarm() {
    const NAME: &str = "PENDING_RECIPIENT_NON_HOLDING_CURRENCY_PAYMENT_PREFERENCE";
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.fake.set_next_status(Status::Pending);
    scene.fake.set_item(0, "ONHOLD", NAME);
    for wait_ms in [0, 3 * DAY_MS] {
        scene.after(wait_ms).await;
    }
    assert_eq!(scene.states(), [SaleState::Sent]);
    let cause = format!("ONHOLD {NAME}");
    assert!(scene.sales()[0].reason.contains(&cause));
    assert!(scene.alarms[0].detail.contains(&cause), "{:?}", scene.alarms);
}

#[tokio::test]
async fn a_permission_that_is_granted_later_needs_no_restart() {
    let mut scene = Scene::start(Provider::Paypal).await;
    scene.fake.grant_permission();
    scene.after(0).await;
    assert_eq!(scene.states(), [SaleState::Returned]);
    let provider = scene.parts.provider.clone().unwrap();
    let payment = crate::providers::payment("key", "miner@example.org");
    provider.pay(&payment).await.unwrap();
}

#[tokio::test]
async fn the_recipients_email_names_the_pool() {
    for (branded, name, subject) in [
        (None, "Test Pool", "Payment from Test Pool"),
        (Some("Пул"), "Пул", "Payment from your mining pool"),
    ] {
        let mut scene = Scene::start(Provider::Paypal).await;
        if let Some(branded) = branded {
            scene.apply(Body::SetBranding(SetBranding {
                name: Some(branded.into()),
                reason: "test".into(),
                ..SetBranding::default()
            }));
        }
        scene.after(0).await;
        let mut requests = scene.fake.exchanges().into_iter().map(|it| it.0);
        let request = requests.find(|it| it.path == "/v1/payments/payouts");
        let fields = request.unwrap().fields;
        assert_eq!(fields["sender_batch_header"]["email_subject"], subject);
        assert!(fields["items"][0]["note"].as_str().unwrap().contains(name));
    }
}
