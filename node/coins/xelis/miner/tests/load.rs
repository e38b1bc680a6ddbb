//! Tests the load generator's measurements against a scripted pool.

use std::future::pending;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use raftpool_testkit::{free_address, with_timeout};
use raftpool_xelis_miner::load::{LoadConfig, LoadReport, LoadTest, Rate, ShareKind};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::sync::watch;

/// How long the scripted pool stalls.
const STALL: Duration = Duration::from_secs(1);

/// Starts a pool that serves one connection at a time, and returns its address and its count of
/// received shares.
///
/// It delays the response to the first share by `first_delay`. It accepts every share except number
/// `closes_at`, for which it closes the connection instead.
async fn pool(first_delay: Duration, closes_at: Option<u64>) -> (SocketAddr, watch::Receiver<u64>) {
    pool_responding("true", first_delay, closes_at).await
}

/// Like [`pool`], but responds to shares with `result`.
async fn pool_responding(
    result: &'static str,
    first_delay: Duration,
    closes_at: Option<u64>,
) -> (SocketAddr, watch::Receiver<u64>) {
    let (received, count) = watch::channel(0);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let mut shares = 0;
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            let mut stream = BufReader::new(stream);
            let mut line = String::new();
            while stream.read_line(&mut line).await.is_ok_and(|read| read > 0) {
                let request: serde_json::Value = serde_json::from_str(&line).unwrap();
                line.clear();
                let response = match request["method"].as_str() {
                    Some("mining.subscribe") => {
                        let key = "ab".repeat(32);
                        format!("{{\"id\":1,\"result\":[\"s\",\"{key}\",32,\"{key}\"]}}\n")
                    }
                    Some("mining.authorize") => {
                        let hash = "cd".repeat(32);
                        format!(
                            "{{\"id\":2,\"result\":true}}\n{{\"id\":null,\"method\":\"mining.notify\",\
                             \"params\":[\"1f\",\"0000019726d97f49\",\"{hash}\",\"xel/v3\",true]}}\n"
                        )
                    }
                    _ => {
                        shares += 1;
                        received.send_replace(shares);
                        if shares == 1 {
                            tokio::time::sleep(first_delay).await;
                        }
                        if Some(shares) == closes_at {
                            break;
                        }
                        format!("{{\"id\":{},\"result\":{result}}}\n", request["id"])
                    }
                };
                stream.write_all(response.as_bytes()).await.unwrap();
            }
        }
    });
    (address, count)
}

/// Runs a load test until the pool has received `shares` shares.
async fn load(
    (pool, mut received): (SocketAddr, watch::Receiver<u64>),
    shares: u64,
    change: impl FnOnce(&mut LoadConfig),
) -> LoadReport {
    let mut config = LoadConfig::new(vec![pool], "xet:abc".into());
    config.duration = Duration::from_secs(3600);
    change(&mut config);
    let stop = async {
        received.wait_for(|count| *count >= shares).await.unwrap();
    };
    with_timeout(LoadTest::start(config).unwrap().run(stop)).await
}

#[tokio::test]
async fn latency_includes_time_queued_behind_stalled_pool() {
    let started = Instant::now();
    let report = load(pool(STALL, None).await, 200, |config| {
        config.rate = Rate::PerSecond(100.0);
        config.in_flight_max = 1;
    })
    .await;
    // A slow machine only raises the times and counts that are compared here.
    let elapsed = started.elapsed();
    assert!(elapsed >= Duration::from_millis(1_500), "too fast: {report}");
    let accepted = report.accepted();
    assert!(accepted >= 200, "{report}");
    assert_eq!(report.latency.count, accepted);
    // About 100 shares were due during the stall. A closed-loop generator would have seen only one
    // slow share, which would not affect p90.
    assert!(report.latency.p90_ms > 250.0, "{report}");
    assert!(report.latency.max_ms >= 900.0, "{report}");
    // The delay is attributed to the pool, not to generator lag.
    let held_back = accepted - report.own.lag.count;
    assert!(held_back >= 70, "{report}");
}

#[tokio::test]
async fn disconnect_leaves_shares_unanswered_and_miner_reconnects() {
    let report = load(pool(Duration::ZERO, Some(20)).await, 40, |config| {
        config.rate = Rate::Saturate;
        config.in_flight_max = 4;
    })
    .await;
    let valid = report.shares[&ShareKind::Valid];
    assert_eq!(valid.sent, valid.accepted + valid.unanswered, "{report}");
    // The shares sent after the unanswered one get no response either.
    assert!((1..=4).contains(&valid.unanswered), "{report}");
    assert_eq!(report.reconnects.count, 1, "{report}");
    assert_eq!((report.connected, report.connected_at_end), (1, 1));
    assert_eq!(report.disconnects.values().sum::<u64>(), 1, "{report}");
}

#[tokio::test]
async fn unreachable_pool_is_reported_without_hanging() {
    let mut config = LoadConfig::new(vec![free_address()], "xet:abc".into());
    config.rate = Rate::PerSecond(100.0);
    config.connections = 5;
    config.duration = Duration::from_millis(200);
    let report = with_timeout(LoadTest::start(config).unwrap().run(pending())).await;
    assert_eq!(report.connected, 0);
    let (reason, count) = report.connect_failures.first_key_value().unwrap();
    assert!(reason.contains("connect: connection refused"), "{reason}");
    assert!(*count >= 5 && !report.warnings.is_empty(), "{report}");
}

#[tokio::test]
async fn only_a_true_result_counts_as_accepted() {
    for result in ["false", "null"] {
        let report = load(pool_responding(result, Duration::ZERO, None).await, 10, |config| {
            config.rate = Rate::Saturate;
            config.in_flight_max = 1;
        })
        .await;
        assert_eq!(report.accepted(), 0, "{report}");
        assert!(report.to_string().contains("no reason given"), "{report}");
    }
}
