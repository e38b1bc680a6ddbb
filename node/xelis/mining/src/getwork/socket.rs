//! The WebSocket transport for getwork.

use std::error::Error;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use futures_util::SinkExt;
use raftpool_stratum::{Dialect, Next, ShareResponse};
use tokio_tungstenite::tungstenite;

use super::session::Session;
use crate::coin::{Context, Xelis};
use crate::jobs::Job;

/// Time to wait for the miner's close frame. Closing a socket with unread input would discard the
/// data written last.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Maximum size of the reason in a close frame (RFC 6455, 5.5: 125 bytes including the code).
const CLOSE_BYTES_MAX: usize = 123;

/// A WebSocket and its session.
pub(crate) struct Socket {
    socket: WebSocket,
    session: Session,
    out: Vec<Message>,
    close_message: Option<String>,
}

impl Socket {
    pub(crate) fn new(socket: WebSocket, session: Session) -> Self {
        Self { socket, session, out: Vec::new(), close_message: None }
    }
}

impl Dialect<Xelis> for Socket {
    type Input = Option<Result<Message, axum::Error>>;

    /// Always true, because the upgrade request authorized the miner.
    fn is_ready(&self) -> bool {
        true
    }

    fn needs_job(&self) -> bool {
        self.session.needs_job()
    }

    async fn read(&mut self) -> Self::Input {
        self.socket.recv().await
    }

    fn handle_input(&mut self, message: Self::Input, context: &Context) -> Next {
        match message {
            Some(Ok(Message::Text(text))) => self.session.text(&text, context, &mut self.out),
            Some(Ok(Message::Binary(_))) => self.session.malformed(context),
            // The library responds to pings automatically.
            Some(Ok(Message::Ping(_) | Message::Pong(_))) => Next::Continue,
            Some(Ok(Message::Close(_))) | None => Next::Close("client"),
            Some(Err(error)) => match websocket_error(&error) {
                Some(tungstenite::Error::Capacity(_)) => {
                    self.close_message("the message is too long");
                    Next::Close("oversized")
                }
                Some(tungstenite::Error::Utf8(_)) => {
                    self.close_message("the message is not text");
                    Next::Close("binary")
                }
                _ => Next::Close("client"),
            },
        }
    }

    fn response(&mut self, response: ShareResponse) {
        self.session.write_response(response.result, &mut self.out);
    }

    fn job(&mut self, job: &Arc<Job>, context: &Context) {
        self.session.job(job, context, &mut self.out);
    }

    fn ping(&mut self) {
        self.out.push(Message::Ping(axum::body::Bytes::new()));
    }

    fn close_message(&mut self, message: &str) {
        self.close_message = Some(message.to_owned());
    }

    async fn flush(&mut self) -> io::Result<()> {
        if self.out.is_empty() {
            return Ok(());
        }
        for message in self.out.drain(..) {
            self.socket.feed(message).await.map_err(io::Error::other)?;
        }
        self.socket.flush().await.map_err(io::Error::other)
    }

    async fn close(&mut self, reason: &'static str) {
        let code = match reason {
            "drained" | raftpool_stratum::UNAVAILABLE => close_code::AWAY,
            "oversized" => close_code::SIZE,
            _ => close_code::POLICY,
        };
        let reason = self.close_message.take().unwrap_or_else(|| reason.to_owned());
        let reason = &reason[..reason.floor_char_boundary(CLOSE_BYTES_MAX)];
        let frame = CloseFrame { code, reason: reason.to_owned().into() };
        if self.socket.send(Message::Close(Some(frame))).await.is_ok() {
            let drain = async { while let Some(Ok(_)) = self.socket.recv().await {} };
            let _ = tokio::time::timeout(CLOSE_TIMEOUT, drain).await;
        }
    }
}

fn websocket_error(error: &axum::Error) -> Option<&tungstenite::Error> {
    error.source()?.downcast_ref()
}
