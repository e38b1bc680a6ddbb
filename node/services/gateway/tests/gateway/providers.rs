//! Response parsing in the clients, and idempotency key handling in the fakes.

use std::time::Duration;

use raftpool_base::time::DAY_MS;
use raftpool_gateway::fake::{CLIENT_ID, Fake, Fault, SECRET};
use raftpool_gateway::{Money, PayPal, Payment, Provider, ProviderError, Stripe, Transport};
use raftpool_ledger::command::Provider as ProviderId;

use crate::fixture::{connect, new_clock, transport};

pub fn payment(key: &str, destination: &str) -> Payment {
    Payment {
        key: key.into(),
        destination: destination.into(),
        amount: Money::from_minor("USD", 1_205, 2).unwrap(),
        sender: String::new(),
    }
}

#[tokio::test]
async fn a_key_prevents_a_second_payment_only_until_it_expires() {
    for (id, lifetime_ms) in [(ProviderId::Paypal, 30 * DAY_MS), (ProviderId::Stripe, DAY_MS)] {
        let clock = new_clock();
        let (_fake, provider, destination) = connect(id, &clock).await;
        let payment = payment("key", &destination);
        let first = provider.pay(&payment).await.unwrap();
        clock.advance(lifetime_ms - 1);
        assert_eq!(provider.pay(&payment).await.unwrap(), first);
        clock.advance(1);
        assert_ne!(provider.pay(&payment).await.unwrap(), first);
        let record = provider.look_up(&first).await.unwrap().unwrap();
        assert_eq!(record.payment, Some(payment));
    }
}

#[tokio::test]
async fn stripe_replays_an_internal_error_and_only_a_search_finds_the_transfer() {
    let (fake, stripe, account) = connect(ProviderId::Stripe, &new_clock()).await;
    fake.fail_next(Fault::ErrorAfter);
    for _ in 0..2 {
        let response = stripe.pay(&payment("key", &account)).await;
        assert!(matches!(response, Err(ProviderError::Unknown(_))), "{response:?}");
    }
    assert_eq!(stripe.find("key").await, Ok(Some("tr_0".into())));
    assert_eq!(stripe.find("other").await, Ok(None));
    let changed = stripe.pay(&payment("key", "acct_other")).await;
    assert_eq!(changed, Err(ProviderError::KeyUsed));
}

#[tokio::test]
async fn a_request_that_hangs_has_an_unknown_outcome() {
    let fake = Fake::stripe(new_clock()).await.unwrap();
    fake.fail_next(Fault::HangAfter);
    let short_timeout = Transport { timeout: Duration::from_millis(100), ..transport(&fake) };
    let stripe = Stripe::new(short_timeout, SECRET);
    let response = stripe.pay(&payment("key", "acct_1")).await;
    assert_eq!(response, Err(ProviderError::Unknown("timed out".into())));
}

#[tokio::test]
async fn wrong_credentials_are_denied_and_not_leaked_in_error() {
    let clock = new_clock();
    let paypal = Fake::paypal(clock.clone()).await.unwrap();
    let stripe = Fake::stripe(clock.clone()).await.unwrap();
    let paypal_client = PayPal::new(transport(&paypal), CLIENT_ID, "wrong", clock);
    let stripe_client = Stripe::new(transport(&stripe), "wrong");
    for response in [paypal_client.check().await, stripe_client.check().await] {
        let is_clean = |cause: &String| cause.contains("401") && !cause.contains("wrong");
        assert!(
            matches!(&response, Err(ProviderError::Denied(it)) if is_clean(it)),
            "{response:?}"
        );
    }
}

#[tokio::test]
async fn a_stripe_account_is_paid_only_after_onboarding() {
    let fake = Fake::stripe(new_clock()).await.unwrap();
    let stripe = Stripe::new(transport(&fake), SECRET);
    for country in ["", "US", "DE"] {
        let account = stripe.create_account(country).await.unwrap().unwrap();
        let url = stripe.onboarding_url(&account, "https://pool.example/account").await;
        assert!(url.unwrap().ends_with(&account));
        assert_eq!(stripe.is_account_ready(&account).await, Ok(false));
        let early = stripe.pay(&payment(&format!("early{country}"), &account)).await;
        assert!(matches!(early, Err(ProviderError::Rejected(_))), "{early:?}");
        fake.onboard(&account);
        assert_eq!(stripe.is_account_ready(&account).await, Ok(true));
        stripe.pay(&payment(&account, &account)).await.unwrap();
    }
    assert!(stripe.is_account_ready("../transfers").await.is_err());
}
