//! What operators see of accounts, miners and the pool's health, and what they change of accounts.

use raftpool_ledger::command::{CredentialKind, Role, UserState};
use raftpool_ledger::{users, view};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::admin::Source;
use super::cluster::ClusterStatus;
use super::names::OperatorRoleName;
use super::node::Daemon;
use super::settings::SettingField;
use super::{Decimal, Page};

/// The answer of `GET /admin/v1/operator`: who is logged in to the panel.
#[derive(Debug, Serialize, ToSchema)]
pub struct Operator {
    /// The account's name, which is the author of its changes.
    pub name: String,
    /// Its role.
    pub role: OperatorRoleName,
    /// Whether logging in takes more than its password.
    pub has_second_factor: bool,
    /// The paths that the role may post to.
    pub may_post: Vec<String>,
    /// The form of the settings that this node knows.
    pub setting_fields: Vec<SettingField>,
    /// The clock of the node that answers.
    pub now_ms: u64,
}

/// The answer of `GET /admin/v1/health`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolHealth {
    /// What somebody should look at, worst first.
    pub findings: Vec<HealthFinding>,
    /// The nodes.
    pub cluster: ClusterStatus,
}

/// How soon somebody must look; the worst sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Now: shares or money are at stake.
    Critical,
    /// Today.
    Warning,
    /// It may be meant so.
    Info,
}

/// One thing that somebody should look at.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HealthFinding {
    /// The same for as long as it stands, and different from that of every other one.
    pub key: String,
    /// How bad it is.
    pub severity: Severity,
    /// The node that it is about, or that reports it; null for the pool as a whole.
    pub node_id: Option<u64>,
    /// What was seen.
    pub summary: String,
    /// Name of its runbook; null when the summary says all.
    pub runbook: Option<String>,
}

/// The answer of `GET /admin/v1/runbooks/{name}`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Runbook {
    /// Its text.
    pub markdown: String,
}

/// What a node says of its own health. Nodes of different releases read each other's.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Vitals {
    /// Its own daemons.
    pub daemons: Vec<Daemon>,
    /// Its errors and alarms.
    pub faults: Vec<Fault>,
    /// What its metrics say.
    pub gauges: Gauges,
}

/// An error or alarm of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Fault {
    /// Its name in snake case.
    pub kind: String,
    /// What was seen, and what would help.
    pub detail: String,
}

/// The metrics of a node that health is judged by; null where the node has no such thing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Gauges {
    /// When its newest backup was made.
    pub backup_at_ms: Option<u64>,
    /// When the newest backup that was brought elsewhere was made.
    pub backup_copied_at_ms: Option<u64>,
    /// Backups that failed since it started.
    pub backup_failures: u64,
    /// Tries to bring one elsewhere that failed since it started.
    pub backup_copy_failures: u64,
    /// Its certificates.
    pub certificates: Vec<Certificate>,
    /// Whether something is wrong with the certificate of its API.
    pub is_api_certificate_faulty: bool,
    /// What the wallet held before the newest payout that it looked at.
    pub wallet_atomic: Option<Decimal>,
    /// Age of its newest block template.
    pub template_age_ms: Option<u64>,
    /// When its storage or consensus last stopped for good.
    pub stopped_at_ms: Option<u64>,
    /// Whether it cannot read its ledger.
    pub is_ledger_unreadable: bool,
    /// How long the oldest notice has been due.
    pub notice_wait_ms: Option<u64>,
}

/// A certificate of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Certificate {
    /// What it is for: "api", "stratum", "peer" or "authority".
    pub purpose: String,
    /// When it ends.
    pub expires_at_ms: u64,
}

/// The answer of `GET /admin/v1/miners`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinersFound {
    /// The miners by address. A page of a search may be short, or empty, and still go on.
    #[serde(flatten)]
    pub miners: Page<MinerFound>,
}

/// A miner, hidden from the public or not.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerFound {
    /// Its address.
    pub address: String,
    /// Spendable.
    pub balance_atomic: Decimal,
    /// Sent to it, ever.
    pub paid_atomic: Decimal,
    /// When its newest share was accepted.
    pub last_share_ms: u64,
    /// Whether its payouts are held.
    pub is_held: bool,
}

