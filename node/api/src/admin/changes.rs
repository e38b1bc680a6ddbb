//! Making a change: who asks, one at a time, and what is known of its fate.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderValue;
use axum::response::{IntoResponse, Response};
use raftpool_ledger::coin::{CoinCluster, CoinId, Currency};
use raftpool_ledger::command::Settings;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::operators::{by_operator, by_operator_seeing};
use raftpool_ledger::{Clock, Cluster, compose};
use tokio::sync::{Mutex, MutexGuard};

use super::forecast::Unfinished;
use crate::accounts::{Accounts, Caller};
use crate::backups::BackupControl;
use crate::bans::LocalBans;
use crate::census::Census;
use crate::coins::Coins;
use crate::control::ClusterControl;
use crate::drain::DrainControl;
use crate::dto::admin::{Changed, Source};
use crate::dto::names::ChangeKind;
use crate::dto::word::Words;
use crate::issuer::TokenIssuer;
use crate::naming::is_break;
use crate::payouts::PayoutInsight;
use crate::problem::{self, INDEX_HEADER, Problem};
use crate::proposing::{self, Audience};
use crate::reading::{At, Reader};
use crate::typed::trimmed;

/// Most bytes of an author's name.
const AUTHOR_BYTES_MAX: usize = 64;
/// Most bytes of a reason; it is kept for ever.
const REASON_BYTES_MAX: usize = 500;
/// Most reads of the ledger at the same time.
const READS_MAX: usize = 4;
/// Longest time `min_index` waits.
const MIN_INDEX_TIMEOUT: Duration = Duration::from_secs(3);
/// Longest time a change waits for the one before it.
const TURN_TIMEOUT: Duration = Duration::from_secs(5);

/// What the admin socket works with.
pub struct AdminParts {
    /// The cluster; read, and proposed to.
    pub cluster: Arc<dyn Cluster>,
    /// Wall-clock time, which goes into the commands.
    pub clock: Arc<dyn Clock>,
    /// Taking this node out of service, and back.
    pub drain: Arc<dyn DrainControl>,
    /// The coins, beginning with the default coin. Each is served from the moment the ledger has it.
    pub coins: Vec<AdminCoinParts>,
    /// Making backups.
    pub backups: Arc<dyn BackupControl>,
    /// Verification of the ledger and its archive.
    pub verifier: Arc<dyn super::Verifier>,
    /// What seals passwords; `None` while accounts are off.
    pub accounts: Option<Accounts>,
}

/// What the admin socket works with for one coin.
pub struct AdminCoinParts {
    /// The coin.
    pub id: CoinId,
    /// The nodes as far as they concern this coin, and the way to change who they are.
    pub control: Arc<dyn ClusterControl>,
    /// What making tokens takes.
    pub issuer: Arc<dyn TokenIssuer>,
    /// What this node refuses by itself.
    pub bans: Arc<dyn LocalBans>,
    /// What this node's payout duty knows.
    pub payouts: Arc<dyn PayoutInsight>,
}

/// What the handlers of one coin share.
#[derive(Clone)]
pub(crate) struct Admin {
    pub(crate) coin_id: CoinId,
    pub(crate) coins: Arc<Coins>,
    /// The `control` of every coin, for health reports.
    pub(crate) controls: Arc<BTreeMap<CoinId, Arc<dyn ClusterControl>>>,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) reader: Reader,
    pub(crate) control: Arc<dyn ClusterControl>,
    pub(super) drain: Arc<dyn DrainControl>,
    pub(crate) issuer: Arc<dyn TokenIssuer>,
    pub(super) bans: Arc<dyn LocalBans>,
    pub(super) payouts: Arc<dyn PayoutInsight>,
    pub(super) backups: Arc<dyn BackupControl>,
    pub(super) verifier: Arc<dyn super::Verifier>,
    pub(crate) accounts: Option<Accounts>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(super) forecasts: Arc<Unfinished>,
    pub(super) census: Arc<Census>,
    /// Held from the look at what is in force to the answer, so that changes through this node
    /// come one after the other. Each coin has its own, because a change may wait for a wallet.
    turn: Arc<Mutex<()>>,
}

