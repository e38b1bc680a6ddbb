//! The HTTP listener: limits, methods, headers, miner routes and shutdown.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::Router;
use axum::body::Body;
use axum::extract::ws::Message as ServerMessage;
use axum::extract::{ConnectInfo, WebSocketUpgrade};
use axum::response::Response;
use axum::routing::get;
use futures_util::{SinkExt, StreamExt};
use prometheus::proto::MetricFamily;
use raftpool_api::ApiConfig;
use raftpool_testkit::DEADLINE;
use reqwest::Method;
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio_tungstenite::MaybeTlsStream;
use tokio_tungstenite::tungstenite::Message;

use crate::support::TestPool;

async fn raw(pool: &TestPool, request: &[u8]) -> anyhow::Result<String> {
    let mut stream = TcpStream::connect(pool.server.local_addr()).await?;
    stream.write_all(request).await?;
    let mut response = Vec::new();
    let reading = stream.read_to_end(&mut response);
    // The server may reset a connection whose request it did not read to the end.
    let _ = tokio::time::timeout(Duration::from_secs(20), reading).await.context("still open")?;
    Ok(String::from_utf8_lossy(&response).into_owned())
}

#[tokio::test]
async fn unsupported_methods_are_rejected_with_allow_header() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let http = reqwest::Client::new();
    for method in [Method::POST, Method::PUT, Method::DELETE, Method::PATCH, Method::OPTIONS] {
        for path in ["/", "/livez", "/metrics", "/api/v1/pool", "/api/v1/payouts/1"] {
            let response = http.request(method.clone(), pool.url(path)).send().await?;
            assert_eq!(response.status(), 405, "{method} {path}");
            assert_eq!(response.headers()["allow"], "GET, HEAD", "{method} {path}");
            let problem: Value = response.json().await?;
            assert_eq!(problem["code"], "method_not_allowed");
        }
        let unknown = http.request(method, pool.url("/nowhere")).send().await?;
        assert_eq!(unknown.status(), 404);
    }
    Ok(())
}

#[tokio::test]
async fn head_is_get_without_a_body() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let response = reqwest::Client::new().head(pool.url("/api/v1/pool")).send().await?;
    assert_eq!(response.status(), 200);
    assert!(response.headers().contains_key("x-raftpool-index"));
    assert!(response.bytes().await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn every_response_has_browser_security_headers() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    for path in ["/", "/api/v1/pool", "/nowhere", "/metrics", "/readyz", "/api/v1/blocks?limit=0"] {
        let response = pool.get(path).await?;
        let headers = response.headers();
        assert_eq!(headers["access-control-allow-origin"], "*", "{path}");
        assert_eq!(headers["x-content-type-options"], "nosniff", "{path}");
        assert_eq!(headers["x-frame-options"], "DENY", "{path}");
        assert!(headers["content-security-policy"].to_str()?.contains("default-src 'none'"));
    }
    Ok(())
}

#[tokio::test]
async fn preflight_succeeds_only_for_existing_paths() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let preflight = |path: &str| {
        let request = reqwest::Client::new().request(Method::OPTIONS, pool.url(path));
        request.header("origin", "https://x.example").header("access-control-request-method", "GET")
    };
    let response = preflight("/api/v1/pool").send().await?;
    assert_eq!(response.status(), 204);
    assert_eq!(response.headers()["access-control-allow-methods"], "GET, HEAD");
    assert_eq!(preflight("/nowhere").send().await?.status(), 404);
    Ok(())
}

#[tokio::test]
async fn unexpected_body_is_rejected_without_being_read() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let request =
        b"GET /api/v1/pool HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999\r\n\r\nxxxx";
    let response = raw(&pool, request).await?;
    assert!(response.starts_with("HTTP/1.1 413 "), "{response}");
    assert!(response.contains("body_not_allowed"), "{response}");
    Ok(())
}

#[tokio::test]
async fn oversized_request_head_is_rejected() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let mut request = b"GET /api/v1/pool HTTP/1.1\r\nHost: x\r\nX-Long: ".to_vec();
    request.resize(200_000, b'a');
    let response = raw(&pool, &request).await?;
    assert!(response.is_empty() || response.starts_with("HTTP/1.1 4"), "{response}");
    assert_eq!(pool.get("/livez").await?.status(), 200);
    Ok(())
}

