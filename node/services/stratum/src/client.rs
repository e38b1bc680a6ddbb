//! The state of one connected miner that is shared outside its connection task. Shares that are
//! being hashed or committed keep it alive after the socket has closed.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::command::{NameSource, RejectReason, Scheme};
use raftpool_ledger::password_names::WholeName;
use raftpool_ledger::terms::PaymentTerms;
use tokio::sync::{Notify, mpsc};
use tokio::time::Instant;

use crate::abuse::eviction::Ticket;
use crate::abuse::reputation::Reputation;
use crate::abuse::standing::ShareBalance;
use crate::difficulty::load::Decision;
use crate::difficulty::vardiff::Vardiff;
use crate::login::authorize::Authorizer;
use crate::login::guard::Credentials;
use crate::login::worker_name::public_name;
use crate::protocol::json::RequestId;
use crate::protocol::rejection::RequestRejection;
use crate::server::disconnect::{DisconnectReason, DisconnectSignal};
use crate::server::listener::{PortOptions, Protocol};
use crate::share::submit::SeenShares;
use crate::share::tally::TallyMarks;

/// The response to one share.
#[derive(Debug)]
pub struct ShareResponse {
    /// The ID that the share was submitted with.
    pub id: RequestId,
    /// Whether the share is credited.
    pub result: Result<(), RequestRejection>,
}

/// The account to which a connection's shares are credited.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Account {
    /// Canonical address text.
    pub(crate) address: Arc<str>,
    /// Logs and messages use [`Self::public_name`].
    pub(crate) worker: WholeName,
    pub(crate) name_source: NameSource,
    /// The scheme that the login names, or `Unspecified`.
    pub(crate) scheme: Scheme,
    /// The login's referral code, if the ledger did not know the address at login.
    pub(crate) referral_code: Option<Arc<str>>,
}

impl Account {
    pub(crate) fn public_name(&self) -> String {
        public_name(self.worker.expose(), self.name_source).into_owned()
    }
}

/// A connection's remote address and listener, known before login.
#[derive(Clone)]
pub struct ConnectionInfo {
    /// The miner's own address, even behind a proxy.
    pub(crate) remote: SocketAddr,
    pub(crate) is_encrypted: bool,
    /// Options of the listener that accepted the connection.
    pub(crate) port_options: Arc<PortOptions>,
    pub(crate) ticket: Arc<Ticket>,
}

impl ConnectionInfo {
    /// Waits until the server wants the connection closed, and returns the reason.
    pub async fn disconnect_requested(&self) -> DisconnectReason {
        self.ticket.disconnect.wait().await.reason
    }

    /// Returns the miner's own address, even behind a proxy.
    pub fn remote(&self) -> SocketAddr {
        self.remote
    }
}

/// The shared state of one connection.
pub struct Client {
    pub(crate) id: u64,
    pub(crate) info: ConnectionInfo,
    /// Set together with `account`.
    pub(crate) protocol: OnceLock<Protocol>,
    pub(crate) connected_at_ms: u64,
    pub(crate) agent: OnceLock<String>,
    pub(crate) account: OnceLock<Account>,
    /// The credentials that the login was accepted with.
    pub(crate) credentials: OnceLock<Credentials>,
    /// The worker's reputation. Always set if `account` is.
    pub(crate) reputation: OnceLock<Arc<Reputation>>,
    pub(crate) balance: ShareBalance,
    /// Work of the accepted shares, in hashes.
    pub(crate) work: AtomicU64,
    /// Whether the ledger knows the worker. Reports about unknown workers are withheld, so that an
    /// attacker cannot fill the ledger with names (guarantee P9).
    pub(crate) is_known: AtomicBool,
    /// Difficulty of the newest job sent; 0 before the first.
    pub(crate) job_difficulty: AtomicU64,
    /// The difficulty that was last reported to the ledger.
    pub(crate) reported_difficulty: AtomicU64,
    pub(crate) accepted: AtomicU64,
    pub(crate) rejected: AtomicU64,
    pub(crate) rejects: Mutex<BTreeMap<RejectReason, u64>>,
    pub(crate) marks: Mutex<TallyMarks>,
    /// Arrival time of the newest accepted share; 0 before the first.
    pub(crate) last_share_at_ms: AtomicU64,
    /// Number of shares that await a response.
    pub(crate) in_flight: AtomicUsize,
    pub(crate) seen_shares: Mutex<SeenShares>,
    pub(crate) vardiff: Mutex<Option<Vardiff>>,
    /// Whether the node's load requires a job before the next template.
    needs_job: AtomicBool,
    /// Tells the connection's task that the broadcast or the regulator has left work to it.
    pub(crate) wake: Notify,
    payment: Mutex<Payment>,
    responses: mpsc::UnboundedSender<ShareResponse>,
}