/// The answer of `GET /admin/v1/users`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Users {
    /// The node that answers and who leads.
    #[serde(flatten)]
    pub source: Source,
    /// The accounts by name.
    #[serde(flatten)]
    pub users: Page<UserRow>,
}

/// A person's account in a list.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserRow {
    /// Its name.
    pub name: String,
    /// Its role; null for a miner's account.
    pub role: Option<OperatorRoleName>,
    /// Whether it is kept from logging in.
    pub is_suspended: bool,
    /// Whether it waits for an operator's approval.
    pub is_pending: bool,
    /// Whether it has TOTP or a passkey.
    pub has_second_factor: bool,
    /// When it was made.
    pub created_at_ms: u64,
}

/// A person's account as operators see it: no secret and no contact.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserDetail {
    /// What a list says of it.
    #[serde(flatten)]
    pub row: UserRow,
    /// Whether it has an authenticator app.
    pub has_totp: bool,
    /// How many passkeys it has.
    pub passkeys: u64,
    /// How many sessions it has open.
    pub sessions: u64,
    /// Its newest log-in or change.
    pub active_at_ms: u64,
    /// Until when wrong passwords or codes keep it from logging in; null while they do not.
    pub locked_until_ms: Option<u64>,
    /// The addresses it follows or owns.
    pub addresses: Vec<UserAddress>,
}

/// An address of an account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserAddress {
    /// Which.
    pub address: String,
    /// Whether the account has signed for it; otherwise it only follows it, as anybody may.
    pub is_owned: bool,
}

/// The body of `POST /admin/v1/users/create`. It cannot be printed for debugging, so that a password
/// gets into no log.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CreateUserRequest {
    /// Who asks.
    pub author: String,
    /// Why.
    pub reason: String,
    /// The account's name.
    pub name: String,
    /// Its password.
    pub password: String,
    /// Its role; null or "none" for a miner's account.
    pub role: Option<String>,
}

/// The body of `POST /admin/v1/users/role`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why.
    pub reason: String,
    /// The account's name.
    pub name: String,
    /// Its role from now on; null or "none" takes it away.
    pub role: Option<String>,
}

/// The body of `POST /admin/v1/users/suspend`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SuspendRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why.
    pub reason: String,
    /// The account's name.
    pub name: String,
    /// Whether it shall be suspended; false lets it log in, also one that waits for an approval.
    pub is_suspended: bool,
}

/// The body of `POST /admin/v1/users/password`; it cannot be printed either.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PasswordRequest {
    /// Who asks.
    pub author: String,
    /// Why.
    pub reason: String,
    /// The account's name.
    pub name: String,
    /// Its password from now on.
    pub password: String,
}

/// The body of `POST /admin/v1/users/reset-factors`, `.../unlock`, `.../log-out` and `.../delete`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UserRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why.
    pub reason: String,
    /// The account's name.
    pub name: String,
}

impl MinerFound {
    pub(crate) fn new(miner: view::Miner, terms: &view::Terms) -> Self {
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
    pub(crate) fn new(user: &view::User, now_ms: u64) -> Self {
        let sessions = user.credentials.iter().filter(|credential| {
            let kinds = [CredentialKind::Session, CredentialKind::PanelSession];
            kinds.contains(&credential.kind()) && users::is_open(credential, now_ms)
        });
        let addresses = user.addresses.iter().map(|followed| UserAddress {
            address: followed.miner.clone(),
            is_owned: followed.is_owned,
        });
        let locked_until_ms = |lock| users::locked_until_ms(lock, now_ms);
        Self {
            row: user.into(),
            has_totp: !user.sealed_totp.is_empty(),
            passkeys: user.passkeys.len() as u64,
            sessions: sessions.count() as u64,
            active_at_ms: user.active_at_ms,
            locked_until_ms: locked_until_ms(user.password_lock)
                .max(locked_until_ms(user.code_lock)),
            addresses: addresses.collect(),
        }
    }
}
