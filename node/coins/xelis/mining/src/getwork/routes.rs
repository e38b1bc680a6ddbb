//! The getwork HTTP route, `/getwork/{address}/{worker}`.
//!
//! The API listener may start before the mining server, so the route looks up the acceptor on every
//! request. Mining listeners serve the same route (module `http`). All login errors are reported as
//! HTTP errors, because the official miner prints no others.
//!
//! Getwork has no password, so the options of a stratum password go into the query
//! (`?scheme=solo&d=5000`). This also works with the official miner, which inserts the worker name
//! into the URL unescaped. A difficulty may also follow the worker name.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::Router;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::{ConnectInfo, Extension, Path, Query, WebSocketUpgrade};
use axum::http::uri::Scheme;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use raftpool_stratum::login::{is_difficulty, is_password_separator, read_difficulty};
use raftpool_stratum::{
    Client, Grant, RejectionKind, RequestRejection, StratumServer, clean_agent,
};
use tokio::time::Instant;

use super::http::PendingConnection;
use super::session::Session;
use super::socket::Socket;
use crate::coin::Context;
use crate::listeners::GETWORK;

/// Maximum size of an incoming message. A submission has about 250 bytes.
const MESSAGE_BYTES_MAX: usize = 4 * 1024;
/// Maximum size of the write buffer. A job has about 400 bytes.
const WRITE_BYTES_MAX: usize = 64 * 1024;
/// Maximum length of a worker name in characters, the same as the daemon's.
const WORKER_CHARS_MAX: usize = 32;
pub(super) const NOT_GETWORK: &str =
    "this port serves getwork miners, which open a WebSocket at /getwork/ADDRESS/WORKER";
const ONE_REQUEST: &str = "only one request per connection is allowed";

/// Accepts getwork connections for a running server.
#[derive(Clone)]
pub struct GetworkAcceptor {
    pub(super) context: Arc<Context>,
}

/// The parameters of a miner's upgrade request.
struct ConnectRequest<'a> {
    remote: SocketAddr,
    address: &'a str,
    worker: &'a str,
    query: Vec<(String, String)>,
    agent: String,
    is_encrypted: bool,
    /// `None` if the connection has no permit yet.
    pending: Option<PendingConnection>,
}

impl GetworkAcceptor {
    /// Returns the acceptor for `server`, or `None` if it serves another coin. Connections are
    /// rejected once the server shuts down.
    pub fn from_server(server: &StratumServer) -> Option<Self> {
        server.context().map(|context| Self { context })
    }
}

/// Creates the getwork router. `get_acceptor` returns `None` while miners are not being served.
///
/// The router requires upgradable connections and the remote address as `ConnectInfo<SocketAddr>`.
/// Requests received over TLS must have [`Scheme::HTTPS`] in their extensions.
pub fn getwork_router(
    get_acceptor: impl Fn() -> Option<GetworkAcceptor> + Clone + Send + Sync + 'static,
) -> Router {
    let connect =
        move |ConnectInfo(remote): ConnectInfo<SocketAddr>,
              path: Result<Path<(String, String)>, PathRejection>,
              query: Result<Query<Vec<(String, String)>>, QueryRejection>,
              scheme: Option<Extension<Scheme>>,
              pending: Option<Extension<PendingConnection>>,
              headers: HeaderMap,
              upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>| {
            let acceptor = get_acceptor().filter(|acceptor| !acceptor.context.is_shutting_down());
            async move {
                let Some(acceptor) = acceptor else {
                    return error_response(
                        StatusCode::SERVICE_UNAVAILABLE,
                        "this node is not serving miners at the moment, use another node",
                    );
                };
                let (path, query) = match (path, query) {
                    (Ok(Path(path)), Ok(Query(query))) => (path, query),
                    (Err(rejection), _) => {
                        return acceptor.malformed(remote, rejection.body_text());
                    }
                    (_, Err(rejection)) => {
                        return acceptor.malformed(remote, rejection.body_text());
                    }
                };
                let agent = headers.get(header::USER_AGENT);
                let agent = agent.and_then(|agent| agent.to_str().ok());
                let is_https = scheme.is_some_and(|Extension(scheme)| scheme == Scheme::HTTPS);
                let request = ConnectRequest {
                    remote,
                    address: &path.0,
                    worker: &path.1,
                    query: with_bearer(query, &headers),
                    agent: clean_agent(agent.unwrap_or("getwork")),
                    is_encrypted: is_https,
                    pending: pending.map(|Extension(pending)| pending),
                };
                acceptor.connect(request, upgrade)
            }
        };
    Router::new().route("/getwork/{address}/{worker}", get(connect))
}

