//! Tests against recorded exchanges, a local HTTP server, and the real daemon and wallet.

mod addresses;
mod clients;
mod daemon_set;
mod http;
mod payments;
mod real;
mod templates;
mod tips;

use std::{collections::VecDeque, sync::Arc};

use parking_lot::Mutex;
use serde_json::Value;

use crate::transport::{BoxFuture, Bytes};
use crate::{Daemon, Transport, TransportError};

/// Returns the named exchange from `testdata/exchanges.jsonl`.
fn recorded(name: &str) -> Value {
    let lines = include_str!("../testdata/exchanges.jsonl").lines();
    let mut exchanges = lines.map(|line| serde_json::from_str::<Value>(line).unwrap());
    exchanges.find(|line| line["name"] == name).expect(name)
}

fn response(name: &str) -> Value {
    recorded(name)["response"].take()
}

/// Returns prepared responses in order, and then behaves like a server that is down.
struct ScriptedTransport {
    name: &'static str,
    responses: Mutex<VecDeque<Result<Value, TransportError>>>,
    requests: Mutex<Vec<Value>>,
}

impl ScriptedTransport {
    fn new(name: &'static str, responses: impl IntoIterator<Item = Value>) -> Arc<Self> {
        Arc::new(Self {
            name,
            responses: Mutex::new(responses.into_iter().map(Ok).collect()),
            requests: Mutex::default(),
        })
    }

    fn push(&self, response: Result<Value, TransportError>) {
        self.responses.lock().push_back(response);
    }
}

impl Transport for ScriptedTransport {
    fn name(&self) -> &str {
        self.name
    }

    fn post<'a>(&'a self, _: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        self.requests.lock().push(serde_json::from_slice(&body).unwrap());
        let down = Err(TransportError::NotSent("down".to_owned()));
        let response = self.responses.lock().pop_front().unwrap_or(down);
        Box::pin(async move { Ok(response?.to_string().into()) })
    }
}

/// Creates a daemon that replays the named recorded responses.
fn daemon(names: &[&str]) -> Daemon {
    Daemon::new(ScriptedTransport::new("a", names.iter().map(|name| response(name))))
}
