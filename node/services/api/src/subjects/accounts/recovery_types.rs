//! The recovery methods of an account, the request that secures it, and its preview.

use raftpool_ledger::users;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::{PasskeyAssertion, WalletProof};

/// A wallet or email address that can reset the password.
#[derive(Debug, Serialize, ToSchema)]
pub struct RecoveryMethod {
    /// The type of method.
    pub kind: RecoveryKind,
    /// The value to pass in `remove` when securing the account.
    pub id: String,
    /// The wallet's address or the email address; null for an email address in an export.
    pub name: Option<String>,
}

/// The type of a recovery method.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RecoveryKind {
    /// The wallet of an owned address.
    Wallet,
    /// A verified email address.
    Email,
}

/// Request body for securing the account.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SecureAccount {
    /// New password of 15 to 256 characters.
    pub password: String,
    /// IDs of the recovery methods to remove. Each can still reset the password for 48 hours.
    #[serde(default)]
    pub remove: Vec<String>,
}

/// Request body for previewing what securing the account changes.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SecuringPreview {
    /// IDs of the recovery methods to remove.
    #[serde(default)]
    pub remove: Vec<String>,
}

/// What authorizes a password reset: `token` or `wallet`, plus a 2FA method if 2FA is enabled.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResetProof {
    /// The reset token: the text after `#` in the emailed link.
    pub token: Option<String>,
    /// A wallet signature from an address that the account owns.
    pub wallet: Option<WalletProof>,
    /// A code from an authenticator app, or a recovery code.
    pub code: Option<String>,
    /// The passkey assertion.
    pub passkey: Option<PasskeyAssertion>,
    /// Undoes the 2FA changes of the last 48 hours, for a user who did not make them. The code or
    /// passkey must then be of a method from before them.
    #[serde(default)]
    pub reverts_factors: bool,
}

/// A 2FA method from before the changes of the last 48 hours: `code` or `passkey`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FormerFactor {
    /// A code from the former authenticator app, or a recovery code from before the changes.
    pub code: Option<String>,
    /// The passkey assertion.
    pub passkey: Option<PasskeyAssertion>,
}

/// What securing an account or resetting its password changes, besides the password and sessions.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct SecuringEffects {
    /// What the account loses.
    pub removed: Vec<AccountPart>,
    /// What returns from before a recent change.
    pub restored: Vec<AccountPart>,
    /// What stays, although it results from a recent change.
    pub kept: Vec<AccountPart>,
    /// Whether the account has no 2FA method afterwards, so that the password alone logs in.
    pub is_second_factor_off: bool,
    /// Whether no channel is notified afterwards when a worker goes offline.
    pub are_alerts_off: bool,
    /// Replaces the accepted code or passkey in the reset, for as long as its link or signature is
    /// valid. Null except in the preview of a reset with an authenticator app or a passkey.
    pub receipt: Option<String>,
}

/// What ends when an address is removed or the account is deleted.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct RemovalEffects {
    /// What the account loses, in all coins and most urgent first.
    pub removed: Vec<AccountPart>,
}

/// A setting, credential or address of an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountPart {
    /// The type of part.
    pub kind: AccountPartKind,
    /// The address that it belongs to, of any coin; null if there is none.
    pub address: Option<String>,
    /// Its label or value, for display; null if it has none.
    pub name: Option<String>,
    /// When a 2FA method was set up, or for `former_factors`, replaced; otherwise, or if that is
    /// unknown, null.
    pub set_at_ms: Option<u64>,
}

/// The type of an account's part.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccountPartKind {
    /// The minimum payout of an address.
    MinimumPayout,
    /// A mining token of an address that requires one.
    RequiredToken,
    /// The rule that workers need a token.
    TokenRequirement,
    /// Payments to a destination, which resume when the wallet signs again.
    GatewayPayments,
    /// A PayPal or Stripe destination.
    Destination,
    /// The commission address.
    Payee,
    /// A commission address that is not in effect yet.
    NextPayee,
    /// An authenticator app.
    App,
    /// A passkey.
    Passkey,
    /// A set of recovery codes.
    RecoveryCodes,
    /// The previous 2FA methods, to which a password reset can revert.
    FormerFactors,
    /// A verified notification channel.
    Channel,
    /// A tracked address, with its group assignments and alerts.
    Tracking,
    /// The ownership of an address.
    Ownership,
    /// The reward scheme of an address.
    Scheme,
    /// A mining token.
    MiningToken,
    /// An API token.
    ApiToken,
    /// A read-only link.
    Link,
}

impl From<users::AccountPart> for AccountPartKind {
    fn from(part: users::AccountPart) -> Self {
        match part {
            users::AccountPart::MinimumPayout => Self::MinimumPayout,
            users::AccountPart::RequiredToken => Self::RequiredToken,
            users::AccountPart::TokenRequirement => Self::TokenRequirement,
            users::AccountPart::GatewayPayments => Self::GatewayPayments,
            users::AccountPart::Destination => Self::Destination,
            users::AccountPart::Payee => Self::Payee,
            users::AccountPart::NextPayee => Self::NextPayee,
            users::AccountPart::App => Self::App,
            users::AccountPart::Passkey => Self::Passkey,
            users::AccountPart::RecoveryCodes => Self::RecoveryCodes,
            users::AccountPart::FormerFactors => Self::FormerFactors,
            users::AccountPart::Channel => Self::Channel,
            users::AccountPart::Tracking => Self::Tracking,
            users::AccountPart::Ownership => Self::Ownership,
            users::AccountPart::Scheme => Self::Scheme,
            users::AccountPart::MiningToken => Self::MiningToken,
            users::AccountPart::ApiToken => Self::ApiToken,
            users::AccountPart::Link => Self::Link,
        }
    }
}
