use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use raftpool_testkit::{eventually, hide_stalls};
use serde_json::json;

use super::*;
use crate::{
    daemon_client::DaemonClient,
    testing::{
        DEADLINE, FakeDaemon, FakeEndpoint, Reply, assert_contains, exchange, pool,
        unreachable_url, with_timeout,
    },
};

/// A request timeout that does not expire within a test.
const NEVER: Duration = Duration::from_secs(3600);

const QUICK: HealthSettings = HealthSettings {
    interval: Duration::from_millis(10),
    sleep: |interval| Box::pin(tokio::time::sleep(interval)),
    deadline: DEADLINE,
    behind_max: 8,
    peers_needed: PeersNeeded::Never,
    isolation_grace: Duration::ZERO,
    now_ms: None,
    stall_timeout: STALL_TIMEOUT,
};
/// Settings that check only once within a test.
const ONCE: HealthSettings = HealthSettings { interval: DEADLINE, ..QUICK };

fn client(url: &str, timeout: Duration) -> Arc<dyn Daemon> {
    Arc::new(DaemonClient::new(url, Network::Devnet, timeout).expect("a plain URL"))
}

async fn start(urls: &[&str], settings: HealthSettings) -> Arc<DaemonSet> {
    let daemons = urls.iter().map(|url| client(url, NEVER)).collect();
    let set = DaemonSet::start_with(daemons, Network::Devnet, settings);
    with_timeout("the first checks", set.board.wait_until_checked()).await;
    set
}

async fn start_two(settings: HealthSettings) -> (FakeDaemon, FakeDaemon, Arc<DaemonSet>) {
    let (first, second) = (FakeDaemon::start().await, FakeDaemon::start().await);
    let set = start(&[&first.endpoint.url, &second.endpoint.url], settings).await;
    (first, second, set)
}

fn is_healthy(set: &DaemonSet) -> Vec<bool> {
    set.health().iter().map(|health| health.healthy).collect()
}

async fn wait_for_health(set: &DaemonSet, expected: &[bool], what: &str) {
    eventually(what, || is_healthy(set) == expected).await;
}

async fn template(set: &DaemonSet) -> Template {
    set.template(&pool()).await.expect("a template")
}

fn problem(set: &DaemonSet, index: usize) -> String {
    set.health()[index].problem.clone().unwrap_or_default()
}

/// Reads the nonce, whose value identifies the daemon that responded.
async fn nonce(set: &DaemonSet) -> u64 {
    set.nonce(&pool()).await.expect("a healthy daemon")
}

#[tokio::test]
async fn daemon_counts_as_checked_once_its_first_check_has_failed() {
    let daemon = FakeDaemon::start().await;
    daemon.set(|state| state.fault = Some(Reply::Raw(503, b"starting".to_vec())));
    let daemons = vec![client(&daemon.endpoint.url, NEVER)];
    let set = DaemonSet::start_with(daemons, Network::Devnet, ONCE);
    assert!(!set.health()[0].is_checked);
    with_timeout("the first check", set.board.wait_until_checked()).await;
    assert_eq!((set.health()[0].is_checked, is_healthy(&set)), (true, vec![false]));
}

#[tokio::test]
async fn reads_fail_over_and_return_to_the_first_daemon() {
    let (first, second, set) = start_two(QUICK).await;
    first.set(|state| state.nonce = 1);
    second.set(|state| state.nonce = 2);
    assert_eq!(nonce(&set).await, 1);

    first.set(|state| state.fault = Some(Reply::Raw(503, b"starting".to_vec())));
    assert_eq!(nonce(&set).await, 2, "without waiting for a health check");
    wait_for_health(&set, &[false, true], "the first is unhealthy").await;
    assert_contains(problem(&set, 0), "HTTP status 503: starting");
    assert_eq!(set.health()[0].height, None);
    // The first daemon is now listed as unhealthy.
    let missing = set.unhealthy_members();
    assert_eq!((set.healthy_members().len(), missing.len()), (1, 1));
    assert_eq!(missing[0].0, set.health()[0].name);

    first.set(|state| state.fault = None);
    wait_for_health(&set, &[true, true], "the first is back").await;
    assert_eq!(nonce(&set).await, 1);
    assert_eq!(set.health()[0].height, Some(100));
    assert!(set.unhealthy_members().is_empty());
}

