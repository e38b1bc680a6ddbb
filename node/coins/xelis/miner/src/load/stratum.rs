//! An emulated miner's stratum client, over TCP or TLS.
//!
//! Input is read into a stack buffer and processed immediately. A connection retains only an
//! incomplete line.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use serde_json::Value;
use tokio::io::{AsyncWriteExt as _, ReadBuf};
use tokio::time::Instant;

use super::session::Session;
use super::share::ShareResult;
use super::text::mask_numbers;
use super::transport::{DisconnectReason, Transport};
use crate::lines::LINE_BYTES_MAX;
use crate::protocol::{self, AUTHORIZE_ID, Message, SUBSCRIBE_ID};

/// Size of the read buffer.
const READ_BYTES: usize = 4 * 1024;

/// A stratum connection.
pub(super) struct Stratum {
    wire: Box<dyn Transport>,
    /// The start of an incomplete line.
    partial: Vec<u8>,
}

impl Stratum {
    /// Subscribes, authorizes and waits for the first job.
    pub(super) async fn open(
        wire: Box<dyn Transport>,
        session: &mut Session,
        [address, worker, password]: [&str; 3],
    ) -> Result<Self, DisconnectReason> {
        let mut link = Self { wire, partial: Vec::new() };
        let agent = &session.shared().config.agent;
        let hello = protocol::subscribe(agent) + &protocol::authorize(address, worker, password);
        link.send(hello.as_bytes()).await?;
        while !session.is_ready() {
            link.receive(session).await?;
        }
        Ok(link)
    }

    /// Receives data from the pool and applies it to `session`. This method is cancel safe.
    pub(super) async fn receive(&mut self, session: &mut Session) -> Result<(), DisconnectReason> {
        poll_fn(|context| self.poll_receive(context, session)).await
    }

    pub(super) async fn send(&mut self, message: &[u8]) -> Result<(), DisconnectReason> {
        let failed = |error: io::Error| DisconnectReason::from_io("write", &error);
        self.wire.write_all(message).await.map_err(failed)?;
        self.wire.flush().await.map_err(failed)
    }

    fn poll_receive(
        &mut self,
        context: &mut Context<'_>,
        session: &mut Session,
    ) -> Poll<Result<(), DisconnectReason>> {
        let mut bytes = [0; READ_BYTES];
        let mut buffer = ReadBuf::new(&mut bytes);
        let read = ready!(Pin::new(&mut *self.wire).poll_read(context, &mut buffer));
        Poll::Ready(match read {
            Err(error) => Err(DisconnectReason::from_io("read", &error)),
            Ok(()) if buffer.filled().is_empty() => {
                Err(DisconnectReason::new("the pool closed the connection"))
            }
            Ok(()) => self.handle_bytes(buffer.filled(), session),
        })
    }

    fn handle_bytes(
        &mut self,
        mut bytes: &[u8],
        session: &mut Session,
    ) -> Result<(), DisconnectReason> {
        let now = Instant::now();
        while let Some(end) = bytes.iter().position(|byte| *byte == b'\n') {
            let (line, rest) = (&bytes[..end], &bytes[end + 1..]);
            bytes = rest;
            if self.partial.is_empty() {
                handle_line(line, session, now)?;
            } else {
                let mut whole = std::mem::take(&mut self.partial);
                whole.extend_from_slice(line);
                handle_line(&whole, session, now)?;
            }
        }
        if self.partial.len() + bytes.len() > LINE_BYTES_MAX {
            return Err(DisconnectReason::new("the pool sent an unterminated line"));
        }
        self.partial.extend_from_slice(bytes);
        Ok(())
    }
}

