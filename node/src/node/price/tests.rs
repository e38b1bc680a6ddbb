//! The feed against mock sources on the loopback interface.

use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::FinalizeVersion;
use raftpool_ledger::testing::{MemoryCluster, change_settings, sample_settings};
use tokio::net::{TcpListener, TcpSocket};

use super::*;
use crate::config::PriceSource;
use crate::system::SystemClock;

/// Starts the mock sources and returns their base URL.
async fn sources() -> String {
    let oversized = || async { format!(r#"{{"p":1,"rest":"{}"}}"#, "x".repeat(2 << 20)) };
    let router = Router::new()
        .route("/a", get(|| async { r#"{"p":"0.050"}"# }))
        .route("/b", get(|| async { r#"{"p":5.2e-2}"# }))
        .route("/outlier", get(|| async { r#"{"p":9}"# }))
        .route("/html", get(|| async { "<html>" }))
        .route(
            "/error",
            get(|| async { (StatusCode::TOO_MANY_REQUESTS, r#"{"p":0.05}"#) }),
        )
        .route("/slow", get(std::future::pending::<String>))
        .route("/oversized", get(oversized));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, router).await });
    format!("http://{address}")
}

fn cluster(version: u32) -> Arc<MemoryCluster> {
    let cluster = Arc::new(MemoryCluster::new());
    let finalize = Body::FinalizeVersion(FinalizeVersion {
        version,
        reason: "test".into(),
        term: 1,
    });
    for body in [change_settings(sample_settings()), finalize] {
        cluster.propose_now(compose("test", 1, body)).unwrap();
    }
    cluster
}

fn feed(cluster: &Arc<MemoryCluster>, urls: impl IntoIterator<Item = String>) -> PriceFeed {
    let source = |url| PriceSource {
        url,
        pointer: "/p".into(),
        time_pointer: None,
    };
    let config = PriceSection {
        currency: "USD".into(),
        interval_ms: 300_000,
        lifetime_ms: 1_800_000,
        source: urls.into_iter().map(source).collect(),
    };
    PriceFeed::new(config, cluster.clone(), Arc::new(SystemClock)).unwrap()
}

fn current(cluster: &MemoryCluster) -> Option<u64> {
    let price = LedgerView::new(&cluster.state()).current_price(0).unwrap();
    price.map(|price| price.price_nano)
}

#[test]
fn the_price_is_the_median_of_the_largest_group_that_agrees() {
    for (quotes, agreed) in [
        (vec![], None),
        (vec![100], None),
        (vec![100, 105], None),
        (vec![104, 100], Some(102)),
        (vec![1, 100, 101, 104, 900], Some(101)),
        (vec![100, 101, 200, 201], None),
        (vec![100, 101, 200, 201, 202], Some(201)),
        (vec![100, 104, 108], Some(102)),
    ] {
        assert_eq!(agreed_price(quotes.clone()), agreed, "{quotes:?}");
    }
}

#[tokio::test]
async fn two_sources_outvote_broken_ones_and_are_polled_once_per_interval() {
    let (base, cluster) = (sources().await, cluster(COMMAND_VERSION));
    let paths = ["outlier", "a", "html", "b"];
    let mut feed = feed(&cluster, paths.map(|path| format!("{base}/{path}")));
    assert_eq!(feed.step().await, None);
    assert_eq!(current(&cluster), Some(51_000_000));
    let proposals = cluster.proposal_count();
    assert_eq!(feed.step().await, None);
    assert_eq!(cluster.proposal_count(), proposals);
}

#[tokio::test]
async fn one_working_source_gives_no_price_and_every_failure_is_named() {
    let (base, cluster) = (sources().await, cluster(COMMAND_VERSION));
    // Bound but not listening, so that connections are refused and the port stays reserved.
    let dead = TcpSocket::new_v4().unwrap();
    dead.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let paths = ["a", "html", "error", "oversized"];
    let mut urls = paths
        .map(|path| format!("{base}/{path}?key=secret"))
        .to_vec();
    urls.push(format!("http://{}/", dead.local_addr().unwrap()));
    let mut feed = feed(&cluster, urls);
    let fault = feed.step().await.unwrap();
    for cause in [
        "0.05;",
        "invalid JSON",
        "429",
        "oversized",
        "cannot connect",
    ] {
        assert!(fault.contains(cause), "{fault}");
    }
    assert!(!fault.contains("secret"), "{fault}");
    assert_eq!(current(&cluster), None);
}

#[tokio::test]
async fn a_source_that_never_responds_times_out() {
    let (base, cluster) = (sources().await, cluster(COMMAND_VERSION));
    let mut feed = feed(&cluster, [format!("{base}/slow?key=secret")]);
    feed.source_timeout = Duration::from_millis(100);
    let fault = feed.step().await.unwrap();
    assert!(fault.contains("timed out"), "{fault}");
    assert!(!fault.contains("secret"), "{fault}");
    assert_eq!(current(&cluster), None);
}

#[tokio::test]
async fn only_the_leader_of_a_finalized_cluster_reports() {
    let base = sources().await;
    let follower = cluster(COMMAND_VERSION);
    follower.set_leadership(Leadership {
        node_id: 1,
        term: 2,
        leader_id: Some(2),
    });
    for cluster in [follower, cluster(PRICE_VERSION - 1)] {
        let proposals = cluster.proposal_count();
        let mut feed = feed(&cluster, ["a", "b"].map(|path| format!("{base}/{path}")));
        assert_eq!(feed.step().await, None);
        assert_eq!(cluster.proposal_count(), proposals);
    }
}
