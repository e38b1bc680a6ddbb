//! Tests `PayoutService` as the binary uses it: startup, wallet checks, wakeups, status queries and
//! shutdown.

use std::time::Duration;

use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::Settings;
use raftpool_payout::{
    AlarmKind, BlockStep, PayoutConfig, PayoutDeps, PayoutService, PayoutStep, StartError,
};
use raftpool_testkit::eventually;
use raftpool_xelis_chain::{Network, WalletClient};
use raftpool_xelis_payout::XelisPayouts;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::fixtures::{miner, settings};
use super::harness::PayoutFixture;
use super::rules::{approve, fixture_with_balance};

#[tokio::test]
async fn found_block_is_paid_out_and_shown_in_status_and_metrics() {
    let fixture = PayoutFixture::new();
    let (hash, height) = fixture.chain.lock().mine_for_pool(700_000);
    fixture.record(hash, height, &miner(1));
    let deps = fixture.deps(fixture.ledger.clone(), None);
    let registry = deps.registry.clone();
    let service = PayoutService::start(fixture.config.clone(), deps).unwrap();
    eventually("the block is looked at", || {
        let blocks = service.status().blocks;
        blocks.is_some_and(|last| last.step == BlockStep::Maturing { blocks: 1 })
    })
    .await;
    fixture.mine_to_stability();
    eventually("the payout is sent", || !fixture.chain.lock().mempool.is_empty()).await;
    fixture.mine_to_stability();
    eventually("the payout is final", || fixture.is_all_paid() && fixture.confirmed().len() == 1)
        .await;
    eventually("the status is updated", || {
        let acted = service.status().payouts_acted;
        acted.is_some_and(|last| matches!(last.step, PayoutStep::Confirmed { .. }))
    })
    .await;
    let status = service.status();
    assert!(status.running && status.alarms.is_empty(), "{status:?}");
    let value = |name: &str| {
        let families = registry.gather();
        let family = families.iter().find(|family| family.name() == name).expect("is registered");
        let metric = &family.get_metric()[0];
        metric.get_counter().get_value() as u64 + metric.get_gauge().get_value() as u64
    };
    assert_eq!(value("raftpool_payout_confirmed_total"), 1);
    assert_eq!(value("raftpool_payout_blocks_settled_total"), 1);
    assert_eq!(value("raftpool_payout_leading"), 1);
    // The gauge is updated at the start of the next step.
    eventually("nothing is in flight", || value("raftpool_payout_in_flight_atomic") == 0).await;
    fixture.check_ledger();
    service.shutdown().await;
}

#[tokio::test]
async fn state_metric_follows_a_payout_from_its_approval_to_its_confirmation() {
    let fixture =
        fixture_with_balance(Settings { payout_approval_above_atomic: Some(1), ..settings() });
    let deps = fixture.deps(fixture.ledger.clone(), None);
    let registry = deps.registry.clone();
    let service = PayoutService::start(fixture.config.clone(), deps).unwrap();
    let is_only_state = |state: &str| {
        let families = registry.gather();
        let family = families.iter().filter(|it| it.name() == "raftpool_payout_state");
        let gauges = family.flat_map(|it| it.get_metric());
        let set = gauges.filter(|it| it.get_gauge().get_value() > 0.0);
        set.map(|it| it.get_label()[0].value()).eq([state])
    };
    eventually("it awaits approval", || is_only_state("awaiting_approval")).await;
    approve(&fixture, 1);
    eventually("it is signed", || is_only_state("signed")).await;
    eventually("it is sent", || !fixture.chain.lock().mempool.is_empty()).await;
    fixture.mine_to_stability();
    eventually("no payout is open", || is_only_state("none")).await;
    service.shutdown().await;
}

#[tokio::test]
async fn leadership_change_wakes_service_before_its_timer() {
    let mut fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 700_000);
    fixture.config.step_interval = Duration::from_secs(3600);
    let old = fixture.ledger.leadership();
    fixture.ledger.set_leadership(Leadership { leader_id: Some(2), ..old });
    let deps = fixture.deps(fixture.ledger.clone(), None);
    let service = PayoutService::start(fixture.config.clone(), deps).unwrap();
    eventually("the first wallet check", || service.status().payouts.is_some()).await;
    assert_eq!(service.status().payouts.unwrap().step, PayoutStep::NotLeading);
    assert!(fixture.payouts().is_empty());
    fixture.ledger.set_leadership(Leadership { term: 2, ..old });
    eventually("the new leader reserves", || !fixture.payouts().is_empty()).await;
    service.shutdown().await;
}

#[tokio::test]
async fn start_rejects_duplicate_metrics_and_invalid_config() {
    let fixture = PayoutFixture::new();
    let deps = fixture.deps(fixture.ledger.clone(), None);
    let registry = deps.registry.clone();
    let service = PayoutService::start(PayoutConfig::default(), deps).unwrap();
    let again =
        raftpool_payout::PayoutDeps { registry, ..fixture.deps(fixture.ledger.clone(), None) };
    let result = PayoutService::start(PayoutConfig::default(), again);
    assert!(matches!(result, Err(StartError::Metrics(_))));
    let config = PayoutConfig { fee_headroom_percent: 99, ..PayoutConfig::default() };
    let result = PayoutService::start(config, fixture.deps(fixture.ledger.clone(), None));
    assert!(matches!(result, Err(StartError::Config { field: "fee_headroom_percent", .. })));
    service.shutdown().await;
}

/// Starts an endpoint that responds to every request with 401, and returns its URL.
async fn unauthorized_wallet() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut request = [0; 4_096];
            let _ = stream.read(&mut request).await;
            let response =
                b"HTTP/1.1 401 Unauthorized\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
            let _ = stream.write_all(response).await;
        }
    });
    url
}

#[tokio::test]
async fn wallet_auth_failure_raises_alarm_at_startup_on_follower() {
    let fixture = PayoutFixture::new();
    let leadership = fixture.ledger.leadership();
    fixture.ledger.set_leadership(Leadership { leader_id: Some(2), ..leadership });
    let url = unauthorized_wallet().await;
    let timeout = std::time::Duration::from_secs(20);
    let client = WalletClient::new(&url, "pool", " secret", Network::Mainnet, timeout);
    let coin =
        XelisPayouts { wallet: Some(std::sync::Arc::new(client.unwrap())), ..fixture.coin() };
    let deps = PayoutDeps { coin: coin.into_coin(), ..fixture.deps(fixture.ledger.clone(), None) };
    let service = PayoutService::start(fixture.config.clone(), deps).unwrap();
    let deadline = tokio::time::Instant::now() + timeout;
    let alarm = loop {
        if let Some(alarm) = service.status().alarms.pop() {
            break alarm;
        }
        assert!(tokio::time::Instant::now() < deadline, "no alarm");
        tokio::time::sleep(std::time::Duration::from_millis(1)).await;
    };
    assert_eq!(alarm.kind, AlarmKind::WalletUnusable);
    assert!(alarm.detail.contains("wallet.password_file"), "{}", alarm.detail);
    service.shutdown().await;
}
