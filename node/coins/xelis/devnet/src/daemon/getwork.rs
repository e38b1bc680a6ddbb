//! The daemon's getwork WebSocket, which the official miner uses.

use std::{sync::Arc, time::Duration};

use axum::{
    extract::{
        Path, State, WebSocketUpgrade,
        ws::{Message, WebSocket, rejection::WebSocketUpgradeRejection},
    },
    http::StatusCode,
    response::{IntoResponse, Response},
};
use raftpool_xelis_chain::{Address, AddressError, Hash, MinerWork};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::Daemon;
use crate::rpc::{RpcError, Service};

/// Maximum length of a worker name, in characters.
const WORKER_LIMIT: usize = 32;
/// Maximum number of cached jobs.
const JOB_LIMIT: usize = 128;

#[derive(Deserialize)]
struct Submission {
    #[serde(alias = "block_template")]
    miner_work: String,
}

/// Validates the address and worker name, and upgrades the connection.
pub(super) async fn connect(
    State(daemon): State<Arc<Daemon>>,
    Path((address, worker)): Path<(String, String)>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Response {
    let reject = |reason: String| (StatusCode::BAD_REQUEST, reason).into_response();
    if worker.chars().count() > WORKER_LIMIT {
        return reject(format!("Worker name must be less or equal to {WORKER_LIMIT} chars"));
    }
    let key = match Address::parse(&address, daemon.network) {
        Ok(address) => *address.public_key(),
        Err(AddressError::WrongNetwork { .. }) => {
            let network = daemon.network;
            return reject(format!(
                "Address is not in same network state, should be in {network} mode"
            ));
        }
        Err(_) => return reject("Invalid miner address for getwork server".to_owned()),
    };
    match upgrade {
        Ok(upgrade) => upgrade.on_upgrade(move |socket| Session { daemon, socket, key }.run()),
        Err(rejection) => rejection.into_response(),
    }
}

struct Session {
    daemon: Arc<Daemon>,
    socket: WebSocket,
    key: [u8; 32],
}

impl Session {
    async fn run(mut self) {
        let mut templates = self.daemon.view().templates();
        let rate_limit = Duration::from_millis(self.daemon.getwork_rate_limit_ms);
        if self.send_job().await.is_none() {
            return;
        }
        let mut last_job = Instant::now();
        let mut is_outdated = false;
        loop {
            let sent = tokio::select! {
                message = self.socket.recv() => match message {
                    Some(Ok(Message::Text(text))) => self.handle_message(&text).await,
                    Some(Ok(Message::Close(_)) | Err(_)) | None => return,
                    Some(Ok(_)) => Some(()),
                },
                changed = templates.changed() => {
                    is_outdated = true;
                    changed.ok()
                }
                () = tokio::time::sleep_until(last_job + rate_limit), if is_outdated => {
                    is_outdated = false;
                    last_job = Instant::now();
                    self.send_job().await
                }
            };
            if sent.is_none() {
                return;
            }
        }
    }

    /// Responds to a submission. Other messages are ignored.
    async fn handle_message(&mut self, text: &str) -> Option<()> {
        let Ok(submission) = serde_json::from_str::<Submission>(text) else {
            return Some(());
        };
        match self.daemon.submit_work(&submission.miner_work).await {
            Ok(()) => self.send(&json!("block_accepted")).await,
            Err(reason) => {
                self.send(&json!({ "block_rejected": reason })).await?;
                self.send_job().await
            }
        }
    }

    async fn send_job(&mut self) -> Option<()> {
        let work = self.daemon.with_chain(|chain| chain.next_work(self.key));
        let job = json!({ "new_job": work.to_miner_json() });
        self.daemon.cache_job(work.header.work_hash(), work.header);
        self.send(&job).await
    }

    async fn send(&mut self, message: &Value) -> Option<()> {
        self.socket.send(Message::Text(message.to_string().into())).await.ok()
    }
}

impl Daemon {
    async fn submit_work(&self, text: &str) -> Result<(), String> {
        let reject = |reason: &str| self.dialect().reword(RpcError::unspecified(reason)).message;
        let bytes = hex::decode(text).map_err(|_| reject("Invalid hex"))?;
        let bytes: [u8; 112] = bytes.try_into().map_err(|_| reject("Invalid size"))?;
        let work = MinerWork::from_bytes(&bytes);
        let header = self
            .jobs
            .lock()
            .iter()
            .find(|(work_hash, _)| work_hash.0 == work.work_hash)
            .map(|(_, header)| header.with_work(&work))
            .ok_or_else(|| reject("Invalid params: Job was not found in cache"))?;
        self.submit_header(header)
            .await
            .map(drop)
            .map_err(|error| self.dialect().reword(error).message)
    }

    fn cache_job(&self, work_hash: Hash, header: raftpool_xelis_chain::BlockHeader) {
        let mut jobs = self.jobs.lock();
        if jobs.iter().any(|(known, _)| *known == work_hash) {
            return;
        }
        if jobs.len() == JOB_LIMIT {
            jobs.pop_front();
        }
        jobs.push_back((work_hash, header));
    }
}
