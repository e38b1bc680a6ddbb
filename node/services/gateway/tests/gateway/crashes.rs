//! Crashes the leader at every step, combined with every provider fault.

use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_gateway::fake::Fault;
use raftpool_leader::ControlLoop;
use raftpool_ledger::command::{Provider, SaleState};
use raftpool_ledger::sales::PROVIDERS;

use crate::fixture::GatewayFixture;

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
    let mut fixture = GatewayFixture::start(provider).await;
    faults.iter().for_each(|fault| fixture.fake.fail_next(*fault));
    *fixture.crash_point.lock() = crash_point;
    for _ in 0..3 {
        fixture.step_after(MINUTE_MS).await;
        fixture.assert_safe();
    }
    *fixture.crash_point.lock() = None;
    fixture.fake.release();
    // Simulate an operator who checks the pool once a day.
    for _ in 0..6 {
        if fixture.gateway().is_paused {
            fixture.resume();
        }
        fixture.step_after(MINUTE_MS).await;
        fixture.fake.release();
        fixture.resolve_unknown_sales();
        fixture.assert_safe();
        if fixture.states().contains(&SaleState::Paid) {
            break;
        }
        fixture.step_after(DAY_MS).await;
        fixture.assert_safe();
    }
    fixture.step_after(DAY_MS + 4 * HOUR_MS).await;
    fixture.assert_paid_once();
    assert_eq!(fixture.alarms, []);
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
async fn paypal_pays_once_at_every_crash_point() {
    every_crash_with_every_response(Provider::Paypal).await;
}

#[tokio::test]
async fn stripe_pays_once_at_every_crash_point() {
    every_crash_with_every_response(Provider::Stripe).await;
}

#[tokio::test]
async fn failed_retry_never_returns_coins_paid_by_first_attempt() {
    for provider in PROVIDERS {
        for fault in FAULTS {
            run(provider, &[Fault::Hold, fault], None).await;
            run(provider, &[Fault::RateLimit, Fault::Hold, fault], None).await;
            run(provider, &[Fault::Hold, Fault::RateLimit, fault], None).await;
        }
    }
    // PayPal only, because with Stripe the driver finds the transfer before it retries.
    let paypal_faults = [Fault::NoLink, Fault::NamedError(400, "NON_HOLDING_CURRENCY")];
    for fault in FAULTS.into_iter().chain(paypal_faults) {
        run(Provider::Paypal, &[Fault::DropAfter, fault], None).await;
    }
}

#[tokio::test]
async fn late_request_from_deposed_leader_changes_nothing() {
    for provider in PROVIDERS {
        let mut fixture = GatewayFixture::start(provider).await;
        fixture.fake.fail_next(Fault::Hold);
        let idle = raftpool_gateway::Driver::new(fixture.deps.clone());
        let mut deposed = std::mem::replace(&mut fixture.driver, idle);
        let sending = tokio::spawn(async move {
            deposed.step().await;
            deposed
        });
        fixture.fake.until_hanging().await;
        fixture.elect();
        fixture.step_after(MINUTE_MS).await;
        assert_eq!(fixture.states(), [SaleState::Paid]);
        fixture.fake.release();
        let mut deposed = sending.await.unwrap();
        fixture.clock.advance(DAY_MS);
        deposed.step().await;
        fixture.assert_paid_once();
        assert!(!fixture.gateway().is_paused);
    }
}

#[tokio::test]
async fn a_deposed_leader_starts_no_attempt() {
    for provider in PROVIDERS {
        let mut fixture = GatewayFixture::start(provider).await;
        fixture.fake.fail_next(Fault::DropBefore);
        fixture.step_after(0).await;
        let mut deposed = fixture.elect();
        fixture.clock.advance(MINUTE_MS);
        deposed.step().await;
        assert_eq!((fixture.fake.payments().len(), fixture.sales()[0].attempts), (0, 1));
    }
}
