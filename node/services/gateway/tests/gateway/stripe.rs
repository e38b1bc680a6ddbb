//! Stripe account creation, and attribution of Stripe's rejections.

use raftpool_alarms::AlarmKind;
use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_gateway::fake::{Fake, Fault, SECRET};
use raftpool_gateway::{Provider, ProviderError, Stripe};
use raftpool_ledger::command::{Provider as ProviderId, SaleState};

use crate::fixture::{GatewayFixture, MINER, new_clock, transport};
use crate::providers::payment;

async fn platform() -> (Fake, Stripe) {
    let fake = Fake::stripe(new_clock()).await.unwrap();
    let stripe = Stripe::new(transport(&fake), SECRET);
    (fake, stripe)
}

#[tokio::test]
async fn no_account_is_created_in_a_country_that_the_platform_cannot_pay() {
    let (fake, stripe) = platform().await;
    // Stripe would open an account for the first country but reject its transfers. It declines the
    // last country itself.
    for country in ["AU", "NG", "ZZ", "IS"] {
        assert_eq!(stripe.create_account(country).await, Ok(None), "{country}");
    }
    let mut exchanges = fake.exchanges().into_iter();
    assert!(!exchanges.any(|(request, (status, _))| request.method == "POST" && status == 200));
}

#[tokio::test]
async fn disabled_accounts_v1_error_includes_stripes_message() {
    let (fake, stripe) = platform().await;
    fake.set_accounts_v1_support(false);
    let cause = stripe.create_account("DE").await.unwrap_err().to_string();
    assert!(cause.contains("enable Accounts v1 support"), "{cause}");
    assert!(!cause.contains("acct_"), "{cause}");
    fake.set_accounts_v1_support(true);
    assert!(stripe.create_account("DE").await.unwrap().is_some());
}

#[tokio::test]
async fn rejection_is_attributed_to_account_only_if_it_cannot_receive() {
    let (fake, stripe) = platform().await;
    let account = stripe.create_account("").await.unwrap().unwrap();
    fake.fail_next(Fault::Invalid);
    let inactive = stripe.pay(&payment("1", &account)).await;
    assert!(matches!(inactive, Err(ProviderError::Rejected(_))));
    let missing = stripe.pay(&payment("2", "acct_missing")).await;
    assert!(matches!(missing, Err(ProviderError::Rejected(_))));
    fake.onboard(&account);
    fake.fail_next(Fault::Invalid);
    let active = stripe.pay(&payment("3", &account)).await;
    assert!(matches!(active, Err(ProviderError::Account(_))));
}

#[tokio::test]
async fn recipient_agreement_account_is_kept_and_paid_when_allowed() {
    let mut fixture = GatewayFixture::start(ProviderId::Stripe).await;
    let balance_atomic = fixture.balance_atomic();
    fixture.fake.set_recipient_agreement("acct_miner", false);
    for _ in 0..3 {
        fixture.step_after(DAY_MS + MINUTE_MS).await;
        assert_eq!(fixture.alarm_kinds(), [AlarmKind::GatewayPaused]);
        let detail = &fixture.alarms[0].detail;
        assert!(detail.contains("transfers_not_allowed"), "{detail}");
        assert!(detail.contains("recipient service agreement"), "{detail}");
        fixture.resume();
    }
    assert_eq!(fixture.states(), [SaleState::Returned; 3]);
    assert_eq!(fixture.balance_atomic(), balance_atomic);
    assert!(fixture.view(|view| view.destination(MINER)).is_some());

    fixture.fake.set_recipient_agreement("acct_miner", true);
    fixture.step_after(DAY_MS + MINUTE_MS).await;
    fixture.assert_paid_once();
}