#[tokio::test]
async fn timeout_or_garbage_fails_over_and_marks_the_daemon_unhealthy() {
    hide_stalls();
    for fault in [Reply::Never, Reply::Raw(200, b"<html>".to_vec())] {
        let (first, second) = (FakeDaemon::start().await, FakeDaemon::start().await);
        second.set(|state| state.nonce = 2);
        let daemons = vec![
            client(&first.endpoint.url, Duration::from_millis(300)),
            client(&second.endpoint.url, NEVER),
        ];
        let set = DaemonSet::start_with(daemons, Network::Devnet, ONCE);
        with_timeout("the first checks", set.board.wait_until_checked()).await;
        first.set(|state| state.fault = Some(fault));
        assert_eq!(nonce(&set).await, 2);
        let request_count = first.endpoint.requests().len();
        assert_eq!(nonce(&set).await, 2);
        assert_eq!(first.endpoint.requests().len(), request_count, "the next call knows");
    }
}

#[tokio::test]
async fn rpc_error_fails_over_without_affecting_health() {
    let (first, second, set) = start_two(ONCE).await;
    first.set(|state| state.fault = Some(Reply::error(-32603, "INTERNAL", "no")));
    second.set(|state| state.nonce = 2);
    assert_eq!(nonce(&set).await, 2);
    assert_eq!(is_healthy(&set), [true, true]);
    second.set(|state| state.fault = Some(Reply::error(-32603, "INTERNAL", "second")));
    let error = set.info().await.expect_err("both refuse");
    assert!(matches!(error, ChainError::Rpc { .. }), "{error:?}");
}

#[tokio::test]
async fn daemon_on_another_network_is_reported_and_never_used() {
    let (wrong, right) = (FakeDaemon::start().await, FakeDaemon::start().await);
    wrong.set(|state| {
        state.network = Network::Testnet;
        state.height = 1_000_000;
    });
    let set = start(&[&wrong.endpoint.url, &right.endpoint.url], ONCE).await;
    let expected = format!(
        "daemon {} is on testnet, but the pool is configured for devnet",
        set.health()[0].name
    );
    assert_eq!(problem(&set, 0), expected);
    assert_eq!(is_healthy(&set), [false, true], "its height is no measure for others");
    let template = template(&set).await;
    set.submit_block(&template.header).await.expect("the right one");
    set.submit_transaction(&[1]).await.expect("the right one");
    assert_eq!(wrong.endpoint.methods(), ["get_info"]);
}

#[tokio::test]
async fn set_checks_the_network_independently_of_the_client() {
    let fake = FakeDaemon::start().await;
    let daemon = client(&fake.endpoint.url, DEADLINE);
    let set = DaemonSet::start_with(vec![daemon], Network::Mainnet, ONCE);
    let error = set.info().await.expect_err("the client is for devnet, the set for mainnet");
    assert_contains(&error, "is on devnet, but the pool is configured for mainnet");
}

#[tokio::test]
async fn daemon_behind_the_set_or_its_peers_is_not_read() {
    let (first, second, set) = start_two(QUICK).await;
    first.set(|state| state.height = 100);
    second.set(|state| state.height = 108);
    eventually("the second moved", || set.health()[1].height == Some(108)).await;
    assert_eq!(is_healthy(&set), [true, true], "eight behind is usual");
    second.set(|state| state.height = 109);
    wait_for_health(&set, &[false, true], "the first is too far behind").await;
    assert_contains(problem(&set, 0), "topoheight 100");
    assert_eq!(set.info().await.expect("the second").height, 109);

    first.set(|state| state.height = 109);
    wait_for_health(&set, &[true, true], "the first caught up").await;
    first.set(|state| state.peers_topoheight = Some(118));
    wait_for_health(&set, &[false, true], "the peers are ahead").await;
    assert_contains(problem(&set, 0), "still syncing");
}

/// Starts a daemon with an adjustable number of peers. It always appears synced.
async fn daemon_with_peers(peers: &Arc<AtomicU64>) -> FakeEndpoint {
    let info = exchange("daemon", "get_info", "").response;
    let peers = peers.clone();
    FakeEndpoint::start(move |request| match request["method"].as_str() {
        Some("get_info") => Reply::Rpc(info.clone()),
        // Without peers, the daemon reports a best topoheight of 0 and its own as the median.
        Some("p2p_status") => Reply::result(json!({
            "peer_count": peers.load(Ordering::Relaxed), "best_topoheight": 0,
            "median_topoheight": 8, "our_topoheight": 8,
        })),
        _ => Reply::result(json!({"exist": false})),
    })
    .await
}

