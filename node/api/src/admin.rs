//! The operators' side: a listener of its own, on a Unix-domain socket.
//!
//! Who may open the socket is decided by the file system: it belongs to the node's user and has
//! mode 0600, and a peer of any other user but root is closed on. Everything about money that an
//! operator changes is a command of the ledger, with an author and a reason. The [panel](crate::panel)
//! serves some of the same handlers. Changes of the members are written into the log by consensus.
//!
//! What may surprise: the author is what the client says. The user id of the peer, which nobody
//! can choose, is in the log beside it.

mod backups;
mod bans;
mod body;
mod books;
mod branding;
mod changes;
mod credited;
mod distribution;
mod drain;
mod finance;
mod forecast;
mod funds;
mod gateways;
mod import;
mod impose;
pub(crate) mod invitations;
mod members;
mod miners;
pub(crate) mod overview;
mod payouts;
mod price;
mod reconcile;
mod reseal;
mod review;
mod routes;
mod sales;
mod sales_export;
mod settings;
mod socket;
mod strays;
mod tokens;
mod users;
mod verify;
mod wallet;
mod workers;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::{Extension, Router};
use tokio::net::UnixStream;
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

use crate::coins::by_coin;
use crate::server::serving::{Patience, end_all, serve};
use socket::Socket;

pub(crate) use changes::{Admin, Peer};
pub use changes::{AdminCoinParts, AdminParts};
pub(crate) use routes::{BODY_BYTES_MAX, resources, wrong_method};
pub use socket::AdminError;
pub use verify::Verifier;

/// Most open connections: operators are few.
const CONNECTIONS_MAX: usize = 32;
/// Pause after a failed accept, so that a lack of file descriptors is not a busy loop.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// Longest time a shutdown waits for requests that are under way.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);
const PATIENCE: Patience = Patience {
    header_timeout: Duration::from_secs(10),
    connection_age_max: Duration::from_secs(300),
};

/// A running admin socket. Dropping it ends it at once and removes the file;
/// [`AdminServer::shutdown`] lets requests that are under way finish before.
pub struct AdminServer {
    /// One for each coin, beginning with the default coin.
    pub(crate) admins: Vec<Admin>,
    path: PathBuf,
    stop: watch::Sender<bool>,
    accepting: JoinHandle<()>,
}

impl AdminServer {
    /// Makes the socket at `path`, in place of one that a dead process left, and serves it.
    ///
    /// # Errors
    /// When the directory does not exist, the path is too long for a socket, is taken by
    /// something else or by a living process, or cannot be made private; and when the first coin is
    /// not the default coin.
    pub async fn start(path: &Path, parts: AdminParts) -> Result<Self, AdminError> {
        let admins = Admin::for_each_coin(parts);
        let default = admins.first().filter(|admin| admin.coin_id.is_default());
        let coins = Arc::clone(&default.ok_or(AdminError::NoDefaultCoin)?.coins);
        let router_of = |admin: &Admin| (admin.coin_id, routes::router(admin.clone()));
        let router = by_coin(coins, admins.iter().map(router_of).collect());
        let socket = Socket::bind(path).await?;
        let (stop, stopped) = watch::channel(false);
        let accepting = tokio::spawn(accept(socket, router, stopped));
        tracing::info!(path = %path.display(), "serving the admin socket");
        Ok(Self { admins, path: path.into(), stop, accepting })
    }

    /// Stops listening, lets the requests that are under way finish in time, and removes the
    /// socket's file.
    pub async fn shutdown(mut self) {
        // The receiver is gone only when the task has ended, which is what is wanted.
        let _ = self.stop.send(true);
        if let Err(error) = (&mut self.accepting).await {
            tracing::error!(%error, "admin listener failed");
        }
    }
}

impl Drop for AdminServer {
    fn drop(&mut self) {
        self.accepting.abort();
        if let Err(error) = std::fs::remove_file(&self.path) {
            tracing::warn!(%error, path = %self.path.display(), "cannot remove the admin socket");
        }
    }
}

async fn accept(socket: Socket, router: Router, mut stopped: watch::Receiver<bool>) {
    let mut tasks = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = socket.listener.accept() => accepted,
            Some(_) = tasks.join_next(), if !tasks.is_empty() => continue,
            _ = stopped.changed() => break,
        };
        match accepted {
            Ok((stream, _)) if tasks.len() < CONNECTIONS_MAX => {
                let Some(peer) = admitted(&stream, &socket) else {
                    continue;
                };
                let router = router.clone().layer(Extension(peer));
                tasks.spawn(serve(stream, None, router, PATIENCE, stopped.clone()));
            }
            Ok(_) => tracing::warn!("rejected admin socket connection: too many connections"),
            Err(error) => {
                tracing::warn!(%error, "cannot accept an admin socket connection");
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
    drop(socket);
    end_all(tasks, SHUTDOWN_TIMEOUT).await;
}

/// Lets in the socket's owner and root. The file's mode says the same, but only from the moment
/// it is set, which is after the socket can be connected to.
fn admitted(stream: &UnixStream, socket: &Socket) -> Option<Peer> {
    match stream.peer_cred() {
        Ok(peer) if peer.uid() == 0 || peer.uid() == socket.owner_id => {
            Some(Peer::Socket { uid: peer.uid() })
        }
        Ok(peer) => {
            let uid = peer.uid();
            tracing::warn!(uid, "rejected unauthorized admin socket connection");
            None
        }
        Err(error) => {
            tracing::warn!(%error, "cannot read the peer credentials of an admin socket \
                                    connection");
            None
        }
    }
}
