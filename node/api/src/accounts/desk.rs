//! What one listener serves accounts from, and how it reads and proposes for them.

use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CredentialKind, GuessSource};
use raftpool_ledger::users::user_name;
use raftpool_ledger::view::{LedgerView, User};
use raftpool_ledger::{
    Clock, Cluster, Rejection, SECURITY_VERSION, StateError, UserRejection, compose,
};
use raftpool_secrets::{Keyring, Purpose};
use tokio::sync::Semaphore;

use super::hashing::{Hashing, Reserved};
use super::{Accounts, bad_field};
use crate::issuer::TokenIssuer;
use crate::notices::{Receiver, Way, fingerprints};
use crate::problem::{self, Problem};
use crate::proposing;
use crate::rates::Rates;
use crate::reading::Reader;
use crate::visitor::network_of;

/// Stands in the log, which outlives the name of a deleted account.
const AUTHOR: &str = "account";
/// The version of the commands that accounts need.
const SINCE_VERSION: u32 = 3;
/// Most reads at the same time that find out who asks, each of a few records.
const LOOKS_MAX: usize = 8;
/// Most attempts with a secret from one network in a minute; half of them may come at once.
const ATTEMPTS_PER_MINUTE_MAX: u32 = 60;
/// Most requests for a reset mail that are worked on.
const MAILINGS_MAX: usize = 16;

/// Which listener it is; a session of one is none of the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Entrance {
    Public,
    Panel,
}

/// What one listener serves accounts from.
#[derive(Clone)]
pub(crate) struct Desk {
    pub(crate) accounts: Accounts,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) issuer: Arc<dyn TokenIssuer>,
    /// For what accounts ask, which may be long.
    pub(crate) reader: Reader,
    pub(super) entrance: Entrance,
    pub(super) proxies: Arc<[IpNet]>,
    pub(super) attempts: Option<Arc<Rates>>,
    pub(super) mailings: Arc<Semaphore>,
    looks: Reader,
    reserved: Arc<Reserved>,
}

impl Entrance {
    pub(super) fn session_kind(self) -> CredentialKind {
        match self {
            Self::Public => CredentialKind::Session,
            Self::Panel => CredentialKind::PanelSession,
        }
    }
}

impl Desk {
    pub(crate) fn new(
        accounts: Accounts,
        entrance: Entrance,
        cluster: Arc<dyn Cluster>,
        clock: Arc<dyn Clock>,
        issuer: Arc<dyn TokenIssuer>,
        reader: Reader,
        proxies: Arc<[IpNet]>,
    ) -> Self {
        Self {
            reserved: Arc::new(Reserved::beside(&accounts.hashing)),
            accounts: Accounts { hashing: accounts.hashing.lane(), ..accounts },
            looks: reader.lane(LOOKS_MAX),
            attempts: Rates::new(ATTEMPTS_PER_MINUTE_MAX).map(Arc::new),
            mailings: Arc::new(Semaphore::new(MAILINGS_MAX)),
            cluster,
            clock,
            issuer,
            reader,
            entrance,
            proxies,
        }
    }

    /// The same listener for another coin. Login throttles, password hashing and read turns stay shared.
    pub(crate) fn for_coin(
        &self,
        cluster: &Arc<dyn Cluster>,
        issuer: &Arc<dyn TokenIssuer>,
    ) -> Self {
        Self {
            cluster: Arc::clone(cluster),
            issuer: Arc::clone(issuer),
            reader: self.reader.over(cluster),
            looks: self.looks.over(cluster),
            ..self.clone()
        }
    }

