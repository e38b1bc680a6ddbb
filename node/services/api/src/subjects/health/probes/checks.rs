//! The readiness checks, and which of them apply to each kind of traffic.

use std::sync::Arc;
use std::time::Duration;

use raftpool_coin_traits::Condition;
use raftpool_ledger::Cluster;

use crate::foundation::dto::open_enum::ApiEnum;
use crate::foundation::node::info::NodeInfoSource;
use crate::foundation::privacy::redact;
use crate::foundation::{EnumParam, Reader};

/// How long a public probe waits for the ledger to redact a detail.
const REDACTION_TIMEOUT: Duration = Duration::from_secs(1);

/// The kind of traffic that readiness is checked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Everything,
    Stratum,
    Api,
    /// Traffic that must reach the leader.
    Leader,
}

/// The values of the `for` parameter.
impl ApiEnum for Purpose {
    const NAME: &'static str = "Purpose";
    const DESCRIPTION: &'static str = "The kind of traffic to check this node's readiness for.";

    fn all() -> impl Iterator<Item = Self> {
        // `Everything` is selected by omitting the parameter.
        [Self::Stratum, Self::Api, Self::Leader].into_iter()
    }

    fn wire_name(self) -> &'static str {
        match self {
            Self::Everything => "everything",
            Self::Stratum => "stratum",
            Self::Api => "api",
            Self::Leader => "leader",
        }
    }
}

impl EnumParam for Purpose {}

impl Purpose {
    /// Returns whether the named node condition applies to this purpose.
    fn requires(self, name: &str) -> bool {
        match self {
            Self::Everything => true,
            Self::Stratum => !matches!(name, "daemon" | "payouts"),
            Self::Api => matches!(name, "storage" | "caught_up"),
            // A partitioned node may still believe that it is the leader.
            Self::Leader => matches!(name, "quorum_confirmed" | "storage"),
        }
    }
}

/// Returns whether a node's own conditions let `/readyz?for=stratum` pass.
pub fn is_ready_for_miners(conditions: &[Condition]) -> bool {
    conditions.iter().filter(|it| Purpose::Stratum.requires(it.name)).all(Condition::is_satisfied)
}

/// Runs the health checks of one coin.
pub(crate) struct Checks {
    cluster: Arc<dyn Cluster>,
    live: Arc<dyn NodeInfoSource>,
    reader: Reader,
}

impl Checks {
    pub(crate) fn new(
        cluster: Arc<dyn Cluster>,
        live: Arc<dyn NodeInfoSource>,
        reader: Reader,
    ) -> Arc<Self> {
        Arc::new(Self { cluster, live, reader })
    }

    pub(super) fn liveness(&self) -> Condition {
        self.live.liveness()
    }

    /// Evaluates every condition that applies to `purpose`.
    pub(super) async fn readiness(&self, purpose: Purpose) -> Vec<Condition> {
        let mut conditions = match purpose {
            Purpose::Everything => vec![self.ledger_readable().await, self.leader_known()],
            Purpose::Stratum => vec![self.leader_known()],
            Purpose::Api => vec![self.ledger_readable().await],
            Purpose::Leader => vec![self.is_leader()],
        };
        let live = self.live.conditions().into_iter();
        conditions.extend(live.filter(|condition| purpose.requires(condition.name)));
        conditions
    }

    /// Removes hidden addresses from the `payouts` condition, the only one that can name a miner.
    pub(super) async fn redact(&self, conditions: &mut [Condition]) {
        for condition in conditions.iter_mut().filter(|it| it.name == "payouts") {
            let mut detail = std::mem::take(&mut condition.detail);
            let read = self.reader.read(None, move |view| {
                redact(view, &mut detail)?;
                Ok(detail)
            });
            condition.detail = match tokio::time::timeout(REDACTION_TIMEOUT, read).await {
                Ok(Ok(redacted)) => redacted.value,
                _ => "withheld because the ledger cannot be read".into(),
            };
        }
    }

    async fn ledger_readable(&self) -> Condition {
        const NAME: &str = "ledger_readable";
        match self.reader.read(None, |view| view.settings()).await {
            Ok(read) if read.value.is_some() => {
                Condition::new(NAME, true, format!("read at index {}", read.index))
            }
            Ok(_) => Condition::new(NAME, false, "the pool has no settings yet"),
            Err(_) => Condition::new(NAME, false, "this node cannot currently read its ledger"),
        }
    }

    /// Only a hint, because the node keeps its miners during an election.
    fn leader_known(&self) -> Condition {
        const NAME: &str = "leader_known";
        let leadership = self.cluster.leadership();
        let term = leadership.term;
        match leadership.leader_id {
            Some(id) => {
                Condition::hint(NAME, true, format!("node {id} is the leader in term {term}"))
            }
            None => Condition::hint(NAME, false, format!("no leader is known in term {term}")),
        }
    }

    fn is_leader(&self) -> Condition {
        let leadership = self.cluster.leadership();
        let detail = match leadership.leader_id {
            Some(id) => format!("node {id} is the leader in term {}", leadership.term),
            None => format!("no leader is known in term {}", leadership.term),
        };
        Condition::new("leads", leadership.is_leader(), detail)
    }
}
