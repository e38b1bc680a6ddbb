//! The proxies in front of the test CA and behind it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Context, Result};
use serde_json::json;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use super::HOST;
use crate::node::addresses_in;
use crate::tls;

/// The detail of the problem with which [`CaFault::Limits`] responds.
pub const LIMIT_REASON: &str = "too many certificates already issued";

/// How Pebble's request for a new order begins.
const NEW_ORDER: &str = "POST /order-plz ";
/// How its requests to finalize and to poll an order begin. The order's ID follows.
const FINALIZE: &str = "POST /finalize-order/";
const POLL: &str = "POST /my-order/";

#[derive(Debug, Clone, Copy)]
pub enum CaFault {
    /// Closes every connection.
    IsDown,
    /// Responds to every request with status 429.
    Limits { retry_after_s: u64 },
    /// Responds to new orders with status 429, and passes on all other requests.
    LimitsOrders { retry_after_s: u64 },
    /// Reports each order that is finalized from now on as processing.
    IsSlow { retry_after_s: u64 },
}

pub(super) struct Proxies {
    /// Receives the pool's requests.
    pub(super) front: SocketAddr,
    /// Receives the CA's validation requests.
    pub(super) validation_port: u16,
    /// The certificate of the CA's server.
    root: PathBuf,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    fault: Option<CaFault>,
    failed_requests: usize,
    /// The IDs of the orders that [`CaFault::IsSlow`] holds back.
    finalized: BTreeSet<String>,
    /// The addresses files of the nodes behind each name.
    nodes: BTreeMap<String, Vec<PathBuf>>,
}

impl Proxies {
    /// `directory` has the certificate of the CA's server.
    pub(super) async fn start(ca: SocketAddr, directory: &Path) -> Result<Arc<Self>> {
        let front = TcpListener::bind("127.0.0.1:0").await?;
        let validation = TcpListener::bind("127.0.0.1:0").await?;
        let [root, _] = tls::paths(directory);
        let proxies = Arc::new(Self {
            front: front.local_addr()?,
            validation_port: validation.local_addr()?.port(),
            root,
            state: Mutex::default(),
        });
        let (this, acceptor) = (proxies.clone(), tls::acceptor(directory)?);
        tokio::spawn(async move {
            while let Ok((stream, _)) = front.accept().await {
                tokio::spawn(this.clone().forward_request(stream, ca, acceptor.clone()));
            }
        });
        let this = proxies.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = validation.accept().await {
                tokio::spawn(this.clone().forward_validation(stream));
            }
        });
        Ok(proxies)
    }

    pub(super) fn resolve(&self, name: &str, addresses_files: Vec<PathBuf>) {
        self.lock().nodes.insert(name.to_owned(), addresses_files);
    }

    pub(super) fn set_fault(&self, fault: Option<CaFault>) {
        self.lock().fault = fault;
    }

    pub(super) fn failed_requests(&self) -> usize {
        self.lock().failed_requests
    }

    /// The pool opens a connection for each request.
    async fn forward_request(
        self: Arc<Self>,
        mut stream: TcpStream,
        ca: SocketAddr,
        acceptor: TlsAcceptor,
    ) -> Result<()> {
        let fault = self.lock().fault;
        let Some(fault) = fault else {
            copy_bidirectional(&mut stream, &mut TcpStream::connect(ca).await?).await?;
            return Ok(());
        };
        if matches!(fault, CaFault::IsDown) {
            self.lock().failed_requests += 1;
            return Ok(());
        }
        let mut stream = acceptor.accept(stream).await?;
        let head = read_head(&mut stream).await?;
        let Some((status, retry_after_s, body)) = self.faulty_response(fault, &head) else {
            let mut ca = tls::verify(TcpStream::connect(ca).await?, &self.root, HOST).await?;
            ca.write_all(head.as_bytes()).await?;
            copy_bidirectional(&mut stream, &mut ca).await?;
            return Ok(());
        };
        self.lock().failed_requests += 1;
        let response = format!(
            "HTTP/1.1 {status}\r\nretry-after: {retry_after_s}\r\n\
             content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(response.as_bytes()).await?;
        // Closing with unread input would discard the response.
        stream.read_to_end(&mut Vec::new()).await?;
        Ok(())
    }

    /// Returns the status, `Retry-After` and body, unless the fault lets this request pass.
    fn faulty_response(&self, fault: CaFault, head: &str) -> Option<(&'static str, u64, String)> {
        let id_after = |start: &str| head.strip_prefix(start)?.split(' ').next().map(str::to_owned);
        match fault {
            CaFault::IsDown => None,
            CaFault::LimitsOrders { .. } if !head.starts_with(NEW_ORDER) => None,
            CaFault::Limits { retry_after_s } | CaFault::LimitsOrders { retry_after_s } => {
                let kind = "urn:ietf:params:acme:error:rateLimited";
                let body = json!({"type": kind, "detail": LIMIT_REASON});
                Some(("429 Too Many Requests", retry_after_s, body.to_string()))
            }
            CaFault::IsSlow { retry_after_s } => {
                let mut state = self.lock();
                state.finalized.extend(id_after(FINALIZE));
                let body = json!({"status": "processing", "authorizations": [], "finalize": ""});
                let is_held = state.finalized.contains(&id_after(POLL)?);
                is_held.then(|| ("200 OK", retry_after_s, body.to_string()))
            }
        }
    }

    async fn forward_validation(self: Arc<Self>, mut stream: TcpStream) -> Result<()> {
        let head = read_head(&mut stream).await?;
        let host = head.lines().find_map(|line| line.strip_prefix("Host: ")?.split(':').next());
        let host = host.context("no host")?;
        let files = self.lock().nodes.get_mut(host).filter(|it| !it.is_empty()).map(|files| {
            files.rotate_left(1);
            files.clone()
        });
        for file in files.unwrap_or_default() {
            if let Some(addresses) = addresses_in(&file)
                && let Ok(mut node) = TcpStream::connect(addresses.api).await
            {
                node.write_all(head.as_bytes()).await?;
                copy_bidirectional(&mut stream, &mut node).await?;
                break;
            }
        }
        Ok(())
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn read_head(stream: &mut (impl AsyncRead + Unpin)) -> Result<String> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(stream.read_u8().await?.into());
    }
    Ok(head)
}