fn handle_line(line: &[u8], session: &mut Session, now: Instant) -> Result<(), DisconnectReason> {
    session.count_message();
    // Fast paths: most lines are accept responses or jobs, and neither needs to be parsed.
    if let Some(id) = accepted_id(line) {
        handle_accepted(id, session, now);
        return Ok(());
    }
    if is_notification(line) {
        let jobs = session.shared().jobs[session.pool].clone();
        let job = jobs.find(job_key(line), now, || read_job(line));
        let job = job.ok_or_else(|| DisconnectReason::new("the pool sent an invalid job"))?;
        session.job(job, None, now);
        return Ok(());
    }
    let text = String::from_utf8_lossy(line);
    match protocol::parse(&text).map_err(|problem| DisconnectReason::new(&problem))? {
        Message::Response(id, Ok(Value::Bool(true))) => handle_accepted(id, session, now),
        Message::Response(SUBSCRIBE_ID, Ok(result)) if result != false => {}
        Message::Response(SUBSCRIBE_ID | AUTHORIZE_ID, Ok(_)) => {
            return Err(DisconnectReason::new("the pool rejected the login"));
        }
        Message::Response(id, Ok(_)) => {
            let result = ShareResult::Rejected { code: None, message: "no reason given".into() };
            session.record_response(Some(id), result, now);
        }
        Message::Response(SUBSCRIBE_ID | AUTHORIZE_ID, Err(message)) => {
            return Err(DisconnectReason::new(&message));
        }
        Message::Response(id, Err(message)) => {
            let (code, message) = (error_code(&text), mask_numbers(&message));
            session.record_response(Some(id), ShareResult::Rejected { code, message }, now);
        }
        Message::SetDifficulty(difficulty) => {
            let difficulty = difficulty.to_u128().and_then(|it| u64::try_from(it).ok());
            session.next_difficulty = difficulty.unwrap_or(u64::MAX);
        }
        Message::Ping(id) => session.replies.extend(protocol::pong(&id).into_bytes()),
        Message::Print(_, text) => session.last_pool_message = Some(mask_numbers(&text)),
        Message::Reconnect => return Err(DisconnectReason::new("the pool requested a reconnect")),
        _ => {}
    }
    Ok(())
}

fn handle_accepted(id: u64, session: &mut Session, now: Instant) {
    match id {
        AUTHORIZE_ID => session.is_authorized = true,
        SUBSCRIBE_ID => {}
        id => session.record_response(Some(id), ShareResult::Accepted, now),
    }
}

/// Extracts the ID from `{"id":N,"result":true}`.
fn accepted_id(line: &[u8]) -> Option<u64> {
    let digits = line.strip_prefix(b"{\"id\":")?.strip_suffix(b",\"result\":true}")?;
    std::str::from_utf8(digits).ok()?.parse().ok()
}

fn is_notification(line: &[u8]) -> bool {
    const METHOD: &[u8] = b"\"mining.notify\"";
    line.windows(METHOD.len()).any(|part| part == METHOD)
}

/// Returns a notification up to the end of the job's ID, because its timestamp differs between miners.
fn job_key(line: &[u8]) -> &[u8] {
    let params = line.iter().position(|byte| *byte == b'[').unwrap_or(line.len());
    let length = line[params..].iter().position(|byte| *byte == b',');
    length.map_or(line, |length| &line[..params + length])
}

fn read_job(line: &[u8]) -> Option<Box<str>> {
    match protocol::parse(std::str::from_utf8(line).ok()?) {
        Ok(Message::Notify(job)) => Some(job.job_id.into()),
        _ => None,
    }
}

fn error_code(line: &str) -> Option<i64> {
    let message: Value = serde_json::from_str(line).ok()?;
    let error = &message["error"];
    error["code"].as_i64().or_else(|| error[0].as_i64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fast_path_matches_only_plain_accept_responses() {
        assert_eq!(accepted_id(br#"{"id":17,"result":true}"#), Some(17));
        for line in [
            r#"{"id":17,"result":null,"error":{"code":21,"message":"x","data":null}}"#,
            r#"{"id":"a","result":true}"#,
            r#"{"id":17,"result":true,"error":null}"#,
            "",
        ] {
            assert_eq!(accepted_id(line.as_bytes()), None, "{line}");
        }
        assert_eq!(error_code(r#"{"error":{"code":22}}"#), Some(22));
        assert_eq!(error_code(r#"{"error":[23,"low",null]}"#), Some(23));
        assert_eq!(error_code(r#"{"error":"low"}"#), None);
    }
}
