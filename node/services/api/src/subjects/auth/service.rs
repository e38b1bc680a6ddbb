//! A listener's account service, which reads the ledger and proposes commands for account requests.

use std::net::IpAddr;
use std::sync::Arc;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CredentialKind, GuessSource};
use raftpool_ledger::users::normalize_user_name;
use raftpool_ledger::view::{LedgerView, User};
use raftpool_ledger::{Clock, Cluster, Rejection, StateError, UserRejection, compose};
use raftpool_net::ip::is_private;
use raftpool_net::limit::source_of;
use raftpool_secrets::{Keyring, Purpose};
use tokio::sync::Semaphore;

use super::hashing::{Hashing, ReservedLane};
use super::{Accounts, ContactChannel, Recipient, fingerprints};
use crate::foundation::issuer::TokenIssuer;
use crate::foundation::proposing::rejection_problem;
use crate::foundation::rate_limit::IpRateLimiter;
use crate::foundation::{Problem, Reader, problem, proposing};

/// Author of account commands. Not the account's name, because the log outlives a deleted account.
const AUTHOR: &str = "account";
/// Maximum number of concurrent authentication lookups. Each reads only a few records.
const LOOKUPS_MAX: usize = 8;
/// Maximum number of attempts with a secret per network and minute. Half of them may come in a
/// burst.
const ATTEMPTS_PER_MINUTE_MAX: u32 = 60;
/// Maximum number of password reset emails processed concurrently.
const MAILINGS_MAX: usize = 16;

/// The listener that serves a request. A session is valid only on the listener that created it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ListenerKind {
    Public,
    Panel,
}

/// The account state and dependencies of one listener.
#[derive(Clone)]
pub(crate) struct UserService {
    pub(crate) accounts: Accounts,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) issuer: Arc<dyn TokenIssuer>,
    /// Reader for account queries, which may be slow.
    pub(crate) reader: Reader,
    pub(crate) listener: ListenerKind,
    pub(crate) attempts: Option<Arc<IpRateLimiter>>,
    pub(crate) mailings: Arc<Semaphore>,
    lookups: Reader,
    reserved: Arc<ReservedLane>,
}

enum Outcome {
    Applied { index: u64 },
    Rejected(Rejection),
}

impl ListenerKind {
    pub(crate) fn session_kind(self) -> CredentialKind {
        match self {
            Self::Public => CredentialKind::Session,
            Self::Panel => CredentialKind::PanelSession,
        }
    }
}

impl UserService {
    pub(crate) fn new(
        accounts: Accounts,
        listener: ListenerKind,
        cluster: Arc<dyn Cluster>,
        clock: Arc<dyn Clock>,
        issuer: Arc<dyn TokenIssuer>,
        reader: Reader,
    ) -> Self {
        Self {
            reserved: Arc::new(ReservedLane::new(&accounts.hashing)),
            accounts: Accounts { hashing: accounts.hashing.lane(), ..accounts },
            lookups: reader.lane(LOOKUPS_MAX),
            attempts: IpRateLimiter::new(ATTEMPTS_PER_MINUTE_MAX).map(Arc::new),
            mailings: Arc::new(Semaphore::new(MAILINGS_MAX)),
            cluster,
            clock,
            issuer,
            reader,
            listener,
        }
    }

    /// Returns the same service for another coin. Login throttles, password hashing and read
    /// permits stay shared.
    pub(crate) fn for_coin(
        &self,
        cluster: &Arc<dyn Cluster>,
        issuer: &Arc<dyn TokenIssuer>,
    ) -> Self {
        Self {
            cluster: Arc::clone(cluster),
            issuer: Arc::clone(issuer),
            reader: self.reader.for_cluster(cluster),
            lookups: self.lookups.for_cluster(cluster),
            ..self.clone()
        }
    }

    pub(crate) fn keys(&self) -> &Keyring {
        &self.accounts.deps.keys
    }

    pub(crate) fn seal(&self, purpose: Purpose, user: u64, plain: &[u8]) -> Vec<u8> {
        let random = self.issuer.random();
        self.keys().seal(purpose, &user.to_be_bytes(), plain, random)
    }

    pub(crate) fn open(
        &self,
        purpose: Purpose,
        user: u64,
        sealed: &[u8],
    ) -> Result<Vec<u8>, Problem> {
        let opened = self.keys().open(purpose, &user.to_be_bytes(), sealed);
        opened.map_err(|error| {
            let purpose = purpose.0;
            tracing::error!(%error, purpose, "cannot decrypt a secret; check that \
                accounts.key_file is the same on all nodes");
            key_missing()
        })
    }

    /// Counts a login or step-up, and returns the hashing lane for its password.
    pub(crate) fn lane_for(&self, ip: IpAddr) -> &Hashing {
        self.reserved.admit(ip).unwrap_or(&self.accounts.hashing)
    }

    /// Returns the keyed hash by which the ledger identifies a client's network.
    pub(crate) fn network_hash(&self, ip: IpAddr) -> Vec<u8> {
        let network = source_of(ip).to_string();
        let hash = self.keys().hash(Purpose::NETWORK, &[network.as_bytes()]);
        hash.to_vec()
    }

    /// Returns the hash under which the daily quotas per network count a request for `user`. A
    /// private address may stand for all visitors, so there each account counts as a network.
    pub(crate) fn quota_hash(&self, ip: IpAddr, user: u64) -> Vec<u8> {
        if !is_private(ip) {
            return self.network_hash(ip);
        }
        let account = format!("account {user}");
        self.keys().hash(Purpose::NETWORK, &[account.as_bytes()]).to_vec()
    }