#[tokio::test]
async fn stalled_client_is_disconnected() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| config.header_timeout_ms = 50).await?;
    let response = raw(&pool, b"GET /api/v1/po").await?;
    assert!(response.is_empty() || response.starts_with("HTTP/1.1 4"), "{response}");
    Ok(())
}

#[tokio::test]
async fn visitors_behind_an_unlisted_proxy_share_no_limit() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| {
        config.connections_per_ip_max = 1;
        config.event_streams_per_ip_max = 1;
        config.requests_per_minute_per_ip_max = 1;
    });
    let pool = pool.await?;
    pool.set_up()?;
    let mut streams = Vec::new();
    for _ in 0..3 {
        streams.push(pool.get("/api/v1/events?topics=blocks").await?);
    }
    assert!(streams.iter().all(|stream| stream.status() == 200), "{streams:?}");
    Ok(())
}

#[tokio::test]
async fn shutdown_is_bounded_even_when_a_client_hangs() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| config.shutdown_timeout_ms = 100).await?;
    let address = pool.server.local_addr();
    let mut hanging = TcpStream::connect(address).await?;
    hanging.write_all(b"GET /livez HTTP/1.1\r\nHost: x\r\n").await?;
    assert_eq!(pool.get("/livez").await?.status(), 200);
    let TestPool { server, info, registry, .. } = pool;
    tokio::time::timeout(Duration::from_secs(10), server.shutdown()).await?;
    assert!(TcpStream::connect(address).await.is_err(), "still listening");
    assert_eq!(Arc::strong_count(&info), 1, "the API has let go of the node");
    drop(info);
    let shown = registry.gather();
    let is_ours = |family: &MetricFamily| family.name() == "raftpool_ledger_readable";
    assert!(!shown.iter().any(is_ours), "a node that has ended shows nothing");
    Ok(())
}

#[tokio::test]
async fn additional_addresses_serve_api_and_shut_down_together() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| {
        config.additional_listen = vec![config.listen, config.listen];
        config.shutdown_timeout_ms = 100;
    })
    .await?;
    let others = pool.server.additional_addresses();
    assert_eq!(others.len(), 2);
    for other in &others {
        let response = reqwest::get(format!("http://{other}/livez")).await?;
        assert_eq!(response.status(), 200);
    }
    let ended = tokio::time::timeout(Duration::from_secs(10), pool.server.shutdown());
    ended.await?;
    for other in others {
        assert!(TcpStream::connect(other).await.is_err(), "still listening");
    }
    Ok(())
}

#[tokio::test]
async fn port_in_use_error_names_address() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let taken = pool.server.local_addr();
    let error = TestPool::with(|config| config.listen = taken).await.err().context("started")?;
    assert!(error.to_string().contains(&taken.to_string()), "{error}");
    Ok(())
}

/// Sends the peer's address, then echoes every message.
async fn echo(ConnectInfo(peer): ConnectInfo<SocketAddr>, upgrade: WebSocketUpgrade) -> Response {
    upgrade.on_upgrade(async move |mut socket| {
        let mut next = Some(Ok(ServerMessage::text(peer.to_string())));
        while let Some(Ok(message)) = next {
            if socket.send(message).await.is_err() {
                return;
            }
            next = socket.recv().await;
        }
    })
}

#[tokio::test]
async fn upgraded_connection_has_peer_address_and_outlives_api() -> anyhow::Result<()> {
    let pool = TestPool::with_miners(|_| {}, Router::new().route("/echo", get(echo))).await?;
    let url = pool.url("/echo").replacen("http", "ws", 1);
    let (mut socket, _) = tokio_tungstenite::connect_async(url).await?;
    let MaybeTlsStream::Plain(stream) = socket.get_ref() else {
        anyhow::bail!("not plain");
    };
    let own = stream.local_addr()?.to_string();
    let received = socket.next().await.context("closed")??;
    assert_eq!(received.to_text()?, own, "the socket's own address");

    let unknown = reqwest::get(pool.url("/api/v1/further")).await?;
    assert_eq!(unknown.status(), 404, "the API's other paths are as before");
    pool.server.shutdown().await;
    socket.send(Message::text("still there?")).await?;
    let received = socket.next().await.context("closed")??;
    assert_eq!(received.to_text()?, "still there?");
    Ok(())
}

