//! Reads everything that a node offers to anyone, and fails on anything private.

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use raftpool_tests::account::PASSWORD;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::wait;
use reqwest::header::{COOKIE, SET_COOKIE};
use reqwest::{Method, RequestBuilder, Response};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Error as WebSocketError;

use crate::fixtures::accounts::api;

/// Marks of private addresses, paths and secrets, of the system's errors, and of metrics.
const PRIVATE: [&str; 5] = ["127.77.", "canary", "os error", "onnection refused", "# TYPE"];

const DIAGNOSTICS: [&str; 4] =
    ["/metrics", "/readyz", "/readyz?verbose", "/api/v1/coins/xelis/readyz?for=stratum"];
/// The other routes that are not in the OpenAPI document.
const OTHER_ROUTES: [&str; 17] = [
    "/",
    "/status",
    "/livez",
    "/livez?verbose",
    "/api/v1/openapi.json",
    "/api/v1/coins/monero/pool",
    "/stats",
    "/stats/{address}",
    "/api/stats",
    "/api/stats_address?address={address}",
    "/api/pools",
    "/api/pools/xelis",
    "/api/pools/xelis/blocks",
    "/api/pools/xelis/payments",
    "/api/pools/xelis/performance",
    "/api/pools/xelis/miners",
    "/api/pools/xelis/miners/{address}",
];
const EVENTS: &str = "/events?last_event_id=1&topics=pool,blocks,payouts,nodes,miner:{address}";
const REQUESTS_AT_ONCE: usize = 32;

/// A browser on the internet, behind the pool's proxy.
pub(super) struct Visitor {
    http: reqwest::Client,
    /// The session of an ordinary account, which anyone can create.
    cookie: Option<String>,
    node_with_diagnostics: Option<String>,
}

impl Visitor {
    pub(super) fn new() -> Result<Self> {
        let http = reqwest::Client::builder().timeout(DEADLINE).build()?;
        Ok(Self { http, cookie: None, node_with_diagnostics: None })
    }

    pub(super) fn skip_diagnostics_of(&mut self, node: &NodeProcess) {
        self.node_with_diagnostics = Some(node.name().to_owned());
    }

    pub(super) async fn register(&mut self, node: &NodeProcess) -> Result<()> {
        let body = json!({"name": "stranger", "password": PASSWORD});
        let response = wait::until_ok("the stranger has an account", || async {
            let request = self.request(node, Method::POST, "/api/v1/account")?;
            Ok(request.json(&body).send().await?.error_for_status()?)
        })
        .await?;
        let cookie = response.headers().get(SET_COOKIE).context("no cookie")?.to_str()?;
        self.cookie = cookie.split(';').next().map(str::to_owned);
        Ok(())
    }

