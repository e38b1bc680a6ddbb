//! What the node reports from its memory.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{BanKind, BanKindName, ProtocolName};
use crate::foundation::dto::keys::RejectCounts;

/// A ban that applies on one node only: an IP address, or a worker whose ban could not be stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeBan {
    /// The type of ban.
    pub kind: BanKindName,
    /// The miner's address; null for an IP address.
    pub miner: Option<String>,
    /// The worker's name; null for an IP address.
    pub worker: Option<String>,
    /// The IP address, or the first address of a /64 network; null for a worker.
    #[schema(value_type = Option<String>)]
    pub ip: Option<IpAddr>,
    /// Reason for the ban.
    pub reason: String,
    /// Expiry time of the ban.
    pub until_ms: u64,
}

/// The logins and shares of one worker, or the connections from one IP address, that a node
/// rejected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeRejection {
    /// ID of the node.
    pub node_id: u64,
    /// The IP address, or the first address of a /64 network.
    #[schema(value_type = String)]
    pub ip: IpAddr,
    /// The miner's address; null if the mistake preceded a valid one.
    pub miner: Option<String>,
    /// The invalid address of a login; null if it had a valid one or none. It ends with "…" if the
    /// node has not kept all of it, because the rest may be a secret.
    #[serde(default)]
    pub invalid_address: Option<String>,
    /// The worker's name, as sent at login; null without either address.
    pub worker: Option<String>,
    /// Number of rejections.
    pub count: u64,
    /// Time of the last rejection.
    pub last_at_ms: u64,
    /// The last error message sent to the miner.
    pub last_message: String,
}

impl NodeRejection {
    /// Returns whether `text`, in lower case, has the start of an invalid address that was cut.
    pub fn is_continued_by(invalid_address: &str, text: &str) -> bool {
        let start = invalid_address.strip_suffix('…').filter(|start| !start.is_empty());
        start.is_some_and(|start| text.contains(&start.to_lowercase()))
    }
}

/// The connections of a worker from one IP address to one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WorkerSource {
    /// ID of the node.
    pub node_id: u64,
    /// The miner's IP address; behind a trusted proxy, the one that the proxy reports.
    pub ip: String,
    /// Number of open connections.
    pub connections: u64,
    /// The mining program of the newest connection; absent if it named none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_agent: Option<String>,
}

/// The connections, logins and requests from one IP address that one coin's ports rejected for one
/// reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct IpRejection {
    /// The reason, as in the node's log, such as `tls_on_plain` or `address`.
    pub reason: &'static str,
    /// Number of rejections.
    pub count: u64,
    /// Time of the last rejection.
    pub last_at_ms: u64,
    /// Description of the last mistake.
    pub last_message: String,
}

/// The rejections of one worker.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = RefusedWorker)]
pub struct RejectedWorker {
    /// Worker name, as sent at login.
    pub name: String,
    /// Time of the first rejection.
    pub first_at_ms: u64,
    /// Time of the last rejection.
    pub last_at_ms: u64,
    /// Rejected shares by reason, counted until the worker's first accepted share.
    #[schema(value_type = RejectCounts)]
    pub rejects: BTreeMap<&'static str, u64>,
    /// Rejected logins, by reason.
    pub logins: BTreeMap<&'static str, u64>,
    /// The reason for the last rejection, as in `logins`; null if that was of a share.
    pub last_login_reason: Option<&'static str>,
    /// The last error message sent to the miner.
    pub last_words: String,
}

/// An open session of a worker.
#[derive(Debug, Serialize, ToSchema)]
pub struct Session {
    /// Mining protocol.
    pub protocol: ProtocolName,
    /// Whether the connection uses TLS, as seen by the node.
    pub is_tls: bool,
    /// User agent of the mining software; null if it sent none.
    pub user_agent: Option<String>,
    /// Connection time.
    pub connected_at_ms: u64,
    /// Difficulty of the latest job; null before the first job.
    pub difficulty: Option<Decimal>,
    /// Arrival time of the last accepted share; null before the first.
    pub last_share_at_ms: Option<u64>,
    /// Accepted shares in this session.
    pub accepted: u64,
    /// Rejected shares in this session, by reason.
    #[schema(value_type = RejectCounts)]
    pub rejects: BTreeMap<&'static str, u64>,
}

