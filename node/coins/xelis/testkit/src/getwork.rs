//! A scripted getwork miner that validates messages like the strictest real miner.

use std::net::SocketAddr;

use axum::Router;
use futures_util::{SinkExt, StreamExt};
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_mining::{GetworkAcceptor, getwork_router};
use raftpool_xelis_pow::Algorithm;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::{self, Message};

use crate::pool::READ_TIMEOUT;
use crate::{Pool, Wire, solve};

/// A job as parsed by the official miner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetworkJob {
    pub work: MinerWork,
    pub algorithm: Algorithm,
    pub height: u64,
    pub topoheight: u64,
    pub difficulty: u64,
}

impl GetworkJob {
    /// Returns the first work, starting at nonce `from`, that meets `difficulty`, or misses it if
    /// `meets` is false. Writes `thread` into the extra nonce.
    pub fn solve(&self, thread: u16, difficulty: u64, meets: bool, from: u64) -> MinerWork {
        let mut work = self.work;
        work.extra_nonce[30..].copy_from_slice(&thread.to_be_bytes());
        work.nonce = from;
        solve(work, difficulty, meets).0
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServerMessage {
    Job(GetworkJob),
    Accepted,
    Rejected(String),
    /// The connection closed, with the reason from the close frame.
    Closed(String),
}

/// A scripted getwork miner.
pub struct GetworkClient {
    pub socket: WebSocketStream<Box<dyn Wire>>,
    pub job: Option<GetworkJob>,
    pub pings: u64,
    deadline: tokio::time::Instant,
}

impl GetworkClient {
    /// Connects, or returns the HTTP status and body of the rejection.
    pub async fn connect(http: SocketAddr, path: &str) -> Result<Self, (u16, String)> {
        Self::over(TcpStream::connect(http).await.unwrap(), path).await
    }

    /// Like `connect`, but over an established stream.
    pub async fn over(wire: impl Wire + 'static, path: &str) -> Result<Self, (u16, String)> {
        let url = format!("ws://pool.example{path}");
        let wire: Box<dyn Wire> = Box::new(wire);
        match tokio_tungstenite::client_async(url, wire).await {
            Ok((socket, _)) => Ok(Self {
                socket,
                job: None,
                pings: 0,
                deadline: tokio::time::Instant::now() + READ_TIMEOUT,
            }),
            Err(tungstenite::Error::Http(response)) => {
                let body = response.body().clone().unwrap_or_default();
                let text = String::from_utf8(body).unwrap();
                Err((response.status().as_u16(), text))
            }
            Err(error) => panic!("{error}"),
        }
    }

    /// Returns the next message. Panics on anything that the official miner does not support.
    pub async fn received(&mut self) -> ServerMessage {
        loop {
            let message = tokio::time::timeout_at(self.deadline, self.socket.next()).await;
            let message = match message.expect("nothing came in time") {
                None | Some(Err(_)) => return ServerMessage::Closed(String::new()),
                Some(Ok(message)) => message,
            };
            return match message {
                Message::Text(text) => self.read(&text),
                Message::Ping(_) => {
                    self.pings += 1;
                    continue;
                }
                Message::Close(frame) => {
                    ServerMessage::Closed(frame.map(|f| f.reason.to_string()).unwrap_or_default())
                }
                other => panic!("the official miner disconnects for {other:?}"),
            };
        }
    }

    fn read(&mut self, text: &str) -> ServerMessage {
        let message: Value = serde_json::from_str(text).unwrap();
        if message == json!("block_accepted") {
            return ServerMessage::Accepted;
        }
        let fields = message.as_object().unwrap();
        assert_eq!(fields.len(), 1, "{message}");
        if let Some(reason) = fields.get("block_rejected") {
            return ServerMessage::Rejected(reason.as_str().unwrap().to_owned());
        }
        let job = fields["new_job"].as_object().unwrap();
        assert_eq!(job.len(), 5, "{message}");
        let bytes = hex::decode(job["miner_work"].as_str().unwrap()).unwrap();
        let job = GetworkJob {
            work: MinerWork::from_bytes(&bytes.try_into().unwrap()),
            algorithm: job["algorithm"].as_str().unwrap().parse().unwrap(),
            height: job["height"].as_u64().unwrap(),
            topoheight: job["topoheight"].as_u64().unwrap(),
            difficulty: job["difficulty"].as_str().unwrap().parse().unwrap(),
        };
        assert!(job.height > 0 && job.difficulty > 0, "{message}");
        self.job = Some(job.clone());
        ServerMessage::Job(job)
    }

    pub async fn next_job(&mut self) -> GetworkJob {
        loop {
            match self.received().await {
                ServerMessage::Job(job) => return job,
                ServerMessage::Closed(reason) => panic!("closed: {reason}"),
                ServerMessage::Accepted | ServerMessage::Rejected(_) => {}
            }
        }
    }

    pub async fn send(&mut self, text: impl Into<String>) {
        let message = Message::Text(text.into().into());
        self.socket.send(message).await.unwrap();
    }

    pub async fn send_work(&mut self, work: &MinerWork) {
        let message = json!({"miner_work": hex::encode(work.to_bytes())});
        self.send(message.to_string()).await;
    }

    /// Sends a share, then waits for the response and the job that must follow it.
    pub async fn submit(&mut self, work: &MinerWork) -> Result<(), String> {
        self.send_work(work).await;
        self.response().await
    }

    /// Returns the next share response, and asserts that a job follows it.
    pub async fn response(&mut self) -> Result<(), String> {
        let response = loop {
            match self.received().await {
                ServerMessage::Job(_) => {}
                ServerMessage::Accepted => break Ok(()),
                ServerMessage::Rejected(reason) => break Err(reason),
                ServerMessage::Closed(reason) => panic!("closed: {reason}"),
            }
        };
        let next = self.received().await;
        assert!(matches!(next, ServerMessage::Job(_)), "a job follows: {next:?}");
        response
    }

    /// Reads until the connection closes, and returns the server's reason.
    pub async fn close_reason(&mut self) -> String {
        loop {
            if let ServerMessage::Closed(reason) = self.received().await {
                return reason;
            }
        }
    }
}

/// Asserts that an upgrade request for `path` fails with `status` and a body that contains
/// `expected`.
pub async fn assert_upgrade_rejected(http: SocketAddr, path: &str, status: u16, expected: &str) {
    let (received, text) = GetworkClient::connect(http, path).await.err().unwrap();
    assert_eq!(received, status, "{path}: {text}");
    assert!(text.contains(expected), "{path}: {text}");
}

/// Serves `router` the way the API server does.
pub async fn serve(router: Router) -> SocketAddr {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let service = router.into_make_service_with_connect_info::<SocketAddr>();
    tokio::spawn(async move { axum::serve(listener, service).await.unwrap() });
    address
}

impl Pool {
    /// Serves the getwork routes over HTTP.
    pub async fn serve_http(&self) -> SocketAddr {
        serve(self.getwork_routes()).await
    }

    /// Returns the getwork routes as mounted by the API.
    pub fn getwork_routes(&self) -> Router {
        let acceptor = GetworkAcceptor::from_server(&self.server).unwrap();
        getwork_router(move || Some(acceptor.clone()))
    }

    /// Connects a getwork miner and waits for its first job.
    pub async fn getwork_miner(&self, user: &str, worker: &str) -> GetworkClient {
        let http = self.serve_http().await;
        let path = format!("/getwork/{user}/{worker}");
        let mut client = GetworkClient::connect(http, &path).await.unwrap();
        client.next_job().await;
        client
    }
}
