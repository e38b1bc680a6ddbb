//! Tests the feed against mock sources on the loopback interface.

use std::sync::atomic::{AtomicU64, Ordering};

use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::Settings;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{
    MemoryCluster, change_settings, finalize_version, sample_gateway, sample_price, sample_settings,
};
use raftpool_ledger::{Outcome, compose};
use raftpool_testkit::TestClock;
use tokio::net::{TcpListener, TcpSocket};

use super::sources::agreed_price;
use super::*;
use crate::config::PriceSource;

fn clock() -> Arc<TestClock> {
    TestClock::at(1_800_000_000_000)
}

/// Starts the mock sources and returns their base URL.
async fn sources() -> String {
    let oversized = || async { format!(r#"{{"p":1,"rest":"{}"}}"#, "x".repeat(2 << 20)) };
    let router = Router::new()
        .route("/a", get(|| async { r#"{"p":"0.050"}"# }))
        .route("/b", get(|| async { r#"{"p":5.2e-2}"# }))
        .route("/outlier", get(|| async { r#"{"p":9}"# }))
        .route("/dated", get(|| async { r#"{"p":0.02,"t":99999999999}"# }))
        .route("/moving", get(|| async { moving() }))
        .route("/html", get(|| async { "<html>" }))
        .route("/error", get(|| async { (StatusCode::TOO_MANY_REQUESTS, r#"{"p":0.05}"#) }))
        .route("/slow", get(std::future::pending::<String>))
        .route("/oversized", get(oversized));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, router).await });
    format!("http://{address}")
}

/// A source whose response the test sets.
#[derive(Clone, Default)]
struct Scripted {
    /// The price in thousandths. Without one, the status is 429.
    price: Arc<AtomicU64>,
    requests: Arc<AtomicU64>,
}

impl Scripted {
    /// Starts a source that dates its price with the clock's time, and returns its URL.
    async fn start(&self, clock: Arc<TestClock>, retry_after: &'static str) -> String {
        let source = self.clone();
        let respond = move || async move {
            source.requests.fetch_add(1, Ordering::Relaxed);
            let (status, body) = match source.price.load(Ordering::Relaxed) {
                0 => (StatusCode::TOO_MANY_REQUESTS, String::new()),
                price => (StatusCode::OK, format!(r#"{{"p":{price}e-3,"t":{}}}"#, clock.now_ms())),
            };
            (status, [("retry-after", retry_after)], body)
        };
        let router = Router::new().route("/dated", get(respond));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move { axum::serve(listener, router).await });
        format!("http://{address}/dated")
    }
}

/// Returns a price that is close to 0.05 and differs in every response.
fn moving() -> String {
    static NANO: AtomicU64 = AtomicU64::new(50_000_000);
    format!(r#"{{"p":{}e-9}}"#, NANO.fetch_add(10, Ordering::Relaxed))
}

fn cluster() -> Arc<MemoryCluster> {
    let cluster = Arc::new(MemoryCluster::new());
    let finalize = finalize_version(1);
    for body in [change_settings(sample_settings()), finalize] {
        cluster.propose_now(compose("test", 1, body)).unwrap();
    }
    cluster
}

fn feed(cluster: &Arc<MemoryCluster>, urls: impl IntoIterator<Item = String>) -> PriceFeed {
    feed_at(cluster, urls, clock())
}

fn feed_at(
    cluster: &Arc<MemoryCluster>,
    urls: impl IntoIterator<Item = String>,
    clock: Arc<TestClock>,
) -> PriceFeed {
    let source = |url: String| PriceSource {
        time_pointer: url.ends_with("dated").then(|| "/t".into()),
        url,
        pointer: "/p".into(),
    };
    let config = PriceSection {
        currency: "USD".into(),
        interval_ms: 300_000,
        lifetime_ms: 1_800_000,
        source: urls.into_iter().map(source).collect(),
    };
    PriceFeed::new(Some(config), cluster.clone(), clock).unwrap()
}

async fn fault(feed: &mut PriceFeed, kind: AlarmKind) -> Option<String> {
    let mut faults = feed.step().await.into_iter();
    faults.find(|it| it.kind == kind).map(|it| it.detail)
}

/// Polls immediately and then every ten minutes, and returns the faults after the last poll.
async fn poll_for(feed: &mut PriceFeed, clock: &TestClock, minutes: u64) -> Vec<Alarm> {
    let mut faults = Vec::new();
    for step in 0..=minutes / 10 {
        let wait_ms = if step == 0 { 1 } else { 10 * MINUTE_MS };
        clock.advance(wait_ms);
        feed.poller.as_mut().unwrap().next_poll = raftpool_leader::time::now();
        faults = feed.step().await;
    }
    faults
}

fn apply(cluster: &MemoryCluster, clock: &TestClock, body: Body) {
    let committed = cluster.propose_now(compose("test", clock.now_ms(), body));
    let outcome = committed.unwrap().outcome;
    assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
}

fn kinds(faults: &[Alarm]) -> Vec<AlarmKind> {
    faults.iter().map(|fault| fault.kind).collect()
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
    let (base, cluster) = (sources().await, cluster());
    let paths = ["outlier", "a", "html", "b"];
    let mut feed = feed(&cluster, paths.map(|path| format!("{base}/{path}")));
    assert_eq!(feed.step().await, []);
    assert_eq!(current(&cluster), Some(51_000_000));
    let proposals = cluster.proposal_count();
    assert_eq!(feed.step().await, []);
    assert_eq!(cluster.proposal_count(), proposals);
}

#[tokio::test]
async fn delay_after_failed_polls_doubles_up_to_the_interval() {
    let (base, cluster, clock) = (sources().await, cluster(), clock());
    let source = Scripted::default();
    let urls = [format!("{base}/a"), source.start(clock.clone(), "0").await];
    let mut feed = feed_at(&cluster, urls, clock.clone());
    for (price, minutes) in [(0, 1), (0, 2), (0, 4), (0, 5), (0, 5), (50, 5), (0, 1)] {
        source.price.store(price, Ordering::Relaxed);
        let (before, delay) = (raftpool_leader::time::now(), Duration::from_secs(60 * minutes));
        poll_for(&mut feed, &clock, 0).await;
        let expected = before + delay..=raftpool_leader::time::now() + delay;
        assert!(expected.contains(&feed.poller.as_ref().unwrap().next_poll), "{minutes}");
    }
}

#[tokio::test]
async fn source_is_not_requested_before_its_retry_after() {
    // The clock starts at 08:00.
    for retry_after in ["1500", "Fri, 15 Jan 2027 08:25:00 GMT"] {
        let (base, cluster, clock) = (sources().await, cluster(), clock());
        let source = Scripted::default();
        let limited = source.start(clock.clone(), retry_after).await;
        let urls = [format!("{base}/a"), format!("{base}/b"), limited];
        let mut feed = feed_at(&cluster, urls, clock.clone());
        poll_for(&mut feed, &clock, 20).await;
        assert_eq!(source.requests.load(Ordering::Relaxed), 1, "{retry_after}");
        assert!(current(&cluster).is_some());
        poll_for(&mut feed, &clock, 10).await;
        assert_eq!(source.requests.load(Ordering::Relaxed), 2, "{retry_after}");
    }
}

#[tokio::test]
async fn single_source_yields_no_price_and_failures_are_listed() {
    let (base, cluster) = (sources().await, cluster());
    // Bound but not listening, so that connections are refused and the port stays reserved.
    let dead = TcpSocket::new_v4().unwrap();
    dead.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let paths = ["a", "html", "error", "oversized"];
    let mut urls = paths.map(|path| format!("{base}/{path}?key=secret")).to_vec();
    urls.push(format!("http://{}/", dead.local_addr().unwrap()));
    let mut feed = feed(&cluster, urls);
    let fault = fault(&mut feed, AlarmKind::NoPrice).await.unwrap();
    for cause in ["0.05;", "invalid JSON", "429", "oversized", "cannot connect"] {
        assert!(fault.contains(cause), "{fault}");
    }
    assert!(!fault.contains("secret"), "{fault}");
    assert_eq!(current(&cluster), None);
}

#[tokio::test]
async fn a_source_that_never_responds_times_out() {
    let (base, cluster) = (sources().await, cluster());
    let mut feed = feed(&cluster, [format!("{base}/slow?key=secret")]);
    feed.poller.as_mut().unwrap().source_timeout = Duration::from_millis(100);
    let fault = fault(&mut feed, AlarmKind::NoPrice).await.unwrap();
    assert!(fault.contains("timed out"), "{fault}");
    assert!(!fault.contains("secret"), "{fault}");
    assert_eq!(current(&cluster), None);
}

#[tokio::test]
async fn only_the_leader_reports() {
    let (base, follower) = (sources().await, cluster());
    follower.set_leadership(Leadership { node_id: 1, term: 2, leader_id: Some(2) });
    let proposals = follower.proposal_count();
    let mut feed = feed(&follower, ["a", "b"].map(|path| format!("{base}/{path}")));
    assert_eq!(feed.step().await, []);
    assert_eq!(follower.proposal_count(), proposals);
}

#[tokio::test]
async fn faulty_source_is_reported_after_one_price_lifetime() {
    let (base, cluster, clock) = (sources().await, cluster(), clock());
    let urls = ["moving", "moving?2", "error", "outlier"].map(|path| format!("{base}/{path}"));
    let mut feed = feed_at(&cluster, urls, clock.clone());
    assert_eq!(poll_for(&mut feed, &clock, 20).await, []);
    let faults = poll_for(&mut feed, &clock, 10).await;
    assert_eq!(kinds(&faults), [AlarmKind::PriceSource]);
    let detail = &faults[0].detail;
    assert!(detail.contains("429"), "{detail}");
    assert!(detail.contains("9 instead of 0.05"), "{detail}");
    assert!(current(&cluster).is_some());
}

#[tokio::test]
async fn no_price_is_current_that_a_dated_source_contradicts() {
    // With one frozen source there is no agreement, but the earlier price has not expired yet.
    for frozen in [&["a", "b"][..], &["a"]] {
        let (base, cluster, clock) = (sources().await, cluster(), clock());
        let source = Scripted::default();
        let live = source.start(clock.clone(), "0").await;
        let urls = frozen.iter().map(|path| format!("{base}/{path}")).chain([live]);
        let mut feed = feed_at(&cluster, urls, clock.clone());
        // It falls by 16%, fails, and returns.
        for (price, has_price) in [(50, true), (42, false), (0, false), (42, false), (51, true)] {
            source.price.store(price, Ordering::Relaxed);
            let faults = poll_for(&mut feed, &clock, 0).await;
            assert_eq!(current(&cluster).is_some(), has_price, "{frozen:?} {price}");
            assert_eq!(kinds(&faults).contains(&AlarmKind::NoPrice), !has_price, "{faults:?}");
        }
    }
}

#[tokio::test]
async fn frozen_sources_do_not_outvote_a_live_one() {
    let (base, cluster, clock) = (sources().await, cluster(), clock());
    let urls = ["a", "b", "dated"].map(|path| format!("{base}/{path}"));
    let mut feed = feed_at(&cluster, urls, clock.clone());
    let faults = poll_for(&mut feed, &clock, 50).await;
    assert_eq!(kinds(&faults), [AlarmKind::NoPrice, AlarmKind::PriceSource]);
    assert!(faults[0].detail.contains("quotes 0.02, not 0.051"), "{faults:?}");
    let faults = poll_for(&mut feed, &clock, 40).await;
    assert!(faults[0].detail.contains("frozen at 0.052"), "{faults:?}");
}

#[tokio::test]
async fn a_quiet_source_counts_while_a_live_one_confirms_it() {
    let (base, cluster, clock) = (sources().await, cluster(), clock());
    let urls = ["a", "moving", "error"].map(|path| format!("{base}/{path}"));
    let mut feed = feed_at(&cluster, urls, clock.clone());
    let faults = poll_for(&mut feed, &clock, 300).await;
    assert_eq!(kinds(&faults), [AlarmKind::PriceSource]);
    assert!(!faults[0].detail.contains("frozen"), "{faults:?}");
}

#[tokio::test]
async fn frozen_price_expires_despite_leader_changes() {
    let (base, cluster, clock) = (sources().await, cluster(), clock());
    let urls = ["a", "b"].map(|path| format!("{base}/{path}"));
    for hour in 1..=8 {
        let mut feed = feed_at(&cluster, urls.clone(), clock.clone());
        let faults = poll_for(&mut feed, &clock, 60).await;
        let is_unavailable = kinds(&faults).contains(&AlarmKind::NoPrice);
        assert_eq!(is_unavailable, hour > 6, "hour {hour}: {faults:?}");
    }
}

#[tokio::test]
async fn a_manual_price_that_the_feed_contradicts_is_reported() {
    let (base, cluster, clock) = (sources().await, cluster(), clock());
    let urls = ["a", "b"].map(|path| format!("{base}/{path}"));
    let mut feed = feed_at(&cluster, urls, clock.clone());
    let manual = |nano| sample_price("USD", nano, clock.now_ms());
    apply(&cluster, &clock, manual(55_000_000));
    assert_eq!(feed.step().await, []);
    apply(&cluster, &clock, manual(500_000_000));
    let fault = fault(&mut feed, AlarmKind::PriceSource).await.unwrap();
    assert!(fault.contains("0.5 USD is more than 20%"), "{fault}");
}

#[tokio::test]
async fn gateway_needs_a_price_in_its_currency_even_without_a_feed() {
    let (cluster, clock) = (cluster(), clock());
    let mut feed = PriceFeed::new(None, cluster.clone(), clock.clone()).unwrap();
    feed.grace = Duration::ZERO;
    assert_eq!(feed.step().await, []);
    let settings = Settings { gateway: Some(sample_gateway().into()), ..sample_settings() };
    apply(&cluster, &clock, change_settings(settings));
    let missing = fault(&mut feed, AlarmKind::NoPrice).await.unwrap();
    assert!(missing.contains("the gateways buy nothing"), "{missing}");
    apply(&cluster, &clock, sample_price("EUR", 1, clock.now_ms()));
    let mismatch = fault(&mut feed, AlarmKind::NoPrice).await.unwrap();
    assert!(mismatch.contains("in USD, but"), "{mismatch}");
    apply(&cluster, &clock, sample_price("USD", 1, clock.now_ms()));
    assert_eq!(feed.step().await, []);
}
