//! Runs aiosmtpd as the operator's SMTP relay.

use std::process::Stdio;

use raftpool_notify::{Config, MailConfig, MailTls};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

use crate::internet::{CERTIFICATE, DEADLINE, config};

pub struct Relay {
    process: Child,
    lines: Lines<BufReader<ChildStdout>>,
    port: u16,
}

impl Relay {
    pub async fn start(mode: &str) -> Self {
        let cert_and_key = CERTIFICATE.cert.pem() + &CERTIFICATE.signing_key.serialize_pem();
        Self::with_certificate(mode, &cert_and_key).await
    }

    pub async fn with_certificate(mode: &str, cert_and_key: &str) -> Self {
        let pem = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&pem, cert_and_key).unwrap();
        let mut process = Command::new("/usr/bin/python3")
            .args(["-c", include_str!("smtp_server.py"), mode])
            .args([pem.path(), pem.path()])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .expect("Python, which `make test-tools` installs");
        let lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let mut relay = Self { process, lines, port: 0 };
        relay.port = relay.line().await.parse().unwrap();
        relay
    }

    pub fn config(&self) -> Config {
        let mail = Some(mail_config(self.port));
        Config { mail, ..config() }
    }

    /// Returns the emails accepted since the last call.
    pub async fn take(&mut self) -> Vec<Value> {
        let input = self.process.stdin.as_mut().unwrap();
        input.write_all(b"\n").await.unwrap();
        let mut mails = Vec::new();
        loop {
            match self.line().await.as_str() {
                "" => return mails,
                mail => mails.push(serde_json::from_str(mail).unwrap()),
            }
        }
    }

    pub async fn one(&mut self) -> Value {
        let [mail] = self.take().await.try_into().unwrap();
        mail
    }

    async fn line(&mut self) -> String {
        let line = tokio::time::timeout(DEADLINE, self.lines.next_line()).await;
        line.unwrap().unwrap().expect("aiosmtpd, which `make test-tools` installs")
    }
}

pub fn mail_config(port: u16) -> MailConfig {
    MailConfig {
        connections_max: 8,
        host: "127.0.0.1".into(),
        port,
        tls: MailTls::StartTls,
        from: "Pool <notices@pool.test>".into(),
        login: Some(("relay-user".into(), "relay-password".into())),
    }
}
