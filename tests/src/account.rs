//! Somebody who uses an account over HTTP as a browser does, on whichever node.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use reqwest::header::{COOKIE, SET_COOKIE};
use serde_json::{Value, json};

use crate::command::tell;
use crate::processes::DEADLINE;
use crate::wait;

/// The key file of all nodes, beside the wallet's password.
pub const KEY_FILE: &str = "accounts.key";
/// What [`Visitor::register`] chooses.
pub const PASSWORD: &str = "seven rigs hum in the cellar";

/// Makes [`KEY_FILE`] in a directory, as an operator does.
///
/// # Errors
/// When it is there already.
pub fn make_key(directory: &Path) -> Result<()> {
    let file = directory.join(KEY_FILE).display().to_string();
    tell(&["account", "key", &file]).map(drop)
}

/// What a node has answered.
#[derive(Debug)]
pub struct Reply {
    /// Its status.
    pub status: u16,
    /// Its JSON; null without any.
    pub body: Value,
}

impl Reply {
    /// The body.
    ///
    /// # Errors
    /// When the status is another one.
    pub fn expect(self, status: u16) -> Result<Value> {
        ensure!(self.status == status, "{status} was expected: {self:?}");
        Ok(self.body)
    }

    /// Checks that it is a refusal with this code.
    ///
    /// # Errors
    /// When it is not.
    pub fn is_refused(&self, code: &str) -> Result<()> {
        ensure!(self.body["code"] == code, "{code} was expected: {self:?}");
        Ok(())
    }
}

/// One browser.
#[derive(Clone)]
pub struct Visitor {
    http: reqwest::Client,
    /// The listener that it asks.
    pub node: SocketAddr,
    /// `NAME=VALUE` of the newest cookie that it was given.
    pub cookie: String,
}

impl Visitor {
    /// One that was never there.
    pub fn new(node: SocketAddr) -> Self {
        Self { http: reqwest::Client::new(), node, cookie: String::new() }
    }

    /// One that has made an account with [`PASSWORD`], and is logged in.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn register(node: SocketAddr, name: &str) -> Result<Self> {
        let mut visitor = Self::new(node);
        let body = json!({"name": name, "password": PASSWORD});
        visitor.send("POST", "", body).await?.expect(201)?;
        Ok(visitor)
    }

    /// The same browser, led to another node.
    #[must_use]
    pub fn at(&self, node: SocketAddr) -> Self {
        Self { node, ..self.clone() }
    }

    /// Tries a password.
    ///
    /// # Errors
    /// As [`Visitor::ask`].
    pub async fn log_in(&mut self, name: &str, password: &str) -> Result<Reply> {
        let body = json!({"name": name, "password": password});
        self.send("POST", "/session", body).await
    }

    /// Reads a path below `/api/v1/account`.
    ///
    /// # Errors
    /// As [`Visitor::ask`].
    pub async fn get(&mut self, below: &str) -> Result<Reply> {
        self.send("GET", below, Value::Null).await
    }

    /// Sends to a path below `/api/v1/account`.
    ///
    /// # Errors
    /// As [`Visitor::ask`].
    pub async fn send(&mut self, method: &str, below: &str, body: Value) -> Result<Reply> {
        self.ask(method, &format!("/api/v1/account{below}"), body).await
    }

    /// Asks, and again for as long as the node says "later", as it does during an election.
    ///
    /// # Errors
    /// When there is no other answer in time.
    pub async fn ask(&mut self, method: &str, path: &str, body: Value) -> Result<Reply> {
        let (visitor, reply) = wait::until(path, DEADLINE, || async {
            let mut visitor = self.clone();
            let reply = visitor.ask_once(method, path, &body).await?;
            ensure!(![429, 503].contains(&reply.status), "{reply:?}");
            Ok(Some((visitor, reply)))
        })
        .await?;
        *self = visitor;
        Ok(reply)
    }

    /// Asks once; a body that is null is not sent.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn ask_once(&mut self, method: &str, path: &str, body: &Value) -> Result<Reply> {
        let url = format!("http://{}{path}", self.node);
        let mut request = self.http.request(method.parse()?, url).timeout(DEADLINE);
        if !self.cookie.is_empty() {
            request = request.header(COOKIE, &self.cookie);
        }
        if !body.is_null() {
            request = request.json(body);
        }
        let answer = request.header("sec-fetch-site", "same-origin").send().await?;
        if let Some(given) = answer.headers().get(SET_COOKIE) {
            self.cookie = given.to_str()?.split(';').next().context("a cookie")?.into();
        }
        Ok(Reply {
            status: answer.status().as_u16(),
            body: serde_json::from_slice(&answer.bytes().await?).unwrap_or_default(),
        })
    }
}
