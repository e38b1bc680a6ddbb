//! The recovery methods of an account, and the request that secures it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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