#[tokio::test]
async fn isolated_daemon_is_unused_until_it_has_peers() {
    let peers = Arc::new(AtomicU64::new(1));
    let endpoint = daemon_with_peers(&peers).await;
    let settings = HealthSettings {
        peers_needed: PeersNeeded::on(Network::Mainnet),
        isolation_grace: Duration::from_millis(200),
        ..QUICK
    };
    let set = start(&[&endpoint.url], settings).await;
    assert_eq!(is_healthy(&set), [true]);
    let isolated_at = std::time::Instant::now();
    peers.store(0, Ordering::Relaxed);
    wait_for_health(&set, &[false], "it is cut off").await;
    assert!(isolated_at.elapsed() >= settings.isolation_grace, "after a grace");
    assert_contains(problem(&set, 0), "no peers");
    assert!(set.info().await.is_err());
    peers.store(1, Ordering::Relaxed);
    wait_for_health(&set, &[true], "it is back").await;
}

#[tokio::test]
async fn peer_requirement_depends_on_network_and_p2p_setting() {
    let endpoint = daemon_with_peers(&Arc::default()).await;
    let without_p2p = FakeDaemon::start().await;
    let urls = [endpoint.url.as_str(), &without_p2p.endpoint.url];
    for (peers_needed, expected) in [
        (PeersNeeded::on(Network::Devnet), [true, true]),
        (PeersNeeded::on(Network::Testnet), [false, true]),
        (PeersNeeded::on(Network::Mainnet), [false, false]),
    ] {
        let settings = HealthSettings { peers_needed, behind_max: u64::MAX, ..ONCE };
        let set = start(&urls, settings).await;
        assert_eq!(is_healthy(&set), expected, "{peers_needed:?}");
    }
}

#[tokio::test]
async fn without_a_healthy_daemon_every_problem_is_listed() {
    let refused = unreachable_url();
    let syncing = FakeDaemon::start().await;
    syncing.set(|state| state.peers_topoheight = Some(5000));
    let set = start(&[&refused, &syncing.endpoint.url], ONCE).await;
    let error = set.execution(Hash([1; 32])).await.expect_err("nobody to ask");
    let ChainError::NoHealthyDaemon { problems } = &error else { panic!("{error:?}") };
    assert_eq!(problems.len(), 2);
    assert_contains(&error, "cannot reach");
    assert_contains(&error, "refused");
    assert_contains(&error, "at topoheight 100, and its peers are at 5000");
    assert!(!error.is_ambiguous());
    for error in [
        set.is_pending(Hash([1; 32])).await.map(drop),
        set.nonce(&pool()).await.map(drop),
        set.stable_nonce(&pool()).await.map(drop),
        set.block(Hash([1; 32])).await.map(drop),
    ] {
        assert!(matches!(error, Err(ChainError::NoHealthyDaemon { .. })));
    }
    let none = DaemonSet::start(Vec::new(), Network::Devnet);
    let error = none.info().await.expect_err("no daemons");
    assert_eq!(error.to_string(), "no healthy daemon: none is configured");
}

#[tokio::test]
async fn a_block_goes_to_all_and_one_acceptance_is_enough() {
    let (first, second, set) = start_two(QUICK).await;
    let template = template(&set).await;
    first.set(|state| state.submit = Reply::error(-32004, "INVALID_TIPS", "no such tip"));
    let response = set.submit_block(&template.header).await.expect("a response");
    assert_eq!(response, SubmitBlockResponse::Accepted);
    eventually("both got it", || {
        first.endpoint.count("submit_block") == 1 && second.endpoint.count("submit_block") == 1
    })
    .await;

    second.set(|state| {
        state.submit = Reply::error(-32004, "ALREADY_IN_CHAIN", "Block is already in chain")
    });
    let response = set.submit_block(&template.header).await.expect("a response");
    assert_eq!(response, SubmitBlockResponse::AlreadyInChain);
    second.set(|state| state.submit = Reply::error(-32004, "INVALID_TIPS", "neither"));
    let response = set.submit_block(&template.header).await.expect("a response");
    assert!(matches!(response, SubmitBlockResponse::Rejected { .. }));
}

