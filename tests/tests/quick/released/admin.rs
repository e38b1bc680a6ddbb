//! Records and replays HTTP exchanges on an admin socket.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, ensure};
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::net::UnixListener;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    pub method: String,
    /// The path and the query.
    pub target: String,
    /// The `x-raftpool-` headers.
    pub headers: BTreeMap<String, String>,
    pub body: Option<Value>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Response {
    pub status: u16,
    pub body: Value,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Exchange {
    pub request: Request,
    pub response: Response,
}

/// Exchanges in request order.
#[derive(Clone, Default)]
pub struct Exchanges(Arc<Mutex<Vec<Exchange>>>);

impl Exchanges {
    /// Listens in `directory`, forwards to the node of `data_directory`, and collects the exchanges.
    pub fn record(directory: &Path, data_directory: &Path) -> Result<Self> {
        let (exchanges, node) = (Self::default(), data_directory.to_owned());
        let recorded = exchanges.clone();
        serve(directory, move |request| {
            let (recorded, node) = (recorded.clone(), node.clone());
            async move {
                let response = send(&node, &request).await?;
                recorded
                    .0
                    .lock()
                    .expect("no panic")
                    .push(Exchange { request, response: response.clone() });
                Ok(response)
            }
        })?;
        Ok(exchanges)
    }

    /// Listens in `directory` and responds from `recorded`, consuming each exchange. A request that
    /// was not recorded fails, because a released node rejects unknown fields.
    pub fn serve(directory: &Path, recorded: Vec<Exchange>) -> Result<Self> {
        let exchanges = Self(Arc::new(Mutex::new(recorded)));
        let remaining = exchanges.clone();
        serve(directory, move |request| {
            let mut remaining = remaining.0.lock().expect("no panic");
            let position = remaining.iter().position(|each| each.request == request);
            let response = position.map(|position| remaining.remove(position).response);
            std::future::ready(response.with_context(|| format!("not recorded: {request:?}")))
        })?;
        Ok(exchanges)
    }

    pub fn take(&self) -> Vec<Exchange> {
        std::mem::take(&mut self.0.lock().expect("no panic"))
    }
}

pub async fn send(data_directory: &Path, request: &Request) -> Result<Response> {
    let http = reqwest::Client::builder().unix_socket(data_directory.join("admin.sock")).build()?;
    let url = format!("http://localhost{}", request.target);
    let mut builder = http.request(request.method.parse()?, url);
    for (name, value) in &request.headers {
        builder = builder.header(name, value);
    }
    if let Some(body) = &request.body {
        builder = builder.json(body);
    }
    let response = builder.send().await?;
    Ok(Response { status: response.status().as_u16(), body: response.json().await? })
}

/// Checks that `current` has every field of `recorded`, with the same type. Nulls and list lengths
/// depend on timing and are not compared.
pub fn check_fields(recorded: &Value, current: &Value) -> Result<()> {
    match (recorded, current) {
        (Value::Null, _) | (_, Value::Null) => {}
        (Value::Object(recorded), Value::Object(current)) => {
            for (name, recorded) in recorded {
                let current = current.get(name);
                let current = current.with_context(|| format!("missing field `{name}`"))?;
                check_fields(recorded, current).with_context(|| format!("in `{name}`"))?;
            }
        }
        (Value::Array(recorded), Value::Array(current)) => {
            for (recorded, current) in recorded.iter().zip(current) {
                check_fields(recorded, current)?;
            }
        }
        _ => ensure!(
            std::mem::discriminant(recorded) == std::mem::discriminant(current),
            "expected a value like {recorded}, got {current}"
        ),
    }
    Ok(())
}

fn serve<F>(directory: &Path, handler: impl Fn(Request) -> F + Clone + Send + 'static) -> Result<()>
where
    F: Future<Output = Result<Response>> + Send,
{
    std::fs::create_dir_all(directory)?;
    let listener = UnixListener::bind(directory.join("admin.sock"))?;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let handler = handler.clone();
            let service = service_fn(move |request| {
                let handler = handler.clone();
                async move {
                    let request = receive(request).await?;
                    let response = handler(request);
                    let response = response.await.inspect_err(|error| println!("{error:#}"))?;
                    let body = Full::new(Bytes::from(response.body.to_string()));
                    let head = hyper::Response::builder().status(response.status);
                    anyhow::Ok(head.header("content-type", "application/json").body(body)?)
                }
            });
            let server = hyper::server::conn::http1::Builder::new();
            tokio::spawn(server.serve_connection(TokioIo::new(stream), service));
        }
    });
    Ok(())
}

async fn receive(request: hyper::Request<Incoming>) -> Result<Request> {
    let (head, body) = request.into_parts();
    let mut headers = BTreeMap::new();
    for (name, value) in &head.headers {
        if name.as_str().starts_with("x-raftpool-") {
            headers.insert(name.to_string(), value.to_str()?.to_owned());
        }
    }
    let body = body.collect().await?.to_bytes();
    Ok(Request {
        method: head.method.to_string(),
        target: head.uri.to_string(),
        headers,
        body: (!body.is_empty()).then(|| serde_json::from_slice(&body)).transpose()?,
    })
}
