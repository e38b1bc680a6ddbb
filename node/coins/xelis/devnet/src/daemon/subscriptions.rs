//! The daemon's WebSocket, which serves the same methods as HTTP, plus event subscriptions.

use std::{collections::HashMap, sync::Arc, time::Duration};

use axum::extract::ws::{Message, WebSocket};
use serde::Deserialize;
use serde_json::{Value, json};

use super::Daemon;
use crate::{
    chain::{EVENT_NAMES, Event},
    rpc::{Outcome, Params, RpcError, Service, build_response, process, read_request},
};

const PING_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Deserialize)]
struct SubscribeParams {
    notify: String,
}

/// A connection's subscribed events, each with the ID that its notifications carry.
#[derive(Default)]
struct Subscriptions {
    ids: HashMap<String, Value>,
}

/// Serves one connection until it ends.
pub(super) async fn run(daemon: Arc<Daemon>, mut socket: WebSocket) {
    let mut events = daemon.view().subscribe();
    let mut subscriptions = Subscriptions::default();
    let mut ping = tokio::time::interval(PING_INTERVAL);
    loop {
        let respond = tokio::select! {
            message = socket.recv() => match message {
                Some(Ok(Message::Text(text))) => {
                    match reply(&daemon, &mut subscriptions, text.as_bytes()).await {
                        Outcome::Respond(respond) => respond.map(text_message),
                        Outcome::Hang => None,
                        Outcome::Disconnect | Outcome::Http500 => return,
                    }
                }
                Some(Ok(Message::Close(_)) | Err(_)) | None => return,
                Some(Ok(_)) => None,
            },
            batch = events.recv() => {
                let Some(batch) = batch else { return };
                for event in batch.iter().filter_map(|event| subscriptions.notification(event)) {
                    if socket.send(text_message(event)).await.is_err() {
                        return;
                    }
                }
                None
            }
            _ = ping.tick() => Some(Message::Ping(Vec::new().into())),
        };
        if let Some(respond) = respond
            && socket.send(respond).await.is_err()
        {
            return;
        }
    }
}

async fn reply(daemon: &Daemon, subscriptions: &mut Subscriptions, body: &[u8]) -> Outcome {
    if let Ok(request) = serde_json::from_slice::<Value>(body)
        && let Ok(request) = read_request(request)
    {
        let result = match request.method.as_str() {
            "subscribe" => Some(subscriptions.subscribe(&request.id, request.params)),
            "unsubscribe" => Some(subscriptions.unsubscribe(request.params)),
            _ => None,
        };
        if let Some(result) = result {
            return Outcome::Respond(build_response(&request.id, result, daemon.dialect()));
        }
    }
    process(daemon, body).await
}

fn text_message(value: Value) -> Message {
    Message::Text(value.to_string().into())
}

impl Subscriptions {
    fn subscribe(&mut self, id: &Value, params: Params) -> Result<Value, RpcError> {
        let name = read_event(params)?;
        if self.ids.contains_key(&name) {
            return Err(RpcError::new(
                -2,
                "EVENT_ALREADY_SUBSCRIBED",
                "Event is already subscribed",
            ));
        }
        self.ids.insert(name, id.clone());
        Ok(json!(true))
    }

    fn unsubscribe(&mut self, params: Params) -> Result<Value, RpcError> {
        let name = read_event(params)?;
        match self.ids.remove(&name) {
            Some(_) => Ok(json!(true)),
            None => Err(RpcError::new(-1, "EVENT_NOT_SUBSCRIBED", "Event is not subscribed")),
        }
    }

    fn notification(&self, event: &Event) -> Option<Value> {
        let id = self.ids.get(event.name)?;
        Some(json!({ "jsonrpc": "2.0", "id": id, "result": event.body }))
    }
}

fn read_event(params: Params) -> Result<String, RpcError> {
    let params: SubscribeParams = params.read()?;
    if EVENT_NAMES.contains(&params.notify.as_str()) {
        return Ok(params.notify);
    }
    let known: Vec<String> = EVENT_NAMES.iter().map(|name| format!("`{name}`")).collect();
    let reason =
        format!("unknown variant `{}`, expected one of {}", params.notify, known.join(", "));
    Err(RpcError::invalid_params(reason))
}
