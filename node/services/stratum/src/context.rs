//! The server API that a coin's protocols call. See `server::serve` for serving a connection and
//! `share::submit` for submitting a share.

use std::any::Any;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use raftpool_coin_traits::Job;
use raftpool_ledger::command::RejectReason;
use tokio_util::sync::CancellationToken;
use tokio_util::task::task_tracker::TaskTrackerToken;

use crate::abuse::connection_limits::ConnectionPermit;
use crate::client::{Client, ConnectionInfo};
use crate::coin::Coin;
use crate::login::authorize::Grant;
use crate::protocol::rejection::{RejectionKind, RequestRejection};
use crate::server::broadcast::NewRecipients;
use crate::server::disconnect::DisconnectReason;
use crate::share::responder::low_difficulty_message;
use crate::share::verifier::Verifier;
use crate::share::verify::Validator;
use crate::shared::Shared;
use crate::terms::JobTerms;

/// A running server of the coin `C`.
pub struct Context<C: Coin> {
    pub(crate) shared: Arc<Shared>,
    pub(crate) coin: Arc<C>,
    /// `None` if shares are not hashed on threads.
    pub(crate) verifier: Option<Verifier<C>>,
    pub(crate) validator: Arc<Validator<C>>,
    pub(crate) new_recipients: NewRecipients<C>,
}

/// A [`Context`] of any coin, so that the server's own type does not depend on the coin.
pub(crate) trait AnyContext: Any + Send + Sync {
    /// Verifies the queued shares and blocks until the threads have exited.
    fn stop_verifier(&self);
}

impl<C: Coin> AnyContext for Context<C> {
    fn stop_verifier(&self) {
        if let Some(verifier) = &self.verifier {
            verifier.stop();
            verifier.join();
        }
    }
}

/// Jobs.
impl<C: Coin> Context<C> {
    pub fn coin(&self) -> &C {
        &self.coin
    }

    /// Returns an increasing number for an extra nonce. It differs from all earlier numbers of this
    /// server, and from every [`Client::id`].
    pub fn unique_number(&self) -> u64 {
        self.shared.next_number.fetch_add(1, Ordering::Relaxed)
    }

    /// Returns the terms of a client's shares for this job; `None` until the client is authorized.
    ///
    /// Call it exactly once for each job that is sent. The miner must not be able to know the job's
    /// work before this call, not even from another connection.
    pub fn terms_for(&self, client: &Client, job: &C::Job) -> Option<JobTerms> {
        let (payment, window_milli) = client.next_payment_terms()?;
        let limit = self.shared.share_limit.at(job.share_difficulty_max(), window_milli);
        let difficulty = client.next_difficulty(self.shared.load.shortest_interval(), limit)?;
        let difficulty = C::round_difficulty(difficulty).min(job.share_difficulty_max());
        client.job_difficulty.store(difficulty, Ordering::Relaxed);
        Some(JobTerms { difficulty, payment })
    }
}

/// Logins and other requests, except shares.
impl<C: Coin> Context<C> {
    /// Checks a login; see [`crate::login`] for its syntax. A worker in the user name takes precedence
    /// over `worker`.
    ///
    /// # Errors
    /// The response for the miner. Pass it to [`Self::note_rejected_login`] as well.
    pub fn authorize(
        &self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        info: &ConnectionInfo,
    ) -> Result<Grant, RequestRejection> {
        let mut grant = self.shared.authorizer.authorize(user, worker, password, info)?;
        let remark = self.difficulty_remark(&grant);
        grant.remarks.extend(remark);
        Ok(grant)
    }

    /// Returns a remark if the miner does not get the fixed difficulty that it requested.
    fn difficulty_remark(&self, grant: &Grant) -> Option<String> {
        let requested = grant.requested_difficulty?;
        let bounded = grant.vardiff.difficulty();
        let problem = format!("difficulty {requested} is outside this pool's current range");
        // The limit follows the network's difficulty, so it is unknown without a job.
        let Some(job) = self.coin.subscribe().borrow().clone() else {
            return (requested != bounded).then_some(problem);
        };
        let limit = self.shared.share_limit.at(job.share_difficulty_max(), grant.window_milli);
        let granted = bounded.min(limit);
        let sent = C::round_difficulty(granted).min(job.share_difficulty_max());
        (requested != granted).then(|| format!("{problem}; yours is the nearest value, {sent}"))
    }

