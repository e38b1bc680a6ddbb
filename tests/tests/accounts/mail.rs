//! A third-party mail server (aiosmtpd) on loopback, with STARTTLS and authentication.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::TestBrowser;
use raftpool_tests::processes::DEADLINE;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::time::timeout;

use super::fixture::text;

const SCRIPT: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../node/services/notify/tests/notify/smtp_server.py");
/// The only password that the server accepts.
pub const RELAY_PASSWORD: &str = "relay-password";
/// An alarm is sent after it has been active for a minute, and a new leader restarts that timer.
const MAIL_DEADLINE: Duration = Duration::from_secs(240);

pub struct MailServer {
    _process: Child,
    lines: Lines<BufReader<ChildStdout>>,
    port: u16,
    /// Mails that have arrived but not yet been consumed.
    unread: Vec<Value>,
    pub directory: TempDir,
}

impl MailServer {
    pub async fn start() -> Result<Self> {
        let directory = tempfile::tempdir()?;
        let at = |name: &str| directory.path().join(name);
        let key = rcgen::KeyPair::generate()?;
        let certificate = rcgen::CertificateParams::new(["127.0.0.1".to_owned()])?;
        std::fs::write(at("mail.crt"), certificate.self_signed(&key)?.pem())?;
        std::fs::write(at("mail.key"), key.serialize_pem())?;
        std::fs::write(at("password"), format!("{RELAY_PASSWORD}\r\n"))?;
        let mut process = Command::new("/usr/bin/python3")
            .args([SCRIPT, "starttls"])
            .args([at("mail.crt"), at("mail.key")])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let mut lines = BufReader::new(process.stdout.take().context("no output")?).lines();
        let port = timeout(DEADLINE, lines.next_line()).await??;
        let port = port.context("the mail server has ended; `make test-tools` installs it")?;
        Ok(Self { _process: process, lines, port: port.parse()?, unread: Vec::new(), directory })
    }

    /// Returns configuration sections that send notifications only to this server.
    pub fn sections(&self) -> String {
        let (directory, port) = (self.directory.path().display(), self.port);
        format!(
            r#"[notices]
webhooks = false
trust = "{directory}/mail.crt"
[notices.mail]
host = "127.0.0.1"
port = {port}
from = "Pool <pool@pool.example>"
username = "relay-user"
password_file = "{directory}/password"
"#
        )
    }

    /// If relaying is not permitted, the server rejects every recipient, as Exim does.
    pub fn permit_relaying(&self, is_permitted: bool) -> Result<()> {
        let flag = self.directory.path().join("mail.crt.closed");
        if is_permitted { Ok(std::fs::remove_file(flag)?) } else { Ok(std::fs::write(flag, "")?) }
    }

    /// Waits for a mail to `to` that contains `expected` anywhere.
    pub async fn mail(&mut self, to: &str, expected: &str) -> Result<Value> {
        loop {
            let is_match = |mail: &Value| mail["to"] == to && mail.to_string().contains(expected);
            if let Some(index) = self.unread.iter().position(is_match) {
                return Ok(self.unread.remove(index));
            }
            let line = timeout(MAIL_DEADLINE, self.lines.next_line()).await;
            let line =
                line.with_context(|| format!("no `{expected}` to {to} in {:#?}", self.unread))??;
            self.unread.push(serde_json::from_str(&line.context("the server has ended")?)?);
        }
    }

    /// Waits for the next mail, whatever it is.
    pub async fn next(&mut self) -> Result<Value> {
        if !self.unread.is_empty() {
            return Ok(self.unread.remove(0));
        }
        Ok(serde_json::from_str(&self.lines.next_line().await?.context("the server has ended")?)?)
    }

    /// Adds a mail contact to an account, and confirms it with the code that is sent to it.
    pub async fn confirm(&mut self, browser: &mut TestBrowser, to: &str) -> Result<()> {
        let added = browser.send("POST", "/contacts", json!({"way": "mail", "to": to}));
        let added = added.await?.expect(201)?;
        ensure!(added["sending"]["result"] == "sent", "{added}");
        let body = text(&self.mail(to, "").await?["text"])?;
        let code = body.split_whitespace().next().context("no code")?;
        let path = format!("/contacts/{}/confirmation", added["id"]);
        let confirmed = browser.send("PUT", &path, json!({"code": code})).await?;
        confirmed.expect(204).map(drop)
    }
}
