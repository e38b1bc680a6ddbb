//! Crashes the leader at every step, combined with every provider fault.

use raftpool_gateway::fake::Fault;
use raftpool_ledger::command::{Provider, SaleState};
use raftpool_ledger::sales::PROVIDERS;

use crate::scene::{DAY_MS, HOUR_MS, MINUTE_MS, Scene};

/// One before and one after each of the reservation, the attempt and two further commands.
const CRASH_POINTS: u32 = 8;
const FAULTS: [Fault; 11] = [
    Fault::DropBefore,
    Fault::DropAfter,
    Fault::Hold,
    Fault::HangAfter,
    Fault::RateLimit,
    Fault::ErrorBefore,
    Fault::ErrorAfter,
    Fault::Invalid,
    Fault::InsufficientFunds,
    Fault::Forbidden,
    Fault::Unauthorized,
];

async fn run(provider: Provider, faults: &[Fault], crash_point: Option<u32>) {
    println!("{provider:?} {faults:?}, crash at {crash_point:?}");
    let mut scene = Scene::start(provider).await;
    faults.iter().for_each(|fault| scene.fake.fail_next(*fault));
    *scene.crash_point.lock() = crash_point;
    for _ in 0..3 {
        scene.after(MINUTE_MS).await;
        scene.assert_safe();
    }
    *scene.crash_point.lock() = None;
    scene.fake.release();
    // Simulate an operator who checks the pool once a day.
    for _ in 0..6 {
        if scene.gateway().is_paused {
            scene.resume();
        }
        scene.after(MINUTE_MS).await;
        scene.fake.release();
        scene.resolve_unknown_sales();
        scene.assert_safe();
        if scene.states().contains(&SaleState::Paid) {
            break;
        }
        scene.after(DAY_MS).await;
        scene.assert_safe();
    }
    scene.after(DAY_MS + 4 * HOUR_MS).await;
    scene.assert_paid_once();
    assert_eq!(scene.alarms, []);
}

async fn every_crash_with_every_response(provider: Provider) {
    for crash_point in (0..CRASH_POINTS).map(Some).chain([None]) {
        run(provider, &[], crash_point).await;
        for fault in FAULTS {
            run(provider, &[fault], crash_point).await;
        }
    }
}

#[tokio::test]
async fn paypal_pays_once_wherever_the_leader_dies() {
    every_crash_with_every_response(Provider::Paypal).await;
}

#[tokio::test]
async fn stripe_pays_once_wherever_the_leader_dies() {
    every_crash_with_every_response(Provider::Stripe).await;
}

#[tokio::test]
async fn no_response_to_a_retry_returns_coins_that_the_first_attempt_paid_for() {
    for provider in PROVIDERS {
        for fault in FAULTS {
            run(provider, &[Fault::Hold, fault], None).await;
            run(provider, &[Fault::RateLimit, Fault::Hold, fault], None).await;
            run(provider, &[Fault::Hold, Fault::RateLimit, fault], None).await;
        }
    }
    // PayPal only, because with Stripe the driver finds the transfer before it retries.
    let of_paypal = [Fault::NoLink, Fault::Named(400, "NON_HOLDING_CURRENCY")];
    for fault in FAULTS.into_iter().chain(of_paypal) {
        run(Provider::Paypal, &[Fault::DropAfter, fault], None).await;
    }
}

#[tokio::test]
async fn a_deposed_leader_whose_request_arrives_late_changes_nothing() {
    for provider in PROVIDERS {
        let mut scene = Scene::start(provider).await;
        scene.fake.fail_next(Fault::Hold);
        let idle = raftpool_gateway::Driver::new(scene.parts.clone());
        let mut deposed = std::mem::replace(&mut scene.driver, idle);
        let sending = tokio::spawn(async move {
            deposed.step().await;
            deposed
        });
        scene.fake.until_hanging().await;
        scene.elect();
        scene.after(MINUTE_MS).await;
        assert_eq!(scene.states(), [SaleState::Paid]);
        scene.fake.release();
        let mut deposed = sending.await.unwrap();
        scene.clock.advance(DAY_MS);
        deposed.step().await;
        scene.assert_paid_once();
        assert!(!scene.gateway().is_paused);
    }
}

#[tokio::test]
async fn a_deposed_leader_starts_no_attempt() {
    for provider in PROVIDERS {
        let mut scene = Scene::start(provider).await;
        scene.fake.fail_next(Fault::DropBefore);
        scene.after(0).await;
        let mut deposed = scene.elect();
        scene.clock.advance(MINUTE_MS);
        deposed.step().await;
        assert_eq!((scene.fake.payments().len(), scene.sales()[0].attempts), (0, 1));
    }
}
