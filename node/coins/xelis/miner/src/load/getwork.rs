//! An emulated miner's client for getwork, the daemon's WebSocket protocol.

use std::borrow::Cow;

use futures_util::{SinkExt as _, StreamExt as _};
use serde::Deserialize;
use tokio::time::Instant;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::http::Request;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{Error, Message};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};

use super::session::Session;
use super::share::ShareResult;
use super::text::mask_numbers;
use super::transport::{DisconnectReason, Transport};

/// Size of the read buffer. A job is about 400 bytes.
const READ_BYTES: usize = 1_024;
/// Maximum size of a message from the pool.
const MESSAGE_BYTES_MAX: usize = 16 * 1_024;
/// Number of leading hex digits of a work that all miners share: the work hash and the timestamp.
const COMMON_DIGITS: usize = 80;
/// Length of a work in hex digits.
const WORK_DIGITS: usize = 224;

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum PoolMessage<'a> {
    #[serde(borrow)]
    NewJob(NewJob<'a>),
    #[serde(borrow)]
    BlockRejected(Cow<'a, str>),
    BlockAccepted,
}

#[derive(Deserialize)]
struct NewJob<'a> {
    miner_work: &'a str,
    #[serde(default)]
    difficulty: &'a str,
}

/// A getwork connection.
pub(super) struct Getwork {
    socket: WebSocketStream<Box<dyn Transport>>,
}

impl Getwork {
    /// Connects to the miner's getwork path and waits for the first job.
    pub(super) async fn open(
        wire: Box<dyn Transport>,
        session: &mut Session,
        host: &str,
        [user, worker]: [&str; 2],
    ) -> Result<Self, DisconnectReason> {
        let request = request(host, user, worker, &session.shared().config.agent)?;
        let limits = WebSocketConfig::default()
            .read_buffer_size(READ_BYTES)
            .write_buffer_size(0)
            .max_message_size(Some(MESSAGE_BYTES_MAX));
        let opened = client_async_with_config(request, wire, Some(limits)).await;
        let (socket, _) = opened.map_err(|error| to_disconnect(&error))?;
        let mut link = Self { socket };
        session.is_authorized = true;
        while !session.is_ready() {
            link.receive(session).await?;
        }
        Ok(link)
    }

    /// Receives one message from the pool and applies it to `session`. This method is cancel safe.
    pub(super) async fn receive(&mut self, session: &mut Session) -> Result<(), DisconnectReason> {
        let message = match self.socket.next().await {
            None => return Err(DisconnectReason::new("the pool closed the connection")),
            Some(Err(error)) => return Err(to_disconnect(&error)),
            Some(Ok(message)) => message,
        };
        session.count_message();
        match message {
            Message::Text(text) => handle_message(&text, session),
            Message::Close(frame) => {
                let reason = frame.map(|frame| frame.reason.to_string());
                Err(DisconnectReason::new(&format!(
                    "the pool closed the connection: {}",
                    reason.unwrap_or_default()
                )))
            }
            // The library responds to pings.
            _ => Ok(()),
        }
    }

    pub(super) async fn send(&mut self, messages: Vec<Vec<u8>>) -> Result<(), DisconnectReason> {
        for message in messages {
            // All messages are ASCII.
            let text = String::from_utf8(message).unwrap_or_default();
            let sent = self.socket.feed(Message::text(text)).await;
            sent.map_err(|error| to_disconnect(&error))?;
        }
        self.socket.flush().await.map_err(|error| to_disconnect(&error))
    }
}

fn request(
    host: &str,
    user: &str,
    worker: &str,
    agent: &str,
) -> Result<Request<()>, DisconnectReason> {
    let url = format!("ws://{host}/getwork/{user}/{worker}");
    let mut request = url.into_client_request().map_err(|error| to_disconnect(&error))?;
    if let Ok(agent) = agent.parse() {
        request.headers_mut().insert("user-agent", agent);
    }
    Ok(request)
}

fn handle_message(text: &str, session: &mut Session) -> Result<(), DisconnectReason> {
    let now = Instant::now();
    let message: PoolMessage<'_> = serde_json::from_str(text)
        .map_err(|_| DisconnectReason::new("the pool sent an invalid message"))?;
    match message {
        PoolMessage::BlockAccepted => session.record_response(None, ShareResult::Accepted, now),
        PoolMessage::BlockRejected(reason) => {
            let result = ShareResult::Rejected { code: None, message: mask_numbers(&reason) };
            session.record_response(None, result, now);
        }
        PoolMessage::NewJob(NewJob { miner_work, difficulty }) => {
            session.next_difficulty = difficulty.parse().unwrap_or(1);
            let is_work = miner_work.len() == WORK_DIGITS
                && miner_work.bytes().all(|byte| byte.is_ascii_hexdigit());
            if !is_work {
                return Err(DisconnectReason::new("the pool sent an invalid job"));
            }
            let jobs = session.shared().jobs[session.pool].clone();
            let common = &miner_work.as_bytes()[..COMMON_DIGITS];
            if let Some(job) = jobs.find(common, now, || Some("".into())) {
                session.job(job, Some(miner_work), now);
            }
        }
    }
    Ok(())
}

fn to_disconnect(error: &Error) -> DisconnectReason {
    match error {
        Error::Io(error) => DisconnectReason::from_io("WebSocket", error),
        Error::Http(response) => {
            let body = response.body().as_deref().unwrap_or_default();
            let reason = String::from_utf8_lossy(body);
            // The status code identifies the kind of rejection, so it is not masked like other
            // numbers.
            let status = response.status();
            DisconnectReason(format!("HTTP {}: {}", status.as_u16(), mask_numbers(&reason)))
        }
        error => DisconnectReason::new(&error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn daemon_messages_are_parsed() {
        let job = r#"{"new_job":{"algorithm":"xel/v3","miner_work":"00ff","height":7,"difficulty":"1","topoheight":7}}"#;
        assert!(matches!(
            serde_json::from_str(job).unwrap(),
            PoolMessage::NewJob(NewJob { miner_work: "00ff", difficulty: "1" })
        ));
        assert!(matches!(
            serde_json::from_str(r#""block_accepted""#).unwrap(),
            PoolMessage::BlockAccepted
        ));
        let rejected = r#"{"block_rejected":"a \"b\""}"#;
        match serde_json::from_str(rejected).unwrap() {
            PoolMessage::BlockRejected(reason) => assert_eq!(reason, "a \"b\""),
            _ => panic!("{rejected}"),
        }
    }

    #[test]
    fn the_path_has_the_difficulty() {
        let request = request("127.0.0.1:8000", "xet:abc+1", "w3", "agent/1").unwrap();
        assert_eq!(request.uri().path(), "/getwork/xet:abc+1/w3");
        assert_eq!(request.headers()["user-agent"], "agent/1");
    }
}
