//! An SMTP server on loopback that receives the nodes' email, so that the demo can print it.

use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use raftpool_ledger::text::sanitize;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::broadcast;

use super::balancer::ACCEPT_PAUSE;

/// Sessions are served one at a time, so this must be shorter than a node's timeout for the
/// greeting.
const SESSION_TIMEOUT: Duration = Duration::from_secs(10);
/// A session that sends more is closed.
const SESSION_BYTES_MAX: u64 = 64 * 1_024;
/// A reader that falls further behind misses the oldest emails.
const UNREAD_MAX: usize = 64;
/// Enough for a password reset link.
const LINE_CHARS_MAX: usize = 500;

/// The running server.
#[derive(Clone)]
pub(super) struct Mailbox {
    pub(super) port: u16,
    received: broadcast::Sender<Email>,
}

/// A decoded email. Its text is untrusted: print only [`Email::lines`].
#[derive(Debug, Clone)]
pub(super) struct Email {
    pub(super) to: String,
    subject: String,
    pub(super) text: String,
}

/// Returns whether any of these environment variables configures email for the nodes.
pub(super) fn is_overridden(environment: &[(String, String)]) -> bool {
    environment.iter().any(|(variable, _)| {
        variable.to_ascii_uppercase().starts_with("RAFTPOOL__NOTIFICATIONS__MAIL")
    })
}

impl Mailbox {
    /// Receives email on a free port until the demo exits.
    pub(super) async fn start() -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let mailbox = Self {
            port: listener.local_addr()?.port(),
            received: broadcast::Sender::new(UNREAD_MAX),
        };
        tokio::spawn(mailbox.clone().serve(listener));
        Ok(mailbox)
    }

    /// Subscribes to the emails that arrive from now on.
    pub(super) fn subscribe(&self) -> broadcast::Receiver<Email> {
        self.received.subscribe()
    }

    async fn serve(self, listener: TcpListener) {
        loop {
            match listener.accept().await {
                Ok((stream, _)) => {
                    // If the session fails, the node retries the email.
                    let _ = tokio::time::timeout(SESSION_TIMEOUT, self.receive(stream)).await;
                }
                Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
            }
        }
    }

    async fn receive(&self, stream: TcpStream) -> io::Result<()> {
        let (reader, mut writer) = stream.into_split();
        let mut lines = BufReader::new(reader.take(SESSION_BYTES_MAX)).lines();
        writer.write_all(b"220 localhost\r\n").await?;
        let mut message: Option<String> = None;
        while let Some(line) = lines.next_line().await? {
            let reply = match message.take() {
                Some(complete) if line == "." => {
                    // Fails only when there is no reader.
                    let _ = self.received.send(Email::parse(&complete));
                    "250 OK\r\n"
                }
                Some(partial) => {
                    message = Some(partial + line.strip_prefix('.').unwrap_or(&line) + "\n");
                    continue;
                }
                None if line.eq_ignore_ascii_case("DATA") => {
                    message = Some(String::new());
                    "354 Start mail input\r\n"
                }
                None if line.eq_ignore_ascii_case("QUIT") => {
                    return writer.write_all(b"221 Bye\r\n").await;
                }
                None => "250 OK\r\n",
            };
            writer.write_all(reply.as_bytes()).await?;
        }
        Ok(())
    }
}

impl Email {
    /// Returns the lines to display: the recipient and subject, the first line of the body, which
    /// contains any verification code, and the link. They contain no control characters.
    pub(super) fn lines(&self) -> Vec<String> {
        let is_link = |word: &&str| {
            (word.starts_with("http://") || word.starts_with("https://"))
                && !word.contains("/unsubscribe/")
        };
        let link = self.text.split_whitespace().rfind(is_link);
        let details = self.text.lines().take(1).chain(link);
        std::iter::once(format!("email to {}: {}", self.to, self.subject))
            .chain(details.map(|detail| format!("  {detail}")))
            .map(|line| sanitize(&line).chars().take(LINE_CHARS_MAX).collect())
            .collect()
    }