/// Who is at the other end.
#[derive(Clone)]
pub(crate) enum Peer {
    /// A user of this machine, by the word of the system.
    Socket { uid: u32 },
    /// An operator who is logged in to the panel.
    Panel(Arc<Caller>),
}

/// Who asks for a change: on the socket by his own word, in the panel by his session.
pub(super) struct Author {
    pub(super) name: String,
    /// None in the panel.
    pub(super) uid: Option<u32>,
    /// None on the socket.
    session_hash: Option<[u8; 32]>,
    /// The settings that an operator in the panel saw, when the change is meant for no others.
    pub(super) seen: Option<Settings>,
}

impl Author {
    /// Checks the name and the reason: both are kept for ever and shown on terminals and pages.
    pub(super) fn new(name: String, reason: &str, peer: Peer) -> Result<Self, Problem> {
        check_line("reason", reason, REASON_BYTES_MAX)?;
        Self::without_reason(name, peer)
    }

    /// For what is not kept in the books.
    pub(super) fn without_reason(name: String, peer: Peer) -> Result<Self, Problem> {
        let (name, uid, session_hash) = match peer {
            Peer::Socket { uid } => (name, Some(uid), None),
            Peer::Panel(caller) if name.is_empty() => {
                (caller.name.clone(), None, Some(caller.hash))
            }
            Peer::Panel(_) => {
                let detail = "author: must be omitted; the admin panel uses the logged-in account";
                return Err(Problem::new(problem::BAD_BODY, detail));
            }
        };
        check_line("author", &name, AUTHOR_BYTES_MAX)?;
        Ok(Self { name, uid, session_hash, seen: None })
    }

    /// What comes from the panel has its session and role judged at its place in the log.
    fn wrap(&self, body: Body) -> Body {
        match (&self.session_hash, &self.seen) {
            (None, _) => body,
            (Some(hash), None) => by_operator(hash, body),
            (Some(hash), Some(seen)) => by_operator_seeing(hash, seen.clone(), body),
        }
    }
}

impl Admin {
    /// One value for each coin, in the order of the parts. They share their read turns.
    pub(super) fn for_each_coin(parts: AdminParts) -> Vec<Self> {
        let reader = Reader::new(Arc::clone(&parts.cluster), READS_MAX, MIN_INDEX_TIMEOUT);
        let coins = Coins::new(&reader, parts.coins.iter().map(|coin| coin.id));
        let controls = parts.coins.iter().map(|it| (it.id, Arc::clone(&it.control)));
        let controls = Arc::new(BTreeMap::from_iter(controls));
        let admins = parts.coins.into_iter().map(|coin| {
            let cluster = CoinCluster::of(Arc::clone(&parts.cluster), coin.id);
            Self {
                coin_id: coin.id,
                coins: Arc::clone(&coins),
                controls: Arc::clone(&controls),
                reader: reader.over(&cluster),
                cluster,
                control: coin.control,
                drain: Arc::clone(&parts.drain),
                bans: coin.bans,
                issuer: coin.issuer,
                payouts: coin.payouts,
                backups: Arc::clone(&parts.backups),
                verifier: Arc::clone(&parts.verifier),
                accounts: parts.accounts.clone(),
                clock: Arc::clone(&parts.clock),
                forecasts: Arc::default(),
                census: Arc::default(),
                turn: Arc::default(),
            }
        });
        admins.collect()
    }

    /// The currency of this coin's amounts.
    pub(super) fn currency(&self) -> Result<Currency, Problem> {
        Ok(self.coins.get(self.coin_id)?.params.currency)
    }

    /// The time that goes into commands.
    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    /// Catches up with the leader, if there is one, and says so.
    pub(super) async fn source(&self) -> Source {
        let is_current = self.cluster.linearize().await.is_ok();
        Source::new(self.cluster.leadership(), is_current)
    }