#[tokio::test]
async fn block_reaches_all_daemons_despite_a_hang_or_cancellation() {
    let (first, second, set) = start_two(ONCE).await;
    let template = template(&set).await;
    first.set(|state| state.submit = Reply::Never);
    let response = with_timeout("the second's answer", set.submit_block(&template.header)).await;
    assert_eq!(response.expect("a response"), SubmitBlockResponse::Accepted);

    let cancelled = tokio::time::timeout(Duration::ZERO, set.submit_block(&template.header)).await;
    assert!(cancelled.is_err());
    eventually("both got it again", || {
        first.endpoint.count("submit_block") == 2 && second.endpoint.count("submit_block") == 2
    })
    .await;
}

#[tokio::test]
async fn lost_block_response_is_ambiguous() {
    let (first, second, set) = start_two(ONCE).await;
    let template = template(&set).await;
    first.set(|state| state.submit = Reply::Raw(200, Vec::new()));
    second.set(|state| state.submit = Reply::error(-32004, "INVALID_TIPS", "no such tip"));
    let error = set.submit_block(&template.header).await.expect_err("one answer is lost");
    assert!(error.is_ambiguous(), "{error:?}");
}

#[tokio::test]
async fn a_block_goes_first_to_the_source_of_its_template() {
    hide_stalls();
    let (first, second, set) = start_two(QUICK).await;
    first.set(|state| state.fault = Some(Reply::Raw(503, Vec::new())));
    let template = template(&set).await;
    first.set(|state| state.fault = None);
    wait_for_health(&set, &[true, true], "both are healthy").await;
    second.set(|state| state.submit = Reply::Never);
    assert_eq!(set.sending_order(Some(1)), [1, 0]);
    let response = with_timeout("the first's response", set.submit_block(&template.header)).await;
    let response = response.expect("the first takes it");
    assert_eq!(response, SubmitBlockResponse::Accepted);
    assert_eq!(second.endpoint.count("submit_block"), 1);
    assert_eq!(set.sources.lock().front(), Some(&(template.work_hash, 1)));
}

#[tokio::test]
async fn transaction_goes_to_all_and_healthy_daemons_take_precedence() {
    hide_stalls();
    let (first, second) = (FakeDaemon::start().await, FakeDaemon::start().await);
    let daemons = vec![
        client(&first.endpoint.url, NEVER),
        client(&second.endpoint.url, Duration::from_secs(1)),
    ];
    let set = DaemonSet::start_with(daemons, Network::Devnet, QUICK);
    with_timeout("the first checks", set.board.wait_until_checked()).await;
    let response = set.submit_transaction(&[7]).await.expect("a response");
    assert_eq!(response, SubmitTransactionResponse::Accepted);
    for daemon in [&first, &second] {
        let endpoint = &daemon.endpoint;
        endpoint.called_more_than(0, "submit_transaction").await;
        // Health checks arrive in between.
        let mut sent = endpoint.requests();
        sent.retain(|request| request["method"] == "submit_transaction");
        assert_eq!(sent.len(), 1);
        assert_eq!(sent[0]["params"], json!({"data": "07"}));
    }

    second.set(|state| state.height = 50);
    wait_for_health(&set, &[true, false], "the second lags").await;
    first.set(|state| state.submit = Reply::error(-32004, "INVALID_TX_FEE", "too low"));
    let response = set.submit_transaction(&[7]).await.expect("a response");
    assert!(matches!(response, SubmitTransactionResponse::Rejected { .. }), "{response:?}");

    second.set(|state| state.submit = Reply::Never);
    let response = set.submit_transaction(&[7]).await.expect("not hidden by the one that hangs");
    assert!(matches!(response, SubmitTransactionResponse::Rejected { .. }), "{response:?}");
}

#[tokio::test]
async fn checks_end_with_the_last_handle() {
    let fake = FakeDaemon::start().await;
    let set = start(&[&fake.endpoint.url], QUICK).await;
    let board = Arc::downgrade(&set.board);
    drop(set);
    eventually("the health task let go", || board.strong_count() == 0).await;
}
