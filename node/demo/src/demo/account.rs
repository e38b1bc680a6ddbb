//! The sample account, which is set up through the public API like a real miner's account.
//!
//! Every step checks the existing state first, so that an interrupted setup can be repeated.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use raftpool_server::host::files::AtomicFile;
use reqwest::header::{COOKIE, HeaderValue, SET_COOKIE};
use reqwest::{Method, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::broadcast::Receiver;

use super::mailbox::{Email, Mailbox};
use super::miners::NAMED_MINERS;
use super::new_password;

const NAME: &str = "demo";
const EMAIL: &str = "demo@example.org";
/// Each group's name, and the name prefixes of its workers.
const GROUPS: [(&str, &[&str]); 2] =
    [("Downstairs", &["garage", "cellar"]), ("Upstairs", &["attic"])];

/// Includes the wait for every miner's first share on a busy machine.
const SETUP_TIMEOUT: Duration = Duration::from_secs(600);
/// Timeout for one request, which may hash a password or send an email, and for the arrival of that
/// email.
const STEP_TIMEOUT: Duration = Duration::from_secs(40);
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The login of the sample account, as stored in the demo's directory.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct SampleAccount {
    pub(super) name: String,
    pub(super) password: String,
    /// Once set, later runs skip the setup, so that a visitor's changes persist.
    is_set_up: bool,
}

/// An error response of the API.
#[derive(Debug, thiserror::Error)]
#[error("{path} returned {status}: {detail}")]
struct ErrorResponse {
    path: String,
    status: StatusCode,
    detail: String,
}

/// A client of the API that keeps its session cookie.
struct Client {
    http: reqwest::Client,
    site: String,
    cookie: Option<HeaderValue>,
}

impl SampleAccount {
    /// Loads the login from an earlier run, or generates one. A new login is stored before the
    /// account is registered.
    pub(super) fn load_or_generate(file: &Path) -> anyhow::Result<Self> {
        if let Ok(text) = std::fs::read(file) {
            return serde_json::from_slice(&text)
                .with_context(|| format!("cannot read {}", file.display()));
        }
        let account = Self { name: NAME.into(), password: new_password(), is_set_up: false };
        account.store(file)?;
        Ok(account)
    }

    /// Sets up the account, unless an earlier run did, and returns a line for the screen. If
    /// `mailbox` is `None`, the account gets no email address.
    pub(super) async fn set_up(
        mut self,
        file: PathBuf,
        site_port: u16,
        mailbox: Option<Mailbox>,
    ) -> anyhow::Result<Option<String>> {
        if self.is_set_up {
            return Ok(None);
        }
        let mut client = Client {
            http: raftpool_server::system::local_http_client().timeout(STEP_TIMEOUT).build()?,
            site: format!("http://127.0.0.1:{site_port}"),
            cookie: None,
        };
        let attempts = async {
            loop {
                match client.set_up(&self, mailbox.as_ref()).await {
                    Err(error) if is_transient(&error) => {}
                    result => return result,
                }
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        };
        let result = tokio::time::timeout(SETUP_TIMEOUT, attempts).await;
        result
            .unwrap_or_else(|elapsed| Err(elapsed.into()))
            .context("cannot set up the sample account")?;
        self.is_set_up = true;
        self.store(&file)?;
        Ok(Some("the sample account is ready: it tracks alice and bob".into()))
    }

    fn store(&self, file: &Path) -> anyhow::Result<()> {
        let mut written = AtomicFile::private(file)?;
        written.write_all(&serde_json::to_vec(self)?)?;
        written.finish()?;
        Ok(())
    }
}

impl Client {
    async fn set_up(
        &mut self,
        account: &SampleAccount,
        mailbox: Option<&Mailbox>,
    ) -> anyhow::Result<()> {
        if self.cookie.is_none() {
            self.register_or_log_in(account).await?;
        }
        // Adding a contact requires a recent login, so it precedes the wait for shares.
        if let Some(mailbox) = mailbox {
            self.verify_email(mailbox).await?;
        }
        let rules = json!({"rules": [{"kind": "block_found", "is_on": true}]});
        self.send(Method::PATCH, "/account/notices/rules", Some(rules)).await?;
        for (_, address) in NAMED_MINERS {
            self.track(address).await?;
        }
        self.create_groups().await
    }

    async fn register_or_log_in(&mut self, account: &SampleAccount) -> anyhow::Result<()> {
        let login = json!({"name": account.name, "password": account.password});
        match self.post("/account", login.clone()).await {
            // An earlier attempt may have registered the name.
            Err(error) if !is_transient(&error) => {
                let logged_in = self.post("/account/session", login).await;
                logged_in.context(error.to_string()).map(drop)
            }
            registered => registered.map(drop),
        }
    }

