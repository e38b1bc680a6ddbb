//! Reconciliation when PayPal's history omits the optional field that holds a payment's key.

use raftpool_alarms::AlarmKind;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_gateway::Status;
use raftpool_gateway::fake::Fault;
use raftpool_ledger::Clock;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Provider, RecordSale, ResolveSale, SaleState};

use crate::fixture::{GatewayFixture, MINER};
use crate::reconciliation::{copy_with_key, differences};

async fn start() -> GatewayFixture {
    let fixture = GatewayFixture::start(Provider::Paypal).await;
    fixture.fake.omit_keys();
    fixture
}

#[track_caller]
fn assert_only_difference(fixture: &GatewayFixture, part: &str) {
    let found = differences(fixture);
    assert!(found.len() == 1 && found[0].contains(part), "{found:?}");
}

#[tokio::test]
async fn a_sale_is_matched_by_its_transaction_and_its_reversal_is_found() {
    let mut fixture = start().await;
    fixture.step_after(0).await;
    fixture.fake.edit_payments(|all| copy_with_key(all, "other business".into()));
    let lookups = |fixture: &GatewayFixture| {
        let exchanges = fixture.fake.exchanges();
        exchanges.iter().filter(|it| it.0.path.ends_with("BATCH0")).count()
    };
    let before = lookups(&fixture);
    for _ in 0..2 {
        fixture.step_after(DAY_MS).await;
        assert_eq!(fixture.alarms, []);
        assert_eq!(fixture.gateway().reconciliation.unwrap().payments, 1);
    }
    assert_eq!(lookups(&fixture), before + 1);
    fixture.fake.edit_payments(|all| all[0].status = Status::Reversed);
    fixture.step_after(DAY_MS).await;
    assert_eq!(fixture.sales()[0].refunds.len(), 1);
}

#[tokio::test]
async fn a_wrong_decision_about_an_unknown_sale_is_reported() {
    for (to, provider_id, difference) in [
        (SaleState::Paid, "BATCH0", None),
        (SaleState::Paid, "TRANSACTION0", None),
        (SaleState::Paid, "MISTYPED", Some("does not list")),
        (SaleState::Returned, "", Some("may be transaction TRANSACTION0")),
    ] {
        let mut fixture = start().await;
        fixture.fake.fail_next(Fault::DropAfter);
        fixture.fake.fail_next(Fault::Invalid);
        for wait_ms in [0, MINUTE_MS] {
            fixture.step_after(wait_ms).await;
        }
        fixture.apply(Body::ResolveSale(ResolveSale {
            sale_id: 1,
            from: SaleState::Unknown.into(),
            to: to.into(),
            provider_id: provider_id.into(),
            reason: "test".into(),
        }));
        fixture.step_after(DAY_MS).await;
        match difference {
            Some(part) => assert_only_difference(&fixture, part),
            None => assert_eq!(fixture.alarms, []),
        }
        assert_eq!(fixture.paid().len(), 1);
    }
}

#[tokio::test]
async fn after_a_restore_each_unmatched_payment_must_be_recorded_or_waived() {
    let mut fixture = start().await;
    let backup = fixture.cluster.state();
    fixture.step_after(0).await;
    let lost = fixture.sales().remove(0);
    fixture.fake.edit_payments(|all| copy_with_key(all, "other business".into()));
    fixture.clock.advance(MINUTE_MS);
    fixture.restore(backup);
    // A waiver covers only differences that have already been reported.
    fixture.waive();
    for _ in 0..2 {
        fixture.step_after(4 * HOUR_MS).await;
        assert_eq!(differences(&fixture).len(), 2);
        assert_eq!(fixture.alarm_kinds(), [AlarmKind::GatewayPaused]);
    }
    fixture.apply(Body::RecordSale(RecordSale {
        provider: lost.provider,
        key: lost.key,
        miner: MINER.into(),
        currency: lost.currency,
        net_minor: lost.net_minor,
        provider_id: "TRANSACTION0".into(),
        provider_fee_minor: 0,
        state: SaleState::Paid.into(),
        created_at_ms: lost.reserved_at_ms,
        reason: "test".into(),
    }));
    fixture.step_after(HOUR_MS).await;
    assert_only_difference(&fixture, "TRANSACTION1");
    assert!(fixture.gateway().must_reconcile);
    fixture.waive();
    fixture.step_after(HOUR_MS).await;
    fixture.resume();
    fixture.fake.edit_payments(|all| all.truncate(1));
    fixture.step_after(DAY_MS).await;
    fixture.assert_paid_once();
    assert_eq!(fixture.alarms, []);
}

#[tokio::test]
async fn payment_with_another_key_is_not_matched_with_a_sale() {
    let mut fixture = start().await;
    fixture.step_after(0).await;
    fixture.fake.edit_payments(|all| all[0].key = "other business".into());
    fixture.step_after(DAY_MS).await;
    assert_only_difference(&fixture, "does not list");
}

#[tokio::test]
async fn second_restore_extends_the_lost_period_to_an_older_open_sale_of_that_provider() {
    let mut fixture = start().await;
    let backup = fixture.cluster.state();
    let backup_ms = fixture.clock.now_ms();
    fixture.step_after(0).await;
    let lost = fixture.sales().remove(0);
    fixture.restore(backup);
    fixture.apply(Body::RecordSale(RecordSale {
        provider: lost.provider,
        key: lost.key,
        miner: MINER.into(),
        currency: lost.currency,
        net_minor: lost.net_minor,
        provider_id: "TRANSACTION0".into(),
        provider_fee_minor: 0,
        state: SaleState::Sent.into(),
        created_at_ms: backup_ms - MINUTE_MS,
        reason: "test".into(),
    }));
    fixture.restore(fixture.cluster.state());
    let since_ms = |provider| fixture.view(|view| view.gateway(provider)).lost_since_ms;
    assert_eq!(since_ms(Provider::Paypal), backup_ms - MINUTE_MS);
    assert_eq!(since_ms(Provider::Stripe), backup_ms);
}