impl GetworkAcceptor {
    fn connect(
        self,
        request: ConnectRequest<'_>,
        upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
    ) -> Response {
        let remote = request.remote;
        if request.worker.chars().count() > WORKER_CHARS_MAX {
            let message = format!("the worker name is longer than {WORKER_CHARS_MAX} characters");
            return self.malformed(remote, message);
        }
        let (peer, permit) = match request.pending.as_ref().map(PendingConnection::peer) {
            Some(Some(peer)) => (peer, None),
            Some(None) => return error_response(StatusCode::BAD_REQUEST, ONE_REQUEST),
            None => match self.context.admit(remote, request.is_encrypted) {
                Ok((peer, permit)) => (peer, Some(permit)),
                Err(message) => return error_response(StatusCode::SERVICE_UNAVAILABLE, message),
            },
        };
        let (worker, password) = login_of_request(request.worker, &request.query);
        let granted = self.context.authorize(request.address, Some(worker), Some(&password), &peer);
        let grant = match granted {
            Ok(grant) => grant,
            Err(rejection) => {
                self.context.note_rejected_login(remote, &rejection);
                return error_response(status_of(&rejection), rejection.message);
            }
        };
        let upgrade = match upgrade {
            Ok(upgrade) => upgrade,
            Err(rejection) => {
                self.context.note_rejected_request(remote, RejectionKind::Handshake, NOT_GETWORK);
                return rejection.into_response();
            }
        };
        let Some(permit) = permit.or_else(|| request.pending.and_then(|pending| pending.take()))
        else {
            return error_response(StatusCode::BAD_REQUEST, ONE_REQUEST);
        };
        let agent = request.agent;
        let worker = worker.to_owned();
        // Taken before the upgrade, so that a shutdown waits for this connection.
        let token = self.context.delay_shutdown();
        upgrade
            .max_message_size(MESSAGE_BYTES_MAX)
            .max_frame_size(MESSAGE_BYTES_MAX)
            .read_buffer_size(MESSAGE_BYTES_MAX)
            .write_buffer_size(MESSAGE_BYTES_MAX)
            .max_write_buffer_size(WRITE_BYTES_MAX)
            .on_upgrade(move |socket| async move {
                let open = |client: &Arc<_>| self.open(client, grant, agent, &worker, socket);
                let context = self.context.clone();
                // The miner is already authorized, so it needs no time for a handshake.
                context.serve(peer, permit, Instant::now(), open).await;
                drop(token);
            })
    }

    fn malformed(&self, remote: SocketAddr, message: String) -> Response {
        self.context.note_rejected_request(remote, RejectionKind::Malformed, &message);
        error_response(StatusCode::BAD_REQUEST, message)
    }

    fn open(
        &self,
        client: &Arc<Client>,
        grant: Grant,
        agent: String,
        worker: &str,
        socket: axum::extract::ws::WebSocket,
    ) -> Socket {
        for remark in &grant.remarks {
            self.context.note_remark(client.remote(), remark);
        }
        client.set_agent(agent);
        grant.apply(client, GETWORK);
        Socket::new(socket, Session::new(client.clone(), worker))
    }
}

/// Returns the worker name and the equivalent stratum password.
pub(crate) fn login_of_request<'a>(
    worker: &'a str,
    query: &[(String, String)],
) -> (&'a str, String) {
    let mut parts: Vec<String> = Vec::new();
    let begins_with_digit = |text: &str| text.starts_with(|c: char| c.is_ascii_digit());
    let name = match worker.rsplit_once('+') {
        Some((name, requested))
            if begins_with_digit(requested) && read_difficulty(requested).is_some() =>
        {
            parts.push(format!("d={requested}"));
            name
        }
        _ => worker,
    };
    parts.extend(query.iter().map(|(key, value)| match &**key {
        "password" => value.clone(),
        // Replace separators, so that a query parameter cannot inject other password options.
        _ => match read_difficulty(value).filter(|_| is_difficulty(key)) {
            Some(difficulty) => format!("{key}={difficulty}"),
            None => format!("{key}={value}").replace(is_password_separator, "?"),
        },
    }));
    (name, parts.join(";"))
}

/// Adds the token of an `Authorization: Bearer` header to the query, unless it already has one.
fn with_bearer(mut query: Vec<(String, String)>, headers: &HeaderMap) -> Vec<(String, String)> {
    let bearer = || {
        let header = headers.get(header::AUTHORIZATION)?.to_str().ok()?;
        let (scheme, token) = header.split_once(' ')?;
        scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
    };
    if query.iter().all(|(key, _)| key != "token")
        && let Some(token) = bearer()
    {
        query.push(("token".to_owned(), token.to_owned()));
    }
    query
}

/// Returns 400 for client errors, which are not worth retrying, and 503 otherwise.
fn status_of(rejection: &RequestRejection) -> StatusCode {
    if rejection.is_unauthorized() {
        StatusCode::BAD_REQUEST
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    }
}

fn error_response(status: StatusCode, reason: impl Into<String>) -> Response {
    (status, reason.into()).into_response()
}
