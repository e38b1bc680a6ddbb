//! Types with which operators manage accounts.

use raftpool_ledger::command::{CredentialKind, Role, UserState};
use raftpool_ledger::{users, view};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::auth::Accounts;
use crate::foundation::admin::Source;
use crate::foundation::dto::Page;
use crate::foundation::dto::enums::OperatorRoleName;
use crate::gateways::destination_types::PaymentDestination;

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
    /// The account's referrals in each coin; empty if it has no referral code.
    pub referrals: Vec<UserReferrals>,
}

/// Response of `GET /admin/v1/users/standing`.
#[derive(Debug, Serialize, Deserialize)]
pub struct StandingFound {
    /// Null if no account has the name.
    pub account: Option<Standing>,
}

/// What tells whether an operator's command would change an account.
#[derive(Debug, Serialize, Deserialize)]
pub struct Standing {
    /// Summary of the account.
    #[serde(flatten)]
    pub row: UserRow,
    /// Whether setting the present role again would change nothing.
    pub is_confirmed: bool,
    /// Whether the account has nothing that a reset of its 2FA would remove or revoke.
    pub is_reset: bool,
    /// The commission addresses that need no confirmation.
    pub confirmed_payees: Vec<String>,
}

/// An account's referrals in one coin.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserReferrals {
    /// The coin's display name.
    pub coin: String,
    /// The referral code, which is the same for all coins.
    pub code: String,
    /// Number of addresses that have applied the code.
    pub referred: u64,
    /// The commissions so far, with the coin's symbol.
    pub earned: String,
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
    pub(crate) fn new(
        user: &view::User,
        accounts: Option<&Accounts>,
        referrals: Vec<UserReferrals>,
        now_ms: u64,
    ) -> Self {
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
            referrals,
        }
    }
}
