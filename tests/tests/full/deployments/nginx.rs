//! Runs the site, its streams and getwork through the nginx configuration in the manual.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use futures_util::{SinkExt, StreamExt};
use raftpool_testkit::free_address;
use raftpool_tests::account::PASSWORD;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::environment::cannot_run;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use raftpool_tests::{files, tls, wait};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::process::{Child, Command};
use tokio::time::timeout;
use tokio_rustls::client::TlsStream;
use tokio_tungstenite::tungstenite::Message;

const NGINX: &str = "/usr/sbin/nginx";

#[tokio::test(flavor = "multi_thread")]
async fn documented_configuration_serves_the_site_its_streams_and_getwork() -> Result<()> {
    let mut pool = Pool::start(PoolOptions { has_accounts: true, ..Default::default() }).await?;
    pool.stop_node().await;
    pool.node.replace_in_config("[api]\n", &example("toml")?)?;
    pool.start_node(&[("RAFTPOOL__API__EVENT_STREAMS_PER_IP_MAX", "1")]).await?;
    let nginx = Nginx::start(&pool).await?;

    let mut page = nginx.send(1, "GET /", "Accept: text/html\r\n\r\n").await?;
    ensure_contains(&read_until(&mut page, "</html>").await?, "HTTP/1.1 200")?;
    let redirect =
        reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build()?;
    let redirect = redirect.get(format!("http://{}/blocks", nginx.http)).header("host", tls::NAME);
    ensure!(redirect.send().await?.headers()["location"] == "https://pool.example/blocks");

    let body = json!({"name": "ann", "password": PASSWORD}).to_string();
    let rest = format!(
        "Origin: https://pool.example\r\nContent-Type: application/json\r\n\
         Content-Length: {}\r\n\r\n{body}",
        body.len()
    );
    let mut login = nginx.send(1, "POST /api/v1/account", &rest).await?;
    let response = read_until(&mut login, "\r\n\r\n").await?;
    ensure!(response.starts_with("HTTP/1.1 201") && response.contains("Secure"), "{response}");

    // The limit of one stream would apply to the public address that the visitors falsely claim.
    let events = format!("GET /api/v1/events?topics=miner:{}", MINERS[0]);
    let mut streams = Vec::new();
    for visitor in [1, 2] {
        let mut stream = nginx.send(visitor, &events, "X-Forwarded-For: 192.0.2.1\r\n\r\n").await?;
        read_until(&mut stream, "event: miner").await?;
        streams.push(stream);
    }

    submit_getwork_share(nginx.connect(3).await?).await?;
    for stream in &mut streams {
        read_until(stream, r#""name":"behind_nginx""#).await?;
    }
    Ok(())
}

/// Returns the first example of this language in the section about proxies.
fn example(language: &str) -> Result<String> {
    let page = files::read("docs/setup/https.md")?;
    let (_, section) = page.split_once("\n## Reverse proxy\n").context("no such section")?;
    let mut blocks = section.split("```").skip(1).step_by(2);
    Ok(blocks.find_map(|it| it.strip_prefix(language)).context("no such example")?.to_owned())
}

struct Nginx<'a> {
    http: SocketAddr,
    https: SocketAddr,
    directory: &'a Path,
    _process: Child,
}

impl<'a> Nginx<'a> {
    /// Changes only the example's addresses and paths.
    async fn start(pool: &'a Pool) -> Result<Self> {
        if !Path::new(NGINX).exists() {
            return cannot_run("nginx is not installed");
        }
        let (directory, http, https) = (pool.directory(), free_address(), free_address());
        tls::write_certificate(directory)?;
        let [certificate, key] = tls::paths(directory).map(|it| it.display().to_string());
        let mut text = example("nginx")?;
        for (from, to) in [
            ("127.0.0.1:8000", pool.node.addresses().context("no node")?.api.to_string()),
            ("listen 80", format!("listen {http}")),
            ("listen 443", format!("listen {https}")),
            ("[::]:80", free_address().to_string()),
            ("[::]:443", free_address().to_string()),
            ("/etc/letsencrypt/live/pool.example/fullchain.pem", certificate),
            ("/etc/letsencrypt/live/pool.example/privkey.pem", key),
        ] {
            ensure_contains(&text, from)?;
            text = text.replace(from, &to);
        }
        let file = directory.join("nginx.conf");
        std::fs::write(&file, text)?;
        // A single process, so that no worker outlives the test.
        let single = format!("daemon off; master_process off; pid {}.pid;", file.display());
        let mut command = Command::new(NGINX);
        command.args(["-e", "stderr", "-g", &single, "-c"]).arg(&file).kill_on_drop(true);
        let nginx = Self { http, https, directory, _process: command.spawn()? };
        wait::until_ok("nginx listens", || nginx.connect(1)).await?;
        Ok(nginx)
    }

    /// Connects from an address that the node does not trust.
    async fn connect(&self, visitor: u8) -> Result<TlsStream<TcpStream>> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((Ipv4Addr::new(127, 0, 1, visitor), 0).into())?;
        tls::handshake(socket.connect(self.https).await?, self.directory).await
    }

    async fn send(&self, visitor: u8, start: &str, rest: &str) -> Result<TlsStream<TcpStream>> {
        let mut stream = self.connect(visitor).await?;
        let request = format!("{start} HTTP/1.1\r\nHost: {}\r\n{rest}", tls::NAME);
        stream.write_all(request.as_bytes()).await?;
        Ok(stream)
    }
}

async fn read_until(stream: &mut TlsStream<TcpStream>, expected: &str) -> Result<String> {
    let mut bytes = Vec::new();
    loop {
        let count = timeout(DEADLINE, stream.read_buf(&mut bytes)).await;
        let text = String::from_utf8_lossy(&bytes);
        if text.contains(expected) {
            return Ok(text.into_owned());
        }
        ensure!(matches!(count, Ok(Ok(1..))), "no {expected:?} in {text}");
    }
}

/// The pool does not hash, so a job's own work is a share.
async fn submit_getwork_share(stream: TlsStream<TcpStream>) -> Result<()> {
    let url = format!("wss://{}/getwork/{}/behind_nginx", tls::NAME, MINERS[0]);
    let (mut socket, _) = tokio_tungstenite::client_async(url, stream).await?;
    let mut has_submitted = false;
    loop {
        let message = timeout(DEADLINE, socket.next()).await?.context("the node closed")??;
        let Message::Text(text) = message else { continue };
        let message: Value = serde_json::from_str(&text)?;
        if message == "block_accepted" {
            return Ok(());
        }
        let work = message["new_job"]["miner_work"].as_str().context(text.to_string())?;
        if !std::mem::replace(&mut has_submitted, true) {
            socket.send(Message::text(json!({"miner_work": work}).to_string())).await?;
        }
    }
}
