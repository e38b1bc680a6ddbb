//! Types for operators: accounts, miners, pool health and account management.

use raftpool_alarms::{Alarm, AlarmKind, Alert, Effect};
use raftpool_ledger::command::{CredentialKind, Role, UserState};
use raftpool_ledger::{users, view};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::health::{AWAITS_RECOVERY, NOT_SERVING};
use crate::accounts::Accounts;
use crate::admin::types::Source;
use crate::cluster::node_types::Daemon;
use crate::cluster::service::Service;
use crate::cluster::types::ClusterStatus;
use crate::dto::enums::OperatorRoleName;
use crate::dto::{Decimal, Page};
use crate::owners::destination_types::PaymentDestination;
use crate::pool::types::Active;
use crate::price::types::Price;
use crate::series::types::Series;
use crate::settings::types::SettingField;

/// Response of `GET /admin/v1/operator`: the operator who is logged in to the admin panel.
#[derive(Debug, Serialize, ToSchema)]
pub struct Operator {
    /// Username, which is recorded as the author of the operator's changes.
    pub name: String,
    /// The operator's role.
    pub role: OperatorRoleName,
    /// Whether two-factor authentication (2FA) is enabled.
    pub has_second_factor: bool,
    /// The endpoints to which the role may send POST requests. The price's is omitted while the
    /// price can be changed only on the command line.
    pub may_post: Vec<String>,
    /// The endpoints of `may_post` that reject this operator until their 2FA is set up and counts.
    pub blocked_by_second_factor: Vec<String>,
    /// When the operator's first 2FA method starts to count; null unless changes wait for that.
    pub second_factor_counts_from_ms: Option<u64>,
    /// Whether miners can contact the pool: it has `public.contact_url` or a footer link.
    pub has_contact: bool,
    /// Form fields for the settings that this node supports.
    pub setting_fields: Vec<SettingField>,
    /// The currencies whose amounts have no decimals; all others have two.
    pub whole_currencies: Vec<&'static str>,
    /// URL of the public site, where operators set up 2FA; null if it is not configured.
    pub site_url: Option<String>,
    /// Current time on the responding node.
    pub now_ms: u64,
}

/// Response of `GET /admin/v1/overview`: the main figures of one coin.
#[derive(Debug, Serialize, ToSchema)]
pub struct PoolOverview {
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Online miners and workers; at most ten seconds old.
    pub active: Active,
    /// The pool's work in the last 24 hours, by hour.
    pub series: Series,
    /// Total owed to miners.
    pub liabilities_atomic: Decimal,
    /// The price in use; null if there is none.
    pub price: Option<Price>,
}

/// Response of `GET /admin/v1/health`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolHealth {
    /// Whether no node accepts this coin's shares, for any reason.
    #[serde(default)]
    pub is_mining_stopped: bool,
    /// Whether this coin's payouts are paused, waiting for an operator, or stuck.
    #[serde(default)]
    pub are_payouts_delayed: bool,
    /// Findings that need attention, most severe first.
    pub findings: Vec<HealthFinding>,
    /// Status of the cluster and its nodes.
    pub cluster: ClusterStatus,
    /// Describes each node whose public name is missing or repeated.
    #[serde(default)]
    pub public_name_problems: Vec<String>,
}

impl PoolHealth {
    /// Describes the status of the named coin, which has the findings of all coins.
    pub fn new(cluster: ClusterStatus, coin: &str) -> Self {
        let Service { is_mining_stopped, are_payouts_delayed } = Service::of_coin(&cluster, coin);
        let findings = cluster.findings.clone();
        let public_name_problems = cluster.public_name_problems();
        Self { is_mining_stopped, are_payouts_delayed, findings, cluster, public_name_problems }
    }
}

/// Severity of a finding. The most severe sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Shares or funds are at risk, and an operator must act now.
    Critical,
    /// Today.
    Warning,
    /// May be intentional.
    Info,
}

impl From<raftpool_alarms::Severity> for Severity {
    fn from(severity: raftpool_alarms::Severity) -> Self {
        match severity {
            raftpool_alarms::Severity::Critical => Self::Critical,
            raftpool_alarms::Severity::Warning => Self::Warning,
            raftpool_alarms::Severity::Info => Self::Info,
        }
    }
}

/// A health finding that needs attention.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HealthFinding {
    /// Unique key, which stays the same for as long as the finding persists.
    pub key: String,
    /// Severity of the finding.
    pub severity: Severity,
    /// ID of the affected or reporting node; null for the pool as a whole.
    pub node_id: Option<u64>,
    /// Description of the finding.
    pub summary: String,
    /// Name of the runbook; null if the summary is sufficient.
    pub runbook: Option<String>,
    /// Name of the fault or alarm, if the finding is one that a node reports.
    #[serde(default)]
    pub fault: Option<String>,
    /// Name of the affected coin; null if the pool has only one, or if the finding concerns all.
    #[serde(default)]
    pub coin: Option<String>,
}

