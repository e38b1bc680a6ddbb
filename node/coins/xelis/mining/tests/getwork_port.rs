//! Getwork on a mining listener: TLS, proxies, listener settings and rejected connections.

use raftpool_ledger::command::Scheme;
use raftpool_stratum::{Encryption, StratumConfig};
use raftpool_testkit::{eventually, hide_stalls, with_timeout};
use raftpool_xelis_mining::GETWORK;
use raftpool_xelis_testkit::getwork::{GetworkClient, ServerMessage, assert_upgrade_rejected};
use raftpool_xelis_testkit::tls::*;
use raftpool_xelis_testkit::*;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

fn port(encryption: Encryption) -> StratumConfig {
    StratumConfig { listeners: vec![listener(GETWORK, encryption)], ..config() }
}

async fn assert_mines(client: &mut GetworkClient) {
    let job = client.job.clone().unwrap();
    let share = job.solve(1, job.difficulty, true, 0);
    assert_eq!(client.submit(&share).await, Ok(()));
}

/// Sends `request` over plain TCP and returns all output until the connection closes.
async fn raw_request(pool: &Pool, request: &[u8]) -> String {
    let mut stream = TcpStream::connect(pool.address()).await.unwrap();
    stream.write_all(request).await.unwrap();
    read_until_closed(&mut stream).await
}

#[tokio::test]
async fn official_miner_mines_over_tls_with_listener_settings() {
    let files = CertificateFiles::generate();
    let mut config = port(Encryption::Tls);
    config.certificate = Some(files.open());
    config.listeners[0].starting_difficulty = Some(7);
    config.listeners[0].default_scheme = Some(Scheme::Solo);
    let pool = Pool::with(config).await;
    let path = format!("/getwork/{MINER}/rig1");
    let stream = TcpStream::connect(pool.address()).await.unwrap();
    let stream = handshake(stream, &files.trusted).await.unwrap();
    let mut client = GetworkClient::over(stream, &path).await.unwrap();
    assert_eq!(client.next_job().await.difficulty, 7);
    assert_mines(&mut client).await;
    let miner = pool.ledger_miner(MINER).unwrap();
    assert_eq!((miner.shares, miner.window_score), (1, 0), "solo");
    assert_eq!(pool.ledger_worker(MINER, "rig1").unwrap().shares, 1);
    assert_eq!(pool.metric("arrivals_total", Some("tls")), 1.0);

    let message = raw_request(&pool, b"GET / HTTP/1.1\r\nhost: a\r\n\r\n").await;
    assert!(message.is_empty() || message.contains("this port requires TLS"), "{message}");
    assert_eq!(pool.disconnects("plain_on_tls"), 1.0);
}

#[tokio::test]
async fn one_port_serves_plain_and_tls() {
    let files = CertificateFiles::generate();
    let mut config = port(Encryption::Both);
    config.certificate = Some(files.open());
    let pool = Pool::with(config).await;
    let path = format!("/getwork/{MINER}/w");
    let stream = TcpStream::connect(pool.address()).await.unwrap();
    let stream = handshake(stream, &files.trusted).await.unwrap();
    let mut encrypted = GetworkClient::over(stream, &path).await.unwrap();
    let mut plain = GetworkClient::connect(pool.address(), &path).await.unwrap();
    for client in [&mut encrypted, &mut plain] {
        client.next_job().await;
        assert_mines(client).await;
    }
    assert_eq!(pool.server.connections(), 2);
    drop((encrypted, plain));
    eventually("the places are free", || pool.server.connections() == 0).await;
    assert_eq!(pool.disconnects("client"), 2.0);
    assert_eq!(pool.metric("connections", None), 0.0);
}

#[tokio::test]
async fn listed_proxy_supplies_client_address() {
    let mut config = port(Encryption::Plain);
    config.listeners[0].proxied_from = vec!["127.0.0.0/8".parse().unwrap()];
    config.section.connections_per_ip_max = 1;
    let pool = Pool::with(config).await;
    let path = format!("/getwork/{MINER}/w");
    let connect_from = async |source| {
        let mut stream = TcpStream::connect(pool.address()).await.unwrap();
        stream.write_all(&proxy_header(source)).await.unwrap();
        GetworkClient::over(stream, &path).await
    };
    let mut first = connect_from([203, 0, 113, 7]).await.unwrap();
    first.next_job().await;
    assert_mines(&mut first).await;
    let remote = pool.server.sessions()[0].remote;
    assert_eq!(remote, "203.0.113.7:4444".parse().unwrap());
    connect_from([203, 0, 113, 8]).await.unwrap().next_job().await;
    let error = connect_from([203, 0, 113, 7]).await.err().unwrap();
    assert!(error.0 == 503 && error.1.contains("too many connections"), "{error:?}");
    let unannounced = raw_request(&pool, b"GET / HTTP/1.1\r\nhost: a\r\n\r\n").await;
    assert!(unannounced.contains("PROXY protocol"), "{unannounced}");
}

