//! Somebody with a browser, or a program with a token. Every answer is checked against the document.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use reqwest::header::HeaderMap;
use serde_json::{Value, json};

use crate::contract::check_answer;
use crate::support::TestPool;

pub const PASSWORD: &str = "plum kettle drifts north";

/// Clones share their cookie, as tabs do.
#[derive(Clone)]
pub struct Browser {
    pub address: SocketAddr,
    http: reqwest::Client,
    headers: BTreeMap<String, String>,
    cookie: Arc<Mutex<Option<String>>>,
}

#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    pub body: Value,
    pub headers: HeaderMap,
}

impl Reply {
    /// The body, if the status is this one.
    pub fn expect(&self, status: u16) -> Result<Value> {
        ensure!(self.status == status, "{} instead of {status}: {}", self.status, self.body);
        Ok(self.body.clone())
    }

    /// The code of a refusal; empty for anything else.
    pub fn code(&self) -> &str {
        self.body["code"].as_str().unwrap_or_default()
    }

    /// A field that is text.
    pub fn text(&self, field: &str) -> Result<String> {
        let text = self.body[field].as_str().map(str::to_owned);
        text.with_context(|| format!("no {field} in {}", self.body))
    }
}

impl TestPool {
    pub fn browser(&self) -> Browser {
        Browser::at(self.server.local_addr())
    }

    /// A new account with [`PASSWORD`], logged in.
    pub async fn register(&self, name: &str) -> Result<Browser> {
        let browser = self.browser();
        let body = json!({"name": name, "password": PASSWORD});
        browser.post("/api/v1/account", body).await?.expect(201)?;
        Ok(browser)
    }
}

impl Browser {
    pub fn at(address: SocketAddr) -> Self {
        Self {
            address,
            http: reqwest::Client::new(),
            headers: [("sec-fetch-site".into(), "same-origin".into())].into(),
            cookie: Arc::default(),
        }
    }

    /// The same one at another listener.
    pub fn moved_to(&self, address: SocketAddr) -> Self {
        Self { address, ..self.clone() }
    }

    /// The same one with a header; without it, when the value is empty.
    pub fn with(&self, name: &str, value: &str) -> Self {
        let mut other = self.clone();
        other.headers.insert(name.into(), value.into());
        other.headers.retain(|_, value| !value.is_empty());
        other
    }

    /// A program with this bearer token, and no cookie.
    pub fn bearing(&self, secret: &str) -> Self {
        let program = Self::at(self.address).with("sec-fetch-site", "");
        program.with("authorization", &format!("Bearer {secret}"))
    }

    /// `name=value`.
    pub fn cookie(&self) -> Option<String> {
        let cookie = self.cookie.lock().unwrap_or_else(PoisonError::into_inner);
        cookie.clone()
    }

    pub async fn get(&self, path: &str) -> Result<Reply> {
        self.ask(Method::GET, path, Value::Null).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Result<Reply> {
        self.ask(Method::POST, path, body).await
    }

    pub async fn put(&self, path: &str, body: Value) -> Result<Reply> {
        self.ask(Method::PUT, path, body).await
    }

    pub async fn patch(&self, path: &str, body: Value) -> Result<Reply> {
        self.ask(Method::PATCH, path, body).await
    }

    pub async fn delete(&self, path: &str) -> Result<Reply> {
        self.ask(Method::DELETE, path, Value::Null).await
    }

    /// Null is no body.
    pub async fn ask(&self, method: Method, path: &str, body: Value) -> Result<Reply> {
        let url = format!("http://{}{path}", self.address);
        let mut request = self.http.request(method.clone(), url);
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        if let Some(cookie) = self.cookie() {
            request = request.header("cookie", format!("theme=dark; {cookie}"));
        }
        if !body.is_null() {
            request = request.json(&body);
        }
        let response = request.send().await?;
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        if let Some(set) = headers.get("set-cookie") {
            let set = set.to_str()?;
            let pair = set.split(';').next().filter(|_| !set.contains("Max-Age=0"));
            *self.cookie.lock().unwrap_or_else(PoisonError::into_inner) = pair.map(str::to_owned);
        }
        let text = response.text().await?;
        let body = serde_json::from_str(&text).unwrap_or(Value::String(text));
        check_answer(method.as_str(), path, status, &body)?;
        Ok(Reply { status, body, headers })
    }

    pub async fn log_in(&self, name: &str, password: &str) -> Result<Reply> {
        let body = json!({"name": name, "password": password});
        self.post("/api/v1/account/session", body).await
    }

    pub async fn follow(&self, address: &str) -> Result<()> {
        let path = format!("/api/v1/account/addresses/{address}");
        self.put(&path, Value::Null).await?.expect(204).map(drop)
    }

    pub async fn own(&self, name: &str, address: &str) -> Result<()> {
        let path = format!("/api/v1/account/addresses/{address}/ownership");
        let signed = self.sign("own", name, address).await?;
        self.put(&path, signed).await?.expect(204).map(drop)
    }

    /// Asks for a text, and has the wallet sign it.
    pub async fn sign(&self, purpose: &str, name: &str, address: &str) -> Result<Value> {
        let body = json!({"purpose": purpose, "name": name, "address": address});
        let reply = self.post("/api/v1/account/challenge", body).await?;
        Ok(signed(&reply.text("text")?))
    }

    pub async fn token(&self, is_read_only: bool) -> Result<Self> {
        let body = json!({"label": "script", "is_read_only": is_read_only});
        let made = self.post("/api/v1/account/tokens", body).await?;
        Ok(self.bearing(&made.text("secret")?))
    }

    pub async fn link(&self) -> Result<Self> {
        let body = json!({"label": "landlord"});
        let made = self.post("/api/v1/account/links", body).await?;
        Ok(self.bearing(&made.text("secret")?))
    }
}

/// A text with what the tests' issuer takes for its signature.
pub fn signed(text: &str) -> Value {
    json!({"text": text, "signature": hex::encode(&text[text.len() - 64..])})
}
