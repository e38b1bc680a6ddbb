//! Tests that every node checks its wallet from startup.

use raftpool_chain::{Network, WalletClient};
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::Leadership;
use raftpool_xelis_payout::XelisPayouts;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::harness::PayoutFixture;
use raftpool_payout::AlarmKind;
use raftpool_payout::PayoutDeps;
use raftpool_payout::PayoutService;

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
