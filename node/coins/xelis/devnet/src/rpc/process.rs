//! Parses and executes requests, applying any injected faults.

use serde_json::{Value, json};

use super::{Params, RpcError, Service};
use crate::{dialect::Dialect, faults::FaultKind};

/// Maximum number of calls in a batch.
const BATCH_LIMIT: usize = 20;

/// The outcome of a request.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Outcome {
    /// Send a response. It is `None` for calls without an ID.
    Respond(Option<Value>),
    /// Close the connection.
    Disconnect,
    /// Never respond.
    Hang,
    /// Respond with HTTP status 500.
    Http500,
}

/// The result of one call, or the outcome that a fault substitutes for it.
type Reply = Result<Result<Value, RpcError>, Outcome>;

/// A well-formed call.
#[derive(Debug, Clone)]
pub(crate) struct Request {
    pub(crate) id: Value,
    pub(crate) method: String,
    pub(crate) params: Params,
}

/// Executes a request or a batch of requests.
pub(crate) async fn process<S: Service>(service: &S, body: &[u8]) -> Outcome {
    let reject =
        |error: RpcError| Outcome::Respond(Some(error.into_json(&Value::Null, service.dialect())));
    let Ok(body) = serde_json::from_slice::<Value>(body) else {
        return reject(RpcError::body());
    };
    let Value::Array(batch) = body else {
        return match process_one(service, body).await {
            Ok(response) => Outcome::Respond(response),
            Err(fault) => fault,
        };
    };
    if batch.len() > BATCH_LIMIT {
        return reject(RpcError::batch_limit(BATCH_LIMIT));
    }
    let mut responses = Vec::with_capacity(batch.len());
    for request in batch {
        match process_one(service, request).await {
            Ok(response) => responses.extend(response),
            Err(fault) => return fault,
        }
    }
    Outcome::Respond(Some(Value::Array(responses)))
}

/// Validates the structure of a request. An error includes the ID to use in the response.
pub(crate) fn read_request(request: Value) -> Result<Request, (Value, RpcError)> {
    let malformed = || (Value::Null, RpcError::body());
    let Value::Object(mut fields) = request else {
        return Err(malformed());
    };
    let id = fields.remove("id").unwrap_or(Value::Null);
    if !(id.is_null() || id.is_string() || id.is_u64()) {
        return Err(malformed());
    }
    match fields.get("jsonrpc").and_then(Value::as_str) {
        None => return Err(malformed()),
        Some("2.0") => {}
        Some(_) => return Err((id, RpcError::invalid_version())),
    }
    let Some(Value::String(method)) = fields.remove("method") else {
        return Err((id, RpcError::invalid_request()));
    };
    Ok(Request { id, method, params: Params(fields.remove("params").unwrap_or(Value::Null)) })
}

/// Executes one request. The error is the outcome that a fault substitutes for the response.
pub(crate) async fn process_one<S: Service>(
    service: &S,
    request: Value,
) -> Result<Option<Value>, Outcome> {
    let request = match read_request(request) {
        Ok(request) => request,
        Err((id, error)) => return Ok(Some(error.into_json(&id, service.dialect()))),
    };
    let result = call_with_faults(service, &request.method, request.params).await?;
    Ok(build_response(&request.id, result, service.dialect()))
}

/// Builds the response to a call, or returns `None` if the call had no ID.
pub(crate) fn build_response(
    id: &Value,
    result: Result<Value, RpcError>,
    dialect: Dialect,
) -> Option<Value> {
    if id.is_null() {
        return None;
    }
    Some(match result {
        Ok(result) => json!({ "jsonrpc": "2.0", "id": id, "result": result }),
        Err(error) => error.into_json(id, dialect),
    })
}

/// Executes a call, applying the matching injected fault if there is one.
async fn call_with_faults<S: Service>(service: &S, method: &str, params: Params) -> Reply {
    if service.drops_connection(method, &params) {
        return Err(Outcome::Disconnect);
    }
    let interface = service.interface();
    let Some(fault) = interface.faults.trigger(interface.endpoint, interface.index, method) else {
        return Ok(service.call(method, params).await);
    };
    tracing::debug!(method, kind = ?fault.kind, "injecting a requested fault");
    match fault.kind {
        FaultKind::Delay => {
            tokio::time::sleep(fault.delay()).await;
            Ok(service.call(method, params).await)
        }
        FaultKind::Refuse => {
            let message = fault.error_message.as_deref().unwrap_or("rejected by an injected fault");
            Ok(Err(match &fault.error_kind {
                Some(kind) => RpcError::named(kind, message),
                None => RpcError::internal(message),
            }))
        }
        FaultKind::AnswerLostBeforeDoing => Err(Outcome::Disconnect),
        FaultKind::TimeOutBeforeDoing => Err(Outcome::Hang),
        FaultKind::Http500 => Err(Outcome::Http500),
        FaultKind::AnswerLostAfterDoing | FaultKind::TimeOutAfterDoing => {
            // Execute the call, but discard its result.
            drop(service.call(method, params).await);
            let is_timeout = fault.kind == FaultKind::TimeOutAfterDoing;
            Err(if is_timeout { Outcome::Hang } else { Outcome::Disconnect })
        }
    }
}
