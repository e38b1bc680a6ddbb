use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use serde_json::json;

use super::*;
use crate::{
    daemon_client::DaemonClient,
    testing::{
        DEADLINE, FakeDaemon, FakeEndpoint, Reply, assert_says, clock::hide_stalls, eventually,
        exchange, pool, refused_url, soon,
    },
};

/// A request timeout that does not expire within a test.
const NEVER: Duration = Duration::from_secs(3600);

const QUICK: HealthSettings = HealthSettings {
    interval: Duration::from_millis(10),
    deadline: DEADLINE,
    behind_max: 8,
    peers_needed: PeersNeeded::Never,
    alone_max: Duration::ZERO,
};
/// Settings that check only once within a test.
const ONCE: HealthSettings = HealthSettings { interval: DEADLINE, ..QUICK };

fn client(url: &str, timeout: Duration) -> Arc<dyn Daemon> {
    Arc::new(DaemonClient::new(url, Network::Devnet, timeout).expect("a plain URL"))
}

async fn start(urls: &[&str], settings: HealthSettings) -> Arc<DaemonSet> {
    let daemons = urls.iter().map(|url| client(url, NEVER)).collect();
    let set = DaemonSet::start_with(daemons, Network::Devnet, settings);
    soon("the first checks", set.board.wait_until_checked()).await;
    set
}

async fn two(settings: HealthSettings) -> (FakeDaemon, FakeDaemon, Arc<DaemonSet>) {
    let (first, second) = (FakeDaemon::start().await, FakeDaemon::start().await);
    let set = start(&[&first.endpoint.url, &second.endpoint.url], settings).await;
    (first, second, set)
}

fn is_healthy(set: &DaemonSet) -> Vec<bool> {
    set.health().iter().map(|health| health.healthy).collect()
}

