//! Subscribes to the daemon's WebSocket events, as hints that the chain has advanced.
//!
//! Events are lost when a connection breaks, and a daemon may send them late. They are therefore
//! never authoritative, and only trigger a poll.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use futures_util::{SinkExt, StreamExt};
use hyper::header::AUTHORIZATION;
use raftpool_base::backoff::Backoff;
use raftpool_net::http::{NotSent, Stream};
use serde_json::{Value, json};
use tokio::{sync::Notify, time};
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{self, Message, client::IntoClientRequest, protocol::WebSocketConfig},
};
use tracing::{debug, info};

use crate::rpc::endpoint::Endpoint;

/// Events that indicate a new block template.
const EVENTS: [&str; 2] = ["new_block_template", "new_block"];
/// Far above the size of any event.
const MESSAGE_SIZE_MAX: usize = 4 * 1024 * 1024;
const CONNECT_DEADLINE: Duration = Duration::from_secs(5);
/// The daemon pings every 5 seconds, so a connection that is idle for this long is dead.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);
const RECONNECT_DELAY_MIN: Duration = Duration::from_millis(250);
const RECONNECT_DELAY_MAX: Duration = Duration::from_secs(10);

/// State shared by all event connections.
#[derive(Default)]
pub(crate) struct Hints {
    /// Notified when the chain may have changed.
    pub(crate) changed: Notify,
    connected: AtomicUsize,
}

impl Hints {
    /// Returns whether a change would be noticed without polling.
    pub(crate) fn is_any_connected(&self) -> bool {
        self.connected.load(Ordering::Relaxed) > 0
    }
}

/// Counts a connection until it is dropped, even if its task is aborted.
struct ConnectionGuard<'a>(&'a Hints);

impl<'a> ConnectionGuard<'a> {
    fn new(hints: &'a Hints) -> Self {
        hints.connected.fetch_add(1, Ordering::Relaxed);
        // Trigger a poll for changes that happened before the connection.
        hints.changed.notify_one();
        Self(hints)
    }
}

impl Drop for ConnectionGuard<'_> {
    fn drop(&mut self) {
        self.0.connected.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Follows one daemon's events, reconnecting with backoff.
pub(crate) async fn follow(endpoint: Endpoint, hints: Arc<Hints>) {
    let url = endpoint.websocket_url();
    let mut backoff = Backoff::new(RECONNECT_DELAY_MIN, RECONNECT_DELAY_MAX);
    loop {
        match listen(&endpoint, &hints, &mut backoff).await {
            Ok(()) => info!(%url, "the daemon closed the event connection"),
            Err(error) => debug!(%url, %error, "no event connection to the daemon"),
        }
        time::sleep(backoff.next_delay()).await;
    }
}

/// The reason why a connection ended or could not be established.
#[derive(Debug, thiserror::Error)]
enum EventsError {
    #[error("no connection within {} seconds", CONNECT_DEADLINE.as_secs())]
    ConnectTimedOut,
    #[error("nothing was received for {} seconds", IDLE_TIMEOUT.as_secs())]
    IdleTimedOut,
    #[error("{}", raftpool_base::error::chain(.0))]
    Connect(NotSent),
    #[error(transparent)]
    WebSocket(#[from] tungstenite::Error),
}

async fn connect(endpoint: &Endpoint) -> Result<WebSocketStream<Stream>, EventsError> {
    let mut request = endpoint.websocket_url().into_client_request()?;
    let authorization = endpoint.authorization.clone();
    let headers = request.headers_mut();
    headers.extend(authorization.map(|value| (AUTHORIZATION, value)));
    let uri =
        endpoint.url.as_str().parse().map_err(|_| EventsError::Connect(NotSent::InvalidUrl))?;
    let stream = endpoint.client().open_stream(&uri).await.map_err(EventsError::Connect)?;
    let config = WebSocketConfig::default()
        .max_message_size(Some(MESSAGE_SIZE_MAX))
        .max_frame_size(Some(MESSAGE_SIZE_MAX));
    Ok(client_async_with_config(request, stream, Some(config)).await?.0)
}

async fn listen(
    endpoint: &Endpoint,
    hints: &Hints,
    backoff: &mut Backoff,
) -> Result<(), EventsError> {
    let mut socket = time::timeout(CONNECT_DEADLINE, connect(endpoint))
        .await
        .map_err(|_| EventsError::ConnectTimedOut)??;
    for (id, event) in EVENTS.iter().enumerate() {
        let params = json!({"notify": event});
        let request =
            json!({"jsonrpc": "2.0", "id": id + 1, "method": "subscribe", "params": params});
        socket.send(Message::text(request.to_string())).await?;
    }
    info!(url = %endpoint.websocket_url(), "subscribed to daemon events");
    let _connected = ConnectionGuard::new(hints);
    loop {
        // Reading also responds to the daemon's pings.
        let next = time::timeout(IDLE_TIMEOUT, socket.next()).await;
        match next.map_err(|_| EventsError::IdleTimedOut)? {
            None => return Ok(()),
            Some(Err(error)) => return Err(error.into()),
            Some(Ok(Message::Close(_))) => return Ok(()),
            Some(Ok(Message::Text(text))) => {
                backoff.reset();
                if is_event(&text) {
                    hints.changed.notify_one();
                }
            }
            Some(Ok(_)) => {}
        }
    }
}

/// Notifications carry the name of their event; responses to subscription requests do not.
fn is_event(text: &str) -> bool {
    let message: Result<Value, _> = serde_json::from_str(text);
    message.is_ok_and(|message| {
        message["result"]["event"].as_str().is_some_and(|event| EVENTS.contains(&event))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recorded_events_are_hints_and_responses_are_not() -> anyhow::Result<()> {
        let mut hints = 0;
        for line in include_str!("../testdata/daemon-events.jsonl").lines() {
            let recorded: Value = serde_json::from_str(line)?;
            if recorded["dir"] != "server->client" {
                continue;
            }
            let expected = recorded["msg"]["result"]["event"] == "new_block_template"
                || recorded["msg"]["result"]["event"] == "new_block";
            assert_eq!(is_event(&recorded["msg"].to_string()), expected);
            hints += usize::from(expected);
        }
        assert!(hints > 10);
        for text in ["", "{}", "[]", "null", "{\"result\":{\"event\":7}}", "{\"result\":true}"] {
            assert!(!is_event(text), "{text}");
        }
        Ok(())
    }
}
