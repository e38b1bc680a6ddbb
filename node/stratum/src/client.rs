//! What is known of one connected miner outside the task that serves its socket: shares that are
//! being hashed or committed hold on to it, also when the socket is gone.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::command::{RejectReason, Scheme};
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::abuse::blocked_addresses::Presence;
use crate::abuse::eviction::Ticket;
use crate::abuse::reputation::Reputation;
use crate::dialect::json::RequestId;
use crate::dialect::refusal::Refusal;
use crate::difficulty::vardiff::Vardiff;
use crate::login::authorize::Authorizer;
use crate::login::gatekeeper::Pass;
use crate::server::dismissal::Dismissal;
use crate::server::listener::{PortOptions, Protocol};
use crate::share::submit::SeenShares;

/// The answer to one share.
#[derive(Debug)]
pub struct Answer {
    /// The ID that the share was submitted with.
    pub id: RequestId,
    /// Whether the share is credited.
    pub result: Result<(), Refusal>,
}

/// Who is paid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Account {
    /// Canonical address text.
    pub(crate) address: Arc<str>,
    pub(crate) worker: Arc<str>,
    pub(crate) scheme: Scheme,
    /// The login's referral code, if the ledger did not know the address then.
    pub(crate) referral_code: Option<Arc<str>>,
}

/// Who has come through which door, before it has said a word.
#[derive(Clone)]
pub struct Visitor {
    /// The miner's own address, not its proxy's.
    pub(crate) remote: SocketAddr,
    pub(crate) is_encrypted: bool,
    /// Of the listener it came through.
    pub(crate) port_options: Arc<PortOptions>,
    pub(crate) ticket: Arc<Ticket>,
}

impl Visitor {
    /// Waits until the server wants the connection closed, and returns the reason as a metric label.
    pub async fn dismissed(&self) -> &'static str {
        self.ticket.dismissal.wait().await.reason
    }

    /// The miner's own address, not its proxy's.
    pub fn remote(&self) -> SocketAddr {
        self.remote
    }
}

/// One connection.
pub struct Client {
    pub(crate) id: u64,
    pub(crate) visitor: Visitor,
    /// What it speaks; set with its account.
    pub(crate) protocol: OnceLock<Protocol>,
    pub(crate) connected_at_ms: u64,
    pub(crate) agent: OnceLock<String>,
    pub(crate) account: OnceLock<Account>,
    /// What its account was let in with.
    pub(crate) pass: OnceLock<Pass>,
    /// Of its worker; there is one as soon as there is an account.
    pub(crate) reputation: OnceLock<Arc<Reputation>>,
    /// Whether it counts as one of its IP address's good miners.
    pub(crate) presence: Presence,
    /// Whether the ledger knows the worker. Reports about others are kept back, so that a
    /// stranger cannot fill the ledger with names (promise P9).
    pub(crate) is_known: AtomicBool,
    /// Difficulty of the newest job sent; 0 before the first.
    pub(crate) job_difficulty: AtomicU64,
    /// The difficulty the ledger was last told.
    pub(crate) reported_difficulty: AtomicU64,
    pub(crate) accepted: AtomicU64,
    pub(crate) rejected: AtomicU64,
    pub(crate) rejects: Mutex<BTreeMap<RejectReason, u64>>,
    /// When its newest accepted share arrived; 0 before the first.
    pub(crate) last_share_at_ms: AtomicU64,
    /// Shares that are not answered yet.
    pub(crate) in_flight: AtomicUsize,
    pub(crate) seen_shares: Mutex<SeenShares>,
    pub(crate) vardiff: Mutex<Option<Vardiff>>,
    answers: mpsc::UnboundedSender<Answer>,
}

impl Client {
    /// The connection's number; see [`Context::unique_number`](crate::Context::unique_number).
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Who has connected.
    pub fn visitor(&self) -> &Visitor {
        &self.visitor
    }

    /// The miner's own address, not its proxy's.
    pub fn remote(&self) -> SocketAddr {
        self.visitor.remote
    }

    /// Whether a [`Grant`](crate::Grant) has taken effect.
    pub fn is_authorized(&self) -> bool {
        self.account.get().is_some()
    }

    /// The name of the miner's software, once it is known.
    pub fn agent(&self) -> Option<&str> {
        self.agent.get().map(String::as_str)
    }

    /// Sets the name of the miner's software, from [`clean_agent`](crate::clean_agent). Only the first
    /// call counts.
    pub fn set_agent(&self, agent: String) {
        let _ = self.agent.set(agent);
    }