async fn health_becomes(set: &DaemonSet, expected: &[bool], what: &str) {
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
async fn reads_go_to_the_first_fail_over_and_return() {
    let (first, second, set) = two(QUICK).await;
    first.set(|state| state.nonce = 1);
    second.set(|state| state.nonce = 2);
    assert_eq!(nonce(&set).await, 1);

    first.set(|state| state.trouble = Some(Reply::Raw(503, b"starting".to_vec())));
    assert_eq!(nonce(&set).await, 2, "without waiting for a health check");
    health_becomes(&set, &[false, true], "the first is unhealthy").await;
    assert_says(problem(&set, 0), "HTTP status 503: starting");
    assert_eq!(set.health()[0].height, None);
    // The first daemon is now listed as unhealthy.
    let missing = set.missing_opinions();
    assert_eq!((set.opinions().len(), missing.len()), (1, 1));
    assert_eq!(missing[0].0, set.health()[0].name);

    first.set(|state| state.trouble = None);
    health_becomes(&set, &[true, true], "the first is back").await;
    assert_eq!(nonce(&set).await, 1);
    assert_eq!(set.health()[0].height, Some(100));
    assert!(set.missing_opinions().is_empty());
}

#[tokio::test]
async fn a_call_that_hangs_or_babbles_fails_over_and_is_remembered() {
    hide_stalls();
    for trouble in [Reply::Never, Reply::Raw(200, b"<html>".to_vec())] {
        let (first, second) = (FakeDaemon::start().await, FakeDaemon::start().await);
        second.set(|state| state.nonce = 2);
        let daemons = vec![
            client(&first.endpoint.url, Duration::from_millis(300)),
            client(&second.endpoint.url, NEVER),
        ];
        let set = DaemonSet::start_with(daemons, Network::Devnet, ONCE);
        soon("the first checks", set.board.wait_until_checked()).await;
        first.set(|state| state.trouble = Some(trouble));
        assert_eq!(nonce(&set).await, 2);
        let asked = first.endpoint.requests().len();
        assert_eq!(nonce(&set).await, 2);
        assert_eq!(first.endpoint.requests().len(), asked, "the next call knows");
    }
}

#[tokio::test]
async fn a_refusal_is_asked_elsewhere_but_is_no_sickness() {
    let (first, second, set) = two(ONCE).await;
    first.set(|state| state.trouble = Some(Reply::error(-32603, "INTERNAL", "no")));
    second.set(|state| state.nonce = 2);
    assert_eq!(nonce(&set).await, 2);
    assert_eq!(is_healthy(&set), [true, true]);
    second.set(|state| state.trouble = Some(Reply::error(-32603, "INTERNAL", "second")));
    let error = set.info().await.expect_err("both refuse");
    assert!(matches!(error, ChainError::Rpc { .. }), "{error:?}");
}

#[tokio::test]
async fn another_network_is_named_and_never_used() {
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
async fn a_trait_object_on_another_network_is_refused_too() {
    let fake = FakeDaemon::start().await;
    let daemon = client(&fake.endpoint.url, DEADLINE);
    let set = DaemonSet::start_with(vec![daemon], Network::Mainnet, ONCE);
    let error = set.info().await.expect_err("the client is for devnet, the set for mainnet");
    assert_says(&error, "is on devnet, but the pool is configured for mainnet");
}

#[tokio::test]
async fn a_daemon_behind_the_list_or_behind_its_peers_is_not_read() {
    let (first, second, set) = two(QUICK).await;
    first.set(|state| state.height = 100);
    second.set(|state| state.height = 108);
    eventually("the second moved", || set.health()[1].height == Some(108)).await;
    assert_eq!(is_healthy(&set), [true, true], "eight behind is usual");
    second.set(|state| state.height = 109);
    health_becomes(&set, &[false, true], "the first is too far behind").await;
    assert_says(problem(&set, 0), "topoheight 100");
    assert_eq!(set.info().await.expect("the second").height, 109);

    first.set(|state| state.height = 109);
    health_becomes(&set, &[true, true], "the first caught up").await;
    first.set(|state| state.peers_topoheight = Some(118));
    health_becomes(&set, &[false, true], "the peers are ahead").await;
    assert_says(problem(&set, 0), "still syncing");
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
async fn a_daemon_that_stays_without_peers_is_not_used_until_it_has_some() {
    let peers = Arc::new(AtomicU64::new(1));
    let endpoint = daemon_with_peers(&peers).await;
    let settings = HealthSettings {
        peers_needed: PeersNeeded::on(Network::Mainnet),
        alone_max: Duration::from_millis(200),
        ..QUICK
    };
    let set = start(&[&endpoint.url], settings).await;
    assert_eq!(is_healthy(&set), [true]);
    let alone = std::time::Instant::now();
    peers.store(0, Ordering::Relaxed);
    health_becomes(&set, &[false], "it is cut off").await;
    assert!(alone.elapsed() >= settings.alone_max, "after a grace");
    assert_says(problem(&set, 0), "no peers");
    assert!(set.info().await.is_err());
    peers.store(1, Ordering::Relaxed);
    health_becomes(&set, &[true], "it is back").await;
}

#[tokio::test]
async fn a_daemon_may_stand_alone_on_a_network_of_its_own_or_where_it_was_told_to() {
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
    let refused = refused_url();
    let syncing = FakeDaemon::start().await;
    syncing.set(|state| state.peers_topoheight = Some(5000));
    let set = start(&[&refused, &syncing.endpoint.url], ONCE).await;
    let error = set.execution(Hash([1; 32])).await.expect_err("nobody to ask");
    let ChainError::NoHealthyDaemon { problems } = &error else { panic!("{error:?}") };
    assert_eq!(problems.len(), 2);
    assert_says(&error, "cannot reach");
    assert_says(&error, "refused");
    assert_says(&error, "at topoheight 100, and its peers are at 5000");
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
    let (first, second, set) = two(QUICK).await;
    let template = template(&set).await;
    first.set(|state| state.submit = Reply::error(-32004, "INVALID_TIPS", "no such tip"));
    let answer = set.submit_block(&template.header).await.expect("an answer");
    assert_eq!(answer, SubmitBlockAnswer::Accepted);
    eventually("both got it", || {
        first.endpoint.count("submit_block") == 1 && second.endpoint.count("submit_block") == 1
    })
    .await;

    second.set(|state| {
        state.submit = Reply::error(-32004, "ALREADY_IN_CHAIN", "Block is already in chain")
    });
    let answer = set.submit_block(&template.header).await.expect("an answer");
    assert_eq!(answer, SubmitBlockAnswer::AlreadyInChain);
    second.set(|state| state.submit = Reply::error(-32004, "INVALID_TIPS", "neither"));
    let answer = set.submit_block(&template.header).await.expect("an answer");
    assert!(matches!(answer, SubmitBlockAnswer::Refused { .. }));
}

#[tokio::test]
async fn the_others_get_a_block_although_the_first_hangs_or_nobody_waits() {
    let (first, second, set) = two(ONCE).await;
    let template = template(&set).await;
    first.set(|state| state.submit = Reply::Never);
    let answer = soon("the second's answer", set.submit_block(&template.header)).await;
    assert_eq!(answer.expect("an answer"), SubmitBlockAnswer::Accepted);

    let given_up = tokio::time::timeout(Duration::ZERO, set.submit_block(&template.header)).await;
    assert!(given_up.is_err());
    eventually("both got it again", || {
        first.endpoint.count("submit_block") == 2 && second.endpoint.count("submit_block") == 2
    })
    .await;
}

#[tokio::test]
async fn a_lost_answer_to_a_block_is_open() {
    let (first, second, set) = two(ONCE).await;
    let template = template(&set).await;
    first.set(|state| state.submit = Reply::Raw(200, Vec::new()));
    second.set(|state| state.submit = Reply::error(-32004, "INVALID_TIPS", "no such tip"));
    let error = set.submit_block(&template.header).await.expect_err("one answer is lost");
    assert!(error.is_ambiguous(), "{error:?}");
}

#[tokio::test]
async fn a_block_goes_first_to_the_source_of_its_template() {
    hide_stalls();
    let (first, second, set) = two(QUICK).await;
    first.set(|state| state.trouble = Some(Reply::Raw(503, Vec::new())));
    let template = template(&set).await;
    first.set(|state| state.trouble = None);
    health_becomes(&set, &[true, true], "both are healthy").await;
    second.set(|state| state.submit = Reply::Never);
    assert_eq!(set.sending_order(Some(1)), [1, 0]);
    let answer = soon("the first's response", set.submit_block(&template.header)).await;
    let answer = answer.expect("the first takes it");
    assert_eq!(answer, SubmitBlockAnswer::Accepted);
    assert_eq!(second.endpoint.count("submit_block"), 1);
    assert_eq!(set.sources.lock().front(), Some(&(template.work_hash, 1)));
}

#[tokio::test]
async fn a_transaction_goes_to_all_and_healthy_daemons_are_believed() {
    hide_stalls();
    let (first, second) = (FakeDaemon::start().await, FakeDaemon::start().await);
    let daemons = vec![
        client(&first.endpoint.url, NEVER),
        client(&second.endpoint.url, Duration::from_secs(1)),
    ];
    let set = DaemonSet::start_with(daemons, Network::Devnet, QUICK);
    soon("the first checks", set.board.wait_until_checked()).await;
    let answer = set.submit_transaction(&[7]).await.expect("an answer");
    assert_eq!(answer, SubmitTransactionAnswer::Accepted);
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
    health_becomes(&set, &[true, false], "the second lags").await;
    first.set(|state| state.submit = Reply::error(-32004, "INVALID_TX_FEE", "too low"));
    let answer = set.submit_transaction(&[7]).await.expect("an answer");
    assert!(matches!(answer, SubmitTransactionAnswer::Refused { .. }), "{answer:?}");

    second.set(|state| state.submit = Reply::Never);
    let answer = set.submit_transaction(&[7]).await.expect("not hidden by the one that hangs");
    assert!(matches!(answer, SubmitTransactionAnswer::Refused { .. }), "{answer:?}");
}

#[tokio::test]
async fn checks_end_with_the_last_handle() {
    let fake = FakeDaemon::start().await;
    let set = start(&[&fake.endpoint.url], QUICK).await;
    let board = Arc::downgrade(&set.board);
    drop(set);
    eventually("the health task let go", || board.strong_count() == 0).await;
}