    async fn verify_email(&mut self, mailbox: &Mailbox) -> anyhow::Result<()> {
        let mut emails = mailbox.subscribe();
        let contacts = self.get("/account/contacts").await?;
        let id = match find(&contacts, "to", EMAIL) {
            Some(contact) if contact["state"] != "unconfirmed" => return Ok(()),
            Some(contact) => {
                let path = format!("/account/contacts/{}/code", contact["id"]);
                self.send(Method::POST, &path, None).await?;
                contact["id"].clone()
            }
            None => {
                let contact = json!({"way": "mail", "to": EMAIL});
                self.post("/account/contacts", contact).await?["id"].clone()
            }
        };
        let code = tokio::time::timeout(STEP_TIMEOUT, next_code(&mut emails)).await;
        let code = code.context("the verification email did not arrive")??;
        let path = format!("/account/contacts/{id}/confirmation");
        let body = json!({"code": code});
        self.send(Method::PUT, &path, Some(body)).await.map(drop)
    }

    /// An address can be tracked only after its first share.
    async fn track(&mut self, address: &str) -> anyhow::Result<()> {
        let miner = format!("/miners/{address}");
        while let Err(error) = self.get(&miner).await {
            if status_of(&error) != Some(StatusCode::NOT_FOUND) {
                return Err(error);
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        let path = format!("/account/addresses/{address}");
        self.send(Method::PUT, &path, None).await.map(drop)
    }

    async fn create_groups(&mut self) -> anyhow::Result<()> {
        let existing = self.get("/account/groups").await?;
        for (name, prefixes) in GROUPS {
            if find(&existing, "name", name).is_none() {
                let prefixes: Vec<_> = prefixes.iter().map(|text| json!({"text": text})).collect();
                let group = json!({"name": name, "prefixes": prefixes});
                self.post("/account/groups", group).await?;
            }
        }
        Ok(())
    }

    async fn get(&mut self, path: &str) -> anyhow::Result<Value> {
        self.send(Method::GET, path, None).await
    }

    async fn post(&mut self, path: &str, body: Value) -> anyhow::Result<Value> {
        self.send(Method::POST, path, Some(body)).await
    }

    /// Returns the response's JSON, or null if it has none. `path` is relative to `/api/v1`.
    async fn send(
        &mut self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> anyhow::Result<Value> {
        let url = format!("{}/api/v1{path}", self.site);
        let request = self.http.request(method, url);
        let mut request = request.header("sec-fetch-site", "same-origin");
        if let Some(cookie) = &self.cookie {
            request = request.header(COOKIE, cookie.clone());
        }
        if let Some(body) = body {
            request = request.json(&body);
        }
        let response = request.send().await?;
        if let Some(cookie) = response.headers().get(SET_COOKIE) {
            let pair = cookie.to_str()?.split(';').next().unwrap_or_default();
            self.cookie = Some(HeaderValue::from_str(pair)?);
        }
        let status = response.status();
        let body: Value = serde_json::from_slice(&response.bytes().await?).unwrap_or_default();
        if status.is_success() {
            return Ok(body);
        }
        let rejected = ErrorResponse {
            path: path.to_owned(),
            status,
            detail: body["detail"].as_str().unwrap_or_default().to_owned(),
        };
        Err(rejected.into())
    }
}

/// Returns the item of a list response whose `field` equals `value`.
fn find<'a>(list: &'a Value, field: &str, value: &str) -> Option<&'a Value> {
    let items = list["items"].as_array()?;
    items.iter().find(|item| item[field] == value)
}

/// Waits for a verification code, which has the form 1234-5678.
async fn next_code(emails: &mut Receiver<Email>) -> anyhow::Result<String> {
    loop {
        let email = emails.recv().await?;
        if let Some(code) = email.text.split_whitespace().find(|word| is_code(word))
            && email.to == EMAIL
        {
            return Ok(code.to_owned());
        }
    }
}

fn is_code(word: &str) -> bool {
    let is_half = |half: &str| half.len() == 4 && half.bytes().all(|byte| byte.is_ascii_digit());
    word.split_once('-').is_some_and(|(first, second)| is_half(first) && is_half(second))
}

fn status_of(error: &anyhow::Error) -> Option<StatusCode> {
    let rejected = error.downcast_ref::<ErrorResponse>()?;
    Some(rejected.status)
}

/// Returns whether the error can be caused by a killed or busy node, or by a pending election.
fn is_transient(error: &anyhow::Error) -> bool {
    match status_of(error) {
        Some(status) => status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS,
        None => error.is::<reqwest::Error>(),
    }
}
