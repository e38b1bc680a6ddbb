//! Miner routes that are served on the API's listener.

use std::net::SocketAddr;

use anyhow::Context;
use axum::Router;
use axum::extract::ws::Message as ServerMessage;
use axum::extract::{ConnectInfo, WebSocketUpgrade};
use axum::response::Response;
use axum::routing::get;
use futures_util::{SinkExt, StreamExt};
use raftpool_api::ApiConfig;
use tokio_tungstenite::MaybeTlsStream;
use tokio_tungstenite::tungstenite::Message;

use crate::support::TestPool;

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
