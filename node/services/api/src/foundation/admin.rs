//! Shared handling of operator changes: authorship, serialization and outcome reporting.

mod body;
mod confirmation;
mod operation;
mod titles;
mod types;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::access::credited_addresses;
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::{CoinId, Currency};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, Operation, Role, Settings};
use raftpool_ledger::operators::{by_operator, by_operator_on_basis};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, StateError, compose};
use tokio::sync::{Mutex, MutexGuard};

use super::coins::Coins;
use super::dto::enums::ChangeKind;
use super::dto::open_enum::ApiEnum;
use super::input::trimmed;
use super::issuer::TokenIssuer;
use super::naming::is_control_or_line_break;
use super::node::control::ClusterControl;
use super::problem::{self, Problem};
use super::proposing::{self, Audience};
use super::reading::{At, Reader};

pub(crate) use body::{
    AdminResult, Authored, ChangeRequest, body_address, change_requests, path_address,
};
pub(crate) use confirmation::{Confirmation, Description, Proposal, Step, Trial};
pub(crate) use titles::{account_title, title, what_waits};
pub use types::Source;
pub use types::{Changed, ManualCredit, Preview, Undone};

/// Maximum length of an author's name.
const AUTHOR_BYTES_MAX: usize = 64;
/// Maximum length of a reason, which is stored permanently.
const REASON_BYTES_MAX: usize = 500;
/// Maximum time that a change waits for the previous one.
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// The ledger and the node, as the admin handlers of one coin see them.
#[derive(Clone)]
pub(crate) struct Admin {
    pub(crate) coin_id: CoinId,
    pub(crate) coins: Arc<Coins>,
    /// The `control` of every coin, for health reports.
    pub(crate) controls: Arc<BTreeMap<CoinId, Arc<dyn ClusterControl>>>,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) reader: Reader,
    pub(crate) control: Arc<dyn ClusterControl>,
    pub(crate) issuer: Arc<dyn TokenIssuer>,
    pub(crate) clock: Arc<dyn Clock>,
    /// Serializes changes through this node. Held from reading the current state until the
    /// response. Each coin has its own lock, because a change may wait for a wallet.
    pub(crate) change_lock: Arc<Mutex<()>>,
    /// Returns what the change at a log index has done to funds, in the audit log's words.
    pub(crate) describe_funds: fn(&LedgerView<'_>, u64) -> Result<Option<String>, StateError>,
}

/// The client of an admin request.
#[derive(Clone)]
pub(crate) enum Peer {
    /// A local user, identified by the socket's peer credentials.
    Socket { uid: u32 },
    /// An operator who is logged in to the panel.
    Panel {
        name: String,
        role: Role,
        session_hash: [u8; 32],
        confirmation: Option<Arc<Confirmation>>,
    },
}

impl Peer {
    /// Returns whether the client may see a miner's PayPal or Stripe account, and find an account by
    /// its email address.
    pub(crate) fn may_see_contacts(&self) -> bool {
        match self {
            Self::Socket { .. } => true,
            Self::Panel { role, .. } => *role >= Role::Support,
        }
    }
}

/// The author of a change: self-declared on the socket, and taken from the session in the panel.
#[derive(Clone)]
pub(crate) struct Author {
    pub(crate) name: String,
    /// `None` in the panel.
    pub(crate) uid: Option<u32>,
    /// `None` on the socket.
    session_hash: Option<[u8; 32]>,
    /// `None` unless the request asks for a preview, or confirms one.
    confirmation: Option<Arc<Confirmation>>,
    /// What the handler has found outside the ledger's dry run, for a preview to show.
    pub(crate) preview_warnings: Vec<String>,
    /// `None` unless the request has an operation ID.
    operation: Option<Box<Operation>>,
}

impl Author {
    /// Validates the name and the reason, which are stored permanently and shown in terminals and
    /// pages.
    pub(crate) fn new(name: String, reason: &str, peer: Peer) -> Result<Self, Problem> {
        check_line("reason", reason, REASON_BYTES_MAX)?;
        Self::without_reason(name, peer)
    }

