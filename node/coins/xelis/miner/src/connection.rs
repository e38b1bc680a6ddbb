//! A connection to a pool, including the handshake up to the first job.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_pow::Difficulty;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::time::timeout;
use tokio_util::codec::FramedRead;

use crate::config::{MinerConfig, PoolAddress};
use crate::events::MinerEvent;
use crate::job::Job;
use crate::lines::{Line, LineCodec};
use crate::protocol::{self, AUTHORIZE_ID, Identity, Message, Notification, SUBSCRIBE_ID};

/// A pool that accepts no data for this long is considered dead.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// Number of consecutive malformed lines after which the peer is assumed not to be a pool.
const MALFORMED_LINES_MAX: u32 = 100;
/// Maximum number of messages buffered before the first job. Real pools send only a few.
const EARLY_MESSAGES_MAX: usize = 256;

/// The reason why a connection failed or ended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectionError {
    #[error("cannot connect: {0}")]
    Connect(#[source] io::Error),
    #[error("no connection within {0:?}")]
    ConnectTimeout(Duration),
    #[error("no job within {0:?}")]
    HandshakeTimeout(Duration),
    #[error("cannot read: {0}")]
    Read(#[source] io::Error),
    #[error("cannot write: {0}")]
    Write(#[source] io::Error),
    #[error("the pool is not accepting data")]
    WriteTimeout,
    #[error("the pool closed the connection")]
    Closed,
    #[error("no data from the pool for {0:?}")]
    Idle(Duration),
    #[error("the pool has accepted no share for {0:?}")]
    NotAccepting(Duration),
    #[error("the pool requested a reconnect")]
    Reconnect,
    #[error("subscription rejected: {0}")]
    SubscriptionRejected(String),
    #[error("the subscription response is missing the extra nonce or public key")]
    SubscriptionUnusable,
    #[error("not authorized: {0}")]
    NotAuthorized(String),
    #[error("the server does not use the stratum protocol")]
    NotStratum,
}

/// A message for the connection's owner, produced after the connection has updated its own state.
#[derive(Debug)]
pub(crate) enum Incoming {
    Job(Arc<Job>),
    /// The response to a submitted share.
    Response {
        id: u64,
        result: Result<serde_json::Value, String>,
    },
    /// A liveness check from the pool.
    Ping {
        id: serde_json::Value,
    },
    /// An event that is only for display.
    Event(MinerEvent),
}

/// A connection that is subscribed and authorized, and has a job.
#[derive(Debug)]
pub(crate) struct Connection {
    /// Distinguishes this connection's jobs from those of other connections.
    pub(crate) number: u64,
    pub(crate) pool: PoolAddress,
    reader: FramedRead<OwnedReadHalf, LineCodec>,
    writer: OwnedWriteHalf,
    identity: Option<Identity>,
    is_authorized: bool,
    difficulty: Option<Difficulty>,
    notification: Option<Notification>,
    consecutive_malformed: u32,
    /// Messages read during the handshake that have not been returned yet.
    early: VecDeque<Incoming>,
}

impl Connection {
    /// Connects, subscribes, authorizes and waits for the first job.
    pub(crate) async fn open(
        number: u64,
        pool: &PoolAddress,
        config: &MinerConfig,
    ) -> Result<Self, ConnectionError> {
        let timing = &config.timing;
        let stream =
            timeout(timing.connect_timeout, TcpStream::connect((pool.host(), pool.port())))
                .await
                .map_err(|_| ConnectionError::ConnectTimeout(timing.connect_timeout))?
                .map_err(ConnectionError::Connect)?;
        stream.set_nodelay(true).map_err(ConnectionError::Connect)?;
        let (reader, writer) = stream.into_split();
        let mut connection = Self {
            number,
            pool: pool.clone(),
            reader: FramedRead::new(reader, LineCodec::default()),
            writer,
            identity: None,
            is_authorized: false,
            difficulty: None,
            notification: None,
            consecutive_malformed: 0,
            early: VecDeque::new(),
        };
        timeout(timing.handshake_timeout, connection.handshake(config))
            .await
            .map_err(|_| ConnectionError::HandshakeTimeout(timing.handshake_timeout))??;
        Ok(connection)
    }

    async fn handshake(&mut self, config: &MinerConfig) -> Result<(), ConnectionError> {
        let subscribe = protocol::subscribe(&config.agent);
        let authorize = protocol::authorize(&config.address, &config.worker, &config.password);
        self.send(&(subscribe + &authorize)).await?;
        let mut has_job = false;
        while !(has_job && self.is_authorized) {
            match self.read().await? {
                Some(Incoming::Ping { id }) => self.send(&protocol::pong(&id)).await?,
                Some(_) if self.early.len() >= EARLY_MESSAGES_MAX => {
                    return Err(ConnectionError::NotStratum);
                }
                Some(incoming) => {
                    has_job |= matches!(incoming, Incoming::Job(_));
                    self.early.push_back(incoming);
                }
                None => {}
            }
        }
        Ok(())
    }

    /// Returns the next message from the pool. This method is cancel safe.
    ///
    /// # Errors
    ///
    /// Any error ends the connection.
    pub(crate) async fn next(&mut self) -> Result<Incoming, ConnectionError> {
        loop {
            if let Some(incoming) = self.early.pop_front() {
                return Ok(incoming);
            }
            // Only reads may be awaited here, because a cancelled write would leave a partial line.
            if let Some(incoming) = self.read().await? {
                return Ok(incoming);
            }
        }
    }

    /// Writes complete lines.
    ///
    /// # Errors
    ///
    /// Any error ends the connection.
    pub(crate) async fn send(&mut self, lines: &str) -> Result<(), ConnectionError> {
        timeout(WRITE_TIMEOUT, self.writer.write_all(lines.as_bytes()))
            .await
            .map_err(|_| ConnectionError::WriteTimeout)?
            .map_err(ConnectionError::Write)
    }

    /// Reads one line. Returns `None` if it needs no action from the caller.
    async fn read(&mut self) -> Result<Option<Incoming>, ConnectionError> {
        let line = self.reader.next().await.ok_or(ConnectionError::Closed)?;
        let message = match line.map_err(ConnectionError::Read)? {
            Line::Text(line) if line.trim().is_empty() => return Ok(None),
            Line::Text(line) => protocol::parse(&line),
            Line::TooLong => Err("a line that is too long".to_owned()),
        };
        match message {
            Ok(message) => {
                self.consecutive_malformed = 0;
                self.handle_message(message)
            }
            Err(_) if self.consecutive_malformed >= MALFORMED_LINES_MAX => {
                Err(ConnectionError::NotStratum)
            }
            Err(reason) => {
                self.consecutive_malformed += 1;
                Ok(Some(Incoming::Event(MinerEvent::Ignored { reason })))
            }
        }
    }

    /// Applies a message to the connection's state, and returns anything that the caller must
    /// handle.
    fn handle_message(&mut self, message: Message) -> Result<Option<Incoming>, ConnectionError> {
        Ok(match message {
            Message::Response(SUBSCRIBE_ID, result) => {
                let result = result.map_err(ConnectionError::SubscriptionRejected)?;
                let identity = protocol::parse_subscription(&result);
                self.identity = Some(identity.ok_or(ConnectionError::SubscriptionUnusable)?);
                None
            }
            Message::Response(AUTHORIZE_ID, result) => {
                let result = result.map_err(ConnectionError::NotAuthorized)?;
                if result != serde_json::Value::Bool(true) {
                    return Err(ConnectionError::NotAuthorized(format!(
                        "the response was {result}"
                    )));
                }
                self.is_authorized = true;
                None
            }
            Message::Response(id, result) => Some(Incoming::Response { id, result }),
            Message::SetDifficulty(difficulty) => {
                let is_first = self.difficulty.replace(difficulty).is_none();
                // A new difficulty applies from the next job on. The first one also completes a job
                // that arrived before it.
                if is_first { self.job() } else { None }
            }
            Message::Notify(notification) => {
                self.notification = Some(notification);
                self.job()
            }
            Message::SetExtraNonce(change) => {
                let key = self.identity.and_then(|identity| identity.pool_key);
                self.identity = Some(Identity { pool_key: change.pool_key.or(key), ..change });
                None
            }
            Message::Ping(id) => Some(Incoming::Ping { id }),
            Message::Print(severity, text) => {
                Some(Incoming::Event(MinerEvent::PoolMessage { severity, text }))
            }
            Message::Reconnect => return Err(ConnectionError::Reconnect),
            Message::UnknownMethod(method) => {
                let reason = format!("an unknown message, {method}");
                Some(Incoming::Event(MinerEvent::Ignored { reason }))
            }
        })
    }

    /// Returns the newest job once its notification, difficulty and identity are all known.
    fn job(&self) -> Option<Incoming> {
        let (notification, difficulty) = (self.notification.as_ref()?, self.difficulty?);
        let identity = self.identity?;
        let work = MinerWork {
            work_hash: notification.work_hash,
            timestamp_ms: notification.timestamp_ms,
            nonce: 0,
            extra_nonce: identity.extra_nonce,
            miner_key: identity.pool_key?,
        };
        Some(Incoming::Job(Arc::new(Job {
            connection: self.number,
            job_id: notification.job_id.clone(),
            work: work.to_bytes(),
            algorithm: notification.algorithm,
            difficulty,
            target: difficulty.target(),
        })))
    }
}
