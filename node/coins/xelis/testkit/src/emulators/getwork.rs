//! Emulators of getwork miners, which treat the pool as their daemon.

use futures_util::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;

use super::{Disconnected, READ_TIMEOUT, ShareResponse};
use crate::Wire;

/// Field offsets in hex-encoded work: the timestamp, the nonce and the part of the extra nonce
/// that miners change.
const TIMESTAMP: std::ops::Range<usize> = 64..80;
const NONCE: std::ops::Range<usize> = 80..96;
const THREAD: std::ops::Range<usize> = 156..160;

/// A getwork miner implementation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GetworkKind {
    /// The official miner with one thread. It writes the thread number into the last two bytes of
    /// the extra nonce, advances the timestamp, and stops after a share until the next job.
    XelisMiner,
    /// Submits shares under the older field name, and ignores jobs at its current height.
    TnnMiner,
}

impl GetworkKind {
    pub const ALL: [Self; 2] = [Self::XelisMiner, Self::TnnMiner];
}

/// A connected miner.
pub struct GetworkEmulator {
    kind: GetworkKind,
    socket: WebSocketStream<Box<dyn Wire>>,
    /// The difficulty of the newest job.
    pub difficulty: u64,
    work: String,
    height: u64,
    has_new_job: bool,
    sent: u64,
}

impl GetworkEmulator {
    /// Logs in over TCP or TLS and waits for the first job.
    pub async fn login(
        kind: GetworkKind,
        wire: Box<dyn Wire>,
        address: &str,
        worker: &str,
    ) -> Result<Self, Disconnected> {
        let url = format!("ws://pool.example/getwork/{address}/{worker}");
        let opened = tokio_tungstenite::client_async(url, wire);
        let opened = tokio::time::timeout(READ_TIMEOUT, opened).await;
        let (socket, _) = opened.expect("no response in time").map_err(|_| Disconnected)?;
        let mut miner = Self {
            kind,
            socket,
            difficulty: 0,
            work: String::new(),
            height: 0,
            has_new_job: false,
            sent: 0,
        };
        miner.wait_for_job().await?;
        Ok(miner)
    }

    /// Submits a share without hashing it, and waits for the response.
    pub async fn share(&mut self) -> Result<ShareResponse, Disconnected> {
        if self.kind == GetworkKind::XelisMiner {
            self.wait_for_job().await?;
        }
        self.has_new_job = false;
        self.sent += 1;
        let mut work = self.work.clone();
        work.replace_range(NONCE, &format!("{:016x}", self.sent));
        match self.kind {
            GetworkKind::XelisMiner => {
                let time = u64::from_str_radix(&work[TIMESTAMP], 16).expect("hexadecimal");
                work.replace_range(TIMESTAMP, &format!("{:016x}", time + 1));
                work.replace_range(THREAD, "0001");
            }
            GetworkKind::TnnMiner => {}
        }
        let message = match self.kind {
            GetworkKind::TnnMiner => json!({"block_template": work}),
            GetworkKind::XelisMiner => json!({"miner_work": work}),
        };
        let message = Message::text(message.to_string());
        self.socket.send(message).await.map_err(|_| Disconnected)?;
        loop {
            if let Some(response) = self.read().await? {
                // The miner's threads wait for a job that arrives after the response.
                self.has_new_job = false;
                return Ok(response);
            }
        }
    }

    async fn wait_for_job(&mut self) -> Result<(), Disconnected> {
        while !self.has_new_job {
            self.read().await?;
        }
        Ok(())
    }

    async fn read(&mut self) -> Result<Option<ShareResponse>, Disconnected> {
        let message = tokio::time::timeout(READ_TIMEOUT, self.socket.next()).await;
        let message = match message.expect("nothing came in time") {
            None | Some(Err(_) | Ok(Message::Close(_))) => return Err(Disconnected),
            Some(Ok(Message::Ping(_))) => return Ok(None),
            Some(Ok(Message::Text(text))) => text,
            Some(Ok(other)) => panic!("the official miner disconnects for {other:?}"),
        };
        let message: Value = serde_json::from_str(&message).expect("a message is JSON");
        if message == json!("block_accepted") {
            return Ok(Some(ShareResponse::Accepted));
        }
        if let Some(reason) = message["block_rejected"].as_str() {
            return Ok(Some(ShareResponse::Rejected(reason.to_owned())));
        }
        let job = &message["new_job"];
        let height = job["height"].as_u64().expect("an integer");
        assert!(height > 0, "{message}");
        if self.kind == GetworkKind::TnnMiner && height == self.height {
            return Ok(None);
        }
        let text = |name: &str| job[name].as_str().expect("a text").to_owned();
        (self.work, self.height, self.has_new_job) = (text("miner_work"), height, true);
        assert_eq!(self.work.len(), 224, "{message}");
        self.difficulty = text("difficulty").parse().expect("a decimal number");
        Ok(None)
    }
}