    /// Returns the source under which a client's failed guesses are counted.
    pub(crate) fn source(&self, id: u64) -> GuessSource {
        GuessSource { id, is_panel: self.listener == ListenerKind::Panel }
    }

    /// Finds an account by name or by verified email address.
    pub(crate) async fn find_user(&self, typed: &str) -> Result<Option<User>, Problem> {
        if let Ok(name) = normalize_user_name(typed) {
            return self.lookup(move |view, _| view.user_by_name(&name)).await;
        }
        let all = self.mailbox_fingerprints(typed);
        self.lookup(move |view, _| {
            all.iter().find_map(|it| view.user_by_mailbox(it).transpose()).transpose()
        })
        .await
    }

    /// Returns the fingerprints of an email address under every key; none if it is not one.
    pub(crate) fn mailbox_fingerprints(&self, typed: &str) -> Vec<[u8; 32]> {
        let Ok(mailbox) = self.accounts.sender().check(ContactChannel::Mail, typed) else {
            return Vec::new();
        };
        fingerprints(
            self.keys(),
            &Recipient::from_plaintext(ContactChannel::Mail, mailbox.as_bytes()),
        )
    }

    /// Waits until this node has applied everything that was committed before the call.
    pub(crate) async fn linearize(&self) -> Result<(), Problem> {
        proposing::confirm_up_to_date(&*self.cluster).await
    }

    /// Proposes a command and returns its log index. A rejection is an error.
    pub(crate) async fn propose(&self, body: Body) -> Result<u64, Problem> {
        self.propose_as(AUTHOR, body).await
    }

    /// Like [`Self::propose`], for an operator, whose name the audit log keeps anyway.
    pub(crate) async fn propose_as(&self, author: &str, body: Body) -> Result<u64, Problem> {
        match self.outcome_of(author, body).await? {
            Outcome::Applied { index } => Ok(index),
            Outcome::Rejected(rejection) => Err(self.to_problem(&rejection)),
        }
    }

    /// Proposes a command whose rejection is routine, and returns that rejection.
    pub(crate) async fn propose_or_reject(&self, body: Body) -> Result<Option<Rejection>, Problem> {
        match self.outcome_of(AUTHOR, body).await? {
            Outcome::Applied { .. } => Ok(None),
            Outcome::Rejected(rejection) => Ok(Some(rejection)),
        }
    }

    /// A command that this node's ledger would reject does not enter the log.
    async fn outcome_of(&self, author: &str, body: Body) -> Result<Outcome, Problem> {
        if let Some(rejection) = self.expected_rejection(body.clone()).await? {
            return Ok(Outcome::Rejected(rejection));
        }
        let command = compose(author, self.clock.now_ms(), body);
        let (index, rejection) =
            proposing::commit(&*self.cluster, command, proposing::Audience::Public).await?;
        Ok(rejection.map_or(Outcome::Applied { index }, Outcome::Rejected))
    }

    /// Returns the rejection that this node's ledger would give, without proposing anything.
    pub(crate) async fn expected_rejection(
        &self,
        body: Body,
    ) -> Result<Option<Rejection>, Problem> {
        let command = compose(AUTHOR, self.clock.now_ms(), body);
        self.lookup(move |view, _| view.preview_rejection(&command)).await
    }

    /// Converts a ledger rejection to an API problem, with a retry delay where one applies.
    pub(crate) fn to_problem(&self, rejection: &Rejection) -> Problem {
        use UserRejection::{DailyLimitReached, Locked};
        match rejection {
            Rejection::User(Locked { until_ms } | DailyLimitReached { until_ms, .. }) => {
                let wait_ms = until_ms.saturating_sub(self.clock.now_ms());
                rejection_problem(rejection).retry_after(wait_ms.div_ceil(1_000).max(1))
            }
            _ => rejection_problem(rejection),
        }
    }

    /// Runs a short read. The query receives the later of the node's clock and the ledger's time,
    /// because either may lag.
    pub(crate) async fn lookup<T: Send + 'static>(
        &self,
        query: impl FnOnce(&LedgerView<'_>, u64) -> Result<T, StateError> + Send + 'static,
    ) -> Result<T, Problem> {
        let now_ms = self.clock.now_ms();
        let read = self.lookups.read(None, move |view| query(view, now_ms.max(view.time_ms()?)));
        Ok(read.await?.value)
    }

    /// Returns the pool's name from the branding. Returns `None` if the read fails, so that a code
    /// or link is still sent with the configured name.
    pub(crate) async fn branding_name(&self) -> Option<String> {
        self.lookup(|view, _| view.branding_name()).await.ok()?
    }

    /// Returns the time against which sessions, challenges and links expire.
    pub(crate) async fn now_ms(&self) -> Result<u64, Problem> {
        self.lookup(|_, now_ms| Ok(now_ms)).await
    }

    /// Fails if this node has the wrong key file, because no other node could decrypt its values.
    pub(crate) async fn check_ready(&self) -> Result<(), Problem> {
        let accounts = self.accounts.clone();
        let read = self.lookup(move |view, _| Ok((view.user_totals()?, accounts.may_seal(view)?)));
        let (totals, may_seal) = read.await?;
        let (own, used) = (self.keys().ids(), totals.sealing_keys);
        if may_seal && (used.is_empty() || own.iter().any(|id| used.contains_key(id))) {
            Ok(())
        } else {
            Err(key_missing())
        }
    }
}

pub(crate) fn key_missing() -> Problem {
    let detail = "try another node, or contact the pool operator";
    Problem::new(problem::KEY_MISSING, detail)
}
