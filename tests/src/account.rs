//! An HTTP client that uses the account API like a browser, on any node.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use reqwest::header::{COOKIE, SET_COOKIE};
use serde_json::{Value, json};

use crate::command::run_cli;
use crate::processes::DEADLINE;
use crate::wait;

/// Name of the key file that all nodes share, stored next to the wallet password.
pub const KEY_FILE: &str = "accounts.key";
/// The password used by [`TestBrowser::register`].
pub const PASSWORD: &str = "seven rigs hum in the cellar";

/// Creates [`KEY_FILE`] in `directory` through the CLI. Fails if it already exists.
pub fn create_key_file(directory: &Path) -> Result<()> {
    let file = directory.join(KEY_FILE).display().to_string();
    run_cli(&["account", "create-key", &file]).map(drop)
}

/// An HTTP response from a node.
#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    /// The JSON body, or null if there is none.
    pub body: Value,
}

impl Reply {
    /// Returns the body if the response has the given status.
    pub fn expect(self, status: u16) -> Result<Value> {
        ensure!(self.status == status, "{status} was expected: {self:?}");
        Ok(self.body)
    }

    /// Checks that the response is an error with the given code.
    pub fn expect_error(&self, code: &str) -> Result<()> {
        ensure!(self.body["code"] == code, "{code} was expected: {self:?}");
        Ok(())
    }
}

/// An HTTP client with a session cookie.
#[derive(Clone)]
pub struct TestBrowser {
    http: reqwest::Client,
    /// Address of the API listener that receives the requests.
    pub node: SocketAddr,
    /// The most recently received cookie, as `NAME=VALUE`.
    pub cookie: String,
}

impl TestBrowser {
    /// Creates a browser without a cookie.
    pub fn new(node: SocketAddr) -> Self {
        Self { http: reqwest::Client::new(), node, cookie: String::new() }
    }

    /// Registers an account with [`PASSWORD`] and returns the logged-in browser.
    pub async fn register(node: SocketAddr, name: &str) -> Result<Self> {
        let mut browser = Self::new(node);
        let body = json!({"name": name, "password": PASSWORD});
        browser.send("POST", "", body).await?.expect(201)?;
        Ok(browser)
    }

    /// Returns a copy that sends its requests to another node.
    #[must_use]
    pub fn with_node(&self, node: SocketAddr) -> Self {
        Self { node, ..self.clone() }
    }

    /// Attempts to log in.
    pub async fn log_in(&mut self, name: &str, password: &str) -> Result<Reply> {
        let body = json!({"name": name, "password": password});
        self.send("POST", "/session", body).await
    }

    /// Sends a GET request to a path under `/api/v1/account`.
    pub async fn get(&mut self, subpath: &str) -> Result<Reply> {
        self.send("GET", subpath, Value::Null).await
    }

    /// Sends a request to a path under `/api/v1/account`.
    pub async fn send(&mut self, method: &str, subpath: &str, body: Value) -> Result<Reply> {
        self.request(method, &format!("/api/v1/account{subpath}"), body).await
    }

    /// Sends a request, retrying until the deadline on 429 and 503, which occur during elections.
    pub async fn request(&mut self, method: &str, path: &str, body: Value) -> Result<Reply> {
        let (browser, reply) = wait::until_ok(path, || async {
            let mut browser = self.clone();
            let reply = browser.request_once(method, path, &body).await?;
            ensure!(![429, 503].contains(&reply.status), "{reply:?}");
            Ok((browser, reply))
        })
        .await?;
        *self = browser;
        Ok(reply)
    }

    /// Sends a request without retrying. A null body is omitted.
    pub async fn request_once(&mut self, method: &str, path: &str, body: &Value) -> Result<Reply> {
        let url = format!("http://{}{path}", self.node);
        let mut request = self.http.request(method.parse()?, url).timeout(DEADLINE);
        if !self.cookie.is_empty() {
            request = request.header(COOKIE, &self.cookie);
        }
        if !body.is_null() {
            request = request.json(body);
        }
        let response = request.header("sec-fetch-site", "same-origin").send().await?;
        if let Some(set_cookie) = response.headers().get(SET_COOKIE) {
            self.cookie = set_cookie.to_str()?.split(';').next().context("a cookie")?.into();
        }
        Ok(Reply {
            status: response.status().as_u16(),
            body: serde_json::from_slice(&response.bytes().await?).unwrap_or_default(),
        })
    }
}