    /// Checks the user name of a share, if it begins with an address. Returns a remark for the miner when
    /// it names another worker of the same address.
    ///
    /// # Errors
    /// When the connection is authorized for another address.
    pub fn check_sender(&self, user: &str) -> Result<Option<String>, &'static str> {
        let check = |present| Authorizer::check_sender(user, present, &self.visitor);
        self.account.get().map_or(Ok(None), check)
    }

    /// A new connection, and where the answers to its shares come out. The channel has no bound
    /// of its own: it never holds more than the shares in flight, which have one.
    pub(crate) fn new(
        id: u64,
        visitor: Visitor,
        connected_at_ms: u64,
    ) -> (Arc<Self>, mpsc::UnboundedReceiver<Answer>) {
        let (answers, receiver) = mpsc::unbounded_channel();
        let client = Self {
            id,
            visitor,
            protocol: OnceLock::new(),
            connected_at_ms,
            agent: OnceLock::new(),
            account: OnceLock::new(),
            pass: OnceLock::new(),
            reputation: OnceLock::new(),
            presence: Presence::default(),
            is_known: AtomicBool::new(false),
            job_difficulty: AtomicU64::new(0),
            reported_difficulty: AtomicU64::new(0),
            accepted: AtomicU64::new(0),
            rejected: AtomicU64::new(0),
            rejects: Mutex::default(),
            last_share_at_ms: AtomicU64::new(0),
            in_flight: AtomicUsize::new(0),
            seen_shares: Mutex::new(SeenShares::default()),
            vardiff: Mutex::new(None),
            answers,
        };
        (Arc::new(client), receiver)
    }

    /// Hands the answer to the task of the socket. It may be gone; the share's fate is the same.
    pub(crate) fn answer(&self, id: RequestId, result: Result<(), Refusal>) {
        let _ = self.answers.send(Answer { id, result });
    }

    /// The difficulty of a job that is being sent; `None` until the client is authorized.
    pub(crate) fn next_difficulty(&self, shortest: Duration, maximum: u64) -> Option<u64> {
        let mut vardiff = self.vardiff.lock();
        let difficulty = vardiff.as_mut()?.next_job(shortest, Instant::now());
        let difficulty = difficulty.min(maximum).max(1);
        self.job_difficulty.store(difficulty, Ordering::Relaxed);
        Some(difficulty)
    }

    /// Whether a change of its difficulty waits for the next job.
    pub(crate) fn is_difficulty_outdated(&self, shortest: Duration) -> bool {
        let vardiff = self.vardiff.lock();
        vardiff.as_ref().is_some_and(|vardiff| vardiff.is_outdated(shortest))
    }

    /// There was no room to verify a share.
    pub(crate) fn note_unverified(&self, share_difficulty: u64) {
        if let Some(vardiff) = &mut *self.vardiff.lock() {
            vardiff.record_unverified(share_difficulty, Instant::now());
        }
    }

    /// The pool could not use a share, which says nothing about the worker's speed.
    pub(crate) fn hold_difficulty(&self) {
        if let Some(vardiff) = &mut *self.vardiff.lock() {
            vardiff.hold(Instant::now());
        }
    }

    /// Ends the connection.
    pub(crate) fn dismissal(&self) -> &Dismissal {
        &self.visitor.ticket.dismissal
    }

    /// Whether it works, and well. Anybody can say the name of a known worker.
    pub(crate) fn is_proven(&self) -> bool {
        self.accepted.load(Ordering::Relaxed) > 0 && self.is_trusted()
    }

    /// Whether nothing speaks against serving it before strangers.
    pub(crate) fn is_trusted(&self) -> bool {
        self.is_known.load(Ordering::Relaxed)
            && self.reputation.get().is_none_or(|reputation| reputation.is_trusted())
    }

    pub(crate) fn shares_in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// What the API shows; `None` until the miner is authorized.
    pub(crate) fn snapshot(&self) -> Option<SessionSnapshot> {
        let account = self.account.get()?;
        Some(SessionSnapshot {
            address: account.address.to_string(),
            worker: account.worker.to_string(),
            difficulty: self.job_difficulty.load(Ordering::Relaxed),
            remote: self.visitor.remote,
            is_encrypted: self.visitor.is_encrypted,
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

/// One authorized session at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionSnapshot {
    /// Address that is paid.
    pub address: String,
    /// Name of the worker.
    pub worker: String,
    /// Difficulty of its newest job, in expected hashes; 0 before the first job.
    pub difficulty: u64,
    /// Where it connects from.
    pub remote: SocketAddr,
    /// Whether it came over TLS, as far as this node sees: a proxy may have undone it.
    pub is_encrypted: bool,
    /// What it speaks.
    pub protocol: Protocol,
    /// What its software calls itself.
    pub agent: String,
    /// Wall clock of this node when it connected, in milliseconds since the Unix epoch.
    pub connected_at_ms: u64,
    /// Shares of this session answered "accepted".
    pub accepted: u64,
    /// Shares of this session answered with an error.
    pub rejected: u64,
    /// The same by reason.
    pub rejects: BTreeMap<RejectReason, u64>,
    /// When its newest accepted share arrived, in milliseconds since the Unix epoch; 0 before the
    /// first.
    pub last_share_at_ms: u64,
}
