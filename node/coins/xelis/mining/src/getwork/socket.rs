//! The WebSocket transport for getwork.

use std::error::Error;
use std::io;
use std::sync::Arc;
use std::task::{self, Poll, ready};
use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use futures_util::{SinkExt, StreamExt};
use raftpool_stratum::{DisconnectReason, Next, ProtocolSocket, ShareResponse};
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
    /// Whether the socket has taken messages that it has not written yet.
    needs_flush: bool,
    close_message: Option<String>,
}

impl Socket {
    pub(crate) fn new(socket: WebSocket, session: Session) -> Self {
        Self { socket, session, out: Vec::new(), needs_flush: false, close_message: None }
    }
}

impl ProtocolSocket<Xelis> for Socket {
    type Input = Option<Result<Message, axum::Error>>;

    /// Always true, because the upgrade request authorized the miner.
    fn is_ready(&self) -> bool {
        true
    }

    fn needs_job(&self) -> bool {
        self.session.needs_job()
    }

    fn poll_read(&mut self, cx: &mut task::Context<'_>) -> Poll<Self::Input> {
        self.socket.poll_next_unpin(cx)
    }

    fn handle_input(&mut self, message: Self::Input, context: &Context) -> Next {
        match message {
            Some(Ok(Message::Text(text))) => self.session.text(&text, context, &mut self.out),
            Some(Ok(Message::Binary(_))) => self.session.malformed(context),
            // The library responds to pings automatically.
            Some(Ok(Message::Ping(_) | Message::Pong(_))) => Next::Continue,
            Some(Ok(Message::Close(_))) | None => Next::Close(DisconnectReason::Client),
            Some(Err(error)) => match websocket_error(&error) {
                Some(tungstenite::Error::Capacity(_)) => {
                    self.close_message("the message is too long");
                    Next::Close(DisconnectReason::Oversized)
                }
                Some(tungstenite::Error::Utf8(_)) => {
                    self.close_message("the message is not text");
                    Next::Close(DisconnectReason::Binary)
                }
                _ => Next::Close(DisconnectReason::Client),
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

    fn poll_flush(&mut self, cx: &mut task::Context<'_>) -> Poll<io::Result<()>> {
        while !self.out.is_empty() {
            ready!(self.socket.poll_ready_unpin(cx)).map_err(io::Error::other)?;
            self.needs_flush = true;
            self.socket.start_send_unpin(self.out.remove(0)).map_err(io::Error::other)?;
        }
        if self.needs_flush {
            ready!(self.socket.poll_flush_unpin(cx)).map_err(io::Error::other)?;
            self.needs_flush = false;
        }
        Poll::Ready(Ok(()))
    }

    async fn close(&mut self, reason: DisconnectReason) {
        let code = match reason {
            DisconnectReason::Drained | DisconnectReason::Unavailable => close_code::AWAY,
            DisconnectReason::Oversized => close_code::SIZE,
            _ => close_code::POLICY,
        };
        let reason = self.close_message.take().unwrap_or_else(|| reason.label().to_owned());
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