    /// Parses the single-part plain text that the nodes send.
    fn parse(message: &str) -> Self {
        let (head, body) = message.split_once("\n\n").unwrap_or((message, ""));
        let head = head.replace("\n ", " ");
        let header = |name: &str| {
            let mut fields = head.lines().filter_map(|line| line.split_once(':'));
            let field = fields.find(|(found, _)| found.eq_ignore_ascii_case(name));
            field.map_or("", |(_, value)| value.trim())
        };
        let text = match header("content-transfer-encoding") {
            "base64" => STANDARD.decode(body.replace('\n', "")).unwrap_or_default(),
            "quoted-printable" => decode_quoted_printable(body),
            _ => body.as_bytes().to_vec(),
        };
        Self {
            to: header("to").to_owned(),
            subject: decode_header(header("subject")),
            text: String::from_utf8_lossy(&text).into_owned(),
        }
    }
}

fn decode_quoted_printable(body: &str) -> Vec<u8> {
    let joined = body.replace("=\n", "");
    let mut parts = joined.split('=');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2).unwrap_or(("", part));
        bytes.extend(u8::from_str_radix(digits, 16).ok());
        bytes.extend_from_slice(rest.as_bytes());
    }
    bytes
}

/// Decodes RFC 2047 encoded words. Whitespace between two encoded words is dropped.
fn decode_header(value: &str) -> String {
    let mut bytes = Vec::new();
    let mut was_encoded = false;
    for word in value.split_whitespace() {
        let encoded = word.strip_prefix("=?utf-8?b?");
        let decoded = encoded.and_then(|rest| STANDARD.decode(rest.strip_suffix("?=")?).ok());
        let is_continuation = was_encoded && decoded.is_some();
        if !bytes.is_empty() && !is_continuation {
            bytes.push(b' ');
        }
        was_encoded = decoded.is_some();
        bytes.extend(decoded.unwrap_or_else(|| word.as_bytes().to_vec()));
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn email_is_decoded_and_unsubscribe_link_is_omitted() {
        let email = Email::parse(
            "To: a@example.org\nSubject: Pool: =?utf-8?b?w6Q=?=\n =?utf-8?b?w7Y=?= offline\n\
             Content-Transfer-Encoding: quoted-printable\n\n\
             K=C3=BCche is off=\nline.\n\nhttp://localhost:1/miner?tab=3Dwork=\ners\n\n\
             Unsubscribe: http://localhost:1/api/v1/account/unsubscribe/abc\n",
        );
        let expected = [
            "email to a@example.org: Pool: äö offline",
            "  Küche is offline.",
            "  http://localhost:1/miner?tab=workers",
        ];
        assert_eq!(email.lines(), expected);
    }

    #[test]
    fn email_lines_contain_no_control_characters() {
        let encoded = STANDARD.encode(format!("\x1b[2J\u{9b}{}", "a".repeat(2_000)));
        let email = Email::parse(&format!(
            "To: \x07a\nSubject: =?utf-8?b?{encoded}?=\n\
             Content-Transfer-Encoding: base64\n\n{encoded}\n"
        ));
        assert_eq!(email.lines().len(), 2);
        for line in email.lines() {
            assert!(line.contains("[2J aaa"), "{line:?}");
            assert!(!line.contains(char::is_control), "{line:?}");
            assert_eq!(line.chars().count(), LINE_CHARS_MAX);
        }
    }

    #[test]
    fn mail_environment_variables_override_mailbox() {
        let overrides = |variable: &str| is_overridden(&[(variable.into(), "x".into())]);
        assert!(overrides("RAFTPOOL__NOTIFICATIONS__MAIL"));
        assert!(overrides("RAFTPOOL__notifications__mail__host"));
        assert!(!overrides("RAFTPOOL__NOTIFICATIONS__CA_FILE"));
    }
}