/// Connects from 127.0.0.`host`, requests `path`, and waits until the response begins.
async fn visit(pool: &TestPool, host: u8, path: &str) -> anyhow::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.bind(([127, 0, 0, host], 0).into())?;
    let mut stream = socket.connect(pool.server.local_addr()).await?;
    stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: x\r\n\r\n").as_bytes()).await?;
    let mut status = [0; 12];
    tokio::time::timeout(DEADLINE, stream.read_exact(&mut status)).await??;
    anyhow::ensure!(&status == b"HTTP/1.1 200", "{status:?}");
    Ok(stream)
}

#[tokio::test]
async fn full_listener_evicts_idle_visitors_but_no_miner_or_response() -> anyhow::Result<()> {
    /// More than the kernel's buffers hold.
    const LARGE_BYTES: usize = 32 << 20;
    let large = get(|| async { vec![0_u8; LARGE_BYTES] });
    let routes = Router::new().route("/echo", get(echo)).route("/large", large);
    let limits = |config: &mut ApiConfig| {
        config.connections_max = 3;
        config.header_timeout_ms = 3_600_000;
    };
    let pool = TestPool::with_miners(limits, routes).await?;
    pool.set_up()?;
    let url = pool.url("/echo").replacen("http", "ws", 1);
    let mut download = visit(&pool, 2, "/large").await?;
    let page = visit(&pool, 2, "/api/v1/events").await?;
    let mut miners = Vec::new();
    for _ in 0..2 {
        let mut idle = visit(&pool, 2, "/livez").await?;
        miners.push(tokio_tungstenite::connect_async(&url).await?.0);
        tokio::time::timeout(DEADLINE, idle.read_to_end(&mut Vec::new())).await??;
    }
    let _second_page = visit(&pool, 2, "/api/v1/events").await?;
    assert!(visit(&pool, 3, "/livez").await.is_err(), "no connection is idle");

    for miner in &mut miners {
        miner.send(Message::text("still there?")).await?;
        let received = miner.skip(1).next().await.context("closed")??;
        assert_eq!(received.to_text()?, "still there?");
    }
    download.read_exact(&mut vec![0; LARGE_BYTES]).await?;
    let mut buffer = vec![0; 1 << 16];
    while let Ok(length) = page.try_read(&mut buffer) {
        assert_ne!(length, 0, "the stream has ended");
    }
    Ok(())
}

#[tokio::test]
async fn stalled_reader_loses_its_event_stream() -> anyhow::Result<()> {
    // Each stream keeps a receiver for as long as it is open.
    let streams = tokio::sync::watch::Sender::new(());
    let sender = streams.clone();
    let endless = move || {
        let receiver = sender.subscribe();
        let chunks = futures_util::stream::repeat_with(move || {
            receiver.has_changed().map(|_| vec![b'\n'; 1 << 20])
        });
        async { ([("content-type", "text/event-stream")], Body::from_stream(chunks)) }
    };
    let pool = TestPool::with_miners(|_| {}, Router::new().route("/endless", get(endless))).await?;
    let _unread = visit(&pool, 1, "/endless").await?;
    assert_eq!(streams.receiver_count(), 1);
    tokio::time::pause();
    tokio::time::timeout(Duration::from_secs(600), streams.closed()).await.context("still open")
}

async fn peer_ip(ConnectInfo(peer): ConnectInfo<SocketAddr>) -> String {
    peer.ip().to_string()
}

/// Otherwise all miners would share one miner's connection counts, rejections and bans.
#[tokio::test]
async fn miners_behind_trusted_proxy_have_their_own_address() -> anyhow::Result<()> {
    let miners = || Router::new().route("/visitor", get(peer_ip));
    let headers = [("x-forwarded-for", "192.0.2.7")];
    let pool = TestPool::with_miners(|_| {}, miners()).await?;
    let seen = pool.get_with("/visitor", &headers).await?.text().await?;
    assert_eq!(seen, "127.0.0.1", "anybody can send the header");

    let trust_proxy = |config: &mut ApiConfig| {
        config.proxied_from = vec!["127.0.0.0/8".parse().expect("a network")];
    };
    let pool = TestPool::with_miners(trust_proxy, miners()).await?;
    let seen = pool.get_with("/visitor", &headers).await?.text().await?;
    assert_eq!(seen, "192.0.2.7");
    Ok(())
}