    /// Has the node send a verification code, which must fail.
    pub(super) async fn request_mail(&self, node: &NodeProcess) -> Result<()> {
        let body = json!({"way": "mail", "to": format!("{}@example.org", api(node)?.port())});
        let response = wait::until_ok("the contact is added", || async {
            let request = self.request(node, Method::POST, "/api/v1/account/contacts")?;
            Ok(self.logged_in(request).json(&body).send().await?.error_for_status()?)
        });
        let text = read(response.await?).await?;
        ensure!(text.contains(r#""result":"failed""#), "{text}");
        check("the result of a mail", &text)
    }

    /// Requests every route, and connects with both mining protocols.
    pub(super) async fn visit(&self, node: &NodeProcess) -> Result<()> {
        let blocks = node.api("/api/v1/blocks").await?;
        let block = blocks["items"][0]["hash"].as_str().unwrap_or("1");
        let mut routes = routes()?;
        if self.node_with_diagnostics.as_deref() == Some(node.name()) {
            let metrics = self.request(node, Method::GET, "/metrics")?.send().await?;
            ensure!(metrics.text().await?.contains("# TYPE"), "the key has no effect");
        } else {
            routes.extend(DIAGNOSTICS.map(|route| (Method::GET, route.to_owned())));
        }
        let mut requests = Vec::new();
        for (method, route) in routes {
            let path = route.replace("{address}", MINERS[0]).replace("{hash}", block);
            let path = path.replace("{worker}", "finder");
            let parts = path.split('/').map(|part| if part.starts_with('{') { "1" } else { part });
            let request = self.request(node, method.clone(), &Vec::from_iter(parts).join("/"))?;
            // With the session, a change could end it.
            let request = match method {
                Method::GET => self.logged_in(request),
                _ => request.json(&json!({})),
            };
            requests.push(check_response(format!("{method} {route} on {}", node.name()), request));
        }
        let responses = stream::iter(requests).buffer_unordered(REQUESTS_AT_ONCE);
        let successes: Vec<bool> = responses.try_collect().await?;
        let count = successes.iter().filter(|is_success| **is_success).count();
        ensure!(count >= 50, "only {count} routes of {} have data", node.name());
        Rig::connect(node).await?;
        check_getwork(node).await
    }

    fn request(&self, node: &NodeProcess, method: Method, path: &str) -> Result<RequestBuilder> {
        Ok(self
            .http
            .request(method, format!("http://{}{path}", api(node)?))
            .header("x-forwarded-for", "203.0.113.9")
            .header("x-forwarded-proto", "https")
            .header("sec-fetch-site", "same-origin"))
    }

    fn logged_in(&self, request: RequestBuilder) -> RequestBuilder {
        self.cookie.iter().fold(request, |request, cookie| request.header(COOKIE, cookie))
    }
}

/// A Stratum connection.
pub(super) struct Rig(BufReader<TcpStream>);

impl Rig {
    /// Logs in, submits an invalid share, and checks the responses.
    pub(super) async fn connect(node: &NodeProcess) -> Result<Self> {
        let mut stream = BufReader::new(TcpStream::connect(node.wait_for_stratum().await?).await?);
        let requests = [
            json!({"id": 1, "method": "mining.subscribe", "params": ["rig/1", ["xel/v3"]]}),
            json!({"id": 2, "method": "mining.authorize", "params": [MINERS[0], "rig", "x"]}),
            json!({"id": 3, "method": "mining.submit", "params": ["rig", "0", "0000000000000000"]}),
        ];
        stream.write_all(requests.map(|it| format!("{it}\n")).concat().as_bytes()).await?;
        let mut text = String::new();
        // A node that serves no miners says why, and closes the connection.
        while !text.contains(r#""id":3"#) {
            if !timeout(DEADLINE, stream.read_line(&mut text)).await?.is_ok_and(|bytes| bytes > 0) {
                break;
            }
        }
        ensure!(!text.is_empty(), "{} tells a miner nothing", node.name());
        check("stratum", &text)?;
        Ok(Self(stream))
    }

    /// Checks and returns what the node sends until it releases the miner.
    pub(super) async fn read_until_closed(mut self) -> Result<String> {
        let mut text = String::new();
        timeout(2 * DEADLINE, self.0.read_to_string(&mut text)).await??;
        check("stratum", &text)?;
        Ok(text)
    }
}

/// Returns every operation of the OpenAPI document, each read also with a coin's prefix, and
/// [`OTHER_ROUTES`].
fn routes() -> Result<Vec<(Method, String)>> {
    let document: Value = serde_json::from_str(raftpool_api::openapi_json())?;
    let mut routes = Vec::from_iter(OTHER_ROUTES.map(|route| (Method::GET, route.to_owned())));
    for (route, item) in document["paths"].as_object().context("paths")? {
        let route = route.replace("/events", EVENTS);
        for method in item.as_object().context("operations")?.keys() {
            if method == "get" {
                routes.push((Method::GET, raftpool_api::paths::for_coin(&route, "xelis")));
            }
            routes.push((method.to_uppercase().parse()?, route.clone()));
        }
    }
    Ok(routes)
}

/// Returns whether the request succeeded.
async fn check_response(description: String, request: RequestBuilder) -> Result<bool> {
    let response = request.send().await.context(description.clone())?;
    let is_success = response.status().is_success();
    check(&description, &read(response).await.context(description.clone())?)?;
    Ok(is_success)
}

/// Returns the headers and the body. A stream is read until it has described the pool and its nodes.
async fn read(mut response: Response) -> Result<String> {
    let mut text = format!("{:?}", response.headers());
    let is_stream = text.contains("text/event-stream");
    while let Some(chunk) = response.chunk().await? {
        text += &String::from_utf8_lossy(&chunk);
        let has_topic = |topic| text.contains(&format!("event: {topic}\n"));
        if is_stream && has_topic("pool") && has_topic("nodes") && text.ends_with("\n\n") {
            break;
        }
    }
    Ok(text)
}

async fn check_getwork(node: &NodeProcess) -> Result<()> {
    let url = format!("ws://{}/getwork/{}/rig", api(node)?, MINERS[0]);
    let text = match tokio_tungstenite::connect_async(url).await {
        Ok((mut socket, _)) => format!("{:?}", timeout(DEADLINE, socket.next()).await?),
        Err(WebSocketError::Http(response)) => {
            let body = response.body().as_deref().unwrap_or_default();
            format!("{:?} {}", response.headers(), String::from_utf8_lossy(body))
        }
        Err(error) => return Err(error.into()),
    };
    check("getwork", &text)
}

fn check(source: &str, text: &str) -> Result<()> {
    for mark in PRIVATE {
        ensure!(!text.contains(mark), "{source} has `{mark}`: {text}");
    }
    Ok(())
}