    /// Creates an author for a change that is not stored in the ledger.
    pub(crate) fn without_reason(name: String, peer: Peer) -> Result<Self, Problem> {
        let (name, uid, session_hash, confirmation) = match peer {
            Peer::Socket { uid } => (name, Some(uid), None, None),
            Peer::Panel { name: own, session_hash, confirmation, .. } if name.is_empty() => {
                (own, None, Some(session_hash), confirmation)
            }
            Peer::Panel { .. } => {
                let detail = "author: must be omitted; the admin panel uses the logged-in account";
                return Err(Problem::new(problem::BAD_BODY, detail));
            }
        };
        check_line("author", &name, AUTHOR_BYTES_MAX)?;
        let preview_warnings = Vec::new();
        Ok(Self { name, uid, session_hash, confirmation, preview_warnings, operation: None })
    }

    pub(crate) fn is_panel(&self) -> bool {
        self.session_hash.is_some()
    }

    /// Returns whether the request only asks for a preview.
    pub(crate) fn is_previewing(&self) -> bool {
        self.confirmation.as_ref().is_some_and(|it| matches!(it.step, Step::Preview(_)))
    }

    /// Wraps a command from the panel, so that the ledger checks its session, its role and the basis
    /// of its preview at its log position.
    fn wrap(&self, basis: Option<[u8; 32]>, body: Body) -> Body {
        match (&self.session_hash, basis) {
            (Some(hash), Some(basis)) => by_operator_on_basis(hash, basis, body),
            (Some(hash), None) => by_operator(hash, body),
            (None, _) => body,
        }
    }
}

impl Admin {
    /// Returns the currency of this coin's amounts.
    pub(crate) fn currency(&self) -> Result<Currency, Problem> {
        Ok(self.coins.get(self.coin_id)?.params.currency)
    }

    /// Returns the timestamp for commands.
    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    /// Tries to catch up with the leader, and reports whether this node is current.
    pub(crate) async fn source(&self) -> Source {
        let is_current = self.cluster.linearize().await.is_ok();
        Source::new(self.cluster.leadership(), is_current)
    }

    /// Returns the stored settings as known to this node.
    pub(crate) async fn settings(
        &self,
        min_index: Option<u64>,
    ) -> Result<At<Option<Settings>>, Problem> {
        self.reader.read(min_index, |view| view.stored_settings()).await
    }

