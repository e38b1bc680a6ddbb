//! A test client that acts as a browser or as a program with a token. Every response is checked
//! against the OpenAPI document.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use reqwest::header::HeaderMap;
use serde_json::{Value, json};

use crate::contract::check_response;
use crate::support::TestPool;

pub const PASSWORD: &str = "plum kettle drifts north";

/// Clones share their cookie, like browser tabs.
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
    /// Checks the status and returns the body.
    pub fn expect(&self, status: u16) -> Result<Value> {
        ensure!(self.status == status, "{} instead of {status}: {}", self.status, self.body);
        Ok(self.body.clone())
    }

    /// Returns the error code, or an empty string if there is none.
    pub fn code(&self) -> &str {
        self.body["code"].as_str().unwrap_or_default()
    }

    /// Returns a string field of the body.
    pub fn text(&self, field: &str) -> Result<String> {
        let text = self.body[field].as_str().map(str::to_owned);
        text.with_context(|| format!("no {field} in {}", self.body))
    }
}

impl TestPool {
    pub fn browser(&self) -> Browser {
        Browser::at(self.server.local_addr())
    }

    /// Registers an account with [`PASSWORD`] and returns its logged-in browser.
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

    /// Returns a clone that connects to another listener.
    pub fn moved_to(&self, address: SocketAddr) -> Self {
        Self { address, ..self.clone() }
    }

    /// Returns a clone with a header set, or removed if the value is empty.
    pub fn with(&self, name: &str, value: &str) -> Self {
        let mut other = self.clone();
        other.headers.insert(name.into(), value.into());
        other.headers.retain(|_, value| !value.is_empty());
        other
    }

    /// Returns a client with this bearer token and no cookie.
    pub fn with_bearer(&self, secret: &str) -> Self {
        let client = Self::at(self.address).with("sec-fetch-site", "");
        client.with("authorization", &format!("Bearer {secret}"))
    }

    /// Returns the cookie as `name=value`.
    pub fn cookie(&self) -> Option<String> {
        let cookie = self.cookie.lock().unwrap_or_else(PoisonError::into_inner);
        cookie.clone()
    }

    pub async fn get(&self, path: &str) -> Result<Reply> {
        self.request(Method::GET, path, Value::Null).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Result<Reply> {
        self.request(Method::POST, path, body).await
    }

    pub async fn put(&self, path: &str, body: Value) -> Result<Reply> {
        self.request(Method::PUT, path, body).await
    }

    pub async fn patch(&self, path: &str, body: Value) -> Result<Reply> {
        self.request(Method::PATCH, path, body).await
    }

    pub async fn delete(&self, path: &str) -> Result<Reply> {
        self.request(Method::DELETE, path, Value::Null).await
    }

    /// Returns the headers and the body of any response, also of a route without a schema.
    pub async fn get_text(&self, path: &str) -> Result<String> {
        let response = self.prepare(Method::GET, path).send().await?;
        let headers = format!("{:?}", response.headers());
        Ok(headers + &response.text().await?)
    }

    fn prepare(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let url = format!("http://{}{path}", self.address);
        let mut request = self.http.request(method, url);
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        if let Some(cookie) = self.cookie() {
            request = request.header("cookie", format!("theme=dark; {cookie}"));
        }
        request
    }

    /// Sends a request. A null `body` is omitted.
    pub async fn request(&self, method: Method, path: &str, body: Value) -> Result<Reply> {
        let mut request = self.prepare(method.clone(), path);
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
        check_response(method.as_str(), path, status, &body)?;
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

    /// Requests a challenge and signs it.
    pub async fn sign(&self, purpose: &str, name: &str, address: &str) -> Result<Value> {
        let body = json!({"purpose": purpose, "name": name, "address": address});
        let reply = self.post("/api/v1/account/challenge", body).await?;
        Ok(signed(&reply.text("text")?))
    }

    pub async fn token(&self, is_read_only: bool) -> Result<Self> {
        let body = json!({"label": "script", "is_read_only": is_read_only});
        let created = self.post("/api/v1/account/tokens", body).await?;
        Ok(self.with_bearer(&created.text("secret")?))
    }

    pub async fn link(&self) -> Result<Self> {
        let body = json!({"label": "landlord"});
        let created = self.post("/api/v1/account/links", body).await?;
        Ok(self.with_bearer(&created.text("secret")?))
    }
}

/// Returns the text with a signature that the test issuer accepts.
pub fn signed(text: &str) -> Value {
    json!({"text": text, "signature": hex::encode(&text[text.len() - 64..])})
}