    /// The settings in force, as this node knows them.
    pub(super) async fn settings(
        &self,
        min_index: Option<u64>,
    ) -> Result<At<Option<Settings>>, Problem> {
        self.reader.read(min_index, |view| view.settings()).await
    }

    /// The open payout, for a request that names none.
    pub(super) async fn open_payout_id(&self) -> Result<u64, Problem> {
        self.catch_up().await?;
        let open = self.reader.read(None, |view| view.open_payouts()).await?;
        let problem = match open.value.as_slice() {
            [only] => return Ok(only.id),
            [] => Problem::new(problem::OVERTAKEN, "there is no open payout"),
            several => {
                let ids = Vec::from_iter(several.iter().map(|payout| payout.id.to_string()));
                let ids = ids.join(", ");
                let detail = format!("payout_id: several payouts are open; specify one of {ids}");
                Problem::new(problem::BAD_BODY, detail)
            }
        };
        Err(problem.at(open.index))
    }

    /// Waits for the change before this one.
    pub(super) async fn turn(&self) -> Result<MutexGuard<'_, ()>, Problem> {
        let turn = tokio::time::timeout(TURN_TIMEOUT, self.turn.lock()).await;
        turn.map_err(|_| {
            Problem::new(problem::BUSY, "another change is in progress; nothing has changed")
        })
    }

    /// Proposes a change and says what became of it.
    pub(super) async fn propose(
        &self,
        author: &Author,
        change: ChangeKind,
        body: Body,
    ) -> Result<Changed, Problem> {
        super::credited::check(self, &body).await?;
        let command = compose(author.name.as_str(), self.clock.now_ms(), author.wrap(body));
        let Author { name, uid, .. } = author;
        match proposing::propose(&*self.cluster, command, Audience::Operator).await {
            Ok(index) => {
                let word = change.word();
                tracing::info!(author = name, uid, change = word, index, "operator change applied");
                Ok(Changed { index, change: change.into(), payout_id: None })
            }
            Err(problem) => {
                tracing::warn!(
                    author = name,
                    uid,
                    change = change.word(),
                    problem = problem.detail(),
                    "operator change rejected or not committed"
                );
                Err(problem)
            }
        }
    }

    /// Waits until this node knows everything that was committed before.
    pub(super) async fn catch_up(&self) -> Result<(), Problem> {
        let caught_up = self.cluster.linearize().await;
        caught_up.map(drop).map_err(|error| {
            let detail = format!("{error}; nothing was proposed and nothing has changed");
            Problem::new(problem::NOT_ACCEPTED, detail)
        })
    }
}

impl IntoResponse for Changed {
    fn into_response(self) -> Response {
        let index = HeaderValue::from(self.index);
        ([(INDEX_HEADER, index)], axum::Json(self)).into_response()
    }
}

pub(super) fn check_line(field: &str, given: &str, bytes_max: usize) -> Result<(), Problem> {
    let problem = if trimmed(given).is_empty() {
        "must not be empty".to_owned()
    } else if given.len() > bytes_max {
        format!("is {} bytes long; the maximum is {bytes_max}", given.len())
    } else if given.chars().any(is_break) {
        // What else nobody sees comes with pictures and some scripts, and the ledger leaves it out.
        "must be a single line without control characters".to_owned()
    } else {
        return Ok(());
    };
    Err(Problem::field(field, problem))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_is_one_line_of_whatever_people_write() {
        for fine in ["it works \u{2764}\u{fe0f}", "می\u{200c}خواهم"] {
            assert!(check_line("reason", fine, 500).is_ok(), "{fine}");
        }
        for wrong in [" ", "\u{200b}", "two\nlines", "a\u{2028}b", "\u{1b}[2J"] {
            assert!(check_line("reason", wrong, 500).is_err(), "{wrong:?}");
        }
    }
}