/// A membership change or other cluster-wide operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum MemberChange {
    /// Bootstraps a cluster on the receiving node, which must be waiting with an empty data
    /// directory.
    Init,
    /// Adds a node that is waiting with an empty data directory, as a learner.
    Add {
        /// Must match the ID in the node's certificate.
        node_id: u64,
        /// The node's peer address.
        address: String,
    },
    /// Records an invitation with which one node can join.
    Invite {
        /// BLAKE3 hash of the invitation's secret, in hexadecimal.
        hash: String,
        lifetime_ms: u64,
        /// The voter that the new node replaces.
        #[serde(default)]
        replaces_node_id: Option<u64>,
        #[serde(default)]
        is_mining_only: bool,
        /// One line, recorded in the ledger.
        reason: String,
    },
    /// Makes an unused invitation unusable.
    CancelInvitation {
        /// See `NodeInvitation::id`.
        id: String,
        /// One line, recorded in the ledger.
        reason: String,
    },
    /// Replaces the CA and every member's certificate, and cancels all invitations.
    RotateCa {
        /// The current CA's key, for a node that does not hold it. It is not stored.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        ca_key: Option<PrivateKey>,
    },
    /// Gives the receiving node's consent to one rotation without the CA key.
    AllowRotation {
        /// The voter that may coordinate it.
        node_id: u64,
    },
    /// Reports how far the receiving node has joined, and changes nothing.
    JoinStatus,
    /// Promotes learners to voters.
    Promote {
        node_ids: Vec<u64>,
        /// Proceed even if the result is two voters.
        #[serde(default)]
        is_forced: bool,
    },
    /// Replaces a member with a node that is waiting with an empty data directory.
    Replace {
        old_node_id: u64,
        new_node_id: u64,
        /// The new node's peer address.
        address: String,
    },
    /// Removes a node permanently.
    Remove {
        node_id: u64,
        /// Proceed even if two voters remain.
        #[serde(default)]
        is_forced: bool,
    },
    /// Makes a learner a mining-only node, permanently.
    Restrict {
        node_id: u64,
        /// One line, recorded in the ledger.
        reason: String,
    },
    /// Transfers leadership to another node.
    Transfer { node_id: u64 },
    /// Revokes all of a member's certificates that are older than its current one.
    Revoke { node_id: u64 },
    /// Enables commands up to the highest version that the receiving node supports, provided that
    /// every member supports it.
    Finalize {
        /// Only check whether finalizing is possible.
        #[serde(default)]
        is_check: bool,
        /// One line, recorded in the ledger unless `is_check` is set.
        #[serde(default)]
        reason: String,
    },
    /// Has the leader replace the site's ACME certificate now.
    RenewCertificate {
        /// A random number, which stays the same when the request is repeated.
        id: u64,
        /// Order with a new ACME account, and then deactivate the current one.
        replaces_account: bool,
        /// Revoke the current certificate once it is replaced.
        revokes_certificate: bool,
    },
    /// Rewinds the ledger time to the receiving node's clock.
    SetTime {
        /// One line, recorded in the ledger.
        reason: String,
        /// Trust that clock even if neither the chain nor the other nodes confirm it.
        #[serde(default)]
        is_forced: bool,
    },
}

/// A private key as PEM. Changes are logged, so its `Debug` output omits it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrivateKey(pub String);

impl MemberChange {
    /// Returns the last segment of the endpoint's path under `/admin/v1/cluster/`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Init => "init",
            Self::Add { .. } => "add",
            Self::Invite { .. } => "invite",
            Self::CancelInvitation { .. } => "cancel-invitation",
            Self::RotateCa { .. } => "rotate-ca",
            Self::AllowRotation { .. } => "allow-rotation",
            Self::JoinStatus => "join-status",
            Self::Promote { .. } => "promote",
            Self::Replace { .. } => "replace",
            Self::Remove { .. } => "remove",
            Self::Restrict { .. } => "restrict",
            Self::Transfer { .. } => "transfer",
            Self::Revoke { .. } => "revoke",
            Self::Finalize { .. } => "finalize",
            Self::RenewCertificate { .. } => "renew-certificate",
            Self::SetTime { .. } => "set-time",
        }
    }
}

impl std::fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PrivateKey")
    }
}

impl NodeBan {
    /// A worker whose ban could not be stored.
    pub fn of_worker(miner: String, worker: String, reason: String, until_ms: u64) -> Self {
        Self {
            kind: BanKind::Worker.into(),
            miner: Some(miner),
            worker: Some(worker),
            ip: None,
            reason,
            until_ms,
        }
    }

    /// Creates a ban of an IP address, or of a /64 identified by its first address.
    pub fn of_ip(ip: IpAddr, reason: String, until_ms: u64) -> Self {
        Self { kind: BanKind::Ip.into(), miner: None, worker: None, ip: Some(ip), reason, until_ms }
    }
}