    /// Checks a further login of an authorized client, as proxies send for each of their workers. Returns
    /// remarks for the miner, or `None` if the client is not authorized yet.
    pub fn authorize_again(
        &self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        client: &Client,
    ) -> Option<Result<Vec<String>, RequestRejection>> {
        let authorizer = &self.shared.authorizer;
        let account = client.account.get()?;
        Some(authorizer.authorize_again(user, worker, password, client, account))
    }

    /// Returns the maximum number of requests that a connection may send before it is authorized.
    pub fn requests_before_authorization_max(&self) -> u32 {
        self.shared.requests_before_authorization_max
    }

    /// Returns the limit for [`MalformedLines::note`](crate::MalformedLines::note).
    pub fn malformed_lines_max(&self) -> u32 {
        self.shared.malformed_lines_max
    }

    /// Counts and logs a rejected login. Returns `true` if its IP address has had too many.
    pub fn note_rejected_login(&self, remote: SocketAddr, rejection: &RequestRejection) -> bool {
        self.shared.guard.note_rejected_login(remote, rejection)
    }

    /// Counts and logs a rejected request that is neither a login nor a share.
    pub fn note_rejected_request(&self, remote: SocketAddr, kind: RejectionKind, detail: &str) {
        let guard = &self.shared.guard;
        guard.note_rejected_request(remote, kind, detail);
    }

    /// Logs a remark about a login, for a protocol that cannot show it to the miner.
    pub fn note_remark(&self, remote: SocketAddr, remark: &str) {
        self.shared.guard.note_remark(remote, remark);
    }
}

/// Shares that a protocol rejects instead of submitting them. Each method counts and logs the share, and
/// returns the response for the protocol to write.
impl<C: Coin> Context<C> {
    /// Rejects a share. A malformed, duplicate or low-difficulty one counts toward a ban.
    pub fn reject(&self, client: &Client, reason: RejectReason, message: &str) -> RequestRejection {
        self.shared.responder.rejection(client, reason, message)
    }

    /// Rejects a share without counting it toward a ban, whatever the reason.
    pub fn reject_without_fault(
        &self,
        client: &Client,
        reason: RejectReason,
        message: &str,
    ) -> RequestRejection {
        let responder = &self.shared.responder;
        responder.rejection_without_fault(client, reason, message)
    }

    /// Rejects a share whose claimed hash does not meet `difficulty`.
    pub fn reject_low_difficulty(&self, client: &Client, difficulty: u64) -> RequestRejection {
        let message = low_difficulty_message(difficulty);
        self.reject(client, RejectReason::LowDifficulty, &message)
    }

    /// Rejects a share for a job that was not sent over this connection.
    pub fn reject_unknown_job(&self, client: &Client) -> RequestRejection {
        self.shared.responder.unknown_job(client)
    }

    /// Rejects a share for a job that was sent, but is no longer known.
    pub fn reject_expired_job(&self, client: &Client, heights_late_min: u64) -> RequestRejection {
        self.shared.responder.too_old(client, heights_late_min)
    }
}

/// Connections of protocols that begin with an exchange of their own, such as an HTTP upgrade.
impl<C: Coin> Context<C> {
    /// Applies the connection limits to a miner that connected through another server's listener.
    ///
    /// # Errors
    ///
    /// Returns the error message for the miner.
    pub fn admit(
        &self,
        remote: SocketAddr,
        is_encrypted: bool,
    ) -> Result<(ConnectionInfo, ConnectionPermit), String> {
        let admitted = self.shared.limits.admit_from(remote.ip());
        let permit = admitted.map_err(|rejection| {
            self.shared.count_rejected(remote, &rejection);
            rejection.message()
        })?;
        let info = ConnectionInfo {
            remote,
            is_encrypted,
            port_options: Arc::default(),
            ticket: permit.ticket().clone(),
        };
        Ok((info, permit))
    }

    /// Counts a connection that ended before it reached [`Self::serve`].
    pub fn note_closed(&self, remote: SocketAddr, reason: DisconnectReason) {
        self.shared.count_disconnect(remote, reason);
    }

    /// Returns a token that is cancelled when the server begins to shut down.
    pub fn shutdown_signal(&self) -> CancellationToken {
        self.shared.drain.child_token()
    }

    pub fn is_shutting_down(&self) -> bool {
        self.shared.drain.is_cancelled()
    }

    /// Makes a shutdown wait until the token is dropped.
    pub fn delay_shutdown(&self) -> TaskTrackerToken {
        self.shared.connections.token()
    }
}