#[derive(Default)]
struct Payment {
    /// The terms of the next job; `None` until the client is authorized.
    next: Option<PaymentTerms>,
    /// The window that limits the next job's difficulty.
    window_milli: u32,
    /// The scheme of the newest job sent.
    sent_scheme: Option<Scheme>,
}

impl Client {
    /// Returns the connection's number; see
    /// [`Context::unique_number`](crate::Context::unique_number).
    pub fn id(&self) -> u64 {
        self.id
    }

    pub fn info(&self) -> &ConnectionInfo {
        &self.info
    }

    /// Returns the miner's own address, even behind a proxy.
    pub fn remote(&self) -> SocketAddr {
        self.info.remote
    }

    /// Returns whether a [`Grant`](crate::Grant) has been applied.
    pub fn is_authorized(&self) -> bool {
        self.account.get().is_some()
    }

    /// Returns the name of the miner's software, if known.
    pub fn agent(&self) -> Option<&str> {
        self.agent.get().map(String::as_str)
    }

    /// Sets the name of the miner's software, as returned by [`clean_agent`](crate::clean_agent).
    /// Only the first call has an effect.
    pub fn set_agent(&self, agent: String) {
        let _ = self.agent.set(agent);
    }

    /// Checks a share's user name, if it begins with an address. Returns a remark for the miner if
    /// it names another worker of the same address.
    ///
    /// # Errors
    ///
    /// Fails if the connection is authorized for a different address.
    pub fn check_sender(&self, user: &str) -> Result<Option<String>, &'static str> {
        let check = |account| Authorizer::check_sender(user, account, &self.info);
        self.account.get().map_or(Ok(None), check)
    }

    /// Creates a client and the receiver for its share responses. The channel is unbounded, but
    /// holds at most the shares in flight, which are limited.
    pub(crate) fn new(
        id: u64,
        info: ConnectionInfo,
        connected_at_ms: u64,
    ) -> (Arc<Self>, mpsc::UnboundedReceiver<ShareResponse>) {
        let (responses, receiver) = mpsc::unbounded_channel();
        let client = Self {
            id,
            info,
            protocol: OnceLock::new(),
            connected_at_ms,
            agent: OnceLock::new(),
            account: OnceLock::new(),
            credentials: OnceLock::new(),
            reputation: OnceLock::new(),
            balance: ShareBalance::default(),
            work: AtomicU64::new(0),
            is_known: AtomicBool::new(false),
            job_difficulty: AtomicU64::new(0),
            reported_difficulty: AtomicU64::new(0),
            accepted: AtomicU64::new(0),
            rejected: AtomicU64::new(0),
            rejects: Mutex::default(),
            marks: Mutex::default(),
            last_share_at_ms: AtomicU64::new(0),
            in_flight: AtomicUsize::new(0),
            seen_shares: Mutex::new(SeenShares::default()),
            vardiff: Mutex::new(None),
            needs_job: AtomicBool::new(false),
            wake: Notify::new(),
            payment: Mutex::default(),
            responses,
        };
        (Arc::new(client), receiver)
    }

    /// Sends a share's response to the connection task. If the task has ended, the share's outcome
    /// is unaffected.
    pub(crate) fn respond(&self, id: RequestId, result: Result<(), RequestRejection>) {
        let _ = self.responses.send(ShareResponse { id, result });
    }

    /// Returns the difficulty for a job that is being sent; `None` until the client is authorized.
    pub(crate) fn next_difficulty(&self, shortest: Duration, limit: u64) -> Option<u64> {
        let mut vardiff = self.vardiff.lock();
        let difficulty = vardiff.as_mut()?.next_job(shortest, limit, Instant::now());
        self.needs_job.store(false, Ordering::Relaxed);
        Some(difficulty)
    }

    /// Applies the regulator's decision, and has a job sent if the difficulty cannot wait.
    pub(crate) fn follow(&self, decision: &Decision) {
        let mut vardiff = self.vardiff.lock();
        if vardiff.as_mut().is_some_and(|vardiff| vardiff.follow(decision)) {
            self.needs_job.store(true, Ordering::Relaxed);
            self.wake.notify_one();
        }
    }

    pub(crate) fn needs_job(&self) -> bool {
        self.needs_job.load(Ordering::Relaxed)
    }

    pub(crate) fn set_payment_terms(&self, terms: PaymentTerms, window_milli: u32) {
        let mut payment = self.payment.lock();
        payment.next = Some(terms);
        payment.window_milli = window_milli;
    }

    /// Returns the payment terms for a job that is being sent, and the window that limits it.
    pub(crate) fn next_payment_terms(&self) -> Option<(PaymentTerms, u32)> {
        let mut payment = self.payment.lock();
        let terms = payment.next?;
        payment.sent_scheme = Some(terms.scheme);
        Some((terms, payment.window_milli))
    }

    /// Returns whether a change of scheme is waiting for the next job.
    pub(crate) fn is_scheme_outdated(&self) -> bool {
        let payment = self.payment.lock();
        payment.sent_scheme.zip(payment.next).is_some_and(|(sent, next)| sent != next.scheme)
    }

    /// Returns a measure of the worker's hashrate; 0 until the client is authorized.
    pub(crate) fn estimated_difficulty(&self) -> u64 {
        self.vardiff.lock().as_ref().map_or(0, Vardiff::estimate)
    }

    /// Returns whether a difficulty change is waiting for the next job.
    pub(crate) fn is_difficulty_outdated(&self) -> bool {
        self.vardiff.lock().as_ref().is_some_and(Vardiff::is_outdated)
    }

    /// Keeps the difficulty steady after the pool failed to process a share, which is no evidence
    /// of the worker's hashrate.
    pub(crate) fn hold_difficulty(&self) {
        if let Some(vardiff) = &mut *self.vardiff.lock() {
            vardiff.hold(Instant::now());
        }
    }

    /// Returns the signal that closes the connection.
    pub(crate) fn disconnect_signal(&self) -> &DisconnectSignal {
        &self.info.ticket.disconnect
    }

    /// Returns whether the connection's valid shares outweigh its invalid ones. A known name proves
    /// nothing, because anyone can use it.
    pub(crate) fn is_proven(&self) -> bool {
        self.balance.is_positive()
    }

    pub(crate) fn shares_in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Returns the session's state for the API; `None` until the miner is authorized.
    pub(crate) fn snapshot(&self) -> Option<SessionSnapshot> {
        let account = self.account.get()?;
        Some(SessionSnapshot {
            address: account.address.to_string(),
            worker: account.public_name(),
            difficulty: self.job_difficulty.load(Ordering::Relaxed),
            remote: self.info.remote,
            is_encrypted: self.info.is_encrypted,
            protocol: self.protocol.get().copied().unwrap_or(Protocol::STRATUM),
            agent: self.agent.get().cloned().unwrap_or_default(),
            connected_at_ms: self.connected_at_ms,
            accepted: self.accepted.load(Ordering::Relaxed),
            rejected: self.rejected.load(Ordering::Relaxed),
            rejects: self.rejects.lock().clone(),
            last_share_at_ms: self.last_share_at_ms.load(Ordering::Relaxed),
        })
    }
}

/// A snapshot of one authorized session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionSnapshot {
    /// The payout address.
    pub address: String,
    /// The name that anyone may see.
    pub worker: String,
    /// Difficulty of its newest job, in expected hashes; 0 before the first job.
    pub difficulty: u64,
    pub remote: SocketAddr,
    /// Whether the connection to this node uses TLS. A proxy may have terminated TLS earlier.
    pub is_encrypted: bool,
    pub protocol: Protocol,
    /// The name that the miner's software reports.
    pub agent: String,
    /// Connection time by this node's clock, in milliseconds since the Unix epoch.
    pub connected_at_ms: u64,
    /// Number of accepted shares in this session.
    pub accepted: u64,
    /// Number of rejected shares in this session.
    pub rejected: u64,
    /// Rejected shares by reason.
    pub rejects: BTreeMap<RejectReason, u64>,
    /// Arrival time of the newest accepted share, in milliseconds since the Unix epoch; 0 before
    /// the first.
    pub last_share_at_ms: u64,
}
