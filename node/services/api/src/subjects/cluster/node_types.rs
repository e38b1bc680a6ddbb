//! Local state and readiness of the responding node.

use raftpool_alarms::{AlarmKind, Subject};
use raftpool_coin_traits::Condition;
use raftpool_ledger::cluster::Leadership;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::number::age_ms;
use crate::foundation::node::info::NodeInfo;

pub use raftpool_health::Daemon;

/// Local state of the responding node. It is not part of the ledger.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Node {
    /// Node ID.
    pub id: u64,
    /// ID of the leader, if this node knows it.
    pub leader_id: Option<u64>,
    /// Current Raft term.
    pub term: u64,
    /// Version of the running binary.
    pub version: String,
    /// Source revision of the running binary.
    pub revision: Option<String>,
    /// Start time of the process.
    pub started_at_ms: u64,
    /// This node's clock at the time of the response. The site calculates ages from this value.
    pub now_ms: u64,
    /// Number of open miner connections to this node.
    pub miner_connections: u64,
    /// The node's daemons, in order of preference. Each is named by its position, such as
    /// "daemon 1".
    pub daemons: Vec<Daemon>,
    /// The block template that the node's miners are working on.
    pub template: Option<Template>,
    /// Number of heights after which a block's position in the chain is final.
    pub stability_heights: u64,
    /// The kind of the current payout step, such as "waiting".
    pub payout_status: String,
    /// Payout alarms that need an operator's attention, each as `KIND: TITLE`; empty if there are
    /// none.
    pub payout_alarms: Vec<String>,
}

/// The latest block template.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Template {
    /// Height of the block being mined.
    pub height: u64,
    /// Topoheight of the chain when the template was created.
    pub topoheight: u64,
    /// Network difficulty, in expected hashes, as a decimal string.
    pub network_difficulty: String,
    /// Name of the proof-of-work algorithm.
    pub algorithm: String,
    /// Age of the template.
    pub age_ms: u64,
}

/// Readiness of the node, with the result of each condition.
#[derive(Debug, Serialize)]
pub struct Readiness {
    /// Whether all conditions other than hints are met.
    pub ready: bool,
    pub conditions: Vec<Condition>,
}

impl Node {
    pub(crate) fn new(info: NodeInfo, leadership: Leadership, now_ms: u64) -> Self {
        let template = info.template.map(|template| Template {
            height: template.height,
            topoheight: template.topoheight,
            network_difficulty: template.network_difficulty,
            algorithm: template.algorithm,
            age_ms: age_ms(now_ms, template.received_at_ms),
        });
        Self {
            id: leadership.node_id,
            leader_id: leadership.leader_id,
            term: leadership.term,
            version: info.build.version,
            revision: info.build.revision,
            started_at_ms: info.started_at_ms,
            now_ms,
            miner_connections: info.miner_connections,
            daemons: (1..).zip(&info.daemons).map(public_daemon).collect(),
            template,
            stability_heights: info.stability_heights,
            payout_status: info.payout.status.to_owned(),
            payout_alarms: info.payout.alarms.into_iter().map(public_alarm).collect(),
        }
    }
}

/// Omits the daemon's name and its error, which contain its address.
fn public_daemon((position, daemon): (usize, &Daemon)) -> Daemon {
    Daemon {
        name: format!("daemon {position}"),
        healthy: daemon.healthy,
        height: daemon.height,
        problem: daemon.problem.is_some().then(|| "the daemon is not in use".to_owned()),
    }
}

fn public_alarm(kind: AlarmKind) -> String {
    format!("{kind}: {}", Subject::Alarm(kind).title())
}

impl From<Vec<Condition>> for Readiness {
    fn from(conditions: Vec<Condition>) -> Self {
        Self { ready: conditions.iter().all(Condition::is_satisfied), conditions }
    }
}
