//! Reconciliation when PayPal's history omits the optional field that holds a payment's key.

use raftpool_gateway::fake::Fault;
use raftpool_gateway::{AlarmKind, Status};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Provider, RecordSale, ResolveSale, SaleState};

use crate::reconciliation::{copy_with_key, differences};
use crate::scene::{DAY_MS, HOUR_MS, MINER, MINUTE_MS, Scene};

async fn start() -> Scene {
    let scene = Scene::start(Provider::Paypal).await;
    scene.fake.omit_keys();
    scene
}

#[track_caller]
fn assert_only_difference(scene: &Scene, part: &str) {
    let found = differences(scene);
    assert!(found.len() == 1 && found[0].contains(part), "{found:?}");
}

#[tokio::test]
async fn a_sale_is_matched_by_its_transaction_and_its_reversal_is_found() {
    let mut scene = start().await;
    scene.after(0).await;
    scene.fake.edit_payments(|all| copy_with_key(all, "other business".into()));
    let lookups = |scene: &Scene| {
        let exchanges = scene.fake.exchanges();
        exchanges.iter().filter(|it| it.0.path.ends_with("BATCH0")).count()
    };
    let before = lookups(&scene);
    for _ in 0..2 {
        scene.after(DAY_MS).await;
        assert_eq!(scene.alarms, []);
        assert_eq!(scene.gateway().reconciliation.unwrap().payments, 1);
    }
    assert_eq!(lookups(&scene), before + 1);
    scene.fake.edit_payments(|all| all[0].status = Status::Reversed);
    scene.after(DAY_MS).await;
    assert_eq!(scene.sales()[0].refunds.len(), 1);
}

#[tokio::test]
async fn a_wrong_decision_about_an_unknown_sale_is_reported() {
    for (to, provider_id, difference) in [
        (SaleState::Paid, "BATCH0", None),
        (SaleState::Paid, "TRANSACTION0", None),
        (SaleState::Paid, "MISTYPED", Some("does not list")),
        (SaleState::Returned, "", Some("may be transaction TRANSACTION0")),
    ] {
        let mut scene = start().await;
        scene.fake.fail_next(Fault::DropAfter);
        scene.fake.fail_next(Fault::Invalid);
        for wait_ms in [0, MINUTE_MS] {
            scene.after(wait_ms).await;
        }
        scene.apply(Body::ResolveSale(ResolveSale {
            sale_id: 1,
            from: SaleState::Unknown.into(),
            to: to.into(),
            provider_id: provider_id.into(),
            reason: "test".into(),
        }));
        scene.after(DAY_MS).await;
        match difference {
            Some(part) => assert_only_difference(&scene, part),
            None => assert_eq!(scene.alarms, []),
        }
        assert_eq!(scene.paid().len(), 1);
    }
}

#[tokio::test]
async fn after_a_restore_each_unmatched_payment_must_be_recorded_or_waived() {
    let mut scene = start().await;
    let backup = scene.cluster.state();
    scene.after(0).await;
    let lost = scene.sales().remove(0);
    scene.fake.edit_payments(|all| copy_with_key(all, "other business".into()));
    scene.clock.advance(MINUTE_MS);
    scene.restore(backup);
    // A waiver covers only differences that have already been reported.
    scene.waive();
    for _ in 0..2 {
        scene.after(4 * HOUR_MS).await;
        assert_eq!(differences(&scene).len(), 2);
        assert_eq!(scene.alarm_kinds(), [AlarmKind::Paused]);
    }
    scene.apply(Body::RecordSale(RecordSale {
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
    scene.after(HOUR_MS).await;
    assert_only_difference(&scene, "TRANSACTION1");
    assert!(scene.gateway().must_reconcile);
    scene.waive();
    scene.after(HOUR_MS).await;
    scene.resume();
    scene.fake.edit_payments(|all| all.truncate(1));
    scene.after(DAY_MS).await;
    scene.assert_paid_once();
    assert_eq!(scene.alarms, []);
}