impl HealthFinding {
    /// Returns the finding's alert, unless it has none or one that only another release knows.
    pub fn alert(&self) -> Option<Alert> {
        Alert::from_name(self.runbook.as_deref()?)
    }

    /// Returns the kind of alarm that a node reported, if this release knows it.
    pub fn kind(&self) -> Option<AlarmKind> {
        AlarmKind::from_name(self.fault.as_deref()?)
    }

    /// Returns the effect on miners. A kind or alert that only another release knows has none.
    pub fn effect(&self) -> Effect {
        let effect = match self.fault {
            Some(_) => self.kind().map(AlarmKind::effect),
            None => self.alert().map(|alert| alert.row().effect),
        };
        effect.unwrap_or(Effect::NoEffect)
    }

    /// Returns whether the finding is that a node is not serving miners, which has no alert.
    pub fn is_not_serving(&self) -> bool {
        self.runbook.is_none() && self.key.rsplit('/').next() == Some(NOT_SERVING)
    }

    /// Returns whether the finding is that a restored ledger awaits `payout recover`.
    pub fn awaits_recovery(&self) -> bool {
        self.key.rsplit('/').next() == Some(AWAITS_RECOVERY)
    }

    /// Formats the finding as one line, prefixed with its node and fault name.
    pub fn line(&self) -> String {
        let node = self.node_id.map(|id| format!("node {id}"));
        let parts = node.iter().chain(&self.fault).chain([&self.summary]);
        Vec::from_iter(parts.map(String::as_str)).join(": ")
    }
}

/// Response of `GET /admin/v1/runbooks/{name}`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Runbook {
    /// The runbook, in Markdown.
    pub markdown: String,
}

/// A node's report of its own health. Nodes of different versions read each other's reports.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Vitals)]
pub struct NodeHealth {
    /// The node's own daemons.
    pub daemons: Vec<Daemon>,
    /// The node's errors and alarms.
    pub faults: Vec<Fault>,
    /// The node's health metrics.
    pub gauges: Gauges,
}

/// An error or alarm of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Fault {
    /// Name of the error or alarm, in snake case.
    pub kind: String,
    /// Description and suggested remedy.
    pub detail: String,
}

impl From<Alarm> for Fault {
    fn from(alarm: Alarm) -> Self {
        Self { kind: alarm.kind.as_str().into(), detail: alarm.detail }
    }
}

/// The metrics used to assess a node's health. A value is null if it does not apply to the node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Gauges {
    /// Creation time of the latest backup.
    pub backup_at_ms: Option<u64>,
    /// Creation time of the latest backup that was copied off the node.
    pub backup_copied_at_ms: Option<u64>,
    /// Number of failed backups since the node started.
    pub backup_failures: u64,
    /// Number of failed attempts to copy a backup since the node started.
    pub backup_copy_failures: u64,
    /// Forecast time until the disk of the data directory is full; null if it is not growing or was
    /// observed for less than 2 days.
    pub disk_full_in_ms: Option<u64>,
    /// The same forecast for the disk of the backup directory.
    pub backup_disk_full_in_ms: Option<u64>,
    /// The node's certificates.
    pub certificates: Vec<Certificate>,
    /// Whether there is a problem with the node's API certificate.
    pub is_api_certificate_faulty: bool,
    /// Wallet balance before the latest payout that the node checked.
    pub wallet_atomic: Option<Decimal>,
    /// Time at which that balance was read.
    pub wallet_at_ms: Option<u64>,
    /// Age of the latest block template.
    pub template_age_ms: Option<u64>,
    /// Time of the last fatal storage or consensus error.
    pub stopped_at_ms: Option<u64>,
    /// Whether the node cannot read its ledger.
    pub is_ledger_unreadable: bool,
    /// How long the oldest pending notification has been due.
    pub notice_wait_ms: Option<u64>,
    /// Number of shares per second that the node can verify; null before its first share.
    pub verification_capacity: Option<u64>,
    /// Utilization of that capacity, in percent.
    pub verification_percent: Option<u64>,
    /// Target interval between a worker's shares under the current load.
    pub share_interval_ms: Option<u64>,
}

/// A certificate of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Certificate {
    /// Purpose of the certificate: "api", "stratum", "peer" or "authority" (the certificate
    /// authority).
    pub purpose: String,
    /// Expiry time.
    pub expires_at_ms: u64,
}

/// Response of `GET /admin/v1/miners`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinersFound {
    /// The miners, ordered by address. A page of search results may be short or empty even if more
    /// pages follow.
    #[serde(flatten)]
    pub miners: Page<MinerFound>,
}

/// A miner in the operator's list, which includes miners hidden from the public.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerFound {
    /// The miner's address.
    pub address: String,
    /// Balance available for payout.
    pub balance_atomic: Decimal,
    /// Total amount paid to the miner.
    pub paid_atomic: Decimal,
    /// Time of the last accepted share.
    pub last_share_ms: u64,
    /// Whether the miner's payouts are on hold.
    pub is_held: bool,
}

/// Response of `GET /admin/v1/users`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Users {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The accounts, ordered by username.
    #[serde(flatten)]
    pub users: Page<UserRow>,
}