    /// Waits for the previous change to finish and takes the change lock.
    pub(crate) async fn lock_changes(&self) -> Result<MutexGuard<'_, ()>, Problem> {
        let locked = tokio::time::timeout(LOCK_TIMEOUT, self.change_lock.lock()).await;
        locked.map_err(|_| {
            Problem::new(problem::BUSY, "another change is in progress; nothing has changed")
        })
    }

    /// Takes the change lock and proposes a change. A handler that builds its command from the
    /// current state takes the lock itself, before it reads.
    pub(crate) async fn lock_and_propose(
        &self,
        author: &Author,
        change: ChangeKind,
        body: Body,
    ) -> Result<Changed, Problem> {
        let _lock = self.lock_changes().await?;
        self.propose(author, change, body).await
    }

    /// Proposes a change, and logs and returns its outcome. The caller holds the change lock.
    pub(crate) async fn propose(
        &self,
        author: &Author,
        change: ChangeKind,
        body: Body,
    ) -> Result<Changed, Problem> {
        check_operator(&*self.control)?;
        self.check_credited(&body).await?;
        let basis = self.check_preview(author, || Proposal::Command(body.clone().into())).await?;
        let starts_cumulative_period =
            author.session_hash.is_some() && self.starts_cumulative_period(body.clone()).await?;
        let command = compose(author.name.as_str(), self.clock.now_ms(), author.wrap(basis, body));
        let command = Command { operation: author.operation.clone(), ..command };
        let Author { name, uid, .. } = author;
        match proposing::propose(&*self.cluster, command, Audience::Operator).await {
            Ok(index) => {
                let change_name = change.wire_name();
                // The change is applied, so a failed read only shortens the line.
                let describe = self.describe_funds;
                let details =
                    read(&*self.cluster, |state| describe(&LedgerView::new(state), index));
                tracing::info!(
                    author = name,
                    uid,
                    change = change_name,
                    index,
                    details = details.ok().flatten(),
                    "operator change applied"
                );
                Ok(Changed {
                    index,
                    change: change.into(),
                    title: title(change).to_owned(),
                    payout_id: None,
                    starts_cumulative_period,
                    undone: self.undone_at(index)?,
                    is_repeat: false,
                })
            }
            Err(problem) => {
                tracing::warn!(
                    author = name,
                    uid,
                    change = change.wire_name(),
                    problem = problem.detail(),
                    "operator change rejected or not committed"
                );
                Err(problem)
            }
        }
    }

    /// Reads one record without a permit, because a busy node must not fail an applied change.
    fn undone_at(&self, index: u64) -> Result<Option<Undone>, Problem> {
        match read(&*self.cluster, |state| LedgerView::new(state).undone_at(index)) {
            Ok(undone) => Ok(undone.map(Undone::from)),
            Err(error) => {
                let detail = format!(
                    "the change was applied at log index {index}, but its result cannot be read: \
                     {error}; see the audit log on another node"
                );
                Err(Problem::new(problem::OUTCOME_UNKNOWN, detail))
            }
        }
    }

    async fn starts_cumulative_period(&self, body: Body) -> Result<bool, Problem> {
        Ok(self.reader.read(None, move |view| view.starts_cumulative_period(&body)).await?.value)
    }

    /// Rejects a change that credits an address that the pool cannot pay. Debits are not checked,
    /// so that the balance of such an address can be moved.
    async fn check_credited(&self, body: &Body) -> Result<(), Problem> {
        let mut addresses = credited_addresses(body);
        if addresses.is_empty() {
            return Ok(());
        }
        let Some(current) = self.settings(None).await?.value else {
            return Ok(());
        };
        if matches!(body, Body::ChangeSettings(_)) {
            // A recipient that an earlier version accepted must not block other changes.
            addresses.retain(|address| !current.fee_recipients_bps.contains_key(*address));
        }
        for address in addresses {
            let checked = self.issuer.check_payee(address, &current.pool_address);
            checked.map_err(|error| {
                let detail = format!("cannot credit {address}: {error}");
                Problem::new(problem::BAD_BODY, detail)
            })?;
        }
        Ok(())
    }

    /// Waits until this node has applied everything that was committed before the call.
    pub(crate) async fn catch_up(&self) -> Result<(), Problem> {
        let caught_up = self.cluster.linearize().await;
        caught_up.map(drop).map_err(|error| {
            let detail = format!("{error}; nothing was proposed and nothing has changed");
            Problem::new(problem::NOT_ACCEPTED, detail)
        })
    }
}

pub(crate) fn check_line(field: &str, value: &str, bytes_max: usize) -> Result<(), Problem> {
    let problem = if trimmed(value).is_empty() {
        "must not be empty".to_owned()
    } else if value.len() > bytes_max {
        format!("is {} bytes long; the maximum is {bytes_max}", value.len())
    } else if value.chars().any(is_control_or_line_break) {
        // Other invisible characters occur in emoji and some scripts, and the ledger strips them.
        "must be a single line without control characters".to_owned()
    } else {
        return Ok(());
    };
    Err(Problem::field(field, problem))
}

/// Rejects an operator's change, or a request to the panel, if this node is mining-only.
pub(crate) fn check_operator(control: &dyn ClusterControl) -> Result<(), Problem> {
    if !control.is_mining_only() {
        return Ok(());
    }
    let detail = "this node is mining-only: use the command line or the admin panel on a voter";
    Err(Problem::new(problem::MAIN_SITE_REQUIRED, detail))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_accepts_any_single_non_empty_line() {
        for fine in ["it works \u{2764}\u{fe0f}", "می\u{200c}خواهم"] {
            assert!(check_line("reason", fine, 500).is_ok(), "{fine}");
        }
        for wrong in [" ", "\u{200b}", "two\nlines", "a\u{2028}b", "\u{1b}[2J"] {
            assert!(check_line("reason", wrong, 500).is_err(), "{wrong:?}");
        }
    }
}