    pub(crate) fn keys(&self) -> &Keyring {
        &self.accounts.parts.keys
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

    /// Counts a log-in or a step-up, and gives the lane in which its password waits.
    pub(super) fn lane_for(&self, ip: IpAddr) -> &Hashing {
        self.reserved.admit(ip).unwrap_or(&self.accounts.hashing)
    }

    /// What the books count a visitor's network by.
    pub(crate) fn network_hash(&self, ip: IpAddr) -> Vec<u8> {
        let network = network_of(ip).to_string();
        let hash = self.keys().hash(Purpose::NETWORK, &[network.as_bytes()]);
        hash.to_vec()
    }

    /// What wrong guesses of a visitor are counted by; none until the ledger can tell sources apart.
    pub(super) async fn source(&self, id: u64) -> Result<Option<GuessSource>, Problem> {
        let finalized = self.look(|view, _| view.finalized_version()).await?;
        let is_panel = self.entrance == Entrance::Panel;
        Ok((finalized.version >= SECURITY_VERSION).then_some(GuessSource { id, is_panel }))
    }

    /// The account of a name or of a confirmed e-mail address.
    pub(super) async fn user_named(&self, typed: &str) -> Result<Option<User>, Problem> {
        if let Ok(name) = user_name(typed) {
            return self.look(move |view, _| view.user_by_name(&name)).await;
        }
        let Ok(mailbox) = self.accounts.courier().check(Way::Mail, typed) else {
            return Ok(None);
        };
        let all = fingerprints(self.keys(), &Receiver::of_plain(Way::Mail, mailbox.as_bytes()));
        self.look(move |view, _| {
            all.iter().find_map(|it| view.user_by_mailbox(it).transpose()).transpose()
        })
        .await
    }

    /// Waits until this node knows everything that was committed before.
    pub(crate) async fn confirm(&self) -> Result<(), Problem> {
        proposing::confirm(&*self.cluster).await
    }

    /// Proposes a command, unless it is known to be refused; gives its log index.
    pub(crate) async fn propose(&self, body: Body) -> Result<u64, Problem> {
        let outcome = self.submit(body).await?;
        outcome.map_err(|rejection| self.refused(&rejection))
    }

    /// The same for who has words of his own for a refusal.
    pub(super) async fn submit(&self, body: Body) -> Result<Result<u64, Rejection>, Problem> {
        if let Some(rejection) = self.refusal_of(body.clone()).await? {
            return Ok(Err(rejection));
        }
        let command = compose(AUTHOR, self.clock.now_ms(), body);
        let (index, rejection) =
            proposing::commit(&*self.cluster, command, proposing::Audience::Public).await?;
        Ok(rejection.map_or(Ok(index), Err))
    }

    /// What the ledger would say, as far as this node knows it.
    pub(super) async fn refusal_of(&self, body: Body) -> Result<Option<Rejection>, Problem> {
        let command = compose(AUTHOR, self.clock.now_ms(), body);
        self.look(move |view, _| view.refusal_of(&command)).await
    }

    /// A refusal of the ledger as an answer, which says how long to wait where that helps.
    pub(super) fn refused(&self, rejection: &Rejection) -> Problem {
        use UserRejection::{Locked, TooOften};
        match rejection {
            Rejection::User(Locked { until_ms } | TooOften { until_ms, .. }) => {
                let wait_ms = until_ms.saturating_sub(self.clock.now_ms());
                refusal(rejection).retry_after(wait_ms.div_ceil(1_000).max(1))
            }
            _ => refusal(rejection),
        }
    }

    /// A short read. The query gets the later of the node's clock and the ledger's time, because one of
    /// them may be slow.
    pub(super) async fn look<T: Send + 'static>(
        &self,
        query: impl FnOnce(&LedgerView<'_>, u64) -> Result<T, StateError> + Send + 'static,
    ) -> Result<T, Problem> {
        let now_ms = self.clock.now_ms();
        let read = self.looks.read(None, move |view| query(view, now_ms.max(view.time_ms()?)));
        Ok(read.await?.value)
    }

    /// The pool's name in the branding. A failed read is no reason to withhold a code or a link, so
    /// the configured name applies then as well.
    pub(crate) async fn branding_name(&self) -> Option<String> {
        self.look(|view, _| view.branding_name()).await.ok()?
    }

    /// The time by which sessions, challenges and links end.
    pub(super) async fn now_ms(&self) -> Result<u64, Problem> {
        self.look(|_, now_ms| Ok(now_ms)).await
    }

    /// Refuses while nodes without accounts may be members, and at a node with a foreign key file: what
    /// it sealed, no other node could open.
    pub(super) async fn ready(&self) -> Result<(), Problem> {
        let accounts = self.accounts.clone();
        let read = self.look(move |view, _| {
            Ok((view.finalized_version()?, view.user_totals()?, accounts.may_seal(view)?))
        });
        let (finalized, totals, may_seal) = read.await?;
        if finalized.version < SINCE_VERSION {
            return Err(refusal(&Rejection::User(UserRejection::NotFinalized)));
        }
        let (own, used) = (self.keys().ids(), totals.sealing_keys);
        match may_seal && (used.is_empty() || own.iter().any(|id| used.contains_key(id))) {
            true => Ok(()),
            false => Err(key_missing()),
        }
    }
}

pub(crate) fn key_missing() -> Problem {
    let detail = "try another node, or contact the pool operator";
    Problem::new(problem::KEY_MISSING, detail)
}

/// A refusal of the ledger as an answer.
pub(crate) fn refusal(rejection: &Rejection) -> Problem {
    use UserRejection as Why;
    let kind = match rejection {
        Rejection::Invalid { field, problem } => return bad_field(field, problem),
        Rejection::User(why) => match why {
            Why::NotFinalized => problem::NOT_FINALIZED,
            Why::SessionOver => problem::LOGIN_REQUIRED,
            Why::StepUpNeeded => problem::STEP_UP_REQUIRED,
            Why::SecondFactorNeeded => problem::SECOND_FACTOR_REQUIRED,
            Why::SecretsChanged | Why::ProofRefused => problem::LOGIN_WRONG,
            Why::Locked { .. } | Why::TooOften { .. } => problem::TOO_MANY_REQUESTS,
            Why::Unknown(_) | Why::NotFollowed(_) => problem::NOT_FOUND,
            Why::Pending
            | Why::Suspended
            | Why::SessionNeeded
            | Why::RoleNeeded(_)
            | Why::OperatorAccount
            | Why::OperatorFactorNeeded
            | Why::OperatorFactorPending
            | Why::ApproverNotConfirmed
            | Why::ApprovalsWeakened
            | Why::SocketOnly => problem::FORBIDDEN,
            _ => problem::REFUSED,
        },
        _ => problem::REFUSED,
    };
    Problem::rejected(kind, rejection)
}