/// Summary of a user account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserRow {
    /// Username.
    pub name: String,
    /// Operator role; null for a miner's account.
    pub role: Option<OperatorRoleName>,
    /// Whether the account is suspended and cannot log in.
    pub is_suspended: bool,
    /// Whether the account awaits operator approval.
    pub is_pending: bool,
    /// Whether the account has TOTP or a passkey.
    pub has_second_factor: bool,
    /// Creation time.
    pub created_at_ms: u64,
}

/// Details of a user account for operators, excluding secrets and contacts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserDetail {
    /// Summary of the account.
    #[serde(flatten)]
    pub row: UserRow,
    /// Whether an authenticator app is set up.
    pub has_totp: bool,
    /// Number of passkeys.
    pub passkeys: u64,
    /// Number of active sessions.
    pub sessions: u64,
    /// Time of the last login or change.
    pub active_at_ms: u64,
    /// End of the lockout caused by wrong passwords or codes; null if the account is not locked.
    pub locked_until_ms: Option<u64>,
    /// The addresses that the account tracks or owns.
    pub addresses: Vec<UserAddress>,
}

/// An address of an account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserAddress {
    /// Wallet address.
    pub address: String,
    /// Whether the account has proved ownership with a wallet signature. Otherwise it only tracks
    /// the address, which any account can do.
    pub is_owned: bool,
    /// The PayPal or Stripe account that the account has chosen for it; null if there is none.
    #[serde(default)]
    pub destination: Option<PaymentDestination>,
}

/// Request body for `POST /admin/v1/users/create`. No `Debug`, to keep the password out of logs.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CreateUserRequest {
    pub author: String,
    pub reason: String,
    /// Username.
    pub name: String,
    pub password: String,
    /// Null or "none" for a miner's account.
    pub role: Option<String>,
}

/// Request body for `POST /admin/v1/users/role`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Username.
    pub name: String,
    /// The new role; null or "none" removes the role.
    pub role: Option<String>,
}

/// Request body for `POST /admin/v1/users/suspend`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SuspendRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Username.
    pub name: String,
    /// True suspends the account. False activates it, including an account that awaits approval.
    pub is_suspended: bool,
}

/// Request body for `POST /admin/v1/users/password`. No `Debug`, to keep the password out of logs.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PasswordRequest {
    pub author: String,
    pub reason: String,
    /// Username.
    pub name: String,
    /// The new password.
    pub password: String,
}

/// Request body for `POST /admin/v1/users/reset-factors`, `.../unlock`, `.../log-out` and
/// `.../delete`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UserRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Username.
    pub name: String,
}

/// Request body for `POST /admin/v1/users/reseal`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResealRequest {
    /// Author of the change.
    pub author: String,
    /// The `next_after` of the previous step; null for the first step.
    pub after: Option<String>,
}

/// The result of one step of re-encrypting the accounts with the current key.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ResealStep {
    /// ID of the current key.
    pub key_id: u32,
    /// Number of values that this step re-encrypted.
    pub resealed: u64,
    /// Number of values that are still encrypted with other keys.
    pub left: u64,
    /// Cursor for the next step; null after the last account.
    pub next_after: Option<String>,
}

impl MinerFound {
    pub(crate) fn new(miner: view::Miner, terms: &view::MinerSettings) -> Self {
        Self {
            address: miner.address,
            balance_atomic: miner.balance_atomic.into(),
            paid_atomic: miner.paid_atomic.into(),
            last_share_ms: miner.last_share_ms,
            is_held: terms.hold.is_some(),
        }
    }
}

impl From<&view::User> for UserRow {
    fn from(user: &view::User) -> Self {
        Self {
            name: user.name.clone(),
            role: (user.role() != Role::None).then(|| user.role().into()),
            is_suspended: user.state() == UserState::Suspended,
            is_pending: user.state() == UserState::Pending,
            has_second_factor: users::has_second_factor(user),
            created_at_ms: user.registered_at_ms,
        }
    }
}

impl UserDetail {
    pub(crate) fn new(user: &view::User, accounts: Option<&Accounts>, now_ms: u64) -> Self {
        let to_destination = |stored| PaymentDestination::new(accounts, user.id, stored, now_ms);
        let sessions = user.credentials.iter().filter(|credential| {
            let kinds = [CredentialKind::Session, CredentialKind::PanelSession];
            kinds.contains(&credential.kind()) && users::is_open(credential, now_ms)
        });
        let addresses = user.addresses.iter().map(|tracked| UserAddress {
            address: tracked.miner.clone(),
            is_owned: tracked.is_owned,
            destination: tracked.destination.as_ref().map(to_destination),
        });
        Self {
            row: user.into(),
            has_totp: !user.sealed_totp.is_empty(),
            passkeys: user.passkeys.len() as u64,
            sessions: sessions.count() as u64,
            active_at_ms: user.active_at_ms,
            locked_until_ms: users::latest_lock_end_ms(user, now_ms),
            addresses: addresses.collect(),
        }
    }
}
