//! Every account as operators see it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::admin::Source;
use super::journal::Reserve;

/// The answer of `GET /admin/v1/accounts`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AccountsAndReserve {
    /// The node that answers and who leads.
    #[serde(flatten)]
    pub source: Source,
    /// Every account; the sum of all is zero.
    pub accounts: Vec<AccountAmount>,
    /// What PPS and FPPS are paid from; null while neither is offered and nothing is in it.
    pub reserve: Option<Reserve>,
}

/// What one account holds.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AccountAmount {
    /// Its name.
    pub account: String,
    /// Atomic units as decimal text; below zero for what came from outside.
    pub amount_atomic: String,
}