#[tokio::test]
async fn url_selects_scheme_and_difficulty() {
    let pool = Pool::with(port(Encryption::Plain)).await;
    pool.new_template(template_of(101, 100_000));
    let http = pool.serve_http().await;
    for (path, difficulty, worker) in [
        (format!("/getwork/{MINER}/rig1+9"), 9, "rig1"),
        (format!("/getwork/{MINER}+7/rig1+9"), 7, "rig1"),
        (format!("/getwork/{MINER}/rig1+x"), 1, "rig1x"),
        (format!("/getwork/{MINER}/+5"), 5, "default"),
        (format!("/getwork/{MINER}/rig1?d=11"), 11, "rig1"),
        (format!("/getwork/{MINER}/rig1?x&sd=12&d="), 12, "rig1"),
        (format!("/getwork/{MINER}/rig1?password=x,d=13"), 13, "rig1"),
    ] {
        for server in [pool.address(), http] {
            let mut client = GetworkClient::connect(server, &path).await.unwrap();
            assert_eq!(client.next_job().await.difficulty, difficulty, "{path}");
            assert_eq!(&*pool.server.sessions().last().unwrap().worker, worker);
        }
    }
    let path = format!("/getwork/{MINER}/rig1?scheme=solo");
    let mut solo = GetworkClient::connect(http, &path).await.unwrap();
    solo.next_job().await;
    assert_mines(&mut solo).await;
    let miner = pool.ledger_miner(MINER).unwrap();
    assert_eq!((miner.shares, miner.window_score), (1, 0), "solo");
    let path = format!("/getwork/{MINER}/rig1?scheme=prop");
    for server in [pool.address(), http] {
        assert_upgrade_rejected(server, &path, 400, "unknown scheme").await;
    }
}

#[tokio::test]
async fn failed_upgrade_gets_http_error_and_is_closed() {
    hide_stalls();
    let mut config = port(Encryption::Plain);
    config.limits.hello_timeout_ms = 300;
    let pool = Pool::with(config).await;
    let upgrade = "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n\
                   sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
    let get = |path: &str, more: &str| format!("GET {path} HTTP/1.1\r\nhost: a\r\n{more}\r\n");
    let long = format!("x: {}\r\n", "y".repeat(9_000));
    for (request, status) in [
        (get("/", ""), "404"),
        (get(&format!("/getwork/{MINER}/w"), ""), "400"),
        (get(&format!("/getwork/{MINER}x/w"), upgrade), "400"),
        (get("/getwork/x/y/z", upgrade), "404"),
        (get("/", &long), "431"),
        ("{\"id\":1,\"method\":\"mining.subscribe\"}\n".into(), "400"),
        // Only the first request on a connection gets a response.
        (get("/", "").repeat(2), "404"),
    ] {
        let response = raw_request(&pool, request.as_bytes()).await;
        let expected = format!("HTTP/1.1 {status}");
        assert!(response.starts_with(&expected), "{request:.60}: {response}");
        assert_eq!(response.matches("HTTP/1.1").count(), 1, "{response}");
        eventually("its place is free", || pool.server.connections() == 0).await;
    }
    assert_eq!(pool.disconnects("no_websocket"), 7.0);
    for slow in ["", "GET /getwork/"] {
        assert_eq!(raw_request(&pool, slow.as_bytes()).await, "");
        eventually("its place is free", || pool.server.connections() == 0).await;
    }
    assert_eq!(pool.disconnects("hello"), 2.0);

    let path = format!("/getwork/{MINER}/w");
    let mut client = GetworkClient::connect(pool.address(), &path).await.unwrap();
    client.next_job().await;
    assert_mines(&mut client).await;
}

#[tokio::test]
async fn shutdown_closes_miners_gracefully_and_drops_idle_connections() {
    let pool = Pool::with(port(Encryption::Plain)).await;
    let path = format!("/getwork/{MINER}/w");
    let mut idle = TcpStream::connect(pool.address()).await.unwrap();
    let mut client = GetworkClient::connect(pool.address(), &path).await.unwrap();
    client.next_job().await;
    let shutdown = tokio::spawn(pool.server.shutdown());
    let ServerMessage::Closed(message) = client.received().await else {
        panic!("not closed");
    };
    assert!(message.contains("this node is shutting down"), "{message}");
    drop(client);
    read_until_closed(&mut idle).await;
    with_timeout(shutdown).await.unwrap();
}
