//! Keeps idle connections open for further requests.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hyper::body::Incoming;
use hyper::{Request, Response, Uri};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{Client, Connection, HttpError, NotSent};

/// A client that reuses its connections. Clones share them.
#[derive(Clone)]
pub struct Pool {
    client: Client,
    idle_timeout: Duration,
    /// Oldest first.
    idle: Arc<Mutex<Vec<IdleConnection>>>,
}

struct IdleConnection {
    connection: Connection,
    /// The last request's URI, whose scheme and authority identify the server.
    uri: Uri,
    expires_at: Instant,
}

impl Pool {
    /// Creates a pool. `idle_timeout` must be shorter than the server's, because a request on a
    /// connection that the server is closing has an unknown outcome.
    pub fn new(client: Client, idle_timeout: Duration) -> Self {
        Self { client, idle_timeout, idle: Arc::default() }
    }

    /// Sends a request and waits for the response head. The connection returns to the pool once the
    /// body has been read.
    pub async fn send(&self, request: Request<Bytes>) -> Result<Response<Incoming>, HttpError> {
        let uri = request.uri();
        while let Some(connection) = self.take_idle(uri) {
            match self.send_on(connection, request.clone()).await {
                Err(HttpError::NotSent(_)) => {}
                result => return result,
            }
        }
        let connection = self.client.connect(uri).await?;
        self.send_on(connection, request).await
    }

    /// Returns an idle or new connection, for a caller that sends several requests on it.
    pub async fn acquire(&self, uri: &Uri) -> Result<Connection, NotSent> {
        while let Some(mut connection) = self.take_idle(uri) {
            if connection.sender.ready().await.is_ok() {
                return Ok(connection);
            }
        }
        self.client.connect(uri).await
    }

    /// Keeps a connection to the server of `uri` for reuse. Its last response must have been read.
    pub fn release(&self, uri: Uri, connection: Connection) {
        let expires_at = Instant::now() + self.idle_timeout;
        self.idle.lock().push(IdleConnection { connection, uri, expires_at });
        // Closes the connection even if no further request is sent.
        let idle = Arc::downgrade(&self.idle);
        tokio::spawn(async move {
            tokio::time::sleep_until(expires_at).await;
            if let Some(idle) = idle.upgrade() {
                close_expired(&mut idle.lock());
            }
        });
    }

    async fn send_on(
        &self,
        mut connection: Connection,
        request: Request<Bytes>,
    ) -> Result<Response<Incoming>, HttpError> {
        let (pool, uri) = (self.clone(), request.uri().clone());
        let response = connection.send(request).await?;
        if connection.sender.is_ready() {
            pool.release(uri, connection);
        } else {
            tokio::spawn(async move {
                if connection.sender.ready().await.is_ok() {
                    pool.release(uri, connection);
                }
            });
        }
        Ok(response)
    }

    /// Takes the most recently used connection, so that surplus ones expire.
    fn take_idle(&self, uri: &Uri) -> Option<Connection> {
        let mut idle = self.idle.lock();
        // The timer may be late, for example after the process was stalled.
        close_expired(&mut idle);
        let position = idle.iter().rposition(|idle| {
            idle.uri.scheme() == uri.scheme() && idle.uri.authority() == uri.authority()
        })?;
        Some(idle.remove(position).connection)
    }

    #[cfg(test)]
    pub(super) fn idle_count(&self) -> usize {
        self.idle.lock().len()
    }
}

impl fmt::Debug for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool").finish_non_exhaustive()
    }
}

fn close_expired(idle: &mut Vec<IdleConnection>) {
    let now = Instant::now();
    idle.retain(|idle| now < idle.expires_at);
}
